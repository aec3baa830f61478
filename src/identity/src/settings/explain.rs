//! Explain: whether a person or a machine may open a URL or enter an app, and why, by the code that decides real requests.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};
use sojourn_access::{
    AccessDecision, AccessEntries, AccessRules, AccessTarget, Ambiguity, ClientHeaders, Credential,
    Enforcer, Routes, Routing, Ruling, ServiceRequest, Subject, encode_typed_url, split_web_uri,
};
use sojourn_base::clock::Millis;
use sojourn_base::config::{AppConfig, RuleScope, Target};
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::text;
use sojourn_store::state::{AuthMethods, Authentication};

use super::Settings;
use super::access_check::{AccessCheck, AccessReason, describe, describe_match};
use super::access_step::AccessStep;
use super::app_names::{find_named_app, resolve_app_name};
use super::explain_conditions::{Circumstances, describe_proxy_address, list_condition_steps};
use super::explain_credentials::AskedCredential;
use super::explain_entries::{AskedHost, describe_host, explain_denial, list_inherited_steps};
use super::explain_machines::check_machine;
use super::views::RuleView;
use crate::User;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
/// The input of an access check: may this user or machine open this URL or app?
pub struct AccessQuestion {
    /// A URL, with or without its scheme, or the name of an app, which may have a path.
    pub url: String,
    /// The HTTP method; empty means `GET`.
    pub method: String,
    /// An email address or a user name; `None`: somebody who is not signed in.
    pub user: Option<String>,
    /// The client's IP address. With `None`, the client is outside every rule's `networks`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<IpAddr>,
    /// The credential that the user sends, such as a key; `None` means a session cookie.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub with: Option<AskedCredential>,
    /// The name of a machine to check instead of a `user`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client: Option<String>,
}

impl Settings {
    /// Answers whether a user or a machine may open a URL or enter an app, and explains each step.
    ///
    /// # Errors
    /// `NotFound` for an unknown user or machine; `Invalid` if the question names neither a URL nor an app that people
    /// can enter; `Unavailable` if the leader cannot be reached.
    pub async fn check_access(&self, question: &AccessQuestion) -> Result<AccessCheck> {
        self.log.refresh().await?;
        let settings = self.config.active.load_full();
        let entries = &*settings.entries;
        if let Some(name) = &question.client {
            let app = entries.app(name);
            app.filter(|app| app.connection.machine)
                .ok_or(Error::NotFound(ObjectKind::Machine))?;
        }
        let user = match &question.user {
            Some(login) => Some(self.users.require_account(login.trim()).await?.user.clone()),
            None => None,
        };
        let lacks_factor = match &user {
            Some(user) => self.lacks_factor(user).await?,
            None => false,
        };
        let rules = &entries.rules;
        let url = complete_url(&expand_app_name(question.url.trim(), entries));
        let method = question.method.to_ascii_uppercase();
        let Asked {
            request,
            host,
            ruling,
            clients,
            allows_device,
            enforcer,
        } = find_asked(question, &url, &method, entries)?;
        // such sessions are not signed in anywhere
        let signed_in = user
            .as_deref()
            .filter(|user| !lacks_factor && !user.disabled);
        let has_second_factor = match &user {
            Some(user) => Some(self.users.has_confirmed_device(&user.id).await?),
            None => None,
        };
        let from = question.from.map(|it| it.to_canonical());
        // a proxy's own address is in no network, as in `Request::address_for_rules`
        let proxies = &settings.web.trusted_proxies;
        let proxy = from.filter(|from| proxies.iter().any(|it| it.contains(from)));
        let known = Circumstances {
            from: from.filter(|_| proxy.is_none()),
            has_second_factor,
        };
        let proxy_refusal = request
            .as_ref()
            .filter(|_| enforcer == Enforcer::Sojourn)
            .and_then(|request| find_proxy_refusal(request, rules, &settings.routes));
        let decide = |subject: Subject<'_>| {
            let decision = match &request {
                Some(request) => rules.decide(request, &subject.into()),
                None => ruling.decide(&subject),
            };
            // the built-in proxy routes a request after the rules have allowed it
            if is_allowed(decision) && proxy_refusal.is_some() {
                AccessDecision::Ambiguous(Ambiguity::Path)
            } else {
                decision
            }
        };
        let explain_entries = |mut check: AccessCheck| {
            let denial = explain_denial(check.reason, &ruling, host.as_ref(), entries);
            let about_host = host
                .as_ref()
                .and_then(|host| describe_host(host, &ruling, entries, &settings.config));
            let reason = check.reason;
            for step in list_inherited_steps(&ruling, |aspect| reason.may_be_due_to(aspect)) {
                check.message = format!("{}; {}", check.message, step.summary);
            }
            check.steps.extend(list_inherited_steps(&ruling, |_| true));
            for step in denial.into_iter().chain(about_host) {
                check.add_remark(step);
            }
            check.with_enforcer(enforcer)
        };
        if let Some(name) = &question.client {
            let decision = decide(Subject::machine(name, known.from));
            let check = check_machine(name, decision, &ruling, known.from, proxy);
            return Ok(explain_entries(check));
        }
        let session = best_session(signed_in, known, self.log.now());
        let decision = decide(question.with.map_or(session, |it| it.replace(session)));
        let reason = match (decision, decide(session)) {
            (AccessDecision::Forbidden, AccessDecision::Pass | AccessDecision::PassAnonymous) => {
                AccessReason::CredentialRefused
            }
            // a credential passes or fails for the same reason as its user
            (_, of_session) => find_reason(of_session, &ruling, user.as_deref(), from),
        };
        let mut steps = list_steps(reason, &ruling, user.as_deref(), lacks_factor);
        if let Some(options) = ruling
            .audience()
            .options()
            .filter(|_| reason != AccessReason::PublicNetwork)
        {
            steps.extend(list_condition_steps(&options, known));
        }
        steps.extend(allows_device.then(describe_device_flow));
        let mut message = describe(reason, &ruling, user.as_deref());
        if let Some(with) = question
            .with
            .filter(|_| reason == AccessReason::CredentialRefused)
        {
            let step = with.describe_refusal(&ruling);
            message = format!("{}: {}", step.summary, step.detail);
            steps.push(step);
        }
        if let Some(step) = proxy.and_then(|proxy| describe_proxy_address(&ruling, proxy)) {
            message = format!("{message}; {}", step.summary);
            steps.push(step);
        }
        if let Some(step) = proxy_refusal.filter(|_| reason == AccessReason::Ambiguous) {
            message = format!("{message}; {}: {}", step.summary, step.detail);
            steps.push(step);
        }
        let is_unrouted = request.as_ref().is_some_and(|request| {
            let is_proxied = !settings.routes.apps_at(request.target.host()).is_empty();
            is_proxied && matches!(settings.routes.find(&request.target), Routing::NotFound)
        });
        if is_unrouted && is_allowed(decision) {
            message += "; the built-in proxy has no app at this path, and answers 404";
        }
        let name = question.url.trim();
        if request.is_some() && !name.contains(['.', ':', '/']) {
            message = format!(
                "{message}; no app is named {name}, so this answer is for a host with that name"
            );
        }
        let check = AccessCheck {
            allowed: is_allowed(decision),
            message,
            rules: RuleView::list_deciding(&ruling),
            steps,
            reason,
            clients,
            enforced_by: None,
        };
        Ok(explain_entries(check))
    }

    /// Whether `users.mfa` requires a second factor that this user has not set up.
    pub(super) async fn lacks_factor(&self, user: &User) -> Result<bool> {
        Ok(self.config.demands_second_factor(user)
            && !self.users.has_second_factor(&user.id).await?)
    }
}

fn is_allowed(decision: AccessDecision) -> bool {
    matches!(
        decision,
        AccessDecision::Pass | AccessDecision::PassAnonymous
    )
}

/// Why the built-in proxy refuses a request even if the rules allow it.
fn find_proxy_refusal(
    request: &ServiceRequest<'_>,
    rules: &AccessRules,
    routes: &Routes,
) -> Option<AccessStep> {
    match routes.find(&request.target) {
        Routing::Ambiguous => Some(AccessStep::new(
            false,
            "the built-in proxy cannot choose an app",
            "this host has apps at paths",
        )),
        Routing::App(app) if app.route.strips_path && !rules.may_strip(request, routes, &app) => {
            Some(AccessStep::new(
                false,
                format!("the app {} has strip_path", app.name),
                "its service may take this path for a page with other rules",
            ))
        }
        Routing::App(_) | Routing::NotFound => None,
    }
}

fn describe_device_flow() -> AccessStep {
    let detail =
        "the same rules decide, and their networks apply to both the browser and the device";
    AccessStep::new(true, "it allows the device flow", detail)
}

/// The subject that an access check assumes: a user who has just signed in, with MFA if they have it.
pub(super) fn best_session(user: Option<&User>, known: Circumstances, now: Millis) -> Subject<'_> {
    let methods = match known.has_second_factor {
        Some(true) => AuthMethods::PASSKEY,
        Some(false) | None => AuthMethods::PASSWORD,
    };
    Subject {
        user,
        credential: Credential::Session,
        authentication: Some(Authentication { methods, at: now }),
        address: known.from,
        now,
    }
}

/// The URL or app that an [`AccessQuestion`] names, with the rules that decide about it.
struct Asked<'a> {
    /// The parsed request. `None` if the question names an app, or a URL that is refused whatever the
    /// rules say.
    request: Option<ServiceRequest<'a>>,
    /// `None` if the question names an app.
    host: Option<AskedHost>,
    ruling: Ruling<'a>,
    /// The names of the OIDC clients on the URL's host; empty if the question names an app.
    clients: Vec<String>,
    /// Whether the question names an app that allows the OAuth device flow.
    allows_device: bool,
    enforcer: Enforcer,
}

/// Replaces the name of an app before a path, as in `wiki/hr`, by the app's URL.
fn expand_app_name(typed: &str, entries: &AccessEntries) -> String {
    let Some((name, rest)) = typed
        .split_once('/')
        .filter(|(name, _)| !name.contains(':'))
    else {
        return typed.to_owned();
    };
    // with a method, the name of an OIDC client stands for its URL, and not for its sign-in
    let Ok(named) = Target::parse(&format!("GET {name}")) else {
        return typed.to_owned();
    };
    let url = resolve_app_name(entries, named);
    format!("{}{}/{rest}", url.scope, url.path)
}

/// Completes typed text to an `https` URL as a browser would: encodes it, and drops the fragment.
fn complete_url(typed: &str) -> String {
    let encoded = encode_typed_url(typed);
    let (url, _fragment) = encoded.split_once('#').unwrap_or((&encoded, ""));
    let Some((host, path)) = split_web_uri(url) else {
        return complete_url(&format!("https://{url}"));
    };
    let (_, query) = url.split_once('?').unwrap_or_default();
    format!("https://{host}{path}?{query}")
}

fn find_asked<'a>(
    question: &AccessQuestion,
    url: &'a str,
    method: &'a str,
    entries: &'a AccessEntries,
) -> Result<Asked<'a>> {
    let invalid = || Error::Invalid {
        field: "url",
        message: text!("refusal-check-url"),
    };
    let app = find_app(question.url.trim(), entries)?;
    if question.with.is_some() && (app.is_some() || question.user.is_none()) {
        return Err(Error::Invalid {
            field: "with",
            message: "A credential belongs to a user, and opens a URL. Name both.".into(),
        });
    }
    if question.client.is_some() && (app.is_some() || question.user.is_some()) {
        return Err(Error::Invalid {
            field: "client",
            message:
                "A service account opens a URL, and acts for no user. Name only the service account and a URL."
                    .into(),
        });
    }
    if let Some(app) = app {
        return Ok(Asked {
            request: None,
            host: None,
            ruling: entries.rule_on_app(&app.name).ok_or_else(invalid)?,
            clients: Vec::new(),
            allows_device: app.connection.device,
            enforcer: Enforcer::of_app(app),
        });
    }
    let (host, _) = split_web_uri(url).ok_or_else(invalid)?;
    let uri = &url["https://".len() + host.len()..];
    let scope = AccessTarget::parse(host, "/", None).map_err(|_| invalid())?;
    let is_plain = question.url.trim().starts_with("http://");
    let asked = AskedHost {
        name: scope.host().to_owned(),
        origin: format!("{}://{host}", if is_plain { "http" } else { "https" }),
    };
    let scope = RuleScope::Host(asked.name.clone());
    let method = Some(if method.is_empty() { "GET" } else { method });
    let request = ServiceRequest::parse(host, uri, method, &ClientHeaders::default());
    let enforcer = Enforcer::of_url(url, &entries.apps);
    let clients = entries
        .apps
        .iter()
        .filter(|app| app.is_client() && app.scopes().contains(&scope));
    Ok(Asked {
        ruling: match &request {
            Ok(request) => entries.rules.rule_on_request(request),
            Err(part) => Ruling::from(*part),
        },
        request: request.ok(),
        host: Some(asked),
        clients: clients.map(|app| app.name.clone()).collect(),
        allows_device: false,
        enforcer,
    })
}

fn find_app<'e>(text: &str, entries: &'e AccessEntries) -> Result<Option<&'e AppConfig>> {
    match Target::parse(text).ok().filter(|_| !text.contains('/')) {
        Some(Target {
            scope: RuleScope::App(name),
            ..
        }) => {
            let app = entries.app(&name);
            app.map(Some).ok_or(Error::NotFound(ObjectKind::App))
        }
        target => Ok(target.and_then(|target| find_named_app(entries, &target))),
    }
}

pub(super) fn find_reason(
    decision: AccessDecision,
    ruling: &Ruling<'_>,
    user: Option<&User>,
    from: Option<IpAddr>,
) -> AccessReason {
    let audience = ruling.audience().to_view();
    match (decision, user) {
        (AccessDecision::Ambiguous(_), _) => AccessReason::Ambiguous,
        _ if let Some(reason) = AccessReason::of_entries(ruling) => reason,
        (AccessDecision::Forbidden | AccessDecision::SignInRequired | AccessDecision::Waits, _)
            if ruling.rules().any(|rule| rule.policy.is_clients_only()) =>
        {
            AccessReason::ClientsOnly
        }
        (AccessDecision::Forbidden | AccessDecision::NotCovered, _) => AccessReason::NotMember,
        (AccessDecision::OutsideNetworks, _) if from.is_some() => AccessReason::OutsideNetworks,
        (AccessDecision::OutsideNetworks, _) => AccessReason::AddressUnknown,
        (AccessDecision::StepUpRequired, _) => AccessReason::RuleNeedsSecondFactor,
        (AccessDecision::Waits, _) => AccessReason::NotApproved,
        (AccessDecision::SignInRequired, None) => AccessReason::SignInRequired,
        (AccessDecision::SignInRequired, Some(user)) if user.disabled => AccessReason::Disabled,
        (AccessDecision::SignInRequired, Some(_)) => AccessReason::SecondFactorMissing,
        (AccessDecision::PassAnonymous, _) if audience.public => AccessReason::Public,
        (AccessDecision::PassAnonymous, _) => AccessReason::PublicNetwork,
        (AccessDecision::Pass, _) if audience.public => AccessReason::Public,
        (AccessDecision::Pass, _) if audience.groups.is_empty() => AccessReason::ApprovedUser,
        (AccessDecision::Pass, _) => AccessReason::Member,
    }
}

/// Lists the steps that explain a decision: the account, the matching rules, and the groups they require.
/// Nothing is decided here; the steps only put `ruling` and `reason` into words.
fn list_steps(
    reason: AccessReason,
    ruling: &Ruling<'_>,
    user: Option<&User>,
    lacks_factor: bool,
) -> Vec<AccessStep> {
    let audience = ruling.audience().to_view();
    if reason == AccessReason::PublicNetwork {
        let summary = format!(
            "it needs no sign-in from {}",
            audience.options.public_networks.join(" or ")
        );
        let step = AccessStep::new(true, summary, "the service learns of no user");
        return vec![describe_match(reason, ruling), step];
    }
    let mut steps = Vec::new();
    if !audience.public {
        steps.push(describe_account(user, lacks_factor));
    }
    steps.push(describe_match(reason, ruling));
    if reason == AccessReason::ClientsOnly {
        steps.push(AccessStep::new(
            false,
            "it is closed to people",
            "the rule has clients_only",
        ));
    }
    if audience.has_no_people() {
        return steps;
    }
    if audience.public {
        steps.push(AccessStep::new(
            true,
            "it is public",
            "nobody needs to sign in",
        ));
    } else if audience.groups.is_empty() {
        steps.push(AccessStep::new(true, "it asks for no group", ""));
    }
    let own = user.map_or(&[][..], |user| &user.groups);
    let detail = match user {
        None => String::new(),
        Some(user) if own.is_empty() => format!("{} is in no group", name_of(user)),
        Some(user) => format!("{} is in {}", name_of(user), own.join(", ")),
    };
    for groups in audience.groups {
        let passed = groups.iter().any(|group| own.contains(group));
        let summary = format!("it asks for {}", groups.join(" or "));
        steps.push(AccessStep {
            groups,
            ..AccessStep::new(passed, summary, &detail)
        });
    }
    steps
}

fn describe_account(user: Option<&User>, lacks_factor: bool) -> AccessStep {
    let Some(user) = user else {
        return AccessStep::new(false, "nobody is signed in", "");
    };
    let name = name_of(user);
    if user.disabled {
        let detail = format!("{name} cannot sign in");
        AccessStep::new(false, "the account is disabled", detail)
    } else if lacks_factor {
        let detail = format!("{name} must add one at the next sign-in");
        AccessStep::new(false, "the account has no second factor", detail)
    } else if !user.approved {
        let detail = format!("an admin must approve {name}");
        AccessStep::new(false, "the account waits for approval", detail)
    } else {
        let detail = format!("{name} is approved, and not disabled");
        AccessStep::new(true, "the account is in order", detail)
    }
}

fn name_of(user: &User) -> String {
    let name = Some(user.profile.full_name()).filter(|name| !name.is_empty());
    name.unwrap_or_else(|| user.email.clone())
}
