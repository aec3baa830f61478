//! Events: a stream of session events (server-sent events) for services that keep something open
//! during a session.
//!
//! Every node offers it to apps (name and password) and to admins (token with the scope `admin`).
//! With the id of its last event, a client can continue on any node. If it has missed more than is
//! kept, it receives `lost` and must read the current state again. The credentials are checked
//! again at every heartbeat.
//!
//! A stream that stays open says that nobody has signed out. So it ends as soon as its node is cut
//! off and no longer knows that.

use std::sync::Arc;
use std::time::Duration;

use futures_util::{Stream, StreamExt as _, stream};
use hyper::StatusCode;
use hyper::header::{self, HeaderName, HeaderValue};
use serde::Serialize;
use sojourn_base::clock::format_rfc3339;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits::EVENT_HEARTBEAT_INTERVAL;
use sojourn_identity::{
    Delivery, EventId, EventStream, Identity, SessionEvent, StoredSessionEvent,
};
use tokio::time::{Instant, Interval, MissedTickBehavior, interval_at, timeout};
use utoipa::ToSchema;
use warp::sse;

use crate::server::authenticate::{self, AuthenticatedProgram};
use crate::server::response;
use crate::{HttpResponse, ProblemDetails, Request, WebContext};

const BEARER_CHALLENGE: HeaderValue = HeaderValue::from_static("Bearer realm=\"sojourn\"");
const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");

/// How often a stream checks whether its node still hears of sign-outs elsewhere.
const TOUCH_INTERVAL: Duration = Duration::from_millis(250);
/// How long the leader then has to answer: a node that stood still, and one whose leader has just
/// changed, catch up.
const TOUCH_TIMEOUT: Duration = Duration::from_millis(500);

/// The data of a session event.
#[derive(Serialize, ToSchema)]
pub struct EventBody<'a> {
    /// User id.
    pub user: &'a str,
    /// The handle of the session, which is not the session id.
    pub session: &'a str,
    #[schema(format = DateTime)]
    pub at: String,
}

/// Streams session events from now on: `signin`, `signout`, `expired`, `revoked`; and `lost` if
/// events were missed.
#[utoipa::path(get, path = "/api/v1/events", tag = "events", operation_id = "streamEvents", security(("app" = []), ("token" = ["admin"])),
    params(("Last-Event-ID" = Option<String>, Header, description = "the id of the last event that was received: the stream starts with the events after it")),
    responses(
        (status = 200, description = "first an `id` alone, from which a new request can continue; then events, until either side closes the stream", body = EventBody, content_type = "text/event-stream"),
        (status = 401, description = "no valid credentials of an app, and no valid token"),
        (status = 403, description = "the token lacks the scope `admin`"),
        (status = 503, description = "too many streams are open, in total or for this app"),
    ))]
pub async fn stream(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let program = match AuthenticatedProgram::authenticate(context, request).await {
        Err(
            error @ (Error::InvalidCredentials
            | Error::NotSignedIn
            | Error::InvalidToken
            | Error::TokenNeedsFactor),
        ) => {
            return Ok(unauthorized_response(error));
        }
        program => program?,
    };
    let after = request
        .header(LAST_EVENT_ID)
        .filter(|id| !id.is_empty())
        .map(str::parse::<EventId>)
        .transpose()?;
    let events = context
        .identity
        .sessions
        .subscribe_to_events(program.app_name(), after)
        .await?;
    Ok(response::event_stream(
        StatusCode::OK,
        stream_deliveries(context.identity.clone(), program, events),
    ))
}

/// The 401 response, which offers both authentication schemes.
fn unauthorized_response(error: Error) -> HttpResponse {
    let mut reply = ProblemDetails::from_error(error, "/api/v1/events").to_json();
    reply
        .headers_mut()
        .entry(header::WWW_AUTHENTICATE)
        .or_insert(BEARER_CHALLENGE);
    reply
        .headers_mut()
        .append(header::WWW_AUTHENTICATE, authenticate::BASIC_CHALLENGE);
    reply
}

/// The events for one client. The first frame is the id from which it can continue. Heartbeats keep
/// the connection open and trigger a new check of the credentials. The stream ends if they are
/// invalid or cannot be checked, or if this node is cut off.
fn stream_deliveries(
    identity: Arc<Identity>,
    program: AuthenticatedProgram,
    events: EventStream,
) -> impl Stream<Item = sse::Event> {
    let first = sse::Event::default().id(events.position().to_string());
    let heartbeat = every(EVENT_HEARTBEAT_INTERVAL);
    let touch = every(TOUCH_INTERVAL);
    let state = (identity, program, events, heartbeat, touch);
    let next = stream::unfold(
        state,
        |(identity, program, mut events, mut heartbeat, mut touch)| async {
            let frames = loop {
                tokio::select! {
                    biased;
                    _ = touch.tick() => {
                        let is_in_touch = timeout(TOUCH_TIMEOUT, identity.replica.check_in_touch()).await;
                        if !is_in_touch.is_ok_and(|checked| checked.is_ok()) {
                            return None;
                        }
                    }
                    _ = heartbeat.tick() => match program.is_still_authorized(&identity).await {
                        Ok(true) => break vec![sse::Event::default().comment("")],
                        _ => return None,
                    },
                    delivery = events.next() => break encode_delivery(&delivery?, events.position()),
                }
            };
            Some((
                stream::iter(frames),
                (identity, program, events, heartbeat, touch),
            ))
        },
    );
    stream::iter([first]).chain(next.flatten())
}

/// Ticks after each `pause`, for the first time after one.
fn every(pause: Duration) -> Interval {
    let mut ticks = interval_at(Instant::now() + pause, pause);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    ticks
}

fn encode_delivery(delivery: &Delivery, position: EventId) -> Vec<sse::Event> {
    match delivery {
        Delivery::Gap => vec![
            sse::Event::default()
                .id(position.to_string())
                .event("lost")
                .data("{}"),
        ],
        Delivery::Events(events) => events.iter().map(encode_event).collect(),
    }
}

fn encode_event(event: &StoredSessionEvent) -> sse::Event {
    let name = match event.kind {
        SessionEvent::SignIn => "signin",
        SessionEvent::SignOut => "signout",
        SessionEvent::Expired => "expired",
        SessionEvent::Revoked => "revoked",
    };
    let body = EventBody {
        user: &event.user_id,
        session: &event.session_handle,
        at: format_rfc3339(event.at),
    };
    let data = serde_json::to_string(&body).unwrap_or_default();
    sse::Event::default()
        .id(event.id.to_string())
        .event(name)
        .data(data)
}

#[cfg(test)]
mod tests {
    use sojourn_identity::AppRegistration;
    use sojourn_identity::apps::PreviousPassword;
    use sojourn_identity::apps::digest_password;

    use super::*;

    /// An event stream of a new app.
    async fn start_stream(identity: &Arc<Identity>) -> impl Stream<Item = sse::Event> + use<> {
        let app = AppRegistration {
            name: "chat".into(),
            prefix: "chat:".into(),
            may_sign_in: false,
            share: 50,
            oauth: None,
        };
        let (_, password) = identity.apps.add_app(app).await.expect("add an app");
        let program = AuthenticatedProgram::App {
            name: "chat".into(),
            digest: digest_password(password.as_bytes()),
        };
        let events = identity
            .sessions
            .subscribe_to_events("chat", None)
            .await
            .expect("subscribe to events");
        stream_deliveries(identity.clone(), program, events)
    }

    #[tokio::test(start_paused = true)]
    async fn event_stream_ends_after_password_rotation() {
        let identity = Arc::new(Identity::with_in_memory_log().0);
        let mut frames = Box::pin(start_stream(&identity).await);
        let first = frames
            .next()
            .await
            .expect("read the first frame")
            .to_string();
        let id = first
            .trim()
            .strip_prefix("id:")
            .expect("read an id alone")
            .trim()
            .to_owned();
        assert!(
            id.parse::<EventId>().is_ok_and(|id| id.log_index > 0),
            "{first}"
        );
        for _ in 0..3 {
            assert_eq!(
                frames
                    .next()
                    .await
                    .expect("read a heartbeat")
                    .to_string()
                    .trim(),
                ":"
            );
        }
        let founded = identity.settings.found_settings().await;
        founded.expect("store the settings");
        identity
            .apps
            .rotate_secret("chat", None, PreviousPassword::Revoked)
            .await
            .expect("rotate the password");
        assert!(frames.next().await.is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn draining_node_ends_event_streams() {
        let identity = Arc::new(Identity::with_in_memory_log().0);
        let mut frames = Box::pin(start_stream(&identity).await.skip(1));
        assert!(frames.next().await.is_some());
        identity.replica.start_draining();
        assert!(frames.next().await.is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn node_that_is_cut_off_ends_event_streams() {
        let (identity, log) = Identity::with_in_memory_log();
        let mut frames = Box::pin(start_stream(&Arc::new(identity)).await.skip(1));
        assert!(frames.next().await.is_some());
        log.cut_off();
        let started = Instant::now();
        assert!(frames.next().await.is_none());
        assert!(
            started.elapsed() < Duration::from_secs(1),
            "the stream stayed open for {:?}",
            started.elapsed()
        );
    }
}
