//! How many signed-in requests per second reach a service through the built-in proxy, compared with
//! nginx and Caddy that ask the same node, with nginx without a check, and with oauth2-proxy?
//!
//! All pass the requests to one upstream, which answers with 1 KiB and only if a header names the user.
//! nginx and Caddy run with the files in `cluster/examples`. nginx also gets a worker for each core, and
//! keeps its connections to the upstream open, as the others do. The built-in proxy and nginx are also
//! compared with a large download, and over TLS with HTTP/2.
//!
//! Requests carry the session cookie, except in the rows with the host cookie, which browsers send to
//! apps outside `sessions.domain`. `cargo bench --bench proxy -- pages` runs one of the parts `pages`,
//! `downloads` and `tls`.

mod kit;

use std::net::SocketAddr;

use kit::child::{self, BenchProcess};
use kit::contender::{self, Contender};
use kit::example_proxy::ExampleProxy;
use kit::host_cookie::AppHost;
use kit::http2::{self, Certificate, Http2Load};
use kit::load::{self, HttpLoad, LoadUser};
use kit::node::{self, Node, ScratchDir};
use kit::oauth2_proxy::{self, Oauth2Proxy};
use kit::table::{TargetBound, print_target, print_title};
use kit::upstream::{self, BODY, DOWNLOAD, DOWNLOAD_BYTES};

const HOST: &str = "app.example.com";
/// Forward auth cannot guard a host that has an upstream.
const PROXIED_HOST: &str = "wiki.example.com";
const PAGE: &str = "/beers?page=2";
const DOWNLOAD_CONNECTIONS: usize = 4;
const BUILT_IN: &str = "built-in proxy";
const BUILT_IN_HOST_COOKIE: &str = "built-in proxy, host cookie";
const NGINX: &str = "nginx";
const NGINX_HOST_COOKIE: &str = "nginx, host cookie";
const UNCHECKED_NGINX: &str = "nginx without a check";
const CADDY: &str = "Caddy";
const OAUTH2_PROXY: &str = "oauth2-proxy";

fn main() {
    match child::role().as_deref() {
        Some(load::ROLE) => load::run_child(),
        Some(http2::ROLE) => http2::run_child(),
        Some(upstream::ROLE) => upstream::run_child(),
        _ => measure(),
    }
}

/// A running proxy, and the cookies of its users.
struct Proxy<'a> {
    name: &'static str,
    address: SocketAddr,
    cookies: &'a [String],
}

impl<'a> Proxy<'a> {
    fn new(name: &'static str, address: SocketAddr, cookies: &'a [String]) -> Self {
        Self {
            name,
            address,
            cookies,
        }
    }

    fn if_installed(
        name: &'static str,
        peer: Option<&ExampleProxy>,
        cookies: &'a [String],
    ) -> Option<Self> {
        if peer.is_none() {
            println!(
                "  {name}: not on the PATH\n  hint: tests/all installs it in target/servers/bin\n"
            );
        }
        Some(Self::new(name, peer?.address, cookies))
    }

    fn host(&self) -> &'static str {
        if matches!(self.name, BUILT_IN | BUILT_IN_HOST_COOKIE) {
            PROXIED_HOST
        } else {
            HOST
        }
    }

    fn user(&self, cookie: &str, target: &str, body_bytes: usize) -> LoadUser {
        let host = self.host();
        let headers =
            format!("host: {host}\r\nuser-agent: bench\r\naccept: */*\r\ncookie: {cookie}");
        let request = format!("GET {target} HTTP/1.1\r\n{headers}\r\n\r\n");
        let (user, head) = LoadUser::of_request(self.address, request);
        let is_expected = head.starts_with("http/1.1 200") && user.body == "a".repeat(body_bytes);
        assert!(is_expected, "{}: {head}", self.name);
        user
    }

    fn pages(&self) -> Contender {
        let users = self
            .cookies
            .iter()
            .map(|cookie| self.user(cookie, PAGE, BODY.len()));
        Contender::new(self.name, self.address, users.collect())
    }

    fn downloads(&self) -> Contender {
        let load = HttpLoad {
            address: self.address,
            users: vec![self.user(&self.cookies[0], DOWNLOAD, DOWNLOAD_BYTES)],
            connections: DOWNLOAD_CONNECTIONS,
            millis: 2 * contender::ROUND_MILLIS,
        };
        Contender::with_load(self.name, move || load.run())
    }

    fn pages_over_tls(&self, certificate: &Certificate) -> Contender {
        let load = Http2Load {
            address: self.address,
            cert: certificate.cert.clone(),
            url: format!("https://{}{PAGE}", self.host()),
            cookies: self.cookies.to_vec(),
            body: BODY.to_vec(),
            millis: contender::ROUND_MILLIS,
        };
        Contender::with_load(self.name, move || load.run())
    }
}

/// A node, its users, and the upstream of its app.
struct Site {
    node: Node,
    cookies: Vec<String>,
    upstream: SocketAddr,
    scratch: ScratchDir,
}

impl Site {
    fn start_nginx(&self, tls: Option<&Certificate>) -> Nginx {
        let scratch = &self.scratch;
        let upstream = self.upstream;
        Nginx {
            checked: ExampleProxy::nginx(&scratch.path("nginx"), self.node.address, upstream, tls),
            unchecked: ExampleProxy::unchecked_nginx(&scratch.path("unchecked"), upstream, tls),
        }
    }
}

/// nginx with and without forward auth, if it is installed.
struct Nginx {
    checked: Option<ExampleProxy>,
    unchecked: Option<ExampleProxy>,
}

impl Nginx {
    fn proxies<'a>(&self, cookies: &'a [String]) -> Vec<Proxy<'a>> {
        let checked = Proxy::if_installed(NGINX, self.checked.as_ref(), cookies);
        let unchecked = Proxy::if_installed(UNCHECKED_NGINX, self.unchecked.as_ref(), cookies);
        checked.into_iter().chain(unchecked).collect()
    }
}

fn write_settings(scratch: &ScratchDir, name: &str, scheme: &str, upstream: SocketAddr) {
    let url = format!("{scheme}://{PROXIED_HOST}");
    let app = format!(
        "access = [{{ host = '{HOST}' }}]\n\
         [apps.app]\nurl = '{url}'\nupstream = 'http://{upstream}'\ngroups = []\n"
    );
    std::fs::write(scratch.path(&format!("{name}.toml")), app).expect("write the settings");
}

fn start_node(scratch: &ScratchDir, name: &str, more: &[(&str, &str)]) -> Node {
    let file = scratch.path(&format!("{name}.toml")).display().to_string();
    let mut settings = vec![
        ("SOJOURN_CONFIG", file.as_str()),
        ("SOJOURN_PROXY_NETWORKS", "127.0.0.1"),
        ("SOJOURN_WEB_TRUSTED_PROXIES", "127.0.0.0/8"),
        ("SOJOURN_WEB_REDIRECT_DOMAINS", HOST),
        ("SOJOURN_USERS_AUTO_APPROVE", "true"),
    ];
    settings.extend_from_slice(more);
    Node::with(&scratch.path(name), &settings)
}

/// Returns the cookies of new users.
fn sign_in_users(node: &Node) -> Vec<String> {
    let sign_in = |number: usize| {
        let email = format!("reader{number:02}@example.com");
        node::sign_up(node.address, &email);
        node::sign_in(node.address, &email)
    };
    (0..contender::CONNECTIONS).map(sign_in).collect()
}

fn measure() {
    print_title("proxy: signed-in requests, compared with nginx, Caddy and oauth2-proxy");
    let scratch = ScratchDir::new("proxy");
    let mut upstream_process = BenchProcess::start(upstream::ROLE, &());
    let upstream: SocketAddr = upstream_process.receive();
    write_settings(&scratch, "node", "http", upstream);
    let node = start_node(&scratch, "node", &[]);
    let cookies = sign_in_users(&node);
    let site = Site {
        node,
        cookies,
        upstream,
        scratch,
    };
    if kit::is_selected("pages") {
        measure_pages(&site);
    }
    if kit::is_selected("downloads") {
        measure_downloads(&site);
    }
    if kit::is_selected("tls") {
        measure_http2(&site);
    }
}

fn measure_pages(site: &Site) {
    let Site {
        node,
        cookies,
        upstream,
        scratch,
    } = site;
    let nginx = site.start_nginx(None);
    let proxied_cookies = AppHost::Proxied(PROXIED_HOST).enter_all(node.address, cookies);
    let nginx_cookies = AppHost::ForwardAuth(HOST).enter_all(node.address, cookies);
    let mut proxies = vec![
        Proxy::new(BUILT_IN, node.address, cookies),
        Proxy::new(BUILT_IN_HOST_COOKIE, node.address, &proxied_cookies),
    ];
    if let Some(checked) = &nginx.checked {
        proxies.push(Proxy::new(
            NGINX_HOST_COOKIE,
            checked.address,
            &nginx_cookies,
        ));
    }
    proxies.extend(nginx.proxies(cookies));
    let mut contenders: Vec<Contender> = proxies.iter().map(Proxy::pages).collect();
    let caddy = ExampleProxy::caddy(&scratch.path("caddy"), node.address, *upstream);
    contenders.extend(Proxy::if_installed(CADDY, caddy.as_ref(), cookies).map(|it| it.pages()));
    let flags = ["--upstream", &format!("http://{upstream}")];
    let oauth2_proxy = Oauth2Proxy::start(&scratch.path("oauth2-proxy"), &flags);
    match &oauth2_proxy {
        Some(peer) => {
            contenders.push(Proxy::new(OAUTH2_PROXY, peer.address, &[peer.sign_in()]).pages())
        }
        None => println!("{}", oauth2_proxy::MISSING),
    }
    contender::compare("requests", &mut contenders);
    print_ratio(&contenders, BUILT_IN, UNCHECKED_NGINX, 0.7);
    print_ratio(&contenders, BUILT_IN_HOST_COOKIE, UNCHECKED_NGINX, 0.7);
    print_ratio(&contenders, BUILT_IN, NGINX, 1.5);
    print_ratio(&contenders, BUILT_IN_HOST_COOKIE, NGINX_HOST_COOKIE, 1.5);
    print_ratio(&contenders, BUILT_IN, CADDY, 3.0);
    print_ratio(&contenders, BUILT_IN, OAUTH2_PROXY, 3.0);
}

/// Prints the ratio of two rates with its target, unless the peer is not installed.
fn print_ratio(contenders: &[Contender], ours: &str, peer: &str, target: f64) {
    let pair = [ours, peer].map(|name| contenders.iter().find(|contender| contender.name == name));
    if let [Some(ours), Some(peer)] = pair {
        print_target(
            &format!("{} / {}", ours.name, peer.name),
            ours.ratio(peer, |round| round.per_second),
            TargetBound::AtLeast(target),
        );
    }
}

fn measure_downloads(site: &Site) {
    let nginx = site.start_nginx(None);
    let mut proxies = vec![Proxy::new(BUILT_IN, site.node.address, &site.cookies)];
    proxies.extend(nginx.proxies(&site.cookies));
    let what = format!("downloads of {} MiB", DOWNLOAD_BYTES >> 20);
    compare_without_target(&what, proxies.iter().map(Proxy::downloads).collect());
}

/// The built-in proxy runs on a second node, because nginx asks the first one without TLS.
fn measure_http2(site: &Site) {
    let scratch = &site.scratch;
    let certificate = Certificate::create(scratch, &[HOST, PROXIED_HOST]);
    write_settings(scratch, "tls-node", "https", site.upstream);
    let url = ("SOJOURN_PUBLIC_URL", "https://localhost");
    // the kit signs users in only without TLS
    let tls_cookies = sign_in_users(&start_node(scratch, "tls-node", &[url]));
    let settings = [
        url,
        ("SOJOURN_WEB_TLS_CERT", certificate.cert.as_str()),
        ("SOJOURN_WEB_TLS_KEY", certificate.key.as_str()),
    ];
    let tls_node = start_node(scratch, "tls-node", &settings);
    let nginx = site.start_nginx(Some(&certificate));
    let mut proxies = vec![Proxy::new(BUILT_IN, tls_node.address, &tls_cookies)];
    proxies.extend(nginx.proxies(&site.cookies));
    let contenders = proxies.iter().map(|it| it.pages_over_tls(&certificate));
    compare_without_target("requests by TLS and HTTP/2", contenders.collect());
}

fn compare_without_target(what: &str, mut contenders: Vec<Contender>) {
    println!();
    contender::compare(what, &mut contenders);
    for peer in &contenders[1..] {
        let ratio = contenders[0].ratio(peer, |f| f.per_second);
        println!("  {what} / {}: {ratio:.2}", peer.name);
    }
}
