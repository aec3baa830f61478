//! Tests of reading, checking and printing settings from files, variables and flags.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use tempfile::TempDir;

use super::*;

mod access;
mod attributes;
mod branding;
mod hosts;
mod outbound_proxy;
mod printed;
mod providers;

const STRONG_SECRET: &str = "x9$Lq2!vRt7^mWz4kJ8#nB5&pD1*fG6y";
const OTHER_STRONG_SECRET: &str = "Tz0pQy8Wc3-Lm5Rk7Vb1Nd9Xf2Hj4Gs6a";

/// Sources that are independent of the environment and the files of this machine.
struct SettingsFixture {
    dir: TempDir,
    sources: SettingsSources,
}

fn settings_fixture(toml: &str) -> SettingsFixture {
    let dir = tempfile::tempdir().expect("create a directory");
    let path = dir.path().join("sojourn.toml");
    fs::write(&path, toml).expect("write the settings");
    SettingsFixture {
        sources: SettingsSources {
            file: SettingsFile::Optional(path),
            environment: Vec::new(),
            flags: Vec::new(),
        },
        dir,
    }
}

impl SettingsFixture {
    fn env(mut self, name: &str, value: &str) -> Self {
        self.sources.environment.push((name.into(), value.into()));
        self
    }

    fn flag(mut self, key: Setting, value: &str, flag: &'static str) -> Self {
        self.sources.flags.push((key, value.into(), flag));
        self
    }

    fn load(&self) -> Config {
        Config::load(&self.sources).unwrap_or_else(|problems| panic!("{problems}"))
    }

    fn print(&self) -> String {
        Settings::merge(&self.sources)
            .and_then(|s| s.to_toml())
            .unwrap_or_else(|problems| panic!("{problems}"))
    }

    /// The reported problems, without the path of the temporary directory.
    fn load_error(&self) -> String {
        let problems = Config::load(&self.sources).expect_err("load invalid settings");
        problems
            .to_string()
            .replace(&format!("{}/", self.dir.path().display()), "")
    }
}

#[test]
fn defaults_apply_without_any_settings() {
    let config = settings_fixture("").load();
    assert_eq!(config.data, PathBuf::from("data/node"));
    assert_eq!(config.public_url.to_string(), "http://localhost:3000");
    assert_eq!(config.web.listen.to_string(), "127.0.0.1:3000");
    assert_eq!(config.sessions.idle, Duration::from_secs(3_600));
    assert_eq!(config.sessions.remember, Duration::from_secs(30 * 86_400));
    assert_eq!(config.sessions.memory_max, 512 << 20);
    assert_eq!(config.sessions.per_user_max, 100);
    assert_eq!(config.users.signup, SignupPolicy::Open);
    assert_eq!(config.users.password_min, 8);
    assert_eq!(config.cluster.max_staleness, Duration::from_secs(1));
    assert_eq!(config.metrics.listen.map(|a| a.port()), Some(3002));
    assert!(
        config.secret.is_none() && config.sessions.secrets.is_empty() && config.web.tls.is_none()
    );
}

#[test]
fn flags_override_environment_and_environment_overrides_file() {
    let file =
        "data = \"a\"\n[web]\nlisten = \"127.0.0.1:1\"\n[sessions]\nidle = \"1m\"\nprefix = \"s:\"";
    let config = settings_fixture(file)
        .env("SOJOURN_SESSIONS_IDLE", "2m")
        .env("SOJOURN_DATA", "b")
        .env("IDLE", "9m")
        .flag(Setting::Data, "c", "--data")
        .load();
    assert_eq!(config.data, PathBuf::from("c"));
    assert_eq!(config.sessions.idle, Duration::from_secs(120));
    assert_eq!(config.web.listen.port(), 1);
    assert_eq!(config.sessions.prefix, "s:");
}

#[test]
fn environment_sets_lists_numbers_and_booleans() {
    let config = settings_fixture("[web]\ntrusted_proxies = [\"10.0.0.0/8\"]")
        .env("SOJOURN_WEB_TRUSTED_PROXIES", "192.168.1.7/24, ::1")
        .env("SOJOURN_WEB_REDIRECT_DOMAINS", "")
        .env("SOJOURN_SESSIONS_PER_USER_MAX", "7")
        .env("SOJOURN_USERS_AUTO_APPROVE", "true")
        .env("SOJOURN_USERS_SIGNUP", "invite")
        .env("SOJOURN_METRICS_LISTEN", "")
        .load();
    let nets: Vec<String> = config
        .web
        .trusted_proxies
        .iter()
        .map(ToString::to_string)
        .collect();
    assert_eq!(nets, ["192.168.1.0/24", "::1/128"]);
    assert!(config.web.redirect_domains.is_empty());
    assert_eq!(
        (config.sessions.per_user_max, config.users.auto_approve),
        (7, true)
    );
    assert_eq!(
        (config.users.signup, config.metrics.listen),
        (SignupPolicy::Invite, None)
    );
}

#[test]
fn secrets_are_read_from_files() {
    let fixture = settings_fixture("");
    let path = fixture.dir.path().join("secrets");
    fs::write(&path, format!("{STRONG_SECRET}\n{OTHER_STRONG_SECRET}\n"))
        .expect("write the secrets");
    let config = fixture
        .env("SOJOURN_SESSIONS_SECRETS_FILE", &path.display().to_string())
        .env("SOJOURN_SECRET", "kV3-9dTq0wZ!e7Xs2Rb5Uy8Io1Pa4Lmn6")
        .load();
    let texts: Vec<&str> = config.sessions.secrets.iter().map(Secret::expose).collect();
    assert_eq!(texts, [STRONG_SECRET, OTHER_STRONG_SECRET]);
    assert!(config.secret.is_some());
    // a byte-order mark is no part of the secret
    let fixture = settings_fixture("");
    let path = fixture.dir.path().join("secrets");
    fs::write(&path, format!("\u{feff}{STRONG_SECRET}\r\n")).expect("write the secrets");
    let fixture = fixture.env("SOJOURN_SESSIONS_SECRETS_FILE", &path.display().to_string());
    let secrets = fixture.load().sessions.secrets;
    assert_eq!(secrets, [Secret::new(STRONG_SECRET)]);
}

#[test]
fn weak_cookie_secrets_verify_with_a_warning() {
    let fixture = |secrets: &str| settings_fixture(&format!("[sessions]\nsecrets = [{secrets}]"));
    let config = fixture(&format!(
        "'{STRONG_SECRET}', 'keyboard cat', 'x9$Lq2!vRt7^mWz4'"
    ))
    .load();
    let texts: Vec<&str> = config.sessions.secrets.iter().map(Secret::expose).collect();
    assert_eq!(texts, [STRONG_SECRET, "keyboard cat", "x9$Lq2!vRt7^mWz4"]);
    let warnings: Vec<String> = config.warnings().iter().map(ToString::to_string).collect();
    let starts = [
        "secret 2 of sessions.secrets is a well-known example",
        "secret 3 of sessions.secrets has only 16 bytes",
    ];
    assert_eq!(warnings.len(), 2, "{warnings:?}");
    assert!(
        warnings
            .iter()
            .zip(starts)
            .all(|(warning, start)| warning.starts_with(start)),
        "{warnings:?}"
    );
    assert!(!warnings.join(" ").contains("keyboard"));
    let strong = fixture(&format!("'{STRONG_SECRET}', '{OTHER_STRONG_SECRET}'")).load();
    assert!(strong.warnings().is_empty());
}

#[test]
fn first_cookie_secret_must_be_strong() {
    let short = format!("'x9$Lq2!vRt7^mWz4', '{STRONG_SECRET}'");
    let empty = format!("'{STRONG_SECRET}', ''");
    for secrets in ["'keyboard cat'", &short, &empty] {
        let error = settings_fixture(&format!("[sessions]\nsecrets = [{secrets}]")).load_error();
        assert!(error.contains("sessions.secrets"), "{secrets}: {error}");
    }
}

#[test]
fn secret_from_two_sources_is_an_error() {
    let fixture = settings_fixture("")
        .env("SOJOURN_SECRET", STRONG_SECRET)
        .env("SOJOURN_SECRET_FILE", "/etc/nowhere/secret");
    insta::assert_snapshot!(fixture.load_error(), @"
    SOJOURN_SECRET and SOJOURN_SECRET_FILE are both set (from the environment)
      hint: unset one of them
    SOJOURN_SECRET_FILE: cannot read /etc/nowhere/secret: No such file or directory (os error 2)
      hint: set the variable to the path of a file that contains the secret, and that this user can read
    ");
}

#[test]
fn unknown_keys_are_reported_with_similar_names() {
    let file = "dta = 'x'\nweb = 3\nlisten = '127.0.0.1:1'\n[session]\nidle = '1h'\n[sessions]\nlifetme = '1h'\n[zq]\n";
    let fixture = settings_fixture(file)
        .env("SOJOURN_SESSION_IDLE", "30m")
        .env("SOJOURN_WEB_LISTEN_FILE", "/x")
        .env("SOJOURN_WEB_XYZZY_PLUGH_FROTZ_GNUSTO_REZROV", "1");
    insta::assert_snapshot!(fixture.load_error(), @"
    unknown setting dta (from sojourn.toml)
      hint: did you mean data? `sojourn config print` shows all settings
    unknown setting listen (from sojourn.toml)
      hint: did you mean web.listen? `sojourn config print` shows all settings
    unknown setting session.idle (from sojourn.toml)
      hint: did you mean sessions.idle? `sojourn config print` shows all settings
    unknown setting sessions.lifetme (from sojourn.toml)
      hint: did you mean sessions.lifetime? `sojourn config print` shows all settings
    web (from sojourn.toml) is a section, not a setting
      hint: write [web], and its settings below it
    unknown setting zq (from sojourn.toml)
      hint: `sojourn config print` shows all settings
    unknown setting SOJOURN_SESSION_IDLE (from the environment)
      hint: did you mean SOJOURN_SESSIONS_IDLE? otherwise unset SOJOURN_SESSION_IDLE
    unknown setting SOJOURN_WEB_LISTEN_FILE (from the environment)
      hint: only secrets can be read from files: set SOJOURN_WEB_LISTEN instead
    unknown setting SOJOURN_WEB_XYZZY_PLUGH_FROTZ_GNUSTO_REZROV (from the environment)
      hint: unset SOJOURN_WEB_XYZZY_PLUGH_FROTZ_GNUSTO_REZROV; `sojourn config print` shows all settings
    ");
}

#[test]
fn only_variables_near_a_setting_are_errors() {
    let with = |name: &str| settings_fixture("").env(&format!("SOJOURN_{name}"), "x");
    let of_apps = "URL TOKEN ISSUER CLIENT_ID CLIENT_SECRET WEBHOOK_SECRET APP APP_URL REDIS_URL";
    for name in of_apps.split(' ') {
        with(name).load();
    }
    let mistyped = "MFA USER_MFA DATA_DIR SECERT PUBLICURL PROVIDER_CORP_ISSUER CONFIG_FILE";
    for name in mistyped.split(' ') {
        assert!(
            with(name).load_error().contains("unknown setting"),
            "{name}"
        );
    }
}

#[test]
fn variables_of_kubernetes_are_ignored() {
    settings_fixture("")
        .env("SOJOURN_SERVICE_HOST", "10.0.0.1")
        .env("SOJOURN_SERVICE_PORT_HTTP", "3000")
        .env("SOJOURN_PORT", "tcp://10.0.0.1:3000")
        .env("SOJOURN_PORT_3000_TCP_ADDR", "10.0.0.1")
        .env("SOJOURN_WEB_PORT_3000_TCP", "tcp://10.0.0.1:3000")
        .env("SOJOURN_LOG", "debug")
        .load();
    assert!(
        settings_fixture("")
            .env("SOJOURN_PORT", "3000")
            .load_error()
            .contains("unknown setting SOJOURN_PORT")
    );
}

#[test]
fn invalid_values_are_reported_with_source_and_hint() {
    let file = r#"
        data = 7
        secret = "hunter2"
        public_url = "id.example.com"
        [web]
        listen = ":3000"
        trusted_proxies = ["0.0.0.0/0"]
        redirect_domains = "app.example.com"
        [cluster]
        max_staleness = "1ms"
        [sessions]
        cookie = "a b"
        domain = "localhost"
        secrets = ["keyboard cat"]
        idle = 3600
        remember = "forever"
        prefix = ""
        per_user_max = "5"
        memory_max = "512MB"
        [users]
        password_min = 4
        auto_approve = "true"
    "#;
    let fixture = settings_fixture(file)
        .env("SOJOURN_USERS_SIGNUP", "opne")
        .env("SOJOURN_METRICS_LISTEN", "3002");
    let error = fixture.load_error();
    assert!(
        !error.contains("hunter2") && !error.contains("keyboard cat"),
        "{error}"
    );
    insta::assert_snapshot!(error, @r#"
    data = 7 (from sojourn.toml) is not a path
      hint: put it in quotes
    secret = (hidden) (from sojourn.toml) is not a secret of at least 32 bytes
      hint: it has only 7 bytes instead of at least 32; generate one with `head -c 33 /dev/urandom | base64`
    public_url = "id.example.com" (from sojourn.toml) is not an origin such as "https://id.example.com" (http or https, no path)
      hint: write "https://id.example.com"
    web.redirect_domains = "app.example.com" (from sojourn.toml) is not a list of hosts such as ["app.example.com", ".example.org"]
      hint: put brackets around it: ["…"]
    web.listen = ":3000" (from sojourn.toml) is not an address with a port, such as "127.0.0.1:3000"
      hint: write "0.0.0.0:3000" to listen on every address
    web.trusted_proxies = ["0.0.0.0/0"] (from sojourn.toml) is not a list of networks such as ["10.0.0.0/8", "fd00::/8"]
      hint: "0.0.0.0/0" trusts every client, which could then forge its address; write the proxy's network
    cluster.max_staleness = "1ms" (from sojourn.toml) is not a duration from "100ms" to "1m"
      hint: the default is "1s"
    sessions.cookie = "a b" (from sojourn.toml) is not "auto" or a cookie name (letters, digits, "-", "_", ".")
      hint: the default is "auto"
    sessions.domain = "localhost" (from sojourn.toml) is not a domain such as "example.com", or "" for none
      hint: browsers reject domain cookies for a name without a dot
    sessions.secrets = (hidden) (from sojourn.toml) is not a list of secrets, the first of at least 32 bytes
      hint: the first one signs cookies and is a well-known example, or repeats itself; put a new one before it (`head -c 33 /dev/urandom | base64`), here and in your apps (Express: `secret: [new, old]`); existing cookies stay valid
    sessions.idle = 3600 (from sojourn.toml) is not a duration from "1s" to "400d"
      hint: add a unit: "3600s"
    sessions.remember = "forever" (from sojourn.toml) is not a duration from "1s" to "400d"
      hint: the default is "30d"
    sessions.prefix = "" (from sojourn.toml) is not 1 to 64 printable ASCII characters
      hint: the default is "sess:"
    sessions.per_user_max = "5" (from sojourn.toml) is not a whole number from 1 to 10000
      hint: write it without quotes: 5
    sessions.memory_max = "512MB" (from sojourn.toml) is not a size from 1MiB to 1TiB, such as "512MiB"
      hint: write "512MiB"
    users.signup = "opne" (from SOJOURN_USERS_SIGNUP) is not one of "open", "invite", "closed"
      hint: did you mean "open"?
    users.password_min = 4 (from sojourn.toml) is not a whole number from 8 to 64
      hint: the default is 8
    users.auto_approve = "true" (from sojourn.toml) is not true or false
      hint: write it without quotes: true
    metrics.listen = "3002" (from SOJOURN_METRICS_LISTEN) is not an address with a port, such as "127.0.0.1:3002", or "" for off
      hint: write "127.0.0.1:3002"
    "#);
}

#[test]
fn trusted_proxies_never_include_all_addresses() {
    for networks in ["0.0.0.0/0", "::/0", "10.0.0.0/8,::/0", "1.2.3.4/0"] {
        let error = settings_fixture("")
            .env("SOJOURN_WEB_TRUSTED_PROXIES", networks)
            .load_error();
        assert!(error.contains("trusts every client"), "{error}");
    }
}

#[test]
fn open_ports_without_tls_cause_a_warning() {
    let warnings = |toml: &str| {
        settings_fixture(toml)
            .load()
            .warnings()
            .iter()
            .map(ToString::to_string)
            .collect::<Vec<_>>()
    };
    let open = "[web]\nlisten = \"0.0.0.0:3000\"\n[redis]\nlisten = \"[::]:6379\"\npassword = \"long enough a password\"";
    insta::assert_snapshot!(warnings(open).join("\n"), @r#"
    web.listen = "0.0.0.0:3000" is open to other machines without TLS
      hint: set web.acme, or web.tls_cert and web.tls_key; behind a proxy with TLS, set public_url to its https URL and add the proxy to web.trusted_proxies
    redis.listen = "[::]:6379" is open to other machines without TLS
      hint: set redis.tls_cert and redis.tls_key, or listen on 127.0.0.1
    "#);
    let https = "public_url = \"https://id.example.com\"\n[web]\nlisten = \"10.0.0.7:3000\"\n";
    assert_eq!(
        warnings(https).len(),
        1,
        "neither the node nor a proxy uses TLS"
    );
    for safe in [
        String::new(),
        "[web]\nlisten = \"[::1]:3000\"\n[redis]\nlisten = \"127.0.0.2:6379\"".to_owned(),
        format!("{https}trusted_proxies = [\"10.0.0.1\"]"),
        format!("{https}tls_cert = \"c.pem\"\ntls_key = \"k.pem\""),
    ] {
        assert_eq!(warnings(&safe), [""; 0], "{safe}");
    }
}

#[test]
fn contradicting_settings_are_an_error() {
    let errors = [
        "sessions.idle = '48h'",
        "sessions.lifetime = '90d'",
        "sessions.cookie = '__Host-sid'",
        "public_url = 'https://id.example.com'\nsessions = { cookie = '__Host-sid', domain = 'example.com' }",
        "public_url = 'https://id.notexample.com'\nsessions.domain = 'example.com'",
        "web.tls_key = 'k.pem'",
        "public_url = 'http://id.example.com'\nweb = { tls_key = 'k.pem', tls_cert = 'c.pem' }",
        "metrics.listen = '127.0.0.1:3000'",
        "cluster.listen = '127.0.0.1:3000'",
        "cluster.listen = '0.0.0.0:3001'",
        "data = ''",
        &format!("secret = '{STRONG_SECRET}'\nsessions.secrets = ['{STRONG_SECRET}']"),
    ]
    .map(|toml| settings_fixture(toml).load_error());
    insta::assert_snapshot!(errors.join("\n"), @r#"
    sessions.idle = "2d" is longer than sessions.lifetime = "1d"
      hint: lower sessions.idle, or raise sessions.lifetime to at least "2d"
    sessions.lifetime = "90d" is longer than sessions.remember = "30d"
      hint: lower sessions.lifetime, or raise sessions.remember to at least "90d"
    sessions.cookie = "__Host-sid" needs https, but public_url = "http://localhost:3000" is http
      hint: browsers would reject the cookie: use "auto", or an https public_url
    sessions.cookie = "__Host-sid" is only for one host, but sessions.domain = "example.com" is set
      hint: browsers would reject the cookie: use "auto", or leave sessions.domain empty
    sessions.domain = "example.com" does not contain the host of public_url = "https://id.notexample.com"
      hint: browsers would reject the cookie: "id.notexample.com" must be that domain or end in ".example.com"
    web.tls_key (from sojourn.toml) is set, but web.tls_cert is not
      hint: TLS needs both files
    public_url = "http://id.example.com" is http, but web.tls_cert enables https
      hint: change public_url to https
    metrics.listen and web.listen are both "127.0.0.1:3000"
      hint: choose another address for metrics.listen, or "" for off
    cluster.listen and web.listen are both "127.0.0.1:3000"
      hint: choose another address for cluster.listen, or "" for off
    cluster.listen = "0.0.0.0:3001" is a wildcard address, but cluster.advertise is empty
      hint: set the address at which other nodes reach this one: cluster.advertise = "HOST:PORT"
    data is empty
      hint: set the data directory: data = "data/node"
    sessions.secrets contains the secret of the cluster
      hint: apps may know cookie secrets, but must not be able to join the cluster: use different secrets
    "#);
}

#[test]
fn sentinel_needs_an_address_that_it_can_name() {
    let with_sentinel =
        |more: &str| settings_fixture(&format!("redis.sentinel_listen = '0.0.0.0:26379'\n{more}"));
    for (more, problem) in [
        ("", "redis.listen is not an address with a port"),
        ("redis.listen = '/run/r.sock'", "is not an address with"),
        ("redis.listen = '0.0.0.0:6379'", "redis.advertise = "),
        ("redis.listen = '0.0.0.0:26379'", "are both"),
    ] {
        let error = with_sentinel(more).load_error();
        assert!(error.contains(problem), "{error}");
    }
    for (more, host) in [
        ("cluster.listen = '10.0.0.7:3001'", "10.0.0.7"),
        ("cluster.advertise = 'one.internal:3001'", "one.internal"),
        ("redis.advertise = '[fd00::7]:1'", "fd00::7"),
    ] {
        let fixture = with_sentinel(&format!("redis.listen = '0.0.0.0:6379'\n{more}"));
        let config = Config::load(&fixture.sources).unwrap();
        let wildcard = "0.0.0.0:6379".parse().unwrap();
        assert_eq!(config.host_for_apps(wildcard).as_deref(), Some(host));
    }
}

#[test]
fn given_settings_file_must_exist_and_be_toml() {
    let mut missing = settings_fixture("");
    missing.sources.file = SettingsFile::Required(missing.dir.path().join("other.toml"));
    insta::assert_snapshot!(missing.load_error(), @"
    cannot read other.toml: No such file or directory (os error 2)
      hint: check the path of the settings file: --config FILE
    ");
    insta::assert_snapshot!(settings_fixture("[sessions]\nidle = 30m").load_error(), @r#"
    sojourn.toml is not valid TOML: line 2 in [sessions]: string values must be quoted, expected literal string
      hint: write text in quotes: idle = "30m"
    "#);
    insta::assert_snapshot!(settings_fixture("[sessions]\nidle = '1h'\nidle = '2h'").load_error(), @"
    sojourn.toml is not valid TOML: line 3 in [sessions]: duplicate key `idle`
      hint: this setting is there twice: remove one of them
    ");
    insta::assert_snapshot!(settings_fixture("[web]\n[sessions]\n[web]").load_error(), @"
    sojourn.toml is not valid TOML: line 3: duplicate key `web`
      hint: this section is there twice: write all its settings below one of them
    ");
    let error = settings_fixture("[[access]]\nhost = '''a").load_error();
    assert!(
        error.contains("line 2 in [access]: ") && error.contains("expected `'`"),
        "{error}"
    );
}

#[test]
fn syntax_error_shows_no_secret() {
    for secret in ["hunter2hunter2", "31415926535897932384626"] {
        for file in [
            format!("password = {secret}"),
            format!("password = '{secret}"),
            format!("password = [{secret}]"),
            format!("password = 'x' {secret}"),
            format!("{secret}=="),
            format!("{secret} = 1\n{secret} = 2"),
            format!("password = '''\n[{secret}]\n''' x"),
        ] {
            let error = settings_fixture(&format!("[redis]\n{file}")).load_error();
            assert!(error.contains("is not valid TOML: line"), "{error}");
            assert!(!error.contains(&secret[..7]), "{error}");
        }
    }
}

#[test]
fn deeply_nested_settings_file_is_refused() {
    for levels in [10, 70] {
        let table = format!("{{ b = 1, {}a = ", "a.".repeat(levels));
        let nested = format!("{}1{}", table.repeat(levels), "}".repeat(levels));
        for before in ["1 # it's", "''", r"'\'", r#""\"""#, r#""""a"b"""""#] {
            let error = settings_fixture(&format!("x = {before}\ny = {nested}")).load_error();
            assert!(
                error.contains("nested too deeply: line 2"),
                "{before}: {error}"
            );
        }
    }
}

#[test]
fn strings_and_comments_are_not_nesting() {
    let secret = format!("{STRONG_SECRET}{}", "[{.".repeat(40));
    for quote in ["'", "\"", "'''", "\"\"\""] {
        let toml = format!("# {secret}\nsessions.secrets = [{quote}{secret}{quote}]");
        let config = settings_fixture(&toml).load();
        assert_eq!(config.sessions.secrets[0].expose(), secret);
    }
}

#[test]
fn cookie_name_depends_on_scheme_and_domain() {
    let name = |toml: &str| settings_fixture(toml).load().cookie_name().to_owned();
    assert_eq!(name(""), "sojourn");
    assert_eq!(
        name("public_url = \"https://id.example.com\""),
        "__Host-sojourn"
    );
    let domain = "[sessions]\ndomain = \".Example.com\"";
    assert_eq!(
        name(&format!(
            "public_url = \"https://id.example.com\"\n{domain}"
        )),
        "__Secure-sojourn"
    );
    assert_eq!(
        name(&format!("public_url = \"http://id.example.com\"\n{domain}")),
        "sojourn"
    );
    assert_eq!(name("[sessions]\ncookie = \"connect.sid\""), "connect.sid");
}

#[test]
fn unset_public_url_follows_the_listen_address() {
    let url = |toml: &str| settings_fixture(toml).load().public_url.to_string();
    assert_eq!(url("web.listen = '192.168.1.5:80'"), "http://192.168.1.5");
    let tls = "web.tls_cert = 'c.pem'\nweb.tls_key = 'k.pem'\nweb.listen = ";
    assert!(
        url(&format!("{tls}'127.0.0.1:0'")).starts_with("https:"),
        "before the port is known"
    );
    assert_eq!(
        url(&format!("{tls}'0.0.0.0:8443'")),
        "https://localhost:8443"
    );
    for (set, port) in [("", 4711), ("public_url = 'http://localhost:3000'\n", 3000)] {
        let mut config = settings_fixture(&format!("{set}web.listen = '127.0.0.1:0'")).load();
        config.derive_public_url("127.0.0.1:4711".parse().expect("parse the address"));
        assert_eq!(
            config.public_url.to_string(),
            format!("http://localhost:{port}")
        );
    }
}

#[test]
fn printed_settings_load_to_the_same_values() {
    let changed = settings_fixture(
        "public_url = \"https://id.example.com\"\n[users]\nsignup = \"closed\"\npassword_min = 15",
    )
    .env("SOJOURN_WEB_TRUSTED_PROXIES", "10.0.0.0/8,fd00::/8")
    .env("SOJOURN_SESSIONS_PREFIX", "a\"b\\c:");
    let derived = settings_fixture("[web]\nlisten = \"127.0.0.1:4000\"");
    for original in [changed, derived] {
        let printed = original.print();
        let copy = settings_fixture(&printed);
        assert_eq!(copy.print(), printed);
        assert_eq!(
            format!("{:?}", copy.load()),
            format!("{:?}", original.load())
        );
    }
}

#[test]
fn secrets_are_never_printed() {
    let fixture = settings_fixture("")
        .env("SOJOURN_SECRET", STRONG_SECRET)
        .env("SOJOURN_SESSIONS_SECRETS", OTHER_STRONG_SECRET);
    let settings = Settings::merge(&fixture.sources).expect("merge the settings");
    let rows = serde_json::to_string(&settings.to_rows().expect("print the settings"))
        .expect("encode the rows");
    let toml = settings.to_toml().expect("print the settings");
    let debug = format!("{:?}", settings.validate().expect("check the settings"));
    for output in [&rows, &toml, &debug] {
        assert!(
            !output.contains(STRONG_SECRET) && !output.contains(OTHER_STRONG_SECRET),
            "{output}"
        );
    }
    assert!(
        toml.contains("# secret is set by SOJOURN_SECRET, and hidden"),
        "{toml}"
    );
}

#[test]
fn every_setting_of_the_schema_is_read() {
    let source = concat!(
        include_str!("load/assemble.rs"),
        include_str!("sections/acme.rs"),
        include_str!("sections/activity.rs"),
        include_str!("sections/alerts.rs"),
        include_str!("parse/outbound_proxy.rs"),
        include_str!("sections/proxy.rs"),
        include_str!("sections/languages.rs")
    );
    for setting in Setting::all().filter(|it| !it.kind().is_collection()) {
        assert!(
            source.contains(&format!("Setting::{setting:?}")),
            "{setting} is never read"
        );
    }
}
