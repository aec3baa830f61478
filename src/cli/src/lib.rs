//! Command line: `sojourn` runs a node; every other command talks to a running node or reads its
//! files.
//!
//! # Path of a command
//!
//! 1. [`run`] parses the arguments. clap reports invalid arguments and exits with status 2.
//! 2. `CommonArgs` (`--config`, `--data`) loads the settings. Commands find a node by its data
//!    directory, so the configuration that starts a node also locates it. If no node is specified,
//!    commands use the one that systemd runs (`installed_node`).
//! 3. `status`, `user`, `session`, `group`, `app`, `token`, `pass`, `certificate`, `settings`,
//!    `ldap`, `cluster`, `import`, `export`, `backup`
//!    and `healthcheck` connect to the control socket of the node and send [`ControlRequest`]s.
//! 4. `output` prints the answer as a table or as JSON. `failure` prints an error with a hint, and
//!    chooses the exit status.
//!
//! The other commands need no running node: `serve` and `dev` start one, `connect` relays apps to one,
//! `restore` fills an empty data
//! directory, `init` writes a configuration file, `config` only reads settings,
//! `doctor` sends requests through a proxy, and `shell` describes the commands.
//!
//! # Decisions
//!
//! - **No credentials.** The control socket is a file that only the user of the node can open. The
//!   cost: commands work only on a machine that runs a node.
//! - **Only results go to standard output**, so that a script can read a new password or token.
//!   Hints, warnings and progress go to standard error.
//! - **Hints repeat `--config`.** Failures and `eprintln!` do so by themselves; a hint on standard
//!   output passes through `hints::complete`.
//! - **Passwords are read from standard input**, because other users of the machine can see
//!   arguments.
//! - **Exit status:** 0 success, 1 failure, 2 invalid arguments or configuration.

/// Replaces `eprintln!` in all commands, so that no hint on standard error can lack `--config`.
macro_rules! eprintln {
    ($($argument:tt)*) => {
        std::eprintln!("{}", $crate::terminal::hints::complete(&format!($($argument)*)))
    };
}

mod activity;
mod app;
mod backup;
mod certificate;
mod cluster;
mod config;
mod connect;
mod connector_token;
mod dev;
mod doctor;
mod group;
mod init;
mod installed_node;
mod ldap;
mod pass;
mod redis_export;
mod redis_import;
mod serve;
mod session;
mod settings;
mod shell;
mod status;
mod stolen;
mod terminal;
#[cfg(test)]
mod tests;
mod token;
mod token_output;
mod user;

use std::env;
use std::ffi::OsString;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use clap::error::ErrorKind;
use clap::parser::ValueSource;
use clap::{Args, CommandFactory, FromArgMatches, Parser, Subcommand};
use sojourn_base::config::{Config, Setting, Settings, SettingsSources};
use sojourn_control::protocol::{ClusterRequest, Health, NodeStatus};
use sojourn_control::{ControlClient, ControlError, ControlRequest, ControlResponse, NodeRequest};

use installed_node::InstalledNode;
pub use terminal::failure::Failure;

/// A replicated session store that speaks the Redis protocol, with single sign-on (SSO), in one binary.
///
/// Without a command, runs a node, like `sojourn serve`.
#[derive(Debug, Parser)]
#[command(
    name = "sojourn",
    version,
    max_term_width = 100,
    after_help = "\
Examples:
  sojourn                                run a node on data/node, at http://localhost:3000
  sojourn init --url https://id.example.com --accept-terms
  sojourn user add ada@example.com --admin
  sojourn status                         check the health of the cluster
  sojourn config print                   every setting with its value, default and meaning

The packages install the manual as `/usr/share/doc/sojourn/html/index.html`.
In a release archive, open `html/index.html`; in a checkout, `docs/README.md`.

Exit status: 0 success, 1 failure, 2 invalid arguments or configuration."
)]
struct Cli {
    #[command(flatten)]
    common: CommonArgs,
    #[command(flatten)]
    serve: serve::ServeArgs,
    #[command(subcommand)]
    command: Option<Command>,
}

/// Flags of every command that say where settings come from.
#[derive(Debug, Args)]
struct CommonArgs {
    /// Configuration file [default: sojourn.toml if it exists; commands fall back to the installed
    /// node's file]
    #[arg(
        long,
        global = true,
        value_name = "FILE",
        env = "SOJOURN_CONFIG",
        hide_env_values = true
    )]
    config: Option<PathBuf>,
    /// Data directory of the node [default: the `data` setting, or data/node; commands fall back to
    /// the installed node's directory]
    #[arg(long, global = true, value_name = "DIR")]
    data: Option<String>,
    /// Whether this command has made a change that may take access away.
    #[arg(skip)]
    has_revoked: Arc<AtomicBool>,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a node (the default)
    #[command(after_help = "\
Examples:
  sojourn serve --data /var/lib/sojourn --listen 0.0.0.0:3000
  sojourn serve --data n2 --listen 127.0.0.1:3010 \\
    --cluster-listen 127.0.0.1:3011 --metrics-listen 127.0.0.1:3012 --join TOKEN

The second example runs another node on the same machine, so each of its ports must be free.

A node with an empty data directory starts a new cluster, unless it gets a join token or --founder names another node. On SIGTERM or SIGINT, the node \
finishes current requests and stops. A second signal stops it immediately; no acknowledged write is lost.")]
    Serve(serve::ServeArgs),
    /// Give the apps on this machine a Redis port that outlasts any node
    #[command(after_help = "\
Examples:
  sojourn cluster token --connector --file connector-token    once, on a node
  sojourn connect --token-file connector-token                on each machine with apps
  sojourn connect --check

Apps keep the URL that `sojourn app add` has printed. The connector passes their commands to a node, over TLS at the \
cluster port. If that node fails or stops, it continues at another, and no write runs twice. While no node serves, \
commands wait for up to 30 seconds. It reads no configuration file, and stores nothing.")]
    Connect(connect::ConnectArgs),
    /// Run a server for developing and testing your app, with test users and emails in the terminal
    #[command(after_help = "\
Examples:
  sojourn dev --app http://localhost:3000
  sojourn dev --app http://localhost:3000 --proxy
  sojourn dev --temporary --port 0 --json

admin@example.com, ada@example.com and bob@example.com have the password \"password\". With the secret of the app \
dev, a test gets a session from POST /dev/sessions, and emails from GET /dev/emails.

The data is in .sojourn-dev, which `sojourn serve` refuses. Other commands reach the server with --data .sojourn-dev. \
It ignores sojourn.toml and the settings in the environment; --config adds settings, such as user_groups in \
[apps.dev]. The Redis port follows the HTTP port, or is a free one with --temporary or --port 0.")]
    Dev(dev::DevArgs),
    /// Write a configuration file for one server with automatic HTTPS
    #[command(after_help = "\
Example:
  sojourn init --url https://id.example.com --email ops@example.com --accept-terms

The file sets the public URL, certificates from Let's Encrypt, the ports 443 and 80, upstreams on this machine, and \
nightly backups. The command writes sojourn.toml, or /etc/sojourn/sojourn.toml where a package is installed. It never \
overwrites a file; the package's unedited example is renamed.")]
    Init(init::InitArgs),
    /// Check the health of the cluster; on a problem, say what to do and exit with status 1
    #[command(after_help = "\
Examples:
  sojourn status
  sojourn status --json

Checks the whole cluster: leader and quorum, unreachable or lagging nodes, settings that differ, clock skew, and \
pending changes. Notes are for information only. To check only whether this node serves requests, use `sojourn \
healthcheck`.

Exit status: 0 healthy, 1 there is a problem or no node answers.")]
    Status(status::StatusArgs),
    /// Manage accounts: add, invite, list, show, disable, delete, import …
    #[command(subcommand, after_help = "Example:\n  sojourn user list")]
    User(user::UserCommand),
    /// Manage active sessions: list, show, revoke
    #[command(
        subcommand,
        after_help = "Example:\n  sojourn session list --user ada@example.com"
    )]
    Session(session::SessionCommand),
    /// Manage groups, their members and their access: add, list, join, allow …
    #[command(subcommand, after_help = "Example:\n  sojourn group list")]
    Group(group::GroupCommand),
    /// Manage apps (OIDC clients, Redis clients, services behind a proxy): add, list, set, remove …
    #[command(subcommand, after_help = "Example:\n  sojourn app list")]
    App(Box<app::AppCommand>),
    /// Manage personal access tokens for the API, and personal keys for apps behind a proxy: add, list, remove
    #[command(
        subcommand,
        after_help = "Example:\n  sojourn token list ada@example.com"
    )]
    Token(token::TokenCommand),
    /// Manage guest links, which open a page without an account: add, list, remove
    #[command(
        subcommand,
        after_help = "Example:\n  sojourn pass list ada@example.com"
    )]
    Pass(pass::PassCommand),
    /// Manage the certificates that the cluster obtains by ACME: list, renew
    #[command(subcommand, after_help = "Example:\n  sojourn certificate list")]
    Certificate(certificate::CertificateCommand),
    /// Sync with LDAP or Active Directory, and link accounts to its entries: sync, link, keep
    #[command(subcommand, after_help = "Example:\n  sojourn ldap sync --dry-run")]
    Ldap(ldap::LdapCommand),
    /// Search, export or follow the audit log: sign-ins, visits, refusals and changes
    #[command(after_help = "\
Examples:
  sojourn activity --user bob@example.com --action user.changed --since 30d
  sojourn activity --app wiki.example.com --since 2026-12-22 --until 2026-12-23 --csv
  sojourn activity --after 81234 --follow --json

Prints the newest events first, and with --after or --follow the oldest first. A log collector passes the id of its \
last event to --after, so that it misses nothing after a restart.")]
    Activity(activity::ActivityArgs),
    /// Show and change cluster-wide settings without a restart: show, set, allow, apply, undo …
    #[command(subcommand, after_help = "Example:\n  sojourn settings show")]
    Settings(settings::SettingsCommand),
    /// Manage the nodes of the cluster: status, token, promote, remove, transfer, leave …
    #[command(subcommand, after_help = "Example:\n  sojourn cluster status")]
    Cluster(cluster::ClusterCommand),
    /// Copy the keys of a Redis server into the running node, with their TTLs
    #[command(after_help = "\
Examples:
  sojourn import redis://127.0.0.1:6379 --app shop
  sojourn import rediss://redis.example.com:6380/2 --app wiki --follow --password-stdin
  sojourn import redis://127.0.0.1:6379 --prefix sess: --follow
  sojourn import --finish --app shop

Copies strings, hashes, lists, sets, sorted sets and streams into the database with the same number, and names what it skips. \
With --app, it copies all databases into that app's namespace. Otherwise it copies database 0, for apps with prefixes. \
A number at the end of the URL selects one database.

You can stop the command and run it again. It then updates or deletes the keys that it copied, but leaves those that an \
app has written, touched or deleted here. If the server is empty, may be outdated, or may not be the one that an earlier \
import read, it asks before it deletes anything.

To move an app:
  1. Start the import with --follow, and wait until all keys are copied.
  2. Stop the app and its workers, unless the import says that the app needs no pause.
  3. Press Ctrl-C, and wait for the last changes.
  4. Start the app with the node's URL. If it needs no pause, do this before step 3.
  5. Stop or empty the Redis server. Do not do that earlier, because --follow copies deletions too.
  6. Run the command with --finish.

--follow copies changes at once if the Redis server has notify-keyspace-events set to KA. Otherwise it keeps reading \
all keys.")]
    Import(redis_import::RedisImportArgs),
    /// Write the keys of an app as Redis commands, with their TTLs
    #[command(after_help = "\
Examples:
  sojourn export --app shop | redis-cli -h redis.example.com --pipe
  sojourn export --app shop > shop.resp

Stop the app first, because later writes are not in the output. The commands replace keys with the same names, and \
leave all others. Anybody who reads the output can use the app's sessions.")]
    Export(redis_export::RedisExportArgs),
    /// Print or check this node's configuration file
    #[command(
        subcommand,
        after_help = "Example:\n  sojourn config check --config sojourn.toml"
    )]
    Config(config::ConfigCommand),
    /// Test a reverse proxy: send forged headers and paths, and report which ones get through
    #[command(after_help = "\
Examples:
  sojourn doctor https://app.example.com --token sjt_… --upstream 127.0.0.1:9000
  sojourn doctor https://app.example.com/open

With --upstream, this command takes the place of the service: point the proxy at that address during the test. Without \
it, the service must echo the headers that it receives. Run the command on the machine of the node that the proxy \
asks, because that node reports which headers reached it.

Exit status: 0 the proxy blocked everything, 1 something got through or could not be observed.")]
    Doctor(doctor::DoctorArgs),
    /// Check that the node is ready; exit with status 1 if it is not
    #[command(after_help = "\
Examples:
  sojourn healthcheck --data /var/lib/sojourn || echo not ready
  sojourn healthcheck --alive

A node that waits for other nodes is alive and not ready. Restart it only if it is not alive.")]
    Healthcheck {
        /// Liveness check: succeed if the node responds, even while it starts or waits for other
        /// nodes
        #[arg(long)]
        alive: bool,
        /// Print the status of the node as JSON: version, ids, number of users and sessions
        #[arg(long, conflicts_with = "alive")]
        json: bool,
    },
    /// Back up all data of the running node to a file
    #[command(after_help = "\
Examples:
  sojourn backup monday.backup
  sojourn backup - > monday.backup
  sojourn backup --check monday.backup --key backup.key
  sojourn backup --plain - | age -r RECIPIENT > monday.age

The backup is encrypted if the node has backup.recipients, and the command says whether it is. Set backup.folder to \
enable scheduled backups.
  sojourn backup --new-key backup.key     prints the public key for backup.recipients
  sojourn backup --now                    makes the next scheduled backup")]
    Backup(backup::BackupArgs),
    /// Create a new cluster from a backup, in an empty data directory
    #[command(after_help = "\
Examples:
  sojourn restore monday.backup --key backup.key --dry-run
  sojourn restore monday.backup --key backup.key --data /var/lib/sojourn
  sojourn restore monday.backup --key backup.key --keep-app-sessions shop --data /var/lib/sojourn
  age -d -i KEY monday.age | sojourn restore - --data /var/lib/sojourn

Leave out --key if the backup is not encrypted.

Without --data, the directory comes from the configuration; it never defaults to the installed node's directory.

Accounts, settings, apps and Redis keys are restored. Sessions, also those of apps, and access tokens are revoked, \
unless a flag keeps them. Invitations are always revoked, and the signing keys replaced. The command prints what it \
keeps, what it revokes, and what you must do again. It does not ask for confirmation.")]
    Restore(backup::RestoreArgs),
    /// Print completions for bash, zsh or fish
    #[command(after_help = "\
Examples:
  sojourn completions bash > ~/.local/share/bash-completion/completions/sojourn
  sojourn completions zsh > /usr/local/share/zsh/site-functions/_sojourn
  sojourn completions fish > ~/.config/fish/completions/sojourn.fish")]
    Completions(shell::CompletionsArgs),
    /// Write man pages for all commands
    #[command(after_help = "\
Example:
  sojourn manual ~/.local/share/man/man1 && man sojourn")]
    Manual(shell::ManualArgs),
    /// Print the version
    #[command(after_help = "Example:\n  sojourn version")]
    Version,
}

/// Runs one command line. If the arguments are wrong, clap reports it and ends the process with
/// status 2.
///
/// # Errors
/// The reason why the command failed.
pub fn run(args: impl IntoIterator<Item = OsString>) -> Result<(), Failure> {
    sojourn_languages::install();
    let args = Vec::from_iter(args);
    let matches = Cli::command().try_get_matches_from(&args);
    let matches = matches.unwrap_or_else(|error| {
        terminal::synonyms::add_tip(terminal::wrong_use::hide_values(error), &args).exit()
    });
    let mut cli = Cli::from_arg_matches(&matches).unwrap_or_else(|e| e.exit());
    if matches!(cli.command, Some(Command::Dev(_))) {
        // `SOJOURN_CONFIG` may name the file of a production node
        let is_flag = matches.value_source("config") == Some(ValueSource::CommandLine);
        cli.common.config.take_if(|_| !is_flag);
    } else if let Some(file) = &cli.common.config {
        terminal::hints::remember_config(file);
    }
    // standard output is not locked, because threads of a node may print too
    cli.run(&mut io::stdout())
}

impl Cli {
    fn run(self, out: &mut dyn Write) -> Result<(), Failure> {
        let common = self.common;
        if let (Some(flag), Some(_)) = (self.serve.first_given_flag(), &self.command) {
            let why = format!("{flag} belongs after `serve`, not before a command");
            Self::command()
                .error(ErrorKind::ArgumentConflict, why)
                .exit();
        }
        // these name the open apps of their own user, and change nobody's right to open one
        let names_open_apps = matches!(
            self.command,
            Some(Command::User(
                user::UserCommand::ResetFactors { .. } | user::UserCommand::SetPassword { .. }
            ))
        );
        let result = match self.command {
            None => serve::run(&common, &self.serve),
            Some(Command::Serve(serve)) => serve::run(&common, &serve),
            Some(Command::Connect(connect)) => connect.run(out),
            Some(Command::Dev(dev)) => dev.run(&common, out),
            Some(Command::Init(init)) => init.run(&common, out),
            Some(Command::Certificate(command)) => command.run(&common, out),
            Some(Command::Ldap(command)) => command.run(&common, out),
            Some(Command::Status(status)) => status.run(&common, out),
            Some(Command::User(command)) => command.run(&common, out),
            Some(Command::Session(command)) => command.run(&common, out),
            Some(Command::App(command)) => command.run(&common, out),
            Some(Command::Group(command)) => command.run(&common, out),
            Some(Command::Settings(command)) => command.run(&common, out),
            Some(Command::Activity(activity)) => activity.run(&common, out),
            Some(Command::Token(command)) => command.run(&common, out),
            Some(Command::Pass(command)) => command.run(&common, out),
            Some(Command::Import(import)) => import.run(&common, out),
            Some(Command::Export(export)) => export.run(&common, out),
            Some(Command::Cluster(command)) => command.run(&common, out),
            Some(Command::Config(command)) => command.run(&common, out),
            Some(Command::Doctor(doctor)) => doctor.run(&common, out),
            Some(Command::Healthcheck { alive: true, .. }) => {
                // any answer will do
                common.call_node::<ControlResponse>(NodeRequest::Health)?;
                Ok(writeln!(out, "alive")?)
            }
            Some(Command::Healthcheck { json, .. }) => run_healthcheck(&common, json, out),
            Some(Command::Backup(backup)) => backup.run(&common, out),
            Some(Command::Restore(restore)) => restore.run(&common, out),
            Some(Command::Completions(completions)) => completions.run(out),
            Some(Command::Manual(manual)) => manual.run(out),
            Some(Command::Version) => Ok(writeln!(out, "sojourn {}", env!("CARGO_PKG_VERSION"))?),
        };
        // also after a failure, which may follow some changes
        if !names_open_apps {
            app::sign_out::print_pending(&common);
        }
        common.warn_of_stale_nodes();
        result
    }
}

/// Whether a directory is missing or read-only. A full one is not: the node's disk could fill up next.
fn is_unusable_directory(error: &io::Error) -> bool {
    use io::ErrorKind::{NotFound, PermissionDenied, ReadOnlyFilesystem};
    matches!(
        error.kind(),
        NotFound | PermissionDenied | ReadOnlyFilesystem
    )
}

impl CommonArgs {
    fn sources(&self) -> SettingsSources {
        let mut sources = SettingsSources::from_process(self.config.clone());
        sources.flags.extend(
            self.data
                .clone()
                .map(|data| (Setting::Data, data, "--data")),
        );
        sources
    }

    /// The installed node, if nothing names another one.
    fn installed_node(&self) -> Option<InstalledNode> {
        if self.data.is_some() || self.config.is_some() {
            None
        } else {
            InstalledNode::find()
        }
    }

    /// The sources of the settings, including those of the installed node.
    fn all_sources(&self) -> Result<SettingsSources, Failure> {
        let mut sources = self.sources();
        if let Some(installed) = self.installed_node() {
            installed.add_to(&mut sources)?;
        }
        Ok(sources)
    }

    fn load_settings(&self) -> Result<Settings, Failure> {
        Ok(Settings::merge(&self.all_sources()?)?)
    }

    fn load_config(&self) -> Result<Config, Failure> {
        Ok(Config::load_for_node(&self.all_sources()?)?)
    }

    /// The settings without those of the installed node.
    fn load_given_config(&self) -> Result<Config, Failure> {
        Ok(Config::load_for_node(&self.sources())?)
    }

    /// The value of `outbound.ca_file`, also for a user who may not read the settings of the installed node.
    fn ca_file(&self) -> Option<PathBuf> {
        let config = self.load_config().or_else(|_| self.load_given_config());
        config.ok()?.outbound_ca
    }

    fn load_serve_config(&self, serve: &serve::ServeArgs) -> Result<Config, Failure> {
        let mut sources = self.sources();
        sources.flags.extend(serve.setting_flags());
        Ok(Config::load_for_node(&sources)?)
    }

    fn find_data(&self, installed: Option<&InstalledNode>) -> Result<PathBuf, Failure> {
        let given = self.data.as_ref().map(PathBuf::from);
        // the settings may be readable only for the node's user, and have thousands of access rules
        match given
            .filter(|data| data.is_dir())
            .or_else(|| installed?.data.clone())
        {
            Some(data) => Ok(data),
            None => Ok(self.load_config()?.data),
        }
    }

    /// Calls `create` with the directory for temporary files: `TMPDIR` if it is set, or else `/tmp`.
    /// If that is read-only or missing, as in many containers, the data directory takes its place.
    fn create_temporary<T>(&self, create: impl Fn(&Path) -> io::Result<T>) -> Result<T, Failure> {
        let mut directory = env::temp_dir();
        let mut created = create(&directory);
        if created.as_ref().is_err_and(is_unusable_directory)
            && env::var_os("TMPDIR").is_none()
            && let Ok(data) = self.find_data(self.installed_node().as_ref())
        {
            eprintln!(
                "note: {} cannot be written, so temporary files go to {}",
                directory.display(),
                data.display()
            );
            directory = data;
            created = create(&directory);
        }
        created.map_err(|e| {
            let what = format!("cannot create temporary files in {}", directory.display());
            Failure::because(what, e, "name a writable directory in the variable TMPDIR")
        })
    }

    /// Connects to the node that runs on our data directory.
    fn connect(&self) -> Result<ControlClient, Failure> {
        let installed = self.installed_node();
        let data = self.find_data(installed.as_ref())?;
        let client = ControlClient::connect(&data).map_err(|e| match e {
            ControlError::NodeNotRunning(data) if installed.is_some() => {
                installed_node::not_running(&data)
            }
            other => Failure::from(other),
        })?;
        Ok(client.noting_revocations_in(self.has_revoked.clone()))
    }

    /// Names the nodes that have missed this command's revocations, and keep serving.
    fn warn_of_stale_nodes(&self) {
        if !self.has_revoked.load(Ordering::Relaxed) {
            return;
        }
        // the change is made, so a failure here must not fail the command
        let names: Vec<String> = self
            .call_node(ClusterRequest::StaleNodes)
            .unwrap_or_default();
        if !names.is_empty() {
            eprintln!(
                "CAUTION: these nodes have not applied the change, and may still let in whoever has lost access: {}\n  \
                 hint: it applies when they reconnect or their time for stale reads is over; to act sooner, stop them",
                terminal::output::replace_control_chars(&names.join(", "))
            );
        }
    }

    /// Sends one request. The type that the caller expects says which response belongs to it.
    fn call_node<Answer: TryFrom<ControlResponse>>(
        &self,
        request: impl Into<ControlRequest>,
    ) -> Result<Answer, Failure> {
        Ok(self.connect()?.call(request)?)
    }

    /// Requests a list page by page. `request` creates the request for the page after a cursor.
    fn pages<T, Request: Into<ControlRequest>>(
        &self,
        request: impl Fn(Option<String>) -> Request,
    ) -> Result<impl Iterator<Item = Result<Vec<T>, Failure>>, Failure>
    where
        (Vec<T>, Option<String>): TryFrom<ControlResponse>,
    {
        let mut node = self.connect()?;
        // `None` after the last page
        let mut cursor = Some(None);
        Ok(std::iter::from_fn(move || {
            let page = node.call(request(cursor.take()?));
            Some(page.map_err(Failure::from).map(|(items, next)| {
                cursor = next.map(Some);
                items
            }))
        }))
    }
}

fn run_healthcheck(common: &CommonArgs, json: bool, out: &mut dyn Write) -> Result<(), Failure> {
    let mut node = common.connect()?;
    if json {
        let status: NodeStatus = node.call(NodeRequest::Status)?;
        terminal::output::print_json(out, &status)?;
    }
    let health: Health = node.call(NodeRequest::Health)?;
    if !health.ready {
        return Err(Failure::NotReady(health.reason));
    }
    if !json {
        writeln!(out, "ready")?;
    }
    Ok(())
}
