//! Signing out: by an app, from an app, and how apps hear of it.

use std::sync::atomic::{AtomicU16, Ordering};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use parking_lot::Mutex;
use serde_json::Value;
use sojourn_base::error::ObjectKind;
use sojourn_store::decide::Op;
use sojourn_store::jobs::Worker;
use sojourn_store::state::Key;

use super::*;
use crate::test_server::TestServer;

const SIGNED_OUT: &str = "https://wiki.example.com/bye";

/// An app that receives logout tokens.
struct Receiver {
    server: TestServer,
    status: Arc<AtomicU16>,
}

impl Receiver {
    async fn start() -> Self {
        let status = Arc::new(AtomicU16::new(200));
        let answer = status.clone();
        let server =
            TestServer::start(move |_| (answer.load(Ordering::SeqCst), String::new())).await;
        Self { server, status }
    }

    fn registration(&self) -> OauthDetails {
        OauthDetails {
            logout_url: format!("{}/logout", self.server.url),
            ..registration()
        }
    }

    /// The header and the claims of the one logout token that has come since the last call.
    fn take_token(&self) -> [Value; 2] {
        let requests = self.server.take_requests();
        assert_eq!(requests.len(), 1, "one token for each session is enough");
        read_token(&requests[0].body)
    }
}

/// The header and the claims of the logout token in a form.
fn read_token(form: &str) -> [Value; 2] {
    let token = form.strip_prefix("logout_token=").expect("find the token");
    let parts = token
        .split('.')
        .take(2)
        .map(|part| URL_SAFE_NO_PAD.decode(part).expect("decode it"));
    let parts: Vec<Value> = parts
        .map(|part| serde_json::from_slice(&part).expect("parse it"))
        .collect();
    parts.try_into().expect("split the token")
}

/// One complete run of the leader's job.
async fn send_logouts(worker: &mut impl Worker) {
    worker.run().await.expect("look for ended sessions");
    worker.finish().await.expect("deliver the tokens");
}

impl Site {
    fn count_grants(&self, visitor: &Visitor) -> usize {
        let (user, _) = visitor.require_account_cookie().expect("get the user");
        self.identity.oauth.grants_of(&user.id).len()
    }
}

#[tokio::test]
async fn apps_hear_of_ended_sessions() {
    let receiver = Receiver::start().await;
    let site = Site::new(receiver.registration()).await;
    let mut worker = site.identity.oauth.logout_worker();
    let ada = site.sign_in(ADA).await;
    let (_, session) = ada.require_account_cookie().expect("get the session");
    for _ in 0..2 {
        site.redeem(&site.code(&[], &ada).await)
            .await
            .expect("redeem the code");
    }
    site.identity
        .sessions
        .sign_out(&ada)
        .await
        .expect("sign out");
    send_logouts(&mut worker).await;
    let [header, claims] = receiver.take_token();
    assert_eq!(header["typ"], "logout+jwt");
    assert_eq!(
        (&claims["aud"], &claims["sid"]),
        (&Value::from("wiki"), &Value::from(session.handle()))
    );
    assert!(
        claims.get("sub").is_none(),
        "other sessions of the user go on"
    );
    assert!(claims["events"]["http://schemas.openid.net/event/backchannel-logout"].is_object());
    assert!(
        claims.get("nonce").is_none(),
        "it cannot pass for an ID token"
    );
    send_logouts(&mut worker).await;
    assert_eq!(site.count_grants(&ada), 0);
    assert!(
        receiver.server.take_requests().is_empty(),
        "one token for each session is enough"
    );
}

#[tokio::test]
async fn leader_that_stood_still_signs_nobody_out() {
    let receiver = Receiver::start().await;
    let site = Site::new(receiver.registration()).await;
    // until the upgrade, the idle timeout ends grants, so an old state shows one as ended
    site.log.set_format(sojourn_store::state::format::PREVIOUS);
    let ada = site.sign_in(ADA).await;
    let tokens = site
        .redeem(&site.code(&[], &ada).await)
        .await
        .expect("redeem the code");
    let (_, session) = ada.require_account_cookie().expect("get the session");
    // meanwhile, another node leads, and Ada goes on working
    site.log.advance(50 * 60_000);
    site.log.miss(&Op::TouchSessions(vec![session.key.clone()]));
    site.log.advance(20 * 60_000);
    let is_live = || {
        site.identity
            .replica
            .state
            .live_entry(&session.key, site.identity.now())
            .is_some()
    };
    assert!(
        !is_live(),
        "this node already knows that the session was renewed"
    );
    let mut worker = site.identity.oauth.logout_worker();
    send_logouts(&mut worker).await;
    assert!(is_live(), "the leader did not catch up");
    assert!(
        receiver.server.take_requests().is_empty(),
        "the app was told that the session has ended"
    );
    site.refresh(&tokens.refresh_token)
        .await
        .expect("refresh the tokens");
}

/// Of two equal requests, each lets the grants count for the session that it is about to begin.
#[tokio::test]
async fn equal_requests_sign_nobody_out_of_apps() {
    let site = Site::new(registration()).await;
    let ada = site.sign_in(ADA).await;
    let tokens = site
        .redeem(&site.code(&[], &ada).await)
        .await
        .expect("redeem the code");
    let (user, session) = ada.require_account_cookie().expect("get the session");
    let client = client();
    let held = site
        .log
        .hold_op(|op| matches!(op, Op::IfSessionLive { .. }));
    let event = held.interrupt(async {
        for n in 0..3 {
            let never_begun = Key::session("sess:", &format!("{n}"));
            site.identity
                .oauth
                .continue_grants(session, &never_begun, 0)
                .await
                .expect("continue the grants");
        }
    });
    let (changed, ()) = tokio::join!(
        site.identity.renewal.end_other_sessions(&ada, &client),
        event
    );
    let (_, grant) = changed.expect("end the other sessions");
    assert!(site.is_valid(&tokens).await, "the app has lost its access");
    for n in 0..20 {
        let never_begun = Key::session("sess:", &format!("late{n}"));
        site.identity
            .oauth
            .continue_grants(&grant.session, &never_begun, 0)
            .await
            .expect("continue the grants");
    }
    assert!(
        site.is_valid(&tokens).await,
        "the grant has forgotten the live session"
    );
    assert!(
        site.identity.oauth.grants_of(&user.id)[0]
            .grant
            .sessions()
            .count()
            < 10,
        "the grant grows"
    );
}

#[tokio::test]
async fn idle_leader_notices_sign_out_and_expiry() {
    let receiver = Receiver::start().await;
    let site = Site::new(receiver.registration()).await;
    let mut worker = site.identity.oauth.logout_worker();
    let laptop = site.sign_in(ADA).await;
    let phone = site.sign_in(ADA).await;
    for visitor in [&laptop, &phone] {
        site.redeem(&site.code(&[], visitor).await)
            .await
            .expect("redeem the code");
    }
    send_logouts(&mut worker).await;
    site.identity
        .sessions
        .sign_out(&laptop)
        .await
        .expect("sign out");
    send_logouts(&mut worker).await;
    receiver.take_token();

    let (_, session) = phone.require_account_cookie().expect("get the session");
    site.log
        .advance(session.entry.lifetime_end() - site.identity.now() - 1);
    send_logouts(&mut worker).await;
    assert!(receiver.server.take_requests().is_empty());
    site.log.advance(1);
    send_logouts(&mut worker).await;
    receiver.take_token();
}

#[tokio::test]
async fn refused_logout_token_is_sent_again() {
    let receiver = Receiver::start().await;
    receiver.status.store(400, Ordering::SeqCst);
    let site = Site::new(receiver.registration()).await;
    let ada = site.sign_in(ADA).await;
    site.redeem(&site.code(&[], &ada).await)
        .await
        .expect("redeem the code");
    site.identity
        .sessions
        .sign_out(&ada)
        .await
        .expect("sign out");
    let mut worker = site.identity.oauth.logout_worker();
    send_logouts(&mut worker).await;
    let [_, first] = receiver.take_token();
    send_logouts(&mut worker).await;
    assert!(
        receiver.server.take_requests().is_empty(),
        "it pauses first"
    );
    site.log.advance(2_000);
    send_logouts(&mut worker).await;
    let [_, second] = receiver.take_token();
    assert_ne!(
        first["jti"], second["jti"],
        "each attempt has a token of its own"
    );
    receiver.status.store(204, Ordering::SeqCst);
    site.log.advance(4_000);
    send_logouts(&mut worker).await;
    assert_eq!(site.count_grants(&ada), 0);
}

#[tokio::test]
async fn failing_session_holds_up_no_other() {
    let failing = Mutex::new(None);
    let server = TestServer::start(move |request| {
        let [_, claims] = read_token(&request.body);
        let is_failing =
            *failing.lock().get_or_insert_with(|| claims["sid"].clone()) == claims["sid"];
        (if is_failing { 500 } else { 200 }, String::new())
    });
    let logout_uri = format!("{}/logout", server.await.url);
    let site = Site::new(OauthDetails {
        logout_url: logout_uri,
        ..registration()
    })
    .await;
    let ada = site.sign_in(ADA).await;
    for visitor in [&ada, &site.sign_in(ADA).await, &site.sign_in(ADA).await] {
        site.redeem(&site.code(&[], visitor).await)
            .await
            .expect("redeem the code");
    }
    let (user, _) = ada.require_account_cookie().expect("get the user");
    site.identity
        .sessions
        .end_sessions_of(user, None)
        .await
        .expect("end all sessions");
    let mut worker = site.identity.oauth.logout_worker();
    send_logouts(&mut worker).await;
    assert_eq!(site.count_grants(&ada), 1);
}

#[tokio::test]
async fn user_disconnects_an_app_everywhere() {
    let receiver = Receiver::start().await;
    let site = Site::new(receiver.registration()).await;
    let mut worker = site.identity.oauth.logout_worker();
    let ada = site.sign_in(ADA).await;
    let phone = site.sign_in(ADA).await;
    let tokens = site
        .redeem(&site.code(&[], &phone).await)
        .await
        .expect("redeem the code");
    let apps = site
        .identity
        .oauth
        .list_connected_apps(&ada)
        .await
        .expect("list the apps");
    assert!(
        apps.len() == 1 && apps[0].app == "wiki" && !apps[0].is_current && !apps[0].is_offline,
        "{apps:?}"
    );
    let unknown = site.identity.oauth.disconnect_app(&ada, "blog").await;
    assert!(matches!(unknown, Err(Error::NotFound(ObjectKind::App))));
    site.identity
        .oauth
        .disconnect_app(&ada, &apps[0].id)
        .await
        .expect("disconnect the app");
    assert!(!site.is_valid(&tokens).await);
    assert!(
        site.identity
            .oauth
            .list_connected_apps(&ada)
            .await
            .expect("list the apps")
            .is_empty()
    );
    send_logouts(&mut worker).await;
    let [_, claims] = receiver.take_token();
    assert_eq!(
        claims["sid"],
        phone.session.expect("get the session").handle()
    );
}

#[tokio::test]
async fn logout_needs_confirmation_without_an_id_token() {
    let oauth = OauthDetails {
        post_logout_urls: vec![SIGNED_OUT.into()],
        ..registration()
    };
    let site = Site::new(oauth).await;
    let ada = site.sign_in(ADA).await;
    let tokens = site
        .redeem(&site.code(&[], &ada).await)
        .await
        .expect("redeem the code");
    let hint = (
        "id_token_hint",
        tokens.id_token.as_deref().expect("get an ID token"),
    );
    let back = ("post_logout_redirect_uri", SIGNED_OUT);
    let check = async |fields: &[(&str, &str)], is_confirmed| {
        site.identity
            .oauth
            .check_logout(&to_fields(fields), &ada, is_confirmed)
            .await
            .expect("check the request")
    };
    let way_back = WayBack::Url(format!("{SIGNED_OUT}?state=a%20b"));
    assert_eq!(
        check(&[hint, back, ("state", "a b")], false).await,
        LogoutStep::SignOut(way_back)
    );
    let asked = check(&[("client_id", "wiki"), back], false).await;
    let fields = to_fields(&[("client_id", "wiki"), back]);
    assert_eq!(
        asked,
        LogoutStep::Confirm {
            app: Some("wiki".into()),
            fields: fields.clone()
        }
    );
    let way_back = WayBack::Url(SIGNED_OUT.to_owned());
    assert_eq!(
        check(&[("client_id", "wiki"), back], true).await,
        LogoutStep::SignOut(way_back)
    );
    assert_eq!(
        check(&[], false).await,
        LogoutStep::Confirm {
            app: None,
            fields: Vec::new()
        }
    );
    for refused in [
        &[back][..],
        &[hint, ("post_logout_redirect_uri", CALLBACK)],
        &[hint, back, ("client_id", "blog")],
    ] {
        let step = check(refused, true).await;
        assert!(
            matches!(step, LogoutStep::SignOut(WayBack::Refused(_))),
            "{step:?}"
        );
    }
    let step = check(&[hint, ("client_id", "blog")], false).await;
    assert!(matches!(step, LogoutStep::Confirm { .. }), "{step:?}");
}
