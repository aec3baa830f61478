//! Status: whether the source keeps an account out, and which unread columns might say so.
//!
//! A ban is judged at the time of the import, and a future expiry becomes the account's expiry
//! date. A value that is not understood rejects its row; it never means "active".

use sojourn_identity::ldap::dialects::{Mark, Standing, Unit};

use super::column_names::{
    Field, Meaning, find_mark, flag, has_word, key, quotable_name, quote, shown, without_position,
};
use super::survey::Column;
use super::{DateOrder, FileStatus, ReadOptions, dates, yes_no};

/// Programs write "never" as a day far ahead, such as 99999 in `shadowExpire`.
const NEVER_MS: i64 = 50 * 365 * 86_400_000;

/// Parts of the keys of columns that may hold a status.
const STATUS_STEMS: &str = "status statut disab enab activ aktiv actif block bloq lock banned \
    suspen expir delet archiv terminat revoked until sperr austritt approv verif confirm \
    allow offboard signin canlogin denied departed resign leav left exit lastwork lastday";
/// Parts of keys that show that a column is about something else than the account.
const OTHER_STEMS: &str = "password token phone sync factor 2fa mfa 2sv activity activedirectory clock marital \
    lastsignin complexity";

/// What one cell says about its account.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Status {
    Active,
    /// Milliseconds since the Unix epoch.
    ExpiresLater(i64),
    Disabled,
}

/// Reads a cell of a field that can disable accounts. `None` if the whole column is empty.
pub fn read(
    options: &ReadOptions,
    now: i64,
    field: Field,
    column: &Column,
    text: &str,
) -> Result<Option<Status>, String> {
    let seen = &column.seen;
    if seen.filled == 0 {
        return Ok(None);
    }
    let is_disabled = match field {
        _ if let Some(is_disabled) = parse_word(field, text) => is_disabled,
        _ if let Some(is_disabled) = find_choice(column, text, options) => is_disabled,
        Field::ExpiresAt | Field::DisabledUntil => {
            return read_time_limit(options, now, field, column, text).map(Some);
        }
        Field::DisabledAt => has_time(text)?,
        Field::Disabled if text.is_empty() => false,
        _ if text.is_empty() && seen.marks < seen.filled => {
            return Err(
                "is empty, so the account may be active or not; hint: fill the cell".into(),
            );
        }
        Field::Enabled if text.is_empty() => true,
        Field::AccountFlags => {
            let standing = Mark::AccountFlags.read(text.trim_end_matches(".0"), now);
            standing.ok_or("is no number")? != Standing::Active
        }
        _ => return Err(describe_unknown(field, column, text, options)),
    };
    Ok(Some(if is_disabled {
        Status::Disabled
    } else {
        Status::Active
    }))
}

/// The distinct values of a column with words for statuses, and what each means.
pub fn list(column: &Column, options: &ReadOptions) -> Vec<FileStatus> {
    let Some(field) = find_word_field(column) else {
        return Vec::new();
    };
    let statuses = column.samples.values.iter().map(|value| {
        let known = parse_word(field, value);
        FileStatus {
            value: value.clone(),
            is_disabled: known.or_else(|| find_choice(column, value, options)),
            is_known: known.is_some(),
        }
    });
    statuses.collect()
}

fn find_word_field(column: &Column) -> Option<Field> {
    let field = column.meaning.field()?;
    matches!(field, Field::Status | Field::Disabled | Field::Enabled).then_some(field)
}

/// Whether a word such as `locked` or `yes` disables the account in this field.
fn parse_word(field: Field, text: &str) -> Option<bool> {
    yes_no::parse_status(text).or_else(|| match field {
        Field::Disabled => yes_no::parse(text),
        Field::Enabled => yes_no::parse(text).map(|is_enabled| !is_enabled),
        _ => None,
    })
}

/// Whether the operator says that this value disables the account. One such choice is enough.
fn find_choice(column: &Column, text: &str, options: &ReadOptions) -> Option<bool> {
    find_word_field(column)?;
    options
        .statuses
        .iter()
        .filter(|choice| choice.value == text)
        .filter(|choice| {
            choice
                .column
                .as_ref()
                .is_none_or(|name| *name == column.name)
        })
        .map(|choice| choice.is_disabled)
        .max()
}

fn describe_unknown(field: Field, column: &Column, text: &str, options: &ReadOptions) -> String {
    let mut flags = ", or add --status 'VALUE=active' or --status 'VALUE=disabled'".to_owned();
    let (why, words) = if field == Field::Status {
        let as_enabled = flag("--column", &format!("{}=enabled", column.name));
        flags += &format!("; if yes or 1 means active, add {as_enabled}");
        ("is no known status", "active or disabled")
    } else {
        ("is neither yes nor no", "yes or no")
    };
    let flags = options.interface.choose(flags.as_str(), "");
    format!("{why}{}; hint: write {words}{flags}", shown(text))
}

/// Reads the time of an expiry, or of the end of a ban.
fn read_time_limit(
    options: &ReadOptions,
    now: i64,
    field: Field,
    column: &Column,
    text: &str,
) -> Result<Status, String> {
    let is_expiry = field == Field::ExpiresAt;
    let is_in_days = find_mark(&key(&column.name)) == Some(Mark::Expiry(Unit::Days));
    let is_never = text == "-1" || key(text) == "never" || text.starts_with("0001-01-01");
    // some systems take day 0 for "never", but others refuse the user
    let is_day_zero = is_in_days && text == "0";
    if is_expiry && is_never || dates::is_none(text) && !is_day_zero {
        return Ok(Status::Active);
    }
    // directories store the first moment without access, but people write the last day with it
    let is_of_directory =
        find_mark(&key(&column.name)).is_some() || key(&column.name) == "accountexpirationdate";
    let hint = options.interface.choose(
        "add --dates day-first or --dates month-first",
        "choose the order under Dates",
    );
    let status = |order| {
        let mut time = dates::parse_limit(text, is_in_days, options.dates.unwrap_or(order))?;
        if is_expiry && !is_of_directory {
            time = dates::include_whole_day(text, time);
        }
        Some(match (is_expiry, time.saturating_sub(now)) {
            (true, ..=0) | (false, 1..) => Status::Disabled,
            (true, 1..NEVER_MS) => Status::ExpiresLater(time),
            _ => Status::Active,
        })
    };
    match (status(DateOrder::DayFirst), status(DateOrder::MonthFirst)) {
        (Some(Status::ExpiresLater(one)), Some(Status::ExpiresLater(other))) if one != other => {
            Err(format!(
                "may have the day or the month first{}; hint: {hint}",
                shown(text)
            ))
        }
        (Some(one), Some(other)) if one != other => Err(format!(
            "may be in the past or in the future{}; hint: {hint}",
            shown(text)
        )),
        (one, other) => one.or(other).ok_or_else(|| no_date(text)),
    }
}

pub fn has_time(text: &str) -> Result<bool, String> {
    let is_time = |order| dates::parse(text, order).is_some();
    if dates::is_none(text) {
        Ok(false)
    } else if is_time(DateOrder::DayFirst) || is_time(DateOrder::MonthFirst) {
        Ok(true)
    } else {
        Err(no_date(text))
    }
}

pub fn no_date(text: &str) -> String {
    let hint = "write it like 2024-01-31 or 2024-01-31T12:00:00Z";
    format!("is no date{}; hint: {hint}", shown(text))
}

/// An empty cell means no.
pub fn parse_yes_no(text: &str) -> Result<bool, String> {
    let answer = yes_no::parse(text).or(text.is_empty().then_some(false));
    answer.ok_or_else(|| {
        format!(
            "is neither yes nor no{}; hint: write yes or no",
            shown(text)
        )
    })
}

/// Whether the hash is locked: `usermod -L` puts `!` before it, and Solaris `*LK*`. Without a
/// password but enabled, its owner could choose a new one by email.
pub fn is_locked_hash(hash: &str, options: &ReadOptions) -> bool {
    let crypt = hash.split_at_checked(7);
    let crypt = crypt.filter(|(scheme, _)| scheme.eq_ignore_ascii_case("{crypt}"));
    let hash = crypt.map_or(hash, |(_, hash)| hash);
    let rest = hash.trim_start_matches('!');
    let is_hash = rest.matches('$').count() >= 3 || rest.starts_with('{') && rest.contains('}');
    let may_be_password = options.hash_scheme == "plain";
    hash.starts_with("*LK*")
        || hash.starts_with('!') && (is_hash || !may_be_password && !is_no_password(hash))
        || crypt.is_some() && hash.starts_with(['!', '*'])
}

/// Whether a column that is not read as a status may hold one, by its name or by its values.
pub fn may_be_in(column: &Column, options: &ReadOptions) -> bool {
    let is_read = |field: Field| field.restricts() || field.is_safeguard();
    if column.seen.filled == 0 || column.meaning.field().is_some_and(is_read) {
        return false;
    }
    let key = key(&column.name);
    let has_stem = |stems: &str| stems.split(' ').any(|stem| key.contains(stem));
    let is_named_so = match Meaning::in_table(without_position(&column.name), None, options) {
        Some(Meaning::Field {
            field: Field::Attribute(_),
            ..
        })
        | None => has_stem(STATUS_STEMS) && !has_stem(OTHER_STEMS),
        Some(meaning) => meaning.field().is_some_and(Field::restricts),
    };
    is_named_so && !column.is_harmless || column.seen.has_disabling_word
}

/// What the operator must know before such columns are left out.
pub fn warning(name: &str, options: &ReadOptions) -> String {
    let column = flag("--column", &format!("{}=FIELD", quotable_name(name)));
    let by_flag = format!(
        "{column}, where FIELD is disabled, enabled, expires_at, disabled_until or verified"
    );
    let advice = options
        .interface
        .choose(by_flag.as_str(), "choose its field under Columns");
    format!(
        "{} may say who is blocked or unverified, and without it these accounts are active and verified; to read it: {advice}",
        quote(name),
    )
}

/// Whether the text only stands in for a password. With `--hash-scheme plain`, anybody could guess it.
///
/// Django writes `!` and 40 letters, Unix `!`, `*` or `x`, and Google Workspace `****`. With
/// `{SASL}`, a directory has another server check the password.
pub fn is_no_password(hash: &str) -> bool {
    const WORDS: &str = "null (null) <null> nil none undefined n/a #n/a na nan np *np* 0 false \\n";
    let is_djangos = hash.len() == 41 && hash.starts_with('!') && !hash.contains('$');
    let is_filler = hash.chars().all(|c| "!*-–—?.•xX".contains(c));
    is_djangos || is_filler || hash.starts_with("{SASL}") || has_word(WORDS, &hash.to_lowercase())
}
