//! Executes `sojourn app` by calling `identity` and `keyspace`.

use std::time::Duration;

use sojourn_base::error::Result;
use sojourn_control::protocol::{AppWithSecret, FindingKind, Password, RedisUse, SettingsFinding};
use sojourn_control::{AppRequest, ControlResponse};
use sojourn_identity::apps::{KeptSecret, PreviousPassword};
use sojourn_identity::{Actor, Identity};
use sojourn_raft::RaftLog;
use sojourn_redis::keyspace::app_keys;
use tokio::time::timeout;

use super::settings::try_servers;
use super::{ControlService, cluster};
use crate::connectors::tokens;
use crate::status::{RedisPort, StatusNote, report_upstreams};
use crate::upstreams::preflight;

const PORT_OPENING_TIMEOUT: Duration = Duration::from_secs(5);

/// Executes a request.
///
/// # Errors
/// Those of `identity`.
pub async fn execute(service: &ControlService, request: AppRequest) -> Result<ControlResponse> {
    let ControlService {
        identity,
        log,
        upstreams,
        keyspace,
        ..
    } = service;
    match request {
        AppRequest::List => identity.apps.list_apps().await.map(ControlResponse::Apps),
        AppRequest::Remove { name } => identity
            .settings
            .delete_app(Actor::Operator, &name)
            .await
            .map(ControlResponse::SettingsChanged),
        AppRequest::SetClosed { name, is_closed } => identity
            .settings
            .set_app_closed(Actor::Operator, &name, is_closed)
            .await
            .map(ControlResponse::SettingsChanged),
        AppRequest::Show { selection } => identity
            .settings
            .show_apps(&selection)
            .await
            .map(ControlResponse::AppViews),
        AppRequest::Change(change) => {
            let mut changed = identity
                .settings
                .change_app(Actor::Operator, change)
                .await?;
            try_servers(identity, log, &mut changed.change).await;
            Ok(ControlResponse::AppChanged(Box::new(changed)))
        }
        AppRequest::Rotate { name } => {
            rotate(identity, &name, None, PreviousPassword::Revoked).await
        }
        AppRequest::RotateTo { name, secret } => {
            rotate(identity, &name, Some(secret), PreviousPassword::Revoked).await
        }
        AppRequest::RotateWithOverlap { name, secret } => {
            rotate(identity, &name, secret, PreviousPassword::StaysValid).await
        }
        AppRequest::RotateEnd { name, undo } => {
            let kept = if undo {
                KeptSecret::Previous
            } else {
                KeptSecret::New
            };
            identity
                .apps
                .end_secret_rotation(&name, kept)
                .await
                .map(|_| ControlResponse::Done)
        }
        AppRequest::RotateWebhook { name, step } => identity
            .settings
            .rotate_webhook_secret(Actor::Operator, &name, step)
            .await
            .map(|changed| ControlResponse::AppChanged(Box::new(changed))),
        AppRequest::Upstreams { name, applied_min } => {
            let config = identity.config.snapshot();
            let report = report_upstreams(log, &config, &name, applied_min).await;
            Ok(ControlResponse::Upstreams(report))
        }
        AppRequest::Preflight(change) => {
            let plan = identity.settings.plan_route(&change).await?;
            let report = preflight::run(log, &identity.config.snapshot(), upstreams, &plan).await?;
            Ok(ControlResponse::Preflight(report))
        }
        AppRequest::CheckRedisPort { name } => {
            let finding = check_redis_port(service, &name).await;
            Ok(ControlResponse::Findings(finding.into_iter().collect()))
        }
        AppRequest::RedisUse { name } => Ok(ControlResponse::RedisUse(RedisUse {
            address: identity.config.snapshot().redis.address_for_apps(),
            may_have_clients: may_have_clients(log, &name).await,
        })),
        AppRequest::CountKeys { name } => app_keys::count_keys_of_app(keyspace, &name)
            .await
            .map(ControlResponse::Keys),
        AppRequest::DeleteKeys { name } => app_keys::delete_namespace(keyspace, &name)
            .await
            .map(ControlResponse::DeletedKeys),
        AppRequest::PendingSignOuts => identity
            .lost_access
            .list_pending()
            .await
            .map(ControlResponse::SignOuts),
        AppRequest::SignOutRefused { name } => identity
            .lost_access
            .confirm(Actor::Operator, &name)
            .await
            .map(ControlResponse::SignOuts),
        AppRequest::Issuer => Ok(ControlResponse::Issuer(issuer(identity))),
        AppRequest::OpenClients => Ok(ControlResponse::OpenClients(
            cluster::list_unauthenticated_clients(log).await,
        )),
    }
}

/// Earlier connections count too, because PHP has none between two requests.
async fn may_have_clients(log: &RaftLog, name: &str) -> bool {
    let members = log.member_statuses().await;
    members.into_iter().any(|member| {
        let notes = member.status.map(|status| status.notes).unwrap_or_default();
        let users = StatusNote::find(&notes, |note| match note {
            StatusNote::RedisPort(port) => port.users,
            _ => None,
        });
        users.is_none_or(|users| users.contains(name))
    })
}

/// Waits until a port that opens for this app has done so. Its URL then works at once.
async fn check_redis_port(service: &ControlService, name: &str) -> Option<SettingsFinding> {
    if let Some(redis) = &service.redis {
        // a node that drains opens no port
        let _ = timeout(PORT_OPENING_TIMEOUT, redis.wait_until_port_is_settled()).await;
    }
    let config = service.identity.config.snapshot();
    let app = config.apps.iter().find(|app| app.name == name);
    let has_namespace = app.is_some_and(|app| app.connection.has_namespace);
    let address = config.redis.address_for_apps();
    let (why, free_address) = match RedisPort::of(&config.redis, service.redis.as_deref()) {
        port if port.accepts(has_namespace) => return None,
        RedisPort::Off if !tokens::read_salts(&service.log).is_empty() => return None,
        RedisPort::Taken => (format!("another program uses {address}"), "127.0.0.1:6379"),
        // any other address would cut off the apps with a namespace
        RedisPort::Automatic => ("the Redis port is off".to_owned(), address.as_str()),
        RedisPort::Configured | RedisPort::Off => {
            ("the Redis port is off".to_owned(), "127.0.0.1:6379")
        }
    };
    let message = format!("{name} cannot connect to this node yet, because {why}");
    let hint = format!(
        "set redis.listen in the node's configuration file, for example to \"{free_address}\", and restart the node; \
         then give that address to the app"
    );
    Some(SettingsFinding::new(
        FindingKind::ClosedRedisPort,
        message,
        hint,
    ))
}

async fn rotate(
    identity: &Identity,
    name: &str,
    secret: Option<Password>,
    previous: PreviousPassword,
) -> Result<ControlResponse> {
    let secret = secret.map(|Password(secret)| secret);
    let (app, password) = identity.apps.rotate_secret(name, secret, previous).await?;
    let is_only_namespace = app.has_namespace && app.has_password();
    let redis_url = || Password(identity.config.snapshot().redis.url(&app.name, &password));
    Ok(ControlResponse::AppSecret(AppWithSecret {
        redis_url: is_only_namespace.then(redis_url),
        app,
        password: Password(password),
        issuer: issuer(identity),
    }))
}

fn issuer(identity: &Identity) -> String {
    identity.oauth.openid_configuration()["issuer"]
        .as_str()
        .unwrap_or_default()
        .to_owned()
}
