//! Plan: decides which column fills which field, from the survey of the whole file.
//!
//! The meaning of a name can depend on the other columns: `Name` beside `Vorname` is the last name.
//! What cannot be decided is an error that names the flag which decides it.

use jiff::Timestamp;
use sojourn_identity::Interface;

use super::column_names::{
    FIELDS, Field, Meaning, Naming, RANK_CHOSEN, flag, has_word, is_quotable, key, quotable_name,
    quote, quote_all,
};
use super::ldif::attributes;
use super::remarks::is_heading_of_remarks;
use super::survey::{Column, Survey};
use super::{DateOrder, FileColumn, FileError, ReadOptions, status};

pub struct Plan<'a> {
    pub options: &'a ReadOptions,
    /// The columns with their final meanings. An unknown one rejects the records that fill it.
    pub survey: Survey,
    pub date_order: DateOrder,
    /// A column such as `Name` was taken for a half of the name, but may have the whole name.
    pub has_guessed_half: bool,
    /// The time at which bans and expiries are judged, in milliseconds since the Unix epoch.
    pub now: i64,
    naming: Naming,
    group_notes: Vec<String>,
}

impl<'a> Plan<'a> {
    /// Call [`Self::settle`] before building rows.
    pub fn new(survey: Survey, naming: Naming, options: &'a ReadOptions) -> Self {
        Self {
            options,
            survey,
            naming,
            date_order: DateOrder::DayFirst,
            has_guessed_half: false,
            now: options.now.unwrap_or(Timestamp::now().as_millisecond()),
            group_notes: Vec::new(),
        }
    }

    /// Gives each column its final meaning, or fails at the first ambiguity.
    pub fn settle(&mut self) -> Result<(), FileError> {
        if self.survey.readable == 0 {
            return Ok(());
        }
        self.check_chosen_columns()?;
        self.settle_status_columns();
        self.settle_secrets();
        self.leave_out_needless_columns();
        self.leave_out_remarks();
        self.settle_user_names();
        self.settle_name_column();
        self.check_address_column()?;
        self.check_unknown_columns()?;
        if !self.is_export() {
            self.settle_rivals()?;
        }
        self.date_order = self.find_date_order()?;
        self.group_notes = self.survey.group_names.keep_apart()?;
        Ok(())
    }

    /// The columns, as far as they are settled.
    pub fn describe_columns(&self) -> Vec<FileColumn> {
        let options = self.options;
        let assigned = options.columns.iter().map(|(name, _)| name);
        let chosen: Vec<String> = assigned
            .chain(&options.ignored)
            .map(|name| key(name))
            .collect();
        let columns = self.survey.columns.iter().map(|column| FileColumn {
            name: column.name.clone(),
            field: column.meaning.field().map(|it| it.name(options).to_owned()),
            is_unknown: column.meaning == Meaning::Unknown,
            is_chosen: chosen.contains(&key(&column.name)),
            may_hold_status: status::may_be_in(column, options) || column.seen.resembles_status,
            samples: column.samples.show(&column.name, column.meaning, options),
            statuses: status::list(column, options),
        });
        columns.collect()
    }

    /// Whether a program has chosen the columns. Of several for one field, the first filled one wins.
    pub fn is_export(&self) -> bool {
        matches!(self.naming, Naming::Export(_) | Naming::ProgramTable(_))
    }

    pub fn is_ldif(&self) -> bool {
        matches!(self.naming, Naming::Export(names) if names == attributes::NAMES)
    }

    /// Whether a column names everyone who has a second factor, of whatever kind.
    pub fn lists_second_factors(&self) -> bool {
        const COMPLETE: &str = "hassecondfactor multifactor mfainfo";
        self.columns_of(Field::SecondFactor).any(|column| {
            let is_chosen = matches!(
                column.meaning,
                Meaning::Field {
                    rank: RANK_CHOSEN,
                    ..
                }
            );
            is_chosen || has_word(COMPLETE, &key(&column.name))
        })
    }

    fn columns_of(&self, field: Field) -> impl Iterator<Item = &Column> {
        let columns = self.survey.columns.iter();
        columns.filter(move |column| column.meaning.field() == Some(field))
    }

    fn has(&self, field: Field) -> bool {
        self.columns_of(field).next().is_some()
    }

    fn names(&self) -> String {
        quote_all(
            self.survey
                .columns
                .iter()
                .map(|column| column.name.as_str()),
        )
    }

    fn check_chosen_columns(&self) -> Result<(), FileError> {
        for (name, _) in &self.options.columns {
            if !self
                .survey
                .columns
                .iter()
                .any(|column| key(&column.name) == key(name))
            {
                let chooser = self.options.interface.choose("--column", "the form");
                return Err(FileError::new(
                    format!("{chooser} names `{name}`, but the file has no such column"),
                    format!("its columns are {}", self.names()),
                ));
            }
        }
        Ok(())
    }

    /// A `State` may be a province. If no value of such a column is a status, it is unknown. So
    /// is a column of a program's table that may hold a status, until the operator leaves it out.
    fn settle_status_columns(&mut self) {
        let is_program_table = matches!(self.naming, Naming::ProgramTable(_));
        let ignored: Vec<String> = self.options.ignored.iter().map(|name| key(name)).collect();
        let is_export = self.is_export();
        for column in &mut self.survey.columns {
            let (key, seen) = (key(&column.name), &column.seen);
            // WordPress and Active Directory have these columns for all accounts
            let is_unset =
                matches!(&*key, "userstatus" | "lockouttime") && seen.zeros == seen.filled;
            column.is_harmless = is_unset || is_export && key == "state";
            if column.meaning.field() == Some(Field::Status) && !seen.has_status_word {
                column.meaning = if column.is_harmless {
                    Meaning::Unused
                } else {
                    Meaning::Unknown
                };
            }
            let is_unread = column.meaning == Meaning::Unused && !ignored.contains(&key);
            if is_program_table && is_unread && status::may_be_in(column, self.options) {
                column.meaning = Meaning::Unknown;
            }
        }
    }

    /// Devise gives users an `otp_secret` before they turn it on with `otp_required_for_login`.
    fn settle_secrets(&mut self) {
        for column in &mut self.survey.columns {
            if let Meaning::Field {
                field: Field::SecondFactor,
                rank,
            } = column.meaning
                && rank != RANK_CHOSEN
                && key(&column.name).contains("secret")
            {
                column.yields_to_switch = true;
            }
        }
    }

    fn leave_out_needless_columns(&mut self) {
        for column in &mut self.survey.columns {
            let is_name = matches!(column.meaning.field(), Some(Field::Email | Field::Username));
            let is_empty = column.meaning == Meaning::Unknown && column.seen.filled == 0;
            let is_lost = column.seen.has_type_name
                && matches!(
                    column.meaning.field(),
                    Some(Field::Groups | Field::Attribute(_))
                );
            if is_empty || is_lost || self.options.only_names && !is_name {
                column.meaning = Meaning::Unused;
            }
        }
    }

    /// A column in which a whole cell says `blocked` is used for statuses, whatever its name. It stays unknown.
    fn leave_out_remarks(&mut self) {
        for column in &mut self.survey.columns {
            if column.meaning == Meaning::Unknown
                && !column.seen.has_disabling_word
                && is_heading_of_remarks(&column.name)
            {
                column.meaning = Meaning::Unused;
                column.has_remarks = true;
            }
        }
    }

    /// A `uid` is a user name in directories, but an id in databases. In Spring's table, the user
    /// names are the addresses.
    fn settle_user_names(&mut self) {
        let has_email = self.has(Field::Email);
        let is_table = !self.is_export();
        for column in &mut self.survey.columns {
            let Meaning::Field {
                field: field @ Field::Username,
                rank,
            } = &mut column.meaning
            else {
                continue;
            };
            let seen = &column.seen;
            if !has_email && !self.options.only_names && seen.addresses * 2 >= seen.filled.max(1) {
                *field = Field::Email;
            } else if is_table
                && *rank != RANK_CHOSEN
                && key(&column.name) == "uid"
                && seen.ids == seen.filled
            {
                *field = Field::Id;
            }
        }
    }

    /// Beside a column for one half of the name, `Name`, `Nom` and `Nombre` are the other half.
    fn settle_name_column(&mut self) {
        let other_half = match (self.has(Field::FirstName), self.has(Field::LastName)) {
            _ if self.is_export() => return,
            (true, false) => Field::LastName,
            (false, true) => Field::FirstName,
            _ => return,
        };
        for column in &mut self.survey.columns {
            if let Meaning::Field {
                field: field @ Field::Name,
                rank,
            } = &mut column.meaning
                && *rank != RANK_CHOSEN
                && matches!(key(&column.name).as_str(), "name" | "nom" | "nombre")
            {
                *field = other_half;
                self.has_guessed_half = true;
            }
        }
    }

    fn check_address_column(&self) -> Result<(), FileError> {
        if self.has(Field::Email) || self.options.only_names && self.has(Field::Username) {
            return Ok(());
        }
        Err(FileError::new(
            format!(
                "the file has no column with e-mail addresses, only {}",
                self.names()
            ),
            "every account needs an address; if a column has them, name it: --column 'NAME=email'",
        )
        .in_console("if a column has them, choose Email address for it under Columns"))
    }

    fn check_unknown_columns(&self) -> Result<(), FileError> {
        let unknown: Vec<&Column> = self
            .survey
            .columns
            .iter()
            .filter(|column| column.meaning == Meaning::Unknown)
            .filter(|column| column.is_in_first_record || !matches!(self.naming, Naming::JsonLines))
            .collect();
        if unknown.is_empty() {
            return Ok(());
        }
        let plural = if unknown.len() == 1 { "" } else { "s" };
        let names = quote_all(unknown.iter().map(|column| column.name.as_str()));
        Err(FileError::new(
            format!("unknown column{plural} {names}"),
            self.hint_for_unknown(&unknown),
        ))
    }

    /// The flags that settle unknown columns. Those that may hold a status are not among the flags
    /// to paste; each gets a warning.
    pub fn hint_for_unknown(&self, unknown: &[&Column]) -> String {
        if self.options.interface == Interface::Console {
            return "under Columns, choose a field or Leave out".to_owned();
        }
        let (risky, others): (Vec<&Column>, Vec<&Column>) = unknown
            .iter()
            .partition(|column| status::may_be_in(column, self.options));
        let mut hints = Vec::new();
        if let Some(first) = others.first() {
            let quotable = others.iter().filter(|column| is_quotable(&column.name));
            let ignore: Vec<String> = quotable.map(|it| flag("--ignore", &it.name)).collect();
            hints.push(format!(
                "to leave out: {}; to import: {}, where FIELD is one of {}, or an attribute that you define as [attributes.NAME] in the settings",
                ignore.join(" "),
                flag("--column", &format!("{}=FIELD", quotable_name(&first.name))),
                field_names(self.options),
            ));
        }
        hints.extend(risky.iter().map(|column| {
            let ignore = flag("--ignore", quotable_name(&column.name));
            format!(
                "warning: {}; if it says nothing of the kind: {ignore}",
                status::warning(&column.name, self.options)
            )
        }));
        hints.join("; ")
    }

    /// Leaves one column for each field, except where the values of several can be combined.
    fn settle_rivals(&mut self) -> Result<(), FileError> {
        let mut rivals: Vec<(usize, Field, usize)> = Vec::new();
        for (index, column) in self.survey.columns.iter().enumerate() {
            if let Meaning::Field { field, rank } = column.meaning
                && field != Field::Groups
                && !field.is_status()
                && !field.is_safeguard()
            {
                rivals.push((index, field, rank));
            }
        }
        let columns = &mut self.survey.columns;
        rivals.sort_by_key(|(index, _, rank)| {
            (
                *rank != RANK_CHOSEN,
                columns[*index].seen.filled == 0,
                *rank,
            )
        });
        let mut winners: Vec<(usize, Field, usize)> = Vec::new();
        for (index, field, rank) in rivals {
            let Some((winner, _, best)) = winners.iter().find(|(_, taken, _)| *taken == field)
            else {
                winners.push((index, field, rank));
                continue;
            };
            if rank == *best && columns[index].seen.filled > 0 {
                // an address is verified only if both say so
                if field.restricts() {
                    continue;
                }
                let names = quote_all([columns[*winner].name.as_str(), &columns[index].name]);
                return Err(FileError::new(
                    format!(
                        "the columns {names} both give the field `{}`",
                        field.name(self.options)
                    ),
                    format!(
                        "leave one out, as with {}, or give it another field with --column",
                        flag("--ignore", &columns[index].name)
                    ),
                )
                .in_console("under Columns, leave one out or give it another field"));
            }
            columns[index].meaning = Meaning::Unused;
        }
        Ok(())
    }

    fn find_date_order(&self) -> Result<DateOrder, FileError> {
        let hint = self.options.interface.choose(
            "say which comes first: --dates day-first or --dates month-first",
            "choose the order under Dates",
        );
        let column = self.columns_of(Field::CreatedAt).next();
        let (None, Some(Column { seen, .. })) = (self.options.dates, column) else {
            return Ok(self.options.dates.unwrap_or(DateOrder::DayFirst));
        };
        match (seen.day_first, seen.month_first, &seen.ambiguous_date) {
            (Some(day), Some(month), _) => Err(FileError::new(
                format!(
                    "the date at line {day} has the day first, but the one at line {month} the month"
                ),
                hint,
            )),
            (None, None, Some((line, date))) => Err(FileError::new(
                format!("the date `{date}` at line {line} can be read in two ways"),
                hint,
            )),
            (None, Some(_), _) => Ok(DateOrder::MonthFirst),
            (Some(_), None, _) | (None, None, None) => Ok(DateOrder::DayFirst),
        }
    }

    /// A warning for each column that may hold a status, but is not read as one.
    pub fn warnings(&self) -> impl Iterator<Item = String> {
        let columns = self.survey.columns.iter();
        columns
            .filter(|it| it.meaning != Meaning::Unknown && status::may_be_in(it, self.options))
            .map(|column| format!("warning: {}", status::warning(&column.name, self.options)))
    }

    /// What the operator should know about the decisions.
    pub fn notes(&self) -> Vec<String> {
        let mut renamed = Vec::new();
        let mut left_out = Vec::new();
        let mut with_remarks = Vec::new();
        let mut lost = Vec::new();
        let mut remarks = self.group_notes.clone();
        for column in &self.survey.columns {
            if column.seen.has_type_name {
                lost.push(column.name.as_str());
            }
            let Some(field) = column.meaning.field() else {
                if column.has_remarks {
                    with_remarks.push(column.name.as_str());
                } else if column.meaning == Meaning::Unused && column.seen.filled > 0 {
                    left_out.push(column.name.as_str());
                }
                continue;
            };
            let is_documented =
                matches!(self.naming, Naming::Export(_)) && !matches!(field, Field::Attribute(_));
            let field_name = field.name(self.options);
            if key(&column.name) != key(field_name) && !is_documented {
                renamed.push(format!("{} as {field_name}", quote(&column.name)));
            }
            remarks.extend(self.remark(column, field));
        }
        let mut notes = Vec::new();
        if !renamed.is_empty() {
            notes.push(format!("columns: {}", renamed.join(", ")));
        }
        if self.options.only_names {
            return notes;
        }
        if !left_out.is_empty() {
            notes.push(format!("left out: {}", quote_all(left_out)));
        }
        if !with_remarks.is_empty() {
            notes.push(format!(
                "skipped the remarks in {}; they are not stored, and disable nobody",
                quote_all(with_remarks)
            ));
        }
        if !lost.is_empty() {
            notes.push(format!(
                "PowerShell has lost the lists in {}, and wrote the name of a type; to export groups, use \
                 Select-Object @{{n='MemberOf';e={{$_.MemberOf -join ';'}}}}",
                quote_all(lost)
            ));
        }
        notes.extend(remarks);
        notes.extend(self.warnings());
        notes
    }

    fn remark(&self, column: &Column, field: Field) -> Option<String> {
        let name = quote(&column.name);
        let seen = &column.seen;
        let has_empty_cells = seen.filled < self.survey.readable;
        match field {
            Field::LastName => seen.null_word.map(|line| {
                format!("NULL in {name} counts as empty, first at line {line}; if it is a name, write Null")
            }),
            Field::Id => seen.point_zero.map(|line| {
                format!("ids that end in .0 keep that end, first at line {line}; did a program turn them into fractions?")
            }),
            Field::Enabled if seen.marks > 0 && seen.marks == seen.filled && has_empty_cells => {
                Some(format!("accounts without a mark in {name} are disabled"))
            }
            Field::CreatedAt if seen.ambiguous_date.is_some() => Some(match self.date_order {
                DateOrder::DayFirst => format!("dates in {name} have the day first"),
                DateOrder::MonthFirst => format!("dates in {name} have the month first"),
            }),
            _ => None,
        }
    }
}

/// The names that `--column` takes as fields.
pub fn field_names(options: &ReadOptions) -> String {
    let own = FIELDS.iter().map(|(name, _)| *name);
    let attributes = options.attributes.iter().map(|(name, _)| name.as_str());
    own.chain(attributes).collect::<Vec<_>>().join(", ")
}
