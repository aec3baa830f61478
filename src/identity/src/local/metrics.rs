//! Metrics: counts sign-ins and refusals by way.

use metrics::{counter, describe_counter};
use sojourn_store::state::AuthMethods;

const SIGN_INS: &str = "sojourn_signins_total";
const REFUSALS: &str = "sojourn_signins_refused_total";
const UNKNOWN_ACCOUNTS: &str = "sojourn_signins_unknown_account_total";
const DROPPED_EVENTS: &str = "sojourn_activity_dropped_total";

const WAYS: [&str; 4] = ["password", "passkey", "provider", "link"];

/// Why nobody was signed in.
#[derive(Debug, Clone, Copy)]
pub enum Refusal {
    Password,
    SecondFactor,
    Passkey,
    Provider,
    /// The client has to wait. Nothing was checked.
    TooManyTries,
}

impl Refusal {
    const ALL: [Self; 5] = [
        Self::Password,
        Self::SecondFactor,
        Self::Passkey,
        Self::Provider,
        Self::TooManyTries,
    ];

    fn way(self) -> &'static str {
        match self {
            Self::Password => "password",
            Self::SecondFactor => "second_factor",
            Self::Passkey => "passkey",
            Self::Provider => "provider",
            Self::TooManyTries => "too_many_tries",
        }
    }

    pub fn count(self) {
        counter!(REFUSALS, "way" => self.way()).increment(1);
    }
}

/// Sets all counters to 0 that do not exist yet. The increase of a counter that begins with 1 is
/// not seen.
pub fn describe_sign_ins() {
    describe_counter!(SIGN_INS, "sign-ins, by first authentication method");
    describe_counter!(
        REFUSALS,
        "failed sign-ins, by authentication method; too_many_tries: the client was rate limited"
    );
    describe_counter!(
        UNKNOWN_ACCOUNTS,
        "failed sign-ins with a name that has no account; the audit log leaves them out"
    );
    describe_counter!(
        DROPPED_EVENTS,
        "visits and refusals that the audit log lacks, because too many waited to be written"
    );
    counter!(UNKNOWN_ACCOUNTS).increment(0);
    counter!(DROPPED_EVENTS).increment(0);
    for way in WAYS {
        counter!(SIGN_INS, "way" => way).increment(0);
    }
    for refusal in Refusal::ALL {
        counter!(REFUSALS, "way" => refusal.way()).increment(0);
    }
}

pub fn count_unknown_account() {
    counter!(UNKNOWN_ACCOUNTS).increment(1);
}

pub fn count_dropped_event() {
    counter!(DROPPED_EVENTS).increment(1);
}

/// Counts a sign-in with these authentication methods.
pub fn count_sign_in(methods: AuthMethods) {
    let way = if methods.contains(AuthMethods::PROVIDER) {
        "provider"
    } else if methods.contains(AuthMethods::LINK) {
        "link"
    } else if methods.contains(AuthMethods::PASSWORD) {
        "password"
    } else {
        "passkey"
    };
    counter!(SIGN_INS, "way" => way).increment(1);
}
