//! Debian: a small Debian that boots its own systemd.
//!
//! `tests/all` creates the folders. A booted system keeps no changes, so several can share one
//! folder.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};

use rustix::process::{Pid, Signal, kill_process};

use crate::kit::wait::until;

/// Lets systemd boot inside a container or on a real machine, with cgroups of its own.
const BOOT: &str = r#"
mount -t tmpfs tmpfs /run
# a new network namespace has none
! mountpoint --quiet /sys/fs/cgroup || umount --recursive /sys/fs/cgroup
mount -t cgroup2 none /sys/fs/cgroup
folder=$1 share=$2
shift 2
exec systemd-nspawn --directory "$folder" --volatile=overlay --boot --register=no --keep-unit --console=read-only \
    --bind "$share:/test" "$@"
"#;

/// The folder of a Debian release, which `tests/all` creates.
pub fn folder(release: &str) -> PathBuf {
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).parent();
    let folder = target
        .expect("find the target directory")
        .join("debian")
        .join(release);
    assert!(
        folder.join("complete").exists(),
        "{} is missing\nhint: tests/all creates it",
        folder.display()
    );
    folder
}

/// A running system; killed when dropped.
pub struct BootedDebian {
    process: Child,
    /// The process id of its systemd.
    leader: String,
}

impl BootedDebian {
    /// Boots this release. It sees the folder `share` as `/test`. `network` is the command that
    /// enters its network namespace; without one, it has only its own loopback.
    pub fn boot(release: &str, share: &Path, network: Option<[String; 4]>) -> Self {
        let mut words: Vec<String> = network.iter().flatten().cloned().collect();
        words.extend(["unshare", "--mount", "--propagation", "private"].map(str::to_owned));
        words.extend(["sh", "-euc", BOOT, "sh"].map(str::to_owned));
        let mut command = Command::new(&words[0]);
        command.args(&words[1..]).arg(folder(release)).arg(share);
        if network.is_none() {
            command.arg("--private-network");
        }
        let console = share.join(format!("{release}.console"));
        let out = File::create(&console).expect("create the file");
        let process = command
            .stdin(Stdio::null())
            .stderr(out.try_clone().expect("use the file twice"))
            .stdout(out)
            .spawn()
            .expect("run unshare");
        let mut system = Self {
            process,
            leader: String::new(),
        };
        // each of these commands replaces the one before, so the process becomes that of nspawn
        let children = format!("/proc/{0}/task/{0}/children", system.process.id());
        until("systemd has booted", || {
            let has_ended = system.process.try_wait().expect("wait for the system");
            assert!(
                has_ended.is_none(),
                "{release} does not boot: {}",
                fs::read_to_string(&console).unwrap_or_default()
            );
            let found = fs::read_to_string(&children).unwrap_or_default();
            found.trim().clone_into(&mut system.leader);
            !system.leader.is_empty() && system.succeeds("systemctl is-active multi-user.target")
        });
        system
    }

    /// Runs a script as root.
    pub fn run(&self, script: &str) -> Output {
        Command::new("nsenter")
            .args(["--all", "--target", &self.leader, "--wd=/root"])
            .args(["env", "-i", "HOME=/root", "DEBIAN_FRONTEND=noninteractive"])
            .args(["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin"])
            .args(["sh", "-euc", script])
            .stdin(Stdio::null())
            .output()
            .expect("run nsenter")
    }

    pub fn succeeds(&self, script: &str) -> bool {
        self.run(script).status.success()
    }

    /// Runs a script that must succeed, and returns what it prints.
    pub fn done(&self, script: &str) -> String {
        let output = self.run(script);
        let text = String::from_utf8_lossy(&output.stdout).into_owned();
        assert!(
            output.status.success(),
            "{script}: {text}{}",
            String::from_utf8_lossy(&output.stderr)
        );
        text
    }
}

impl Drop for BootedDebian {
    fn drop(&mut self) {
        // with its first process, the kernel ends all others of the system
        if let Some(leader) = self.leader.parse().ok().and_then(Pid::from_raw) {
            let _ = kill_process(leader, Signal::KILL);
        }
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
