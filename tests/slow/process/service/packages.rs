//! Packages: a bare Debian 11, 12 and 13 with nothing but our package.
//!
//! They boot their own systemd and form a cluster behind nginx. One after the other upgrades while
//! people use it. `cluster/packages/all --tests` builds the package. `TEST_PREVIOUS_PACKAGE`
//! names an older one to upgrade from.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use reqwest::StatusCode;
use serde_json::Value;
use tokio::task::JoinSet;

use super::debian::BootedDebian;
use crate::fixtures::processes::free_address;
use crate::harness::{PASSWORD, TestBrowser};
use crate::kit::wait::until;
use crate::process::partitions::NamespaceNetwork;
use crate::process::rolling::{ClientImpact, Nginx, use_cluster};

const RELEASES: [&str; 3] = ["bullseye", "bookworm", "trixie"];
/// Number of people who use the cluster during the upgrade.
const PEOPLE: usize = 4;
/// How long the way from the package to a signed-in admin may take.
const INSTALLATION_MAX: Duration = Duration::from_secs(60);

/// The package for this machine: `TEST_PACKAGE`, or the newest one.
fn package() -> PathBuf {
    if let Some(file) = std::env::var_os("TEST_PACKAGE") {
        return file.into();
    }
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).parent();
    let folder = target.expect("find the target directory").join("package");
    let is_ours = |path: &PathBuf| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let architecture = if cfg!(target_arch = "aarch64") {
            "arm64"
        } else {
            "amd64"
        };
        name.ends_with(&format!("_{architecture}.deb"))
    };
    fs::read_dir(&folder)
        .into_iter()
        .flatten()
        .flatten()
        .map(|entry| entry.path())
        .filter(is_ours)
        .max_by_key(|path| fs::metadata(path).and_then(|file| file.modified()).ok())
        .unwrap_or_else(|| {
            panic!(
                "no package in {}\nhint: cluster/packages/all --tests",
                folder.display()
            )
        })
}

/// Settings that an operator writes before the installation.
fn settings(address: &str, proxy: &str, public_url: &str) -> String {
    format!(
        "public_url = '{public_url}'\n[web]\nlisten = '{address}:3000'\ntrusted_proxies = ['{proxy}']\n\
         [cluster]\nlisten = '{address}:3001'\n"
    )
}

/// Opens the link that sets the admin's password, and signs them in.
async fn sign_in_admin(url: &str, output: &str) {
    let link = output.lines().find_map(|line| line.split_once("/link/"));
    let (_, token) = link.unwrap_or_else(|| panic!("no link in {output}"));
    let mut ada = TestBrowser::at(url);
    let path = format!("/link/{token}");
    let answer = ada.form(&path, &[("password", PASSWORD)]).await;
    assert_eq!(answer.status(), StatusCode::SEE_OTHER);
    let answer = ada.sign_in("ada@example.com", PASSWORD).await;
    assert_eq!(answer.status(), StatusCode::OK);
    assert_eq!(ada.get("/admin").await.status(), StatusCode::OK);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root to boot systemd (tests/all)"]
async fn package_serves_from_installation_to_purge() {
    let net = NamespaceNetwork::build();
    let share = tempfile::tempdir().expect("create a directory");
    let package = package();
    let previous =
        std::env::var_os("TEST_PREVIOUS_PACKAGE").map_or_else(|| package.clone(), PathBuf::from);
    fs::copy(previous, share.path().join("previous.deb")).expect("copy the package");
    fs::copy(package, share.path().join("sojourn.deb")).expect("copy the package");
    let listen = free_address();
    let systems: Vec<BootedDebian> = RELEASES
        .iter()
        .enumerate()
        .map(|(at, release)| {
            let system = BootedDebian::boot(release, share.path(), Some(net.enter(at)));
            let settings = settings(
                &net.address(at),
                &net.gateway(),
                &format!("http://{listen}"),
            );
            fs::write(share.path().join("settings"), settings).expect("write the settings");
            system.done("install -D -m 600 /test/settings /etc/sojourn/sojourn.toml");
            system
        })
        .collect();
    let nodes: Vec<String> = (0..RELEASES.len())
        .map(|at| format!("{}:3000", net.address(at)))
        .collect();
    let nginx = Nginx::start(&nodes, &listen).expect("start nginx");

    let started = Instant::now();
    let output = systems[0].done("apt-get install --yes /test/previous.deb");
    assert!(
        output.contains(&format!("Sojourn runs at http://{listen}")),
        "{output}"
    );
    let link = systems[0].done("sojourn user add ada@example.com --admin");
    sign_in_admin(&nginx.url, &link).await;
    println!("a signed-in admin after {:?}", started.elapsed());
    assert!(started.elapsed() < INSTALLATION_MAX);

    let token = systems[0].done("sojourn cluster token --uses 2");
    fs::write(share.path().join("token"), token).expect("write the token");
    for system in &systems[1..] {
        system.done("install -D -m 600 /test/token /etc/credstore/sojourn.join");
        system.done("apt-get install --yes /test/previous.deb");
    }
    let vote = || {
        let output = systems[0].run("sojourn cluster status --json").stdout;
        let members: Vec<Value> = serde_json::from_slice(&output).unwrap_or_default();
        let voters = members
            .iter()
            .filter(|node| node["role"] != "learner" && node["answers"] == true);
        voters.count() == RELEASES.len()
    };
    until("all nodes vote", vote);

    let is_over = Arc::new(AtomicBool::new(false));
    let mut people = JoinSet::new();
    for number in 0..PEOPLE {
        let mut visitor = TestBrowser::at(&nginx.url);
        let email = format!("person{number}@example.com");
        visitor.sign_up(&email).await;
        let answer = visitor.sign_in(&email, PASSWORD).await;
        assert_eq!(answer.status(), StatusCode::OK);
        people.spawn(use_cluster(visitor, Instant::now(), is_over.clone()));
    }
    for system in &systems {
        let process = || system.done("systemctl show --property MainPID sojourn");
        let before = process();
        // of the same version, apt runs the same scripts as for a new one
        system.done("apt-get install --yes --reinstall /test/sojourn.deb");
        assert_ne!(process(), before, "the old program still runs");
        assert!(system.succeeds("sojourn healthcheck"));
    }
    is_over.store(true, Ordering::Relaxed);
    let impact = people
        .join_all()
        .await
        .into_iter()
        .fold(ClientImpact::default(), ClientImpact::merge);
    println!("{} checks, {} writes", impact.checks, impact.writes);
    assert!(impact.checks > 100, "{} checks", impact.checks);
    assert!(impact.failures.is_empty(), "{}", impact.failures.join("\n"));

    // the sandbox lets the node write backups, and its command copy them
    let system = &systems[2];
    let settings = r#"
[backup]
folder = "/var/lib/sojourn-backups"
command = 'cp "$1" /var/lib/sojourn/copied.backup'
"#;
    fs::write(share.path().join("backup"), settings).expect("write the settings");
    system.done("cat /test/backup >> /etc/sojourn/sojourn.toml && systemctl restart sojourn");
    until("the first backup exists", || {
        system.succeeds("sojourn status | grep 'last backup: '")
    });
    system.done("sojourn backup --check /var/lib/sojourn/copied.backup");

    // the connector is off by default, outlasts an upgrade, and stops with the removal
    assert!(!system.succeeds("systemctl is-enabled sojourn-connect"));
    // a node of the previous package may have left the cluster at an older format
    until("the upgrade is complete", || {
        system.succeeds("sojourn cluster upgrade")
    });
    system.done("sojourn cluster token --connector --file /etc/credstore/sojourn.connect");
    system.done("systemctl enable --now sojourn-connect");
    until("the connector reaches a node", || {
        system.succeeds("sojourn connect --check")
    });
    let connector = || system.done("systemctl show --property MainPID sojourn-connect");
    let before = connector();
    system.done("apt-get install --yes --reinstall /test/sojourn.deb");
    assert_eq!(connector(), before, "an upgrade restarted the connector");

    system.done("apt-get remove --yes sojourn");
    assert!(!system.succeeds("systemctl is-active sojourn"));
    assert!(!system.succeeds("systemctl is-active sojourn-connect"));
    system.done("test -e /var/lib/sojourn/log.redb && test -e /etc/sojourn/sojourn.toml");
    system.done("apt-get install --yes /test/sojourn.deb");
    assert!(
        system.done("sojourn user list").contains("ada@example.com"),
        "the node has lost its data"
    );
    system.done("systemctl is-active sojourn-connect");
    system.done("systemctl disable --now sojourn");
    system.done("apt-get install --yes --reinstall /test/sojourn.deb");
    assert!(
        !system.succeeds("systemctl is-active sojourn"),
        "an upgrade started a disabled service"
    );
    // with wrong settings, apt ends soon and says where to look
    system.done("systemctl enable sojourn; echo wrong >> /etc/sojourn/sojourn.toml");
    let output = system.done("timeout 30 apt-get install --yes --reinstall /test/sojourn.deb");
    assert!(output.contains("hint: journalctl"), "{output}");
    assert!(output.contains("is not valid TOML"), "{output}");
    system.done("apt-get purge --yes sojourn");
    system.done("! ls /var/lib/sojourn /etc/sojourn 2> /dev/null");
    system.done("! ls /etc/systemd/system/*.wants | grep sojourn");
    system.done("ls /var/lib/sojourn-backups/*.backup");
}
