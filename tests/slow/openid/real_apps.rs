//! Real apps: unmodified software signs people in, set up only by what `sojourn app add` printed.
//!
//! A person uses all of them in Chromium. Each page of Sojourn comes from another node than the one
//! before, and the leader dies while she signs in.

use std::net::TcpStream;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::process::{Command, Stdio};

use tempfile::TempDir;

use crate::clients;
use crate::fixtures::chromium::{BrowserWindow, Chromium, JavaScript};
use crate::fixtures::openid::ADA;
use crate::fixtures::processes::free_address;
use crate::harness::program::NodeSetup;
use crate::harness::{PASSWORD, eventually};
use crate::kit::process::Process;
use crate::kit::wait::until;
use crate::process::site::Site;

/// The values of `--for` that tests can run. Their start pages show the user's id in `#user`.
const LIBRARIES: [&str; 6] = [
    "passport-openidconnect",
    "openid-client",
    "express-openid-connect",
    "authlib",
    "apache",
    "oidc-client-ts",
];

/// An app with OpenID Connect. It ends when this is dropped.
pub struct RunningApp {
    /// On SIGTERM, Apache also ends its workers.
    _process: Process,
    pub url: String,
    _dir: Option<TempDir>,
}

impl RunningApp {
    /// Adds an app to the cluster of this node, and starts it with the settings that the command
    /// prints.
    pub fn start(setup: &NodeSetup, library: &str) -> Self {
        Self::start_edited(setup, library, library, |settings| settings)
    }

    /// The same under another name, and with changed settings.
    pub fn start_edited(
        setup: &NodeSetup,
        name: &str,
        library: &str,
        edit: fn(String) -> String,
    ) -> Self {
        let (address, url) = free_app_address();
        let callback = format!("{url}/callback");
        let logout_url = match library {
            "apache" => format!("{callback}?logout=backchannel"),
            _ => format!("{url}/backchannel-logout"),
        };
        let mut args = vec![
            "app",
            "add",
            name,
            "--for",
            library,
            "--callback",
            &callback,
        ];
        match library {
            "apache" | "express-openid-connect" => args.extend(["--logout-url", &logout_url]),
            "oidc-client-ts" => args.push("--public"),
            _ => {}
        }
        let settings = edit(setup.done(&args));
        let (program, mut command) = match library {
            "apache" => ("openid_apache.conf", Command::new("/usr/sbin/apache2")),
            "authlib" => ("openid_app.py", clients::command("venv openid_app.py")),
            "oidc-client-ts" => ("openid_page.cjs", clients::command("openid_page.cjs")),
            _ => ("openid_app.mjs", clients::command("openid_app.mjs")),
        };
        let dir = tempfile::tempdir().expect("create a directory");
        let (_, port) = address.rsplit_once(':').expect("split the address");
        write_program(dir.path(), program, port, &settings);
        match library {
            "apache" => command
                .args(["-D", "FOREGROUND", "-f"])
                .arg(dir.path().join(program)),
            _ => command.arg(port),
        };
        command.current_dir(dir.path());
        Self::spawn(command, &address, url, Some(dir))
    }

    /// Adds an app, and starts an unmodified program of `cluster/examples` as its README says.
    pub fn example(setup: &NodeSetup, client: &str) -> Self {
        let (address, url) = free_app_address();
        let callback = format!("{url}/callback");
        let logout_url = format!("{url}/backchannel-logout");
        let (_, name) = client
            .split_once("openid_")
            .expect("find the name of the example");
        let mut args = vec![
            "app",
            "add",
            name,
            "--for",
            "shell",
            "--callback",
            &callback,
        ];
        let program = if client.ends_with(".mjs") {
            args.extend(["--logout-url", &logout_url]);
            clients::examples::javascript_example(client)
        } else {
            clients::command(client)
        };
        let settings = setup.done(&args);
        let mut command = Command::new("sh");
        command
            .arg("-c")
            .arg(format!("{settings}exec \"$@\""))
            .arg("sh");
        command.arg(program.get_program()).args(program.get_args());
        command.envs(
            program
                .get_envs()
                .filter_map(|(variable, value)| Some((variable, value?))),
        );
        let examples = Path::new(env!("CARGO_MANIFEST_DIR")).join("cluster/examples");
        command.current_dir(program.get_current_dir().unwrap_or(&examples));
        Self::spawn(command, &address, url, None)
    }

    fn spawn(mut command: Command, address: &str, url: String, dir: Option<TempDir>) -> Self {
        command
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        let process = command
            .spawn()
            .map(Process::terminated_on_drop)
            .unwrap_or_else(|e| panic!("{command:?}: {e}\nhint: tests/all installs it"));
        let app = Self {
            _process: process,
            url,
            _dir: dir,
        };
        until(&format!("{command:?} listens"), || {
            TcpStream::connect(address).is_ok()
        });
        app
    }

    /// Where people begin to sign in.
    fn sign_in_url(&self) -> String {
        format!("{}/login", self.url)
    }
}

/// A free address for an app, and its URL for browsers.
fn free_app_address() -> (String, String) {
    let address = free_address();
    let url = address.replace("127.0.0.1", "http://localhost");
    (address, url)
}

/// Copies a program of `tests/support/clients`, and replaces its line `SETTINGS` with the settings.
fn write_program(dir: &Path, program: &str, port: &str, settings: &str) {
    // if root starts Apache, its workers run as another user
    std::fs::set_permissions(dir, PermissionsExt::from_mode(0o755)).expect("set the mode");
    symlink(
        crate::fixtures::clients::installed().join("node_modules"),
        dir.join("node_modules"),
    )
    .expect("link the packages");
    let page = "openid_apache.html";
    std::fs::copy(
        crate::fixtures::clients::scripts().join(page),
        dir.join(page),
    )
    .expect("copy the page");
    let template = std::fs::read_to_string(crate::fixtures::clients::scripts().join(program))
        .expect("read the program");
    let lines = template
        .lines()
        .map(|line| match line.trim_start_matches(['/', '#', ' ']) {
            "SETTINGS" => settings.to_owned(),
            _ => line
                .replace("DIRECTORY", &dir.display().to_string())
                .replace("PORT", port),
        });
    std::fs::write(
        dir.join(program),
        lines.collect::<Vec<_>>().join("\n") + "\n",
    )
    .expect("write the program");
}

/// Adds an approved account for Ada. Returns its id.
pub fn add_ada(setup: &NodeSetup) -> String {
    let added = setup.run_with(
        &["user", "add", ADA, "--password-stdin"],
        PASSWORD.as_bytes(),
    );
    assert_eq!(added.status, 0, "{}", added.err);
    setup.json(&["user", "show", ADA])["id"]
        .as_str()
        .expect("read the id")
        .to_owned()
}

async fn enter_password(ada: &BrowserWindow) {
    ada.fill("#signin-email", ADA).await;
    ada.fill("#signin-password", PASSWORD).await;
    ada.press("main form button[type=submit]").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Chromium and real clients (.ci/run)"]
async fn one_sign_in_opens_all_apps() {
    let chromium = Chromium::start().await;
    let mut site = Site::start(|setup| setup).await;
    let id = add_ada(&site.setups[0]);
    let apps = LIBRARIES.map(|library| RunningApp::start(&site.setups[0], library));
    let ada = chromium.browser_at(&site.front.url, JavaScript::On).await;
    ada.open_url(&apps[0].sign_in_url()).await;
    site.kill_leader();
    enter_password(&ada).await;
    for (library, app) in LIBRARIES.iter().zip(&apps) {
        // the first app already has an answer
        if *library != LIBRARIES[0] {
            ada.open_url(&app.sign_in_url()).await;
        }
        assert_eq!(ada.text("#user").await, id, "{library}");
    }

    // one app signs her out, and Apache hears of it
    ada.open_url(&format!("{}/logout", apps[2].url)).await;
    assert_eq!(ada.text("#user").await, "anonymous");
    let apache = &apps[4].url;
    eventually("Apache asks to sign in again", async || {
        ada.open_url(apache).await;
        ada.count("#signin-email").await > 0
    })
    .await;
    ada.close().await;
}
