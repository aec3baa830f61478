//! Callgrind: counts the instructions and allocations of a running server.
//!
//! The format of its dumps is described in the chapter "Callgrind Format Specification" of valgrind's manual.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use seccompiler::{
    BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter,
    SeccompRule,
};

use super::shared::node::NodeSetup;

/// From `linux/prctl.h`.
const PR_GET_AUXV: u64 = 0x4155_5856;
/// The functions through which Rust calls any allocator.
const ALLOCATING_FUNCTIONS: [&str; 3] = ["__rust_alloc", "__rust_alloc_zeroed", "__rust_realloc"];

/// The work of all threads of a process, outside the kernel.
pub struct Work {
    pub instructions: f64,
    /// Zero if the program has no symbols.
    pub allocations: f64,
}

/// Counts the work of one process.
pub struct Callgrind {
    /// Callgrind appends the number of each dump to this path.
    file: PathBuf,
    dumps: usize,
}

impl Callgrind {
    pub fn new(file: PathBuf) -> Self {
        let version = Command::new("valgrind").arg("--version").output();
        version.expect("valgrind is missing; hint: apt-get install valgrind");
        hide_auxiliary_vector();
        Self { file, dumps: 0 }
    }

    /// The command that runs `program` under callgrind.
    pub fn command(&self, program: &Path) -> Command {
        let [valgrind, flags @ ..] = self.wrapper();
        let mut command = Command::new(valgrind);
        command.args(flags).arg(program);
        command
    }

    /// Lets the node of this setup run under callgrind.
    pub fn wrap(&self, setup: NodeSetup) -> NodeSetup {
        setup.inside(&self.wrapper().each_ref().map(String::as_str))
    }

    fn wrapper(&self) -> [String; 5] {
        let file = format!("--callgrind-out-file={}", self.file.display());
        [
            "valgrind",
            "--quiet",
            "--tool=callgrind",
            "--compress-strings=no",
            &file,
        ]
        .map(str::to_owned)
    }

    /// The work of the process while `load` runs.
    pub fn count(&mut self, pid: u32, load: impl FnOnce()) -> Work {
        send_command(pid, "zero");
        load();
        send_command(pid, "dump");
        self.dumps += 1;
        let dump = fs::read_to_string(format!("{}.{}", self.file.display(), self.dumps));
        parse_dump(&dump.expect("read the dump"))
    }
}

fn send_command(pid: u32, command: &str) {
    let output = Command::new("vgdb")
        .args([&format!("--pid={pid}"), command])
        .output()
        .expect("run vgdb");
    assert!(output.status.success(), "{output:?}");
}

fn parse_dump(dump: &str) -> Work {
    let mut work = Work {
        instructions: 0.0,
        allocations: 0.0,
    };
    let mut is_allocating = false;
    for line in dump.lines() {
        if let Some(callee) = line.strip_prefix("cfn=") {
            is_allocating = ALLOCATING_FUNCTIONS
                .iter()
                .any(|name| callee.ends_with(name));
        } else if is_allocating && let Some(calls) = line.strip_prefix("calls=") {
            work.allocations += parse_first_number(calls);
        } else if let Some(totals) = line.strip_prefix("totals: ") {
            work.instructions = parse_first_number(totals);
        }
    }
    work
}

fn parse_first_number(text: &str) -> f64 {
    let word = text.split(' ').next().unwrap_or_default();
    word.parse().expect("parse a count")
}

/// Makes `prctl(PR_GET_AUXV)` fail for this thread and its children, as on older kernels.
///
/// valgrind 3.19 passes the call on to the kernel. rustix would then crash on the vDSO, which
/// valgrind has unmapped.
fn hide_auxiliary_vector() {
    let asks_for_vector =
        SeccompCondition::new(0, SeccompCmpArgLen::Dword, SeccompCmpOp::Eq, PR_GET_AUXV);
    let rule = SeccompRule::new(vec![asks_for_vector.expect("build the condition")]);
    let filter = SeccompFilter::new(
        [(libc::SYS_prctl, vec![rule.expect("build the rule")])].into(),
        SeccompAction::Allow,
        SeccompAction::Errno(libc::EINVAL.cast_unsigned()),
        std::env::consts::ARCH
            .try_into()
            .expect("name the architecture"),
    );
    let program = filter
        .and_then(BpfProgram::try_from)
        .expect("compile the filter");
    seccompiler::apply_filter(&program).expect("install the filter");
}
