//! Caddy's ACME server as a second CA. It validates before it responds, and issues for twelve hours.
//!
//! It uses the system's resolver and only port 443, so the test has its own network and `/etc/hosts`.

use std::fs;
use std::path::Path;
use std::process::Command;

use super::{ID, settled, start_server};
use crate::harness::program::NodeSetup;
use crate::kit::process::Process;
use crate::kit::wait::until;

const DIRECTORY: &str = "https://localhost:9443/acme/local/directory";
const ROOT: &str = "caddy/pki/authorities/local/root.crt";
const CADDYFILE: &str = "{
    admin off
    skip_install_trust
    auto_https disable_redirects
}
localhost:9443 {
    tls internal
    acme_server
}
";
const ISOLATE: &str =
    "ip link set lo up && mount --bind hosts /etc/hosts && touch ready && exec sleep 600";

struct Network<'a> {
    /// The command that runs another one in it.
    enter: [&'a str; 5],
    dir: &'a Path,
}

impl Network<'_> {
    fn command(&self, program: &str) -> Command {
        let mut command = Command::new(self.enter[0]);
        command.args(&self.enter[1..]).arg(program);
        command
    }

    /// The certificates of a server, if Caddy has issued them.
    fn visit(&self, url: &str) -> Option<Vec<u8>> {
        let mut curl = self.command("curl");
        curl.args(["-s", "--noproxy", "*", "-o", "/dev/null", "-w", "%{certs}"]);
        curl.arg("--cacert").arg(self.dir.join(ROOT)).arg(url);
        let output = curl.output().expect("run curl");
        output.status.success().then_some(output.stdout)
    }

    fn start_caddy(&self) -> Process {
        let mut command = self.command("caddy");
        command
            .args(["run", "--adapter", "caddyfile", "--config"])
            .arg(self.dir.join("Caddyfile"));
        command.envs(["HOME", "XDG_DATA_HOME", "XDG_CONFIG_HOME"].map(|name| (name, self.dir)));
        let caddy = start_server(&mut command);
        until("Caddy responds", || self.visit(DIRECTORY).is_some());
        caddy
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root and Caddy (tests/all)"]
async fn caddy_renews_even_after_losing_the_account() {
    let folder = tempfile::tempdir().expect("create a directory");
    let dir = folder.path();
    fs::write(dir.join("hosts"), format!("127.0.0.1 localhost {ID}\n")).expect("write the hosts");
    fs::write(dir.join("Caddyfile"), CADDYFILE).expect("write the configuration");
    let mut unshare = Command::new("unshare");
    unshare.args(["--net", "--mount", "sh", "-c", ISOLATE]);
    let owner = start_server(unshare.current_dir(dir));
    until("the network exists", || dir.join("ready").exists());
    let id = owner.id().to_string();
    let network = Network {
        enter: ["nsenter", "--net", "--mount", "--target", &id],
        dir,
    };
    let caddy = network.start_caddy();
    let setup = NodeSetup::new()
        .inside(&network.enter)
        .with("SOJOURN_PUBLIC_URL", &format!("https://{ID}"))
        .with("SOJOURN_WEB_LISTEN", "127.0.0.1:443")
        .with("SOJOURN_WEB_ACME", "true")
        .with("SOJOURN_ACME_ACCEPT_TERMS", "true")
        .with("SOJOURN_ACME_DIRECTORY", DIRECTORY)
        .with(
            "SOJOURN_OUTBOUND_CA_FILE",
            &dir.join(ROOT).display().to_string(),
        );
    let _node = setup.start();
    let view = settled(&setup.data(), ID).await;
    assert_eq!(view.last_error, None);
    assert!(view.next_attempt_at < view.expires_at);
    let url = format!("https://{ID}/");
    let first = network.visit(&url).expect("trust the certificate");
    let renew = ["certificate", "renew", ID];
    setup.done(&renew);
    let second = network.visit(&url).expect("trust the renewed one");
    assert_ne!(first, second);

    drop(caddy);
    fs::remove_dir_all(dir.join("caddy/acme_server")).expect("remove its accounts");
    let _caddy = network.start_caddy();
    assert!((0..3).any(|_| setup.run(&renew).status == 0));
    assert_ne!(network.visit(&url).expect("trust the third"), second);
}
