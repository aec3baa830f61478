//! Preload: compiles the small C libraries that a process loads with `LD_PRELOAD`.

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Compiles a library, and returns its path.
pub fn compile_library(name: &str, source: &[u8]) -> PathBuf {
    let library = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{name}.so"));
    // a rename, because other test processes compile and use it, too
    let draft = library.with_extension(std::process::id().to_string());
    let mut compiler = Command::new("cc");
    compiler
        .args(["-x", "c", "-shared", "-fPIC", "-o"])
        .arg(&draft)
        .arg("-")
        .stdin(Stdio::piped());
    let mut compiler = compiler.spawn().expect("run the C compiler");
    let mut input = compiler.stdin.take().expect("take the standard input");
    input
        .write_all(source)
        .expect("pass the source to the compiler");
    drop(input);
    assert!(
        compiler.wait().expect("wait for the compiler").success(),
        "{name}.c does not compile"
    );
    fs::rename(&draft, &library).expect("rename the library");
    library
}
