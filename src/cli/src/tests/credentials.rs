//! Commands of `sojourn app` and `sojourn token`: what they print, and what they request from the
//! node.

use serde_json::{from_value, json};
use sojourn_base::config::Member;
use sojourn_control::protocol::{
    AppChange, AppDetails, AppRegistration, AppView, AppWithSecret, ChangedApp, OauthDetails,
    SettingsChange, TokenAddRequest, TokenDetails, UnauthenticatedRedisClient,
};

use super::*;

const CALLBACK: &str = "https://wiki.example.com/callback";

pub fn app() -> AppDetails {
    AppDetails {
        name: "shop".into(),
        prefix: "shop:".into(),
        prefixes: vec!["shop:".into()],
        has_namespace: false,
        may_sign_in: true,
        share: 50,
        used_bytes: 2_048,
        sees_sessions: false,
        created_at: SAMPLE_TIME_MS,
        oauth: None,
        rotating: false,
        new_secret_used_at: None,
        previous_secret_used_at: None,
    }
}

pub fn view(name: &str) -> AppView {
    let view = json!({"name": name, "settings": {}, "hosts": [], "groups": null, "rules": [], "decided_by": [], "rotating": false, "enforced_by": "app"});
    from_value(view).expect("read the app")
}

pub fn empty_change() -> SettingsChange {
    let change = json!({"revision": 2, "at": "2023-11-14T22:13:20Z", "way": "command", "by": "", "values": [], "warnings": [], "empty_groups": [], "access": []});
    from_value(change).expect("read the change")
}

pub fn no_settings() -> ControlResponse {
    let settings =
        json!({"revision": 1, "in_cluster": true, "values": [], "trial": null, "warnings": []});
    ControlResponse::Settings(from_value(settings).expect("read the settings"))
}

pub fn added_app(change: &AppChange) -> ControlResponse {
    let is_native = change.values.plain(&Member::AppNative.of(&change.name)) == Some(&json!(true));
    ControlResponse::AppChanged(Box::new(ChangedApp {
        app: view(&change.name),
        secret: (!is_native).then(|| "TheAppPassword".into()),
        redis_url: None,
        webhook_secret: None,
        issuer: "https://id.example.com".into(),
        change: empty_change(),
    }))
}

/// An app with OpenID Connect that has two client secrets.
pub fn rotating_app() -> AppDetails {
    let oauth = Some(OauthDetails {
        callbacks: vec![CALLBACK.into()],
        ..OauthDetails::default()
    });
    let name = "wiki".into();
    let prefix = String::new();
    AppDetails {
        name,
        prefix,
        prefixes: Vec::new(),
        may_sign_in: false,
        used_bytes: 0,
        oauth,
        rotating: true,
        ..app()
    }
}

pub fn secret_of(app: AppDetails) -> ControlResponse {
    ControlResponse::AppSecret(AppWithSecret {
        redis_url: None,
        app,
        password: Password("TheAppPassword".into()),
        issuer: "https://id.example.com".into(),
    })
}

pub fn token() -> TokenDetails {
    let id = "0199a1b2".into();
    let name = "ci\u{1b}[31m".into();
    let scopes = vec!["profile".into(), "sessions".into()];
    TokenDetails {
        id,
        name,
        scopes,
        created_at: SAMPLE_TIME_MS,
        last_used: Some(SAMPLE_TIME_MS),
        expires_at: None,
        only: Vec::new(),
        guest_link: None,
    }
}

pub fn open_client() -> UnauthenticatedRedisClient {
    let address = "127.0.0.1:50001".into();
    let name = "cart".into();
    let command = "get".into();
    UnauthenticatedRedisClient {
        node: 11,
        id: 7,
        address,
        name,
        command,
    }
}

#[test]
fn app_add_asks_before_it_locks_out_clients() {
    let node = StubCommandNode::start(false);
    let error = node
        .run(&["app", "add", "shop", "--prefix", "shop:"])
        .expect_err("add an app without --yes");
    assert!(
        error.contains("clients without credentials are connected") && error.contains("--yes"),
        "{error}"
    );
    assert_eq!(
        node.run_successfully(&["app", "add", "shop", "--prefix", "shop:", "--yes"]),
        "TheAppPassword\n"
    );
}

#[test]
fn app_commands_print_only_the_password() {
    let node = StubCommandNode::start(true);
    let output =
        node.run_successfully(&["app", "add", "shop", "--prefix", "shop:", "--may-sign-in"]);
    assert_eq!(output, "TheAppPassword\n");
    let new = AppRegistration {
        name: "shop".into(),
        prefix: "shop:".into(),
        may_sign_in: true,
        share: 50,
        oauth: None,
    };
    let check = AppRequest::CheckRedisPort {
        name: "shop".into(),
    };
    assert_eq!(node.last_request(), check.into());
    assert_eq!(node.last_request(), AppRequest::List.into());
    let added = AppRequest::register(new, None).expect("describe the app");
    assert_eq!(node.last_request(), added.into());
    let json = node.run_successfully(&["app", "rotate", "shop", "--json"]);
    let json: serde_json::Value = serde_json::from_str(&json).expect("parse the output");
    assert_eq!(
        (&json["password"], &json["prefix"]),
        (&"TheAppPassword".into(), &"shop:".into())
    );
    insta::assert_snapshot!(node.run_successfully(&["app", "list"]), @"
    NAME  PREFIX  USES      SHARE  CREATED               CALLBACKS
    shop  shop:   2.00 KiB  50 %   2023-11-14 22:13:20Z                                     may sign in
    wiki                           2023-11-14 22:13:20Z  https://wiki.example.com/callback  uses OpenID Connect, has two client secrets
    ");
    assert_eq!(
        node.run_successfully(&["app", "remove", "shop"]),
        "removed shop; its keys stay until they expire\n"
    );
    let removed = node.run_successfully(&["app", "remove", "wiki"]);
    assert_eq!(
        removed,
        "removed wiki; people can no longer sign in to it\n"
    );
}

#[test]
fn app_add_prints_settings_for_one_library() {
    let node = StubCommandNode::start(false);
    let add = [
        "app",
        "add",
        "wiki",
        "--callback",
        CALLBACK,
        "--for",
        "passport-openidconnect",
    ];
    insta::assert_snapshot!(node.run_successfully(&add), @"
    import OpenIDConnectStrategy from 'passport-openidconnect';

    passport.use('sojourn', new OpenIDConnectStrategy({
      issuer: 'https://id.example.com',
      authorizationURL: 'https://id.example.com/oauth/authorize',
      tokenURL: 'https://id.example.com/oauth/token',
      userInfoURL: 'https://id.example.com/oauth/userinfo',
      clientID: 'wiki',
      clientSecret: 'TheAppPassword',
      callbackURL: 'https://wiki.example.com/callback',
      scope: ['profile', 'email'],
    }, (issuer, profile, done) => done(null, profile)));
    ");
    let refused = node.run(&[
        "app",
        "add",
        "wiki",
        "--callback",
        CALLBACK,
        "--for",
        "grafana",
    ]);
    assert!(
        refused
            .expect_err("use a callback that Grafana lacks")
            .contains("/login/generic_oauth")
    );
}

#[test]
fn app_add_prints_only_the_credentials() {
    let node = StubCommandNode::start(true);
    let output = node.run_successfully(&["app", "add", "wiki", "--callback", CALLBACK]);
    let credentials = "issuer         https://id.example.com\nclient id      wiki\nclient secret  TheAppPassword\n";
    assert_eq!(output, credentials);
    let json = node.run_successfully(&[
        "app",
        "add",
        "wiki",
        "--callback",
        CALLBACK,
        "--native",
        "--json",
    ]);
    let json: serde_json::Value = serde_json::from_str(&json).expect("parse the output");
    assert_eq!(
        (&json["client_id"], &json["issuer"]),
        (&"wiki".into(), &"https://id.example.com".into())
    );
    assert!(
        json.get("client_secret").is_none() && json.get("password").is_none(),
        "{json}"
    );
    assert!(
        node.run(&[
            "app",
            "add",
            "wiki",
            "--callback",
            CALLBACK,
            "--prefix",
            "sess:"
        ])
        .is_err()
    );
    assert!(node.run(&["app", "add", "wiki"]).is_err());
}

#[test]
fn client_secret_is_rotated_in_two_steps() {
    let node = StubCommandNode::start(true);
    assert_eq!(
        node.run_successfully(&["app", "rotate", "wiki"]),
        "TheAppPassword\n"
    );
    for (flag, undo, valid) in [("--finish", false, "new"), ("--undo", true, "previous")] {
        let output = node.run_successfully(&["app", "rotate", "wiki", flag]);
        assert_eq!(
            output,
            format!("only the {valid} secret of wiki is valid now\n")
        );
        assert_eq!(
            node.last_request(),
            AppRequest::RotateEnd {
                name: "wiki".into(),
                undo
            }
            .into()
        );
    }
}

#[test]
fn token_add_prints_only_the_token() {
    let node = StubCommandNode::start(true);
    let args = [
        "token",
        "add",
        "ada@example.com",
        "--name",
        "ci",
        "--scope",
        "profile,sessions",
        "--expires",
        "90d",
    ];
    assert_eq!(node.run_successfully(&args), "sjt_TheToken\n");
    let scopes = vec!["profile".into(), "sessions".into()];
    let lifetime_ms = Some(90 * 86_400_000);
    let new = TokenAddRequest {
        email: "ada@example.com".into(),
        name: "ci".into(),
        scopes,
        lifetime_ms,
    };
    assert_eq!(node.last_request(), TokenRequest::Add(new).into());
    node.run_successfully(&["token", "add", "ada@example.com", "--name", "ci"]);
    let ControlRequest::Token(TokenRequest::Add(plain)) = node.last_request() else {
        panic!("expected TokenAdd")
    };
    assert_eq!(
        (plain.scopes, plain.lifetime_ms),
        (vec!["profile".to_owned()], None)
    );
    insta::assert_snapshot!(node.run_successfully(&["token", "list", "ada@example.com"]), @"
    ID        NAME     SCOPES            CREATED               LAST USED   EXPIRES
    0199a1b2  ci�[31m  profile,sessions  2023-11-14 22:13:20Z  2023-11-14  never
    ");
    assert_eq!(
        node.run_successfully(&["token", "remove", "0199a1b2"]),
        "revoked 0199a1b2\n"
    );
}
