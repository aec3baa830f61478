//! Tests that add apps through the settings, and use and rotate their credentials.

use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::limits;

use super::{AppRegistration, KeptSecret, OauthDetails, PreviousPassword};
use crate::actor::Actor;
use crate::settings::AppChange;
use crate::test_log::client;
use crate::wiring::Identity;

const CALLBACK: &str = "https://wiki.example.com/callback";

async fn start() -> Identity {
    let (identity, _) = Identity::with_in_memory_log();
    let founded = identity.settings.found_settings().await;
    founded.expect("store the settings");
    identity
}

fn with_prefix(name: &str, prefix: &str) -> AppRegistration {
    AppRegistration {
        name: name.into(),
        prefix: prefix.into(),
        may_sign_in: false,
        share: 50,
        oauth: None,
    }
}

fn with_oauth(name: &str, prefix: &str, oauth: OauthDetails) -> AppRegistration {
    AppRegistration {
        oauth: Some(oauth),
        ..with_prefix(name, prefix)
    }
}

fn with_callback() -> OauthDetails {
    OauthDetails {
        callbacks: vec![CALLBACK.into()],
        ..OauthDetails::default()
    }
}

/// Returns the app's secret; empty if it has none.
async fn add(identity: &Identity, new: AppRegistration) -> Result<String> {
    let change = AppChange {
        values: new.to_values().expect("describe the app"),
        name: new.name,
        is_new: Some(true),
        ..AppChange::default()
    };
    let changed = identity
        .settings
        .change_app(Actor::Operator, change)
        .await?;
    Ok(changed.secret.unwrap_or_default())
}

async fn rotate(identity: &Identity, name: &str) -> Result<String> {
    let rotated = identity
        .apps
        .rotate_secret(name, None, PreviousPassword::Revoked);
    rotated.await.map(|(_, secret)| secret)
}

async fn accepts(identity: &Identity, name: &str, secret: &str) -> bool {
    let found = identity
        .apps
        .authenticate_client(name, secret, &client())
        .await;
    found.is_ok()
}

#[tokio::test]
async fn app_password_works_until_rotated_or_removed() {
    let identity = start().await;
    let apps = &identity.apps;
    let shop = AppRegistration {
        may_sign_in: true,
        ..with_prefix("shop", "shop:")
    };
    let first = add(&identity, shop).await.expect("add the app");
    let scope = apps
        .app_by_password("shop", first.as_bytes())
        .expect("find the app");
    assert_eq!(scope.keys, "shop:".into());
    assert!(scope.may_sign_in && scope.share == 50);
    assert!(!accepts(&identity, "shop", "wrong").await);
    assert!(!accepts(&identity, "other", &first).await);

    let version = apps.apps_version();
    let second = rotate(&identity, "shop").await.expect("rotate it");
    assert!(!accepts(&identity, "shop", &first).await);
    assert!(accepts(&identity, "shop", &second).await);
    assert_ne!(apps.apps_version(), version, "cached apps are out of date");

    let removed = identity.settings.delete_app(Actor::Operator, "shop").await;
    removed.expect("remove the app");
    assert!(!accepts(&identity, "shop", &second).await);
    let refused = rotate(&identity, "shop").await;
    assert!(matches!(refused, Err(Error::NotFound(ObjectKind::App))));
}

#[tokio::test]
async fn founded_settings_take_over_stored_records() {
    let (identity, _) = Identity::with_in_memory_log();
    let stored = identity
        .apps
        .add_app(with_oauth("wiki", "", with_callback()));
    let (before, secret) = stored.await.expect("store the record");
    let added = add(&identity, with_prefix("shop", "shop:")).await;
    let rotated = rotate(&identity, "wiki").await;
    let removed = identity.settings.delete_app(Actor::Operator, "wiki").await;
    for refusal in [added.err(), rotated.err(), removed.err()] {
        assert!(matches!(refusal, Some(Error::Conflict(_))), "{refusal:?}");
    }
    assert!(accepts(&identity, "wiki", &secret).await);

    let founded = identity.settings.found_settings().await;
    founded.expect("store the settings");
    let second = rotate(&identity, "wiki").await.expect("begin a rotation");
    assert!(accepts(&identity, "wiki", &secret).await);
    let after = identity
        .apps
        .end_secret_rotation("wiki", KeptSecret::New)
        .await;
    assert_eq!(after.expect("finish the rotation"), before);
    assert!(accepts(&identity, "wiki", &second).await);
}

#[tokio::test]
async fn partly_overlapping_prefixes_are_refused() {
    let identity = start().await;
    for (name, prefix) in [("a", "shop:"), ("b", "shop:"), ("c", "shelf:")] {
        add(&identity, with_prefix(name, prefix)).await.expect(name);
    }
    for overlap in ["shop:cart:", "shop", "s", "rl:\nshelf:top:"] {
        let refused = add(&identity, with_prefix("d", overlap)).await;
        let refused = refused.expect_err(overlap).to_string();
        assert!(refused.contains("partly overlaps"), "{overlap}: {refused}");
    }
    let apps = identity.apps.list_apps().await.expect("list the apps");
    assert!(apps.iter().map(|app| app.name.as_str()).eq(["a", "b", "c"]));
}

#[tokio::test]
async fn invalid_names_prefixes_and_shares_are_refused() {
    let identity = start().await;
    let long = "a".repeat(65);
    let many: Vec<String> = (0..=limits::APP_PREFIXES_MAX)
        .map(|n| format!("{n}:"))
        .collect();
    let many = many.join("\n");
    let names = ["default", "import", "Shop", "sh op", "ä", &long];
    // an empty line would open all keys
    let prefixes = ["ä:", &long, "\na:", "a:\na:", "a:b\na:", &many];
    let mut invalid = Vec::new();
    invalid.extend(names.map(|name| with_prefix(name, "x:")));
    invalid.extend(prefixes.map(|prefix| with_prefix("a", prefix)));
    invalid.extend([0, 101].map(|share| AppRegistration {
        share,
        ..with_prefix("a", "x:")
    }));
    for app in invalid {
        let refused = add(&identity, app.clone()).await;
        assert!(matches!(refused, Err(Error::Invalid { .. })), "{app:?}");
    }
    let longest = with_prefix(&long[..64], &long[..64]);
    add(&identity, longest).await.expect("add the app");
}

#[tokio::test]
async fn session_access_depends_on_the_prefix() {
    let identity = start().await;
    for (name, prefix) in [("a", "sess:"), ("b", "other:"), ("c", "rl:\nsess:")] {
        add(&identity, with_prefix(name, prefix)).await.expect(name);
    }
    let apps = identity.apps.list_apps().await.expect("list the apps");
    let seeing = apps.iter().map(|app| app.sees_sessions);
    assert!(seeing.eq([true, false, true]));
}

#[tokio::test]
async fn both_secrets_are_valid_during_a_rotation() {
    let identity = start().await;
    let wiki = with_oauth("wiki", "", with_callback());
    let first = add(&identity, wiki).await.expect("add the app");
    let is_valid = async |secret: &str| accepts(&identity, "wiki", secret).await;
    let end = |kept| identity.apps.end_secret_rotation("wiki", kept);
    assert!(matches!(
        end(KeptSecret::New).await,
        Err(Error::Conflict(_))
    ));

    let lost = rotate(&identity, "wiki").await.expect("begin a rotation");
    assert!(is_valid(&first).await && is_valid(&lost).await);
    let again = rotate(&identity, "wiki").await;
    let again = again.expect_err("begin a second rotation").to_string();
    assert!(
        again.contains("--finish") && again.contains("--undo"),
        "{again}"
    );
    end(KeptSecret::Previous).await.expect("undo the rotation");
    assert!(is_valid(&first).await && !is_valid(&lost).await);

    let second = rotate(&identity, "wiki").await.expect("begin a rotation");
    end(KeptSecret::New).await.expect("finish the rotation");
    assert!(!is_valid(&first).await && is_valid(&second).await);
}

#[tokio::test]
async fn app_with_callback_cannot_use_redis() {
    let identity = start().await;
    let apps = &identity.apps;
    let wiki = with_oauth("wiki", "", with_callback());
    let secret = add(&identity, wiki).await.expect("add the app");
    assert!(!apps.has_apps());
    assert!(apps.app_by_password("wiki", secret.as_bytes()).is_none());
    let refused = apps.authenticate_app("wiki", &secret, &client()).await;
    assert!(matches!(refused, Err(Error::Forbidden(_))));

    let shop = with_prefix("shop", "shop:");
    add(&identity, shop).await.expect("add the app");
    assert!(apps.has_apps());
    for (name, is_client) in [("wiki", true), ("shop", false), ("other", false)] {
        let found = apps.find_oauth_app(name).await.expect("look up the app");
        assert_eq!(found.is_some(), is_client, "{name}");
    }
}

#[tokio::test]
async fn public_apps_have_no_credentials() {
    let identity = start().await;
    let native = OauthDetails {
        native: true,
        ..with_callback()
    };
    let secret = add(&identity, with_oauth("phone", "", native)).await;
    assert_eq!(secret.expect("add the app"), "");
    assert!(!accepts(&identity, "phone", "").await);
    let refused = rotate(&identity, "phone").await;
    assert!(matches!(refused, Err(Error::Conflict(_))));
}

#[tokio::test]
async fn app_with_prefix_may_read_tokens() {
    let identity = start().await;
    let apps = &identity.apps;
    let oauth = OauthDetails {
        may_read_tokens: true,
        ..OauthDetails::default()
    };
    let mail = with_oauth("mail", "sess:", oauth);
    add(&identity, mail).await.expect("add the app");
    let password = rotate(&identity, "mail").await.expect("rotate it");
    let app = apps.authenticate_client("mail", &password, &client()).await;
    let oauth = app.expect("authenticate the app").oauth;
    assert!(oauth.is_some_and(|oauth| oauth.may_read_tokens));
    assert!(apps.app_by_password("mail", password.as_bytes()).is_some());
    let found = apps.find_oauth_app("mail").await.expect("look up the app");
    assert!(found.is_none());
}

/// The field that keeps a client from being added after this edit.
async fn find_refused_field(
    identity: &Identity,
    prefix: &str,
    edit: fn(&mut OauthDetails),
) -> &'static str {
    let mut oauth = with_callback();
    edit(&mut oauth);
    match add(identity, with_oauth("wiki", prefix, oauth)).await {
        Err(Error::Invalid { field, .. }) => field,
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn contradictory_registrations_are_refused() {
    let identity = start().await;
    assert_eq!(
        find_refused_field(&identity, "sess:", |_| {}).await,
        "prefixes"
    );
    let field = find_refused_field(&identity, "sess:", |oauth| {
        oauth.callbacks.clear();
        oauth.logout_url = CALLBACK.into();
    });
    assert_eq!(field.await, "callbacks");
    let field = find_refused_field(&identity, "", |oauth| {
        oauth.public = true;
        oauth.may_read_tokens = true;
    });
    assert_eq!(field.await, "may_read_tokens");
    let field = find_refused_field(&identity, "", |oauth| {
        oauth.callbacks = vec!["com.example.app:/x".into()]
    });
    assert_eq!(field.await, "callbacks");
    let field = find_refused_field(&identity, "", |oauth| {
        oauth.callbacks = vec![CALLBACK.into(); 21]
    });
    assert_eq!(field.await, "callbacks");
    let field = find_refused_field(&identity, "", |oauth| oauth.logout_url = "/logout".into());
    assert_eq!(field.await, "logout_url");
    let field = find_refused_field(&identity, "", |oauth| {
        oauth.post_logout_urls = vec!["*".into()]
    });
    assert_eq!(field.await, "post_logout_urls");

    // the tests' public_url is on http, where nothing is secret
    let plain = OauthDetails {
        callbacks: vec!["http://wiki.example.com/callback".into()],
        ..OauthDetails::default()
    };
    let added = add(&identity, with_oauth("wiki", "", plain)).await;
    added.expect("add an app without TLS");
}
