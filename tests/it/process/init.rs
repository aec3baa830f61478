//! Init: the file that `sojourn init` writes, and where. No node starts with it here, because it
//! names a public certificate authority; `one_server` runs it against Pebble.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::PathBuf;
use std::process::Command;

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::harness::program::CommandOutput;

const INIT: &str = "init --url https://id.example.com --email ops@example.com --accept-terms";
const INSTALLED: &str = "etc/sojourn/sojourn.toml";

/// A directory that is both the root of a machine and the working directory.
struct Machine(TempDir);

impl Machine {
    fn new() -> Self {
        Self(tempfile::tempdir().expect("create a directory"))
    }

    fn with_package() -> Self {
        let machine = Self::new();
        machine.write(INSTALLED, "# an example\n");
        machine.write("usr/share/sojourn/sojourn.toml", "# an example\n");
        let group = rustix::process::getegid().as_raw();
        machine.write("etc/group", &format!("root:x:0:\nsojourn:x:{group}:\n"));
        fs::create_dir_all(machine.path("var/lib/sojourn")).expect("create the data directory");
        machine
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.path(name);
        fs::create_dir_all(path.parent().expect("find the folder")).expect("create the folder");
        fs::write(path, text).expect("write the file");
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).expect("read the file")
    }

    fn run(&self, command: &str) -> CommandOutput {
        self.run_with(command, &[])
    }

    fn run_with(&self, command: &str, variables: &[(&str, &str)]) -> CommandOutput {
        let output = Command::new(env!("CARGO_BIN_EXE_sojourn"))
            .args(command.split(' '))
            .env_clear()
            .envs(variables.iter().copied())
            .env("TEST_SYSTEM_ROOT", self.0.path())
            .current_dir(self.0.path())
            .output()
            .expect("run the program");
        CommandOutput {
            status: output.status.code().unwrap_or(-1),
            out: String::from_utf8_lossy(&output.stdout).into_owned(),
            err: String::from_utf8_lossy(&output.stderr).into_owned(),
        }
    }

    fn done(&self, command: &str) -> String {
        let output = self.run(command);
        assert_eq!(output.status, 0, "{command}: {}", output.err);
        output.out
    }

    /// A setting as a command with these flags reads it.
    fn value(&self, flags: &str, key: &str) -> Value {
        let rows = self.done(&format!("config print --json{flags}"));
        let rows: Vec<Value> = serde_json::from_str(&rows).expect("parse the settings");
        let row = rows.iter().find(|row| row["key"] == key);
        row.expect("find the setting")["value"].clone()
    }
}

#[test]
fn written_file_is_short_and_valid() {
    let machine = Machine::new();
    let said = machine.done(INIT);
    assert!(said.starts_with("wrote sojourn.toml\n"), "{said}");
    assert!(said.contains("DNS records of id.example.com"), "{said}");
    assert!(machine.read("sojourn.toml").lines().count() < 30);
    let checked = machine.done("config check");
    assert!(!checked.contains("warning"), "{checked}");
    for (key, value) in [
        ("public_url", json!("https://id.example.com")),
        ("web.listen", json!("0.0.0.0:443")),
        ("web.redirect_listen", json!("0.0.0.0:80")),
        ("web.acme", json!(true)),
        ("acme.email", json!("ops@example.com")),
        ("proxy.networks", json!(["127.0.0.1", "::1"])),
        ("backup.folder", json!("backups")),
    ] {
        assert_eq!(machine.value("", key), value, "{key}");
    }
}

#[test]
fn flags_choose_file_data_and_port() {
    let machine = Machine::with_package();
    let said = machine.done(
        r#"init --url https://id.example.com:8443 --accept-terms --config a/b.toml --data a"\b"#,
    );
    assert!(said.contains("`sojourn serve --config a/b.toml`"), "{said}");
    assert!(said.contains("forward port 443 to 8443"), "{said}");
    assert_eq!(machine.value(" --config a/b.toml", "data"), r#"a"\b"#);
    assert_eq!(machine.read(INSTALLED), "# an example\n");
}

#[test]
fn private_name_works_with_own_ca() {
    let machine = Machine::new();
    let root = rcgen::generate_simple_self_signed(["ca.home.arpa".to_owned()]);
    machine.write("root.pem", &root.expect("create a certificate").cert.pem());
    let said = machine.done(
        "init --url https://id.home.arpa --accept-terms --acme-directory https://localhost/dir \
         --ca-file root.pem --dns-command dns-01 --wildcard home.arpa",
    );
    assert!(said.contains("to your users only"), "{said}");
    for (key, value) in [
        ("acme.directory", json!("https://localhost/dir")),
        ("acme.wildcard", json!("home.arpa")),
        ("acme.dns_command", json!(machine.path("dns-01"))),
        ("outbound.ca_file", json!(machine.path("root.pem"))),
    ] {
        assert_eq!(machine.value("", key), value, "{key}");
    }
}

#[test]
fn private_name_works_with_ca_in_environment() {
    let output = Machine::new().run_with(
        "init --url https://id.home.arpa --accept-terms",
        &[("SOJOURN_ACME_DIRECTORY", "https://localhost/dir")],
    );
    assert_eq!(output.status, 0, "{}", output.err);
}

#[test]
fn package_gets_a_file_for_its_unit() {
    let machine = Machine::with_package();
    let said = machine.done(INIT);
    assert!(said.contains("`systemctl restart sojourn`"), "{said}");
    assert_eq!(
        machine.read(&format!("{INSTALLED}.example")),
        "# an example\n"
    );
    assert!(!machine.path("sojourn.toml").exists());
    let backups = machine.path("var/lib/sojourn-backups");
    assert_eq!(machine.value("", "backup.folder"), json!(backups));
    let file = fs::metadata(machine.path(INSTALLED)).expect("find the file");
    assert_eq!(file.mode() & 0o777, 0o640);
}

#[test]
fn no_file_is_ever_overwritten() {
    let kept_example = format!("{INSTALLED}.example");
    for (machine, file) in [
        (Machine::new(), "sojourn.toml"),
        (Machine::with_package(), INSTALLED),
        (Machine::with_package(), &kept_example),
    ] {
        machine.write(file, "# mine\n");
        let refused = machine.run(INIT);
        assert_eq!(refused.status, 1, "{file}");
        assert!(refused.err.contains("never overwritten"), "{}", refused.err);
        assert_eq!(machine.read(file), "# mine\n");
    }
}

#[test]
fn wrong_flags_write_nothing() {
    let machine = Machine::new();
    for (from, to, expected) in [
        (" --accept-terms", "", "add --accept-terms"),
        ("https://", "", "write \"https://id.example.com\""),
        ("https:", "http:", "cannot get a certificate"),
        ("id.example.com", "localhost", "cannot get a certificate"),
        ("id.example.com", "10.0.0.7", "cannot get a certificate"),
        ("id.example.com", "id.example.com/a", "remove the path"),
        ("example.com --e", "home.arpa --e", "--acme-directory"),
        ("id.example.com", "server", "no public certificate"),
        ("-terms", "-terms --wildcard example.com", "--dns-command"),
        ("ops@", "\"\nops@", "is not an email address"),
    ] {
        let refused = machine.run(&INIT.replace(from, to));
        assert_eq!(refused.status, 2, "{to}");
        assert!(refused.err.contains(expected), "{to}: {}", refused.err);
        assert!(!machine.path("sojourn.toml").exists());
    }
}
