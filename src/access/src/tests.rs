//! Access decisions: single cases, and properties that hold for all rules and spellings.

use proptest::prelude::*;
use sojourn_base::config::{AccessRule, Policy, Target};
use sojourn_store::state::User;

use super::*;

mod changes;
mod cluster;
mod conditions;
mod copies;
mod examples;
mod histories;
mod path_variants;
mod reports;

fn user(groups: &[&str]) -> User {
    User {
        groups: groups.iter().map(|group| (*group).to_owned()).collect(),
        ..User::for_tests()
    }
}

fn rule(host: &str, path: &str, methods: &[&str], groups: &[&str]) -> AccessRule {
    let target = Target::parse(&format!("{} {host}{path}", methods.join(",")));
    AccessRule {
        target: target.expect("parse the target"),
        policy: match groups {
            ["public"] => Policy::public(),
            groups => Policy::for_groups(groups.iter().copied()),
        },
    }
}

fn rules() -> Vec<AccessRule> {
    vec![
        rule("app.example.com", "/", &[], &["staff"]),
        rule("app.example.com", "/admin", &[], &["admins"]),
        rule("app.example.com", "/admin/help", &[], &["public"]),
        rule("app.example.com", "/api", &["GET"], &[]),
        rule("app.example.com", "/api", &[], &["writers"]),
        rule("*.example.com", "/", &[], &["everywhere"]),
        rule("*.lab.example.com", "/open", &[], &["public"]),
        rule("narrow.example.org", "/only", &[], &[]),
    ]
}

/// The decision for one request of a user.
fn decide(
    rules: &[AccessRule],
    (method, host, path): (&str, &str, &str),
    user: Option<&User>,
) -> AccessDecision {
    match AccessTarget::parse(host, path, Some(method)) {
        Ok(target) => {
            AccessRules::new(rules).decide(&target.into(), &Subject::assumed(user).into())
        }
        Err(ambiguous) => AccessDecision::Ambiguous(ambiguous),
    }
}

fn get(host: &str, path: &str, groups: &[&str]) -> AccessDecision {
    decide(&rules(), ("GET", host, path), Some(&user(groups)))
}

#[test]
fn most_specific_rule_decides() {
    use AccessDecision::{Forbidden, Pass};
    for (host, path, groups, verdict) in [
        ("app.example.com", "/", &["staff"][..], Pass),
        ("app.example.com", "/", &["admins"], Forbidden),
        ("app.example.com", "/", &["everywhere"], Forbidden),
        ("app.example.com", "/admin", &["admins"], Pass),
        ("app.example.com", "/admin/", &["staff"], Forbidden),
        ("app.example.com", "/admin/x", &["staff"], Forbidden),
        ("app.example.com", "/administrator", &["staff"], Pass),
        ("app.example.com", "/admin/help/x", &[], Pass),
        ("app.example.com", "/ADMIN/x", &["staff"], Forbidden),
        ("app.example.com", "/api/x", &[], Pass),
        ("other.example.com", "/x", &["everywhere"], Pass),
        ("other.example.com", "/x", &["staff"], Forbidden),
        ("a.b.example.com", "/x", &["everywhere"], Pass),
        ("x.lab.example.com", "/open/y", &[], Pass),
        ("x.lab.example.com", "/y", &["everywhere"], Pass),
        ("x.lab.example.com", "/y", &[], Forbidden),
        ("narrow.example.org", "/only/this", &[], Pass),
        ("narrow.example.org", "/", &["staff", "admins"], Forbidden),
        ("example.com", "/", &[], Forbidden),
        ("unnamed.example.org", "/", &[], Forbidden),
    ] {
        assert_eq!(get(host, path, groups), verdict, "{host}{path} {groups:?}");
    }
    let post = |groups| {
        decide(
            &rules(),
            ("POST", "app.example.com", "/api/x"),
            Some(&user(groups)),
        )
    };
    assert_eq!((post(&["writers"]), post(&["staff"])), (Pass, Forbidden));
}

#[test]
fn only_public_rules_admit_anonymous_and_unapproved_users() {
    let unapproved_user = User {
        approved: false,
        ..user(&["staff", "admins"])
    };
    for (path, anonymous, unapproved) in [
        (
            "/admin/help",
            AccessDecision::PassAnonymous,
            AccessDecision::PassAnonymous,
        ),
        (
            "/admin",
            AccessDecision::SignInRequired,
            AccessDecision::Waits,
        ),
        ("/", AccessDecision::SignInRequired, AccessDecision::Waits),
    ] {
        let request = ("GET", "app.example.com", path);
        assert_eq!(decide(&rules(), request, None), anonymous, "{path}");
        assert_eq!(
            decide(&rules(), request, Some(&unapproved_user)),
            unapproved,
            "{path}"
        );
    }
    assert_eq!(
        decide(&rules(), ("GET", "unnamed.example.org", "/"), None),
        AccessDecision::Forbidden
    );
    assert_eq!(
        decide(&rules(), ("GET", "narrow.example.org", "/"), None),
        AccessDecision::Forbidden
    );
    let disabled = User {
        disabled: true,
        ..user(&["staff"])
    };
    assert_eq!(
        decide(&rules(), ("GET", "app.example.com", "/"), Some(&disabled)),
        AccessDecision::Waits
    );
}

#[test]
fn public_rule_opens_only_its_own_spelling() {
    let staff = user(&["staff"]);
    let unapproved_user = User {
        approved: false,
        ..user(&["staff"])
    };
    for user in [None, Some(&staff), Some(&unapproved_user)] {
        let decide = |path| decide(&rules(), ("GET", "app.example.com", path), user);
        assert_ne!(
            decide("/admin/help/X"),
            AccessDecision::Ambiguous(Ambiguity::Path),
            "the rest may have any case"
        );
        assert_ne!(
            decide("/admin/h%65lp"),
            AccessDecision::Ambiguous(Ambiguity::Path)
        );
        for path in ["/Admin/help", "/admin/HELP", "/admin/hELp/x"] {
            assert_eq!(
                decide(path),
                AccessDecision::Ambiguous(Ambiguity::Path),
                "{path}"
            );
        }
    }
}

#[test]
fn host_forms_are_normalized() {
    for host in [
        "app.example.com",
        "APP.Example.COM",
        "app.example.com.",
        "app.example.com:8443",
        "App.example.com.:80",
    ] {
        assert_eq!(
            AccessTarget::parse(host, "/", None).expect(host).host(),
            "app.example.com"
        );
    }
    for form in [
        "[::1]:80",
        "[0:0:0:0:0:0:0:1]",
        "[0::0.0.0.1]",
        "[::0001]:8080",
    ] {
        assert_eq!(
            AccessTarget::parse(form, "/", None)
                .expect("parse an IPv6 address")
                .host(),
            "[::1]",
            "{form}"
        );
    }
    let rules = [rule("[2001:db8::a]", "/", &[], &["staff"])];
    let get = |host| decide(&rules, ("GET", host, "/"), Some(&user(&["staff"])));
    assert_eq!(
        (get("[2001:DB8:0::0A]"), get("[2001:db8::b]")),
        (AccessDecision::Pass, AccessDecision::Forbidden)
    );
    let invalid_hosts = ". a..b .a a.. u@app.example.com app.example.com: app.example.com:x a/b a%2eb a,b \
        app.example.com:80:80 [::1 [x] ::1 a\\b ä.example app.example.com:999999 a?b a#b";
    for host in invalid_hosts.split(' ').chain(["", "a b"]) {
        assert_eq!(
            AccessTarget::parse(host, "/", None),
            Err(Ambiguity::Host),
            "{host}"
        );
    }
}

#[test]
fn path_is_decoded_once() {
    for (raw, path) in [
        ("/", "/"),
        ("/%61dmin", "/admin"),
        ("/a%20b/", "/a b/"),
        ("/caf%C3%A9", "/café"),
        ("/100%25", "/100%"),
        ("/a+b", "/a+b"),
        ("/.well-known/x", "/.well-known/x"),
        ("/a...b/...", "/a...b/..."),
    ] {
        assert_eq!(
            AccessTarget::parse("a", raw, None).expect(raw).path(),
            Some(path)
        );
    }
}

#[test]
fn ambiguous_paths_are_refused() {
    let paths = "admin * // //admin /x//admin /%2fadmin /x%2Fadmin /x%5cadmin /x\\admin /./admin /x/../admin /.. /x/. \
        /%2e%2e/admin /x/%2e/admin /.%2e/admin /x%00 /x%0d%0a /x%7f /x%c2%85 /%ff /%c0%af /%e9 /x% /x%2 /x%zz \
        /%2561dmin /%252e%252e/admin /x#y /x?y /é /a\tb http://app.example.com/admin /..;/admin /x;/../admin /;/admin \
        /%3b/admin /.;a=b/admin";
    for path in paths.split(' ').chain(["", "/a b"]) {
        let verdict = decide(
            &rules(),
            ("GET", "app.example.com", path),
            Some(&user(&["staff", "admins"])),
        );
        assert_eq!(
            verdict,
            AccessDecision::Ambiguous(Ambiguity::Path),
            "{path}"
        );
    }
    for path in [
        "/admin;x",
        "/admin;x/y",
        "/admin%23/x",
        "/admin%3Fx",
        "/help%3b/../x",
        "/admin%2f",
        "/Admin;/help",
    ] {
        let passed = get("app.example.com", path, &["staff"]);
        assert!(
            !matches!(passed, AccessDecision::Pass | AccessDecision::PassAnonymous),
            "{path}: {passed:?}"
        );
    }
    for path in ["/wiki/C%23", "/item;id=5/edit", "/is%3Fit"] {
        assert_eq!(
            get("app.example.com", path, &["staff"]),
            AccessDecision::Pass,
            "{path}"
        );
    }
}

#[test]
fn ambiguous_path_passes_unless_a_rule_names_paths() {
    use AccessDecision::{Ambiguous, Forbidden, Pass, SignInRequired};
    let rules = [
        rule("*.example.com", "/health", &[], &["public"]),
        rule("*.example.com", "/", &[], &["staff"]),
        rule("read.example.com", "/", &[], &["staff"]),
        rule("queue.example.org", "/", &[], &["staff"]),
        rule("queue.example.org", "/api", &["DELETE"], &["admins"]),
    ];
    let staff = user(&["staff"]);
    let refused = Ambiguous(Ambiguity::Path);
    for path in "/api/queues/%2F/a /@a%2fb /web//a //a /a%5Cb /a%252Fb /;a/b".split(' ') {
        for (method, host, user, expected) in [
            ("GET", "unnamed.example", Some(&staff), Forbidden),
            ("GET", "queue.example.org", Some(&staff), Pass),
            ("GET", "queue.example.org", None, SignInRequired),
            ("GET", "queue.example.org", Some(&user(&[])), Forbidden),
            ("DELETE", "queue.example.org", Some(&staff), refused),
            ("GET", "wiki.example.com", Some(&staff), refused),
            ("GET", "read.example.com", Some(&staff), refused),
        ] {
            let decision = decide(&rules, (method, host, path), user);
            assert_eq!(decision, expected, "{method} {host}{path}");
        }
    }
}

#[test]
fn dot_segments_are_refused_on_every_host() {
    let paths = "/../a //../a /a%2f..%2fb /a%5c..%5cb /a%2f%252e%252e /%2f..;/a /%2f..%20/a /%2f..%3f \
        /%2f%ef%bc%8e%ef%bc%8e/a /a%ef%bc%8f../b /%2f%c0%ae%c0%ae/a /%2f%u002e /%2f%250d /%252525252e /..;/a";
    for path in paths.split(' ') {
        let decision = decide(&[], ("GET", "a", path), Some(&user(&[])));
        assert_eq!(
            decision,
            AccessDecision::Ambiguous(Ambiguity::Path),
            "{path}"
        );
    }
}

#[test]
fn method_is_required_if_a_rule_names_one() {
    for method in ["get", "Get", "", "GET ", "GET,POST", "G\0T"] {
        assert_eq!(
            AccessTarget::parse("a", "/", Some(method)),
            Err(Ambiguity::Method),
            "{method}"
        );
    }
    assert_eq!(
        decide(
            &rules(),
            ("HEAD", "app.example.com", "/api"),
            Some(&user(&[]))
        ),
        AccessDecision::Pass
    );
    for (path, expected) in [
        ("/api/x", AccessDecision::Ambiguous(Ambiguity::Method)),
        ("/x", AccessDecision::SignInRequired),
    ] {
        let target = AccessTarget::parse("app.example.com", path, None).expect("parse the target");
        assert_eq!(
            AccessRules::new(&rules()).decide(&target.into(), &Subject::assumed(None).into()),
            expected,
            "{path}"
        );
    }
}

fn arbitrary_rules() -> impl Strategy<Value = Vec<AccessRule>> {
    let host = prop::sample::select(vec!["a.x.org", "b.x.org", "*.x.org", "*.a.x.org"]);
    let path = prop::sample::select(vec!["/", "/p", "/p/q", "/pq", "/P/r", "/ü", "/Ü"]);
    let methods = prop::sample::select(vec![&[][..], &["GET"][..], &["POST"][..], &["DELETE"][..]]);
    let groups = prop::sample::select(vec![&[][..], &["g"][..], &["h"][..], &["public"][..]]);
    let one = (host, path, methods, groups).prop_map(|(h, p, m, g)| rule(h, p, m, g));
    prop::collection::vec(one, 0..8).prop_map(|rules| {
        // the configuration refuses rules that contradict each other
        let mut kept: Vec<AccessRule> = Vec::new();
        for rule in rules {
            let contradicts = |existing: &AccessRule| existing.target.competes_with(&rule.target);
            if !kept.iter().any(contradicts) {
                kept.push(rule);
            }
        }
        kept
    })
}

fn arbitrary_request() -> impl Strategy<Value = (&'static str, &'static str, String)> {
    let method = prop::sample::select(vec!["GET", "POST", "HEAD", "PUT"]);
    let host = prop::sample::select(vec!["a.x.org", "b.x.org", "c.a.x.org", "x.org", "y.org"]);
    (method, host, "(/[pqrPz]{0,2}){1,3}").prop_map(|(m, h, p)| (m, h, p.replace("//", "/")))
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2_000))]

    #[test]
    fn order_of_rules_does_not_matter(
        (rules, shuffled) in arbitrary_rules().prop_flat_map(|rules| (Just(rules.clone()), Just(rules).prop_shuffle())),
        (method, host, path) in arbitrary_request(),
        groups in prop::sample::subsequence(vec!["g", "h"], 0..=2),
    ) {
        let user = user(&groups);
        let path = path.replace('z', "%C3%BC");
        for user in [None, Some(&user)] {
            prop_assert_eq!(
                decide(&rules, (method, host, &path), user),
                decide(&shuffled, (method, host, &path), user)
            );
        }
    }

    #[test]
    fn encoded_path_gets_the_same_decision(
        rules in arbitrary_rules(),
        (method, host, path) in arbitrary_request(),
        picks in prop::collection::vec(0..4_u8, 12),
    ) {
        // any character but a slash may be percent-encoded, in either case
        let encoded: String = path.chars().zip(picks.iter().cycle()).map(|(c, pick)| match pick {
            1 if c != '/' => format!("%{:02x}", c as u32),
            2 if c != '/' => format!("%{:02X}", c as u32),
            _ => c.to_string(),
        }).collect();
        let upper = host.to_ascii_uppercase() + ".:8080";
        let user = user(&["g"]);
        for user in [None, Some(&user)] {
            let plain = decide(&rules, (method, host, &path), user);
            prop_assert_eq!(plain, decide(&rules, (method, &upper, &encoded), user));
        }
    }

    #[test]
    fn path_variant_never_passes_more(
        rules in arbitrary_rules(),
        method in prop::sample::select(vec!["GET", "POST"]),
        // mostly hosts and paths that rules name
        host in prop::sample::select(vec!["a.x.org", "b.x.org"]),
        path in prop::sample::select(vec!["/p", "/p/q", "/pq", "/P/r", "/p/z/z", "/z"]),
        at in 0..3_usize,
        end in prop::sample::select(vec![".json", ".", "%2e", "%20", ".a.b", ".json%20", ":x", ";x", "%20%2E"]),
        script in prop::sample::select(vec!["", "/index.php", "/a/b.Php", "/_next/data/B", "/(S(x))"]),
    ) {
        let mut parts: Vec<String> = path.split('/').map(str::to_owned).collect();
        let at = 1 + at % (parts.len() - 1);
        if !parts[at].is_empty() {
            parts[at].push_str(end);
        }
        let variant = format!("{script}{}", parts.join("/"));
        for user in [None, Some(user(&[])), Some(user(&["g"])), Some(user(&["h"])), Some(user(&["g", "h"]))] {
            let plain = decide(&rules, (method, host, path), user.as_ref());
            // for a public rule in other letter case, the decision says nothing about users
            if !matches!(plain, AccessDecision::Ambiguous(_)) {
                let other = decide(&rules, (method, host, &variant), user.as_ref());
                prop_assert!(other >= plain, "{path}: {plain:?}, {variant}: {other:?}");
            }
        }
    }

    #[test]
    fn lenient_readers_see_the_same_path(path in "(/|%2f|%2e|\\.|;|%5c|\\\\|a|%25|%61|%|#|\\?|%23){1,8}") {
        let path = format!("/{path}");
        if let Ok(target) = AccessTarget::parse("a", &path, Some("GET")) && let Some(decoded) = target.path() {
            // worst case: decodes repeatedly, treats backslashes as slashes and resolves dots
            let mut lenient = path.replace('\\', "/");
            for _ in 0..3 {
                lenient = percent_decode_str(&lenient).decode_utf8_lossy().replace('\\', "/");
            }
            let mut stack: Vec<&str> = Vec::new();
            for part in lenient.split('/').skip(1) {
                match part { "." => {} ".." => { stack.pop(); } part => stack.push(part) }
            }
            prop_assert_eq!(format!("/{}", stack.join("/")), decoded);
        }
    }
}
