//! Refusal: what an error of the mail server says about a mail.
//!
//! The code alone does not tell: providers also use 5xx for a daily limit, and for a sender that
//! they do not allow. A mistake is cheap: either a mail is tried for longer than it should be, or
//! it is given up and counted towards an outage.

use sojourn_identity::MailFailureCause;

/// Codes that are about this client: of the name in its greeting, and of a missing sign-in.
const CLIENT_CODES: [u16; 2] = [504, 530];

/// Codes with which servers put off one recipient: for an unknown domain, greylisting or a full mailbox.
const DEFERRAL_CODES: [u16; 3] = [450, 451, 452];

/// Words of a sending limit. Gmail answers `550 5.4.5 Daily user sending limit exceeded`, and
/// Microsoft 365 `554 5.2.0 … SubmissionQuotaExceededException`.
const LIMIT_WORDS: [&str; 8] = [
    " 5.4.5 ",
    "submissionquotaexceeded",
    "daily",
    "per day",
    "per hour",
    "sending limit",
    "sending quota",
    "rate limit",
];

/// Words of a mailbox that does not exist, is disabled or is full (RFC 3463).
const RECIPIENT_WORDS: [&str; 11] = [
    " 5.1.1",
    " 5.1.2 ",
    " 5.1.3 ",
    " 5.1.6 ",
    " 5.2.1 ",
    " 5.2.2 ",
    "user unknown",
    "unknown user",
    "no such",
    "does not exist",
    "mailbox",
];

/// The command that the server refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    /// `MAIL FROM`, or anything before it.
    Sender,
    /// `RCPT TO`.
    Recipient,
    /// `DATA`, or the content after it.
    Content,
}

/// Why the server answered a step with this code. `answer` must not contain the
/// recipient's address, which strangers can choose.
pub(super) fn find_cause(step: Step, code: u16, answer: &str) -> MailFailureCause {
    let answer = answer.to_lowercase();
    let has_any = |words: &[&str]| words.iter().any(|word| answer.contains(word));
    if has_any(&LIMIT_WORDS) {
        return MailFailureCause::SendingLimit;
    }
    // Postfix refuses a sender only at the step of the recipient
    let blames_others = answer.contains("sender") || has_server_status(&answer);
    match step {
        Step::Recipient if DEFERRAL_CODES.contains(&code) && !blames_others => {
            MailFailureCause::RecipientDeferred
        }
        _ if code < 500 => MailFailureCause::Temporary,
        _ if CLIENT_CODES.contains(&code) => MailFailureCause::SenderRefused,
        Step::Sender => MailFailureCause::SenderRefused,
        Step::Recipient if has_any(&RECIPIENT_WORDS) && !answer.contains("sender") => {
            MailFailureCause::UnknownRecipient
        }
        Step::Recipient | Step::Content => MailFailureCause::Refused,
    }
}

/// Whether the answer has the enhanced code 4.3.x or 4.4.x: a failure of the mail system or its network (RFC 3463).
fn has_server_status(answer: &str) -> bool {
    let mut numbers = answer.split(|letter: char| !letter.is_ascii_digit() && letter != '.');
    numbers.any(|number| {
        let parts: Vec<&str> = number.split('.').collect();
        matches!(parts[..], ["4", "3" | "4", _])
    })
}

#[cfg(test)]
mod tests {
    use MailFailureCause::{
        RecipientDeferred, Refused, SenderRefused, SendingLimit, Temporary, UnknownRecipient,
    };
    use Step::{Content, Recipient, Sender};

    use super::*;

    #[test]
    fn answers_of_providers_have_their_cause() {
        for (step, answer, cause) in [
            (
                Content,
                "550 5.4.5 Daily user sending limit exceeded",
                SendingLimit,
            ),
            (
                Sender,
                "550 5.4.5 Daily SMTP relay limit exceeded",
                SendingLimit,
            ),
            (
                Content,
                "554 5.2.0 SubmissionQuotaExceededException",
                SendingLimit,
            ),
            (Content, "454 Daily message quota exceeded", SendingLimit),
            (Recipient, "450 4.2.0 Greylisted", RecipientDeferred),
            (Recipient, "452 4.2.2 Mailbox full", RecipientDeferred),
            (Recipient, "450 4.7.1 Try later, 4.3.2.1", RecipientDeferred),
            (Recipient, "451 4.3.0 Temporary lookup failure", Temporary),
            (Recipient, "451 4.4.1 No answer from host", Temporary),
            (Recipient, "450 4.1.8 Sender address rejected", Temporary),
            (Recipient, "454 4.7.1 Relay access denied", Temporary),
            (Sender, "550 5.7.1 sender not verified", SenderRefused),
            (Recipient, "530 sign in first", SenderRefused),
            (Content, "554 5.2.252 SendAsDenied", Refused),
            (Recipient, "554 5.7.1 Relay access denied", Refused),
            (
                Recipient,
                "550 5.1.0 Sender address rejected: User unknown",
                Refused,
            ),
            (
                Recipient,
                "550 5.1.1 Recipient address rejected",
                UnknownRecipient,
            ),
            (Recipient, "552 5.2.2 Quota exceeded", UnknownRecipient),
        ] {
            let code = answer[..3].parse().expect("read the code");
            assert_eq!(find_cause(step, code, answer), cause, "{answer}");
        }
    }
}
