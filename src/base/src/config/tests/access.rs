//! Access rules: parsing, errors with hints, and contradictions.

use super::*;

#[test]
fn access_rules_are_read_checked_and_printed() {
    let toml = "[[access]]\nhost = \"App.Example.com\"\npath = \"/admin/\"\ngroups = [\"admins\"]\nmethods = [\"GET\"]\n\
                [[access]]\nhost = \"*.example.com\"\npublic = true\n[web]\nlisten = \"127.0.0.1:4000\"";
    let fixture = settings_fixture(toml);
    let rules = fixture.load().access;
    let texts: Vec<String> = rules.iter().map(ToString::to_string).collect();
    assert_eq!(texts, ["GET app.example.com/admin", "*.example.com/"]);
    assert!(rules[0].policy == Policy::for_groups(["admins"]) && rules[1].policy.is_public());
    let printed = fixture.print();
    assert!(
        printed.contains("  { host = \"*.example.com\", public = true },\n]"),
        "{printed}"
    );
    assert_eq!(settings_fixture(&printed).load().access, rules);
    assert_eq!(settings_fixture("access = []").load().access, []);
    let rules = settings_fixture("[[access]]\nhost = \"[2001:DB8:0::0A]\"")
        .load()
        .access;
    assert_eq!(
        rules[0].to_string(),
        "[2001:db8::a]/",
        "IPv6 addresses are normalized"
    );
}

#[test]
fn invalid_access_rules_are_reported_with_hints() {
    let error = |toml: &str| settings_fixture(toml).load_error();
    insta::assert_snapshot!(error("[[access]]\nhots = \"a.example\"\npath = \"admin\"\nmethods = [\"get\"]"), @r#"
    access rule 1 (from sojourn.toml): unknown key hots
      hint: did you mean host? the keys of a rule are host, path, methods, groups, public, send_groups, factor, max_age, networks, public_networks, keys, passes, agents, device_tokens, clients, clients_only, sign, closed, exempt
    access rule 1 (from sojourn.toml): host is missing
      hint: host = "app.example.com"
    access rule 1 (from sojourn.toml): path = "admin" is not a valid path
      hint: begin it with a slash: "/admin"
    access rule 1 (from sojourn.toml): "get" is not a method
      hint: write it in upper case: "GET"
    "#);
    let two = "[[access]]\nhost = \"a.example\"\npath = \"/x\"\ngroups = [\"g\"]\n\
               [[access]]\nhost = \"A.example\"\npath = \"/X/\"\ngroups = [\"h\"]";
    insta::assert_snapshot!(error(two), @"
    access rules 1 (a.example/x) and 2 (a.example/X) contradict each other
      hint: they match the same requests: merge them, or give one a longer path
    ");
    assert!(
        error("[[access]]\nhost = \"a.example\"\npublic = true\ngroups = [\"g\"]")
            .contains("contradict")
    );
    for (line, hint) in [
        ("host = \"https://a.example\"", "write only the host"),
        ("host = \"a.example:443\"", "remove the port"),
        ("host = \"*\"", "all hosts below it"),
        (
            "host = \"a.example\"\npath = \"/a\"\nsend_groups = []",
            "a rule without path",
        ),
        ("host = \"a.example\"\npath = \"/a*\"", "a path is a prefix"),
        (
            "host = \"a.example\"\npath = \"/a%20b\"",
            "write the path decoded",
        ),
        ("host = \"a.example\"\npath = \"/a/../b\"", "dot segments"),
        ("host = \"a.example\"\npath = \"//\"", "are always refused"),
        (
            "host = \"a.example\"\nmethods = [\"HEAD\"]",
            "also applies to HEAD",
        ),
        (
            "host = \"a.example\"\nmethods = \"GET\"",
            "put brackets around it",
        ),
        ("host = \"a.example\"\ngroups = [\"a,b\"]", "no comma"),
        ("host = \"a.example\"\npublic = \"yes\"", "public = true"),
        ("host = 5", "put it in quotes"),
    ] {
        let text = error(&format!("[[access]]\n{line}"));
        assert!(
            text.contains(hint) && text.contains("access rule 1"),
            "{line}: {text}"
        );
    }
    assert!(error("access = \"x\"").contains("write [[access]]"));
    assert!(error("[access]\nhost = \"a.example\"").contains("write [[access]]"));
    let text = settings_fixture("").env("SOJOURN_ACCESS", "x").load_error();
    assert!(
        text.contains("SOJOURN_ACCESS")
            && text.contains("write access rules into the settings file"),
        "{text}"
    );
}

#[test]
fn only_overlapping_rules_with_different_access_conflict() {
    let rule = |more: &str| format!("[[access]]\nhost = \"a.example\"\n{more}\n");
    let valid = [
        rule("groups = [\"g\", \"h\"]"),
        rule("groups = [\"h\", \"g\"]"),
        rule("methods = [\"GET\"]"),
    ]
    .concat();
    assert_eq!(settings_fixture(&valid).load().access.len(), 3);
    let conflict = [
        rule("methods = [\"GET\", \"PUT\"]"),
        rule("methods = [\"PUT\"]\npublic = true"),
    ]
    .concat();
    assert!(
        settings_fixture(&conflict)
            .load_error()
            .contains("(GET,PUT a.example/) and 2 (PUT a.example/)")
    );
}

#[test]
fn rule_conflicts_only_with_first_of_its_path() {
    let rule = |group: usize| {
        format!(
            "[[access]]\nhost = \"a.example\"\nmethods = [\"GET\", \"PUT\"]\ngroups = [\"g{group}\"]\n"
        )
    };
    let error = settings_fixture(&(1..=5).map(rule).collect::<String>()).load_error();
    let conflicts: Vec<&str> = error
        .lines()
        .filter(|line| line.starts_with("access rules"))
        .collect();
    // all pairs of thousands of rules would be millions of lines
    assert_eq!(conflicts.len(), 4, "{error}");
    assert!(
        conflicts
            .iter()
            .all(|line| line.starts_with("access rules 1 "))
    );
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn thousands_of_rules_are_checked_quickly() {
    let rule = |at: usize| {
        format!("[[access]]\nhost = \"app{at}.example.com\"\npath = \"/x\"\ngroups = [\"g\"]\n")
    };
    let mut rules: String = (0..20_000).map(rule).collect();
    let started = std::time::Instant::now();
    assert_eq!(settings_fixture(&rules).load().access.len(), 20_000);
    // comparing all pairs takes minutes in a debug build
    assert!(
        started.elapsed() < Duration::from_secs(20),
        "{:?}",
        started.elapsed()
    );
    rules += "[[access]]\nhost = \"app7.example.com\"\npath = \"/X\"";
    assert!(
        settings_fixture(&rules)
            .load_error()
            .contains("access rules 8 (app7.example.com/x) and 20001")
    );
}

#[test]
fn networks_that_never_match_cause_a_warning() {
    for (proxies, network, expected) in [
        ("'::1'", "::ffff:10.0.0.0/104", "write 10.0.0.0/8"),
        ("'::ffff:192.0.2.1'", "10.0.0.0/8", "write 192.0.2.1/32"),
        ("'10.0.0.0/8'", "10.1.0.0/16", "inside web.trusted_proxies"),
        (
            "'10.0.0.0/9', '10.128.0.0/9'",
            "10.0.0.0/8",
            "inside web.trusted_proxies",
        ),
        ("'10.0.0.1'", "10.0.0.0/8", ""),
        ("'10.0.0.1'", "::/64", ""),
    ] {
        for key in ["networks", "public_networks"] {
            let toml = format!(
                "web.trusted_proxies = [{proxies}]\n[[access]]\nhost = 'a.example'\n{key} = ['{network}']"
            );
            let warnings = settings_fixture(&toml).load().warnings();
            let text: String = warnings.iter().map(ToString::to_string).collect();
            assert_eq!(text.is_empty(), expected.is_empty(), "{toml}: {text}");
            assert!(text.contains(expected), "{toml}: {text}");
        }
    }
}

#[test]
fn groups_that_differ_in_capitals_cause_a_warning() {
    let rule = |host: &str, group: &str| {
        format!("[[access]]\nhost = \"{host}\"\ngroups = [\"{group}\"]\n")
    };
    let warnings = |rules: &[String]| settings_fixture(&rules.concat()).load().warnings();
    assert_eq!(
        warnings(&[
            rule("a.example", "site admins"),
            rule("b.example", "site admins")
        ]),
        []
    );
    let warnings = warnings(&[
        rule("a.example", "staff"),
        rule("b.example", "Staff"),
        rule("c.example", "staff"),
    ]);
    let [warning] = &warnings[..] else {
        panic!("expected one warning: {warnings:?}")
    };
    assert!(
        warning.message.contains("\"Staff\" and \"staff\""),
        "{warning}"
    );
}

#[test]
fn rules_above_a_path_are_found_in_any_letter_case() {
    let segments = ["", "/a", "/A", "/a-b", "/aB", "/Ab", "/_", "/b", "/ü"];
    let mut values = SettingValues::default();
    for start in ["a.org", "POST a.org", "b.org"] {
        for first in segments {
            for second in segments {
                let target = Target::parse(&format!("{start}{first}{second}"));
                values.insert_rule(target.expect("parse the target"), Policy::everyone());
            }
        }
    }
    for (Target { scope, path, .. }, _) in values.rules() {
        let all = values.rules_at(scope.clone());
        let above: Vec<_> = all.filter(|it| is_at_or_below(path, &it.0.path)).collect();
        assert_eq!(values.rules_above(scope, path), above, "{path}");
    }
}

#[test]
fn node_sets_all_entries_aside_if_one_is_invalid() {
    let valid =
        "branding.name = 'Acme'\n[[access]]\nhost = 'a.example'\n[apps.wiki]\ntitle = 'Wiki'\n";
    for (invalid, named) in [
        (
            "[[access]]\nhost = 'b.example'\ninherit = true",
            "access rule 2",
        ),
        ("[apps.blog]\ngruops = []", "apps.blog.gruops"),
        (
            "[apps.blog]\nsecret_file = '/nowhere'",
            "apps.blog.secret_file",
        ),
        ("[apps.blog]\nclosed = true", "cannot be set in a file"),
    ] {
        let fixture = settings_fixture(&format!("{valid}{invalid}"));
        assert!(fixture.load_error().contains(named), "{invalid}");
        let config = Config::load_for_node(&fixture.sources).expect("load the other settings");
        assert_eq!(config.branding.name, "Acme");
        assert!(config.apps.is_empty() && config.access.is_empty());
        let problems = config.entry_problems().expect("find the problems");
        assert!(problems.to_string().contains(named), "{problems}");
    }
    let elsewhere = settings_fixture(&format!("sessions.idel = '1h'\n{valid}"));
    assert!(Config::load_for_node(&elsewhere.sources).is_err());
}
