//! Guide: runs "An edge site" behind real NAT at 150 ms, and uses the result in Chromium while the
//! network and the nodes fail.
//!
//! Blocks with `on=core` or `on=shop` run as written, except for the path `/etc`. The test does what
//! `needs=systemd` would do. `tests/support/links/router.py` describes the network.

use std::cell::Cell;
use std::fs;
use std::net::SocketAddr;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use regex_lite::Regex;

use super::cluster::transfer_to;
use super::network::{Network, OVERSEAS, RoutedSite, new_setup};
use crate::fixtures::chromium::{BrowserWindow, Chromium};
use crate::fixtures::page_check::SUBMIT;
use crate::harness::program::{NodeProcess, NodeSetup, PATIENCE};
use crate::harness::{PASSWORD, Pebble};
use crate::kit::cluster::{nodes, together};
use crate::kit::node::ready;
use crate::kit::wait::until;

pub const GUIDE: &str = include_str!("../../../docs/operate/edge-site.md");
const PUBLIC_URL: &str = "https://id.example.com";
/// Where public DNS points: at the first voter.
const CORE_HTTPS: &str = "127.0.0.1:443";
/// Not the voter that creates the join token and serves the users outside.
const LEADER: usize = 1;
const SHOP: usize = 3;
const ADA: &str = "ada@example.com";
const BOB: &str = "bob@example.com";
const APP_HEADING: &str = "The app";
/// Long enough for every connection to time out, and for the pauses between attempts to grow.
const OUTAGE_MIN: Duration = Duration::from_secs(30);
const REVOCATION_DELAY_MAX: Duration = Duration::from_secs(5);

/// Three voters, and the shop's machine.
struct Company {
    /// The shop's node is the last.
    nodes: Vec<NodeProcess>,
    voters: [NodeSetup; 3],
    shop: NodeSetup,
    site: RoutedSite,
    network: Network,
    pebble: Pebble,
}

impl Company {
    /// Sets up what the guide expects under "Before you start".
    async fn start() -> Self {
        let mut network = Network::start();
        let site = network.place_behind_router(SHOP, OVERSEAS);
        let pebble = Pebble::start(443).await;
        let voters = [1, 2, 3].map(|number| {
            let cluster_address = format!("{}:400{number}", site.core_host);
            new_setup()
                .with("SOJOURN_PUBLIC_URL", PUBLIC_URL)
                .with("SOJOURN_CLUSTER_NAME", &format!("node{number}"))
                .with("SOJOURN_CLUSTER_LISTEN", &cluster_address)
                .with("SOJOURN_WEB_LISTEN", &format!("127.0.0.{number}:443"))
                .with("SOJOURN_WEB_ACME", "true")
                .with("SOJOURN_ACME_ACCEPT_TERMS", "true")
                .with("SOJOURN_ACME_DIRECTORY", &pebble.directory)
                .with(
                    "SOJOURN_OUTBOUND_CA_FILE",
                    &pebble.ca_file.to_string_lossy(),
                )
        });
        let nodes = together(&voters);
        voters[0].done(&["group", "add", "staff"]);
        for email in [ADA, BOB] {
            let add = ["user", "add", email, "--group", "staff", "--password-stdin"];
            let added = voters[0].run_with(&add, PASSWORD.as_bytes());
            assert_eq!(added.status, 0, "{}", added.err);
        }
        voters[0].done(&["user", "admin", ADA]);
        transfer_to(&voters[LEADER]);
        let wrapper = Vec::from_iter(site.wrapper.iter().map(String::as_str));
        Self {
            nodes,
            voters,
            shop: new_setup().without_settings().inside(&wrapper),
            site,
            network,
            pebble,
        }
    }

    fn follow_guide(&mut self) {
        let fence =
            Regex::new(r"(?ms)^```sh on=([^\n]*)\n(.*?)^```$").expect("compile the pattern");
        let mut token = String::new();
        for block in fence.captures_iter(GUIDE) {
            let script = block[2].replace("PASTE_TOKEN", token.trim());
            match &block[1] {
                "core prints=TOKEN" => token = run_script(&self.voters[0], &script),
                "core" => print!("{}", run_script(&self.voters[0], &script)),
                "shop" => print!("{}", run_script(&self.shop, &script)),
                "shop needs=systemd" => self.start_shop(),
                // these voters have open cluster ports; `firewalls` runs the blocks
                "server" | "server needs=systemd" | "shop if=proxy" => {}
                other => panic!("the test cannot run a block on {other}"),
            }
        }
    }

    fn start_shop(&mut self) {
        self.nodes.push(start_learner(&self.shop));
    }

    /// Waits until the core and the shop have both certificates. Returns the digest of their
    /// issuer's key.
    async fn wait_for_certificates(&self) -> String {
        let deadline = Instant::now() + PATIENCE;
        for address in [core_https(), self.site.https] {
            for host in ["id.example.com", "till.example.com"] {
                while let Err(error) = self.pebble.visit(address, host).await {
                    assert!(Instant::now() < deadline, "{host} at {address}: {error}");
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
            }
        }
        let script = format!(
            "openssl s_client -connect {CORE_HTTPS} -servername id.example.com -showcerts > chain
             awk '/BEGIN CERT/ {{ n++ }} n == 2' chain | openssl x509 -pubkey -noout |
                 openssl pkey -pubin -outform der | openssl dgst -sha256 -binary | base64"
        );
        run_script(&self.voters[0], &script).trim().to_owned()
    }

    /// Waits until the app opens from outside, and the shop applies a new write. Meanwhile, every
    /// request at the shop must pass.
    async fn recover(&self, failure: &str, at_shop: &BrowserWindow, outside: &BrowserWindow) {
        let started = Instant::now();
        let is_over = Cell::new(false);
        let recovery = async {
            while !opens_till(outside).await {
                assert!(started.elapsed() < PATIENCE, "no recovery after {failure}");
            }
            is_over.set(true);
        };
        let work = async {
            while !is_over.get() {
                assert_works(at_shop, failure).await;
            }
        };
        tokio::join!(recovery, work);
        // creating a link is a write, which the shop acknowledges only after it has applied it
        while self.shop.run(&["user", "link", ADA]).status != 0 {
            assert!(started.elapsed() < PATIENCE, "no write after {failure}");
            assert_works(at_shop, failure).await;
        }
        assert_works(at_shop, failure).await;
        println!("{failure}: recovered after {:.1?}", started.elapsed());
    }
}

/// Runs the command of the guide's drop-in file.
pub fn start_learner(shop: &NodeSetup) -> NodeProcess {
    let file = shop.file("etc/systemd/system/sojourn.service.d/learner.conf");
    let unit = fs::read_to_string(file).expect("read the drop-in file");
    let (_, args) = unit
        .split_once("/usr/bin/sojourn ")
        .expect("find the command");
    let args = args.replace("/run/sojourn/join", "etc/credstore/sojourn.join");
    let args = Vec::from_iter(args.split_whitespace());
    ready(shop.spawn_with(&args))
}

fn core_https() -> SocketAddr {
    CORE_HTTPS.parse().expect("parse the address")
}

/// Runs commands in the directory of this node, and returns what they print.
pub fn run_script(setup: &NodeSetup, script: &str) -> String {
    let script = script.replace("/etc/", "etc/");
    let output = Command::new("timeout")
        .arg(PATIENCE.as_secs().to_string())
        .args(["bash", "-euo", "pipefail", "-c"])
        .arg(format!("sojourn() {{ \"$PROGRAM\" \"$@\"; }}\n{script}"))
        .env_clear()
        .env("PATH", std::env::var_os("PATH").expect("read PATH"))
        .env("PROGRAM", setup.command(&[]).get_program())
        .env("SOJOURN_DATA", setup.data())
        .current_dir(setup.file(""))
        .stdin(Stdio::null())
        .output()
        .expect("run bash");
    assert!(output.status.success(), "{script}\n{output:?}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

async fn sign_in(window: &BrowserWindow, email: &str) {
    assert!(window.path().await.starts_with("/login"));
    window.fill("[name=email]", email).await;
    window.fill("[name=password]", PASSWORD).await;
    window.press(SUBMIT).await;
}

async fn opens_till(window: &BrowserWindow) -> bool {
    window.open_url("https://till.example.com/sales").await;
    window.text("body").await.starts_with(APP_HEADING)
}

async fn assert_works(window: &BrowserWindow, after: &str) {
    let is_open = opens_till(window).await;
    assert!(is_open, "after {after}: {}", window.text("body").await);
    // leaves the nodes some of the machine
    tokio::time::sleep(Duration::from_millis(100)).await;
}

async fn use_site_through_failures() {
    let mut company = Company::start().await;
    company.follow_guide();
    let digest = company.wait_for_certificates().await;
    let chromium = Chromium::start().await;
    let open_browser = |address| chromium.browser_with_https(PUBLIC_URL, address, &digest);
    let outside = open_browser(core_https()).await;
    let ada = open_browser(company.site.https).await;
    for window in [&outside, &ada] {
        assert!(!opens_till(window).await);
        sign_in(window, ADA).await;
        assert_eq!(window.text("h1").await, APP_HEADING);
        let request = window.text("pre").await.to_lowercase();
        assert!(request.contains("remote-groups: staff"), "{request}");
    }
    let bob = open_browser(company.site.https).await;
    bob.open("/login").await;
    sign_in(&bob, BOB).await;

    outside.resize(1_280, 800).await;
    outside.open("/admin/system").await;
    let listed = outside.text("#sites").await;
    for part in ["shop", "till", "Just now", " ms"] {
        assert!(listed.contains(part), "{part}: {listed}");
    }

    company.network.change_public_address(SHOP);
    company.recover("a new IP address", &ada, &outside).await;
    company.network.forget_connections(SHOP);
    company.recover("a reset of the NAT", &ada, &outside).await;
    transfer_to(&company.voters[LEADER]);
    company.nodes.remove(LEADER).kill();
    company.recover("the leader's crash", &ada, &outside).await;

    company.network.cut();
    let cut_at = Instant::now();
    assert_works(&ada, "the cut").await;
    until("the core misses the shop", || {
        let members = nodes(&company.voters[0]);
        members
            .iter()
            .any(|it| it["name"] == "shop" && it["answers"] == false)
    });
    company.voters[0].done(&["user", "disable", BOB]);
    assert_works(&ada, "the cut").await;
    company.nodes.pop().expect("find the shop's node").kill();
    company.start_shop();
    assert_works(&ada, "a restart in the outage").await;
    // the shop cannot know that Bob is disabled
    assert_works(&bob, "a first visit in the outage").await;
    assert!(!opens_till(&outside).await);
    while cut_at.elapsed() < OUTAGE_MIN {
        assert_works(&ada, "a restart in the outage").await;
    }

    company.network.restore();
    let restored_at = Instant::now();
    loop {
        let asked_after = restored_at.elapsed();
        if !opens_till(&bob).await {
            println!("a disabled user is refused {asked_after:.1?} after the uplink is back");
            break;
        }
        assert!(asked_after < REVOCATION_DELAY_MAX, "Bob still passes");
        assert_works(&ada, "the outage").await;
    }
    company.recover("the outage", &ada, &outside).await;
    assert!(!opens_till(&bob).await);
    assert!(bob.path().await.starts_with("/login"));
}

#[test]
#[ignore = "needs root for NAT, and Pebble and Chromium (tests/all)"]
fn guide_for_edge_site_works_behind_nat() {
    // the namespace applies to this thread, and to the threads and processes that it starts
    let test = std::thread::spawn(|| {
        // SAFETY: the call takes no pointer, and leaves open files as they are
        let status = unsafe { libc::unshare(libc::CLONE_NEWNET) };
        assert_eq!(status, 0, "unshare: {}", std::io::Error::last_os_error());
        let runtime = tokio::runtime::Runtime::new().expect("start a runtime");
        runtime.block_on(use_site_through_failures());
    });
    if let Err(panic) = test.join() {
        std::panic::resume_unwind(panic);
    }
}
