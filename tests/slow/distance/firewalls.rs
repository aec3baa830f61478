//! Firewalls: runs "One server with HTTPS", and then the guide for a site or for a tunnel, at a shop behind
//! NAT that reaches a single port.
//!
//! Each test has its own network, and its own overlay on `/etc` for host names and accounts. It does what
//! blocks with `needs=systemd` would do. curl is the browser.

use std::fs;
use std::net::TcpStream;
use std::process::{Command, Output, Stdio};
use std::time::Duration;

use regex_lite::Regex;

use super::guide::{GUIDE, run_script, start_learner};
use super::network::{Network, OVERSEAS, RoutedSite, new_setup};
use crate::fixtures::ldap::programs::{RealDirectory, person_ldif};
use crate::fixtures::ldap::server::password_of;
use crate::harness::Pebble;
use crate::harness::program::{NodeProcess, NodeSetup};
use crate::kit::process::Process;
use crate::kit::wait::until;
use crate::process::one_server::Server;

const TUNNEL_GUIDE: &str = include_str!("../../../docs/operate/tunnel.md");
const LOGIN: &str = "https://id.example.com/login";
const TILL: &str = "https://till.example.com/sales";
const TILL_HEADING: &str = "<h1>The app</h1>";
const CORE_HTTPS: &str = "127.0.0.1:443";
const PROXY_PORT: u16 = 3128;
/// Stands for the hour of `sessions.idle`.
const IDLE_TIMEOUT: Duration = Duration::from_secs(5);

/// Ends when it is dropped.
struct Daemon {
    _process: Process,
}

impl Daemon {
    fn start(command: &str) -> Self {
        let process = shell(&format!("exec {command}"))
            .stdout(Stdio::null())
            .spawn()
            .map(Process::killed_on_drop)
            .expect("run bash");
        Self { _process: process }
    }

    fn listening_at(port: u16, command: &str) -> Self {
        let daemon = Self::start(command);
        until(command, || {
            TcpStream::connect(("core.example.com", port)).is_ok()
        });
        daemon
    }
}

fn shell(script: &str) -> Command {
    let mut command = Command::new("bash");
    command
        .args(["-euo", "pipefail", "-c", script])
        .stdin(Stdio::null());
    command
}

fn try_run(script: &str) -> Output {
    shell(script).output().expect("run bash")
}

fn run(script: &str) -> String {
    let output = try_run(script);
    assert!(output.status.success(), "{script}\n{output:?}");
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

/// The blocks of a guide, each with what follows `on=`.
fn list_blocks(guide: &str) -> Vec<(String, String)> {
    let fence = Regex::new(r"(?ms)^```sh on=([^\n]*)\n(.*?)^```$").expect("compile the pattern");
    fence
        .captures_iter(guide)
        .map(|block| (block[1].to_owned(), block[2].to_owned()))
        .collect()
}

/// One server with a directory on its loopback, and the shop's machine.
struct Company {
    server: Server,
    shop: NodeSetup,
    site: RoutedSite,
    network: Network,
    pebble: Pebble,
    _directory: RealDirectory,
}

impl Company {
    async fn start(open_port: u16) -> Self {
        let mut network = Network::start();
        let site = network.place_behind_router(1, OVERSEAS);
        let core = &site.core_host;
        run(&format!(
            "printf '127.0.0.1 localhost\n{core} core.example.com proxy.example.com\n' > /etc/hosts
             nft 'table ip core {{ chain incoming {{
                 type filter hook input priority filter; iifname != lo ct state new tcp dport != {open_port} drop
             }}; }}'"
        ));
        let pebble = Pebble::start(443).await;
        let directory = RealDirectory::openldap(&person_ldif("kim"), "unlimited", true).await;
        run(&format!(
            "cat {} >> {}",
            directory.ca_file,
            pebble.ca_file.display()
        ));
        let mut server = Server::with_real_ports(&pebble);
        server.follow_guide();
        let table = crate::fixtures::ldap::table(&[&directory.url]);
        server.run(&format!(
            "cat > directory.toml << END\n{table}END
             sojourn settings apply directory.toml
             until sojourn group join staff kim@example.com; do sojourn ldap sync || sleep 1; done"
        ));
        let wrapper = Vec::from_iter(site.wrapper.iter().map(String::as_str));
        let shop = new_setup().without_settings().inside(&wrapper);
        Self {
            server,
            shop,
            site,
            network,
            pebble,
            _directory: directory,
        }
    }

    fn follow_site_guide(&mut self, has_proxy: bool) -> NodeProcess {
        let mut token = String::new();
        let mut node = None;
        for (place, script) in list_blocks(GUIDE) {
            let script = script.replace("PASTE_TOKEN", token.trim());
            match place.as_str() {
                "core prints=TOKEN" => token = self.server.run(&script),
                "core" | "server" => print!("{}", self.server.run(&script)),
                "server needs=systemd" => self.server.restart(),
                "shop if=proxy" if !has_proxy => {}
                "shop" | "shop if=proxy" => print!("{}", run_script(&self.shop, &script)),
                "shop needs=systemd" => node = Some(start_learner(&self.shop)),
                other => panic!("the test cannot run a block on {other}"),
            }
        }
        node.expect("find the shop's node")
    }

    /// Returns sshd and ssh. Both machines share the overlay on `/etc`.
    fn follow_tunnel_guide(&self) -> Vec<Daemon> {
        run("mkdir -p /run/sshd /etc/ssh
             id sshd || useradd --system sshd
             rm -rf /etc/ssh/ssh_host_* /etc/ssh/sshd_config.d
             ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
             echo 'Include /etc/ssh/sshd_config.d/*.conf' > /etc/ssh/sshd_config");
        let mut key = String::new();
        let mut daemons = Vec::new();
        for (place, script) in list_blocks(TUNNEL_GUIDE) {
            let script = script
                .replace("PASTE_SHOP_KEY", &key)
                .replace("PASTE_SERVER_KEY", &key);
            match place.as_str() {
                "shop prints=SHOP_KEY" | "server prints=SERVER_KEY" => key = run(&script),
                "shop" => print!("{}", run(&script)),
                "server" => print!("{}", self.server.run(&script)),
                "server needs=systemd" => {
                    daemons.push(Daemon::listening_at(22, "$(command -v sshd) -D -e"))
                }
                "shop needs=systemd" => {
                    let command =
                        run("sed -n 's/^ExecStart=//p' /etc/systemd/system/tunnel.service");
                    daemons.push(Daemon::start(&self.at_shop(&command)));
                }
                other => panic!("the test cannot run a block on {other}"),
            }
        }
        daemons
    }

    fn at_shop(&self, command: &str) -> String {
        format!("{} {command}", self.site.wrapper.join(" "))
    }

    /// A browser whose DNS has this address for all names. Those with the same name share their cookies.
    fn browser(&self, name: &str, address: &str) -> Curl {
        let jar = self.shop.file(name);
        let jar = jar.display();
        let root = self.pebble.root_file.display();
        Curl {
            command: format!(
                "curl -qsL -m 20 --noproxy '*' -H 'Accept: text/html' \
                 --cacert {root} --connect-to ::{address} -b {jar} -c {jar}"
            ),
        }
    }
}

struct Curl {
    command: String,
}

impl Curl {
    /// The page, followed by its status.
    fn open(&self, arguments: &str) -> String {
        let output = try_run(&format!("{} -w '%{{http_code}}' {arguments}", self.command));
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    /// Leaves "Stay signed in" as the page has it.
    fn sign_in(&self) {
        until("the till asks for a sign-in", || {
            self.open(TILL).contains("name=\"password\"")
        });
        let is_checked = self.open(LOGIN).contains("value=\"yes\" checked");
        let remember = if is_checked { "-d remember=yes" } else { "" };
        let password = password_of("kim");
        let page = self.open(&format!(
            "-H 'Origin: https://id.example.com' -d email=kim@example.com --data-urlencode \"password={password}\" {remember} {LOGIN}"
        ));
        assert!(page.ends_with("200"), "{page}");
        until("the till opens", || self.opens_till());
    }

    fn opens_till(&self) -> bool {
        self.open(TILL).contains(TILL_HEADING)
    }

    fn restart(&self) {
        self.open(&format!("--junk-session-cookies {LOGIN}"));
    }
}

async fn work_through_the_night(mut company: Company, has_proxy: bool) {
    let node = company.follow_site_guide(has_proxy);
    let idle_secs = IDLE_TIMEOUT.as_secs();
    company
        .server
        .run(&format!("sojourn settings set sessions.idle={idle_secs}s"));
    let shop_https = company.site.https.to_string();
    let kim = company.browser("kim", &shop_https);
    kim.sign_in();
    company.browser("laptop", CORE_HTTPS).sign_in();
    let wiki = kim.open("https://wiki.example.com/takings");
    assert!(wiki.ends_with("502"), "{wiki}");
    company.server.run("until sojourn status; do sleep 1; done");

    // real processes have no clock that a test could advance
    tokio::time::sleep(2 * IDLE_TIMEOUT).await;
    company.network.cut();
    company.server.run("while sojourn status; do sleep 1; done");
    assert!(!node.log().contains(&password_of("kim")));
    node.kill();
    let _node = start_learner(&company.shop);
    kim.restart();
    assert!(kim.opens_till(), "{}", kim.open(TILL));
    let laptop = company.browser("laptop", &shop_https);
    assert!(!laptop.opens_till(), "a session from the core has expired");

    company.network.restore();
    company.server.run("until sojourn status; do sleep 1; done");
    until("she is still signed in", || kim.opens_till());
}

/// Runs a test in a thread with new namespaces, which its threads and processes inherit.
fn run_apart(test: impl AsyncFnOnce() + Send + 'static) {
    let thread = std::thread::spawn(move || {
        // SAFETY: the call takes no pointer, and leaves open files as they are
        let status = unsafe { libc::unshare(libc::CLONE_NEWNET | libc::CLONE_NEWNS) };
        assert_eq!(status, 0, "unshare: {}", std::io::Error::last_os_error());
        run("mount --make-rprivate /
             mount -t tmpfs -o mode=755 tmpfs /run
             mkdir /run/upper /run/work
             mount -t overlay -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work overlay /etc");
        let runtime = tokio::runtime::Runtime::new().expect("start a runtime");
        runtime.block_on(test());
    });
    if let Err(panic) = thread.join() {
        std::panic::resume_unwind(panic);
    }
}

#[test]
#[ignore = "needs root for NAT, and Pebble and OpenLDAP (tests/all)"]
fn site_works_with_only_port_443() {
    run_apart(async || work_through_the_night(Company::start(443).await, false).await);
}

#[test]
#[ignore = "needs root for NAT, and Pebble, OpenLDAP and Tinyproxy (tests/all)"]
fn site_works_with_only_an_http_proxy() {
    run_apart(async || {
        let company = Company::start(PROXY_PORT).await;
        let settings = format!("Port {PROXY_PORT}\nConnectPort 443\nTimeout 600\n");
        fs::write("/run/tinyproxy.conf", settings).expect("write the proxy's settings");
        let _proxy = Daemon::listening_at(PROXY_PORT, "tinyproxy -d -c /run/tinyproxy.conf");
        work_through_the_night(company, true).await;
    });
}

#[test]
#[ignore = "needs root for NAT, and Pebble, OpenLDAP and OpenSSH (tests/all)"]
fn ssh_tunnel_carries_only_its_app() {
    run_apart(async || {
        let company = Company::start(22).await;
        let mut daemons = company.follow_tunnel_guide();
        let kim = company.browser("kim", CORE_HTTPS);
        kim.sign_in();
        for (arguments, refusal) in [
            ("true", "open failed"),
            ("-W 127.0.0.1:8080", "administratively prohibited"),
            ("-N -R 127.0.0.1:18081:127.0.0.1:8080", "forwarding failed"),
            ("-N -R /run/other.sock:127.0.0.1:8080", "forwarding failed"),
        ] {
            let ssh = format!("timeout 30 ssh -F /etc/tunnel/config core.example.com {arguments}");
            let output = try_run(&company.at_shop(&ssh));
            assert!(
                String::from_utf8_lossy(&output.stderr).contains(refusal),
                "{arguments}: {output:?}"
            );
        }
        drop(daemons.pop());
        until("the tunnel has closed", || kim.open(TILL).ends_with("502"));
    });
}
