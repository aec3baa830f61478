//! Paused machines: what a node does after its machine stood still or its clock was wrong.
//!
//! Each test starts the real program.

use std::io;
use std::os::unix::process::CommandExt as _;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

use crate::harness::program::{NodeSetup, PATIENCE};

/// Lets the kernel end this process when it asks for the state of the clock, as systemd does with
/// `SystemCallFilter=@system-service`.
fn forbid_clock_state() -> io::Result<()> {
    let number =
        |call: libc::c_long| u32::try_from(call).expect("convert the number of the system call");
    let instruction = |code: u32, jt, jf, k| libc::sock_filter {
        code: u16::try_from(code).unwrap_or(0),
        jt,
        jf,
        k,
    };
    let is_equal = libc::BPF_JMP | libc::BPF_JEQ | libc::BPF_K;
    let mut filter = [
        instruction(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, 0, 0, 0),
        instruction(is_equal, 1, 0, number(libc::SYS_adjtimex)),
        instruction(is_equal, 0, 1, number(libc::SYS_clock_adjtime)),
        instruction(
            libc::BPF_RET | libc::BPF_K,
            0,
            0,
            libc::SECCOMP_RET_KILL_PROCESS,
        ),
        instruction(libc::BPF_RET | libc::BPF_K, 0, 0, libc::SECCOMP_RET_ALLOW),
    ];
    let program = libc::sock_fprog {
        len: 5,
        filter: filter.as_mut_ptr(),
    };
    // SAFETY: `program` describes `filter`, and both live until the calls return
    let is_set = unsafe {
        libc::prctl(libc::PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0
            && libc::prctl(
                libc::PR_SET_SECCOMP,
                libc::SECCOMP_MODE_FILTER,
                &raw const program,
            ) == 0
    };
    if is_set {
        Ok(())
    } else {
        Err(io::Error::last_os_error())
    }
}

#[test]
fn node_runs_where_clock_state_is_forbidden() {
    let setup = NodeSetup::new();
    let mut command = setup.command(&["serve"]);
    // SAFETY: the function only makes system calls
    unsafe { command.pre_exec(forbid_clock_state) };
    let mut node = command.spawn().expect("run the binary");
    let started = Instant::now();
    while setup.run(&["status"]).status != 0 {
        assert!(
            started.elapsed() < PATIENCE && node.try_wait().expect("look for the node").is_none(),
            "no status"
        );
        std::thread::sleep(Duration::from_millis(100));
    }
    // the clocks are compared once a second
    std::thread::sleep(Duration::from_millis(2_500));
    assert_eq!(
        node.try_wait().expect("look for the node"),
        None,
        "the node runs on"
    );
    kill_process(Pid::from_child(&node), Signal::TERM).expect("stop the node");
    assert!(node.wait().expect("wait for the node").success());
}
