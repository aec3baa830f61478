//! `sojourn activity`: searches, exports and follows the audit log.

use std::io::Write;
use std::time::Duration;

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};
use sojourn_control::protocol::{
    ActivityPage, ActivityQuery, ActivityView, CSV_HEADER, FailureKind,
};
use sojourn_control::{ActivityRequest, ControlClient, ControlError};

use super::terminal::headings;
use super::terminal::output::{Table, format_time, replace_control_chars};
use super::{CommonArgs, Failure};

const COLUMNS: [&str; 8] = [
    "ID", "TIME", "ACTION", "BY", "USER", "APP", "FROM", "DETAILS",
];
/// Events in a table, unless `--limit` says otherwise.
const TABLE_EVENTS: usize = 100;
const FOLLOW_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(super) struct ActivityArgs {
    #[command(subcommand)]
    command: Option<ActivityCommand>,
    /// Only events about this account: email address, username or id, also after it was deleted
    #[arg(long, value_name = "ACCOUNT", value_parser = NonEmptyStringValueParser::new(), help_heading = headings::FILTERS)]
    user: Option<String>,
    /// Only changes that this admin made
    #[arg(long, value_name = "ACCOUNT", value_parser = NonEmptyStringValueParser::new(), help_heading = headings::FILTERS)]
    actor: Option<String>,
    /// Only events about or by this account, or from this IP address
    #[arg(long, value_name = "ACCOUNT_OR_IP", value_parser = NonEmptyStringValueParser::new(), help_heading = headings::FILTERS)]
    who: Option<String>,
    /// Only events of this app or host
    #[arg(long, value_name = "APP", value_parser = NonEmptyStringValueParser::new(), help_heading = headings::FILTERS)]
    app: Option<String>,
    /// Only these actions (user.changed), prefixes (user) or kinds (changes, accounts, visits,
    /// refusals), separated by commas
    #[arg(long, value_name = "ACTIONS", help_heading = headings::FILTERS)]
    action: Vec<String>,
    /// The earliest time: a date or time in activity.time_zone, or a duration before now such as 30d
    #[arg(long, value_name = "TIME", help_heading = headings::FILTERS)]
    since: Option<String>,
    /// The first time that is not included
    #[arg(long, value_name = "TIME", conflicts_with = "follow", help_heading = headings::FILTERS)]
    until: Option<String>,
    /// Only events with lower ids
    #[arg(long, value_name = "ID", conflicts_with = "follow")]
    before: Option<i64>,
    /// Only events with higher ids, the oldest first
    #[arg(long, value_name = "ID")]
    after: Option<i64>,
    /// Print at most this many events [default: 100 in a table, otherwise all]
    #[arg(long, value_name = "COUNT", conflicts_with = "follow")]
    limit: Option<usize>,
    /// Keep printing new events. With --after or --since, print the earlier ones first
    #[arg(long)]
    follow: bool,
    /// Print JSON: an array, or with --follow one object on each line
    #[arg(long)]
    json: bool,
    /// Print CSV
    #[arg(long, conflicts_with = "json")]
    csv: bool,
}

#[derive(Debug, Subcommand)]
enum ActivityCommand {
    /// Remove the name, the IP addresses and the account's values of a deleted person from all events
    #[command(after_help = "\
Example:
  sojourn activity forget bob@example.com

The events stay, with the account's id. Older backups still contain everything.")]
    Forget {
        /// Id of the deleted account, or the email address that it had
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        user: String,
    },
}

enum Printer {
    Table(Table),
    Csv,
    JsonArray { is_empty: bool },
    JsonLines,
}

impl ActivityArgs {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        if let Some(ActivityCommand::Forget { user }) = self.command {
            let done = format!(
                "the audit log has forgotten {}",
                replace_control_chars(&user)
            );
            common.call_node::<()>(ActivityRequest::Forget { user })?;
            return Ok(writeln!(out, "{done}")?);
        }
        let mut client = common.connect()?;
        let mut query = self.to_query();
        // also checks the filters, before anything is printed
        let probe = ActivityQuery {
            limit: Some(1),
            ..query.clone()
        };
        let ActivityPage {
            newest, dropped, ..
        } = search(&mut client, probe)?;
        for dropped in dropped {
            eprintln!("warning: {dropped}");
        }
        let mut printer = self.start_output(out)?;
        if self.follow {
            query
                .after
                .get_or_insert(if self.since.is_some() { 0 } else { newest });
            return follow(&mut client, query, &mut printer, out);
        }
        let is_table = matches!(printer, Printer::Table(_));
        let mut missing = self
            .limit
            .unwrap_or(if is_table { TABLE_EVENTS } else { usize::MAX });
        while missing > 0 {
            query.limit = u32::try_from(missing).ok();
            let ActivityPage { events, next, .. } = search(&mut client, query.clone())?;
            missing -= events.len();
            printer.print(out, &events)?;
            let Some(next) = next else { break };
            query = query.continued(next);
            if missing == 0 && self.limit.is_none() {
                eprintln!("  hint: there are more events; --limit, --csv and --json print them");
            }
        }
        if let Printer::JsonArray { .. } = printer {
            writeln!(out, "\n]")?;
        }
        Ok(())
    }

    fn to_query(&self) -> ActivityQuery {
        let text = |value: &Option<String>| value.clone().unwrap_or_default();
        ActivityQuery {
            user: text(&self.user),
            actor: text(&self.actor),
            who: text(&self.who),
            app: text(&self.app),
            action: self.action.join(","),
            since: text(&self.since),
            until: text(&self.until),
            before: self.before,
            after: self.after,
            limit: None,
        }
    }

    fn start_output(&self, out: &mut dyn Write) -> Result<Printer, Failure> {
        if self.csv {
            write!(out, "{CSV_HEADER}")?;
            return Ok(Printer::Csv);
        }
        if !self.json {
            return Ok(Printer::Table(Table::new(&COLUMNS)));
        }
        if self.follow {
            return Ok(Printer::JsonLines);
        }
        write!(out, "[")?;
        Ok(Printer::JsonArray { is_empty: true })
    }
}

fn search(client: &mut ControlClient, query: ActivityQuery) -> Result<ActivityPage, ControlError> {
    client.call(ActivityRequest::Search(Box::new(query)))
}

/// Prints new events until the node stops. It waits while the cluster has no leader.
fn follow(
    client: &mut ControlClient,
    mut query: ActivityQuery,
    printer: &mut Printer,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    loop {
        match search(client, query.clone()) {
            Ok(ActivityPage {
                events,
                next,
                newest,
                ..
            }) => {
                printer.print(out, &events)?;
                out.flush()?;
                if query.after > Some(newest) {
                    eprintln!(
                        "warning: the newest event has the id {newest}, as after a restore; continuing from there"
                    );
                }
                query.after = next.or(Some(newest));
                if next.is_some() {
                    continue;
                }
            }
            Err(ControlError::Refused(failure)) if failure.kind == FailureKind::NotDone => {}
            Err(error) => return Err(error.into()),
        }
        std::thread::sleep(FOLLOW_INTERVAL);
    }
}

impl Printer {
    fn print(&mut self, out: &mut dyn Write, events: &[ActivityView]) -> std::io::Result<()> {
        match self {
            Self::Table(table) => table.print_rows(out, events.iter().map(to_row).collect()),
            Self::Csv => events
                .iter()
                .try_for_each(|event| write!(out, "{}", event.to_csv())),
            Self::JsonLines => events
                .iter()
                .try_for_each(|event| writeln!(out, "{}", serde_json::to_string(event)?)),
            Self::JsonArray { is_empty } => events.iter().try_for_each(|event| {
                let separator = if std::mem::take(is_empty) { "" } else { "," };
                write!(out, "{separator}\n  {}", serde_json::to_string(event)?)
            }),
        }
    }
}

fn to_row(event: &ActivityView) -> Vec<String> {
    let action = match event.count {
        1 => event.action.name().to_owned(),
        count => format!("{} ×{count}", event.action.name()),
    };
    let admin = event.actor.as_ref().filter(|_| event.actor != event.user);
    vec![
        event.id.to_string(),
        format_time(event.at),
        action,
        admin
            .map_or(event.way.name(), |admin| &admin.name)
            .to_owned(),
        event.user.iter().map(|user| &*user.name).collect(),
        event.app.clone(),
        event.address.clone(),
        event.details_line(),
    ]
}
