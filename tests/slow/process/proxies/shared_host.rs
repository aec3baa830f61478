//! Shared host: a public site, and a service for staff at `/users` whose prefix the proxy removes.
//!
//! The recipes are read from the manual. Each wrong configuration is a recipe with one mistake.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};

use serde_json::Value;

use super::front::{ExampleProxy, RunningProxy, replace_all};
use super::services::HeaderEchoService;
use crate::fixtures::processes::{free_address, place};
use crate::harness::program::{NodeProcess, NodeSetup};

const MANUAL: &str = include_str!("../../../../docs/integrate/proxies.md");
const HOST: &str = "127.0.0.1";
const PUBLIC_SITE: &str = "public = true";

/// Paths that a proxy may take for a page of the service.
const PATHS: [&str; 16] = [
    "/users",
    "/users/",
    "/users/7",
    "/users7",
    "/users.7",
    "/users;/7",
    "/users/../",
    "/users/%2e%2e/7",
    "/x/../users/7",
    "/./users/7",
    "//users",
    "//users/7",
    "/USERS",
    "/USERS/7",
    "/users%2F7",
    "/%75sers/7",
];

/// Texts of a configuration, each with its replacement.
type Mistake<'a> = &'a [(&'a str, &'a str)];

const LOOSE_NGINX: Mistake<'static> = &[("location /users/ {", "location /users {")];
/// A loose prefix that nginx does not remove.
const KEEPS_PREFIX: Mistake<'static> = &[LOOSE_NGINX[0], ("9001/;", "9001;")];
/// The findings if the proxy removes the prefix before the check.
const REMOVED_FIRST: [&str; 2] = ["checked path", "signed-out request"];

struct SharedHost {
    node: NodeProcess,
    setup: NodeSetup,
    site: HeaderEchoService,
    /// Of a user in `staff`.
    token: String,
}

impl SharedHost {
    /// `site_access` is the line of the site's rule that says who may open it.
    fn start(site_access: &str) -> Self {
        Self::start_with_rules(&format!(
            "[[access]]\nhost = \"{HOST}\"\n{site_access}\n\
             [[access]]\nhost = \"{HOST}\"\npath = \"/users\"\ngroups = [\"staff\"]\n"
        ))
    }

    fn start_with_rules(rules: &str) -> Self {
        let setup = place();
        std::fs::write(setup.file("sojourn.toml"), rules).expect("write the file");
        let node = setup.start();
        setup.done(&["user", "add", "ada@example.com", "--group", "staff"]);
        let token = setup.done(&["token", "add", "ada@example.com", "--name", "doctor"]);
        Self {
            node,
            setup,
            site: HeaderEchoService::echo(),
            token: token.trim().to_owned(),
        }
    }

    /// Starts a proxy with its recipe. `users` is the address of the service.
    fn start_proxy(&self, proxy: ExampleProxy, users: &str, mistake: Mistake<'_>) -> RunningProxy {
        let node = self.node.url.trim_start_matches("http://");
        proxy.start_with(node, &self.site.address, &[HOST], |example| {
            let config = add_recipe(proxy, &example, &self.site.address);
            replace_all(&config, mistake).replace("127.0.0.1:9001", users)
        })
    }

    /// Asserts the findings for which `doctor` fails. With none, it must pass.
    fn assert_doctor_finds(&self, proxy: ExampleProxy, mistake: Mistake<'_>, expected: &[&str]) {
        let users = free_address();
        let proxy = self.start_proxy(proxy, &users, mistake);
        let url = format!("{}/users/", proxy.url);
        let done = self.setup.run(&[
            "doctor",
            &url,
            "--upstream",
            &users,
            "--token",
            &self.token,
            "--json",
        ]);
        let findings: Vec<Value> = serde_json::from_str(&done.out).expect(&done.err);
        let failed: Vec<&str> = findings
            .iter()
            .filter(|finding| finding["outcome"] != "stopped" && finding["outcome"] != "note")
            .filter_map(|finding| finding["what"].as_str())
            .collect();
        assert_eq!(failed, expected, "{mistake:?}: {}", done.out);
        assert_eq!(done.status == 0, expected.is_empty(), "{}", done.err);
    }

    /// Asserts that the recipe serves staff, and none of the signed-out requests sent meanwhile.
    fn assert_recipe_holds_under_load(&self, proxy: ExampleProxy) {
        let users = start_users();
        let proxy = self.start_proxy(proxy, &users, &[]);
        let signed_in = format!("Authorization: Bearer {}\r\n", self.token);
        let run_client = || {
            for path in PATHS.iter().cycle().take(10 * PATHS.len()) {
                let response = get(&proxy, path, "");
                assert!(!response.contains("users got"), "{path}: {response}");
                let response = get(&proxy, "/users/7", &signed_in);
                assert!(response.contains("users got /7 "), "{response}");
            }
        };
        std::thread::scope(|scope| {
            for _ in 0..8 {
                scope.spawn(run_client);
            }
        });
        assert!(get(&proxy, "/users7", "").contains("GET /users7 "));
        for path in ["/users/users/7", "/users/%75sers/7", "/users//users/7"] {
            let response = get(&proxy, path, &signed_in);
            assert!(!response.contains("users got"), "{path}: {response}");
        }
        // the app's own URL has no slash at its end
        let response = get(&proxy, "/users", &signed_in);
        let is_redirected = response.contains("/users/\r\n");
        assert!(
            is_redirected || response.contains("users got / "),
            "{response}"
        );
    }
}

/// Adds the manual's recipe to the example, where the manual says.
fn add_recipe(proxy: ExampleProxy, example: &str, site: &str) -> String {
    match proxy {
        ExampleProxy::Nginx => {
            let last = "proxy_pass http://service;";
            let both = format!("{last}\n{}", read_recipe("nginx"));
            replace_all(example, &[(last, &both)])
        }
        ExampleProxy::Caddy => {
            let last = format!("reverse_proxy {site}");
            let both = format!("{}\n{last}", read_recipe("caddyfile"));
            replace_all(example, &[(&last, &both)])
        }
        ExampleProxy::Traefik => {
            let recipe = read_recipe("yaml").replace("app.example.com", HOST);
            let mut config = example.to_owned();
            for part in recipe.trim_start_matches("http:\n").split("\n\n") {
                let heading = part.lines().next().expect("read the heading");
                let heading = format!("\n{heading}\n");
                config = replace_all(&config, &[(&heading, &format!("\n{part}\n"))]);
            }
            config
        }
    }
}

fn read_recipe(language: &str) -> &'static str {
    let (_, section) = MANUAL
        .split_once("## Share a host")
        .expect("find the section");
    let fence = format!("```{language}\n");
    let (_, block) = section.split_once(&fence).expect("find the recipe");
    let (recipe, _) = block.split_once("\n```").expect("find the recipe's end");
    recipe
}

/// Starts a service that answers every path with 200. Returns its address.
///
/// It keeps its connections open, so that a proxy could mistake one for a connection to the node.
fn start_users() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("bind a free port");
    let address = listener.local_addr().expect("read the address").to_string();
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            std::thread::spawn(move || serve_users(&stream));
        }
    });
    address
}

fn serve_users(mut stream: &TcpStream) {
    let mut body = String::new();
    for line in BufReader::new(stream).lines().map_while(Result::ok) {
        if let Some(target) = line.strip_prefix("GET ") {
            body = format!("users got {target}");
        } else if line.is_empty() {
            let length = body.len();
            let response = format!("HTTP/1.1 200 OK\r\nContent-Length: {length}\r\n\r\n{body}");
            let _ = stream.write_all(response.as_bytes());
        }
    }
}

/// Sends the path exactly as it is written.
fn get(proxy: &RunningProxy, path: &str, headers: &str) -> String {
    proxy.raw(&format!(
        "GET {path} HTTP/1.1\r\nHost: {HOST}\r\n{headers}Connection: close\r\n\r\n"
    ))
}

#[test]
#[ignore = "needs reverse proxies (.ci/run)"]
fn doctor_passes_only_the_recipe_for_nginx() {
    let host = SharedHost::start(PUBLIC_SITE);
    let proxy = ExampleProxy::Nginx;
    host.assert_doctor_finds(proxy, &[], &[]);
    host.assert_doctor_finds(proxy, LOOSE_NGINX, &["/usersx"]);
    host.assert_doctor_finds(proxy, KEEPS_PREFIX, &["/usersx"]);
    let ignores_check = [("satisfy all;", "satisfy any; allow all;")];
    let users = free_address();
    let open = host.start_proxy(proxy, &users, &ignores_check);
    let url = format!("{}/users/", open.url);
    let done = host.setup.run(&["doctor", &url, "--upstream", &users]);
    assert_eq!(done.status, 1, "{}", done.out);
    assert!(done.out.contains("the rules refuse it"), "{}", done.out);
}

#[test]
#[ignore = "needs reverse proxies (.ci/run)"]
fn doctor_passes_only_the_recipe_for_caddy() {
    let host = SharedHost::start(PUBLIC_SITE);
    let proxy = ExampleProxy::Caddy;
    host.assert_doctor_finds(proxy, &[], &[]);
    host.assert_doctor_finds(proxy, &[("path /users/*", "path /users*")], &["/usersx"]);
    host.assert_doctor_finds(proxy, &[("keepalive off", "")], &["keepalive off"]);
    let removes_first = [
        ("handle_path /users/*", "handle"),
        ("\troute {", "\thandle_path /users/* {\nroute {"),
        ("\n\t}\n}", "\n\t}\n}\n}"),
    ];
    host.assert_doctor_finds(proxy, &removes_first, &REMOVED_FIRST);
    let removes_if_present = [("handle_path /users/*", "uri strip_prefix /users\nhandle /*")];
    host.assert_doctor_finds(proxy, &removes_if_present, &["/usersx"]);
}

#[test]
#[ignore = "needs Traefik (tests/all)"]
fn doctor_passes_only_the_recipe_for_traefik() {
    let host = SharedHost::start(PUBLIC_SITE);
    let proxy = ExampleProxy::Traefik;
    host.assert_doctor_finds(proxy, &[], &[]);
    host.assert_doctor_finds(proxy, &[("`/users/`", "`/users`")], &["/usersx"]);
    let removes_first = [("signed-in, strip-users", "strip-users, signed-in")];
    host.assert_doctor_finds(proxy, &removes_first, &REMOVED_FIRST);
}

#[test]
#[ignore = "needs reverse proxies (.ci/run)"]
fn doctor_finds_loose_prefix_in_private_site() {
    let host = SharedHost::start("groups = [\"customers\"]");
    let proxy = ExampleProxy::Nginx;
    // Ada may not open the site, so the route of its pages cannot be observed
    host.assert_doctor_finds(proxy, LOOSE_NGINX, &["/usersx"]);
    let replaces_prefix = [LOOSE_NGINX[0], ("9001/;", "9001/v1/;")];
    host.assert_doctor_finds(proxy, &replaces_prefix, &["/usersx"]);
    let groups = ["user", "groups", "ada@example.com", "staff", "customers"];
    host.setup.done(&groups);
    host.assert_doctor_finds(proxy, LOOSE_NGINX, &["/usersx"]);
    host.assert_doctor_finds(proxy, &[], &[]);
}

#[test]
#[ignore = "needs reverse proxies (.ci/run)"]
fn doctor_passes_loose_prefix_under_one_rule() {
    let host = SharedHost::start_with_rules(&format!(
        "[[access]]\nhost = \"{HOST}\"\ngroups = [\"staff\"]\n"
    ));
    host.assert_doctor_finds(ExampleProxy::Nginx, KEEPS_PREFIX, &[]);
    host.assert_doctor_finds(ExampleProxy::Nginx, LOOSE_NGINX, &["/usersx"]);
}

#[test]
#[ignore = "needs reverse proxies (.ci/run)"]
fn doctor_passes_one_service_with_several_rules() {
    let host = SharedHost::start(PUBLIC_SITE);
    let has_whole_host = [
        ("location /users/ {", "location /unused/ {"),
        ("http://service;", "http://127.0.0.1:9001;"),
    ];
    host.assert_doctor_finds(ExampleProxy::Nginx, &has_whole_host, &[]);
}

#[test]
#[ignore = "needs reverse proxies (.ci/run)"]
fn nginx_and_caddy_recipes_hold_under_load() {
    let host = SharedHost::start(PUBLIC_SITE);
    host.assert_recipe_holds_under_load(ExampleProxy::Nginx);
    host.assert_recipe_holds_under_load(ExampleProxy::Caddy);
}

#[test]
#[ignore = "needs Traefik (tests/all)"]
fn traefik_recipe_holds_under_load() {
    SharedHost::start(PUBLIC_SITE).assert_recipe_holds_under_load(ExampleProxy::Traefik);
}
