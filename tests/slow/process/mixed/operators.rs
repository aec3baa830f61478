//! Operators: runs every command of the program on a node, while the cluster still writes the
//! format of the old program.
//!
//! A command either works or is refused with the command that upgrades the cluster.

use std::collections::BTreeSet;
use std::fs;

use crate::harness::PASSWORD;
use crate::harness::program::{CommandOutput, NodeSetup};

/// The commands, in an order in which each can work. `NAME` is different in each run. `TOKEN` is
/// the id of its access token, and `NODE` that of this node. Commands with `-stdin` read a
/// password.
const COMMANDS: &[&str] = &[
    "version",
    "completions bash",
    "manual MANUAL",
    "healthcheck",
    "status",
    "config print",
    "config check",
    "cluster status",
    "cluster upgrade --check",
    "cluster token",
    "cluster token --uses 2 --file BACKUP",
    "cluster promote NODE",
    "cluster rotate-secret",
    "user add NAME@example.com --password-stdin",
    "user add invited-NAME@example.com",
    "user import FILE",
    "user import FILE --dry-run --group staff",
    "user import FILE --derive-usernames --invite --link",
    "user groups --file FILE --add imported",
    "user add named-NAME@example.com --username named-NAME",
    "user invite guest-NAME@example.com --link",
    "user invitations",
    "token list",
    "user invite guest-NAME@example.com --withdraw",
    "user list",
    "user list --view no-factor --no-sign-in-since 90d",
    "user show NAME@example.com",
    "user groups NAME@example.com staff brewers",
    "user groups NAME@example.com --add cooks",
    "user set NAME@example.com --username user-NAME",
    "user approve NAME@example.com",
    "user approve NAME@example.com --email-verified",
    "user admin NAME@example.com",
    "user admin NAME@example.com --remove",
    "user role NAME@example.com support",
    "user role NAME@example.com none",
    "user set NAME@example.com --until 2099-01-31",
    "user set NAME@example.com --until never",
    "user invite brief-NAME@example.com --until 2099-01-31 --link",
    "user reset-factors NAME@example.com",
    "user link NAME@example.com",
    "user disable NAME@example.com",
    "user enable NAME@example.com",
    "token add NAME@example.com --name laptop",
    "token list NAME@example.com",
    "token remove TOKEN",
    "token add NAME@example.com --name phone --expires 90d",
    "pass list",
    "user set-password NAME@example.com --password-stdin",
    "session list",
    "session revoke --user NAME@example.com",
    "app add NAME --prefix NAME:",
    "app add wiki-NAME --callback https://wiki.example.com/callback --allow staff",
    "app set wiki-NAME --preferred-username username",
    "app set wiki-NAME --callback https://wiki.example.org --groups always",
    "app set NAME --prefix NAME: --prefix rl-NAME:",
    "app add proxied-NAME --url https://NAME.example.com --allow staff",
    "app show NAME",
    "group add NAME",
    "settings set groups.NAME.members=awaited-NAME@example.com",
    "settings unset groups.NAME.members",
    "group list",
    "group show staff",
    "group join staff invited-NAME@example.com",
    "group leave brewers NAME@example.com",
    "group allow NAME NAME.example.com",
    "group disallow NAME NAME.example.com",
    "group remove NAME",
    "settings show",
    "settings set branding.name=NAME",
    "settings allow NAME.example.org --public",
    "settings check https://NAME.example.org --user NAME@example.com",
    "settings unset branding.name",
    "settings history",
    "settings undo",
    "settings keep",
    "settings apply",
    "app add shared-NAME --url https://shared-NAME.example.org",
    "settings allow shared-NAME.example.org --everyone --keys --passes",
    "token add NAME@example.com --name photos --only shared-NAME.example.org",
    "pass add NAME@example.com https://shared-NAME.example.org/a --uses 2",
    // no node has `proxy.networks` or `web.acme`, so none connects to these URLs
    "app set NAME --url https://upstream-NAME.example.com --upstream http://127.0.0.1:8080",
    "settings set acme.directory=https://localhost/NAME acme.email=NAME@example.com acme.accept_terms=true",
    "certificate list",
    "app add machine-NAME --machine",
    "app add device-NAME --native --device",
    "app add backend-NAME --url https://backend-NAME.example.com --users read",
    "app add hooks-NAME --users manage --own-form --webhook http://127.0.0.1:8080/NAME",
    "settings unset acme.accept_terms",
    "app list",
    "export --app NAME",
    "import --finish --prefix NAME:",
    "app rotate NAME",
    "app sign-out wiki-NAME",
    "app remove NAME",
    "user delete NAME@example.com",
    "activity",
    "activity forget NAME@example.com",
    "backup BACKUP",
];

/// Commands that these tests run elsewhere, or that need something else.
const OTHER_COMMANDS: &[&str] = &[
    "serve",
    "restore",
    // needs a restored copy
    "cluster activate",
    "cluster transfer",
    "cluster remove",
    "cluster leave",
    // the old program lacks them; `access` runs the first two
    "app close",
    "app open",
    "settings release",
    // ends or shows one session by its handle, like `session revoke --user`
    "session show",
    // sends the request of `token remove`
    "pass remove",
    // needs a change that was made on a page
    "settings confirm",
    // is `settings apply --replace --dry-run`, with status 1 for a difference
    "settings diff",
    // needs the complete upgrade
    "settings release",
    // would invalidate the ID tokens that apps verify meanwhile
    "cluster rotate-signing-keys",
    // starts a server of its own
    "dev",
    // runs until it is stopped; `tests/story` upgrades a cluster that has one
    "connect",
    // only writes a file
    "init",
    // needs a certificate authority
    "certificate renew",
    // need a directory
    "ldap sync",
    "ldap link",
    "ldap keep",
    // need a Redis server and a proxy
    "import",
    "doctor",
    "help",
];

/// The beginnings of the commands that use an app or a rule, which a new node cannot add before the upgrade.
const DEPENDENT_COMMANDS: &[&str] = &[
    "app set",
    "app show",
    "app rotate",
    "app sign-out",
    "app remove",
    "group allow",
    "group disallow",
    "settings check",
    "token add NAME@example.com --name photos",
    "pass add",
    "export --app",
    "import --finish",
];

/// The commands of the program, with their group, as `--help` lists them.
fn list_commands(setup: &NodeSetup) -> BTreeSet<String> {
    let names = |args: &[&str]| {
        let help = setup.done(&[args, &["--help"]].concat());
        let lines = help
            .lines()
            .skip_while(|line| *line != "Commands:")
            .skip(1)
            .take_while(|line| !line.is_empty());
        // further lines of a description are indented more
        let names = lines
            .filter(|line| !line.starts_with("   "))
            .filter_map(|line| line.split_whitespace().next());
        names.map(str::to_owned).collect::<Vec<_>>()
    };
    let mut commands = BTreeSet::new();
    for name in names(&[]) {
        let inner = if name == "help" {
            Vec::new()
        } else {
            names(&[name.as_str()])
        };
        if inner.is_empty() {
            commands.insert(name);
        } else {
            commands.extend(
                inner
                    .iter()
                    .filter(|inner| *inner != "help")
                    .map(|inner| format!("{name} {inner}")),
            );
        }
    }
    commands
}

/// Checks that [`COMMANDS`] contains all commands of this program.
pub fn check_all_commands_are_listed(setup: &NodeSetup) {
    for name in list_commands(setup) {
        let is_listed = |listed: &&str| **listed == name || listed.starts_with(&format!("{name} "));
        assert!(
            COMMANDS.iter().chain(OTHER_COMMANDS).any(is_listed),
            "tests/slow/process/mixed/operators.rs does not run `sojourn {name}`"
        );
    }
}

/// Runs all commands on this node. Returns those that are refused until the cluster is upgraded.
pub fn run_all_commands(setup: &NodeSetup, name: &str) -> Vec<&'static str> {
    let accounts = setup.file("accounts.csv");
    let backup = setup.file("backup-of-commands");
    fs::write(
        &accounts,
        format!("email,first_name\nimported-{name}@example.com,Ida\n"),
    )
    .expect("write the accounts");
    let node = setup.json(&["healthcheck"])["node"]
        .as_str()
        .expect("read the node id")
        .to_owned();
    let mut refused = Vec::new();
    for command in COMMANDS {
        let lacks_apps = refused
            .iter()
            .any(|earlier: &&str| earlier.starts_with("app add"));
        if lacks_apps
            && DEPENDENT_COMMANDS
                .iter()
                .any(|start| command.starts_with(start))
        {
            continue;
        }
        let mut words = command.replace("NAME", name).replace("NODE", &node);
        if words.contains("TOKEN") {
            let tokens = setup.json(&["token", "list", &format!("{name}@example.com")]);
            words = words.replace(
                "TOKEN",
                tokens[0]["id"].as_str().expect("read the id of the token"),
            );
        }
        let words = words.replace("FILE", &accounts.display().to_string());
        let words = words.replace("BACKUP", &backup.display().to_string());
        let words = words.replace("MANUAL", &setup.file("manual").display().to_string());
        let args: Vec<&str> = words.split(' ').collect();
        let CommandOutput { status, out, err } = setup.run_with(&args, PASSWORD.as_bytes());
        match status {
            0 => {}
            1 if err.contains("sojourn cluster upgrade") => refused.push(*command),
            _ => panic!("`sojourn {words}` ended with {status}: {out}{err}"),
        }
        let _ = fs::remove_file(&backup);
    }
    refused
}
