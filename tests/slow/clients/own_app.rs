//! Own app: `docs/start/own-app.md` works as written, and so do its three examples.
//!
//! The scripts in `tests/support/clients/own_app` do the work, with npm and Playwright as a
//! developer would.

use std::path::Path;

use super::command;
use crate::fixtures::clients::{installed, scripts};
use crate::harness::{free_address, reserve_port};

/// Returns a free port, and also reserves the next one, which `sojourn dev` takes for Redis.
fn reserve_ports() -> u16 {
    loop {
        let port = free_address().port();
        if reserve_port(port + 1).is_some() {
            return port;
        }
    }
}

/// Runs a script in a new folder below `libraries`, where Node.js looks for packages.
fn run(script: &str, libraries: &Path) {
    let folder = tempfile::TempDir::with_prefix_in("app-", libraries);
    let folder = folder.expect("create a directory; hint: tests/all installs the libraries");
    let ports = [reserve_ports(), reserve_ports()];
    let output = command(&format!("own_app/{script}"))
        .arg(env!("CARGO_BIN_EXE_sojourn"))
        .arg(folder.path())
        .args(ports.map(|port| port.to_string()))
        .current_dir(scripts())
        .output()
        .expect("run Node.js");
    let out = String::from_utf8_lossy(&output.stdout);
    let err = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && out.ends_with("ok\n"), "{err}");
}

#[test]
#[ignore = "needs real clients (tests/all)"]
fn guide_works_with_the_npm_package() {
    run("guide.cjs", &installed());
}

#[test]
#[ignore = "needs a browser and real clients (tests/all)"]
fn express_works_in_development_and_production() {
    run("example.cjs express", &installed());
}

#[test]
#[ignore = "needs a browser and real clients (tests/all)"]
fn fastapi_works_in_development_and_production() {
    run("example.cjs fastapi", &installed());
}

#[test]
#[ignore = "needs a browser and real clients (tests/all)"]
fn nextjs_works_in_development_and_production() {
    run("example.cjs nextjs", &installed().with_file_name("nextjs"));
}

#[test]
#[ignore = "needs real clients (tests/all)"]
fn generated_client_runs_the_backend_guide() {
    run("generated_client.cjs", &installed());
}
