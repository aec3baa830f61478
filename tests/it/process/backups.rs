//! Backups: `sojourn backup` saves the state of a running node, and `sojourn restore` creates a new
//! node from it.

use std::fs;
use std::io::Write as _;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown, symlink};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use reqwest::{Method, StatusCode};
use serde_json::json;
use sojourn_base::config::BackupRecipient;

use crate::fixtures::devices::AuthenticatorApp;
use crate::fixtures::observer::Observer;
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::TestBrowser;
use crate::harness::program::{NodeProcess, NodeSetup};
use crate::kit::node::ready;
use crate::kit::wait::until;

fn text(path: &Path) -> String {
    path.display().to_string()
}

fn back_up(setup: &NodeSetup, name: &str) -> PathBuf {
    let file = setup.file(name);
    setup.done(&["backup", &text(&file)]);
    file
}

fn cluster(setup: &NodeSetup) -> String {
    setup.json(&["healthcheck"])["cluster"]
        .as_str()
        .expect("read the cluster id")
        .to_owned()
}

/// Writes to a session until `stop` is set, so that the node is busy during a backup. Returns the
/// number of writes.
async fn write_until_stopped(mut visitor: TestBrowser, stop: Arc<AtomicBool>) -> u64 {
    let mut count = 1_000;
    while !stop.load(Ordering::Relaxed) {
        let request = visitor
            .request(Method::PATCH, "/api/v1/session")
            .json(&json!({"count": count}));
        assert_eq!(visitor.send(request).await.status(), StatusCode::OK);
        count += 1;
    }
    count - 1_000
}

/// Starts a node with accounts and sessions, and backs it up while clients write.
async fn backed_up(setup: &NodeSetup) -> (NodeProcess, Observer, PathBuf) {
    let node = setup.start();
    let mut observer = Observer::of_some_life(&node).await;
    let mut others = Observer::default();
    for name in ["carl", "dora", "emil"] {
        others.person(&node, &format!("{name}@example.com")).await;
    }
    let stop = Arc::new(AtomicBool::new(false));
    let write = |(visitor, _): &(TestBrowser, u64)| {
        tokio::spawn(write_until_stopped(visitor.clone(), stop.clone()))
    };
    let tasks: Vec<_> = others.live.iter().map(write).collect();
    let first = back_up(setup, "first");
    // when the second backup starts, there is a snapshot, and there are log entries after it
    observer.count().await;
    let file = back_up(setup, "second");
    stop.store(true, Ordering::Relaxed);
    for task in tasks {
        assert!(
            task.await.expect("write until stopped") > 0,
            "the node was idle"
        );
    }
    assert_eq!(
        fs::metadata(&first)
            .expect("read the file mode")
            .permissions()
            .mode()
            & 0o777,
        0o600
    );
    (node, observer, file)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backup_contains_all_acknowledged_writes() {
    let setup = NodeSetup::new();
    let (node, mut observer, file) = backed_up(&setup).await;
    let new = NodeSetup::new();
    let output = new.done(&["restore", &text(&file), "--keep-sessions"]);
    assert!(
        output.starts_with("restored into ") && output.contains("sojourn serve"),
        "{output}"
    );
    let restored = new.start();
    observer.finds_all(&restored).await;
    assert_ne!(
        cluster(&new),
        cluster(&setup),
        "the restored node has the id of the old cluster"
    );
    // the restored node accepts writes, and keeps them after a kill
    for (visitor, _) in &mut observer.live {
        *visitor = visitor.at_url(&restored.url);
    }
    observer.person(&restored, "frida@example.com").await;
    observer.count().await;
    restored.kill();
    observer.finds_all(&new.start()).await;
    assert_eq!(node.stop(), Some(0));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "is slow (.ci/run)"]
async fn restore_ends_all_sessions_by_default() {
    let setup = NodeSetup::new();
    let (_node, mut observer, file) = backed_up(&setup).await;
    let new = NodeSetup::new();
    new.done(&["restore", &text(&file)]);
    let restored = new.start();
    observer
        .dead
        .extend(observer.live.drain(..).map(|(visitor, _)| visitor));
    observer.finds_all(&restored).await;
    let listed = new.json(&["session", "list"]);
    // only the new sessions, in which the observer has just signed in again
    assert_eq!(
        listed.as_array().map(Vec::len),
        Some(observer.people.len()),
        "{listed}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "is slow (.ci/run)"]
async fn restore_refuses_damaged_backup_and_writes_nothing() {
    let setup = NodeSetup::new();
    let (_node, observer, file) = backed_up(&setup).await;
    let backup = fs::read(&file).expect("read the file");
    let (mut rng, seed) = SeededRng::seeded();
    let mut damages = vec![
        Vec::new(),
        backup[..7].to_vec(),
        backup[..backup.len() / 2].to_vec(),
    ];
    damages.push(backup[..backup.len() - 1].to_vec());
    for _ in 0..12 {
        let mut flipped = backup.clone();
        flipped[rng.below(backup.len() as u64) as usize] ^= 1 << rng.below(8);
        damages.push(flipped);
    }
    let new = NodeSetup::new();
    let damaged = new.file("damaged");
    for (at, bytes) in damages.iter().enumerate() {
        fs::write(&damaged, bytes).expect("write the file");
        let refused = new.run(&["restore", &text(&damaged)]);
        assert_eq!(
            refused.status, 1,
            "damage {at}, TEST_SEED={seed}: {}",
            refused.out
        );
        assert!(
            refused.err.contains(&text(&damaged)),
            "damage {at}: {}",
            refused.err
        );
        assert!(
            refused.err.contains("damaged") && refused.err.contains("hint: "),
            "damage {at}: {}",
            refused.err
        );
        let left = fs::read_dir(new.data()).map_or(0, Iterator::count);
        assert_eq!(left, 0, "damage {at}: the data directory is not empty");
    }
    let missing = new.run(&["restore", "/nowhere"]);
    assert!(
        missing.status == 1 && missing.err.contains("/nowhere"),
        "{}",
        missing.err
    );
    new.done(&["restore", &text(&file), "--keep-sessions"]);
    observer.finds_all(&new.start()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "is slow (.ci/run)"]
async fn node_refuses_to_start_after_unfinished_restore() {
    let setup = NodeSetup::new();
    let (_node, observer, file) = backed_up(&setup).await;
    let (mut rng, seed) = SeededRng::seeded();
    let mut interrupted = 0;
    for round in 0..10 {
        let new = NodeSetup::new();
        let mut restoring = new
            .command(&["restore", &text(&file), "--keep-sessions"])
            .spawn()
            .expect("start the restore");
        std::thread::sleep(std::time::Duration::from_millis(rng.below(60)));
        restoring.kill().expect("kill the restore");
        restoring.wait().expect("wait for the restore");
        let empty = fs::read_dir(new.data()).map_or(0, Iterator::count) == 0;
        match new.spawn().ready() {
            // killed before it wrote anything: a new node
            Ok(_) if empty => {}
            // killed after it had finished
            Ok(node) => observer.finds_all(&node).await,
            Err(ended) => {
                interrupted += 1;
                assert_eq!(
                    ended.status,
                    Some(1),
                    "round {round}, TEST_SEED={seed}: {}",
                    ended.log
                );
                assert!(
                    ended.log.contains("restore") && ended.log.contains("hint: "),
                    "{}",
                    ended.log
                );
                assert!(ended.log.contains(&text(&new.data())), "{}", ended.log);
                assert_eq!(
                    new.run(&["restore", &text(&file)]).status,
                    1,
                    "the directory is not empty"
                );
            }
        }
    }
    println!("{interrupted} of 10 restores were interrupted");
}

#[test]
fn restore_refuses_a_directory_with_data() {
    let setup = NodeSetup::new();
    let node = setup.start();
    back_up(&setup, "backup");
    assert_eq!(node.stop(), Some(0));
    let refused = setup.run(&["restore", &text(&setup.file("backup"))]);
    assert_eq!(refused.status, 1);
    assert!(
        refused.err.contains("is not empty") && refused.err.contains("hint: "),
        "{}",
        refused.err
    );
    assert_eq!(
        setup.start().stop(),
        Some(0),
        "the refused restore changed the directory"
    );
}

#[test]
fn failed_backup_leaves_no_file() {
    let setup = NodeSetup::new();
    let _node = setup.start();
    for target in ["/nowhere/backup".to_owned(), text(&setup.data())] {
        let refused = setup.run(&["backup", &target]);
        assert_eq!(refused.status, 1, "{target}");
        assert!(
            refused.err.contains("cannot write") && refused.err.contains("hint: "),
            "{}",
            refused.err
        );
    }
    let partial = fs::read_dir(setup.data())
        .expect("read the directory")
        .flatten();
    assert_eq!(
        partial
            .filter(|item| item.file_name().to_string_lossy().starts_with("backup"))
            .count(),
        0
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "is slow (.ci/run)"]
async fn backup_and_restore_work_through_pipes() {
    let setup = NodeSetup::new();
    let node = setup.start();
    let observer = Observer::of_some_life(&node).await;
    let link = setup.file("stdout");
    symlink("/proc/self/fd/1", &link).expect("create the link");
    for target in ["-", "/dev/stdout", &text(&link)] {
        let output = setup
            .command(&["backup", target])
            .output()
            .expect("run the backup");
        let messages = String::from_utf8_lossy(&output.stderr);
        assert!(
            output.status.success() && messages.contains("wrote"),
            "{target}: {messages}"
        );
        let new = NodeSetup::new();
        let restored = new.run_with(&["restore", "-", "--keep-sessions"], &output.stdout);
        assert_eq!(restored.status, 0, "{target}: {}", restored.err);
        observer.finds_all(&new.start()).await;
        let cut =
            NodeSetup::new().run_with(&["restore", "-"], &output.stdout[..output.stdout.len() - 1]);
        assert!(
            cut.status == 1 && cut.err.contains("standard input is damaged"),
            "{target}: {}",
            cut.err
        );
    }
    assert!(link.is_symlink() && !setup.file("-").exists());
}

#[test]
fn failed_restore_from_pipe_leaves_an_empty_directory() {
    let setup = NodeSetup::new();
    let refused = setup.run_with(&["restore", "-"], b"no backup");
    assert!(
        refused.status == 1 && refused.err.contains("hint: "),
        "{}",
        refused.err
    );
    assert_eq!(
        fs::read_dir(setup.data())
            .expect("read the directory")
            .count(),
        0
    );
}

#[test]
#[ignore = "needs root to change the owner of files (tests/all)"]
fn restore_by_root_keeps_the_owner() {
    assert!(rustix::process::geteuid().is_root(), "this test needs root");
    let setup = NodeSetup::new();
    let _node = setup.start();
    let file = back_up(&setup, "backup");
    let new = NodeSetup::new();
    // like a new disk, whose directory belongs to the user of the service
    fs::create_dir_all(new.data().join("lost+found")).expect("create the directories");
    let owner = 65_534;
    chown(new.data(), Some(owner), Some(owner)).expect("change the owner");
    let output = new.done(&["restore", &text(&file)]);
    assert!(
        output.contains("start the node as the user ") && !output.contains("sojourn serve"),
        "{output}"
    );
    let below = |path: PathBuf| {
        fs::read_dir(path)
            .expect("read the directory")
            .map(|item| item.expect("read").path())
    };
    let files: Vec<PathBuf> = below(new.data())
        .chain(below(new.data().join("snapshots")))
        .collect();
    assert!(files.len() > 5, "{files:?}");
    for file in files {
        let metadata = fs::symlink_metadata(&file).expect("read the owner");
        // only root may read what a repair of the disk finds
        let expected = if file.ends_with("lost+found") {
            0
        } else {
            owner
        };
        assert_eq!(
            (metadata.uid(), metadata.gid()),
            (expected, expected),
            "{}",
            file.display()
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "is slow (.ci/run)"]
async fn scheduled_backup_is_encrypted_copied_and_restored() {
    let keeper = NodeSetup::new();
    let key = text(&keeper.file("backup.key"));
    let public = keeper.done(&["backup", "--new-key", &key]);
    let again = keeper.run(&["backup", "--new-key", &key]);
    assert!(
        again.status == 1 && again.err.contains("hint: "),
        "{}",
        again.err
    );
    let setup = NodeSetup::new();
    let [folder, copies] = ["backups", "copies"].map(|name| text(&setup.file(name)));
    fs::create_dir(&copies).expect("create a directory");
    let setup = setup
        .with("SOJOURN_BACKUP_FOLDER", &folder)
        .with("SOJOURN_BACKUP_RECIPIENTS", public.trim())
        .with("SOJOURN_BACKUP_COMMAND", &format!("cp \"$1\" {copies}"))
        .with("SOJOURN_BACKUP_KEEP", "2");
    let node = setup.start();
    until("the first backup exists", || {
        setup.run(&["status"]).out.contains("\nlast backup: ")
    });
    let mut observer = Observer::of_some_life(&node).await;
    AuthenticatorApp::add(
        &mut observer.live[0].0,
        jiff::Timestamp::now().as_millisecond(),
    )
    .await;
    let app = [
        "app",
        "add",
        "wiki",
        "--callback",
        "http://localhost:4000/callback",
    ];
    setup.done(&app);
    observer.count().await;
    let listed = |setup: &NodeSetup| {
        [
            setup.json(&["user", "show", "ada@example.com"])["factors"].clone(),
            setup.json(&["app", "list"]),
        ]
    };
    let before = listed(&setup);
    assert!(
        before[0]
            .as_array()
            .is_some_and(|factors| !factors.is_empty()),
        "{}",
        before[0]
    );
    let made = setup.done(&["backup", "--now"]);
    let file = made
        .split_whitespace()
        .nth(1)
        .expect("read the path")
        .to_owned();
    assert!(
        file.ends_with(".backup.age") && file.starts_with(&folder),
        "{made}"
    );

    // at the place of the copy, with the private key
    let name = Path::new(&file).file_name().expect("read the file name");
    let copy = text(&Path::new(&copies).join(name));
    assert_eq!(
        fs::read(&copy).expect("read the copy"),
        fs::read(&file).expect("read the file")
    );
    let refused = keeper.run(&["restore", &copy]);
    assert!(
        refused.status == 2 && refused.err.contains("--key FILE"),
        "{}",
        refused.err
    );
    let checked = keeper.done(&["backup", "--check", &copy, "--key", &key]);
    assert!(
        checked.contains(" can be restored: 2 accounts, "),
        "{checked}"
    );
    keeper.done(&["restore", &copy, "--key", &key, "--keep-sessions"]);
    let restored = keeper.start();
    // they demand a second factor now
    observer.people.remove(0);
    observer.finds_all(&restored).await;
    assert_eq!(listed(&keeper), before);
    assert_eq!(node.stop(), Some(0));
}

#[test]
fn manual_backup_is_encrypted_unless_plain() {
    let keeper = NodeSetup::new();
    let key = text(&keeper.file("backup.key"));
    let public = keeper.done(&["backup", "--new-key", &key]);
    let setup = NodeSetup::new();
    let recipients = format!("backup.recipients = ['{}']", public.trim());
    let settings = setup.file("node.toml");
    fs::write(&settings, recipients).expect("write the settings");
    // only the node reads them
    let _node = ready(setup.spawn_with(&["serve", "--config", &text(&settings)]));
    let [file, plain] = ["file", "plain"].map(|name| text(&setup.file(name)));
    let said = setup.done(&["backup", &file]);
    assert!(said.contains("), encrypted to backup.recipients"), "{said}");
    let piped = setup.command(&["backup", "--stale", "-"]).output();
    let piped = piped.expect("run the backup");
    assert!(String::from_utf8_lossy(&piped.stderr).contains("), encrypted to"));
    let encrypted = fs::read(&file).expect("read the backup");
    let check = ["backup", "--check", "-", "--key", &key];
    for backup in [&encrypted, &piped.stdout] {
        let refused = keeper.run_with(&check[..3], backup);
        assert!(refused.err.contains("--key FILE"), "{}", refused.err);
        assert_eq!(keeper.run_with(&check, backup).status, 0);
    }
    let cut = keeper.run_with(&check, &encrypted[..encrypted.len() - 1]);
    assert_eq!(cut.status, 1, "{}", cut.err);
    let said = setup.done(&["backup", "--plain", &plain]);
    assert!(said.contains("not encrypted"), "{said}");
    keeper.done(&["backup", "--check", &plain]);

    // as `sojourn backup - | age -r RECIPIENT` does
    let recipient: BackupRecipient = public.parse().expect("parse the public key");
    let encryptor = age::Encryptor::with_recipients(std::iter::once(recipient.as_recipient()));
    let writer = encryptor.expect("use the key").wrap_output(Vec::new());
    let mut writer = writer.expect("write the header");
    writer.write_all(&encrypted).expect("encrypt the backup");
    let twice = writer.finish().expect("finish the file");
    for command in [&check[..], &["restore", "-", "--key", &key]] {
        let refused = keeper.run_with(command, &twice);
        assert!(
            refused.err.contains("is encrypted twice"),
            "{}",
            refused.err
        );
    }
}

#[test]
fn failed_copies_replace_no_older_backups() {
    let setup = NodeSetup::new();
    let [folder, disk] = ["backups", "disk"].map(|name| text(&setup.file(name)));
    let setup = setup
        .with("SOJOURN_BACKUP_FOLDER", &folder)
        .with("SOJOURN_BACKUP_KEEP", "2")
        .with("SOJOURN_BACKUP_COMMAND", &format!("cp \"$1\" {disk}/"));
    let _node = setup.start();
    let count = || fs::read_dir(&folder).map_or(0, Iterator::count);
    until("the first backup has failed", || {
        setup
            .run(&["status"])
            .out
            .contains("could not make the backup: backup.command failed")
    });
    for _ in 0..3 {
        let failed = setup.run(&["backup", "--now"]);
        assert_eq!((failed.status, count()), (1, 1), "{}", failed.err);
    }
    fs::create_dir(&disk).expect("create a directory");
    setup.done(&["backup", "--now"]);
    assert!(setup.run(&["status"]).out.starts_with("all is well: "));
}

#[test]
fn crashes_during_the_copy_delete_no_backup() {
    let setup = NodeSetup::new();
    let [folder, attempts] = ["backups", "attempts"].map(|name| setup.file(name));
    // the command kills its node twice, and then works
    let command = format!(
        "echo \"$1\" >> {0}; [ $(wc -l < {0}) -gt 2 ] || kill -9 $PPID",
        text(&attempts)
    );
    let setup = setup
        .with("PATH", "/usr/bin:/bin")
        .with("SOJOURN_BACKUP_FOLDER", &text(&folder))
        .with("SOJOURN_BACKUP_KEEP", "1")
        .with("SOJOURN_BACKUP_COMMAND", &command);
    let crash = || {
        if let Ok(mut node) = setup.spawn().ready() {
            node.wait();
        }
        fs::read_to_string(&attempts).expect("read the attempts")
    };
    let first = crash();
    let (start, _) = first.rsplit_once('-').expect("find the time in the name");
    let older = PathBuf::from(format!("{start}-20200101T030000Z.backup"));
    fs::write(&older, "").expect("write an older backup");
    assert_eq!(crash(), first.repeat(2), "it copies the same file");

    let _node = setup.start();
    let status = setup.run(&["status"]);
    assert!(
        status.status == 1 && status.out.contains("stopped while backup.command ran"),
        "{}",
        status.out
    );
    assert!(older.exists());
    setup.done(&["backup", "--now"]);
    assert_eq!(fs::read_dir(&folder).map_or(0, Iterator::count), 1);
    assert!(setup.done(&["status"]).contains(" ago)"));
}

#[test]
fn private_key_in_the_settings_is_never_shown() {
    let setup = NodeSetup::new();
    let key = setup.file("backup.key");
    setup.done(&["backup", "--new-key", &text(&key)]);
    let key = fs::read_to_string(&key).expect("read the key");
    let private = key.lines().last().expect("find the private key").to_owned();
    for value in [
        private.clone(),
        private.to_lowercase(),
        private[9..].to_owned(),
    ] {
        let wrong = NodeSetup::new().with("SOJOURN_BACKUP_RECIPIENTS", &value);
        for command in [&["config", "check"][..], &["serve"]] {
            let refused = wrong.run(command);
            let shown = refused.out + &refused.err;
            assert!(
                refused.status == 2 && shown.contains("backup.recipients"),
                "{shown}"
            );
            assert!(!shown.contains(&value[20..40]), "the key is shown");
        }
    }
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn empty_cluster_beside_backups_is_reported_until_acknowledged() {
    const PROBLEM: &str = "this cluster was created empty";
    let is_reported = |setup: &NodeSetup| setup.run(&["status"]).out.contains(PROBLEM);
    let old = NodeSetup::new();
    let folder = text(&old.file("backups"));
    let [old, restored, empty] = [old, NodeSetup::new(), NodeSetup::new()]
        .map(|setup| setup.with("SOJOURN_BACKUP_FOLDER", &folder));
    let _old = old.start();
    old.done(&["backup", "--now"]);
    restored.done(&["restore", &text(&back_up(&old, "file"))]);
    let _restored = restored.start();
    assert!(!is_reported(&old) && !is_reported(&restored));

    let node = empty.start();
    assert!(node.log().contains(PROBLEM), "{}", node.log());
    empty.done(&["backup", "--now"]);
    assert_eq!(node.stop(), Some(0));
    let _node = empty.start();
    assert!(is_reported(&empty));
    assert_eq!(empty.run(&["status"]).status, 1);
    empty.done(&["backup", "--acknowledge"]);
    assert!(!is_reported(&empty));
}
