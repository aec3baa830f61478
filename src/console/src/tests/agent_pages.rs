//! What people see of AI agents.

use sojourn_base::config::{AccessRule, Policy, RuleOptions, Target};
use sojourn_identity::AdminAction;
use sojourn_web::test_browser::{ADA, TestBrowser, context, location, read_after};
use sojourn_web::test_pages::encode_fields;

use super::album::Album;

/// The pair of appendix B of RFC 7636.
const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";
const CALLBACKS: [&str; 3] = ["http://localhost:4711/", "cursor://app/callback", "nowhere"];

pub(super) async fn open_all(album: &mut Album, text: &str) {
    let context = context();
    let identity = &context.identity;
    let options = RuleOptions {
        agents: true,
        ..RuleOptions::default()
    };
    identity.edit_config(|config| {
        config.access = vec![AccessRule {
            target: Target::parse("tools.example.com").expect("parse the target"),
            policy: Policy::everyone().with_options(&options),
        }];
    });
    let mut ada = TestBrowser::of_ada(&context).await;
    let approved = identity
        .administration
        .change_account(ADA, AdminAction::Approve);
    approved.await.expect("approve the account");

    let request = serde_json::json!({"client_name": text, "redirect_uris": CALLBACKS});
    let agent = identity.agents.register(request.to_string().as_bytes());
    let agent = serde_json::json!(agent.expect("register the agent"));
    let fields = |callback| {
        vec![
            (
                "client_id",
                agent["client_id"].as_str().expect("read the id"),
            ),
            ("redirect_uri", callback),
            ("resource", "https://tools.example.com/mcp"),
            ("response_type", "code"),
            ("code_challenge", CHALLENGE),
            ("code_challenge_method", "S256"),
        ]
    };
    let [allowed, unlisted, invalid] = CALLBACKS.map(|callback| {
        let owned = fields(callback)
            .into_iter()
            .map(|(name, value)| (name.into(), value.into()));
        format!("/oauth/authorize?{}", encode_fields(&Vec::from_iter(owned)))
    });
    album.keep("agent-unlisted", &ada.get(&unlisted).await);
    album.keep("agent-invalid", &ada.get(&invalid).await);
    let page = album.keep("agent-consent", &ada.get(&allowed).await);

    let consent = read_after(&page, "name=\"consent\" value=\"");
    let mut answer = fields(CALLBACKS[0]);
    answer.extend([("consent", consent.as_str()), ("answer", "allow")]);
    let response = ada.post("/consent", &answer).await;
    let code = location(&response)
        .split(['=', '&'])
        .nth(1)
        .expect("find the code");
    let mut exchange = fields(CALLBACKS[0]);
    exchange.extend([
        ("grant_type", "authorization_code"),
        ("code", code),
        ("code_verifier", VERIFIER),
    ]);
    ada.post("/oauth/token", &exchange).await;
    let page = album.keep("agents", &ada.get("/account/apps").await);
    assert!(page.contains("/account/agents/"), "{page}");
}
