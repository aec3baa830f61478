//! Forks: waits until no child process has copies of a stopped node's locks and sockets.
//!
//! All tests share one process. When one of them starts a program, the child has a copy of every
//! open file until it calls `exec`. On a busy machine, that can outlast the restart of a node.

use std::io::{self, PipeReader, PipeWriter, Read as _};

/// A pipe, which each child that is forked during its life inherits until `exec`.
pub struct ForkWatch {
    reader: PipeReader,
    writer: PipeWriter,
}

impl ForkWatch {
    pub fn start() -> Self {
        let (reader, writer) = io::pipe().expect("create a pipe");
        Self { reader, writer }
    }

    /// Returns once all children that were forked since the start have called `exec`.
    pub fn wait(mut self) {
        drop(self.writer);
        self.reader
            .read_to_end(&mut Vec::new())
            .expect("read the pipe");
    }
}
