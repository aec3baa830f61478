//! Wording: which texts each kind of mail has. All kinds share one layout.

use serde::Serialize;
use sojourn_base::text::{Text, text};
use sojourn_identity::{MailDetail, MailKind, MailedFactor};

/// What a mail says around its link.
#[derive(Debug, Serialize)]
pub(super) struct Wording {
    pub subject: Text,
    /// Paragraphs: what happened, and what the link does.
    before_link: Vec<Text>,
    /// The label of the link in the HTML part.
    button: Text,
    /// Paragraphs: what else follows, and what to do if someone else asked.
    after_link: Vec<Text>,
}

impl Wording {
    pub fn of_test(name: &str) -> Self {
        Self {
            subject: text!("mail-test-subject", name = name),
            before_link: vec![text!("mail-test-lead", name = name)],
            button: text!("mail-test-button", name = name),
            after_link: Vec::new(),
        }
    }

    /// The wording of a sign-up, an invitation or a password reset that began in the app with this title.
    pub fn of_app(kind: MailKind, title: &str) -> Self {
        if kind != MailKind::Welcome {
            return Self::of(kind, title, None);
        }
        Self {
            before_link: vec![text!("mail-sign-up-lead", name = title)],
            ..Self::of(MailKind::Invite, title, None)
        }
    }

    /// `name` is the operator's name for this site.
    pub fn of(kind: MailKind, name: &str, factor: Option<&MailedFactor>) -> Self {
        match kind {
            MailKind::SignUp => Self {
                subject: text!("mail-sign-up-subject", name = name),
                before_link: vec![text!("mail-sign-up-lead", name = name)],
                button: text!("mail-sign-up-button"),
                after_link: vec![text!("mail-sign-up-note")],
            },
            MailKind::AddressTaken => Self {
                subject: text!("mail-address-taken-subject", name = name),
                before_link: vec![
                    text!("mail-address-taken-event", name = name),
                    text!("mail-address-taken-lead"),
                ],
                button: text!("mail-address-taken-button"),
                after_link: vec![text!("mail-address-taken-note")],
            },
            MailKind::VerifyEmail => Self {
                subject: text!("mail-verify-email-subject", name = name),
                before_link: vec![text!("mail-verify-email-lead", name = name)],
                button: text!("mail-verify-email-button"),
                after_link: vec![
                    text!("mail-verify-email-effect"),
                    text!("mail-verify-email-note", name = name),
                ],
            },
            MailKind::Recover => Self {
                subject: text!("mail-recover-subject", name = name),
                before_link: vec![text!("mail-recover-lead", name = name)],
                button: text!("mail-recover-button"),
                after_link: vec![text!("mail-recover-effect"), text!("mail-recover-note")],
            },
            MailKind::PasswordInDirectory => Self {
                subject: text!("mail-recover-subject", name = name),
                before_link: vec![text!("mail-recover-in-directory")],
                button: text!("mail-moved-button"),
                after_link: vec![text!("mail-recover-note")],
            },
            MailKind::SignInAtProvider => Self {
                subject: text!("mail-recover-subject", name = name),
                before_link: vec![text!("mail-recover-at-provider")],
                button: text!("mail-moved-button"),
                after_link: vec![text!("mail-no-account-note")],
            },
            MailKind::NoAccount => Self {
                subject: text!("mail-no-account-subject", name = name),
                before_link: vec![
                    text!("mail-no-account-event", name = name),
                    text!("mail-no-account-lead"),
                ],
                button: text!("mail-no-account-button"),
                after_link: vec![text!("mail-no-account-note")],
            },
            MailKind::Invite => Self {
                subject: text!("mail-invite-subject", name = name),
                before_link: vec![text!("mail-invite-lead", name = name)],
                button: text!("mail-invite-button"),
                after_link: vec![text!("mail-invite-note", name = name)],
            },
            MailKind::InvitedAsAdmin => Self {
                subject: text!("signup-invited-title", name = name),
                before_link: vec![text!("mail-invited-lead", name = name)],
                button: text!("mail-moved-button"),
                after_link: vec![text!("mail-no-account-note")],
            },
            MailKind::ChangeEmail => Self {
                subject: text!("mail-change-email-subject", name = name),
                before_link: vec![text!("mail-change-email-lead", name = name)],
                button: text!("mail-change-email-button"),
                after_link: vec![
                    text!("mail-change-email-effect"),
                    text!("mail-change-email-note", name = name),
                ],
            },
            MailKind::EmailChanged => Self {
                subject: text!("mail-email-changed-subject", name = name),
                before_link: vec![
                    text!("mail-email-changed-event", name = name),
                    text!("mail-email-changed-lead"),
                ],
                button: text!("mail-email-changed-button"),
                after_link: vec![text!("mail-email-changed-note", name = name)],
            },
            MailKind::NewDevice => Self {
                subject: text!("mail-new-device-subject", name = name),
                before_link: vec![
                    text!("mail-new-device-event", name = name),
                    text!("mail-new-device-lead"),
                ],
                button: text!("mail-new-device-button"),
                after_link: Vec::new(),
            },
            MailKind::FactorAdded => Self {
                subject: text!("mail-factor-added-subject", name = name),
                before_link: vec![
                    factor.map_or_else(
                        || text!("mail-factor-added-event", name = name),
                        |factor| describe_factor(factor, name),
                    ),
                    text!("mail-factor-added-lead"),
                ],
                button: text!("mail-factor-added-button"),
                after_link: Vec::new(),
            },
            MailKind::FactorRemoved => Self {
                subject: text!("mail-factor-removed-subject", name = name),
                before_link: vec![
                    text!("mail-factor-removed-event", name = name),
                    text!("mail-factor-removed-lead"),
                ],
                button: text!("mail-factor-removed-button"),
                after_link: Vec::new(),
            },
            MailKind::ConfirmFactor => Self {
                subject: match factor {
                    Some(factor) => text!(
                        "mail-confirm-known-factor-subject",
                        name = name,
                        is_passkey = factor.is_passkey
                    ),
                    None => text!("mail-confirm-factor-subject", name = name),
                },
                before_link: vec![
                    factor.map_or_else(
                        || text!("mail-confirm-factor-event", name = name),
                        |factor| describe_factor(factor, name),
                    ),
                    text!("mail-confirm-factor-lead"),
                ],
                button: text!("mail-confirm-factor-button"),
                after_link: vec![text!("mail-confirm-factor-note")],
            },
            MailKind::PasswordChanged => Self {
                subject: text!("mail-password-changed-subject", name = name),
                before_link: vec![
                    text!("mail-password-changed-event", name = name),
                    text!("mail-password-changed-lead"),
                ],
                button: text!("mail-password-changed-button"),
                after_link: Vec::new(),
            },
            MailKind::RecoveryCodeUsed => Self {
                subject: text!("mail-recovery-code-used-subject", name = name),
                before_link: vec![
                    text!("mail-recovery-code-used-event", name = name),
                    text!("mail-recovery-code-used-lead"),
                ],
                button: text!("mail-recovery-code-used-button"),
                after_link: Vec::new(),
            },
            MailKind::Approved => Self {
                subject: text!("mail-approved-subject", name = name),
                before_link: vec![text!("mail-approved-lead", name = name)],
                button: text!("mail-approved-button"),
                after_link: Vec::new(),
            },
            MailKind::TokenAdded => Self {
                subject: text!("mail-token-added-subject", name = name),
                before_link: vec![
                    text!("mail-token-added-event", name = name),
                    text!("mail-token-added-lead"),
                ],
                button: text!("mail-token-added-button"),
                after_link: Vec::new(),
            },
            MailKind::Welcome => Self {
                subject: text!("mail-welcome-subject", name = name),
                before_link: vec![text!("mail-welcome-lead", name = name)],
                button: text!("mail-welcome-button"),
                after_link: vec![text!("mail-welcome-note", name = name)],
            },
            MailKind::Moved => Self {
                subject: text!("mail-moved-subject", name = name),
                before_link: vec![text!("mail-moved-lead", name = name)],
                button: text!("mail-moved-button"),
                after_link: vec![text!("mail-moved-note")],
            },
            MailKind::PeopleWait => Self {
                subject: text!("mail-people-wait-subject", name = name),
                before_link: vec![text!("mail-people-wait-lead", name = name)],
                button: text!("mail-people-wait-button"),
                after_link: vec![text!("mail-people-wait-note")],
            },
        }
    }

    /// Says exactly what has changed, where the wording of `kind` is general.
    pub fn with_details(mut self, kind: MailKind, details: &[MailDetail], name: &str) -> Self {
        let mut events = Vec::from_iter(details.iter().map(|detail| describe(*detail, name)));
        match (kind, details) {
            (_, []) => {}
            (_, [MailDetail::EmailChangeWanted]) => {
                events.push(text!("mail-allow-email-lead"));
                self.subject = text!("mail-allow-email-subject", name = name);
                self.before_link = events;
                self.button = text!("confirm-title");
                self.after_link = vec![text!("mail-allow-email-note")];
            }
            (_, [MailDetail::RecoveryCodesMade]) => {
                events.push(text!("mail-recovery-code-used-lead"));
                self.subject = text!("mail-new-codes-subject", name = name);
                self.before_link = events;
            }
            (_, [MailDetail::ProviderConnected]) => {
                events.push(text!("mail-factor-added-lead"));
                self.before_link = events;
            }
            (MailKind::FactorRemoved, _) => {
                if details == [MailDetail::SecondStepOff] {
                    self.subject = text!("mail-second-step-off-subject", name = name);
                }
                events.push(text!("mail-factor-removed-lead"));
                self.before_link = events;
            }
            // what was removed along with a new password or factor
            _ => self.after_link.append(&mut events),
        }
        self
    }
}

fn describe(detail: MailDetail, name: &str) -> Text {
    match detail {
        MailDetail::EmailChangeWanted => text!("mail-allow-email-event", name = name),
        MailDetail::RecoveryCodesMade => text!("mail-new-codes-event", name = name),
        MailDetail::ProviderConnected => text!("mail-provider-connected", name = name),
        MailDetail::PasskeysRemoved(count) => text!("mail-removed-passkeys", count = count),
        MailDetail::AppRemoved => text!("mail-removed-app"),
        MailDetail::RecoveryCodesRemoved => text!("mail-removed-codes"),
        MailDetail::ProvidersDisconnected(count) => text!("mail-removed-providers", count = count),
        MailDetail::TokensRevoked => text!("mail-removed-tokens"),
        MailDetail::SecondStepOff => text!("mail-second-step-off"),
    }
}

/// Says which kind of factor was added, and from which device.
fn describe_factor(factor: &MailedFactor, name: &str) -> Text {
    let is_passkey = factor.is_passkey;
    match &factor.device {
        Some((browser, system)) => text!(
            "mail-new-factor-on-device",
            name = name,
            is_passkey = is_passkey,
            browser = browser,
            system = system
        ),
        None => text!("mail-new-factor", name = name, is_passkey = is_passkey),
    }
}
