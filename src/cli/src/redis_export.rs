//! `sojourn export`: writes the keys of an app as Redis commands, for `redis-cli --pipe`.
//!
//! The node encodes the commands, and this command holds one page of them at a time.

use std::io::{self, IsTerminal as _, Write};

use clap::Args;
use sojourn_base::error::Hinted;
use sojourn_control::NodeRequest;
use sojourn_control::protocol::ExportPage;

use super::{CommonArgs, Failure};
use crate::terminal::output::count_keys;

#[derive(Debug, Args)]
pub(super) struct RedisExportArgs {
    /// The app whose keys are written, from all its databases
    #[arg(long, value_name = "NAME")]
    app: String,
}

impl RedisExportArgs {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        if io::stdout().is_terminal() {
            let why = "a terminal cannot show an export\nhint: send it to `redis-cli --pipe`, or to a file";
            return Err(Failure::Usage(why.into()));
        }
        let mut node = common.connect()?;
        let mut page: ExportPage = node.call(NodeRequest::ExportKeys { app: self.app })?;
        if page.highest_db > 0 {
            eprintln!(
                "note: the app uses database {}; a server without it reports an error, and mixes these keys with \
                 those of database 0",
                page.highest_db
            );
        }
        let mut keys = 0;
        loop {
            // unlike with a list, a reader that leaves early is a failure
            out.write_all(&page.commands.0)
                .and_then(|()| out.flush())
                .map_err(|error| describe_incomplete(&error))?;
            keys += page.keys;
            if page.is_last {
                eprintln!("exported {}", count_keys(keys));
                return Ok(());
            }
            page = node
                .call(NodeRequest::ContinueExport)
                .map_err(|error| describe_incomplete(&error))?;
        }
    }
}

fn describe_incomplete(error: &impl std::fmt::Display) -> Failure {
    let cause = Hinted::parse(error).message;
    let hint = "check the node and what receives the output, and run the command again";
    Failure::because("the export is incomplete", cause, hint)
}
