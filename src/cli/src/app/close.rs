//! `sojourn app close` and `sojourn app open`: the way to stop a leak at once, whoever owns the app.

use std::io::Write;

use sojourn_control::AppRequest;
use sojourn_control::protocol::SettingsChange;

use crate::settings::change_output::print_warnings;
use crate::terminal::output::replace_control_chars;
use crate::{CommonArgs, Failure};

pub(super) fn run(
    common: &CommonArgs,
    name: &str,
    is_closed: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let change: SettingsChange = common.call_node(AppRequest::SetClosed {
        name: name.to_owned(),
        is_closed,
    })?;
    print_warnings(&change);
    let name = replace_control_chars(name);
    if is_closed {
        writeln!(
            out,
            "{name} is closed: its pages and its sign-in admit nobody"
        )?;
        eprintln!("  hint: `sojourn app open {name}` opens it again");
    } else {
        writeln!(
            out,
            "{name} is open to those whom its groups and rules admit"
        )?;
    }
    Ok(())
}
