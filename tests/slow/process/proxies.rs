//! Proxies: forward-auth with real nginx and Caddy in front of real services. `balancers` puts
//! proxies in front of three nodes, and `domains` shares a sign-in between root domains. `agents` runs
//! MCP clients, and `machines` OAuth libraries. `built_in` has Sojourn's own proxy. `snippets` pastes
//! what the console offers, and `shared_host` the manual's recipes for a path prefix.
//!
//! The proxies run with the files in `cluster/examples`, in which the tests change only addresses
//! and paths. The services are an echo server, WSGI, PHP and Node, because each reads headers
//! differently.

mod agents;
mod balancers;
mod built_in;
mod caddy;
mod credentials;
mod domains;
mod front;
mod keys;
mod machines;
mod services;
mod shared_host;
mod snippets;

use reqwest::header::{ACCEPT, HOST, LOCATION};
use reqwest::{Method, RequestBuilder, StatusCode};

use crate::fixtures::processes::{free_address, place};
use crate::harness::program::{NodeProcess, NodeSetup};
use crate::harness::{PASSWORD, TestBrowser};
use front::RunningProxy;
use services::HeaderEchoService;

const APP: &str = "app.example.com";
const RULES: &str = r#"
[web]
redirect_domains = ["app.example.com", "app.example.com:8081"]
[[access]]
host = "app.example.com"
groups = ["staff"]
[[access]]
host = "app.example.com"
path = "/admin"
groups = ["admins"]
[[access]]
host = "app.example.com"
path = "/orders"
methods = ["POST"]
groups = ["admins"]
[[access]]
host = "app.example.com"
path = "/open"
public = true
[[access]]
host = "127.0.0.1"
public = true
"#;

/// Returns every spelling of the identity headers that some service accepts, with a forged value.
fn forgeries() -> Vec<(String, &'static str)> {
    let names = [
        "Remote-User",
        "Remote-Email",
        "Remote-Name",
        "Remote-Groups",
        "Remote-Jwt",
    ];
    let spellings = |name: &str| {
        [
            name.to_owned(),
            name.replace('-', "_"),
            name.replace('-', "."),
            name.to_uppercase(),
        ]
    };
    names
        .iter()
        .flat_map(|name| spellings(name))
        .map(|name| (name, "forged"))
        .collect()
}

/// Starts a node with access rules, and adds the user Ada, who is in the group `staff`.
fn node() -> (NodeSetup, NodeProcess) {
    let setup = place();
    std::fs::write(setup.file("sojourn.toml"), RULES).expect("write the file");
    let program = setup.start();
    let added = [
        "user",
        "add",
        "ada@example.com",
        "--password-stdin",
        "--name",
        "Jürgen Stout",
    ];
    let done = setup.run_with(&added, PASSWORD.as_bytes());
    assert_eq!(done.status, 0, "{}", done.err);
    assert_eq!(
        setup.done(&["user", "groups", "ada@example.com", "staff", "brewers"]),
        "ada@example.com is in brewers, staff\n"
    );
    (setup, program)
}

async fn signed_in(program: &NodeProcess) -> TestBrowser {
    let mut ada = program.visitor();
    assert_eq!(
        ada.sign_in("ada@example.com", PASSWORD).await.status(),
        StatusCode::OK
    );
    ada
}

/// Creates a request to the service through a proxy.
fn request_through(visitor: &TestBrowser, proxy: &RunningProxy, path: &str) -> RequestBuilder {
    visitor
        .at_url(&proxy.url)
        .request(Method::GET, path)
        .header(HOST, APP)
}

/// Sends a request. Returns the status, the `Location` header and the body.
async fn send(request: RequestBuilder) -> (u16, String, String) {
    let response = request.send().await.expect("send the request");
    let location = response
        .headers()
        .get(LOCATION)
        .map_or("", |value| value.to_str().expect("read the location"));
    let location = location.to_owned();
    (
        response.status().as_u16(),
        location,
        response.text().await.expect("read the body"),
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs reverse proxies (.ci/run)"]
async fn services_receive_only_genuine_identity_headers() {
    let (setup, program) = node();
    let ada = signed_in(&program).await;
    let id = setup.json(&["user", "show", "ada@example.com"])["id"]
        .as_str()
        .expect("read the user id")
        .to_owned();
    let expected = [
        ("remote-email", "ada@example.com"),
        ("remote-groups", "brewers,staff"),
        ("remote-name", "J%C3%BCrgen Stout"),
        ("remote-user", id.as_str()),
    ];
    for service in [
        HeaderEchoService::echo(),
        HeaderEchoService::wsgi(),
        HeaderEchoService::php(),
        HeaderEchoService::node(),
    ] {
        for proxy in [
            RunningProxy::nginx(&program, &service.address),
            RunningProxy::caddy(&program, &service.address),
        ] {
            let what = format!("{} behind {}", service.name, proxy.name);
            let forged = |request| {
                forgeries()
                    .into_iter()
                    .fold(request, |r: RequestBuilder, (n, v)| r.header(n, v))
            };
            let mut body = String::new();
            for request in [
                request_through(&ada, &proxy, "/x"),
                forged(request_through(&ada, &proxy, "/x")),
            ] {
                let status;
                (status, _, body) = send(request).await;
                assert_eq!(
                    (status, services::remote(&body)),
                    (
                        200,
                        expected.map(|(n, v)| (n.to_owned(), v.to_owned())).to_vec()
                    ),
                    "{what}: {body}"
                );
                assert!(!body.contains("forged"), "{what}: {body}");
            }
            // a client must not make the proxy remove its own header as a hop-by-hop header
            let response = proxy.raw(&format!(
                "GET /x HTTP/1.1\r\nHost: {APP}\r\nCookie: {}\r\nConnection: close, Remote-User\r\n\r\n",
                ada.cookie_header()
            ));
            let is_refused = response.starts_with("HTTP/1.1 400");
            assert!(
                is_refused || services::remote(&response) == services::remote(&body),
                "{what}: {response}"
            );
            // some frameworks trust these headers more than the request line
            let other = ["X-Forwarded-Host", "X-Original-URL", "X-Rewrite-URL"];
            let other = other
                .iter()
                .fold(request_through(&ada, &proxy, "/x"), |request, name| {
                    request.header(*name, "/forged")
                });
            let (status, _, body) = send(other).await;
            assert!(status == 200 && !body.contains("forged"), "{what}: {body}");
            // without a session, there is no identity, whatever the client sends
            let (status, _, body) = send(forged(request_through(
                &program.visitor(),
                &proxy,
                "/open/x",
            )))
            .await;
            assert_eq!(status, 200, "{what}");
            let identity: Vec<_> = services::remote(&body)
                .into_iter()
                .filter(|(_, value)| !value.is_empty())
                .collect();
            assert!(
                identity.is_empty() && !body.contains("forged"),
                "{what}: {body}"
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs reverse proxies (.ci/run)"]
async fn proxies_enforce_the_access_rules() {
    let (setup, program) = node();
    let ada = signed_in(&program).await;
    let mut eve = program.visitor();
    eve.sign_up("eve@example.com").await;
    assert_eq!(
        eve.sign_in("eve@example.com", PASSWORD).await.status(),
        StatusCode::OK
    );
    let service = HeaderEchoService::echo();
    for proxy in [
        RunningProxy::nginx(&program, &service.address),
        RunningProxy::caddy(&program, &service.address),
    ] {
        let name = proxy.name;
        let anonymous = program.visitor();
        let page = |request: RequestBuilder| request.header(ACCEPT, "text/html,*/*;q=0.8");
        assert_eq!(
            send(request_through(&ada, &proxy, "/admin/x")).await.0,
            403,
            "{name}"
        );
        let (status, _, body) = send(page(request_through(&ada, &proxy, "/admin/x"))).await;
        assert!(
            status == 403 && body.contains("Not allowed"),
            "{name}: {body}"
        );
        // a rule for a method applies to the method of the client, not to that of the proxy's own
        // request
        let order = || {
            ada.at_url(&proxy.url)
                .request(Method::POST, "/orders")
                .header(HOST, APP)
                .body("a=b")
        };
        for order in [order(), page(order())] {
            let response = order.send().await.expect("send the request");
            assert_eq!(response.status(), StatusCode::FORBIDDEN, "{name}");
            assert!(
                !response
                    .headers()
                    .keys()
                    .any(|header| header.as_str().starts_with("remote-")),
                "{name}: {response:?}"
            );
            let body = response.text().await.expect("read the body");
            assert!(
                body.contains("Not allowed") || body.contains("has no access to this page"),
                "{name}: {body}"
            );
        }
        assert_eq!(
            send(request_through(&anonymous, &proxy, "/x")).await.0,
            401,
            "{name}"
        );
        let (status, location, _) = send(page(request_through(&anonymous, &proxy, "/x?a=b"))).await;
        let enter = program.url.replace("127.0.0.1", "localhost") + "/enter";
        let next = format!("{enter}?next=http%3A%2F%2Fapp%2Eexample%2Ecom%2Fx%3Fa%3Db&bind=");
        assert!(
            status == 302 && location.starts_with(&next),
            "{name}: {location}"
        );
        // after the sign-in, the browser returns to the port that it named
        let other_port = anonymous
            .at_url(&proxy.url)
            .request(Method::GET, "/x")
            .header(HOST, "app.example.com:8081");
        let (status, location, _) = send(page(other_port)).await;
        let next = format!("{enter}?next=http%3A%2F%2Fapp%2Eexample%2Ecom%3A8081%2Fx&bind=");
        assert!(
            status == 302 && location.starts_with(&next),
            "{name}: {location}"
        );
        // the proxy must not check one host and serve another
        for evil in [
            "evil.example",
            "app.example.com.evil.example",
            "app.example.com:99",
        ] {
            for target in ["/admin", "http://app.example.com/admin"] {
                let cookies = ada.cookie_header();
                let response = proxy.raw(&format!(
                    "GET {target} HTTP/1.1\r\nHost: {evil}\r\nCookie: {cookies}\r\nConnection: close\r\n\r\n"
                ));
                assert!(
                    !response.to_lowercase().contains("cookie: sojourn"),
                    "{name} {evil} {target}: {response}"
                );
            }
        }
        let (status, _, body) = send(page(request_through(&eve, &proxy, "/x"))).await;
        assert!(
            status == 403 && body.contains("Waiting for approval"),
            "{name}: {status} {body}"
        );
        assert_eq!(
            send(request_through(&eve, &proxy, "/x")).await.0,
            403,
            "{name}"
        );
        for path in [
            "/x%2fy",
            "/x%5cy",
            "/%2561dmin",
            "/..;/admin",
            "/open/..;/admin",
        ] {
            assert_eq!(
                send(request_through(&ada, &proxy, path)).await.0,
                403,
                "{name} {path}"
            );
        }
        for (header, value) in [
            ("X-Original-URL", "http://app.example.com/open"),
            ("X-Original-URI", "/open"),
            ("X-Forwarded-Uri", "/open"),
            ("X-Forwarded-Host", "unnamed.example"),
            ("X-Original-Method", "GET"),
        ] {
            assert_eq!(
                send(request_through(&anonymous, &proxy, "/admin").header(header, value))
                    .await
                    .0,
                401,
                "{name} {header}"
            );
        }
    }
    assert_eq!(setup.run(&["user", "approve", "eve@example.com"]).status, 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs reverse proxies (.ci/run)"]
async fn examples_pass_websockets_ports_and_large_headers() {
    let (setup, program) = node();
    let groups: Vec<String> = (1..64).map(|number| format!("{number:064}")).collect();
    let groups = groups.join(",") + ",staff";
    setup.done(&["user", "groups", "ada@example.com", &groups]);
    let ada = signed_in(&program).await;
    let service = HeaderEchoService::echo();
    for proxy in [
        RunningProxy::nginx(&program, &service.address),
        RunningProxy::caddy(&program, &service.address),
    ] {
        let name = proxy.name;
        let upgrade = |protocol| {
            let request = ada.at_url(&proxy.url).request(Method::GET, "/live");
            let request = request.header(HOST, "app.example.com:8081");
            request
                .header("Connection", "Upgrade")
                .header("Upgrade", protocol)
        };
        let (status, _, body) = send(upgrade("websocket")).await;
        assert_eq!(status, 200, "{name}");
        for expected in ["websocket", "app.example.com:8081", &groups] {
            assert!(body.contains(expected), "{name}: {body}");
        }
        // after this upgrade, further requests would reach the service unchecked
        let (_, _, body) = send(upgrade("h2c")).await;
        assert!(!body.contains("h2c"), "{name}: {body}");
        let long = "a".repeat(7_000);
        let request = request_through(&program.visitor(), &proxy, &format!("/{long}"));
        let (status, location, _) = send(request.header(ACCEPT, "text/html")).await;
        assert!(
            status == 302 && location.contains(&long),
            "{name}: {status}"
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs reverse proxies (.ci/run)"]
async fn requests_through_untrusted_proxies_are_denied() {
    let setup = place().with("SOJOURN_WEB_TRUSTED_PROXIES", "10.0.0.0/8");
    std::fs::write(setup.file("sojourn.toml"), RULES).expect("write the file");
    let program = setup.start();
    let service = HeaderEchoService::echo();
    for proxy in [
        RunningProxy::nginx(&program, &service.address),
        RunningProxy::caddy(&program, &service.address),
    ] {
        for path in ["/x", "/open/x"] {
            assert_eq!(
                send(request_through(&program.visitor(), &proxy, path))
                    .await
                    .0,
                403,
                "{} {path}",
                proxy.name
            );
        }
    }
    assert!(
        program.log().contains("web.trusted_proxies"),
        "{}",
        program.log()
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs reverse proxies (.ci/run)"]
async fn doctor_accepts_the_example_proxy_configurations() {
    let (setup, program) = node();
    for start in [RunningProxy::nginx, RunningProxy::caddy] {
        let upstream = free_address();
        let proxy = start(&program, &upstream);
        let done = setup.run(&["doctor", &proxy.url, "--upstream", &upstream]);
        assert_eq!(done.status, 0, "{}: {}{}", proxy.name, done.out, done.err);
        assert!(
            [
                "Remote_User",
                "X-Original-URL",
                "can serve other domains",
                "saw 127.0.0.1"
            ]
            .iter()
            .all(|part| done.out.contains(part)),
            "{}",
            done.out
        );
        assert!(
            !done.out.contains("GOT THROUGH") && !done.out.contains("not seen"),
            "{}",
            done.out
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs reverse proxies (.ci/run)"]
async fn doctor_reports_headers_that_a_proxy_forwards() {
    let (setup, program) = node();
    let upstream = free_address();
    let weaken = |config: String| {
        config
            .replace("underscores_in_headers off", "underscores_in_headers on")
            .replace("proxy_set_header Remote_User \"\";", "")
            .replace("proxy_set_header Remote-Email $sojourn_email;", "")
            .replace("proxy_set_header Remote-Jwt $sojourn_jwt;", "")
            .replace("proxy_set_header Authorization $sojourn_authorization;", "")
            .replace("error_page 401 403 = @refused;", "")
            .replace("proxy_set_header X-Original-Method $request_method;", "")
            .replace("proxy_set_header X-Original-URI \"\";", "")
            .replace("$scheme://$host$sojourn_port", "$scheme://$http_host")
    };
    let proxy = RunningProxy::nginx_with(&program, &upstream, weaken);
    let done = setup.run(&["doctor", &proxy.url, "--upstream", &upstream, "--json"]);
    assert_eq!(done.status, 1, "{}{}", done.out, done.err);
    let found: serde_json::Value = serde_json::from_str(&done.out).expect("parse the output");
    let outcome = |what: &str| {
        let finding = found
            .as_array()
            .expect("get a list")
            .iter()
            .find(|finding| finding["what"] == what);
        let finding = finding.unwrap_or_else(|| panic!("{what} is not in {found}"));
        finding["outcome"]
            .as_str()
            .expect("read the outcome")
            .to_owned()
    };
    for (what, expected) in [
        ("Remote-User", "stopped"),
        ("Remote_User", "got_through"),
        ("Remote-Email", "got_through"),
        ("Remote-Email, twice", "got_through"),
        ("Remote-Jwt", "got_through"),
        ("Sojourn-Token: KEY", "stopped"),
        ("Authorization: Bearer KEY", "got_through"),
        ("Authorization: Basic KEY", "got_through"),
        ("/.sojourn/enter", "note"),
        ("X-Original-Method", "got_through"),
        ("X-Original-URI", "stopped"),
        ("X-Original-URL", "stopped"),
        ("X-Forwarded-For", "stopped"),
        ("//sojourn-doctor/../x", "stopped"),
        ("Host", "stopped"),
        ("Host with a complete URL", "got_through"),
    ] {
        assert_eq!(outcome(what), expected, "{what}: {found}");
    }
    let output = setup.run(&["doctor", &proxy.url, "--upstream", &upstream]);
    assert!(
        output
            .out
            .contains("proxy_set_header Remote-User $sojourn_user")
            && output.err.contains("got through"),
        "{}",
        output.out
    );
    // without --upstream, the response of an echo service shows the same
    let service = HeaderEchoService::echo();
    let proxy = RunningProxy::nginx_with(&program, &service.address, weaken);
    let done = setup.run(&["doctor", &format!("{}/open", proxy.url)]);
    assert_eq!(done.status, 1, "{}{}", done.out, done.err);
    assert!(
        done.out
            .lines()
            .any(|line| line.starts_with("Remote_User ") && line.contains("GOT THROUGH")),
        "{}",
        done.out
    );
    // if the proxy rejects all probes, the command fails instead of reporting success
    let denied = setup.run(&[
        "doctor",
        &proxy.url.replace("127.0.0.1", "localhost"),
        "--upstream",
        &free_address(),
    ]);
    assert!(
        denied.status == 1 && denied.err.contains("hint:"),
        "{}{}",
        denied.out,
        denied.err
    );
}
