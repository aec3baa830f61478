//! Secret files: secrets and keys as editors and operators really save them, and what the program
//! says about them.
//!
//! Each test starts the real program. A secret is recognizable in any output by six of its
//! characters.

use std::ffi::OsString;
use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::os::unix::ffi::OsStringExt as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use rcgen::{CertificateParams, KeyPair, date_time_ymd};

use crate::harness::program::{NodeProcess, NodeSetup};

/// Strong enough for each setting, and possible as a name in TOML.
const SECRET: &str = "x9Lq2vRt7mWz4kJ8nB5pD1fG6yTz0pQy8Wc3Lm5Rk";
const NUMBER: &str = "918273645546372819";

/// A provider that lacks only its secret.
const PROVIDER: &str =
    "[providers.corp]\nissuer = \"https://id.example.com\"\nclient_id = \"sojourn\"\n";
const PROVIDER_SECRET: &str = "providers.corp.client_secret";

/// The output of a command with these variables.
fn run(setup: &NodeSetup, args: &[&str], variables: &[(&str, OsString)]) -> String {
    let output = setup
        .command(args)
        .envs(variables.iter().cloned())
        .output()
        .expect("run the binary");
    String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
}

/// Fails if a text contains a part of a secret: as it is, as a list of bytes, or in base64.
fn assert_hidden(output: &str, context: &str) {
    let numbers = output
        .split(|c: char| !c.is_ascii_digit())
        .filter_map(|number| number.parse::<u8>().ok());
    let bytes = String::from_utf8_lossy(&numbers.collect::<Vec<u8>>()).into_owned();
    let encoded = BASE64.encode(SECRET);
    for secret in [SECRET, NUMBER, &encoded] {
        for part in (0..=secret.len() - 6).map(|at| &secret[at..at + 6]) {
            assert!(
                !output.contains(part) && !bytes.contains(part),
                "{context}: found {part} in {output}"
            );
        }
    }
}

/// The variable of a setting.
fn variable(key: &str) -> String {
    format!("SOJOURN_{}", key.replace('.', "_").to_uppercase())
}

/// The settings that are secret: the program reads only them from files that a variable names.
fn secret_settings(setup: &NodeSetup) -> Vec<String> {
    let rows = setup.json(&["config", "print"]);
    let keys = rows
        .as_array()
        .expect("read the settings")
        .iter()
        .filter_map(|row| row["key"].as_str());
    let is_secret = |key: &&str| {
        let name = variable(key) + "_FILE";
        !run(
            setup,
            &["config", "check"],
            &[(&name, "/etc/none/secret".into())],
        )
        .contains("unknown setting")
    };
    let mut secrets: Vec<String> = keys.filter(is_secret).map(str::to_owned).collect();
    assert!(
        secrets.iter().any(|key| key == "redis.password") && secrets.len() < 20,
        "{secrets:?}"
    );
    secrets.push(PROVIDER_SECRET.to_owned());
    secrets
}

/// A valid value of a secret setting that contains `secret`.
fn value_with(key: &str, secret: &str) -> String {
    if key == "mail.smtp" {
        format!("smtps://id:{secret}@mail.example.com")
    } else {
        secret.to_owned()
    }
}

/// Lines of a settings file in which a secret is damaged, or stands where it does not belong.
fn damaged_lines(name: &str, value: &str) -> Vec<String> {
    let (start, end) = value.split_at(value.len() / 2);
    let short = &value[..value.len().min(12)];
    vec![
        format!("{name} = \"{value}\""),
        format!("{name} = {value}"),
        format!("{name} = \"{value}"),
        format!("{name} = {value}\""),
        format!("{name} = '{value}\""),
        format!("{name} = “{value}”"),
        format!("{name}: {value}"),
        format!("{name} {value}"),
        format!("{name} = \"{start}\n{end}\""),
        format!("{name} = \"{start}\n{end} = \"x\""),
        format!("{name} = \"{start}\" {end}"),
        format!("{name} = \"{start}\\{end}\""),
        format!("{name} = \"{start}\\u{end}\""),
        format!("{name} = [\"{value}\", {NUMBER}]"),
        format!("{name} = [\"{short}\"]"),
        format!("{name} = [{value}]"),
        format!("{name} = {{ {value} = 1 }}"),
        format!("{name} = {{ {SECRET} = \"{value}\" }}"),
        format!("{name}.{SECRET} = 1"),
        format!("{name} = {NUMBER}"),
        format!("{name} = {NUMBER}.5"),
        format!("{name} = \"{short}\""),
        format!("{name}s_old = \"{value}\""),
        format!("{SECRET} = 1"),
        format!("{SECRET} = 1\n{SECRET} = 2"),
        format!("[{SECRET}]\nx = 1"),
        format!("[{SECRET}]\n[{SECRET}]"),
        format!("{name} = \"{value}\"\n{name} = \"{value}\""),
        value.to_owned(),
    ]
}

#[test]
#[ignore = "is slow (tests/all)"]
fn settings_errors_quote_no_part_of_a_secret() {
    let setup = NodeSetup::new();
    for key in secret_settings(&setup) {
        let (section, name) = key.rsplit_once('.').unwrap_or(("", &key));
        let section = match section {
            "" => String::new(),
            "providers.corp" => PROVIDER.to_owned(),
            section => format!("[{section}]\n"),
        };
        for line in damaged_lines(name, &value_with(&key, SECRET)) {
            fs::write(setup.file("sojourn.toml"), format!("{section}{line}\n"))
                .expect("write the settings");
            for command in [&["config", "check"][..], &["config", "print"]] {
                assert_hidden(&run(&setup, command, &[]), &line);
            }
        }
        fs::write(setup.file("sojourn.toml"), PROVIDER).expect("write the settings");
        let short = value_with(&key, &SECRET[..12]);
        let value = value_with(&key, SECRET);
        let not_text = OsString::from_vec([value.as_bytes(), b"\xff"].concat());
        let name = variable(&key);
        for text in [
            OsString::from(&value),
            short.clone().into(),
            not_text.clone(),
            NUMBER.into(),
            SECRET.into(),
        ] {
            assert_hidden(
                &run(&setup, &["config", "print", "--json"], &[(&name, text)]),
                &name,
            );
        }
        let name = name + "_FILE";
        let file = setup.file("secret");
        for content in [
            short.into_bytes(),
            not_text.into_vec(),
            format!("{value}\n{value}").into_bytes(),
        ] {
            fs::write(&file, content).expect("write the secret");
            assert_hidden(
                &run(
                    &setup,
                    &["config", "print", "--json"],
                    &[(&name, file.clone().into())],
                ),
                &name,
            );
        }
        // the secret itself instead of the path of its file
        assert_hidden(
            &run(&setup, &["config", "check"], &[(&name, value.into())]),
            &name,
        );
    }
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn empty_secret_files_are_refused() {
    let setup = NodeSetup::new();
    let file = setup.file("secret");
    let keys = secret_settings(&setup);
    fs::write(setup.file("sojourn.toml"), PROVIDER).expect("write the settings");
    for key in keys {
        let name = variable(&key) + "_FILE";
        for content in [
            &b""[..],
            b"\n",
            b" \r\n",
            b"\xef\xbb\xbf",
            b"\xff\xfe\r\0\n\0",
        ] {
            fs::write(&file, content).expect("write the secret");
            let output = run(
                &setup,
                &["config", "check"],
                &[(&name, file.clone().into())],
            );
            assert!(
                output.contains(&name) && output.contains("it is empty"),
                "{key} {content:?}: {output}"
            );
        }
        // Compose sets a variable without a value to nothing: as before, this is no secret
        let output = run(
            &setup,
            &["config", "check"],
            &[(&variable(&key), "".into())],
        );
        assert!(
            key == PROVIDER_SECRET || !output.contains(&variable(&key)),
            "{key}: {output}"
        );
    }
}

/// This text as editors and shells save it.
fn encodings(text: &str) -> [Vec<u8>; 5] {
    let windows = text.replace('\n', "\r\n");
    let utf16 = |unit: fn(u16) -> [u8; 2]| {
        format!("\u{feff}{windows}")
            .encode_utf16()
            .flat_map(unit)
            .collect()
    };
    [
        text.into(),
        windows.clone().into(),
        format!("\u{feff}{windows}").into(),
        utf16(u16::to_le_bytes),
        utf16(u16::to_be_bytes),
    ]
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn all_encodings_of_common_editors_are_read() {
    let setup = NodeSetup::new().with("SOJOURN_REDIS_LISTEN", "127.0.0.1:0");
    let password = setup.file("password");
    let settings = setup.file("sojourn.toml");
    let setup = setup.with(
        "SOJOURN_REDIS_PASSWORD_FILE",
        &password.display().to_string(),
    );
    let passwords = encodings(" a password with blanks \n");
    for (password_text, settings_text) in passwords
        .into_iter()
        .zip(encodings("[sessions]\nidle = \"7m\"\n"))
    {
        fs::write(&password, password_text).expect("write the password");
        fs::write(&settings, settings_text).expect("write the settings");
        assert!(setup.done(&["config", "print"]).contains("idle = \"7m\""));
        let node = setup.start();
        assert_eq!(authenticate(&node, " a password with blanks "), "+OK\r\n");
        node.stop();
    }
    let node = setup.start();
    for (at, input) in encodings("correct horse battery\n").iter().enumerate() {
        let email = format!("ada{at}@example.com");
        let added = setup.run_with(&["user", "add", &email, "--password-stdin"], input);
        assert_eq!(added.status, 0, "{}", added.err);
    }
    node.stop();
}

#[test]
fn existing_secret_with_byte_order_mark_stays_valid() {
    let setup = NodeSetup::new();
    let file = setup.file("secret");
    let setup = setup.with("SOJOURN_SECRET_FILE", &file.display().to_string());
    // as a node stores the secret for which the mark is a part of it
    fs::create_dir(setup.data()).expect("create the data directory");
    for path in [&file, &setup.data().join("secret")] {
        fs::write(path, format!("\u{feff}{SECRET}\n")).expect("write the secret");
    }
    setup.start().stop();
    setup.start().stop();
    fs::write(&file, SECRET.to_lowercase()).expect("write another secret");
    assert!(
        setup
            .refused()
            .log
            .contains("contains another secret than the settings")
    );
}

/// The address that a node has logged for a port.
fn logged_address(node: &NodeProcess, message: &str) -> String {
    let log = node.log();
    let line = log
        .lines()
        .find(|line| line.contains(&format!("\"{message}\"")))
        .expect("find the port in the log");
    let line: serde_json::Value = serde_json::from_str(line).expect("parse the line");
    line["address"]
        .as_str()
        .expect("read the address")
        .to_owned()
}

/// Sends a password to the Redis port, and returns the answer.
fn authenticate(node: &NodeProcess, password: &str) -> String {
    let mut redis = TcpStream::connect(logged_address(node, "the Redis port")).expect("connect");
    let request = format!("*2\r\n$4\r\nAUTH\r\n${}\r\n{password}\r\n", password.len());
    redis
        .write_all(request.as_bytes())
        .expect("send the password");
    let mut answer = String::new();
    BufReader::new(redis)
        .read_line(&mut answer)
        .expect("read the answer");
    answer
}

#[tokio::test]
async fn log_contains_no_secret_at_any_level() {
    let setup = NodeSetup::new()
        .with("SOJOURN_LOG", "trace")
        .with("SOJOURN_REDIS_LISTEN", "127.0.0.1:0")
        .with("SOJOURN_REDIS_PASSWORD", SECRET)
        .with(
            "SOJOURN_MAIL_SMTP",
            &format!("smtp://id:{SECRET}@127.0.0.1:1"),
        )
        .with("SOJOURN_MAIL_FROM", "id@example.com");
    let node = setup.start();
    let added = setup.run_with(
        &["user", "add", "ada@example.com", "--password-stdin"],
        SECRET.as_bytes(),
    );
    assert_eq!(added.status, 0, "{}", added.err);
    assert_eq!(authenticate(&node, SECRET), "+OK\r\n");
    assert!(authenticate(&node, &SECRET[1..]).starts_with("-WRONGPASS"));
    let mut ada = node.visitor();
    assert_eq!(ada.sign_in("ada@example.com", SECRET).await.status(), 200);
    assert!(ada.is_signed_in().await);
    assert_eq!(
        setup
            .run(&["user", "link", "ada@example.com", "--mail"])
            .status,
        1,
        "a mail was sent"
    );
    let token = setup.done(&["token", "add", "ada@example.com", "--name", "ci"]);
    let request = node
        .visitor()
        .request(reqwest::Method::GET, "/profile")
        .bearer_auth(token.trim());
    assert_eq!(request.send().await.expect("use the token").status(), 200);
    let log = node.log();
    assert_hidden(&log, "the log");
    let cookies = ada.cookies.iter().map(|(_, value)| value.as_str());
    for secret in cookies.chain([token.trim()]) {
        // a cookie consists of the session id and its signature
        for part in secret.split(['.', '%', '_']).filter(|part| part.len() > 8) {
            assert!(!log.contains(&part[2..]), "the log contains {part}");
        }
    }
    node.stop();
}

/// A Redis server that knows no command, and repeats what it received.
fn start_repeating_server() -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").expect("bind an address");
    let port = listener.local_addr().expect("read the address").port();
    std::thread::spawn(move || {
        for stream in listener.incoming().map_while(Result::ok) {
            let mut lines = BufReader::new(&stream).lines().map_while(Result::ok);
            while let Some(count) = lines
                .next()
                .and_then(|line| line.strip_prefix('*')?.parse::<usize>().ok())
            {
                let words: Vec<String> = lines.by_ref().take(2 * count).collect();
                let answer = format!(
                    "-ERR unknown command, with args beginning with: '{}'\r\n",
                    words.join("' '")
                );
                // the client may be gone
                let _ = (&stream).write_all(answer.as_bytes());
            }
        }
    });
    port
}

#[test]
fn commands_quote_no_part_of_a_secret() {
    let setup = NodeSetup::new();
    let port = start_repeating_server();
    let token = format!("sojourn-join-{SECRET}");
    let urls = [
        format!("redis://:{SECRET}@127.0.0.1:{port}"),
        format!("redis://:{SECRET}@127.0.0.1:1"),
        format!("redis://{SECRET}@"),
        format!("redis://:{SECRET}?protocol={SECRET}@127.0.0.1"),
        format!("redis:/{SECRET}@127.0.0.1"),
        format!("{SECRET}@127.0.0.1"),
        format!("redis://127.0.0.1/{SECRET}"),
    ];
    for url in &urls {
        assert_hidden(&run(&setup, &["import", url], &[]), url);
    }
    let flag = format!("--password-stdin={SECRET}");
    let password = format!("--password={SECRET}");
    for args in [
        &["serve", "--join", &token][..],
        &["serve", "--join-file", &token],
        &["--join", &token, "user", "list"],
        &["user", "list", "--join", &token],
        &["user", "set-password", "ada@example.com", SECRET],
        &["user", "set-password", "ada@example.com", &flag],
        &["user", "add", "ada@example.com", "--password", SECRET],
        &["user", "add", "ada@example.com", &password],
        &["import", "redis://127.0.0.1", "--password-stdin", SECRET],
        &["doctor", "https://app.example.com", "--tokn", SECRET],
    ] {
        let output = run(&setup, args, &[]);
        // `serve` logs the reason
        let is_refused = output.contains("error: ") || output.contains(r#""level":"ERROR""#);
        assert!(is_refused, "{args:?}: {output}");
        assert_hidden(&output, &args.join(" "));
    }
    for input in [
        format!("{SECRET}\n{SECRET}\n"),
        SECRET.repeat(100),
        format!("{SECRET}\0"),
    ] {
        let done = setup.run_with(
            &[
                "user",
                "set-password",
                "ada@example.com",
                "--password-stdin",
            ],
            input.as_bytes(),
        );
        assert_eq!(done.status, 2, "{}", done.err);
        assert_hidden(&(done.out + &done.err), "--password-stdin");
    }
    let node = setup.start();
    let file = setup.file("accounts").display().to_string();
    for accounts in [
        format!("$2y$12${SECRET},ada@example.com\n"),
        format!("$2y$12${SECRET},ada@example.com\nx,bob@example.com\n"),
        format!("email,password_hash\nada@example.com,$2y$12${SECRET}\n"),
        format!("email,password_hash\n$2y$12${SECRET},ada@example.com\n"),
        format!("{{\"email\":\"ada@example.com\",\"password_hash\":\"{SECRET}\"}}"),
        format!("{{\"email\":\"ada@example.com\",\"{SECRET}\":1}}"),
        format!("{{\"email\":\"ada@example.com\",\"password_hash\":{SECRET}}}"),
        format!("{{\"email\":\"ada@example.com\",\"created_at\":\"{SECRET}\"}}"),
    ] {
        fs::write(&file, &accounts).expect("write the accounts");
        let done = setup.run(&["user", "import", &file]);
        assert_eq!(done.status, 1, "{accounts}: {}{}", done.out, done.err);
        assert_hidden(&(done.out + &done.err), &accounts);
    }
    assert_hidden(&node.log(), "the log");
    node.stop();
}

#[test]
fn config_check_names_the_cause_in_tls_files() {
    let setup = NodeSetup::new().with("SOJOURN_PUBLIC_URL", "https://id.example.com");
    let cert = setup.file("cert.pem");
    let key = setup.file("key.pem");
    let setup = setup.with("SOJOURN_WEB_TLS_CERT", &cert.display().to_string());
    let setup = setup.with("SOJOURN_WEB_TLS_KEY", &key.display().to_string());
    let pair = KeyPair::generate().expect("create a key");
    let mut params =
        CertificateParams::new(["localhost".to_owned()]).expect("name the certificate");
    (params.not_before, params.not_after) = (date_time_ymd(2020, 1, 1), date_time_ymd(2021, 1, 1));
    let chain = params
        .self_signed(&pair)
        .expect("sign the certificate")
        .pem();
    let private = pair.serialize_pem();
    for (chain, private, status, cause) in [
        (
            chain.clone(),
            private.clone(),
            0,
            "cert.pem\" expired on 2021-01-01",
        ),
        (
            format!("\u{feff}{chain}"),
            private.replace('\n', "\r\n"),
            0,
            "the settings are valid",
        ),
        (
            chain.clone(),
            private.replace('\n', ""),
            1,
            "has lost its line ends",
        ),
        (private.clone(), chain, 1, "swap tls_cert and tls_key"),
    ] {
        fs::write(&cert, chain).expect("write the certificate");
        fs::write(&key, &private).expect("write the key");
        let done = setup.run(&["config", "check"]);
        let output = done.out + &done.err;
        assert!(
            done.status == status && output.contains(cause),
            "{cause}: {output}"
        );
        let secret = pair.serialize_der();
        let bytes = format!("{:?}", &secret[40..46]);
        assert!(
            !output.contains(&BASE64.encode(&secret[39..48]))
                && !output.contains(bytes.trim_matches(['[', ']']))
        );
    }
}
