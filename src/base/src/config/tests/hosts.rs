//! The settings of the built-in proxy and of ACME. No test here starts a node.

use super::*;

const ACME: &str =
    "public_url = 'https://id.example.com'\nweb.acme = true\nacme.accept_terms = true\n";

fn app(name: &str, url: &str, upstream: &str) -> String {
    format!("apps.{name} = {{ url = '{url}', upstream = '{upstream}' }}\n")
}

fn wiki(url: &str) -> String {
    app("wiki", url, "http://10.0.0.5")
}

#[track_caller]
fn assert_refused(toml: &str, expected: &str) {
    let error = settings_fixture(toml).load_error();
    assert!(error.contains(expected), "{toml}\n{error}");
}

fn warnings(toml: &str) -> String {
    let warnings = settings_fixture(toml).load().warnings();
    warnings.iter().map(ToString::to_string).collect()
}

#[test]
fn upstream_must_be_an_origin() {
    for upstream in [
        "10.0.0.5:8080",
        "ftp://10.0.0.5",
        "http://10.0.0.5/wiki",
        "http://10.0.0.5?a",
        "http://10.0.0.5:0",
        "http://ada:hunter2@10.0.0.5/wiki",
    ] {
        let error = settings_fixture(&app("wiki", "https://a.example", upstream)).load_error();
        assert!(error.starts_with("apps.wiki.upstream "), "{error}");
        assert!(!error.contains("hunter2"), "{error}");
    }
}

#[test]
fn proxied_app_needs_a_place_of_its_own() {
    assert_refused(&wiki(""), "is missing, but upstream needs it");
    assert_refused(&wiki("https://a.example/wiki?a"), "a plain path");
    assert_refused(&wiki("http://localhost:4000"), "such as wiki.localhost");
    assert_refused(
        &(ACME.to_owned() + &wiki("https://ID.example.com:8443")),
        "apps.wiki.url and public_url have the same host",
    );
    assert_refused(
        &(app("docs", "https://a.example", "http://10.0.0.6") + &wiki("https://a.example")),
        "apps.wiki.url and apps.docs.url have the same host",
    );
}

#[test]
fn proxied_oidc_client_keeps_its_host() {
    let toml = "[apps.wiki]\nurl = 'http://wiki.localhost:3000'\nupstream = 'http://[::1]:8080/'\n\
                callbacks = ['https://other.example/callback']\npublic = true\n";
    let config = settings_fixture(toml).load();
    assert_eq!(config.web.redirect_domains, ["wiki.localhost:3000"]);
    assert_eq!(config.apps[0].hosts(), ["wiki.localhost", "other.example"]);
}

#[test]
fn acme_refuses_what_gets_no_certificate() {
    for (from, to, expected) in [
        ("id.example.com", "10.0.0.7", "has no DNS name"),
        ("id.example.com", "[fd00::7]", "has no DNS name"),
        ("id.example.com", "localhost", "has no DNS name"),
        ("id.example.com", "id.localhost", "has no DNS name"),
        ("https:", "http:", "is http, but web.acme"),
        ("terms = true", "terms = false", "accept_terms is not true"),
    ] {
        assert_refused(&ACME.replace(from, to), expected);
    }
    for (line, expected) in [
        ("web.tls_cert = 'a'\nweb.tls_key = 'b'", "are both set"),
        ("acme.directory = 'http://localhost/dir'", "https://"),
        ("acme.wildcard = 'lan'", "with a dot"),
        ("acme.wildcard = '*.*.example.com'", "acme.wildcard"),
        ("acme.email = 'ops'", "is not an email address"),
        ("web.redirect_listen = '127.0.0.1:3000'", "are both"),
        ("proxy.networks = ['10.1.2.3/8']", "write 10.0.0.0/8"),
    ] {
        assert_refused(&format!("{ACME}{line}"), expected);
    }
    assert_refused("web.redirect_listen = '0.0.0.0:80'", "not serve HTTPS");
}

#[test]
fn node_may_leave_acme_to_its_cluster() {
    let toml = "web.acme = true\nproxy.networks = ['10.0.0.0/24']";
    assert!(warnings(toml).contains("has no DNS name"));
    let own = settings_fixture(toml).load();
    let mut shared = settings_fixture(ACME).load().own_values().values;
    let (config, problems) = own.with_shared(&shared);
    assert_eq!(problems, []);
    assert!(config.web.acme && config.acme.accepts_terms);
    assert_eq!(config.proxy, own.proxy);

    shared.insert(ValueKey::Setting(Setting::AcmeDirectory), "nonsense");
    let (config, _) = own.with_shared(&shared);
    assert!(!config.acme.accepts_terms, "the default CA is not asked");
}

#[test]
fn wildcard_covers_exactly_one_level() {
    let apps = [
        app("apex", "https://example.com", "http://a"),
        app("deep", "https://a.b.example.com", "http://a"),
        wiki("https://wiki.example.com"),
    ];
    let toml = format!("{ACME}acme.wildcard = 'Example.com'\n{}", apps.concat());
    let config = settings_fixture(&toml).load();
    assert_eq!(
        config.certificate_names(),
        ["*.example.com", "example.com", "a.b.example.com"]
    );
    assert!(warnings(&toml).contains("has no acme.dns_command"));
    assert!(warnings(&toml.replace("Example.com", "*.example.org")).contains("covers no host"));
}

#[test]
fn certificates_are_for_a_hundred_dns_names() {
    let numbered = |n| {
        app(
            &format!("a{n:03}"),
            &format!("https://a{n}.example"),
            "http://a",
        )
    };
    let apps: String = (0..100).map(numbered).collect();
    let toml = format!("{ACME}{}{apps}", app("a", "https://10.0.0.9", "http://a"));
    let config = settings_fixture(&toml).load();
    let hosts = config.certificate_hosts();
    assert_eq!(hosts[..2], ["id.example.com", "a0.example"]);
    assert_eq!(hosts.len(), 101);
    let warned = warnings(&toml);
    assert!(warned.contains("but 101 need one"), "{warned}");
    assert!(warned.contains("10.0.0.9\" has no DNS name"), "{warned}");
}

#[test]
fn path_of_a_proxied_app_is_plain_and_unique() {
    for path in [
        "/a?b", "/a#b", "/a;b", "/a%2Fb", "//a", "/a/../b", "/a.", "/%2561", "/a/*", "//",
    ] {
        assert_refused(&wiki(&format!("https://a.example{path}")), "a plain path");
    }
    assert_refused(&wiki("https://a.example/%2ESojourn/a"), "/.sojourn");
    assert_refused(&wiki("http://localhost/wiki"), "and public_url");
    let docs = app("docs", "https://a.example/docs", "http://10.0.0.6");
    assert_refused(
        &(docs + &wiki("https://a.example/%44ocs/")),
        "the same host and path",
    );
}

#[test]
fn shared_host_gets_one_certificate() {
    let docs = app("docs", "https://a.example/docs", "http://10.0.0.6");
    let config = settings_fixture(&[ACME, &docs, &wiki("https://a.example")].concat()).load();
    assert_eq!(config.certificate_hosts(), ["id.example.com", "a.example"]);
}

#[test]
fn invalid_members_of_a_route_are_refused() {
    let many = Vec::from_iter((1..=17).map(|port| format!("http://a:{port}")));
    let pin = |bytes| {
        format!(
            "upstream = 'http://a'\nupstream_cert = '{}'",
            "ab".repeat(bytes)
        )
    };
    for (lines, expected) in [
        (format!("upstream = {many:?}").as_str(), "too many"),
        ("upstream = ['http://a', 'http://A:80/']", "twice"),
        ("upstream = ['http://a', 1]", "not an http or https origin"),
        ("health = 'http://a/healthz'", "is not a path"),
        ("health = '/a b'", "is not a path"),
        (pin(20).as_str(), "not a SHA-256 fingerprint"),
        (pin(32).as_str(), "no upstream is https"),
    ] {
        assert_refused(
            &format!("[apps.wiki]\nurl = 'https://a.example'\n{lines}"),
            expected,
        );
    }
}

#[test]
fn fingerprints_are_read_as_people_paste_them() {
    let plain = "ab".repeat(32);
    let pairs = ["AB"; 32].join(":");
    let pasted = [
        format!("sha256:{plain}"),
        format!("sha256 Fingerprint={pairs}"),
        format!("SHA-256 {}", pairs.replace(':', " ")),
        plain,
        pairs,
    ];
    let toml = format!(
        "[apps.wiki]\nurl = 'https://a.example'\nupstream = 'https://a'\nupstream_cert = {pasted:?}"
    );
    let config = settings_fixture(&toml).load();
    let route = config.apps[0].route.as_ref().expect("read the route");
    assert_eq!(
        route.fingerprints,
        [crate::config::Fingerprint([0xab; 32]); 5]
    );
}
