//! Main: runs the command line and reports its error.
//!
//! The code is in the crates beside this file. `docs/project/architecture.md` is their map.

#[cfg(any(target_env = "musl", test))]
mod musl;

use std::process::ExitCode;

/// Cheaper than the system's allocator with many threads: a write through three nodes makes
/// hundreds of allocations.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    #[cfg(target_os = "linux")]
    {
        // some systems give every process huge pages, of which an idle node would use a small
        // part; a failure only costs memory
        let _ = rustix::thread::disable_transparent_huge_pages(true);
    }
    match sojourn_cli::run(std::env::args_os()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => failure.report(),
    }
}
