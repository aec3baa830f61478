//! Credentials: `sojourn app` and `sojourn token`.
//!
//! A new secret is printed once, alone on standard output. Warnings go to standard error.

use crate::harness::program::NodeSetup;

#[test]
fn operators_add_list_rotate_and_remove_apps() {
    let setup = NodeSetup::new();
    let node = setup.start();
    let added = setup.run(&["app", "add", "shop", "--prefix", "shop:", "--share", "10"]);
    assert_eq!(
        (added.status, added.out.trim_end().len()),
        (0, 43),
        "{}{}",
        added.out,
        added.err
    );
    assert!(!added.err.contains("caution"), "{}", added.err);
    let granted = setup.run(&[
        "app",
        "add",
        "all",
        "--prefix",
        "sess:",
        "--may-sign-in",
        "--json",
    ]);
    assert!(
        granted
            .err
            .contains("caution: sess: includes user sessions: all can read, change and end"),
        "{}",
        granted.err
    );
    assert!(
        granted.err.contains("it can sign users in"),
        "{}",
        granted.err
    );
    let granted: serde_json::Value = serde_json::from_str(&granted.out).expect("parse the output");
    assert_eq!(
        (
            granted["may_sign_in"].as_bool(),
            granted["password"].as_str().map(str::len)
        ),
        (Some(true), Some(43))
    );
    let listed = setup.json(&["app", "list"]);
    assert_eq!(listed.as_array().map(Vec::len), Some(2));
    assert_eq!(
        (&listed[1]["name"], &listed[1]["share"]),
        (&"shop".into(), &10.into())
    );
    assert!(
        !listed.to_string().contains("password")
            && !listed.to_string().contains(added.out.trim_end())
    );
    assert!(setup.done(&["app", "list"]).starts_with("NAME"));
    let overlap = setup.run(&["app", "add", "cart", "--prefix", "shop:cart:"]);
    assert!(
        overlap.status == 1 && overlap.err.contains("partly overlaps"),
        "{}",
        overlap.err
    );
    assert_ne!(setup.done(&["app", "rotate", "shop"]), added.out);
    assert_eq!(
        setup.done(&["app", "remove", "shop"]),
        "removed shop; its keys stay until they expire\n"
    );
    let unknown = setup.run(&["app", "remove", "shop"]);
    assert!(
        unknown.status == 1
            && unknown
                .err
                .contains("hint: `sojourn app list` shows all apps"),
        "{}",
        unknown.err
    );
    assert!(
        setup
            .run(&["app", "add", "x", "--prefix", "x:", "--share", "101"])
            .status
            == 2
    );
    node.stop();
}

#[test]
fn app_list_and_show_print_one_shape() {
    let setup = NodeSetup::new();
    let node = setup.start();
    let callback = "https://grafana.example.com/login/generic_oauth";
    let added = setup.done(&["app", "add", "grafana", "--callback", callback]);
    assert!(added.contains("\n--- grafana ---\n"), "{added}");
    setup.done(&["app", "add", "docs", "--url", "https://docs.example.com"]);
    let listed = setup.json(&["app", "list"]);
    assert_eq!(listed[0], setup.json(&["app", "show", "grafana"]));
    assert_eq!(listed[1], setup.json(&["app", "show", "docs"]));
    assert_eq!(listed[0]["oauth"]["callbacks"][0], callback);
    assert_eq!(listed[1]["enforced_by"], "proxy");
    node.stop();
}

#[test]
fn restore_keeps_tokens_only_with_keep_sessions() {
    let setup = NodeSetup::new();
    let node = setup.start();
    setup.done(&["user", "add", "ada@example.com"]);
    let add = [
        "token",
        "add",
        "ada@example.com",
        "--name",
        "ci",
        "--scope",
        "profile,sessions",
        "--expires",
        "90d",
    ];
    let token = setup.done(&add);
    assert!(token.starts_with("sjt_") && token.len() == 41, "{token}");
    let listed = setup.json(&["token", "list", "ada@example.com"]);
    assert_eq!(
        listed[0]["scopes"],
        serde_json::json!(["profile", "sessions"])
    );
    assert!(!listed.to_string().contains(token.trim_end()));
    let backup = setup.file("backup").display().to_string();
    setup.done(&["backup", &backup]);
    let id = listed[0]["id"].as_str().expect("read the id");
    assert_eq!(
        setup.done(&["token", "remove", id]),
        format!("revoked {id}\n")
    );
    assert_eq!(
        setup.json(&["token", "list", "ada@example.com"]),
        serde_json::json!([])
    );
    assert!(
        setup
            .run(&["token", "remove", id])
            .err
            .contains("token list")
    );
    assert!(
        setup
            .run(&["token", "list", "eve@example.com"])
            .err
            .contains("user not found")
    );
    node.stop();
    for (options, token_count) in [(&[][..], 0), (&["--keep-sessions"][..], 1)] {
        let other = NodeSetup::new();
        other.done(&[&["restore", &backup], options].concat());
        let node = other.start();
        let listed = other.json(&["token", "list", "ada@example.com"]);
        assert_eq!(
            listed.as_array().map(Vec::len),
            Some(token_count),
            "{options:?}"
        );
        let all = other.json(&["token", "list"]);
        let owner = all[0]["email"].as_str();
        assert_eq!(owner, (token_count > 0).then_some("ada@example.com"));
        assert_eq!(all[0]["created_at"], listed[0]["created_at"]);
        node.stop();
    }
}
