//! App records: how an app is connected, as shared values.
//!
//! Credentials, callbacks and prefixes stay in the app's own record, where requests look them up. The
//! settings read them from there and write them back, so that each is stored once.

use serde_json::Value as Json;
use sojourn_base::clock::Millis;
use sojourn_base::config::{AppConfig, AppRole, Member, SettingValues, ValueKey, start_pages};
use sojourn_base::hex;
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{AppKeys, AppRecord, OauthClient};

/// Whether an app's record has this value. Its other members are stored like any setting.
pub fn is_in_app_record(key: &ValueKey) -> bool {
    key.has_role(AppRole::Client) || key.has_role(AppRole::Backend)
}

/// The empty prefix if the app does not use the Redis port.
pub(super) fn to_app_keys(app: &AppConfig) -> AppKeys {
    if app.connection.has_namespace {
        AppKeys::Namespace(app.name.as_str().into())
    } else {
        app.connection.prefixes.join("\n").as_str().into()
    }
}

/// Replaces the values of an app by those of its record.
pub fn read_record(record: &AppRecord, values: &mut SettingValues) {
    let mut set = |member: Member, value: Option<Json>| values.set(&member.of(&record.name), value);
    let client = record.oauth.as_deref().cloned().unwrap_or_default();
    let uses_openid = client.signs_people_in();
    let secrets = record.secrets();
    let usual_pages = usual_pages(&client.redirect_uris, client.is_native);
    let has_own_pages = client.post_logout_uris != usual_pages;
    set(
        Member::AppRedis,
        Some(record.keys.namespace().is_some().into()),
    );
    set(Member::AppPrefixes, Some(record.list_prefixes().into()));
    set(Member::AppMaySignIn, Some(record.may_sign_in.into()));
    set(Member::AppShare, Some(record.share.into()));
    set(
        Member::AppSecret,
        Some(secrets.iter().map(|it| hex::encode(it)).collect()),
    );
    set(
        Member::AppPublic,
        Some((secrets.is_empty() && !client.is_native).into()),
    );
    let Framed(backend) = client.backend;
    set(Member::AppUsers, Some(backend.users.name().into()));
    set(Member::AppUserGroups, Some(backend.user_groups.into()));
    set(Member::AppOwnForm, Some(backend.own_form.into()));
    set(Member::AppNative, Some(client.is_native.into()));
    set(Member::AppMachine, Some(client.is_machine.into()));
    set(Member::AppDevice, Some(client.allows_device.into()));
    set(
        Member::AppMayReadTokens,
        Some(client.may_read_tokens.into()),
    );
    set(
        Member::AppPreferredUsername,
        (uses_openid && !client.gets_usernames).then(|| "email".into()),
    );
    set(
        Member::AppGroupsClaim,
        client.always_gets_groups.then(|| "always".into()),
    );
    set(
        Member::AppPostLogoutUrls,
        has_own_pages.then(|| client.post_logout_uris.into()),
    );
    set(Member::AppLogoutUrl, Some(client.logout_uri.into()));
    set(Member::AppCallbacks, Some(client.redirect_uris.into()));
}

/// The record of a checked app; `None` if only a proxy speaks for it.
pub fn to_record(app: &AppConfig, created_at: Millis) -> Option<AppRecord> {
    let connection = Some(&app.connection).filter(|it| it.has_record())?;
    let (passwords, secrets) = if connection.has_password() {
        (connection.secrets.as_slice(), Vec::new())
    } else {
        (&[][..], connection.secrets.clone())
    };
    let usual_pages = || usual_pages(&connection.callbacks, connection.native);
    let client = OauthClient {
        redirect_uris: connection.callbacks.clone(),
        secrets,
        logout_uri: connection.logout_url.clone(),
        post_logout_uris: connection
            .post_logout_urls
            .clone()
            .unwrap_or_else(usual_pages),
        is_native: connection.native,
        may_read_tokens: connection.may_read_tokens,
        gets_usernames: connection.signs_people_in() && connection.gets_usernames,
        always_gets_groups: connection.always_gets_groups,
        is_machine: connection.machine,
        allows_device: connection.device,
        backend: Framed(connection.backend.clone()),
    };
    Some(AppRecord {
        name: app.name.clone(),
        keys: to_app_keys(app),
        digest: passwords.first().copied().unwrap_or_default(),
        may_sign_in: connection.may_sign_in,
        share: connection.share,
        created_at,
        oauth: (client != OauthClient::default()).then_some(Framed(client)),
        previous_digest: passwords.get(1).copied(),
    })
}

/// Where browsers return after a sign-out, unless the operator names other URLs.
fn usual_pages(callbacks: &[String], is_native: bool) -> Vec<String> {
    if is_native {
        Vec::new()
    } else {
        start_pages(callbacks)
    }
}
