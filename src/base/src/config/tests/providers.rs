//! Providers: tables and variables, errors with hints, and which providers may be trusted.

use super::*;

const GOOGLE: &str =
    "[providers.google]\nkind = \"google\"\nclient_id = \"id\"\nclient_secret = \"hunter2\"\n";

#[test]
fn providers_are_read_from_tables_and_variables() {
    let fixture = settings_fixture(&format!(
        "{GOOGLE}allowed_domains = [\"Example.com\"]\nkeep_tokens = true"
    ))
    .env("SOJOURN_PROVIDERS_GOOGLE_CLIENT_ID", "another id")
    .env(
        "SOJOURN_PROVIDERS_MY_SSO_ISSUER",
        "https://id.example.com/realms/main",
    )
    .env("SOJOURN_PROVIDERS_MY_SSO_CLIENT_ID", "sojourn")
    .env("SOJOURN_PROVIDERS_MY_SSO_CLIENT_SECRET", "hunter3")
    .env("SOJOURN_PROVIDERS_MY_SSO_SCOPES", "groups, phone")
    .env("SOJOURN_PROVIDERS_MY_SSO_TRUST_EMAIL", "true");
    let providers = fixture.load().providers;
    let [google, own] = &providers[..] else {
        panic!("expected two providers: {providers:?}")
    };
    assert_eq!(
        (google.name.as_str(), google.kind, google.label.as_str()),
        ("google", ProviderKind::Google, "Google")
    );
    assert_eq!(
        (google.client_id.as_str(), google.client_secret.expose()),
        ("another id", "hunter2")
    );
    assert_eq!(google.issuer, "https://accounts.google.com");
    assert!(google.allowed_domains == ["example.com"] && google.keep_tokens && !google.trust_email);
    assert_eq!(
        (own.name.as_str(), own.kind, own.label.as_str()),
        ("my-sso", ProviderKind::Oidc, "my-sso")
    );
    assert_eq!(
        (own.scopes.join(" "), own.client_secret.expose()),
        ("groups phone".to_owned(), "hunter3")
    );
    assert!(own.trust_email && own.issuer.ends_with("/realms/main"));
}

#[test]
fn client_secret_is_read_from_file() {
    let fixture = settings_fixture("[providers.github]\nkind = \"github\"\nclient_id = \"id\"");
    let path = fixture.dir.path().join("secret");
    fs::write(&path, "hunter2\n").expect("write the secret");
    let path = path.display().to_string();
    let fixture = fixture.env("SOJOURN_PROVIDERS_GITHUB_CLIENT_SECRET_FILE", &path);
    assert_eq!(
        fixture.load().providers[0].client_secret.expose(),
        "hunter2"
    );
    let error = fixture
        .env("SOJOURN_PROVIDERS_GITHUB_CLIENT_SECRET", "x")
        .load_error();
    assert!(
        error.contains(
            "GITHUB_CLIENT_SECRET and SOJOURN_PROVIDERS_GITHUB_CLIENT_SECRET_FILE are both"
        ),
        "{error}"
    );
    let error = settings_fixture("")
        .env("SOJOURN_PROVIDERS_GOOGLE_SECRET", "x")
        .load_error();
    assert!(
        error.contains("SOJOURN_PROVIDERS_GOOGLE_CLIENT_ID"),
        "{error}"
    );
}

#[test]
fn client_secrets_are_never_printed() {
    let fixture = settings_fixture(&format!("{GOOGLE}label = \"G\""));
    let settings = Settings::merge(&fixture.sources).expect("merge the settings");
    let rows = serde_json::to_string(&settings.to_rows().expect("print the settings"))
        .expect("encode the rows");
    let toml = settings.to_toml().expect("print the settings");
    let debug = format!("{:?}", settings.validate().expect("check the settings"));
    for output in [&rows, &toml, &debug] {
        assert!(
            !output.contains("hunter2") && output.contains("google"),
            "{output}"
        );
    }
    let (_, table) = toml
        .split_once("[providers.google]\n")
        .expect("find the table");
    let file = fixture.dir.path().join("sojourn.toml");
    let hidden = format!("# client_secret is set by {}, and hidden\n", file.display());
    let expected =
        format!("client_id = \"id\"\n{hidden}kind = \"google\"\nlabel = \"G\"\n# custom");
    assert!(table.starts_with(&expected), "{toml}");
    let copy = settings_fixture(&toml).env("SOJOURN_PROVIDERS_GOOGLE_CLIENT_SECRET", "hunter2");
    assert_eq!(
        format!("{:?}", copy.load().providers),
        format!("{:?}", fixture.load().providers)
    );
}

#[test]
fn invalid_providers_are_reported_with_hints() {
    let error = |toml: &str| settings_fixture(toml).load_error();
    let file = "[providers.google]\nclient_idd = \"id\"\nclient_secret = 2222\nissuer = \"http://id.example.com\"";
    insta::assert_snapshot!(error(file), @r#"
    unknown setting providers.google.client_idd (from sojourn.toml)
      hint: did you mean client_id? its settings are kind, issuer, client_id, client_secret, scopes, label, allowed_domains, groups_claim, trust_email, keep_tokens, urls, bind_dn, bind_password, base_dn, user_filter, group_filter, id_attribute, username_attribute, allow_plaintext, allow_unseen_password_changes
    providers.google.issuer (from sojourn.toml) cannot be used
      hint: use https: http is allowed only on this machine
    providers.google.client_id is missing
      hint: register this site at the provider: the redirect URL is your public_url with /auth/google/callback
    providers.google.client_secret (from sojourn.toml) is not text
      hint: put it in quotes
    "#);
    let with = |name: &str, more: &str| {
        error(&format!(
            "[providers.{name}]\nclient_id = \"id\"\nclient_secret = \"hunter2\"\n{more}"
        ))
    };
    for (name, more, hint) in [
        ("google", "", "write kind = \"google\""),
        ("sso", "", "write the URL of the issuer"),
        ("sso", "kind = \"keycloak\"", "write the URL of the realm"),
        ("sso", "kind = \"gogle\"", "did you mean \"google\"?"),
        (
            "sso",
            "issuer = \"https://accounts.google.com\"",
            "write kind = \"google\"",
        ),
        (
            "sso",
            "issuer = \"https://login.microsoftonline.com/x/v2.0\"",
            "write kind = \"microsoft\"",
        ),
        (
            "sso",
            "issuer = \"id.example.com\"",
            "begin it with https://",
        ),
        (
            "sso",
            "issuer = \"https://a@id.example.com\"",
            "remove the user name",
        ),
        (
            "sso",
            "issuer = \"https://id.example.com?x\"",
            "remove ? and #",
        ),
        ("Google", "kind = \"google\"", "lower-case letters"),
        ("link", "kind = \"google\"", "lower-case letters"),
        (
            "google",
            "kind = \"google\"\nscopes = \"a\"",
            "put brackets around it",
        ),
        (
            "google",
            "kind = \"google\"\nscopes = [\"a b\"]",
            "a text of its own",
        ),
        (
            "google",
            "kind = \"google\"\nallowed_domains = [\"@example.com\"]",
            "after the @",
        ),
        (
            "google",
            "kind = \"google\"\nkeep_tokens = \"yes\"",
            "without quotes",
        ),
        (
            "github",
            "kind = \"github\"\ngroups_claim = \"groups\"",
            "GitHub does not name",
        ),
    ] {
        let text = with(name, more);
        assert!(
            text.contains(hint) && !text.contains("hunter2"),
            "{name} {more}: {text}"
        );
    }
    assert!(error("providers = 3").contains("write [providers.NAME]"));
    assert!(error("[providers]\ngoogle = 3").contains("write [providers.NAME]"));
}

#[test]
fn only_own_issuers_are_trusted() {
    let load = |more: &str| {
        let toml = format!(
            "[providers.a]\nclient_id = \"id\"\nclient_secret = \"x\"\ntrust_email = true\n{more}"
        );
        Config::load(&settings_fixture(&toml).sources)
            .map(|config| config.providers.len())
            .ok()
    };
    let tenant = "issuer = \"https://login.microsoftonline.com/0f3c/v2.0\"";
    for own in [
        "issuer = \"http://127.0.0.1:4100\"",
        "kind = \"google\"\nallowed_domains = [\"example.com\"]",
        &format!("kind = \"microsoft\"\n{tenant}"),
        "kind = \"gitlab\"\nissuer = \"https://git.example.com\"",
    ] {
        assert_eq!(load(own), Some(1), "{own}");
    }
    for kind in ["google", "microsoft", "gitlab", "github"] {
        assert_eq!(load(&format!("kind = \"{kind}\"")), None, "{kind}");
    }
}
