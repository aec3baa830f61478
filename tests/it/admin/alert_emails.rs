//! Alert emails: lasting problems of real nodes reach a mail server. `node/src/alerts` tests the timing.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use sojourn_store::jobs::Job;
use sojourn_store::replicated_log::ReplicatedLog as _;
use tokio::net::TcpListener;

use crate::fixtures::incidents::Bug;
use crate::fixtures::ldap::server::TestDirectory;
use crate::fixtures::openid::server::start_server;
use crate::fixtures::settings::status;
use crate::fixtures::small_filesystem::SmallFilesystem;
use crate::harness::program::{NodeSetup, copy};
use crate::harness::{TestCluster, TestMailbox, TestNode, eventually, free_address, tuning};

const ADA: &str = "ada@example.com";
const OPS: &str = "ops@example.com";
const CHECKS: [Job; 3] = [Job::UpstreamProbes, Job::Status, Job::Alerts];

/// The nodes of a test and their mail server.
struct Site {
    cluster: TestCluster,
    stopped: Vec<usize>,
    mailbox: TestMailbox,
}

impl Site {
    /// Ada is its only admin.
    async fn start(size: usize, more: &[(&'static str, &str)]) -> Self {
        let mailbox = TestMailbox::start().await;
        let mut settings = vec![
            ("public_url", "http://localhost:3000"),
            ("mail.smtp", &*mailbox.url),
            ("mail.from", "id@example.com"),
        ];
        settings.extend_from_slice(more);
        let cluster = TestCluster::with(size, &settings).await;
        let first = &cluster.nodes[0];
        first.done(&["user", "add", ADA, "--admin"]).await;
        first.add_account("bob@example.com").await;
        Self {
            cluster,
            stopped: Vec::new(),
            mailbox,
        }
    }

    async fn stop(&mut self, at: usize) {
        self.cluster.nodes[at].stop().await;
        self.stopped.push(at);
    }

    async fn start_again(&mut self) {
        for at in std::mem::take(&mut self.stopped) {
            self.cluster.nodes[at].restart().await;
        }
        self.cluster.leader().await;
    }

    /// Afterwards, another node leads.
    async fn restart(&mut self, at: usize) {
        self.stop(at).await;
        self.cluster.leader().await;
        self.start_again().await;
    }

    fn running(&self) -> Vec<&TestNode> {
        let indexes = (0..self.cluster.nodes.len()).filter(|at| !self.stopped.contains(at));
        indexes.map(|at| &self.cluster.nodes[at]).collect()
    }

    /// When this returns, the mailbox has all emails that were due.
    async fn check(&self) {
        for job in CHECKS {
            for node in self.running() {
                node.run_job(job).await;
            }
        }
    }

    async fn pass_minutes(&self, minutes: u32) {
        for _ in 0..minutes {
            self.cluster.pass(60_000);
            for node in self.running() {
                let log = node.running().log();
                eventually("a leader answers", async || log.refresh().await.is_ok()).await;
            }
            self.check().await;
        }
    }

    /// Lets time pass until there is an email, which must be the only one. Returns its text in one line.
    async fn next_email(&self, to: &str, subject: &str) -> String {
        for _ in 0..20 {
            if self.mailbox.count() == 0 {
                self.pass_minutes(1).await;
            }
        }
        assert_eq!(self.mailbox.count(), 1, "{subject}");
        let email = self.mailbox.receive(to, "").await;
        assert!(email.subject.starts_with(subject), "{email:?}");
        email.text.replace('\n', " ")
    }

    /// Expects one email about the problem, and none from the next leader.
    async fn expect_problem(&mut self, message: &str) {
        assert_has(&self.next_email(ADA, "Problem").await, &[message]);
        let leader = self.cluster.leader().await;
        self.restart(leader).await;
        self.assert_quiet().await;
    }

    async fn expect_all_clear(&self, message: &str) {
        assert_has(&self.next_email(ADA, "Resolved").await, &[message]);
        self.assert_quiet().await;
    }

    async fn assert_quiet(&self) {
        self.pass_minutes(7).await;
        if self.mailbox.count() > 0 {
            panic!("{:?}", self.mailbox.receive(ADA, "").await);
        }
    }
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part} is not in: {text}");
    }
}

fn set_expiring_certificate(node: &mut TestNode) {
    let key = rcgen::KeyPair::generate().expect("create a key");
    let mut params =
        rcgen::CertificateParams::new(vec!["localhost".to_owned()]).expect("name the host");
    // over eight days after the start of the test's clock
    params.not_after = rcgen::date_time_ymd(2026, 9, 30);
    let certificate = params.self_signed(&key).expect("sign the certificate");
    let cert_file = node.write_file("cert.pem", certificate.pem());
    let key_file = node.write_file("key.pem", key.serialize_pem());
    node.set("redis.tls_cert", &cert_file);
    node.set("redis.tls_key", &key_file);
}

async fn check_alone(node: &TestNode) {
    for job in CHECKS {
        node.run_job(job).await;
    }
}

async fn run_broken_job(node: &TestNode) {
    let jobs = node.running().log().jobs();
    jobs.run_now(Job::Counts).await.expect_err("panic");
}

#[tokio::test(flavor = "multi_thread")]
async fn shared_email_outlasts_mail_outage_and_restart() {
    let dir = tempfile::tempdir().expect("create a directory");
    let folder = dir.path().join("backups").display().to_string();
    let settings = [("backup.folder", &*folder), ("backup.command", "false")];
    let mut site = Site::start(1, &settings).await;
    site.mailbox.refuse("RCPT", "451 try again later");
    let node = &site.cluster.nodes[0];
    node.run_job(Job::Status).await;
    node.refused(&["backup", "--now"]).await;
    let _bug = Bug::plant(node, Job::Counts);
    run_broken_job(node).await;
    site.assert_quiet().await;

    let node = &mut site.cluster.nodes[0];
    node.set("backup.command", "true");
    node.restart().await;
    node.done(&["backup", "--now"]).await;
    site.mailbox.accept_again();
    let both = ["could not make the backup", "background job counts"];
    let text = site.next_email(ADA, "Problem at localhost: ").await;
    assert_has(&text, &both);
    assert_has(&text, &["What to do: the node retries"]);
    assert_has(&site.next_email(ADA, "Resolved").await, &both);
    site.assert_quiet().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn certificate_alert_is_prompt_and_follows_settings() {
    let mut site = Site::start(1, &[("redis.listen", "127.0.0.1:0")]).await;
    let node = &mut site.cluster.nodes[0];
    set_expiring_certificate(node);
    node.restart().await;
    site.check().await;
    site.cluster.pass(15_000);
    site.check().await;
    assert_eq!(site.mailbox.count(), 1);
    assert_has(&site.next_email(ADA, "Problem").await, &["in 8 days"]);
    site.cluster.pass(86_400_000);
    assert_has(&site.next_email(ADA, "Still open").await, &["in 7 days"]);

    let node = &site.cluster.nodes[0];
    node.done(&["settings", "set", "alerts.enabled=false"])
        .await;
    site.cluster.pass(86_400_000);
    site.assert_quiet().await;
    node.refused(&["settings", "set", "alerts.recipients=nobody"])
        .await;
    let recipients = format!("alerts.recipients={OPS}");
    node.done(&["settings", "set", "alerts.enabled=true", &recipients])
        .await;
    site.next_email(OPS, "Problem").await;

    let node = &mut site.cluster.nodes[0];
    node.unset("redis.tls_cert");
    node.unset("redis.tls_key");
    node.restart().await;
    site.next_email(OPS, "Resolved").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn stopped_checks_are_reported() {
    let mailbox = TestMailbox::start().await;
    let mut tuning = tuning::usual();
    tuning.log.unscheduled_jobs.push(Job::Status);
    let settings = [
        ("public_url", "http://localhost:3000"),
        ("mail.smtp", &*mailbox.url),
        ("mail.from", "id@example.com"),
        ("alerts.recipients", OPS),
    ];
    let site = Site {
        cluster: TestCluster::tuned(1, tuning, &settings).await,
        stopped: Vec::new(),
        mailbox,
    };
    for count in [0, 1, 1] {
        site.cluster.pass(360_000);
        site.cluster.run_job(Job::Alerts).await;
        assert_eq!(site.mailbox.count(), count);
    }
    assert_has(&site.next_email(OPS, "Problem").await, &["job status"]);
    site.next_email(OPS, "Resolved").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn cluster_reports_each_problem_once_across_leaders() {
    let mut site = Site::start(3, &[("proxy.networks", "127.0.0.1")]).await;
    let follower = &site.cluster.nodes[(site.cluster.leader().await + 1) % 3];
    let bug = Bug::plant(follower, Job::Counts);
    run_broken_job(follower).await;
    assert_has(&site.next_email(ADA, "Problem").await, &["job counts"]);
    drop(bug);
    follower.run_job(Job::Counts).await;
    site.next_email(ADA, "Resolved").await;

    let address = free_address();
    let upstream = format!("--upstream=http://{address}");
    let add = [
        "app",
        "add",
        "wiki",
        "--url=http://wiki.example.com",
        &upstream,
    ];
    follower.done(&add).await;
    assert_has(&site.next_email(ADA, "Problem").await, &["the app wiki"]);
    let leader = site.cluster.leader().await;
    site.stop(leader).await;
    site.cluster.leader().await;
    let text = site.next_email(ADA, "Problem").await;
    assert_has(&text, &["Problem: no answer", "Still open: the upstream"]);
    let service = TcpListener::bind(address).await.expect("bind the address");
    tokio::spawn(async move { while service.accept().await.is_ok() {} });
    let text = site.next_email(ADA, "Resolved").await;
    assert_has(&text, &["Resolved: the upstream", "Still open: no answer"]);
    site.start_again().await;
    assert_has(&site.next_email(ADA, "Resolved").await, &["no answer"]);

    for at in 0..3 {
        site.stop(at).await;
        site.cluster.leader().await;
        site.pass_minutes(2).await;
        site.start_again().await;
    }
    site.assert_quiet().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn lost_quorum_is_reported_without_a_write() {
    let mut site = Site::start(3, &[]).await;
    site.pass_minutes(1).await;
    site.stop(2).await;
    site.stop(1).await;
    site.check().await;
    assert_eq!(site.mailbox.count(), 0);
    site.cluster.pass(300_000);
    site.check().await;
    site.cluster.nodes[0].run_job(Job::Alerts).await;
    assert_eq!(site.mailbox.count(), 1);
    let text = site.next_email(ADA, "Problem").await;
    assert_has(&text, &["the majority is lost", "restore quorum"]);

    site.start_again().await;
    // the sender still owes the all-clear after a restart
    site.restart(0).await;
    let text = site.next_email(ADA, "Resolved").await;
    assert_has(&text, &["the majority is lost"]);
    assert!(!text.contains("nobody can sign in"), "{text}");
    site.assert_quiet().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes a minute (tests/all)"]
async fn certificate_backup_and_sync_alert_once_across_leaders() {
    let mut site = Site::start(3, &[("redis.listen", "127.0.0.1:0")]).await;
    set_expiring_certificate(&mut site.cluster.nodes[2]);
    site.restart(2).await;
    site.expect_problem("expires in 8 days").await;
    site.cluster.nodes[2].unset("redis.tls_cert");
    site.cluster.nodes[2].unset("redis.tls_key");
    site.restart(2).await;
    site.expect_all_clear("expires in 8 days").await;

    let node = &mut site.cluster.nodes[2];
    let folder = node.data().with_file_name("backups");
    node.set("backup.folder", &folder.display().to_string());
    node.set("backup.command", "false");
    site.restart(2).await;
    // the leader assigns the backups, and the node learns of it
    site.pass_minutes(2).await;
    site.cluster.nodes[2].refused(&["backup", "--now"]).await;
    site.expect_problem("could not make the backup").await;
    site.cluster.nodes[2].set("backup.command", "true");
    site.restart(2).await;
    site.cluster.nodes[2].done(&["backup", "--now"]).await;
    site.expect_all_clear("could not make the backup").await;

    let directory = TestDirectory::with(&["u1", "u2", "u3", "u4", "u5", "u6", "u7"]).await;
    let leader = &site.cluster.nodes[site.cluster.leader().await];
    crate::fixtures::ldap::connect(leader, &crate::fixtures::ldap::table(&[&directory.url])).await;
    let filter = "providers.corp.user_filter=(uid=u1)";
    leader.done(&["settings", "set", filter]).await;
    leader.refused(&["ldap", "sync"]).await;
    site.expect_problem("corp is held").await;
    let leader = &site.cluster.nodes[site.cluster.leader().await];
    leader.done(&["ldap", "sync", "--confirm"]).await;
    site.expect_all_clear("corp is held").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root for failing disks (tests/all)"]
async fn filling_disk_alerts_once_across_leaders() {
    let mut site = Site::start(3, &[]).await;
    site.stop(2).await;
    let data = site.cluster.nodes[2].data();
    let moved = data.with_file_name("moved");
    std::fs::rename(&data, &moved).expect("move the data directory");
    let disk = SmallFilesystem::over(&data);
    copy(&moved, &data);
    site.start_again().await;
    disk.fill_except(9 << 20);
    site.expect_problem("MiB left").await;
    disk.free();
    site.expect_all_clear("MiB left").await;
    site.stop(2).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes a minute (tests/all)"]
async fn only_lowest_voter_emails_lost_quorum() {
    let mut site = Site::start(4, &[("alerts.recipients", OPS)]).await;
    let founder = &site.cluster.nodes[0];
    let mut learner = TestNode::unopened(&founder.token().await);
    learner.is_learner = true;
    learner.clock = founder.clock.clone();
    learner.restart().await;
    let voters = &mut site.cluster.nodes;
    voters.sort_by_key(|node| node.running().log().node_id());
    site.check().await;
    check_alone(&learner).await;
    for at in [3, 0] {
        site.stop(at).await;
    }
    site.check().await;
    check_alone(&learner).await;
    site.cluster.pass(300_000);
    let voters = &site.cluster.nodes;
    for (node, count) in [(&learner, 0), (&voters[2], 0), (&voters[1], 1)] {
        check_alone(node).await;
        assert_eq!(site.mailbox.count(), count);
    }
    let text = site.next_email(OPS, "Problem").await;
    assert_has(&text, &["the majority is lost"]);

    site.stop(1).await;
    site.stop(2).await;
    site.cluster.pass(300_000);
    check_alone(&learner).await;
    assert_eq!(site.mailbox.count(), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn heartbeat_stops_while_an_alert_is_undelivered() {
    let beats = Arc::new(AtomicUsize::new(0));
    let counter = beats.clone();
    let monitor = start_server(move |request| {
        counter.fetch_add(1, Ordering::Relaxed);
        let status = if request.path == "/token" { 200 } else { 404 };
        (status, serde_json::Value::Null)
    })
    .await;
    let wrong = format!("{monitor}/mistyped");
    let site = Site::start(
        1,
        &[
            ("proxy.networks", "127.0.0.1"),
            ("alerts.heartbeat_url", &wrong),
        ],
    )
    .await;
    let node = &site.cluster.nodes[0];
    site.check().await;
    site.pass_minutes(2).await;
    site.check().await;
    assert_eq!(beats.load(Ordering::Relaxed), 2);
    let shown = node.done(&["status"]).await + &node.done(&["settings", "show"]).await;
    assert!(
        shown.contains("status 404") && !shown.contains("mistyped"),
        "{shown}"
    );
    node.done(&["user", "role", "bob@example.com", "auditor"])
        .await;
    let (_, page) = node
        .person_again("bob@example.com")
        .await
        .page("/admin/system")
        .await;
    let (needs_you, _) = page.split_once(r#"id="nodes""#).expect("find the nodes");
    assert!(needs_you.contains("status 404"), "{page}");
    let change = ["settings", "set", "--stdin", "alerts.heartbeat_url"];
    node.run_with(&change, format!("{monitor}/token")).await;

    site.mailbox
        .refuse("MAIL", "535 5.7.139 passwords are turned off");
    let _bug = Bug::plant(node, Job::Counts);
    run_broken_job(node).await;
    site.assert_quiet().await;
    assert_has(&status(node).await, &["accepts no email"]);
    let before = beats.load(Ordering::Relaxed);
    site.pass_minutes(2).await;
    assert_eq!(beats.load(Ordering::Relaxed), before);

    site.mailbox.accept_again();
    site.next_email(ADA, "Problem").await;
    assert_eq!(beats.load(Ordering::Relaxed), before + 1);
    let shown = status(node).await;
    assert!(
        !shown.contains("accepts no email") && !shown.contains("the heartbeat of"),
        "{shown}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn each_leaver_is_reported_to_remaining_admins() {
    let site = Site::start(1, &[]).await;
    let node = &site.cluster.nodes[0];
    for email in [OPS, "cy@example.com"] {
        node.done(&["user", "add", email, "--admin"]).await;
    }
    let directory = TestDirectory::with(&["ada", "cy", "di"]).await;
    crate::fixtures::ldap::connect(node, &crate::fixtures::ldap::table(&[&directory.url])).await;
    directory.data().remove("ada");
    node.run_job(Job::LdapSync).await;
    site.pass_minutes(7).await;
    site.mailbox.receive("cy@example.com", "Problem").await;
    site.next_email(OPS, "Problem at localhost: the local account ada@")
        .await;
    directory.data().remove("cy");
    node.run_job(Job::LdapSync).await;
    site.next_email(OPS, "Problem at localhost: the local account cy@")
        .await;
}

fn process_with_alerts(mailbox: &TestMailbox) -> NodeSetup {
    NodeSetup::new()
        .with("SOJOURN_MAIL_SMTP", &mailbox.url)
        .with("SOJOURN_MAIL_FROM", "id@example.com")
        .with("SOJOURN_ALERTS_RECIPIENTS", OPS)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn repeated_crashes_are_emailed() {
    let mailbox = TestMailbox::start().await;
    let setup = process_with_alerts(&mailbox);
    for _ in 0..3 {
        let node = setup.start();
        setup.done(&["status"]);
        node.kill();
    }
    let node = setup.start();
    assert_has(&setup.run(&["status"]).out, &["not well", "keeps crashing"]);
    crate::kit::wait::until("an email arrives", || mailbox.count() > 0);
    assert_has(
        &mailbox.receive(OPS, "Problem").await.subject,
        &["keeps crashing"],
    );
    node.stop();
    let _node = setup.start();
    setup.done(&["status"]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root for failing disks (tests/all)"]
async fn only_node_emails_its_full_disk() {
    let mailbox = TestMailbox::start().await;
    let setup = process_with_alerts(&mailbox);
    let disk = SmallFilesystem::over(&setup.data());
    let _node = setup.start();
    disk.fill();
    let mut emails = (0..500).map(|number| format!("user{number}@example.com"));
    assert!(emails.any(|email| setup.run(&["user", "add", &email]).status != 0));
    assert_has(&mailbox.receive(OPS, "Problem").await.subject, &["is full"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn alert_that_nobody_accepts_is_retried() {
    for (command, answer) in [
        ("RCPT", "554 Relay access denied"),
        ("DATA", "554 Relay access denied"),
        ("RCPT", "550 5.1.1 User unknown"),
    ] {
        let site = Site::start(1, &[]).await;
        let node = &site.cluster.nodes[0];
        site.mailbox.refuse(command, answer);
        let _bug = Bug::plant(node, Job::Counts);
        run_broken_job(node).await;
        site.assert_quiet().await;
        assert_has(&status(node).await, &["an alert reached no recipient"]);

        site.mailbox.accept_again();
        site.next_email(ADA, "Problem").await;
        assert!(!status(node).await.contains("accepts no email"));
    }
}
