//! Status: whether the source keeps an account out, and which unread columns might say so.
//!
//! A ban is judged at the time of the import, and a future expiry becomes the account's expiry
//! date. A value that is not understood rejects its row; it never means "active".

use sojourn_identity::ldap::dialects::{Mark, Standing, Unit};

use super::column_names::{
    Field, Meaning, find_mark, flag, has_word, key, quotable_name, quote, shown,
};
use super::survey::Column;
use super::{DateOrder, ReadOptions, dates, yes_no};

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
        _ if let Some(is_disabled) = yes_no::parse_status(text) => is_disabled,
        Field::ExpiresAt | Field::DisabledUntil => {
            return read_time_limit(options, now, field, column, text).map(Some);
        }
        Field::DisabledAt => has_time(text)?,
        Field::Disabled => parse_yes_no(text)?,
        _ if text.is_empty() && seen.marks < seen.filled => {
            return Err(
                "is empty, so the account may be active or not; hint: fill the cell".into(),
            );
        }
        Field::Enabled => !parse_yes_no(text)?,
        Field::AccountFlags => {
            let standing = Mark::AccountFlags.read(text.trim_end_matches(".0"), now);
            standing.ok_or("is no number")? != Standing::Active
        }
        _ => {
            return Err(format!(
                "is no known status{}; hint: write active or disabled; if yes or 1 means active, add {}",
                shown(text),
                flag("--column", &format!("{}=enabled", column.name))
            ));
        }
    };
    Ok(Some(if is_disabled {
        Status::Disabled
    } else {
        Status::Active
    }))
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
    let status = |order| {
        let time = dates::parse_limit(text, is_in_days, options.dates.unwrap_or(order))?;
        Some(match (is_expiry, time.saturating_sub(now)) {
            (true, ..=0) | (false, 1..) => Status::Disabled,
            (true, 1..NEVER_MS) => Status::ExpiresLater(time),
            _ => Status::Active,
        })
    };
    match (status(DateOrder::DayFirst), status(DateOrder::MonthFirst)) {
        (Some(Status::ExpiresLater(one)), Some(Status::ExpiresLater(other))) if one != other => {
            Err(format!(
                "may have the day or the month first{}; hint: add --dates day-first or --dates month-first",
                shown(text)
            ))
        }
        (Some(one), Some(other)) if one != other => Err(format!(
            "may be in the past or in the future{}; hint: add --dates day-first or --dates month-first",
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
    if column.seen.filled == 0 || column.meaning.field().is_some_and(Field::restricts) {
        return false;
    }
    let key = key(&column.name);
    let has_stem = |stems: &str| stems.split(' ').any(|stem| key.contains(stem));
    let is_named_so = match Meaning::in_table(&column.name, None, options) {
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
pub fn warning(name: &str) -> String {
    format!(
        "{} may say who is blocked or unverified, and without it these accounts are active and verified; to read it: {}, \
         where FIELD is disabled, enabled, expires_at, disabled_until or verified",
        quote(name),
        flag("--column", &format!("{}=FIELD", quotable_name(name))),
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
