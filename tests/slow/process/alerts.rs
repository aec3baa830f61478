//! Alerts: the reason of each alert is caused on real nodes. promtool evaluates the rules on what
//! these nodes then report, and a real Prometheus runs the queries of the dashboard.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Instant;

use futures_util::future::join_all;
use reqwest::StatusCode;
use serde_json::{Value, json};
use sojourn_control::{ControlResponse, NodeRequest, UserRequest};
use sojourn_store::jobs::Job;
use tempfile::TempDir;

use super::partitions::NamespaceNetwork;
use crate::fixtures::accounts::{fail_to_mail, node_with_mail};
use crate::fixtures::openid::office::Office;
use crate::fixtures::processes::{free_address, metrics, place, signed_up};
use crate::harness::program::{NodeProcess, NodeSetup, PATIENCE};
use crate::harness::{TestBrowser, TestCluster, TestNode, eventually};
use crate::kit::cluster::{leads, together};
use crate::kit::process::Process;
use crate::kit::wait::until;

/// The metrics that the alerts read, beside `up`.
const READ_BY_ALERTS: [&str; 7] = [
    "sojourn_acme_certificate_",
    "sojourn_job_healthy{",
    "sojourn_problem{",
    "sojourn_mail_server_failing ",
    "sojourn_http_errors_total ",
    "sojourn_signins_refused_total{",
    "sojourn_log_lines_dropped_total ",
];

fn monitoring(file: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("cluster/monitoring")
        .join(file)
}

/// A node whose metrics can be read.
fn monitored(setup: NodeSetup) -> NodeSetup {
    setup.with("SOJOURN_METRICS_LISTEN", "127.0.0.1:0")
}

/// What Prometheus reads from the nodes of a cluster.
#[derive(Clone, Default)]
struct Scrapes {
    /// The metrics of each node, before and after counters may have grown; `None` if it is down.
    nodes: Vec<Option<(String, String)>>,
}

impl Scrapes {
    fn of(nodes: &[&NodeProcess]) -> Self {
        let scrape = |node: &&NodeProcess| {
            let text = metrics(node);
            Some((text.clone(), text))
        };
        Self {
            nodes: nodes.iter().map(scrape).collect(),
        }
    }

    /// Adds a node that does not answer.
    fn with_silent(mut self) -> Self {
        self.nodes.push(None);
        self
    }

    /// The same nodes some minutes later.
    fn later(mut self, nodes: &[&NodeProcess]) -> Self {
        for (scrapes, node) in self.nodes.iter_mut().flatten().zip(nodes) {
            scrapes.1 = metrics(node);
        }
        self
    }

    /// The series for promtool: half an hour in which problems last, and counters grow near the end.
    fn series(&self) -> String {
        let mut series = String::new();
        for (at, scrapes) in self.nodes.iter().enumerate() {
            let labels = format!("job=\"sojourn\",instance=\"node{at}\"");
            let is_up = u8::from(scrapes.is_some());
            writeln!(
                series,
                "      - series: 'up{{{labels}}}'\n        values: '{is_up}+0x30'"
            )
            .expect("write to memory");
            let Some((before, after)) = scrapes else {
                continue;
            };
            for line in after.lines() {
                if !READ_BY_ALERTS.iter().any(|name| line.starts_with(name)) {
                    continue;
                }
                let (name, value) = line.rsplit_once(' ').expect("split a metric");
                let earlier = before
                    .lines()
                    .find_map(|line| line.strip_prefix(name)?.strip_prefix(' '))
                    .unwrap_or(value);
                let earlier = if name.contains("_total") {
                    earlier
                } else {
                    value
                };
                let (name, own) = name.split_once('{').unwrap_or((name, "}"));
                let own = own.trim_end_matches('}');
                writeln!(
                    series,
                    "      - series: '{name}{{{labels},{own}}}'\n        values: '{earlier}+0x24 {value}+0x5'"
                )
                .expect("write to memory");
            }
        }
        series.replace(",}'", "}'")
    }

    /// Asks promtool whether exactly these alerts fire. If not, returns its report.
    fn check(&self, alerts: &[&str]) -> Result<(), String> {
        let mut samples = String::new();
        for alert in alerts {
            write!(
                samples,
                "\n          - labels: '{{alertname=\"Sojourn{alert}\"}}'\n            value: 1"
            )
            .expect("write to memory");
        }
        let scratch = tempfile::tempdir().expect("create a directory");
        let file = scratch.path().join("test.yaml");
        let test = format!(
            "rule_files: ['{}']\nevaluation_interval: 1m\ntests:\n  - interval: 1m\n    input_series:\n{}    \
             promql_expr_test:\n      - expr: 'group by (alertname) (ALERTS{{alertstate=\"firing\"}})'\n        \
             eval_time: 29m\n        exp_samples:{}\n",
            monitoring("alerts.yaml").display(),
            self.series(),
            if samples.is_empty() { " []" } else { &samples }
        );
        fs::write(&file, &test).expect("write the test");
        let result = Command::new("promtool")
            .args(["test", "rules"])
            .arg(&file)
            .output()
            .expect("run promtool");
        if result.status.success() {
            return Ok(());
        }
        Err(String::from_utf8_lossy(&[result.stdout, result.stderr].concat()).into_owned())
    }
}

/// Waits until exactly these alerts fire.
///
/// A single scrape proves nothing: it can meet a node that is setting its gauges, or that has seen
/// only a part of a failure. The alerts wait for minutes for the same reason.
async fn wait_for_alerts(alerts: &[&str], scrape: impl AsyncFn() -> Scrapes) {
    let deadline = Instant::now() + PATIENCE;
    while let Err(report) = scrape().await.check(alerts) {
        assert!(Instant::now() < deadline, "expected {alerts:?}: {report}");
    }
}

/// Waits until a node reports this problem in its metrics.
fn wait_for_problem(node: &NodeProcess, kind: &str) {
    let line = format!("sojourn_problem{{kind=\"{kind}\"}} 1");
    until(&format!("the metrics report {kind}"), || {
        metrics(node).contains(&line)
    });
}

/// Waits until a node has looked at its cluster, which it reports as a whole.
fn wait_for_metrics(node: &NodeProcess) {
    until("the metrics are complete", || {
        metrics(node).contains("sojourn_problem{")
    });
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Prometheus (tests/all)"]
async fn missing_nodes_and_failing_requests_alert() {
    let setups = [(); 3].map(|()| monitored(place()));
    let mut nodes = together(&setups);
    nodes.iter().for_each(wait_for_metrics);
    wait_for_alerts(&[], async || Scrapes::of(&nodes.iter().collect::<Vec<_>>())).await;

    let survivor = nodes.remove(setups.iter().position(leads).expect("find the leader"));
    nodes.remove(0).kill();
    wait_for_problem(&survivor, "node_silent");
    wait_for_alerts(&["NodeDown", "NodeSilent"], async || {
        Scrapes::of(&[&survivor, &nodes[0]]).with_silent()
    })
    .await;

    // the secret changes only when all nodes have the new one
    let at = setups
        .iter()
        .position(|setup| setup.run(&["healthcheck", "--alive"]).status == 0)
        .expect("find a running node");
    setups[at].done(&["cluster", "rotate-secret"]);
    wait_for_problem(&survivor, "rotation_waits");
    wait_for_alerts(&["NodeDown", "NodeSilent", "RotationWaits"], async || {
        Scrapes::of(&[&survivor, &nodes[0]]).with_silent()
    })
    .await;

    nodes.remove(0).kill();
    wait_for_problem(&survivor, "majority_lost");
    let before = Scrapes::of(&[&survivor]);
    until("requests fail", || {
        metrics(&survivor).contains("sojourn_ready 0")
    });
    // each waits for a leader
    let requests = (0..60).map(|_| async {
        let mut visitor = survivor.visitor();
        visitor.sign_in("ada@example.com", "wrong").await.status()
    });
    let refusals = join_all(requests).await;
    assert!(
        refusals.iter().all(StatusCode::is_server_error),
        "{refusals:?}"
    );
    wait_for_alerts(
        &["MajorityLost", "NodeDown", "RequestsFail", "RotationWaits"],
        async || {
            before
                .clone()
                .later(&[&survivor])
                .with_silent()
                .with_silent()
        },
    )
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Prometheus (tests/all)"]
async fn guessed_passwords_alert() {
    let node = monitored(NodeSetup::new()).start();
    wait_for_metrics(&node);
    let before = Scrapes::of(&[&node]);
    for _ in 0..110 {
        let refused = node
            .visitor()
            .sign_in("ada@example.com", "a wrong guess")
            .await;
        assert!(refused.status().is_client_error());
    }
    wait_for_alerts(&["SignInsRefused"], async || before.clone().later(&[&node])).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Prometheus (tests/all)"]
async fn differing_settings_alert() {
    let setups = [(); 3].map(|()| monitored(place()));
    let [first, second, third] = setups;
    let setups = [first, second, third.with("SOJOURN_USERS_MFA", "admins")];
    let nodes = together(&setups);
    for node in &nodes {
        wait_for_problem(node, "settings_differ");
    }
    wait_for_alerts(&["SettingsDiffer"], async || {
        Scrapes::of(&nodes.iter().collect::<Vec<_>>())
    })
    .await;
}

/// Waits until a node in this process reports a problem. Returns its metrics.
///
/// All nodes in this process have one recorder, and report the same problem.
async fn metrics_with_problem(node: &TestNode, kind: &str) -> Scrapes {
    let url = node.metrics_url();
    let line = format!("sojourn_problem{{kind=\"{kind}\"}} 1\n");
    let mut text = String::new();
    eventually(&format!("the metrics report {kind}"), async || {
        let address = url.trim_end_matches("/metrics");
        text = TestBrowser::at(address).page("/metrics").await.1;
        text.contains(&line)
    })
    .await;
    Scrapes {
        nodes: vec![Some((text.clone(), text))],
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Prometheus (tests/all)"]
async fn wrong_clock_alerts() {
    let cluster = TestCluster::with(3, &[("metrics.listen", "127.0.0.1:0")]).await;
    cluster.nodes[2].clock.jump_wall(3_600_000);
    wait_for_alerts(&["ClockOff"], async || {
        metrics_with_problem(&cluster.nodes[0], "clock_off").await
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Prometheus (tests/all)"]
async fn late_and_failed_backups_alert() {
    let mut cluster = TestCluster::with(3, &[("metrics.listen", "127.0.0.1:0")]).await;
    let dir = tempfile::tempdir().expect("create a directory");
    let folder = dir.path().join("backups");
    // a file is no folder
    fs::write(&folder, "").expect("write the file");
    let path = folder.to_str().expect("get the path as UTF-8");
    cluster.schedule_job(Job::Backups);
    cluster.nodes[2].set("backup.folder", path);
    cluster.nodes[2].restart().await;
    wait_for_alerts(&["BackupFailed"], async || {
        metrics_with_problem(&cluster.nodes[0], "backup_failed").await
    })
    .await;

    fs::remove_file(&folder).expect("delete the file");
    let made = cluster.nodes[2].ask(NodeRequest::MakeBackup).await;
    assert!(
        matches!(made, Ok(ControlResponse::BackupMade(_))),
        "{made:?}"
    );
    cluster.nodes[2].stop().await;
    cluster.pass(86_400_000 + 7_200_000);
    wait_for_alerts(&["BackupMissing", "NodeSilent"], async || {
        metrics_with_problem(&cluster.nodes[0], "backup_missing").await
    })
    .await;
    cluster.pass(86_400_000);
    wait_for_alerts(&["BackupMissing", "BackupOld", "NodeSilent"], async || {
        metrics_with_problem(&cluster.nodes[0], "backup_old").await
    })
    .await;
}

#[test]
#[ignore = "needs Prometheus (tests/all)"]
fn removed_nodes_end_no_backups_in_silence() {
    let with_folder = || {
        let setup = monitored(place());
        let folder = setup.file("backups").display().to_string();
        setup.with("SOJOURN_BACKUP_FOLDER", &folder)
    };
    let setups = [
        monitored(place()),
        with_folder().with("SOJOURN_CLUSTER_NAME", "successor"),
        with_folder()
            .with("SOJOURN_CLUSTER_NAME", "copier")
            .with("SOJOURN_BACKUP_COMMAND", "true"),
    ];
    let nodes = together(&setups);
    setups[2].done(&["backup", "--now"]);
    for (name, alert) in [
        ("copier", "BackupNotCopied"),
        ("successor", "BackupMissing"),
    ] {
        setups[0].done(&["cluster", "remove", name]);
        until(alert, || Scrapes::of(&[&nodes[0]]).check(&[alert]).is_ok());
    }
}

#[test]
#[ignore = "needs Prometheus (tests/all)"]
fn empty_cluster_beside_backups_alerts() {
    let setup = monitored(NodeSetup::new());
    let folder = setup.file("backups");
    fs::create_dir(&folder).expect("create a directory");
    fs::write(folder.join("monday.backup"), "").expect("write the file");
    let setup = setup.with("SOJOURN_BACKUP_FOLDER", &folder.display().to_string());
    let node = setup.start();
    let alert = "BackupNotRestored";
    until(alert, || Scrapes::of(&[&node]).check(&[alert]).is_ok());
}

#[test]
#[ignore = "needs Prometheus (tests/all)"]
fn restored_copy_alerts() {
    let original = NodeSetup::new().with("SOJOURN_PUBLIC_URL", "http://localhost:3000");
    let _original = original.start();
    let file = original.file("backup").display().to_string();
    original.done(&["backup", &file]);
    let copy = monitored(NodeSetup::new()).with("SOJOURN_PUBLIC_URL", "http://localhost:4000");
    copy.done(&["restore", &file]);
    let node = copy.start();
    copy.done(&["settings", "apply"]);
    let alert = "RestoredCopy";
    until(alert, || Scrapes::of(&[&node]).check(&[alert]).is_ok());
}

#[test]
#[ignore = "needs Prometheus (tests/all)"]
fn expiry_alert_follows_the_lifetime() {
    // promtool's clock begins at 0
    for (lifetime_hours, left_hours, fires) in [
        (24, 8, false),
        (24, 2, true),
        (2160, 30, false),
        (2160, 23, true),
    ] {
        let text = format!(
            "sojourn_acme_certificate_lifetime_seconds{{host=\"a\"}} {}\n\
             sojourn_acme_certificate_expires_timestamp_seconds{{host=\"a\"}} {}",
            lifetime_hours * 3_600,
            left_hours * 3_600
        );
        let nodes = vec![Some((text.clone(), text))];
        let expected = fires.then_some("CertificateLastDay");
        assert_eq!(Scrapes { nodes }.check(expected.as_slice()), Ok(()));
    }
}

#[test]
#[ignore = "needs Prometheus (tests/all)"]
fn outage_of_all_nodes_alerts() {
    let node = monitored(NodeSetup::new());
    let process = node.start();
    let address = crate::fixtures::processes::address_of(&process, "metrics");
    process.kill();
    assert!(std::net::TcpStream::connect(address).is_err());
    let down = Scrapes::default().with_silent();
    assert_eq!(down.check(&["AllNodesDown", "NodeDown"]), Ok(()));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Prometheus (tests/all)"]
async fn failed_and_held_syncs_alert() {
    let (node, directory) = crate::fixtures::ldap::site(&["ada"]).await;
    directory.data().remove("ada");
    for (is_down, kind, alert) in [
        (true, "ldap_sync_failed", "LdapSyncFailed"),
        (false, "ldap_sync_held", "LdapSyncHeld"),
    ] {
        directory.data().is_down = is_down;
        node.refused(&["ldap", "sync"]).await;
        wait_for_alerts(&[alert], async || metrics_with_problem(&node, kind).await).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Prometheus (tests/all)"]
async fn unlinked_leaver_alerts() {
    let (node, directory) = crate::fixtures::ldap::site(&["bob"]).await;
    node.add_account("ada@example.com").await;
    directory.data().add("ada");
    directory.data().set("ada", "nsaccountlock", "true");
    node.done(&["ldap", "sync"]).await;
    wait_for_alerts(&["LdapUnlinkedLeavers"], async || {
        metrics_with_problem(&node, "ldap_unlinked_leavers").await
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Prometheus (tests/all)"]
async fn gaps_of_a_directory_alert() {
    let (node, directory) = crate::fixtures::ldap::site(&["ada"]).await;
    directory.data().hidden = &["userpassword"];
    node.done(&["ldap", "sync"]).await;
    wait_for_alerts(&["LdapPasswordsUnseen"], async || {
        metrics_with_problem(&node, "ldap_passwords_unseen").await
    })
    .await;

    directory.data().hidden = &[];
    let till = [
        "app",
        "add",
        "till",
        "--url",
        "http://till.example.com/",
        "--allow",
        "corp:shop",
    ];
    node.done(&till).await;
    node.done(&["ldap", "sync"]).await;
    wait_for_alerts(&["LdapGroupMissing"], async || {
        metrics_with_problem(&node, "ldap_group_missing").await
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Prometheus (tests/all)"]
async fn held_sign_outs_alert() {
    let mut office = Office::start().await;
    let team = office.add_team().await;
    office
        .run(&format!("group leave sales {}", team.join(" ")))
        .await;
    office.settle().await;
    wait_for_alerts(&["SignOutsHeld"], async || {
        metrics_with_problem(&office.node, "sign_outs_held").await
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Prometheus (tests/all)"]
async fn failing_webhook_alerts() {
    let node = TestNode::with(&[crate::fixtures::webhooks::LOOPBACK]).await;
    let shop = crate::fixtures::webhooks::receiver::TestReceiver::start(Some(500)).await;
    crate::fixtures::webhooks::add_app(&node, "shop", &shop).await;
    node.add_account("ada@example.com").await;
    node.run_job(Job::Webhooks).await;
    node.pass(3_601);
    wait_for_alerts(&["WebhookFails"], async || {
        metrics_with_problem(&node, "webhook_fails").await
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Prometheus (tests/all)"]
async fn panicking_job_alerts() {
    let node = TestNode::start().await;
    let _bug = crate::fixtures::incidents::Bug::plant(&node, Job::Counts);
    wait_for_alerts(&["JobFails"], async || {
        metrics_with_problem(&node, "job_failing").await
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Prometheus (tests/all)"]
async fn refused_mails_alert() {
    let (node, mailbox) = node_with_mail().await;
    mailbox.refuse("MAIL", "550 5.7.1 sender not verified");
    fail_to_mail(&node, "ada@example.com").await;
    wait_for_alerts(&["MailServerFails", "MailsFail"], async || {
        metrics_with_problem(&node, "mails_fail").await
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Prometheus (tests/all)"]
async fn failing_mails_alert() {
    // nothing listens there
    let server = format!("smtp://{}", free_address());
    let settings = [
        ("metrics.listen", "127.0.0.1:0"),
        ("mail.smtp", server.as_str()),
        ("mail.from", "id@example.com"),
    ];
    let node = TestNode::with(&settings).await;
    node.add_account("ada@example.com").await;
    let mailed = UserRequest::MailLink {
        email: "ada@example.com".into(),
    };
    let mailed = node.ask(mailed).await;
    assert!(
        mailed.is_err() || format!("{mailed:?}").contains("Mail("),
        "{mailed:?}"
    );
    node.pass(2 * 3_600);
    wait_for_alerts(&["MailServerFails", "MailsFail"], async || {
        metrics_with_problem(&node, "mails_fail").await
    })
    .await;
}

/// A certificate for localhost that expires within a day, and its key.
fn short_certificate(setup: &NodeSetup) -> [PathBuf; 2] {
    let key = rcgen::KeyPair::generate().expect("create a key");
    let mut params = rcgen::CertificateParams::new(vec!["localhost".to_owned()])
        .expect("set the name of the certificate");
    let now = jiff::Timestamp::now().as_second();
    let day = |offset: i64| {
        let date = jiff::Timestamp::from_second(now + offset * 86_400)
            .expect("add days")
            .to_zoned_datetime(jiff::tz::TimeZone::UTC);
        rcgen::date_time_ymd(
            i32::from(date.year()),
            date.month().unsigned_abs(),
            date.day().unsigned_abs(),
        )
    };
    params.not_before = day(-89);
    params.not_after = day(1);
    let certificate = params.self_signed(&key).expect("sign the certificate");
    let files = ["cert.pem", "key.pem"].map(|name| setup.file(name));
    fs::write(&files[0], certificate.pem()).expect("write the certificate");
    fs::write(&files[1], key.serialize_pem()).expect("write the key");
    files
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root and Prometheus (tests/all)"]
async fn resources_that_run_out_alert() {
    let setup = monitored(NodeSetup::new());
    let [cert, key] = short_certificate(&setup);
    let data = setup.data();
    // a disk of 400 MiB with 30 MiB left, and a container with less memory than a node needs; the file
    // has no name, so that the directory is empty
    let script = "mkdir -p \"$1\" && mount -t tmpfs -o size=400m none \"$1\" &&
        exec 9> \"$1/filler\" && rm \"$1/filler\" && head -c 370M /dev/zero >&9 &&
        mkdir \"$1/../cgroup\" && echo 50000000 > \"$1/../cgroup/memory.max\" &&
        mount --bind \"$1/../cgroup\" /sys/fs/cgroup && shift && exec \"$@\"";
    let data = data.to_str().expect("get the path as UTF-8");
    let words = [
        "/usr/bin/unshare",
        "--mount",
        "/bin/sh",
        "-c",
        script,
        "sh",
        data,
    ];
    let setup = setup
        .with("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")
        .with(
            "SOJOURN_WEB_TLS_CERT",
            cert.to_str().expect("get the path as UTF-8"),
        )
        .with(
            "SOJOURN_WEB_TLS_KEY",
            key.to_str().expect("get the path as UTF-8"),
        )
        .with("SOJOURN_PUBLIC_URL", "https://localhost")
        .with("SOJOURN_REDIS_LISTEN", "127.0.0.1:0")
        .with("SOJOURN_SESSIONS_MEMORY_MAX", "1MiB")
        .inside(&words);
    let node = setup.start();
    fill_store(&node);
    for kind in ["disk_low", "memory_low", "store_full", "certificate_ends"] {
        wait_for_problem(&node, kind);
    }
    wait_for_alerts(
        &["CertificateEnds", "DiskLow", "MemoryLow", "StoreFull"],
        async || Scrapes::of(&[&node]),
    )
    .await;
}

/// Stores keys through the Redis port until there is no room.
fn fill_store(node: &NodeProcess) {
    let address = crate::fixtures::processes::address_of(node, "the Redis port");
    let mut stream = std::net::TcpStream::connect(address).expect("connect to the Redis port");
    let value = "v".repeat(8_000);
    for n in 0..200 {
        write!(stream, "SET key{n} {value}\r\n").expect("send a command");
    }
    let mut replies =
        std::io::BufRead::lines(std::io::BufReader::new(stream)).map_while(Result::ok);
    assert!(
        replies
            .by_ref()
            .take(200)
            .any(|reply| reply.starts_with("-OOM")),
        "the store is not full"
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root and Prometheus (tests/all)"]
async fn follower_without_a_way_to_the_leader_alerts() {
    let network = NamespaceNetwork::build();
    let setups = [0, 1, 2].map(|at| {
        let address = format!("{}:3002", network.address(at));
        network
            .node_setup(at)
            .with("SOJOURN_METRICS_LISTEN", &address)
    });
    let nodes = together(&setups);
    let leader = setups.iter().position(leads).expect("find the leader");
    let follower = (leader + 1) % 3;
    // the third node still hears both, and votes for no other leader
    let _partition = network.cut(&[(leader, follower), (follower, leader)]);
    wait_for_problem(&nodes[follower], "no_leader");
    wait_for_alerts(&["NoLeader", "NodeSilent"], async || {
        Scrapes::of(&[&nodes[follower]])
    })
    .await;
}

/// A real Prometheus. It is killed when this is dropped.
struct Prometheus {
    _process: Process,
    url: String,
    _dir: TempDir,
}

impl Prometheus {
    /// Starts Prometheus with the shipped settings, in which only the addresses and the interval
    /// change.
    fn start(nodes: &[String]) -> Self {
        let dir = tempfile::tempdir().expect("create a directory");
        let shipped = fs::read_to_string(monitoring("prometheus.yaml")).expect("read the settings");
        let targets = r#"["10.0.0.7:3002", "10.0.0.8:3002", "10.0.0.9:3002"]"#;
        assert!(shipped.contains(targets) && shipped.contains("15s"));
        let settings = shipped
            .replace(targets, &json!(nodes).to_string())
            .replace("15s", "1s");
        assert!(!settings.contains("10.0.0."), "an example address is left");
        let file = dir.path().join("prometheus.yaml");
        fs::write(&file, settings).expect("write the settings");
        fs::copy(monitoring("alerts.yaml"), dir.path().join("alerts.yaml"))
            .expect("copy the alerts");
        let address = free_address();
        let process = Command::new("prometheus")
            .arg(format!("--config.file={}", file.display()))
            .arg(format!(
                "--storage.tsdb.path={}",
                dir.path().join("data").display()
            ))
            .arg(format!("--web.listen-address={address}"))
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .map(Process::killed_on_drop)
            .expect("start Prometheus");
        Self {
            _process: process,
            url: format!("http://{address}"),
            _dir: dir,
        }
    }

    /// The series that a query returns.
    async fn query(&self, query: &str) -> Vec<Value> {
        let request = reqwest::Client::new()
            .get(format!("{}/api/v1/query", self.url))
            .query(&[("query", query)]);
        let Ok(response) = request.send().await else {
            return Vec::new();
        };
        // it listens before it has opened its database
        if response.status() == reqwest::StatusCode::SERVICE_UNAVAILABLE {
            return Vec::new();
        }
        let answer: Value = response.json().await.expect("parse the answer");
        assert_ne!(answer["status"], "error", "{query}: {answer}");
        answer["data"]["result"]
            .as_array()
            .cloned()
            .unwrap_or_default()
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Prometheus (tests/all)"]
async fn all_queries_of_the_dashboard_return_data() {
    let addresses = [(); 3].map(|()| free_address());
    let setups = addresses.each_ref().map(|address| {
        let setup = place();
        let folder = setup.file("backups");
        let [cert, key] = short_certificate(&setup);
        let text = |path: &Path| path.to_str().expect("get the path as UTF-8").to_owned();
        setup
            .with("SOJOURN_METRICS_LISTEN", address)
            .with("SOJOURN_REDIS_LISTEN", "127.0.0.1:0")
            .with("SOJOURN_REDIS_TLS_CERT", &text(&cert))
            .with("SOJOURN_REDIS_TLS_KEY", &text(&key))
            .with("SOJOURN_BACKUP_FOLDER", &text(&folder))
    });
    let nodes = together(&setups);
    let prometheus = Prometheus::start(&addresses);
    let dashboard = fs::read(monitoring("grafana.json")).expect("read the dashboard");
    let dashboard: Value = serde_json::from_slice(&dashboard).expect("parse the dashboard");
    let targets = dashboard["panels"]
        .as_array()
        .expect("list the panels")
        .iter()
        .flat_map(|panel| panel["targets"].as_array().expect("list the queries"));
    let mut missing: BTreeSet<String> = targets
        .map(|target| {
            let query = target["expr"].as_str().expect("read the query");
            query
                .replace("$job", "sojourn")
                .replace("$__rate_interval", "20s")
        })
        .collect();
    assert!(missing.len() > 20, "{missing:?}");
    let mut ada: TestBrowser = signed_up(&nodes[0]).await;
    let deadline = Instant::now() + PATIENCE;
    while !missing.is_empty() {
        assert!(Instant::now() < deadline, "no data: {missing:#?}");
        assert!(ada.is_signed_in().await);
        for query in missing.clone() {
            if !prometheus.query(&query).await.is_empty() {
                missing.remove(&query);
            }
        }
        tokio::time::sleep(std::time::Duration::from_millis(500)).await;
    }
    let firing = prometheus.query("ALERTS{alertstate=\"firing\"}").await;
    assert!(firing.is_empty(), "{firing:?}");
}
