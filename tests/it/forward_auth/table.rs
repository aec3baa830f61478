//! Table: the answer to each kind of credential, for each kind of rule, in each proxy's dialect.
//!
//! A cell has the status and what else the response says:
//!
//! | mark | meaning |
//! |---|---|
//! | `user` | the service learns of the user or the machine |
//! | `login`, `enter` | `Location`, or the link on the page, leads there |
//! | `bind` | it sets the bind cookie |
//! | `basic`, `bearer`, `mcp` | the challenge; `mcp` names the resource's metadata |

use std::fmt::Write as _;

use reqwest::header::{HOST, SET_COOKIE, WWW_AUTHENTICATE};
use reqwest::{Method, RequestBuilder, Response};

use super::surfer::{PUBLIC_URL, Surfer};
use super::{caddy, location, person};
use crate::agents::connect_agent;
use crate::harness::{TestBrowser, TestNode};
use crate::machines::Machine;

const ADA: &str = "ada@example.com";
const SITE: &str = "site.example.org";
const OUTSIDE: &str = "203.0.113.7";
const RULES: &str = r#"access = [
  { host = "site.example.org", groups = ["staff"], keys = true, passes = true, clients = ["billing"] },
  { host = "site.example.org", path = "/open", public = true },
  { host = "site.example.org", path = "/people", groups = ["staff"] },
  { host = "site.example.org", path = "/vault", factor = 2, keys = true, passes = true, clients = ["billing"] },
  { host = "site.example.org", path = "/vpn", networks = ["10.0.0.0/8"], keys = true, passes = true, clients = ["billing"] },
  { host = "site.example.org", path = "/office", groups = ["staff"], public_networks = ["203.0.113.0/24"] },
  { host = "site.example.org", path = "/mcp", groups = ["staff"], agents = true, keys = true },
  { host = "other.example.org", keys = true, clients = ["billing"] },
]"#;

type Headers = Vec<(&'static str, String)>;

/// A method, a path, and a further header.
type Asked = (&'static str, &'static str, Option<[&'static str; 2]>);

const REQUESTS: [Asked; 13] = [
    ("GET", "/", None),
    ("POST", "/", None),
    ("GET", "/?_method=PUT", None),
    ("GET", "/", Some(["sec-websocket-key", "AAAA"])),
    ("PROPFIND", "/", Some(["sec-fetch-mode", "no-cors"])),
    ("GET", "/open", None),
    ("GET", "/people", None),
    ("GET", "/vault", None),
    ("POST", "/vault", None),
    ("GET", "/vpn", None),
    ("GET", "/office", None),
    ("POST", "/mcp", None),
    ("GET", "//vault", None),
];

#[derive(Debug, Clone, Copy)]
enum Proxy {
    Nginx,
    Caddy,
    Envoy,
    Verify,
    VerifyWithRedirect,
    OAuth2,
    OAuth2ForAdmins,
}

const PROXIES: [Proxy; 7] = [
    Proxy::Nginx,
    Proxy::Caddy,
    Proxy::Envoy,
    Proxy::Verify,
    Proxy::VerifyWithRedirect,
    Proxy::OAuth2,
    Proxy::OAuth2ForAdmins,
];

impl Proxy {
    fn ask(self, jar: &TestBrowser, method: &str, uri: &str) -> RequestBuilder {
        let like_caddy = |endpoint| {
            let headers = caddy(method, SITE, uri).into_iter();
            let request = jar.request(Method::GET, endpoint);
            headers.fold(request, |request, (name, value)| {
                request.header(name, value)
            })
        };
        let like_nginx = |endpoint| {
            jar.request(Method::GET, endpoint)
                .header(HOST, SITE)
                .header("x-original-url", format!("https://{SITE}{uri}"))
                .header("x-original-method", method)
        };
        match self {
            Self::Nginx => like_nginx("/api/authz/auth-request"),
            Self::Caddy => like_caddy("/api/authz/forward-auth"),
            Self::Envoy => {
                let method = method.parse().expect("parse the method");
                jar.request(method, &format!("/api/authz/ext-authz{uri}"))
                    .header(HOST, SITE)
            }
            Self::Verify => like_caddy("/api/verify"),
            Self::VerifyWithRedirect => like_caddy("/api/verify?rd=http://localhost:3000"),
            Self::OAuth2 => like_nginx("/oauth2/auth"),
            Self::OAuth2ForAdmins => like_nginx("/oauth2/auth?allowed_groups=admins"),
        }
    }
}

/// The names, cookies and headers of all kinds of callers.
async fn list_callers(
    node: &TestNode,
    billing: &Machine,
) -> Vec<(&'static str, TestBrowser, Headers)> {
    let mut ada = person(node, ADA, &["staff"]).await;
    let bob = person(node, "bob@example.com", &[]).await;
    let waiting = node.person("new@example.com").await;
    let mut at_host = Surfer::new(node, OUTSIDE);
    at_host.open_as(&format!("http://{SITE}/"), ADA).await;
    let link = ["pass", "add", ADA, "http://site.example.org/"];
    let mut guest = Surfer::new(node, OUTSIDE);
    guest.post(node.done(&link).await.trim()).await;
    let token = async |flags: &[&str]| {
        let command = [&["token", "add", ADA, "--name", "test"], flags].concat();
        node.done(&command).await.trim().to_owned()
    };
    let key = token(&["--only", SITE]).await;
    let agent = connect_agent(node, &mut ada, "http://site.example.org/mcp").await;

    let machine = billing.token(node, SITE).await;

    let browser = |name, jar| {
        let headers = [("accept", "text/html"), ("sec-fetch-site", "same-origin")];
        (name, jar, headers.map(|(a, b)| (a, b.to_owned())).to_vec())
    };
    let program = |name, secret: &str| {
        let headers = vec![("authorization", format!("Bearer {secret}"))];
        (name, node.visitor(), headers)
    };
    let mail_program = [
        ("sec-fetch-site", "same-origin".to_owned()),
        ("sec-fetch-dest", "empty".to_owned()),
    ];
    let two_keys = [
        ("sojourn-token", key.clone()),
        ("authorization", format!("Bearer {key}")),
    ];
    let key_and_machine = [
        ("sojourn-token", key.clone()),
        ("authorization", format!("Bearer {machine}")),
    ];
    vec![
        browser("anonymous browser", node.visitor()),
        ("anonymous program", node.visitor(), Vec::new()),
        ("mail program", node.visitor(), mail_program.to_vec()),
        browser("member's session cookie", ada),
        browser("member's host cookie", at_host.jar(SITE).clone()),
        browser("other user", bob),
        browser("unapproved user", waiting),
        browser("guest", guest.jar(SITE).clone()),
        program("access token", &token(&[]).await),
        program("invalid access token", "sjt_invalid"),
        program("key", &key),
        program(
            "key for GET",
            &token(&["--only", "GET site.example.org"]).await,
        ),
        program(
            "key for another host",
            &token(&["--only", "other.example.org"]).await,
        ),
        program("invalid key", "sjk_invalid"),
        ("two keys", node.visitor(), two_keys.to_vec()),
        program("agent", &agent),
        program("invalid agent", &agent[..agent.len() - 8]),
        program("machine", &machine),
        program(
            "machine for another host",
            &billing.token(node, "other.example.org").await,
        ),
        program("invalid machine", &machine[..machine.len() - 8]),
        ("key and machine", node.visitor(), key_and_machine.to_vec()),
    ]
}

async fn describe(response: Response) -> String {
    let header = |name: &str| {
        let value = response.headers().get(name);
        value.map_or("", |it| it.to_str().expect("read the header"))
    };
    let challenge = header(WWW_AUTHENTICATE.as_str());
    let is_mcp = challenge.contains("resource_metadata");
    let mut marks = vec![
        ("user", !header("remote-user").is_empty()),
        ("bind", header(SET_COOKIE.as_str()).contains("-bind=")),
        ("basic", challenge.starts_with("Basic")),
        ("bearer", challenge.starts_with("Bearer") && !is_mcp),
        ("mcp", is_mcp),
    ];
    let mut cell = response.status().as_u16().to_string();
    let location = location(&response).to_owned();
    let links = location + &response.text().await.expect("read the page");
    for page in ["login", "enter"] {
        marks.push((page, links.contains(&format!("{PUBLIC_URL}/{page}"))));
    }
    for (mark, _) in marks.into_iter().filter(|(_, applies)| *applies) {
        cell = format!("{cell} {mark}");
    }
    cell
}

#[tokio::test]
async fn every_credential_gets_its_answer_in_every_dialect() {
    let settings = [
        ("public_url", PUBLIC_URL),
        ("web.trusted_proxies", "127.0.0.0/8"),
        ("web.redirect_domains", SITE),
    ];
    let node = TestNode::with(&settings).await;
    let billing = Machine::add(&node, "billing").await;
    let rules = node.write_file("rules.toml", RULES);
    node.done(&["settings", "apply", &rules]).await;
    let mut table = format!("columns: {PROXIES:?}\n");
    for (name, jar, headers) in list_callers(&node, &billing).await {
        writeln!(table, "\n{name}").expect("write a line");
        for (method, uri, extra) in REQUESTS {
            let mut cells = Vec::new();
            for proxy in PROXIES {
                let mut request = proxy
                    .ask(&jar, method, uri)
                    .header("x-forwarded-for", OUTSIDE);
                for (name, value) in &headers {
                    request = request.header(*name, value);
                }
                if let Some([name, value]) = extra {
                    request = request.header(name, value);
                }
                cells.push(describe(request.send().await.expect("ask")).await);
            }
            let asked = format!("{method} {uri} {}", extra.map_or("", |[name, _]| name));
            writeln!(table, "  {asked:26}{}", cells.join(" | ")).expect("write a line");
        }
    }
    insta::assert_snapshot!("answers", table);
}
