//! `sojourn dev`: runs a node with an app and test `users`, and prints its emails.
//!
//! It is the node of `serve` with other settings. Standard output has nothing but the line of `--json`.

mod users;

use std::future::pending;
use std::io::{self, Write};
use std::os::unix::process::parent_id;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use serde::Serialize;
use sojourn_base::config::{Config, DEV_APP, DevOptions};
use sojourn_base::error::Error;
use sojourn_base::logging;
use sojourn_node::dev::{Inbox, ReceivedEmail, read_seed};
use sojourn_node::{JoinOptions, NodeProgress, RunningNode};
use tokio::task::spawn_blocking;

use super::serve::{listen_for_signals, prepare_process};
use super::terminal::output::print_pairs;
use super::{CommonArgs, Failure};
use users::TestUser;

const DEFAULT_DATA: &str = ".sojourn-dev";
/// Only Linux can send a signal when the parent process exits.
const PARENT_CHECK_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Debug, Args)]
pub(super) struct DevArgs {
    /// URL of your app, to which users return after sign-in
    #[arg(long, value_name = "URL")]
    app: Option<String>,
    /// OIDC redirect URI of your app; can be repeated
    #[arg(long, value_name = "URL")]
    callback: Vec<String>,
    /// URL on this machine that receives a webhook when a user is created, changed or deleted
    #[arg(long, value_name = "URL")]
    webhook: Option<String>,
    /// Serve your app at 127.0.0.1:PORT, behind the sign-in and with identity headers
    #[arg(long, requires = "app")]
    proxy: bool,
    /// HTTP port on 127.0.0.1; 0 chooses a free one
    #[arg(long, default_value_t = 7656)]
    port: u16,
    /// Import the users in this file, with plain passwords, instead of the three test users
    #[arg(long, value_name = "FILE")]
    users: Option<PathBuf>,
    /// Derive the secrets from this text, so that they are the same on every machine
    #[arg(long, value_name = "TEXT", value_parser = NonEmptyStringValueParser::new())]
    seed: Option<String>,
    /// Limit attempts as in production
    #[arg(long)]
    limits: bool,
    /// Start with new data, delete it at the end, and stop when the parent process exits
    #[arg(long)]
    temporary: bool,
    /// When the server is ready, print its URLs, secrets and users as one line of JSON
    #[arg(long)]
    json: bool,
}

/// What an app needs to know about a ready server.
#[derive(Serialize)]
struct Summary {
    url: String,
    app_url: Option<String>,
    client_id: &'static str,
    client_secret: String,
    webhook_secret: String,
    redis_url: Option<String>,
    session_secret: String,
    data: String,
    users: Vec<TestUser>,
}

impl DevArgs {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        let parent = self.temporary.then(parent_id);
        if self.temporary && common.data.is_some() {
            let why =
                "--temporary creates its own data directory\n  hint: remove --data or --temporary";
            return Err(Failure::Usage(why.into()));
        }
        let create = || tempfile::TempDir::with_prefix("sojourn-");
        let temporary = self.temporary.then(create).transpose();
        let temporary = temporary
            .map_err(|e| Failure::because("cannot create a directory", e, "check TMPDIR"))?;
        let data = match &temporary {
            Some(folder) => folder.path().join("data"),
            None => common.data.as_deref().unwrap_or(DEFAULT_DATA).into(),
        };
        let options = self.to_options(data)?;
        let config = Config::for_development(options.clone(), common.config.clone())?;
        logging::init().map_err(Failure::Usage)?;
        if let Some(host) = options.host_needing_cookie()
            && host != options.host_of_pages()
        {
            writeln!(
                io::stderr(),
                "warning: browsers do not send the session cookie to {host}\n  hint: use localhost or 127.0.0.1 in --app, or add --proxy or --callback"
            )?;
        }
        let runtime = prepare_process()?;
        let result = runtime.block_on(self.run_node(config, &options, parent, out));
        // an email may still wait for a reader of standard error
        runtime.shutdown_background();
        logging::flush();
        result
    }

    fn to_options(&self, data: PathBuf) -> Result<DevOptions, Failure> {
        // so that `redis_url` survives a restart, like the secrets
        let has_fixed_url = !self.temporary && self.port != 0;
        let redis_port = self.port.checked_add(1).filter(|_| has_fixed_url);
        Ok(DevOptions {
            seed: read_seed(&data, self.seed.as_deref())?,
            data,
            port: self.port,
            redis_port: redis_port.unwrap_or(0),
            app: self.app.clone(),
            is_proxied: self.proxy,
            callbacks: self.callback.clone(),
            webhook: self.webhook.clone(),
            limits_attempts: self.limits,
        })
    }

    async fn run_node(
        &self,
        config: Config,
        options: &DevOptions,
        parent: Option<u32>,
        out: &mut dyn Write,
    ) -> Result<(), Failure> {
        let mut signals = listen_for_signals()?;
        let start = sojourn_node::start(
            config,
            JoinOptions::default(),
            None,
            NodeProgress::default(),
        );
        let mut node = tokio::select! {
            node = start => node?,
            _ = signals.recv() => return Ok(()),
        };
        let result = tokio::select! {
            result = self.serve(&mut node, options, out) => result,
            _ = signals.recv() => Ok(()),
            () = wait_for_end_of(parent) => Ok(()),
        };
        tokio::select! {
            () = node.stop() => {}
            _ = signals.recv() => {}
        }
        result
    }

    /// Adds the users, says that the server is ready, and prints emails until the node fails.
    async fn serve(
        &self,
        node: &mut RunningNode,
        options: &DevOptions,
        out: &mut dyn Write,
    ) -> Result<(), Failure> {
        let server = node.dev.clone().expect("it is a development server");
        node.prepare_signing_key();
        let data = node.data.clone();
        let file = self.users.clone();
        let users = spawn_blocking(move || users::import(&data, file.as_deref())).await;
        let users = users.map_err(|e| Error::internal("adding the users", e))??;
        server.open();
        let summary = Summary::new(node, options, users);
        if self.json {
            serde_json::to_writer(&mut *out, &summary).map_err(io::Error::from)?;
            writeln!(out)?;
        } else {
            logging::flush();
            summary.print(&mut io::stderr())?;
        }
        tokio::select! {
            result = node.wait_until_ended() => Ok(result?),
            () = print_emails(&server.inbox) => Ok(()),
        }
    }
}

impl Summary {
    fn new(node: &RunningNode, options: &DevOptions, users: Vec<TestUser>) -> Self {
        let config = node.config();
        let app = config.apps.iter().find(|app| app.name == DEV_APP);
        let password = options.redis_password();
        let redis = node.redis.as_ref();
        let data = node.data.canonicalize();
        Self {
            url: node.public_url.to_string(),
            app_url: app.map(|app| app.url.clone()).filter(|it| !it.is_empty()),
            client_id: DEV_APP,
            client_secret: options.client_secret(),
            webhook_secret: options.webhook_secret(),
            redis_url: redis.map(|address| format!("redis://default:{password}@{address}")),
            session_secret: options.session_secret(),
            data: data.as_ref().unwrap_or(&node.data).display().to_string(),
            users,
        }
    }

    fn print(self, out: &mut dyn Write) -> io::Result<()> {
        let mut pairs = vec![
            ("url", self.url),
            ("app_url", self.app_url.unwrap_or_default()),
            ("client_id", self.client_id.to_owned()),
            ("client_secret", self.client_secret),
            ("webhook_secret", self.webhook_secret),
            ("redis_url", self.redis_url.unwrap_or_default()),
            ("session_secret", self.session_secret),
            ("data", self.data),
            ("users", users::describe(&self.users)),
        ];
        pairs.retain(|(_, value)| !value.is_empty());
        writeln!(out, "\nSojourn is ready, for development only.\n")?;
        print_pairs(out, &pairs)?;
        writeln!(out, "\nEmails appear here. Press Ctrl-C to stop.\n")
    }
}

/// Returns when this process has another parent; never for `None`.
async fn wait_for_end_of(parent: Option<u32>) {
    let Some(parent) = parent else {
        return pending().await;
    };
    while parent_id() == parent {
        tokio::time::sleep(PARENT_CHECK_INTERVAL).await;
    }
}

async fn print_emails(inbox: &Inbox) {
    let mut last = 0;
    loop {
        for email in inbox.wait_for(None, last).await {
            last = email.id;
            // tests may neither read standard error nor keep it open
            let _ = spawn_blocking(move || print_email(&email)).await;
        }
    }
}

fn print_email(email: &ReceivedEmail) -> io::Result<()> {
    let head = format!("To: {}\nSubject: {}", email.to, email.subject);
    io::stderr().write_all(format!("\n{head}\n\n{}\n", email.text).as_bytes())
}
