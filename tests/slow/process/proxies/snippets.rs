//! Snippets: an admin pastes what the console offers for three apps into nginx and Caddy, which
//! already serve another site. Only the addresses that the page names are changed.

use reqwest::header::{ACCEPT, HOST, LOCATION};
use reqwest::{Method, Response};

use super::front::{RunningProxy, dir, replace_all};
use super::services::{HeaderEchoService, remote};
use super::{forgeries, signed_in};
use crate::fixtures::openid::client::unescape;
use crate::fixtures::processes::{free_address, place};
use crate::harness::program::{NodeProcess, NodeSetup};
use crate::harness::{PASSWORD, TestBrowser};

const ADA: &str = "ada@example.com";
const APPS: [&str; 3] = ["wiki", "crm", "my_files.2"];

/// It has names and settings that a snippet could clash with, or inherit. It has no default server,
/// so the first snippet becomes that.
const NGINX: &str = r#"
daemon off;
pid nginx.pid;
events {}
http {
    access_log off;
    client_body_temp_path body;
    proxy_temp_path proxy;
    fastcgi_temp_path unused;
    uwsgi_temp_path unused;
    scgi_temp_path unused;
    underscores_in_headers on;
    ignore_invalid_headers off;
    proxy_intercept_errors on;
    error_page 401 /old-error.html;
    client_max_body_size 10m;
    proxy_buffer_size 128k;
    proxy_buffers 4 256k;
    proxy_busy_buffers_size 256k;
    satisfy any;
    allow 127.0.0.1;
    upstream sojourn { server 127.0.0.1:3000; }
    upstream service { server 127.0.0.1:3000; }
SNIPPETS
    map_hash_bucket_size 128;
    map $host $websocket { default "the old site"; }
    server {
        listen 127.0.0.1:8081;
        server_name old.example.com;
        return 200 $websocket;
    }
}
"#;

/// Headers that nginx passes on with the settings above, unless a snippet removes them.
const NGINX_FORGERIES: [&str; 5] = [
    "X_Original_URL",
    "X_Rewrite_URL",
    "X_Forwarded_Host",
    "X_Forwarded_For",
    "X_Forwarded_Proto",
];

const CADDY: &str = r#"{
	admin off
	default_bind 127.0.0.1
}

http://old.example.com:8081 {
	respond "the old site"
}

SNIPPETS
"#;

/// A node with three apps, whose proxy will listen at `listen`. Ada is its admin.
struct Stage {
    node: NodeProcess,
    listen: String,
    service: HeaderEchoService,
    _setup: NodeSetup,
}

impl Stage {
    fn start() -> Self {
        let setup = place();
        let node = setup.start();
        let add = ["user", "add", ADA, "--admin", "--password-stdin"];
        let added = setup.run_with(&add, PASSWORD.as_bytes());
        assert_eq!(added.status, 0, "{}", added.err);
        let listen = free_address();
        for (number, name) in APPS.into_iter().enumerate() {
            let url = format!("http://{}", host_of(number, &listen));
            setup.done(&["app", "add", name, "--url", &url]);
        }
        Self {
            node,
            listen,
            service: HeaderEchoService::echo(),
            _setup: setup,
        }
    }

    /// From the page of each app, the block that contains `word`.
    async fn copy_snippets(&self, word: &str) -> String {
        let mut admin = signed_in(&self.node).await;
        let mut snippets = String::new();
        for name in APPS {
            let (_, page) = admin.page(&format!("/admin/app?name={name}")).await;
            let blocks = page.split("<pre").skip(1);
            let mut blocks = blocks.filter_map(|it| it.split_once('>')?.1.split("</pre>").next());
            let block = blocks.find(|it| it.contains(word)).expect("find the block");
            snippets += &unescape(&block.replace("<b>", "").replace("</b>", ""));
        }
        replace_all(&snippets, &[("127.0.0.1:9000", &self.service.address)])
    }

    fn start_proxy(&self, program: &'static str, args: &[&str], config: &str) -> RunningProxy {
        let dir = dir();
        std::fs::write(dir.path().join("config"), config).expect("write the file");
        RunningProxy::run(program, args, (dir, self.listen.clone()))
    }

    /// Signs in to the app at `host` with a new browser. Returns the cookies of that host.
    async fn sign_in(&self, proxy: &RunningProxy, host: &str) -> TestBrowser {
        let mut jar = TestBrowser::at(&proxy.url);
        let refused = open(&mut jar, host, "/page").await;
        let enter = redirect_path(&refused);
        let mut ada = self.node.visitor();
        assert!(redirect_path(&ada.get(&enter).await).starts_with("/login"));
        assert_eq!(ada.sign_in(ADA, PASSWORD).await.status(), 200);
        let ticket = redirect_path(&ada.get(&enter).await);
        let arrived = open(&mut jar, host, &ticket).await;
        assert_eq!(arrived.headers()[LOCATION], format!("http://{host}/page"));
        jar
    }

    async fn check(&self, proxy: &RunningProxy, more_forgeries: &[&str]) {
        for number in 0..APPS.len() {
            let host = host_of(number, &self.listen);
            let jar = self.sign_in(proxy, &host).await;
            // nginx reads the headers before `Host` with the settings of its default server
            let more = more_forgeries
                .iter()
                .map(|name| ((*name).to_owned(), "forged"));
            let forged = forgeries().into_iter().chain(more);
            let forged = forged.map(|(name, value)| [name.as_str(), ": ", value, "\r\n"].concat());
            let forged: String = forged.collect();
            let cookies = jar.cookie_header();
            let get = |host: &str| {
                proxy.raw(&format!(
                    "GET /page HTTP/1.1\r\n{forged}Host: {host}\r\nCookie: {cookies}\r\nConnection: close\r\n\r\n"
                ))
            };
            let seen = get(&host);
            let email = ("remote-email".to_owned(), ADA.to_owned());
            assert!(remote(&seen).contains(&email), "{seen}");
            assert!(seen.contains(&host) && !seen.contains("forged"), "{seen}");

            let neighbour = get(&host_of((number + 1) % APPS.len(), &self.listen));
            assert!(neighbour.starts_with("HTTP/1.1 401"), "{neighbour}");
            assert!(!neighbour.contains("<center>nginx"), "{neighbour}");
            // nginx closes the connection, and Caddy answers with an empty page
            let unknown = get("unknown.example.com");
            let is_empty = unknown.is_empty() || unknown.contains("Content-Length: 0\r\n");
            assert!(is_empty, "{unknown}");
        }
        let old = open(&mut TestBrowser::at(&proxy.url), "old.example.com", "/").await;
        assert_eq!(old.text().await.expect("read the page"), "the old site");
    }
}

/// Host and port of an app.
fn host_of(number: usize, listen: &str) -> String {
    listen.replace("127.0.0.1", &format!("app{number}.example.com"))
}

async fn open(jar: &mut TestBrowser, host: &str, path: &str) -> Response {
    let request = jar.request(Method::GET, path).header(HOST, host);
    jar.send(request.header(ACCEPT, "text/html")).await
}

/// The path and query to which a response redirects.
fn redirect_path(response: &Response) -> String {
    assert!(response.status().is_redirection(), "{response:?}");
    let location = response.headers()[LOCATION].to_str();
    let location = location.expect("read the location");
    let rest = location.trim_prefix("http://");
    rest[rest.find('/').expect("find the path")..].to_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs reverse proxies (.ci/run)"]
async fn three_pasted_apps_work_in_nginx() {
    let stage = Stage::start();
    let snippets = stage.copy_snippets("auth_request").await;
    let node = stage.node.url.trim_start_matches("http://");
    let config = NGINX.replace("127.0.0.1:3000", node);
    let config = config.replace("SNIPPETS", &snippets);
    let config = config.replace("127.0.0.1:8081", &stage.listen);
    let args = ["-p", ".", "-c", "config", "-e", "stderr"];
    let proxy = stage.start_proxy("nginx", &args, &config);
    stage.check(&proxy, &NGINX_FORGERIES).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs reverse proxies (.ci/run)"]
async fn three_pasted_apps_work_in_caddy() {
    let stage = Stage::start();
    let snippets = stage.copy_snippets("forward_auth ").await;
    let (_, port) = stage.listen.split_once(':').expect("read the port");
    let config = CADDY.replace("8081", port).replace("SNIPPETS", &snippets);
    let args = ["run", "--adapter", "caddyfile", "--config", "config"];
    let proxy = stage.start_proxy("caddy", &args, &config);
    stage.check(&proxy, &[]).await;
}
