//! Process: a child process that does not outlive its owner, even if a test panics.

use std::ops::{Deref, DerefMut};
use std::process::Child;

use rustix::process::{Pid, Signal, kill_process};

/// A child process. Dropping it ends the process and waits for its end.
///
/// In a struct, declare it before the directory that it uses, because fields are dropped in order.
pub struct Process {
    child: Child,
    last_signal: Signal,
}

impl Process {
    pub fn killed_on_drop(child: Child) -> Self {
        Self {
            child,
            last_signal: Signal::KILL,
        }
    }

    /// For a program that must clean up, such as nginx, which ends its workers on SIGTERM.
    pub fn terminated_on_drop(child: Child) -> Self {
        Self {
            child,
            last_signal: Signal::TERM,
        }
    }

    pub fn signal(&self, signal: Signal) {
        kill_process(Pid::from_child(&self.child), signal).expect("signal the process");
    }

    pub fn has_ended(&mut self) -> bool {
        self.child.try_wait().expect("check the process").is_some()
    }

    /// Sends SIGKILL and waits for the end.
    pub fn kill(&mut self) {
        self.child.kill().expect("kill the process");
        self.child.wait().expect("wait for the process");
    }
}

impl Deref for Process {
    type Target = Child;

    fn deref(&self) -> &Child {
        &self.child
    }
}

impl DerefMut for Process {
    fn deref_mut(&mut self) -> &mut Child {
        &mut self.child
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // the ID of a process that has ended may already belong to another
        if let Ok(None) = self.child.try_wait() {
            let _ = kill_process(Pid::from_child(&self.child), self.last_signal);
            let _ = self.child.wait();
        }
    }
}
