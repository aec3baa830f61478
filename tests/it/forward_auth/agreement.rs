//! Agreement: for random rules, `settings check` and forward auth give the same answer.

use reqwest::Method;
use sojourn_control::protocol::{AccessCheck, AccessQuestion, AskedCredential};
use sojourn_control::{ControlResponse, SettingsRequest};

use super::surfer::{PUBLIC_URL, Surfer};
use super::{caddy, person};
use crate::agents::connect_agent;
use crate::device_flow::services::{access_token, sign_in_for};
use crate::fixtures::devices::AuthenticatorApp;
use crate::fixtures::openid::client::TestApp;
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::{TestBrowser, TestNode};
use crate::machines::Machine;

const SITE: &str = "site.example.org";
const RULE_PATHS: [&str; 3] = ["/", "/a", "/a/b"];
/// Each with the resource that an agent would name for it.
const URIS: [(&str, &str); 7] = [
    ("/", "/"),
    ("/a", "/a"),
    ("/a?_method=DELETE", "/a"),
    ("/a/b", "/a/b"),
    ("/A/b", "/A/b"),
    ("/a.json", "/a.json"),
    ("/a/b?x=/../y", "/a/b"),
];
/// The second is in `web.trusted_proxies`.
const ADDRESSES: [&str; 3] = ["10.1.2.3", "10.9.0.1", "203.0.113.7"];
const CREDENTIALS: [Option<AskedCredential>; 6] = [
    None,
    Some(AskedCredential::Token),
    Some(AskedCredential::Key),
    Some(AskedCredential::GuestLink),
    Some(AskedCredential::Agent),
    Some(AskedCredential::Device),
];
const KEPT_SETTINGS: &str = "public_url = 'http://localhost:3000'\nweb.redirect_domains = ['site.example.org']\n\
     apps.deploy = { native = true, device = true, groups = [] }\n";

/// All credentials of one user.
struct Holder {
    email: &'static str,
    session: TestBrowser,
    guest: TestBrowser,
    token: String,
    key: String,
    device: String,
    /// In the order of `URIS`.
    agents: Vec<String>,
}

impl Holder {
    async fn of(
        node: &TestNode,
        app: &TestApp,
        email: &'static str,
        mut session: TestBrowser,
    ) -> Self {
        let token = ["token", "add", email, "--name", "test"];
        let key = [&token[..], &["--only", SITE]].concat();
        let url = format!("http://{SITE}/");
        let link = ["pass", "add", email, &url, "--methods", "POST,DELETE"];
        let mut guest = Surfer::new(node, ADDRESSES[0]);
        guest.post(node.done(&link).await.trim()).await;
        let mut agents = Vec::new();
        for (_, resource) in URIS {
            let resource = format!("http://{SITE}{resource}");
            agents.push(connect_agent(node, &mut session, &resource).await);
        }
        let tokens = sign_in_for(app, &mut session, &url).await;
        Self {
            email,
            device: access_token(&tokens).to_owned(),
            session,
            guest: guest.jar(SITE).clone(),
            token: node.done(&token).await.trim().to_owned(),
            key: node.done(&key).await.trim().to_owned(),
            agents,
        }
    }
}

fn pick<T: Copy>(rng: &mut SeededRng, choices: &[T]) -> T {
    choices[rng.below(choices.len() as u64) as usize]
}

fn random_rules(rng: &mut SeededRng) -> String {
    let mut file = String::new();
    for path in RULE_PATHS {
        for methods in ["", "methods = ['POST', 'DELETE']"] {
            // without any rule, the file would be empty
            if !file.is_empty() && rng.below(2) == 0 {
                continue;
            }
            file += &format!("[[access]]\nhost = '{SITE}'\npath = '{path}'\n{methods}\n");
            if rng.below(6) == 0 {
                file += "public = true\n";
                continue;
            }
            if rng.below(8) == 0 {
                file += "clients = ['billing']\nclients_only = true\n";
                continue;
            }
            for (option, sixths) in [
                ("groups = ['staff']", 3),
                ("factor = 2", 1),
                ("max_age = '1h'", 1),
                ("networks = ['10.0.0.0/8']", 2),
                ("public_networks = ['10.0.0.0/12']", 1),
                ("keys = true", 4),
                ("passes = true", 4),
                ("agents = true", 4),
                ("device_tokens = true", 4),
                ("clients = ['billing']", 3),
            ] {
                if rng.below(6) < sixths {
                    file += &format!("{option}\n");
                }
            }
        }
    }
    file
}

async fn ask_check(node: &TestNode, question: &AccessQuestion) -> AccessCheck {
    match node.ask(SettingsRequest::Check(question.clone())).await {
        Ok(ControlResponse::AccessCheck(check)) => check,
        other => panic!("{question:?}: {other:?}"),
    }
}

async fn node() -> TestNode {
    let settings = [
        ("public_url", PUBLIC_URL),
        ("web.trusted_proxies", "127.0.0.0/8,10.9.0.0/16"),
        ("web.redirect_domains", SITE),
    ];
    let node = TestNode::with(&settings).await;
    let allow = ["settings", "allow", SITE, "--everyone"];
    let credentials = ["--keys", "--passes", "--agents", "--device-tokens"];
    node.done(&[allow, credentials].concat()).await;
    node
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn check_agrees_with_forward_auth_for_random_rules() {
    let (mut rng, seed) = SeededRng::seeded();
    eprintln!("TEST_SEED={seed}");
    let node = node().await;
    let mut with_factor = person(&node, "ada@example.com", &["staff"]).await;
    AuthenticatorApp::add(&mut with_factor, node.wall_ms()).await;
    let outsider = person(&node, "bob@example.com", &[]).await;
    let deploy = TestApp::by_command(&node, "deploy", &["--native", "--device"]).await;
    let holders = [
        Holder::of(&node, &deploy, "ada@example.com", with_factor).await,
        Holder::of(&node, &deploy, "bob@example.com", outsider).await,
    ];
    let anonymous = node.visitor();
    let billing = Machine::add(&node, "billing").await;
    node.done(&[
        "settings",
        "allow",
        SITE,
        "--everyone",
        "--clients",
        "billing",
    ])
    .await;
    let machine = billing.token(&node, SITE).await;
    let mut allowed_count = 0;
    for _ in 0..25 {
        let rules = random_rules(&mut rng);
        let file = node.write_file("rules.toml", format!("{KEPT_SETTINGS}{rules}"));
        node.done(&["settings", "apply", &file, "--replace", "--accept-gains"])
            .await;
        for _ in 0..40 {
            let holder = pick(&mut rng, &[None, Some(&holders[0]), Some(&holders[1])]);
            let is_machine = holder.is_none() && rng.below(3) > 0;
            let with = holder.and(pick(&mut rng, &CREDENTIALS));
            let page = rng.below(URIS.len() as u64) as usize;
            let (uri, _) = URIS[page];
            let method = pick(&mut rng, &["GET", "HEAD", "POST"]);
            let address = pick(&mut rng, &ADDRESSES);
            let (jar, bearer) = match (holder, with) {
                (None, _) => (&anonymous, is_machine.then_some(&machine)),
                (Some(it), None) => (&it.session, None),
                (Some(it), Some(AskedCredential::GuestLink)) => (&it.guest, None),
                (Some(it), Some(AskedCredential::Token)) => (&anonymous, Some(&it.token)),
                (Some(it), Some(AskedCredential::Key)) => (&anonymous, Some(&it.key)),
                (Some(it), Some(AskedCredential::Agent)) => (&anonymous, Some(&it.agents[page])),
                (Some(it), Some(AskedCredential::Device)) => (&anonymous, Some(&it.device)),
            };
            let mut request = jar
                .request(Method::GET, "/api/authz/forward-auth")
                .header("x-forwarded-for", address);
            for (name, value) in caddy(method, SITE, uri) {
                request = request.header(name, value);
            }
            if let Some(bearer) = bearer {
                request = request.bearer_auth(bearer);
            }
            let status = request.send().await.expect("send the request").status();
            let question = AccessQuestion {
                url: format!("https://{SITE}{uri}"),
                method: method.to_owned(),
                user: holder.map(|it| it.email.to_owned()),
                from: address.parse().ok(),
                with,
                client: is_machine.then(|| "billing".to_owned()),
            };
            let check = ask_check(&node, &question).await;
            assert_eq!(
                check.allowed,
                status == 200,
                "{status} for {question:?}: {}\n{rules}",
                check.message
            );
            allowed_count += u32::from(check.allowed);
        }
    }
    assert!((100..900).contains(&allowed_count), "{allowed_count}");
}

#[tokio::test]
async fn check_names_why_a_proxy_or_key_fails() {
    let node = node().await;
    node.add_account("ada@example.com").await;
    let rule = ["--everyone", "--networks", "10.0.0.0/8", "--keys=false"];
    node.done(&[&["settings", "allow", SITE], &rule[..]].concat())
        .await;
    let check = ["settings", "check", SITE, "--user", "ada@example.com"];
    for (flags, why) in [
        (&["--from", "10.9.0.1"][..], "is in web.trusted_proxies"),
        (&["--from", "10.1.2.3", "--with", "key"], "keys = true"),
    ] {
        let output = node.run_with(&[&check[..], flags].concat(), "").await;
        assert!(
            output.status != 0 && output.out.contains(why),
            "{}",
            output.out
        );
    }
}
