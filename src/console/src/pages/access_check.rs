//! Access check: answers "May Emma open the wiki?" with its steps, and offers what would let her in.
//!
//! The answer is that of `sojourn settings check`. This file finds the person and the app that an admin
//! means, and words the verdict.

use std::sync::Arc;

use serde::Serialize;
use sojourn_access::MACHINE_PREFIX;
use sojourn_base::config::{Config, RuleScope, Target};
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::Text;
use sojourn_identity::settings::{
    AccessCheck, AccessQuestion, AccessReason, Enforcer, GroupChange, RuleView, UserCounts,
    membership_edit,
};
use sojourn_identity::{PeopleSearch, User};
use sojourn_web::server::form::Form;
use sojourn_web::{HttpResponse, WebContext};

use super::consent::Asking;
use super::setting_words::{app_title, join_words};
use super::settings_frame::{actor, redirect_after, redirect_with_notice, with_query};
use crate::admin::Admin;

pub(super) const ACCESS_PATH: &str = "/admin/access";
/// People who are offered if a name fits several.
const CANDIDATES_MAX: usize = 8;
/// Groups that are offered for joining, and apps that each of them names.
const NAMED_MAX: usize = 3;

/// The question as it was typed.
#[derive(Debug, Clone, Serialize)]
pub(super) struct Question {
    /// A name, an email address, a username, an id, or `client:NAME` for a machine. Empty: somebody who is not
    /// signed in.
    person: String,
    /// A URL, or the title or name of an app.
    url: String,
    method: String,
    /// An IP address; may be empty.
    from: String,
}

#[derive(Debug, Clone, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub(super) enum Reply {
    /// The question cannot be answered, because of this field.
    Unclear {
        field: &'static str,
        message: String,
    },
    /// Names and email addresses of people who may be meant.
    Candidates {
        people: Vec<(String, String)>,
    },
    Answer(Box<Answer>),
}

#[derive(Debug, Clone, Serialize)]
pub(super) struct Answer {
    pub check: AccessCheck,
    verdict: String,
    person: Option<Person>,
    /// What the person wants to open.
    place: String,
    /// Names and titles of the OIDC clients on this host.
    clients: Vec<(String, String)>,
    joins: Vec<Join>,
    allow: Option<Allow>,
}

#[derive(Debug, Clone, Serialize)]
struct Person {
    id: String,
    name: String,
}

/// A remedy: the person joins a group.
#[derive(Debug, Clone, Serialize)]
struct Join {
    group: String,
    /// What else this opens; may be empty.
    also_opens: String,
}

/// A remedy: the rule lets in one of the person's groups.
#[derive(Debug, Clone, Serialize)]
struct Allow {
    group: String,
    target: String,
    people: u64,
}

fn unclear(field: &'static str, message: String) -> Reply {
    Reply::Unclear { field, message }
}

impl Question {
    pub fn read(form: &Form) -> Result<Self> {
        let text = |name| form.text(name).map(|text| text.trim().to_owned());
        Ok(Self {
            // `user` is what the API calls it
            person: text(if form.has_field("person") {
                "person"
            } else {
                "user"
            })?,
            url: text("url")?,
            method: text("method")?,
            from: text("from")?,
        })
    }

    fn machine(&self) -> Option<&str> {
        self.person.strip_prefix(MACHINE_PREFIX)
    }

    fn href(&self) -> String {
        let href = with_query(ACCESS_PATH, "person", &self.person);
        let href = with_query(&with_query(&href, "url", &self.url), "method", &self.method);
        match self.from.as_str() {
            "" => href,
            from => with_query(&href, "from", from),
        }
    }

    /// `None` until the question names something to open.
    pub async fn answer(
        &self,
        context: &WebContext,
        admin: &Admin<'_>,
        user_counts: &UserCounts,
    ) -> Result<Option<Reply>> {
        if self.url.is_empty() {
            return Ok(None);
        }
        let user = match self.find_user(context, admin).await? {
            Ok(user) => user,
            Err(reply) => return Ok(Some(reply)),
        };
        let config = context.identity.config.snapshot();
        let sought = self.url.to_lowercase();
        let mut apps = config.apps.iter();
        let app = apps.clone().find(|app| app.title.to_lowercase() == sought);
        let app = app.or_else(|| {
            apps.find(|app| app.name.to_lowercase() == sought.trim_start_matches("app:"))
        });
        if app.is_none()
            && !sought.contains(['.', '/', ':'])
            && sought != "localhost"
            && !has_rule(&config, &sought)
        {
            // a single word is more likely a misspelt app than a host
            return Ok(Some(unclear(
                "url",
                format!("No app is called “{}”. Enter an app or a URL.", self.url),
            )));
        }
        let from = Some(&self.from).filter(|it| !it.is_empty());
        let Ok(from) = from.map(|it| it.parse()).transpose() else {
            let message = format!("“{}” is not an IP address.", self.from);
            return Ok(Some(unclear("from", message)));
        };
        let question = AccessQuestion {
            from,
            with: None,
            client: self.machine().map(str::to_owned),
            url: app
                .and_then(|app| RuleScope::of_app(&app.name))
                .map_or_else(|| self.url.clone(), |scope| scope.to_string()),
            method: self.method.clone(),
            user: user.as_ref().map(|user| user.email.clone()),
        };
        let mut check = match context.identity.settings.check_access(&question).await {
            Err(Error::NotFound(ObjectKind::Machine)) => {
                return Ok(Some(unclear(
                    "person",
                    format!("There is no service account “{}”.", self.person),
                )));
            }
            Err(Error::Invalid {
                field: "client", ..
            }) => {
                return Ok(Some(unclear(
                    "url",
                    "Enter the URL that the service account calls.".to_owned(),
                )));
            }
            Err(Error::Invalid { .. }) if app.map(Enforcer::of_app) == Some(Enforcer::App) => {
                let message = "The app decides. It has no URL, so no access rule applies to it.";
                return Ok(Some(unclear("url", message.to_owned())));
            }
            Err(Error::Invalid { .. } | Error::NotFound(_)) => {
                let message = format!(
                    "“{}” is neither a URL nor an app that people can open.",
                    self.url
                );
                return Ok(Some(unclear("url", message)));
            }
            check => check?,
        };
        for step in check
            .steps
            .iter_mut()
            .filter(|step| !step.detail.is_empty())
        {
            step.detail = Text::from(step.detail.clone()).into_sentence().to_string();
        }
        let place = match (app, check.rules.as_slice()) {
            (Some(app), _) => Some(app_title(&config, &app.name)),
            (None, [rule]) => find_title(&config, &rule.door),
            (None, _) => None,
        };
        let place = place.unwrap_or(&self.url).to_owned();
        let person = user.as_deref().map(Person::of);
        let name = person.as_ref().map(|person| person.name.as_str());
        let name = name.or(self.machine()).unwrap_or("A visitor");
        let with_title = |name: &String| (name.clone(), app_title(&config, name).to_owned());
        let mut answer = Answer {
            verdict: word_verdict(check.reason, name, &place),
            clients: check.clients.iter().map(with_title).collect(),
            joins: Vec::new(),
            allow: None,
            person,
            place,
            check,
        };
        if let Some(user) = user.filter(|_| answer.check.reason == AccessReason::NotMember) {
            answer.joins = list_joins(&answer.check, &user, &config);
            answer.allow = find_allow(context, admin, &answer.check, &user, user_counts).await;
        }
        Ok(Some(Reply::Answer(Box::new(answer))))
    }

    /// The inner error is the reply if the text does not name one person.
    async fn find_user(
        &self,
        context: &WebContext,
        admin: &Admin<'_>,
    ) -> Result<Result<Option<Arc<User>>, Reply>> {
        let identity = &context.identity;
        if self.person.is_empty() || self.machine().is_some() {
            return Ok(Ok(None));
        }
        if let Ok(row) = identity.users.require_account(&self.person).await {
            return Ok(Ok(Some(row.user.clone())));
        }
        let search = PeopleSearch {
            text: self.person.clone(),
            ..PeopleSearch::default()
        };
        let found = identity
            .administration
            .find_people(admin, search, 0, CANDIDATES_MAX)
            .await?;
        let accounts: Vec<_> = found.people.into_iter().map(|it| it.account).collect();
        Ok(match accounts.as_slice() {
            [] => Err(unclear(
                "person",
                format!("Nobody matches “{}”.", self.person),
            )),
            [account] => Ok(Some(
                identity
                    .users
                    .require_account(&account.email)
                    .await?
                    .user
                    .clone(),
            )),
            several => Err(Reply::Candidates {
                people: several
                    .iter()
                    .map(|it| (it.profile.full_name(), it.email.clone()))
                    .collect(),
            }),
        })
    }
}

/// `POST /admin/access/remedy`. Fields: those of [`Question`], and either the account `id` with the group
/// to `join`, or a `door` with the group to `allow`. Leads back to the question.
pub async fn apply_remedy(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let identity = &context.identity;
    let form = admin.request.parse_form()?;
    let back = Question::read(&form)?.href();
    if form.has_field("join") {
        let edit = membership_edit(form.text("join")?, true);
        identity
            .accounts
            .edit_account_as_admin(actor(admin), form.text("id")?, edit)
            .await?;
        return redirect_with_notice(&back, "join");
    }
    let asking = Asking::new(admin, None)?;
    let allow = GroupChange::Allow(form.text("door")?.to_owned());
    let change = identity
        .settings
        .change_group(asking.actor(), form.text("allow")?, allow)
        .await;
    match asking.question(context, &back).await? {
        Some(question) => Ok(question),
        None => redirect_after(&change?, &back),
    }
}

impl Person {
    fn of(user: &User) -> Self {
        let name = Some(&user.profile.first_name).filter(|name| !name.is_empty());
        Self {
            id: user.id.clone(),
            name: name.unwrap_or(&user.email).clone(),
        }
    }
}

fn has_rule(config: &Config, host: &str) -> bool {
    let scope = RuleScope::Host(host.to_owned());
    config.access.iter().any(|rule| rule.target.scope == scope)
}

/// The title of the app for which a rule stands as a whole.
fn find_title<'a>(config: &'a Config, target: &str) -> Option<&'a str> {
    let target = Target::parse(target).ok().filter(Target::is_whole_scope)?;
    let mut apps = config.apps.iter();
    let app = apps.find(|app| {
        RuleScope::of_app(&app.name).as_ref() == Some(&target.scope)
            || app.scopes().contains(&target.scope)
    })?;
    Some(app_title(config, &app.name))
}

fn word_verdict(reason: AccessReason, name: &str, place: &str) -> String {
    match reason {
        AccessReason::Public => format!("Yes. Anyone may open {place}, without signing in."),
        AccessReason::NoRule | AccessReason::ApprovedUser => {
            format!("Yes. Everyone approved may open {place}, and so may {name}.")
        }
        AccessReason::Member => format!("Yes. {name} is in a group that {place} asks for."),
        AccessReason::SignInRequired => format!("No. Visitors must sign in to open {place}."),
        AccessReason::SecondFactorMissing => format!("No. {name} must first add a second factor."),
        AccessReason::Disabled => format!("No. The account of {name} is disabled."),
        AccessReason::NotApproved => format!("No. {name} waits for approval."),
        AccessReason::NotMember => {
            format!("No. {name} is in none of the groups that {place} asks for.")
        }
        AccessReason::NoRuleForPath => {
            format!("No. There is no rule for {place}, so nobody may open it.")
        }
        AccessReason::NoRuleForHost => {
            format!("No. No app and no rule covers {place}, so nobody may open it.")
        }
        AccessReason::Closed => format!("No. {place} is closed to everyone."),
        AccessReason::PublicNetwork => {
            format!("Yes. From this address, anyone may open {place}, without signing in.")
        }
        AccessReason::OutsideNetworks => format!("No. Nobody may open {place} from this address."),
        AccessReason::AddressUnknown => {
            format!("Only from some networks. Enter an IP address to check {place}.")
        }
        AccessReason::RuleNeedsSecondFactor => {
            format!("Not yet. {name} must add a second factor to open {place}.")
        }
        AccessReason::CredentialRefused => {
            format!("No. {name} can open {place} only in a browser.")
        }
        AccessReason::Machine => {
            format!("Yes. The rule for {place} names the service account {name}.")
        }
        AccessReason::MachineNotNamed => {
            format!("No. No rule for {place} names the service account {name}.")
        }
        AccessReason::ClientsOnly => format!("No. Only service accounts may open {place}."),
        AccessReason::Ambiguous => "No. This request is refused for everyone.".to_owned(),
    }
}

/// The groups that alone would let the user in. Those that open the least besides come first.
fn list_joins(check: &AccessCheck, user: &User, config: &Config) -> Vec<Join> {
    let failed = check
        .steps
        .iter()
        .filter(|step| !step.passed && !step.groups.is_empty());
    let failed: Vec<&[String]> = failed.map(|step| step.groups.as_slice()).collect();
    let asked = failed.first().copied().unwrap_or_default().iter();
    let sufficient = asked.filter(|group| failed.iter().all(|groups| groups.contains(group)));
    let closed = config.access.iter().map(RuleView::of);
    let closed = closed.filter(|rule| !rule.groups.iter().any(|group| user.groups.contains(group)));
    let closed: Vec<RuleView> = closed
        .filter(|rule| check.rules.iter().all(|asked| asked.door != rule.door))
        .collect();
    let opened_by = |group: &String| -> Vec<&RuleView> {
        closed
            .iter()
            .filter(|rule| rule.groups.contains(group))
            .collect()
    };
    let mut groups: Vec<&String> = sufficient.collect();
    groups.sort_by_cached_key(|group| opened_by(group).len());
    let join = |group: &String| {
        let opened = opened_by(group);
        let named = opened.iter().take(NAMED_MAX);
        let mut names: Vec<String> = named
            .map(|rule| {
                find_title(config, &rule.door)
                    .unwrap_or(&rule.door)
                    .to_owned()
            })
            .collect();
        names.dedup();
        if opened.len() > NAMED_MAX {
            names.push(format!("{} more", opened.len() - NAMED_MAX));
        }
        Join {
            group: group.clone(),
            also_opens: join_words(&names, "and"),
        }
    };
    groups.into_iter().take(NAMED_MAX).map(join).collect()
}

/// Tries the user's smallest group in a dry run. `None` if that is refused, or if several rules decide.
async fn find_allow(
    context: &WebContext,
    admin: &Admin<'_>,
    check: &AccessCheck,
    user: &User,
    user_counts: &UserCounts,
) -> Option<Allow> {
    let [rule] = check.rules.as_slice() else {
        return None;
    };
    let group = user
        .groups
        .iter()
        .min_by_key(|group| user_counts.count_in(std::slice::from_ref(group)))?;
    let settings = &context.identity.settings;
    let change = settings
        .preview_allow(actor(admin), group, &rule.door)
        .await
        .ok()?;
    Some(Allow {
        group: group.clone(),
        target: rule.door.clone(),
        people: user_counts.count_gains(&change.access),
    })
}
