//! Device flow: a program without a browser shows a code, its user allows it, and it gets tokens once.
//!
//! `process::proxies::machines` runs real clients.

pub mod services;

use futures_util::future::join_all;
use reqwest::{Method, Response, StatusCode};
use serde_json::{Value, json};

use crate::activity::wait_for_events;
use crate::fixtures::device_flow::{answer, enter_code, location};
use crate::fixtures::devices::AuthenticatorApp;
use crate::fixtures::openid::client::{TestApp, follow, hidden_fields};
use crate::harness::{PASSWORD, TestBrowser, TestCluster, TestNode, body, eventually};

const ADA: &str = "ada@example.com";
const GRANT_TYPE: &str = "urn:ietf:params:oauth:grant-type:device_code";
const SETTINGS: [(&str, &str); 2] = [
    ("public_url", "http://localhost:3000"),
    ("web.trusted_proxies", "127.0.0.1"),
];

/// A program that has asked for its codes.
struct Device {
    app: TestApp,
    codes: Value,
}

impl Device {
    async fn begin(app: &TestApp, scope: &str) -> Self {
        Self::begin_with(app, &[("scope", scope)]).await
    }

    async fn begin_with(app: &TestApp, fields: &[(&str, &str)]) -> Self {
        let codes = body(app.send("/oauth/device", fields).await).await;
        assert!(codes["device_code"].is_string(), "{codes}");
        Self {
            app: app.clone(),
            codes,
        }
    }

    fn code(&self, name: &str) -> &str {
        self.codes[name].as_str().expect("read the code")
    }

    async fn poll_as(&self, app: &TestApp) -> Value {
        let fields = [
            ("grant_type", GRANT_TYPE),
            ("device_code", self.code("device_code")),
        ];
        body(app.send("/oauth/token", &fields).await).await
    }

    async fn poll(&self) -> Value {
        self.poll_as(&self.app).await
    }

    /// Types the code, and returns the path to which that leads.
    async fn enter(&self, user: &mut TestBrowser) -> String {
        enter_code(user, self.code("user_code")).await
    }

    /// Allows it without opening the page that asks.
    async fn force(&self, user: &mut TestBrowser) -> Response {
        let path = self.enter(user).await;
        let (_, ticket) = path.split_once('=').expect("find the ticket");
        user.form("/device/allow", &[("ticket", ticket), ("answer", "allow")])
            .await
    }

    async fn answer(&self, user: &mut TestBrowser, button: &str) -> String {
        answer(user, self.code("user_code"), button).await
    }
}

/// A new node with a backup of this one, and with its sessions.
pub async fn restore(node: &TestNode, settings: &[(&'static str, &str)]) -> TestNode {
    let file = node.data().with_file_name("backup").display().to_string();
    node.done(&["backup", &file]).await;
    let mut restored = TestNode::unopened("");
    restored.token = None;
    restored.done(&["restore", &file, "--keep-sessions"]).await;
    settings
        .iter()
        .for_each(|(key, value)| restored.set(key, value));
    restored.restart().await;
    restored
}

/// Adds the app `deploy` for the group `staff`, and Ada, who is in it.
async fn prepare(node: &TestNode) -> (TestApp, TestBrowser) {
    let app = TestApp::by_command(
        node,
        "deploy",
        &["--native", "--device", "--allow", "staff"],
    )
    .await;
    node.add_account(ADA).await;
    node.done(&["user", "groups", ADA, "staff"]).await;
    (app, node.person_again(ADA).await)
}

async fn site() -> (TestNode, TestApp, TestBrowser) {
    let node = TestNode::with(&SETTINGS).await;
    let (app, ada) = prepare(&node).await;
    (node, app, ada)
}

/// Begins a sign-in for a device at this address, behind a trusted proxy.
async fn begin_from(app: &TestApp, address: &str) -> Response {
    let request = TestBrowser::at(&app.url).request(Method::POST, "/oauth/device");
    let request = request
        .header("x-forwarded-for", address)
        .form(&[("client_id", &app.id)]);
    request.send().await.expect("send the request")
}

#[tokio::test]
async fn user_signs_in_to_a_command_line() {
    let (node, app, mut ada) = site().await;
    let metadata = body(ada.get("/.well-known/openid-configuration").await).await;
    assert_eq!(
        metadata["device_authorization_endpoint"],
        "http://localhost:3000/oauth/device"
    );
    let grant_types = json!([
        "authorization_code",
        "refresh_token",
        "client_credentials",
        GRANT_TYPE
    ]);
    assert_eq!(metadata["grant_types_supported"], grant_types);

    let device = Device::begin(&app, "openid email groups").await;
    let expected = json!({
        "device_code": device.code("device_code"),
        "user_code": device.code("user_code"),
        "verification_uri": "http://localhost:3000/device",
        "expires_in": 600,
        "interval": 5,
    });
    assert_eq!(device.codes, expected);
    assert_eq!(device.poll().await["error"], "authorization_pending");
    assert!(location(&node.visitor().get("/device").await).starts_with("/login?next=%2Fdevice"));
    let typed = device.code("user_code").to_lowercase().replace('-', " ");
    let path = enter_code(&mut ada, &typed).await;
    let (_, question) = ada.page(&path).await;
    for part in [
        "deploy",
        "Your groups",
        "127.0.0.1",
        "just started this sign-in yourself",
    ] {
        assert!(question.contains(part), "{part}: {question}");
    }
    assert!(!question.contains("another IP address"));
    assert!(
        device
            .answer(&mut ada, "allow")
            .await
            .contains("You have allowed")
    );

    let tokens = device.poll().await;
    let (claims, _) = app.verify(&tokens["id_token"]).await;
    assert_eq!(
        [&claims["aud"], &claims["email"], &claims["groups"][0]],
        ["deploy", ADA, "staff"]
    );
    assert_eq!(device.poll().await["error"], "invalid_grant");
    let tokens = body(app.refresh(&tokens).await).await;
    assert_eq!(app.userinfo(&tokens).await.status(), StatusCode::OK);
    assert!(ada.page("/account/apps").await.1.contains("deploy"));
    node.done(&["user", "groups", ADA, "guests"]).await;
    assert_eq!(
        app.userinfo(&tokens).await.status(),
        StatusCode::UNAUTHORIZED
    );
}

/// The fields are those in the source of kubelogin (`oauth2dev`) and of `step oauth`. Both send them in the form.
#[tokio::test]
async fn requests_of_kubelogin_and_step_work() {
    let (node, native, mut ada) = site().await;
    let server = TestApp::by_command(&node, "server", &["--device"]).await;
    let mut program = node.visitor();
    for credentials in [
        &[("client_id", native.id.as_str())][..],
        &[("client_id", &native.id), ("client_secret", "")],
        &[
            ("client_id", &native.id),
            ("client_secret", "in every copy"),
        ],
        &[("client_id", &server.id), ("client_secret", &server.secret)],
    ] {
        let codes = program
            .form(
                "/oauth/device",
                &[credentials, &[("scope", "openid email")]].concat(),
            )
            .await;
        assert_eq!(codes.status(), StatusCode::OK);
        let device = Device {
            app: native.clone(),
            codes: body(codes).await,
        };
        let poll = [
            credentials,
            &[
                ("grant_type", GRANT_TYPE),
                ("device_code", device.code("device_code")),
            ],
        ]
        .concat();
        // kubelogin polls at once, and `step` goes on only after a status of 4xx
        let pending = program.form("/oauth/token", &poll).await;
        assert_eq!(pending.status(), StatusCode::BAD_REQUEST);
        assert_eq!(body(pending).await["error"], "authorization_pending");
        device.answer(&mut ada, "allow").await;
        let tokens = body(program.form("/oauth/token", &poll).await).await;
        assert_eq!(
            native.verify(&tokens["id_token"]).await.0["aud"],
            credentials[0].1
        );
        assert!(tokens["expires_in"].is_u64() && tokens["refresh_token"].is_string());
    }
    let unauthenticated = program
        .form("/oauth/device", &[("client_id", "server")])
        .await;
    let refusal = body(unauthenticated).await;
    assert_eq!(refusal["error"], "invalid_client");
    assert!(refusal.to_string().contains("--native"), "{refusal}");
}

#[tokio::test]
async fn no_tokens_without_the_users_click() {
    let (node, app, mut ada) = site().await;
    let device = Device::begin(&app, "openid").await;
    let code = device.code("user_code");
    let (_, page) = ada
        .page(&format!("/device?code={code}&user_code={code}"))
        .await;
    assert!(
        page.contains("name=\"code\"") && !page.contains(&format!("value=\"{code}")),
        "{page}"
    );
    let path = device.enter(&mut ada).await;
    let (_, page) = ada.page(&format!("{path}&answer=allow")).await;
    let ticket = hidden_fields(&page, "/device/allow")["ticket"].clone();
    let allow = [("ticket", ticket.as_str()), ("answer", "allow")];

    let cross_site = ada
        .request(Method::POST, "/device/allow")
        .header("sec-fetch-site", "cross-site");
    assert_eq!(
        ada.send(cross_site.form(&allow)).await.status(),
        StatusCode::FORBIDDEN
    );
    // an app on the same domain has only the session cookie
    let mut neighbour = ada.clone();
    neighbour
        .cookies
        .retain(|(name, _)| name.ends_with("sojourn"));
    assert!(location(&neighbour.form("/device/allow", &allow).await).starts_with("/login"));
    // Ada's link does not spare Bob the typing
    let mut bob = node.approved("bob@example.com").await;
    node.done(&["user", "groups", "bob@example.com", "staff"])
        .await;
    assert_eq!(bob.page(&path).await.0, StatusCode::UNPROCESSABLE_ENTITY);
    assert_eq!(
        bob.form("/device/allow", &allow).await.status(),
        StatusCode::UNPROCESSABLE_ENTITY
    );
    assert_eq!(device.poll().await["error"], "authorization_pending");

    assert!(
        device
            .answer(&mut ada, "deny")
            .await
            .contains("You have refused")
    );
    let late = ada
        .form("/device/allow", &allow)
        .await
        .text()
        .await
        .expect("read the page");
    assert!(late.contains("You have refused"), "{late}");
    assert_eq!(device.poll().await["error"], "access_denied");
    wait_for_events(&node, &["--action", "account.device_denied"], 1).await;
}

#[tokio::test]
async fn code_belongs_to_one_enabled_app() {
    let (node, app, mut ada) = site().await;
    let wiki = TestApp::add(&node, "wiki").await;
    assert_eq!(
        body(wiki.send("/oauth/device", &[]).await).await["error"],
        "unauthorized_client"
    );
    let enabled = node.run_with(&["app", "set", "wiki", "--device"], "").await;
    assert!(
        enabled
            .err
            .contains("can now sign in to the app wiki by the device flow"),
        "{}",
        enabled.err
    );

    let device = Device::begin(&app, "openid").await;
    device.answer(&mut ada, "allow").await;
    assert_eq!(device.poll_as(&wiki).await["error"], "invalid_grant");
    let user_code = device.code("user_code");
    for guess in [
        user_code.to_owned(),
        format!("{user_code}."),
        format!("{}x", device.code("device_code")),
    ] {
        let guesser = Device {
            app: app.clone(),
            codes: json!({"device_code": guess}),
        };
        assert_eq!(guesser.poll().await["error"], "invalid_grant", "{guess}");
    }
    assert!(device.poll().await["access_token"].is_string());

    let earlier = Device::begin(&wiki, "openid").await;
    earlier.answer(&mut ada, "allow").await;
    let tokens = earlier.poll().await;
    assert_eq!(wiki.userinfo(&tokens).await.status(), StatusCode::OK);
    let device = Device::begin(&wiki, "openid").await;
    device.answer(&mut ada, "allow").await;
    node.done(&["app", "set", "wiki", "--device=false"]).await;
    assert_eq!(device.poll().await["error"], "unauthorized_client");
    assert_eq!(
        wiki.userinfo(&tokens).await.status(),
        StatusCode::UNAUTHORIZED
    );
    assert_eq!(
        wiki.refresh(&tokens).await.status(),
        StatusCode::BAD_REQUEST
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_polled_at_once_issue_tokens_once() {
    let cluster = TestCluster::with(3, &SETTINGS).await;
    let (app, ada) = prepare(&cluster.nodes[0]).await;
    let apps = Vec::from_iter(cluster.nodes.iter().map(|node| app.at_url(&node.url)));
    for round in 0..6 {
        let device = Device::begin(&apps[round % 3], "openid").await;
        let mut ada = ada.moved_to(&cluster.nodes[(round + 1) % 3]);
        let is_asked = async || {
            let path = device.enter(&mut ada).await;
            ada.page(&path).await.0 == StatusCode::OK
        };
        eventually("the node has the rule and the group", is_asked).await;
        device.answer(&mut ada, "allow").await;
        let answers = join_all(apps.iter().chain(&apps).map(|app| device.poll_as(app))).await;
        let with_tokens =
            Vec::from_iter(answers.iter().filter(|it| it["access_token"].is_string()));
        assert_eq!(with_tokens.len(), 1, "{answers:?}");
        assert!(
            answers.iter().all(|it| it["error"] != "access_denied"),
            "{answers:?}"
        );
        assert_eq!(app.userinfo(with_tokens[0]).await.status(), StatusCode::OK);
    }
}

#[tokio::test]
async fn polls_only_read_slow_down_and_expire() {
    let (node, app, mut ada) = site().await;
    let device = Device::begin(&app, "openid").await;
    for expected in [
        "authorization_pending",
        "authorization_pending",
        "slow_down",
        "slow_down",
    ] {
        assert_eq!(device.poll().await["error"], expected);
    }
    node.pass(5);
    assert_eq!(device.poll().await["error"], "authorization_pending");
    let applied = node.status().await.applied;
    for _ in 0..50 {
        device.poll().await;
    }
    assert!(node.status().await.applied - applied < 10);
    node.pass(590);
    device.answer(&mut ada, "allow").await;
    node.pass(6);
    assert_eq!(device.poll().await["error"], "expired_token");
}

#[tokio::test]
async fn wrong_codes_are_limited_for_each_user() {
    let (node, app, mut ada) = site().await;
    let device = Device::begin(&app, "openid").await;
    for _ in 0..5 {
        // a right code in between gives no attempt back
        device.enter(&mut ada).await;
        let wrong = ada.form("/device", &[("code", "BBBB-BBBB")]).await;
        assert_eq!(wrong.status(), StatusCode::UNPROCESSABLE_ENTITY);
    }
    let right = ada
        .form("/device", &[("code", device.code("user_code"))])
        .await;
    assert_eq!(right.status(), StatusCode::TOO_MANY_REQUESTS);
    device
        .enter(&mut node.approved("bob@example.com").await)
        .await;
    node.pass(601);
    Device::begin(&app, "openid").await.enter(&mut ada).await;
}

#[tokio::test]
async fn open_requests_are_limited_even_in_bursts() {
    let (node, app, _) = site().await;
    let count_accepted = async |addresses: Vec<String>| {
        let answers = join_all(addresses.iter().map(|address| begin_from(&app, address))).await;
        assert!(
            answers
                .iter()
                .all(|it| [200, 429].contains(&it.status().as_u16()))
        );
        answers.iter().filter(|it| it.status() == 200).count()
    };
    assert_eq!(count_accepted(vec!["203.0.113.7".to_owned(); 30]).await, 10);
    assert_eq!(
        count_accepted((0..30).map(|it| format!("2001:db8:0:{it}::1")).collect()).await,
        10
    );
    assert_eq!(
        count_accepted((0..90).map(|it| format!("192.0.2.{it}")).collect()).await,
        80
    );
    let other = TestApp::by_command(&node, "other", &["--native", "--device"]).await;
    assert_eq!(
        begin_from(&other, "198.51.100.1").await.status(),
        StatusCode::OK
    );
    node.pass(601);
    assert_eq!(
        begin_from(&app, "203.0.113.7").await.status(),
        StatusCode::OK
    );
}

#[tokio::test]
async fn rules_apply_to_browser_and_device() {
    let (node, app, ada) = site().await;
    let begin = async |address| Device {
        app: app.clone(),
        codes: body(begin_from(&app, address).await).await,
    };
    let inside = begin("10.1.2.3").await;
    let outside = begin("203.0.113.7").await;
    let rule = [
        "--groups",
        "staff",
        "--networks",
        "127.0.0.2,10.0.0.0/8",
        "--factor",
        "2",
    ];
    node.done(&[&["settings", "allow", "app:deploy"], &rule[..]].concat())
        .await;
    for _ in 0..11 {
        let refused = body(begin_from(&app, "203.0.113.8").await).await;
        assert_eq!(refused["error"], "access_denied");
    }
    let mut ada = ada.from([127, 0, 0, 2]);
    let path = inside.enter(&mut ada).await;
    assert!(location(&ada.get(&path).await).starts_with("/enter?next=%2Fdevice%2Fallow"));
    AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    assert!(ada.page(&path).await.1.contains("another IP address"));

    let bob = node.approved("bob@example.com").await.from([127, 0, 0, 2]);
    for (mut browser, device, expected) in [
        (bob, &inside, "has no access"),
        (node.person("new@example.com").await, &inside, "approv"),
        (
            ada.clone().from([127, 0, 0, 3]),
            &inside,
            "the network that you are using",
        ),
        (ada.clone(), &outside, "the network of that device"),
    ] {
        let forced = device.force(&mut browser).await;
        assert_eq!(forced.status(), StatusCode::FORBIDDEN, "{expected}");
        assert!(
            forced
                .text()
                .await
                .expect("read the page")
                .contains(expected),
            "{expected}"
        );
    }
    assert_eq!(outside.poll().await["error"], "authorization_pending");
    inside.answer(&mut ada, "allow").await;
    assert!(inside.poll().await["access_token"].is_string());
    let event = &wait_for_events(&node, &["--action", "account.device_allowed"], 1).await[0];
    assert_eq!(
        [
            &event["app"],
            &event["address"],
            &event["details"][0]["after"]
        ],
        ["deploy", "127.0.0.2", "10.1.2.3"]
    );
    let check = [
        "settings", "check", "deploy", "--user", ADA, "--from", "10.1.2.3", "--json",
    ];
    assert!(
        node.done(&check)
            .await
            .contains("it allows the device flow")
    );
}

#[tokio::test]
async fn grant_is_revoked_like_any_other() {
    let (node, app, mut ada) = site().await;
    let mut devices = Vec::new();
    for scope in ["openid", "openid offline_access", "openid offline_access"] {
        let device = Device::begin(&app, scope).await;
        device.answer(&mut ada, "allow").await;
        devices.push(device);
    }
    let (online, offline) = (devices[0].poll().await, devices[1].poll().await);
    ada.form("/logout", &[]).await;
    assert_eq!(app.refresh(&online).await.status(), StatusCode::BAD_REQUEST);
    assert_eq!(app.userinfo(&offline).await.status(), StatusCode::OK);
    assert_eq!(devices[2].poll().await["error"], "access_denied");

    let mut ada = node.person_again(ADA).await;
    let late = Device::begin(&app, "openid").await;
    late.answer(&mut ada, "allow").await;
    let change =
        json!({"current_password": PASSWORD, "new_password": "another long password 4711"});
    let changed = ada.post("/api/v1/password", &change).await;
    assert!(changed.status().is_success(), "{changed:?}");
    assert_eq!(late.poll().await["error"], "access_denied");
    assert_eq!(
        app.userinfo(&offline).await.status(),
        StatusCode::UNAUTHORIZED
    );
}

#[tokio::test]
async fn restore_drops_open_requests() {
    let (node, app, mut ada) = site().await;
    let device = Device::begin(&app, "openid").await;
    device.answer(&mut ada, "allow").await;
    let restored = restore(&node, &SETTINGS).await;
    assert_eq!(
        device.poll_as(&app.at_url(&restored.url)).await["error"],
        "expired_token"
    );
}

#[tokio::test]
async fn user_without_access_can_end_the_request() {
    let (node, app, _) = site().await;
    let outsider = node.approved("bob@example.com").await;
    let unapproved = node.person("new@example.com").await;
    for mut user in [outsider, unapproved] {
        let device = Device::begin(&app, "openid").await;
        device.answer(&mut user, "allow").await;
        assert_eq!(device.poll().await["error"], "authorization_pending");
        device.answer(&mut user, "deny").await;
        assert_eq!(device.poll().await["error"], "access_denied");
    }
}

#[tokio::test]
async fn parameters_apply_as_in_other_requests() {
    let (node, app, mut ada) = site().await;
    let invalid = app.send("/oauth/device", &[("max_age", "soon")]).await;
    assert_eq!(body(invalid).await["error"], "invalid_request");
    let ignored = [
        ("prompt", "none"),
        ("id_token_hint", "x"),
        ("request", "e30"),
    ];
    let device = Device::begin_with(&app, &ignored).await;
    device.answer(&mut ada, "allow").await;
    assert!(device.poll().await["access_token"].is_string());
    for field in [("max_age", "30"), ("prompt", "login")] {
        node.pass(60);
        let device = Device::begin_with(&app, &[field]).await;
        let forced = device.force(&mut ada).await;
        assert_eq!(device.poll().await["error"], "authorization_pending");
        node.pass(1);
        assert_eq!(follow(&mut ada, forced).await.forms, ["/account/confirm"]);
        device.answer(&mut ada, "allow").await;
        assert!(device.poll().await["access_token"].is_string());
    }
    let fields = [("scope", "openid"), ("acr_values", "2"), ("nonce", "n-1")];
    let device = Device::begin_with(&app, &fields).await;
    assert!(location(&device.force(&mut ada).await).starts_with("/enter?"));
    AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    device.answer(&mut ada, "allow").await;
    let (claims, _) = app.verify(&device.poll().await["id_token"]).await;
    assert_eq!([&claims["acr"], &claims["nonce"]], ["2", "n-1"]);
}
