//! Consent: before a change lets people in, shuts people out or has warnings, a page shows that, and asks.
//!
//! The answer sends the same form again, with a digest of what was shown. If the change would have
//! other consequences by then, the page asks again. A form with secrets travels encrypted.

use serde::Serialize;
use sojourn_base::config::Target;
use sojourn_base::error::{Error, Result};
use sojourn_identity::settings::{AccessChange, AudienceView, SettingsFinding};
use sojourn_identity::{Actor, Consent, Consequences};
use sojourn_web::server::form::Form;
use sojourn_web::{HttpResponse, Page, WebContext};

use super::setting_words::{app_title, join_words};
use super::typed_place::UnknownHost;
use crate::admin::Admin;

const FIELD: &str = "consent";
const SEALED_FIELD: &str = "sealed";
/// Places that are shown one by one.
const PLACES_SHOWN_MAX: usize = 20;

/// An admin who has sent a form, and what they have accepted with it.
pub(super) struct Asking<'a> {
    admin: &'a Admin<'a>,
    consent: Consent,
    /// The encrypted form, if it may contain secrets.
    sealed: Option<String>,
    unknown_host: Option<UnknownHost>,
}

impl<'a> Asking<'a> {
    /// `new_app` is the name of the app that the form adds.
    pub fn new(admin: &'a Admin<'a>, new_app: Option<&str>) -> Result<Self> {
        let consent = Consent::new(admin.request.parse_form()?.text(FIELD)?, new_app);
        Ok(Self {
            admin,
            consent,
            sealed: None,
            unknown_host: None,
        })
    }

    /// For a form that may contain secrets, which no page may send back. Also returns that form.
    pub fn with_secrets(context: &WebContext, admin: &'a Admin<'a>) -> Result<(Self, Form)> {
        let sealer = &context.identity.sealer;
        let (user, session) = admin.require_signed_in()?;
        let owner = format!(
            "{} {} {}",
            user.id,
            session.meta().started_at,
            admin.request.path
        );
        let outdated =
            || Error::BadRequest("This page is outdated. Fill in the form again.".into());
        let body = match admin.request.parse_form()?.text(SEALED_FIELD)? {
            "" => admin.request.body.to_vec(),
            sealed => sealer.unseal_form(&owner, sealed).ok_or_else(outdated)?,
        };
        let asking = Self {
            sealed: Some(sealer.seal_form(&owner, &body)),
            ..Self::new(admin, None)?
        };
        Ok((asking, Form::parse(&body)?))
    }

    /// Adds the results of trying servers to what the admin must accept.
    pub fn add_findings(&mut self, findings: &[SettingsFinding]) {
        self.consent.tried.extend_from_slice(findings);
    }

    /// Names the pages of the app that the form adds. Nobody is asked about those that no entry covers yet.
    pub fn add_new_pages(&mut self, context: &WebContext, pages: &[Target]) {
        let entries = context.identity.config.entries();
        let uncovered = pages.iter().filter(|page| entries.around(page).is_empty());
        self.consent
            .new_pages
            .extend(uncovered.map(Target::to_string));
    }

    /// Makes the question offer other hosts, if no entry has the host that was typed into this field.
    pub fn question_host(&mut self, context: &WebContext, field: &'static str, typed: &str) {
        self.unknown_host = UnknownHost::find(&context.identity.config.entries(), field, typed);
    }

    pub fn actor(&self) -> Actor<'_> {
        Actor::Admin(&self.admin.visitor, Some(&self.consent))
    }

    /// The page that asks, if the change was held back for that. `back` is where "Cancel" leads.
    pub async fn question(&self, context: &WebContext, back: &str) -> Result<Option<HttpResponse>> {
        let Some(consequences) = self.consent.missing() else {
            return Ok(None);
        };
        let fields = match &self.sealed {
            Some(sealed) => vec![(SEALED_FIELD.to_owned(), sealed.clone())],
            None => self.admin.request.parse_form()?.into_fields(),
        };
        let mut page = ConsentPage::load(context, self.admin, consequences, fields, back).await?;
        page.unknown_host.clone_from(&self.unknown_host);
        self.admin.show(&page).map(Some)
    }
}

#[derive(Debug, Clone, Serialize)]
pub(super) struct ConsentPage {
    /// For an undo: what it takes back, in sentences.
    pub undone: Vec<String>,
    unknown_host: Option<UnknownHost>,
    findings: Vec<SettingsFinding>,
    places: Vec<PlaceRow>,
    /// How many places are not shown.
    more: usize,
    opens: bool,
    closes: bool,
    /// Whether it only replaces groups by others, which have nobody new today.
    is_narrowing: bool,
    /// The directory whose users would be let in.
    directory: Option<String>,
    /// Today's approved people who gain access anywhere, and who lose it.
    gains: u64,
    losses: u64,
    action: String,
    fields: Vec<(String, String)>,
    back: String,
}

#[derive(Debug, Clone, Serialize)]
struct PlaceRow {
    name: String,
    before: String,
    after: String,
    opens: bool,
    becomes_public: bool,
    /// Whether it opens and its options change. The counts of people do not show that.
    changes_options: bool,
    gains: u64,
    losses: u64,
}

impl ConsentPage {
    /// Asks before `fields` are posted to the path of this request.
    pub async fn load(
        context: &WebContext,
        admin: &Admin<'_>,
        consequences: &Consequences,
        mut fields: Vec<(String, String)>,
        back: &str,
    ) -> Result<Self> {
        let config = context.identity.config.snapshot();
        let user_counts = context.identity.settings.count_users_by_groups().await?;
        let changes = &consequences.access;
        let opened: Vec<AccessChange> = changes.iter().filter(|it| it.opens).cloned().collect();
        fields.retain(|(name, _)| name != FIELD);
        fields.push((FIELD.to_owned(), consequences.digest()));
        let row = |change: &AccessChange| PlaceRow {
            name: match (change.app(), change.agent_callback(), change.upstream()) {
                (Some(name), ..) => app_title(&config, name).to_owned(),
                (_, Some(callback), _) => format!("AI agents at {callback}"),
                (.., Some(url)) => format!("The upstream {url}"),
                (None, None, None) => match (change.directory(), change.device_app()) {
                    (Some((_, Some(place))), _) => place.to_owned(),
                    (Some((name, None)), _) => format!("The directory {name}"),
                    (None, Some(name)) => {
                        format!("The device flow of {}", app_title(&config, name))
                    }
                    (None, None) => change.target.clone(),
                },
            },
            before: describe_at(change, &change.before, change.closes),
            after: match change.directory() {
                Some((_, None)) => "Its accounts become local ones without a password".to_owned(),
                _ => describe_at(change, &change.after, change.opens),
            },
            opens: change.opens,
            becomes_public: change.opens && change.after.public,
            changes_options: change.opens
                && (change.before.options != change.after.options || change.device_app().is_some()),
            gains: user_counts.count_gains(std::slice::from_ref(change)),
            losses: user_counts.count_losses(std::slice::from_ref(change)),
        };
        let gains = user_counts.count_gains(changes);
        let replaces_groups = |change: &AccessChange| {
            change.closes && !change.after.public && change.before.options == change.after.options
        };
        Ok(Self {
            undone: Vec::new(),
            unknown_host: None,
            findings: consequences.findings.clone(),
            places: changes.iter().take(PLACES_SHOWN_MAX).map(row).collect(),
            more: changes.len().saturating_sub(PLACES_SHOWN_MAX),
            opens: !opened.is_empty(),
            closes: changes.iter().any(|change| change.closes),
            is_narrowing: gains == 0 && opened.iter().all(replaces_groups),
            directory: opened
                .iter()
                .find_map(|it| Some(it.directory()?.0.to_owned())),
            gains,
            losses: user_counts.count_losses(changes),
            action: admin.request.path.clone(),
            fields,
            back: back.to_owned(),
        })
    }
}

/// `is_on` says whether a device flow is on at that moment.
fn describe_at(change: &AccessChange, audience: &AudienceView, is_on: bool) -> String {
    match change.agent_callback() {
        Some(_) if audience.options.agents => "May ask people for access".to_owned(),
        Some(_) => "Refused".to_owned(),
        None if change.device_app().is_some() && !is_on => "Off".to_owned(),
        None => describe(audience),
    }
}

fn describe(audience: &AudienceView) -> String {
    let lists: Vec<String> = audience
        .groups
        .iter()
        .map(|it| join_words(it, "or"))
        .collect();
    let options = audience.options.suffix();
    if audience.public {
        "Anyone, without a sign-in".to_owned()
    } else if audience.is_nobody() {
        "Nobody".to_owned()
    } else if audience.has_no_people() {
        format!("No person{options}")
    } else if lists.is_empty() {
        format!("Everyone approved{options}")
    } else {
        format!("Members of {}{options}", lists.join(" who are also in "))
    }
}

impl Page for ConsentPage {
    const TEMPLATE: &'static str = "access-consent.html";
}
