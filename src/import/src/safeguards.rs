//! Safeguards: finds the users for whom the password alone was not enough in the other program.
//!
//! Sojourn cannot import a second factor, and has no temporary passwords. With only their hashes,
//! these accounts would be easier to enter than before, so the import stops until the operator
//! decides. Such a column cannot be left out, and is read even if it also fills an attribute. A
//! value that is not understood means yes.

use super::column_names::{
    Field, Meaning, Naming, RANK_USUAL, has_word, is_quotable, key, without_position,
    without_remark,
};
use super::exports::keycloak;
use super::record::Value;
use super::{DateOrder, dates, yes_no};

/// Parts of the keys of names for a second factor. OpenLDAP has `oathTOTPToken`.
const FACTOR_STEMS: &str = "twofactor multifactor secondfactor twostep zweifaktor \
    strongauthentication oathtotp oathhotp ipatokenowner guardianauthenticators webauthn yubikey";
/// Beginnings of single words for it. As parts of keys, they would match `num_failed` and `footprint`.
const FACTOR_PREFIXES: &str = "otp totp mfa tfa 2fa 2sv u2f";
/// Parts of keys that only keep the books of a second factor, and may be filled without one.
const BOOKKEEPING_STEMS: &str = "backup recoverycode attempt failed failure modified updated passwordless \
    grace remind period interval digits length algorithm drift";
/// Keys of columns that switch the second factor on. Beside them, a secret may be an unused one.
const SWITCHES: &str = "otprequiredforlogin otpenabled totpenabled mfaenabled twofactorenabled";
/// Parts of keys that turn the meaning round, as in `mfa_disabled` and `credentials_non_expired`.
const NEGATIONS: &str = "disabled exempt nonexpired";
/// Keys of values that say no, beside the usual words.
const NOTHING: &str = "none null nil never disabled inactive notenrolled notenabled a0";
/// Values without letters that say no. Others, such as `+` and `*`, may be marks.
const BLANKS: &str = "[] {} \"\" '' - -- – —";
/// Keys of columns with the time from which a password must be changed.
const PASSWORD_EXPIRIES: &str = "krbpasswordexpiration passwordexpirationtime passwordexpiresat \
    passwordexpirationdate credentialsexpireat";

/// What kept the password alone from giving lasting access.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Safeguard {
    SecondFactor,
    TemporaryPassword,
}

/// How the values of a column show a safeguard.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sign {
    pub safeguard: Safeguard,
    reading: Reading,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Reading {
    /// Any value but a no: a yes, a secret, a time or a list of devices.
    Filled,
    /// A no, or the 0 that directories write in place of the time of the last change.
    Denied,
    Past,
    /// The value, or one in its list, has this key.
    Lists(&'static str),
    /// The value has none of these keys.
    OtherThan(&'static str),
}

impl Safeguard {
    fn of(field: Field) -> Option<Self> {
        [Self::SecondFactor, Self::TemporaryPassword]
            .into_iter()
            .find(|safeguard| safeguard.field() == field)
    }

    fn field(self) -> Field {
        match self {
            Self::SecondFactor => Field::SecondFactor,
            Self::TemporaryPassword => Field::TemporaryPassword,
        }
    }

    pub fn noun(self) -> &'static str {
        match self {
            Self::SecondFactor => "a second factor",
            Self::TemporaryPassword => "a temporary or expired password",
        }
    }
}

impl Sign {
    /// The sign of a column that fills `field`, if its name or the operator says that it has one.
    pub fn of_column(name: &str, field: Option<Field>, naming: Naming) -> Option<Self> {
        let is_keycloak = matches!(naming, Naming::Export(names) if names == keycloak::NAMES);
        let own = Self::of_name(without_remark(without_position(name))).or_else(|| {
            (is_keycloak && keycloak::is_second_factor(name))
                .then_some(Self::filled(Safeguard::SecondFactor))
        });
        match field.and_then(Safeguard::of) {
            Some(chosen) if own.is_none_or(|own| own.safeguard != chosen) => {
                Some(Self::filled(chosen))
            }
            Some(_) | None => own,
        }
    }

    /// The sign of a column whose name says that it shows second factors.
    pub fn of_second_factor(name: &str) -> Option<Self> {
        Self::of_name(name).filter(|sign| sign.safeguard == Safeguard::SecondFactor)
    }

    /// The sign that a column with this name has in any file.
    fn of_name(name: &str) -> Option<Self> {
        use Safeguard::{SecondFactor, TemporaryPassword};
        if !is_quotable(name) {
            return None;
        }
        let key = key(name);
        let yes = if has_stem(&key, NEGATIONS) {
            Reading::Denied
        } else {
            Reading::Filled
        };
        let (safeguard, reading) = match key.as_str() {
            "requiredactions" => (TemporaryPassword, Reading::Lists("updatepassword")),
            "pwdlastset" | "shadowlastchange" => (TemporaryPassword, Reading::Denied),
            "pwdreset" => (TemporaryPassword, Reading::Filled),
            "ipauserauthtype" => (
                SecondFactor,
                Reading::OtherThan("password hardened disabled"),
            ),
            "factors" => (SecondFactor, Reading::Filled),
            _ if has_word(PASSWORD_EXPIRIES, &key) => (TemporaryPassword, Reading::Past),
            _ if names_second_factor(name) && !is_bookkeeping(name) => (SecondFactor, yes),
            _ if names_temporary_password(&key) => (TemporaryPassword, yes),
            _ => return None,
        };
        Some(Self { safeguard, reading })
    }

    fn filled(safeguard: Safeguard) -> Self {
        Self {
            safeguard,
            reading: Reading::Filled,
        }
    }

    /// Whether this value says that its account has the safeguard. `now` is in milliseconds.
    pub fn is_in(self, value: &Value, now: i64) -> bool {
        if value.is_empty() {
            return false;
        }
        let text = value.text();
        match (self.reading, value) {
            (_, Value::Unusable(_) | Value::Hash(_)) => true,
            // an empty item is a device without a name
            (Reading::Filled, Value::List(items)) => items
                .iter()
                .any(|item| item.trim().is_empty() || !is_no(item)),
            (Reading::Filled, _) => !is_no(text),
            (Reading::Denied, _) => yes_no::parse(text) == Some(false),
            (Reading::Past, _) => !dates::is_none(text) && may_be_past(text, now),
            (Reading::Lists(wanted), Value::List(items)) => {
                items.iter().any(|item| key(item) == wanted)
            }
            (Reading::Lists(wanted), _) => key(text).contains(wanted),
            (Reading::OtherThan(harmless), _) => !has_word(harmless, &key(text)),
        }
    }
}

/// Gives a meaning to a column about safeguards that fills no other field.
pub fn complete_meaning(name: &str, meaning: Meaning, sign: Option<Sign>) -> Meaning {
    match (meaning, sign) {
        (Meaning::Unknown | Meaning::Unused, Some(sign)) => Meaning::Field {
            field: sign.safeguard.field(),
            rank: RANK_USUAL,
        },
        (Meaning::Unknown, None) if is_bookkeeping(name) => Meaning::Unused,
        (Meaning::Field { .. }, _) | (Meaning::Unknown | Meaning::Unused, None) => meaning,
    }
}

/// Whether a column or a table is named for second factors, as `otp_secret` and `mfaInfo` are.
pub fn names_second_factor(name: &str) -> bool {
    let has_prefix = |word: &String| {
        let mut prefixes = FACTOR_PREFIXES.split(' ');
        prefixes.any(|prefix| word.starts_with(prefix))
    };
    has_stem(&key(name), FACTOR_STEMS) || split_words(name).iter().any(has_prefix)
}

/// Whether the column is about second factors, but does not say who has one.
fn is_bookkeeping(name: &str) -> bool {
    is_quotable(name) && names_second_factor(name) && has_stem(&key(name), BOOKKEEPING_STEMS)
}

pub fn is_switch(name: &str) -> bool {
    has_word(SWITCHES, &key(name))
}

fn names_temporary_password(key: &str) -> bool {
    let is_demanded = has_stem(key, "change reset update")
        && has_stem(key, "must force require need next atlogon");
    // Samba's `sambaPwdMustChange` is a time that every entry has
    has_stem(key, "password pwd credentials")
        && !key.starts_with("samba")
        && (is_demanded || has_stem(key, "temporary temppass expired"))
}

fn is_no(text: &str) -> bool {
    match yes_no::parse(text) {
        Some(is_yes) => !is_yes,
        None => dates::is_none(text) || has_word(BLANKS, text) || has_word(NOTHING, &key(text)),
    }
}

fn may_be_past(text: &str, now: i64) -> bool {
    let orders = [DateOrder::DayFirst, DateOrder::MonthFirst].into_iter();
    let times = orders.filter_map(|order| dates::parse_limit(text, false, order));
    times.min().is_none_or(|time| time <= now)
}

fn has_stem(key: &str, stems: &str) -> bool {
    stems.split(' ').any(|stem| key.contains(stem))
}

/// The words of `otp_secret` or `isMfaEnabled`, in small letters.
fn split_words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut previous = ' ';
    for letter in name.chars() {
        if previous.is_lowercase() && !letter.is_lowercase() {
            spaced.push(' ');
        }
        spaced.extend(letter.to_lowercase());
        previous = letter;
    }
    let words = spaced.split(|letter: char| !letter.is_alphanumeric());
    words.map(str::to_owned).collect()
}
