//! Scripts: `SCRIPT LOAD`, `EXISTS`, `FLUSH` and the other subcommands.

use bytes::Bytes;

use crate::keyspace::{Reply, SentScripts, errors};
use crate::resp::client_session::ClientSession;

impl ClientSession {
    pub(crate) async fn script(&mut self, args: &[Bytes]) -> Reply {
        let subcommand = args[0].to_ascii_lowercase();
        match (subcommand.as_slice(), &args[1..]) {
            (b"load", [body]) => {
                let lane = self.lane.as_ref().map(|lane| &*lane.writer);
                let loaded = self
                    .context
                    .keyspace
                    .load_script(&self.scope, body, lane)
                    .await;
                loaded.unwrap_or_else(|error| self.error_reply(&error))
            }
            (b"exists", shas @ [_, ..]) => {
                let known = self.context.keyspace.scripts_exist(&self.scope, shas).await;
                Reply::Array(known.into_iter().map(Reply::one_or_zero).collect())
            }
            (b"flush", []) => self.flush_scripts().await,
            (b"flush", [mode])
                if mode.eq_ignore_ascii_case(b"ASYNC") || mode.eq_ignore_ascii_case(b"SYNC") =>
            {
                self.flush_scripts().await
            }
            (b"flush", [_]) => Reply::err("ERR SCRIPT FLUSH only support SYNC|ASYNC option"),
            (b"kill", []) => Reply::err("NOTBUSY No scripts in execution right now."),
            (b"debug", [_]) => errors::syntax(),
            _ => super::subcommands::subcommand_error("script", &args[0]),
        }
    }

    async fn flush_scripts(&mut self) -> Reply {
        let keyspace = &self.context.keyspace;
        if let Err(error) = keyspace.flush_scripts(self.scope.app_name()).await {
            return self.error_reply(&error);
        }
        if let Some(lane) = &self.lane {
            *lane.writer.sent_scripts.lock() = SentScripts::NONE;
        }
        Reply::OK
    }
}
