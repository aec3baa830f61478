//! Do commands take longer than in proportion to the accounts, sessions and access rules?
//!
//! Each command runs on nodes of growing size. "each" is its time for an account, session or rule,
//! relative to the smallest size: 1 is linear, and a command that compares all with all would reach
//! 10 at the second size. Most small values come from commands whose time does not depend on the
//! size. The memory is that of the largest size: the peak of the command, and how far the node rose
//! above its memory before. `SESSIONS=5000 cargo bench --bench commands` limits the number of
//! sessions, and the accounts with them. `cargo bench --bench commands -- app` measures only an app's sessions.

mod kit;

use std::fs;
use std::path::Path;
use std::time::Instant;

use serde_json::Value;

use kit::figures::median;
use kit::fill::{self, LARGE_MEMORY};
use kit::node::{self, Node, ScratchDir, measure_command, peak_bytes, reset_peak, rss_bytes};
use kit::shared::node::NodeSetup;
use kit::shared::ports::free_address;
use kit::table::{Table, print_title, thousands};
use kit::{app_sessions, child};

/// Numbers of sessions.
const SIZES: [usize; 3] = [500, 5_000, 50_000];
/// Accounts for each session. Most people are not signed in.
const ACCOUNTS_PER_SESSION: usize = 4;
/// Numbers of sessions that an app has.
const APP_SIZES: [usize; 2] = [1_000, 1_000_000];
/// Numbers of access rules.
const RULES: [usize; 3] = [50, 500, 5_000];
/// Numbers of apps that share one host.
const APPS: [usize; 3] = [10, 100, 1_000];
const ROUNDS: usize = 3;
const ADMIN: &str = "admin@example.com";

fn main() {
    match child::role().as_deref() {
        Some(fill::ROLE) => fill::run_child(),
        _ => measure(),
    }
}

/// What a command needed at one size.
struct Measurement {
    name: &'static str,
    millis: f64,
    /// Peak memory of the command.
    command_bytes: u64,
    /// How far the memory of the node rose above that before the command.
    node_bytes: u64,
}

fn measure() {
    print_title("commands: time and memory with more accounts, sessions and access rules");
    let sessions_max = std::env::var("SESSIONS")
        .ok()
        .and_then(|text| text.parse().ok())
        .unwrap_or(usize::MAX);
    let limited = |sizes: &[usize]| {
        let mut sizes = Vec::from_iter(sizes.iter().map(|size| sessions_max.min(*size)));
        sizes.dedup();
        sizes
    };
    let scratch = ScratchDir::new("commands");
    print_table(
        "sessions of an app",
        &limited(&APP_SIZES),
        |sessions| thousands(sessions as f64),
        |sessions| measure_app(&scratch.path(&format!("app-{sessions}")), sessions),
    );
    if std::env::args().any(|argument| argument == "app") {
        return;
    }
    let sizes = limited(&SIZES);
    let describe = |sessions: usize| {
        let accounts = thousands((sessions * ACCOUNTS_PER_SESSION) as f64);
        format!("{accounts}/{}", thousands(sessions as f64))
    };
    print_table("accounts/sessions", &sizes, describe, |sessions| {
        measure_node(&scratch.path(&sessions.to_string()), sessions)
    });
    print_table(
        "access rules",
        &RULES,
        |rules| thousands(rules as f64),
        |rules| measure_rules(&scratch.path(&format!("rules-{rules}")), rules),
    );
    print_table(
        "apps on one host",
        &APPS,
        |apps| thousands(apps as f64),
        |apps| measure_apps(&scratch.path(&format!("apps-{apps}")), apps),
    );
}

/// Measures all sizes, and prints a row for each command.
fn print_table(
    what: &str,
    sizes: &[usize],
    describe: impl Fn(usize) -> String,
    measure: impl Fn(usize) -> Vec<Measurement>,
) {
    let mut head = vec![what.to_owned()];
    for size in sizes {
        head.push(describe(*size));
        head.push("each".to_owned());
    }
    head.extend(["command".to_owned(), "node".to_owned()]);
    let mut table = Table::new(&head.iter().map(String::as_str).collect::<Vec<_>>());
    let results: Vec<Vec<Measurement>> = sizes.iter().map(|size| measure(*size)).collect();
    for (at, smallest) in results[0].iter().enumerate() {
        let mut row = vec![smallest.name.to_owned()];
        for (size, measurements) in sizes.iter().zip(&results) {
            let millis = measurements[at].millis;
            let growth = *size as f64 / sizes[0] as f64;
            let decimals = usize::from(millis < 10.0);
            row.push(format!("{millis:.decimals$} ms"));
            row.push(format!("{:.2}", millis / smallest.millis / growth));
        }
        let largest = &results[results.len() - 1][at];
        row.push(mib(largest.command_bytes));
        row.push(mib(largest.node_bytes));
        table.row(row);
    }
    table.print();
}

fn mib(bytes: u64) -> String {
    match bytes {
        0 => "-".to_owned(),
        _ => format!("{:.0} MiB", bytes as f64 / 1_048_576.0),
    }
}

/// A node on which commands are measured.
struct MeasuredNode {
    setup: NodeSetup,
    node: Node,
    measurements: Vec<Measurement>,
}

impl MeasuredNode {
    /// Starts the node again after SIGKILL, which is the first measurement.
    fn restart(setup: NodeSetup, args: &[&str]) -> Self {
        Node::of(&setup, args).kill();
        let node = Node::of(&setup, args);
        let start = Measurement {
            name: "start after SIGKILL",
            millis: node.ready_after.as_secs_f64() * 1_000.0,
            command_bytes: 0,
            node_bytes: rss_bytes(node.pid()),
        };
        Self {
            setup,
            node,
            measurements: vec![start],
        }
    }

    /// Measures a command, whose arguments may depend on the round.
    fn measure(&mut self, name: &'static str, args: impl Fn(usize) -> Vec<String>) {
        let pid = self.node.pid();
        let before = rss_bytes(pid);
        reset_peak(pid);
        let data = ["--data".to_owned(), self.setup.data().display().to_string()];
        let costs: Vec<_> = (0..kit::rounds(ROUNDS))
            .map(|round| measure_command(&[args(round), data.to_vec()].concat()))
            .collect();
        self.measurements.push(Measurement {
            name,
            millis: median(costs.iter().map(|cost| cost.duration.as_secs_f64())) * 1_000.0,
            command_bytes: costs.iter().map(|cost| cost.peak_bytes).max().unwrap_or(0),
            node_bytes: peak_bytes(pid).saturating_sub(before),
        });
    }

    /// Measures a command that is its own name.
    fn measure_plain(&mut self, command: &'static str) {
        self.measure(command, |_| words(command));
    }

    /// Measures `send`, which gets the number of its round.
    fn measure_requests(&mut self, name: &'static str, rounds: usize, mut send: impl FnMut(usize)) {
        let durations = (0..rounds).map(|round| {
            let start = Instant::now();
            send(round);
            start.elapsed().as_secs_f64()
        });
        self.measurements.push(Measurement {
            name,
            millis: median(durations) * 1_000.0,
            command_bytes: 0,
            node_bytes: 0,
        });
    }

    /// Measures a page of the console. `name` is its method and its path.
    fn measure_page(&mut self, name: &'static str, cookie: &str) {
        let address = self.node.address;
        let request = format!(
            "{name} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\ncookie: {cookie}\r\n\r\n"
        );
        self.measure_requests(name, kit::rounds(ROUNDS), |_| {
            let reply = node::reply(address, &request).expect("read the page");
            assert!(reply.starts_with("HTTP/1.1 200"), "{reply}");
        });
    }

    /// Returns the cookie of a new admin.
    fn sign_in_admin(&self) -> String {
        node::sign_up(self.node.address, ADMIN);
        self.setup.done(&["user", "admin", ADMIN]);
        node::sign_in(self.node.address, ADMIN)
    }
}

fn words(command: &str) -> Vec<String> {
    command.split(' ').map(str::to_owned).collect()
}

fn measure_node(dir: &Path, sessions: usize) -> Vec<Measurement> {
    let setup = NodeSetup::measured(dir).with(LARGE_MEMORY.0, LARGE_MEMORY.1);
    fill::create_sessions(dir, sessions);
    let import = measure_import(&setup, sessions * ACCOUNTS_PER_SESSION);
    let mut node = MeasuredNode::restart(setup, &[]);
    node.measurements.push(import);
    let email = format!("{}@example.com", fill::user_id(sessions / 2));
    node.measure_plain("user list");
    node.measure_plain("user list --json");
    node.measure_plain("user list --group staff");
    node.measure_plain("group show staff");
    node.measure_plain("group list");
    node.measure("user show", |_| words(&format!("user show {email}")));
    node.measure("user add", |round| {
        words(&format!("user add new-{round}@example.com"))
    });
    node.measure_plain("session list");
    node.measure_plain("session list --json");
    node.measure("session list --user", |_| {
        words(&format!("session list --user {email}"))
    });
    let handles = session_handles(&node.setup);
    node.measure("session show", |round| {
        words(&format!("session show {}", handles[round]))
    });
    node.measure("session revoke", |round| {
        words(&format!("session revoke {}", handles[round]))
    });
    node.measure_plain("status");
    node.measure_plain("healthcheck --json");
    let cookie = node.sign_in_admin();
    node.measure_page("GET /admin", &cookie);
    let backup = |round: usize| dir.with_extension(format!("backup-{round}"));
    node.measure("backup", |round| {
        words(&format!("backup {}", backup(round).display()))
    });
    let mut measurements = node.measurements;
    drop(node.node);
    measurements.push(measure_restore(&backup(0)));
    measurements
}

/// Imports the accounts into a new node, as members of `staff`.
fn measure_import(setup: &NodeSetup, accounts: usize) -> Measurement {
    let file = fill::write_accounts(&setup.data(), 0..accounts);
    let node = Node::of(setup, &[]);
    let before = rss_bytes(node.pid());
    reset_peak(node.pid());
    let data = setup.data().display().to_string();
    let cost = measure_command(&words(&format!(
        "user import {file} --group staff --data {data}"
    )));
    Measurement {
        name: "user import",
        millis: cost.duration.as_secs_f64() * 1_000.0,
        command_bytes: cost.peak_bytes,
        node_bytes: peak_bytes(node.pid()).saturating_sub(before),
    }
}

fn session_handles(setup: &NodeSetup) -> Vec<String> {
    let list = setup.done(&["session", "list", "--json"]);
    let sessions: Vec<Value> = serde_json::from_str(&list).expect("parse the sessions");
    let handle = |session: &Value| session["handle"].as_str().map(str::to_owned);
    sessions.iter().filter_map(handle).collect()
}

/// Measures what lists and revokes the sessions in a namespace.
fn measure_app(dir: &Path, sessions: usize) -> Vec<Measurement> {
    let setup = NodeSetup::measured(dir)
        .with(LARGE_MEMORY.0, LARGE_MEMORY.1)
        .with("SOJOURN_REDIS_LISTEN", &free_address().to_string());
    let writer = Node::of(&setup, &[]);
    let url = setup.done(&["app", "add", "shop", "--redis"]);
    let client = redis::Client::open(url.trim()).expect("parse the URL");
    app_sessions::fill(&mut client.get_connection().expect("connect"), sessions);
    writer.kill();
    let mut node = MeasuredNode::restart(setup, &[]);
    let cookie = node.sign_in_admin();
    node::wait_until_idle(node.node.pid());
    for request in [
        "GET /admin",
        "GET /admin/sessions",
        "GET /admin/sessions?app=shop&q=200",
        "GET /admin/app?name=shop&tab=sessions",
    ] {
        node.measure_page(request, &cookie);
    }
    node.measure_plain("session list --app shop --user 200");
    let mut connection = client.get_connection().expect("connect");
    node.measure_requests("SOJOURN.REVOKE", 200, |user| {
        let revoked = redis::cmd("SOJOURN.REVOKE")
            .arg(user)
            .query::<usize>(&mut connection);
        assert_eq!(revoked, Ok(app_sessions::SESSIONS_PER_USER));
    });
    node.measurements
}

/// Creates a new node from the backup, without starting it.
fn measure_restore(backup: &Path) -> Measurement {
    let data = backup.with_extension("restored");
    let command = format!(
        "restore {} --keep-sessions --data {}",
        backup.display(),
        data.display()
    );
    let cost = measure_command(&words(&command));
    Measurement {
        name: "restore",
        millis: cost.duration.as_secs_f64() * 1_000.0,
        command_bytes: cost.peak_bytes,
        node_bytes: 0,
    }
}

/// Measures commands that read settings with this many access rules for one host.
fn measure_rules(dir: &Path, rules: usize) -> Vec<Measurement> {
    let file = dir.with_extension("toml");
    let rule = |number| {
        format!("[[access]]\nhost = \"example.com\"\npath = \"/{number}\"\ngroups = [\"staff\"]\n")
    };
    fs::write(&file, (0..rules).map(rule).collect::<String>()).expect("write the settings");
    let config = file.display().to_string();
    let mut node = MeasuredNode::restart(NodeSetup::measured(dir), &["--config", &config]);
    for command in ["config check", "user list", "status"] {
        node.measure(command, |_| words(&format!("{command} --config {config}")));
    }
    node.measurements
}

/// Measures what lists and shows apps, with this many on one host. Each has a rule.
fn measure_apps(dir: &Path, apps: usize) -> Vec<Measurement> {
    let file = dir.with_extension("toml");
    let app = |number: usize| {
        format!(
            "[apps.app{number}]\nurl = \"https://example.com/{number}\"\ngroups = [\"staff\"]\n\
             [[access]]\nhost = \"example.com\"\npath = \"/{number}/admin\"\ngroups = [\"ops\"]\n"
        )
    };
    fs::write(&file, (0..apps).map(app).collect::<String>()).expect("write the settings");
    let config = file.display().to_string();
    let mut node = MeasuredNode::restart(NodeSetup::measured(dir), &["--config", &config]);
    node.measure_plain("app list");
    node.measure_plain("app show app1");
    let cookie = node.sign_in_admin();
    node.measure_page("GET /admin/apps", &cookie);
    node.measure_page("GET /admin/activity", &cookie);
    node.measurements
}
