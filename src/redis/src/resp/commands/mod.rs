//! Commands: runs the commands without keys, on the connection or the server.

pub(crate) mod auth;
mod blocking;
mod client;
pub(crate) mod config;
pub(crate) mod connection_commands;
pub(crate) mod docs;
pub(crate) mod info;
pub(crate) mod pubsub;
pub(crate) mod scripts;
pub(crate) mod subcommands;
mod tracking;
pub(crate) mod transaction;

use std::sync::atomic::Ordering;

use bytes::Bytes;
use connection_commands::{Action, ConnectionCommand};
use subcommands::subcommand_error;

use super::client_session::{ClientSession, Principal, command_name};
use super::encode::Proto;
use super::server_view::ServerView;
use crate::keyspace::pubsub::TopicKind;
use crate::keyspace::{self, Call, Reply, errors, parse_int};

impl ClientSession {
    pub(super) async fn run_queued_command(&mut self, call: &Call, replies: &mut Vec<Reply>) {
        match connection_commands::find_called(call) {
            Some(command) => self.run_connection_command(command, call, replies).await,
            None => replies.push(keyspace::unknown_command(&call.0)),
        }
    }

    /// Runs a command. Most have one reply; `SUBSCRIBE` and its variants have one for each
    /// argument.
    pub(super) async fn run_connection_command(
        &mut self,
        command: &'static ConnectionCommand,
        call: &Call,
        replies: &mut Vec<Reply>,
    ) {
        let args = &call.0[1..];
        // these commands show this client, with this command as its last one
        if matches!(command.action, Action::Client | Action::Info) {
            self.update_client_info(command_name(call));
        }
        let former_app = matches!(command.action, Action::Auth | Action::Hello)
            .then(|| self.scope.app_name().to_owned());
        match command.action {
            Action::Ssubscribe => self.subscribe(TopicKind::ShardChannel, args, replies).await,
            Action::Sunsubscribe => {
                self.unsubscribe(TopicKind::ShardChannel, args, replies)
                    .await
            }
            Action::Subscribe => self.subscribe(TopicKind::Channel, args, replies).await,
            Action::Psubscribe => self.subscribe(TopicKind::Pattern, args, replies).await,
            Action::Unsubscribe => self.unsubscribe(TopicKind::Channel, args, replies).await,
            Action::Punsubscribe => self.unsubscribe(TopicKind::Pattern, args, replies).await,
            Action::Exec => replies.extend(self.exec().await),
            _ => {
                let reply = self.run_with_single_reply(command, call).await;
                replies.push(reply);
            }
        }
        if let Some(lane) = &self.lane {
            lane.writer.may_have_changed.store(true, Ordering::Relaxed);
        }
        if former_app.is_some_and(|app| app != self.scope.app_name()) {
            self.end_tracking_of_user();
            // in another namespace, the same names are other keys
            for watched in &mut self.watched_keys {
                watched.mark_as_changed();
            }
        }
        match command.action {
            Action::Ping | Action::Echo => self.last_command = command.name,
            _ => {
                self.update_client_info(command_name(call));
                // some of these visit every client or every channel, and other connections share
                // the thread
                tokio::task::yield_now().await;
            }
        }
    }

    async fn run_with_single_reply(
        &mut self,
        command: &'static ConnectionCommand,
        call: &Call,
    ) -> Reply {
        if let Some(help) = subcommands::help(command.name, &call.0) {
            return help;
        }
        let name = subcommands::full_name(command.name, &call.0);
        let is_unrepeatable = matches!(name, "script|flush" | "config|set");
        let is_write = is_unrepeatable || name == "script|load";
        if is_write && let Err(error) = self.confirm_permission().await {
            return self.error_reply(&error);
        }
        if is_unrepeatable
            && let Some(lane) = &self.lane
            && let Err(error) = lane
                .writer
                .begin_unrepeatable(&self.context.keyspace, &self.scope)
                .await
        {
            return self.error_reply(&error);
        }
        let args = &call.0[1..];
        match command.action {
            // handled by the caller, or above
            Action::Subscribe
            | Action::Psubscribe
            | Action::Ssubscribe
            | Action::Unsubscribe
            | Action::Punsubscribe
            | Action::Sunsubscribe
            | Action::Exec
            | Action::ObjectHelp => errors::syntax(),
            Action::Auth => self.auth(args).await,
            Action::Hello => self.hello(args).await,
            Action::Ping => self.ping(args),
            Action::Echo => Reply::Bulk(args[0].clone()),
            Action::Select => self.select(call),
            Action::Quit => {
                self.is_closing = true;
                Reply::OK
            }
            Action::Reset => {
                self.reset();
                Reply::Status("RESET".into())
            }
            Action::Multi => self.multi(),
            Action::Discard => self.discard(),
            Action::Watch => self.watch(args).await,
            Action::Unwatch => {
                self.watched_keys.clear();
                Reply::OK
            }
            Action::Script => self.script(args).await,
            Action::Info => self.server().info(args).await,
            Action::Config => self.config(args).await,
            Action::Client => self.client(args),
            Action::Pubsub => self.server().pubsub(args).await.within_size_limit(),
            Action::Command => docs::describe_commands(args).within_size_limit(),
            Action::Memory => self.server().memory_command(args),
            Action::Acl => self.acl_whoami(),
            Action::Slowlog => slowlog(args),
            Action::Latency => latency(args),
            Action::Role => Reply::Array(vec![
                Reply::bulk("master"),
                Reply::Int(0),
                Reply::Array(Vec::new()),
            ]),
            Action::LastSave => Reply::Int(self.context.keyspace.now() / 1_000),
            // a reply means that a majority has the write, and there are no replicas besides
            Action::Wait if parse_int(&args[0]).is_none() => errors::not_an_integer(),
            Action::Wait if parse_int(&args[1]).is_none_or(|timeout| timeout < 0) => {
                Reply::err("ERR timeout is not an integer or out of range")
            }
            Action::Wait => Reply::Int(0),
            Action::Cluster => self.server().refuse_cluster_command(call),
            Action::Monitor => {
                Reply::err("ERR MONITOR is not supported: it would show the sessions of all users")
            }
        }
    }

    fn ping(&self, args: &[Bytes]) -> Reply {
        let text = match args {
            [] => None,
            [text] => Some(text.clone()),
            _ => return errors::wrong_arity("ping"),
        };
        if self.proto == Proto::Resp2 && self.subscriber.is_some() {
            return Reply::Array(vec![
                Reply::bulk("pong"),
                Reply::Bulk(text.unwrap_or_default()),
            ]);
        }
        text.map_or(Reply::Status("PONG".into()), Reply::Bulk)
    }

    fn select(&mut self, call: &Call) -> Reply {
        match keyspace::parse_select(&call.0) {
            Some(Ok(db)) => {
                self.scope.db = db;
                Reply::OK
            }
            Some(Err(error)) => error,
            None => errors::syntax(),
        }
    }

    fn acl_whoami(&self) -> Reply {
        // `ACL` has no other subcommand
        Reply::bulk(match (&self.principal, &self.scope.app) {
            (Principal::App { .. }, Some(app)) => &app.name,
            _ => "default",
        })
    }
}

impl ServerView<'_> {
    fn memory_command(&self, args: &[Bytes]) -> Reply {
        match (args[0].to_ascii_lowercase().as_slice(), &args[1..]) {
            (b"usage", [raw] | [raw, _, _]) => {
                if let Err(refusal) = self.scope.check_access(&[raw]) {
                    return refusal;
                }
                match self.context.keyspace.memory_usage(self.scope, raw) {
                    Some(bytes) => Reply::Int(i64::try_from(bytes).unwrap_or(i64::MAX)),
                    None => Reply::Null,
                }
            }
            (b"purge", []) => Reply::OK,
            (b"doctor", []) => {
                Reply::Verbatim("This server does not diagnose memory; see INFO memory.\n".into())
            }
            _ => errors::syntax(),
        }
    }
}

fn slowlog(args: &[Bytes]) -> Reply {
    match (args[0].to_ascii_lowercase().as_slice(), &args[1..]) {
        (b"len", []) => Reply::Int(0),
        (b"get", [] | [_]) => Reply::Array(Vec::new()),
        (b"reset", []) => Reply::OK,
        _ => subcommand_error("slowlog", &args[0]),
    }
}

fn latency(args: &[Bytes]) -> Reply {
    match (args[0].to_ascii_lowercase().as_slice(), &args[1..]) {
        (b"latest", []) | (b"history", [_]) => Reply::Array(Vec::new()),
        (b"histogram", _) => Reply::Map(Vec::new()),
        (b"reset", _) => Reply::Int(0),
        _ => errors::syntax(),
    }
}
