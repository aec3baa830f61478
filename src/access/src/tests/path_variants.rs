//! Path variants: which other spellings of its path a rule restricts.

use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};

use super::*;

/// Characters that a browser encodes in a path, besides non-ASCII ones.
const ENCODED: AsciiSet = CONTROLS.add(b' ');

#[test]
fn rule_restricts_framework_variants_of_its_path() {
    let mut rules = rules();
    rules.push(rule("app.example.com", "/admin.css", &[], &["public"]));
    rules.push(rule("app.example.com", "/assets", &[], &["public"]));
    rules.push(rule(
        "app.example.com",
        "/index.php/admin/open",
        &[],
        &["public"],
    ));
    let staff = user(&["staff"]);
    let admin = user(&["staff", "admins"]);
    let get = |path, user| decide(&rules, ("GET", "app.example.com", path), user);
    let paths = "/admin.json /Admin.JSON /admin.json/x /admin.css.json /admin.csv /admin:x /admin::$DATA \
        /index.php/admin /old/app.PHP/admin.json /index.php5/admin /index.cfm/admin /cgi-bin/wiki.CGI/admin \
        /index.phtml/admin /index.php.en/admin /_next/data/BUILD/admin.json /_next/data/BUILD/admin/x.json \
        /_next/data/BUILD/en/admin.json /_next/data/BUILD/pt-BR/admin.json /(S(x))/admin /(A(x)S(y))/admin/x \
        /ad/(S(x))min /(S(x))/ad/(S(y))min.json";
    for path in paths.split(' ') {
        assert_eq!(get(path, Some(&staff)), AccessDecision::Forbidden, "{path}");
        assert_eq!(get(path, Some(&admin)), AccessDecision::Pass, "{path}");
        assert_eq!(get(path, None), AccessDecision::SignInRequired, "{path}");
    }
    // ambiguous: no honest client sends these
    let paths =
        "/admin. /admin%2e /admin%20 /admin%20/x /admin./x /admin%20. /admin%C2%A0 /x/..%20/admin";
    for path in paths.split(' ') {
        assert_eq!(
            get(path, Some(&admin)),
            AccessDecision::Ambiguous(Ambiguity::Path),
            "{path}"
        );
    }
    // a rule for a longer path decides about that path alone
    assert_eq!(get("/admin.css", None), AccessDecision::PassAnonymous);
    assert_eq!(
        get("/index.php/admin/open", None),
        AccessDecision::PassAnonymous
    );
    for path in ["/assets.json", "/assets:x", "/index.php/assets"] {
        assert_eq!(get(path, None), AccessDecision::SignInRequired, "{path}");
        assert_eq!(get(path, Some(&staff)), AccessDecision::Pass, "{path}");
    }
    let paths = "/administrator.json /wiki/Washington,%20D.C. /wiki/Help:Contents /index.php/wiki /a.php \
        /wiki/(disambiguation) /_next/data/BUILD/wiki.json";
    for path in paths.split(' ') {
        assert_eq!(get(path, Some(&staff)), AccessDecision::Pass, "{path}");
    }
}

#[test]
fn public_rule_lifts_no_restriction_from_other_spellings() {
    let rules = [
        rule("app.example.com", "/", &[], &["staff"]),
        rule("app.example.com", "/admin", &[], &["admins"]),
        rule("app.example.com", "/admin", &["GET"], &["public"]),
    ];
    let staff = user(&["staff"]);
    let admin = user(&["staff", "admins"]);
    let get = |path, user| decide(&rules, ("GET", "app.example.com", path), user);
    assert_eq!(get("/admin", None), AccessDecision::PassAnonymous);
    for path in ["/admin.xml", "/admin:x", "/index.php/admin.xml"] {
        assert_eq!(get(path, Some(&staff)), AccessDecision::Forbidden, "{path}");
        assert_eq!(get(path, Some(&admin)), AccessDecision::Pass, "{path}");
    }
}

#[test]
fn public_next_assets_open_no_other_page() {
    let rules = [
        rule("app.example.com", "/", &[], &["staff"]),
        rule("app.example.com", "/_next", &[], &["public"]),
        rule("app.example.com", "/login", &[], &["public"]),
        rule("app.example.com", "/shop/admin", &[], &["admins"]),
    ];
    let get = |path| decide(&rules, ("GET", "app.example.com", path), None);
    for open in ["/_next/static/x.js", "/_next/data/BUILD/login.json"] {
        assert_eq!(get(open), AccessDecision::PassAnonymous, "{open}");
    }
    for path in [
        "/_next/data/BUILD/home.json",
        "/_next/data/BUILD/index.json",
        "/_next/data/BUILD/shop/admin.json",
    ] {
        assert_eq!(get(path), AccessDecision::SignInRequired, "{path}");
    }
    assert_eq!(
        get("/_next/data/BUILD/Login.json"),
        AccessDecision::Ambiguous(Ambiguity::Path)
    );
    // apps that are not at the root
    let staff = user(&["staff"]);
    for path in [
        "/shop/_next/data/BUILD/admin.json",
        "/shop/index.php/admin",
        "/shop/(S(x))/admin",
    ] {
        assert_eq!(
            decide(&rules, ("GET", "app.example.com", path), Some(&staff)),
            AccessDecision::Forbidden,
            "{path}"
        );
    }
}

#[test]
fn rule_restricts_unicode_spellings_of_its_path() {
    let mut rules = rules();
    rules.push(rule("app.example.com", "/büro", &[], &["admins"]));
    rules.push(rule("app.example.com", "/straße", &[], &["admins"]));
    rules.push(rule("app.example.com", "/café", &[], &["public"]));
    let staff = user(&["staff"]);
    let admin = user(&["staff", "admins"]);
    let get = |path: &str, user| {
        let path = utf8_percent_encode(path, &ENCODED).to_string();
        decide(&rules, ("GET", "app.example.com", &path), user)
    };
    let paths = "/büro /BÜRO /bu\u{308}ro /BU\u{308}RO/x /ｂüro.json /index.php/BÜRO /_next/data/x/BÜRO.json /STRASSE \
        /STRAẞE/x /ａｄｍｉｎ";
    for path in paths.split(' ') {
        assert_eq!(get(path, Some(&staff)), AccessDecision::Forbidden, "{path}");
        assert_eq!(get(path, Some(&admin)), AccessDecision::Pass, "{path}");
    }
    // a public rule opens only its own spelling
    assert_eq!(get("/café/x", None), AccessDecision::PassAnonymous);
    for path in ["/CAFÉ", "/cafe\u{301}", "/ｃafé"] {
        assert_eq!(get(path, None), AccessDecision::SignInRequired, "{path}");
        assert_eq!(get(path, Some(&staff)), AccessDecision::Pass, "{path}");
    }
    assert_eq!(
        get("/x／..／admin", Some(&admin)),
        AccessDecision::Ambiguous(Ambiguity::Path)
    );
    for path in ["/bürohaus", "/bureau", "/wiki/…", "/wiki/Zürich"] {
        assert_eq!(get(path, Some(&staff)), AccessDecision::Pass, "{path}");
    }
}

#[test]
fn unicode_path_is_limited_by_its_decomposition() {
    let is_accepted = |letter: &str, count: usize| {
        let path = format!("/{}", utf8_percent_encode(&letter.repeat(count), &ENCODED));
        AccessTarget::parse("app.example.com", &path, None).is_ok()
    };
    assert!(is_accepted("\u{65e5}", 1_000));
    assert!(!is_accepted("\u{65e5}", 1_100));
    assert!(is_accepted("\u{fdfa}", 50));
    assert!(!is_accepted("\u{fdfa}", 60), "each becomes 18 characters");
}
