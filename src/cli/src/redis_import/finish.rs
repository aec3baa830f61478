//! Finish: `sojourn import --finish` ends a move, and a later import asks before it resumes that.

use std::io::{self, IsTerminal as _, Write};

use serde_json::json;
use sojourn_control::NodeRequest;
use sojourn_control::protocol::{EarlierImports, ImportExtent};

use super::RedisImportArgs;
use super::source::normalize_prefixes;
use crate::terminal::confirmation::confirm;
use crate::terminal::output::{count_keys, print_json};
use crate::{CommonArgs, Failure};

const RISK: &str = "the move of these keys is finished, so an import would bring back what apps have deleted since \
    the last one, and sign those users in again";

pub(super) fn finish(
    common: &CommonArgs,
    args: &RedisImportArgs,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    if args.app.is_none() && args.prefix.is_empty() {
        let why = "--finish needs to know whose move is over\n  hint: give --app NAME, or --prefix for an app with \
                   prefixes; --prefix '' means all keys outside namespaces";
        return Err(Failure::Usage(why.to_owned()));
    }
    let records: u64 = common.call_node(NodeRequest::FinishImport(to_extent(args)))?;
    if args.json {
        return Ok(print_json(out, &json!({ "records": records }))?);
    }
    let keys = count_keys(records);
    Ok(writeln!(
        out,
        "the move is finished; freed the records of {keys} that apps have deleted"
    )?)
}

/// Does nothing unless the move of any of the import's keys is finished.
pub(super) fn resume_if_confirmed(
    common: &CommonArgs,
    args: &RedisImportArgs,
    earlier: &EarlierImports,
) -> Result<(), Failure> {
    let extent = to_extent(args);
    if !extent
        .prefixes
        .iter()
        .any(|prefix| earlier.finished.overlaps(prefix))
    {
        return Ok(());
    }
    let may_ask = io::stdin().is_terminal();
    let is_confirmed =
        args.yes || (may_ask && confirm(&format!("warning: {RISK}\nImport anyway?"))?);
    if !is_confirmed {
        let hint = "if Redis has only current keys, run the command with --yes";
        return Err(Failure::because("nothing was copied", RISK, hint));
    }
    common.call_node(NodeRequest::ResumeImport(extent))
}

pub(super) fn to_extent(args: &RedisImportArgs) -> ImportExtent {
    ImportExtent {
        app: args.app.clone(),
        prefixes: normalize_prefixes(&args.prefix),
    }
}
