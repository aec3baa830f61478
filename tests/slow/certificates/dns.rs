//! DNS-01 and wildcards: commands that work, fail and hang, and the manual's script with Knot DNS.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

use sojourn_control::protocol::CertificateHealth;

use super::cluster::{plain_setup, with_acme};
use super::relay::{FINALIZE, Fault, NEW_ORDER, Relay};
use super::{ID, Site, WIKI, renew_until_challenged, served, settled, start_server};
use crate::fixtures::incidents::REPORT_UNLISTED;
use crate::harness::{Pebble, eventually, free_address};
use crate::kit::cluster::{leads, together};
use crate::kit::process::Process;
use crate::kit::wait::until;

const MANUAL: &str = include_str!("../../../docs/operate/private-networks.md");
const WILDCARD: &str = "*.example.test";
const RECORD: &str = "_acme-challenge.example.test.";
/// `free_address` occupies the UDP port on 127.0.0.1.
const KNOT_HOST: &str = "127.0.0.2";
const SECRET: &str = "b25seSBmb3IgdGhlIHRlc3RzIG9mIFNvam91cm4hISE=";

fn write_program(dir: &Path, text: &str) -> String {
    let path = dir.join("dns-01");
    fs::write(&path, text).expect("write the script");
    fs::set_permissions(&path, Permissions::from_mode(0o700)).expect("make it executable");
    path.display().to_string()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Pebble (tests/all)"]
async fn wildcard_takes_over_once_its_command_works() {
    let mut site = Site::start().await;
    let own = site.served(ID).await;
    site.node
        .done(&["settings", "set", "acme.wildcard=example.test"])
        .await;
    let error = site.settled(WILDCARD).await.last_error;
    assert!(error.is_some_and(|it| it.contains("the leader has none")));

    let dir = tempfile::tempdir().expect("create a directory");
    let program = write_program(dir.path(), "#!/bin/sh\n. \"$0.$1\"\n");
    let define = |action: &str, script: &str| {
        fs::write(format!("{program}.{action}"), script).expect("write the script");
    };
    define("cleanup", "exit 1");
    site.node.set("acme.dns_command", &program);
    site.node.set("acme.dns_wait", "0s");
    for (script, timeout, cause) in [
        ("sleep 600", "1s", "took longer than 1 s"),
        (
            "echo DENIED; exit 2",
            "1m",
            "failed (exit status: 2): DENIED",
        ),
        (
            "echo REFUSED >&2; exit 2",
            "1m",
            "failed (exit status: 2): REFUSED",
        ),
    ] {
        define("present", script);
        site.node.set("acme.dns_timeout", timeout);
        site.node.restart().await;
        site.node.refused(&["certificate", "renew", WILDCARD]).await;
        let listed = site.node.done(&["certificate", "list"]).await;
        let expected = format!("acme.dns_command ({program} present) {cause}");
        assert!(listed.contains(&expected), "{listed}");
        assert_eq!(site.served(ID).await, own);
    }

    let server = site.pebble.dns_management;
    let curl = r#"curl -fsS --noproxy '*' -d "{\"host\":\"$2\",\"value\":\"$3\"}""#;
    define("present", &format!("{curl} http://{server}/set-txt"));
    site.node.done(&["certificate", "renew", WILDCARD]).await;
    let wildcard = site.served(ID).await;
    site.add_app("wiki", WIKI).await;
    assert_eq!(site.served(WIKI).await, wildcard);
    let refusal = site.node.refused(&["certificate", "renew", WIKI]).await;
    assert!(refusal.contains(WILDCARD), "{refusal}");
    assert_eq!(site.settled(ID).await.health, CertificateHealth::Unused);
    assert_eq!(site.relay.count(FINALIZE), 2);

    site.node.done(&REPORT_UNLISTED).await;
    eventually("the stolen certificates are revoked", async || {
        site.pebble.has_revoked(&wildcard).await && site.pebble.has_revoked(&own).await
    })
    .await;
    let replacement = site.served(WIKI).await;
    assert_ne!(replacement, wildcard);

    // the host's own certificate is revoked, and must not return
    site.relay.inject(NEW_ORDER, Fault::Down);
    site.node
        .done(&["settings", "unset", "acme.wildcard"])
        .await;
    assert_eq!(site.settled(ID).await.health, CertificateHealth::Missing);
    assert_eq!(site.served(ID).await, replacement);
}

/// Serves the zone `example.test`, which has no address for any of Sojourn's hosts.
fn start_knot(dir: &Path, port: u16) -> Process {
    let folder = dir.display();
    let config = format!(
        "server:
  listen: {KNOT_HOST}@{port}
  rundir: {folder}
database:
  storage: {folder}
key:
  - id: sojourn
    algorithm: hmac-sha256
    secret: {SECRET}
acl:
  - id: updates
    key: sojourn
    action: update
zone:
  - domain: example.test
    file: {folder}/zone
    acl: updates
"
    );
    let zone = format!("@ 60 SOA ns root 1 60 60 60 60\n@ 60 NS ns\nns 60 A {KNOT_HOST}\n");
    let key = format!("key sojourn {{ algorithm hmac-sha256; secret \"{SECRET}\"; }};\n");
    for (name, text) in [("knot.conf", config), ("zone", zone), ("dns.key", key)] {
        fs::write(dir.join(name), text).expect("write the file");
    }
    let knot = start_server(Command::new("knotd").arg("-c").arg(dir.join("knot.conf")));
    until("Knot serves the zone", || {
        look_up(port, "ns.example.test.", "A").trim() == KNOT_HOST
    });
    knot
}

fn look_up(port: u16, name: &str, kind: &str) -> String {
    let mut dig = Command::new("dig");
    dig.arg(format!("@{KNOT_HOST}"));
    dig.args(["-p", &port.to_string(), "+short", "+tcp", name, kind]);
    String::from_utf8_lossy(&dig.output().expect("run dig").stdout).into_owned()
}

fn script_of_manual(dir: &Path, port: u16) -> String {
    let start = MANUAL.find("#!/bin/sh").expect("find the script");
    let (script, _) = MANUAL[start..].split_once("```").expect("find its end");
    assert!(script.contains("server ns1.example.com\n"), "{script}");
    script
        .replace("ns1.example.com", &format!("{KNOT_HOST} {port}"))
        .replace("example.com", "example.test")
        .replace("/etc/sojourn", &dir.display().to_string())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Knot (tests/all)"]
async fn nsupdate_renews_wildcard_across_killed_leader() {
    let dir = tempfile::tempdir().expect("create a directory");
    let port = free_address().port();
    let program = write_program(dir.path(), &script_of_manual(dir.path(), port));
    let _knot = start_knot(dir.path(), port);
    let closed_port = free_address().port();
    let pebble = Pebble::with_resolver(closed_port, Some(&format!("{KNOT_HOST}:{port}"))).await;
    let relay = Relay::start(&pebble).await;
    let https = [(); 3].map(|()| free_address());
    let setups = https.map(|https| {
        with_acme(plain_setup(&pebble, &relay), https)
            .with("SOJOURN_ACME_WILDCARD", "example.test")
            .with("SOJOURN_ACME_DNS_COMMAND", &program)
            .with("SOJOURN_ACME_DNS_WAIT", "0s")
    });
    let mut programs = together(&setups);
    assert_eq!(settled(&setups[0].data(), WILDCARD).await.last_error, None);
    assert_eq!(look_up(port, RECORD, "TXT"), "");

    let held = renew_until_challenged(&relay, &setups[0].data(), WILDCARD).await;
    let old = served(&pebble, https[0], ID).await;
    let orders = relay.count(NEW_ORDER);
    assert_ne!(look_up(port, RECORD, "TXT"), "");
    let leader = setups.iter().position(leads).expect("find the leader");
    programs.remove(leader).kill();
    drop(held);
    for at in [(leader + 1) % 3, (leader + 2) % 3] {
        eventually("the node has the renewed wildcard", async || {
            served(&pebble, https[at], WIKI).await != old
        })
        .await;
    }
    assert_eq!(look_up(port, RECORD, "TXT"), "");
    assert_eq!(relay.count(NEW_ORDER), orders);
    assert_eq!(relay.count(FINALIZE), orders);
}
