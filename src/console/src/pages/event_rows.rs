//! Event rows: an event of the audit log as a sentence, with its details in people's words.

use serde::Serialize;
use serde_json::Value as Json;
use sojourn_base::clock::{Millis, format_rfc3339};
use sojourn_base::config::{AppConfig, Collection, Config, Member, ValueKey};
use sojourn_identity::TokenKind;
use sojourn_identity::activity::{
    Action, ActivityKind, ActivityView, Calendar, Detail, DetailKey, Person, Way,
};
use sojourn_identity::settings::ValueChange;

use super::change_words::{describe_changes, name_changes};
use super::setting_words::join_words;
use crate::layout::{count_people, format_count};

/// Details that the sentence already says, or that mean nothing to people.
const HIDDEN_KEYS: [DetailKey; 7] = [
    DetailKey::Kind,
    DetailKey::Revision,
    DetailKey::Invitation,
    DetailKey::Token,
    DetailKey::Session,
    DetailKey::Reason,
    DetailKey::Uid,
];

/// Details whose values are `true` and `false`.
const FLAG_KEYS: [DetailKey; 6] = [
    DetailKey::Admin,
    DetailKey::Approved,
    DetailKey::Verified,
    DetailKey::Disabled,
    DetailKey::MfaRequired,
    DetailKey::Invited,
];

#[derive(Debug, Clone, Serialize)]
pub(super) struct EventRow {
    /// "Tuesday, 8 December".
    day: String,
    time: String,
    /// The time if it was today, and otherwise the day.
    brief_time: String,
    at: String,
    icon: &'static str,
    tone: &'static str,
    sentence: Vec<Words>,
    /// How it happened, or why it was refused.
    aside: String,
    /// What has changed in the settings.
    changes: Vec<String>,
    terms: Vec<Term>,
    address: String,
    /// The admin who acted.
    admin: Option<Person>,
    user: Option<Person>,
    /// Of the settings, for an undo.
    revision: String,
}

#[derive(Debug, Clone, Default, Serialize)]
struct Words {
    text: String,
    is_name: bool,
    is_deleted: bool,
}

/// A value before and after. A fact has only `after`; groups are listed in `kept`, `added` and `removed`.
#[derive(Debug, Clone, Default, Serialize)]
struct Term {
    label: String,
    before: String,
    after: String,
    kept: Vec<String>,
    added: Vec<String>,
    removed: Vec<String>,
}

impl EventRow {
    pub fn list(events: Vec<ActivityView>, config: &Config, calendar: &Calendar) -> Vec<Self> {
        events
            .into_iter()
            .map(|it| Self::of(it, config, calendar))
            .collect()
    }

    /// The row of `event` with another sentence, which also covers other events.
    pub fn with_sentence(
        event: ActivityView,
        pattern: &str,
        subject: &str,
        config: &Config,
        calendar: &Calendar,
    ) -> Self {
        let sentence = fill(pattern, subject, &event, config);
        Self {
            sentence,
            ..Self::of(event, config, calendar)
        }
    }

    pub fn of(event: ActivityView, config: &Config, calendar: &Calendar) -> Self {
        let local = calendar.local(event.at);
        let brief_format = match event.at {
            at if at >= calendar.day(0).start => "%-H:%M",
            at if at >= calendar.day(-6).start => "%a",
            _ => "%-d %b",
        };
        let (settings, others) = split_settings(&event);
        let shown = others
            .into_iter()
            .filter(|it| !HIDDEN_KEYS.iter().any(|key| it.is(*key)));
        // the names of a deleted account are already shown
        let shown = shown.filter(|it| !event.action.is_deletion() || it.is(DetailKey::Groups));
        let (icon, tone) = match event.action.kind() {
            ActivityKind::Changes => ("edit", "wait"),
            ActivityKind::Refusals => ("cross", "bad"),
            ActivityKind::Accounts if event.action != Action::SignedIn => ("person", ""),
            ActivityKind::Accounts | ActivityKind::Visits => ("sign-in", ""),
        };
        let (pattern, subject) = choose_sentence(&event);
        Self {
            day: name_day(calendar, event.at),
            time: local.strftime("%H:%M").to_string(),
            brief_time: local.strftime(brief_format).to_string(),
            at: format_rfc3339(event.at),
            icon,
            tone,
            sentence: fill(pattern, &subject, &event, config),
            aside: describe_way(&event),
            changes: describe_changes(&settings, config),
            terms: shown.map(|it| Term::of(it, config)).collect(),
            revision: event.detail(DetailKey::Revision).to_owned(),
            admin: event
                .actor
                .filter(|_| matches!(event.way, Way::Page | Way::Api)),
            user: event.user,
            address: event.address,
        }
    }
}

/// "Tuesday, 8 December", and the year unless it is this one.
pub(super) fn name_day(calendar: &Calendar, at: Millis) -> String {
    let local = calendar.local(at);
    let is_this_year = local.year() == calendar.local(calendar.now).year();
    local
        .strftime(if is_this_year {
            "%A, %-d %B"
        } else {
            "%A, %-d %B %Y"
        })
        .to_string()
}

/// The app with this name, or the only one on this host.
pub(super) fn find_app<'a>(config: &'a Config, name: &str) -> Option<&'a AppConfig> {
    if let Some(named) = config.apps.iter().find(|app| app.name == name) {
        return Some(named);
    }
    let mut on_host = config
        .apps
        .iter()
        .filter(|app| app.hosts().iter().any(|it| it == name));
    on_host.next().filter(|_| on_host.next().is_none())
}

/// The title of the app with this name or host; otherwise the host itself.
pub(super) fn name_app<'a>(config: &'a Config, name: &'a str) -> &'a str {
    find_app(config, name).map_or(name, title_or_name)
}

pub(super) fn title_or_name(app: &AppConfig) -> &str {
    if app.title.is_empty() {
        &app.name
    } else {
        &app.title
    }
}

pub(super) fn name_person(person: &Person) -> &str {
    if person.full_name.is_empty() {
        &person.name
    } else {
        &person.full_name
    }
}

/// The sentence, with names in braces, and what stands for `{it}`.
#[rustfmt::skip] // a table: one action in each row
pub(super) fn choose_sentence(event: &ActivityView) -> (&'static str, String) {
    let fact = |pattern, key| (pattern, event.detail(key).to_owned());
    let plain = |pattern| (pattern, String::new());
    let agent = |pattern| match event.detail(DetailKey::Name) {
        "" => (pattern, "without a name".to_owned()),
        name => (pattern, name.to_owned()),
    };
    let is_key = event.detail(DetailKey::Kind) == TokenKind::Key.name();
    let is_guest_link = event.detail(DetailKey::Kind) == TokenKind::GuestLink.name();
    match event.action {
        Action::SignedIn => plain("{user} signed in"),
        Action::SignedUp => plain("{user} signed up"),
        Action::Entered => plain("{user} opened {app}"),
        Action::KeyUsed => fact("{user} opened {app} with the key {it}", DetailKey::Name),
        Action::GuestLinkUsed => fact("A guest of {user} opened {app} with the link {it}", DetailKey::Name),
        Action::AgentUsed => agent("The agent {it} used {app} for {user}"),
        Action::AccountAgentAllowed => agent("{user} allowed the agent {it} to use {app}"),
        Action::AccountAgentRevoked => agent("{user} revoked the access of the agent {it} to {app}"),
        Action::AgentRevoked => agent("{actor} revoked the agent {it} of {user} at {app}"),
        Action::MachineTokenIssued => fact("The service account {it} got a token for {app}", DetailKey::ClientId),
        Action::AccountDeviceAllowed => plain("{user} allowed a device to sign in to {app}"),
        Action::AccountDeviceDenied => plain("{user} refused to let a device sign in to {app}"),
        Action::Refused if !event.detail(DetailKey::ClientId).is_empty() => fact("The service account {it} was refused at {app}", DetailKey::ClientId),
        Action::Refused if event.app.is_empty() => plain("{user} was refused"),
        Action::Refused => plain("{user} was refused at {app}"),
        Action::AccountChanged if !event.detail(DetailKey::Source).is_empty() => plain("{user} joined a group that lists their email address"),
        Action::AccountChanged if event.way == Way::System => plain("An identity provider changed the account of {user}"),
        Action::AccountChanged => plain("{user} changed their account"),
        Action::AccountPasswordSet => plain("{user} chose a new password"),
        Action::AccountLinkUsed => plain("{user} used a link from an email"),
        Action::AccountFactorAdded => plain("{user} added a second factor"),
        Action::AccountFactorRemoved => plain("{user} removed a second factor"),
        Action::AccountProviderLinked => fact("{user} connected an account at {it}", DetailKey::Provider),
        Action::AccountProviderUnlinked => fact("{user} removed their account at {it}", DetailKey::Provider),
        Action::AccountTokenAdded if is_key => fact("{user} made the key {it}", DetailKey::Name),
        Action::AccountTokenAdded if is_guest_link => fact("{user} made the guest link {it}", DetailKey::Name),
        Action::AccountTokenAdded => fact("{user} made the token {it}", DetailKey::Name),
        Action::AccountTokenRevoked if is_key => fact("{user} revoked the key {it}", DetailKey::Name),
        Action::AccountTokenRevoked if is_guest_link => fact("{user} revoked the guest link {it}", DetailKey::Name),
        Action::AccountTokenRevoked => plain("{user} revoked a token"),
        Action::AccountAppDisconnected => plain("{user} disconnected {app}"),
        Action::AccountSessionsRevoked => plain("{user} signed out other devices"),
        Action::AccountDeleted if event.way == Way::System => plain("The owner of its email address replaced the account of {user}"),
        Action::AccountDeleted | Action::UserDeleted if event.way == Way::Own => plain("{user} deleted their account"),
        Action::UserAdded | Action::UserChanged if event.way == Way::Own => plain("{user} became the first admin"),
        Action::UserAdded => plain("{actor} added {user}"),
        Action::UserChanged => describe_account_change(&event.details),
        Action::UserApproved => plain("{actor} approved {user}"),
        Action::UserDisabled if event.way == Way::System => plain("The account of {user} expired"),
        Action::UserDisabled => plain("{actor} disabled {user}"),
        Action::UserEnabled => plain("{actor} enabled {user}"),
        Action::UserLinked => plain("The account of {user} was linked to its entry in the directory"),
        Action::UserPasswordSet if event.way == Way::Directory => plain("The password of {user} changed in the directory"),
        Action::UserPasswordSet => plain("{actor} set the password of {user}"),
        Action::UserLinkMade => plain("{actor} made a recovery link for {user}"),
        Action::UserFactorsReset => plain("{actor} reset the second factors of {user}"),
        Action::UserSessionsRevoked if event.user.is_none() => plain("{actor} revoked a session"),
        Action::UserSessionsRevoked => plain("{actor} signed out {user}"),
        Action::SessionsRevoked if event.app.is_empty() => plain("{actor} revoked a session"),
        Action::SessionsRevoked if !event.detail(DetailKey::Session).is_empty() => plain("{actor} revoked a session of {app}"),
        Action::SessionsRevoked if !event.detail(DetailKey::Kind).is_empty() =>
            ("{actor} signed everybody out of {app}: {it}", format_count(event.count.into(), "session", "sessions")),
        Action::SessionsRevoked if event.detail(DetailKey::Name).is_empty() => plain("{actor} revoked sessions of {app}"),
        Action::SessionsRevoked => fact("{actor} signed the user {it} out of {app}", DetailKey::Name),
        Action::SessionRead if event.app.is_empty() => plain("{actor} read the data of a session"),
        Action::SessionRead => plain("{actor} read the data of a session of {app}"),
        Action::AccountDeleted | Action::UserDeleted => plain("{actor} deleted {user}"),
        Action::UsersImported => ("{actor} imported {it}", count_people(event.count.into())),
        Action::InvitationMade if event.user.is_some() => plain("{actor} invited {user}"),
        Action::InvitationMade => fact("{actor} invited {it}", DetailKey::Email),
        Action::InvitationWithdrawn => fact("{actor} withdrew the invitation of {it}", DetailKey::Email),
        Action::TokenAdded if is_key => fact("{actor} made the key {it} for {user}", DetailKey::Name),
        Action::TokenAdded if is_guest_link => fact("{actor} made the guest link {it} for {user}", DetailKey::Name),
        Action::TokenAdded => plain("{actor} made a token for {user}"),
        Action::TokenRevoked if is_key => fact("{actor} revoked the key {it} of {user}", DetailKey::Name),
        Action::TokenRevoked if is_guest_link => fact("{actor} revoked the guest link {it} of {user}", DetailKey::Name),
        Action::TokenRevoked => plain("{actor} revoked a token of {user}"),
        Action::SettingsChanged => describe_settings_change(event),
        Action::SettingsConfirmed => plain("{actor} confirmed a change of the settings"),
        Action::BackupMade => plain("{actor} made a backup"),
        Action::CertificateIssued => fact("A certificate was issued for {it}", DetailKey::Host),
        Action::CertificateFailed => fact("An order of a certificate for {it} failed", DetailKey::Host),
        Action::CertificateRequested => fact("{actor} requested a new certificate for {it}", DetailKey::Host),
        Action::LdapSyncFailed => plain("A sync with the directory failed"),
        Action::LdapSyncHeld => plain("A sync with the directory was held"),
        Action::NodeRemoved => fact("{actor} removed the silent node {it}", DetailKey::Name),
        Action::CommandRun => fact("{actor} ran {it}", DetailKey::Command),
        Action::ActivityForgotten => plain("{actor} erased what was recorded about a deleted person"),
    }
}

fn describe_account_change(details: &[Detail]) -> (&'static str, String) {
    let find = |key| Detail::find(details, key);
    let gains_admin = find(DetailKey::Admin).is_some_and(|it| it.after == "true");
    let groups = find(DetailKey::Groups)
        .map(Term::of_groups)
        .unwrap_or_default();
    match (
        find(DetailKey::Role).map(|it| &*it.after),
        &groups.added[..],
        &groups.removed[..],
    ) {
        _ if gains_admin => ("{actor} made {user} an admin", String::new()),
        (Some(role), ..) if !role.is_empty() => {
            ("{actor} gave {user} the role {it}", role.to_owned())
        }
        (role, ..) if role.is_some() || find(DetailKey::Admin).is_some() => {
            ("{actor} took the role from {user}", String::new())
        }
        (_, added @ [_, ..], []) => ("{actor} put {user} into {it}", join_words(added, "and")),
        (_, [], removed @ [_, ..]) => (
            "{actor} took {user} out of {it}",
            join_words(removed, "and"),
        ),
        (_, [_, ..], [_, ..]) => ("{actor} changed the groups of {user}", String::new()),
        (_, [], []) => ("{actor} changed the account of {user}", String::new()),
    }
}

fn describe_settings_change(event: &ActivityView) -> (&'static str, String) {
    let keys = || {
        event
            .details
            .iter()
            .filter_map(|it| Some((it.key.parse::<ValueKey>().ok()?, it)))
    };
    let app = keys().find(|(key, _)| matches!(key, ValueKey::Table(Collection::Apps, _)));
    let is_about_access =
        keys().all(|(key, _)| matches!(key, ValueKey::Rule(_)) || key.is_own_access());
    let changed: Vec<ValueKey> = keys().map(|(key, _)| key).collect();
    let is_complete = event.detail(DetailKey::Omitted).is_empty();
    let table = Collection::Apps.of(&event.app);
    let is_one_app = is_complete && changed.iter().all(|key| key.table() == table);
    // whether every value belongs to a table or a rule that is missing before, or after, the change
    let are_all_missing = |is_missing: fn(&Detail) -> bool| {
        let wholes = keys().filter(|(key, it)| {
            matches!(key, ValueKey::Table(..) | ValueKey::Rule(_)) && is_missing(it)
        });
        let wholes: Vec<ValueKey> = wholes.map(|(key, _)| key).collect();
        is_complete && changed.iter().all(|key| wholes.contains(&key.table()))
    };
    // a group that had only members or rules gets its table together with its first description
    let describes_group = matches!(
        changed[..],
        [
            ValueKey::Table(..),
            ValueKey::Member(Member::GroupDescription, _)
        ]
    );
    let pattern = match (event.app.is_empty(), app) {
        _ if changed.is_empty() => "{actor} changed the settings",
        (true, _) if describes_group && are_all_missing(|detail| detail.before.is_empty()) => {
            "{actor} saved {it}"
        }
        (true, _) if are_all_missing(|it| it.before.is_empty()) => "{actor} added {it}",
        (true, _) if are_all_missing(|it| it.after.is_empty()) => "{actor} removed {it}",
        (true, _) => "{actor} changed {it}",
        (false, Some((_, app))) if app.after.is_empty() => "{actor} removed the app {app}",
        (false, Some(_)) => "{actor} added the app {app}",
        (false, None) if is_about_access => "{actor} changed who may open {app}",
        (false, None) if is_one_app => "{actor} changed {it} of {app}",
        (false, None) => "{actor} changed {it}",
    };
    (pattern, name_changes(&changed, is_one_app, is_complete))
}

/// Replaces the names in braces. They stay separate parts, so that no name can change the sentence.
fn fill(pattern: &str, subject: &str, event: &ActivityView, config: &Config) -> Vec<Words> {
    let words = |text: &str, is_name| Words {
        text: text.to_owned(),
        is_name,
        is_deleted: false,
    };
    let person = |person: &Person| Words {
        is_deleted: person.deleted,
        ..words(name_person(person), true)
    };
    let nobody = match event.way {
        Way::Command => "An operator",
        Way::File => "A configuration file",
        Way::Directory => "The directory",
        Way::Api if !event.app.is_empty() => name_app(config, &event.app),
        Way::System | Way::Own | Way::Page | Way::Api | Way::Proxy | Way::Oidc => "Sojourn",
    };
    let parts = pattern.split(['{', '}']).filter(|part| !part.is_empty());
    let parts = parts.map(|part| match part {
        "actor" => event
            .actor
            .as_ref()
            .map_or_else(|| words(nobody, false), person),
        "user" => event
            .user
            .as_ref()
            .map_or_else(|| words("somebody", false), person),
        "app" => words(name_app(config, &event.app), true),
        "it" => words(subject, true),
        text => words(text, false),
    });
    parts.collect()
}

fn describe_way(event: &ActivityView) -> String {
    let way = match event.way {
        Way::Own | Way::System | Way::Directory => "",
        Way::Page => "admin page",
        Way::Api => "API",
        Way::Command => "command",
        Way::File => "at a start",
        Way::Proxy => "reverse proxy",
        Way::Oidc => "OpenID Connect",
    };
    let methods = name_methods(event.detail(DetailKey::Methods));
    let times = format!("{} times", event.count);
    let parts = match event.action {
        Action::Refused => [
            event.detail(DetailKey::Reason),
            if event.count > 1 { &times } else { "" },
        ],
        Action::LdapSyncFailed | Action::LdapSyncHeld => [event.detail(DetailKey::Reason), ""],
        Action::SignedIn => [&*methods, event.detail(DetailKey::Device)],
        _ => [way, ""],
    };
    parts
        .into_iter()
        .filter(|it| !it.is_empty())
        .collect::<Vec<_>>()
        .join(" · ")
}

fn name_methods(methods: &str) -> String {
    let names = methods.split(',').map(|method| {
        method
            .replace("totp", "authenticator app")
            .replace('_', " ")
    });
    join_words(&names.collect::<Vec<_>>(), "and")
}

/// The changes of settings, and all other details. A value that was cut could be misread, so it
/// stays as it is.
fn split_settings(event: &ActivityView) -> (Vec<ValueChange>, Vec<&Detail>) {
    let is_setting = |detail: &&Detail| {
        let is_cut = detail.before.ends_with('…') || detail.after.ends_with('…');
        event.action == Action::SettingsChanged && !is_cut && detail.key.parse::<ValueKey>().is_ok()
    };
    let to_json = |text: &str| match text {
        "" => Json::Null,
        text => serde_json::from_str(text).unwrap_or_else(|_| text.into()),
    };
    let (settings, others): (Vec<_>, _) = event.details.iter().partition(is_setting);
    let settings = settings.into_iter().map(|it| ValueChange {
        key: it.key.clone(),
        before: to_json(&it.before),
        after: to_json(&it.after),
    });
    (settings.collect(), others)
}

impl Term {
    fn of(detail: &Detail, config: &Config) -> Self {
        let key = detail.fixed_key();
        let is_flag = key.is_some_and(|key| FLAG_KEYS.contains(&key));
        let show = |value: &str| match value {
            "true" if is_flag => "yes".into(),
            "false" if is_flag => "no".into(),
            methods if key == Some(DetailKey::Methods) => name_methods(methods),
            value => value.to_owned(),
        };
        let mut attributes = config.users.attributes.iter();
        let attribute = attributes.find(|it| detail.attribute() == Some(&it.name));
        let label = match (key, attribute) {
            (Some(DetailKey::Groups), _) => return Self::of_groups(detail),
            (_, Some(attribute)) => attribute.label.clone(),
            (Some(DetailKey::Methods), _) => "With".into(),
            (Some(DetailKey::MfaRequired), _) => "Second step".into(),
            (Some(DetailKey::ExpiresAt), _) => "Expires".into(),
            (Some(DetailKey::AccountExpiresAt), _) => "Account expires".into(),
            (Some(DetailKey::Omitted), _) => "Not recorded".into(),
            (_, None) => detail.key.replace('_', " "),
        };
        Self {
            label,
            before: show(&detail.before),
            after: show(&detail.after),
            ..Self::default()
        }
    }

    fn of_groups(detail: &Detail) -> Self {
        let list = |groups: &str| {
            Vec::from_iter(
                groups
                    .split(',')
                    .filter(|it| !it.is_empty())
                    .map(str::to_owned),
            )
        };
        let after = list(&detail.after);
        let (kept, removed): (Vec<_>, _) = list(&detail.before)
            .into_iter()
            .partition(|it| after.contains(it));
        Self {
            label: "Groups".into(),
            added: after.into_iter().filter(|it| !kept.contains(it)).collect(),
            kept,
            removed,
            ..Self::default()
        }
    }
}
