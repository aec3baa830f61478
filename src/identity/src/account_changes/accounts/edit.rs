//! Edit: changes the names, the user name, the attributes, single groups, the language and the
//! expiry date of an account.
//!
//! Operators and admins can change all of these, and support the first and last name. People
//! change their own attributes if the operator
//! has made them editable, and choose a user name only when they sign up: services may store it.

use std::sync::Arc;

use sojourn_base::config::{AttributeConfig, ClaimType, UsernamePolicy};
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_base::text::text;
use sojourn_store::decide::Op;
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{Attributes, ChangeKind, Expiry, NewUser, User, UserChange, UserEdit};

use super::Accounts;
use super::expiry::check_expiry_date;
use super::language_tag::normalize_language;
use crate::actor::Actor;
use crate::audit::security_log::event::{AccountChange, Event};
use crate::permission::Permission;
use crate::users::group_names::normalize_groups;
use crate::users::user_store::changes::check_user_outcome;
use crate::users::username::{normalize_chosen_username, normalize_username, username_taken_error};
use crate::{Visitor, users::person_name};

impl Accounts {
    /// The attributes that the operator has defined, sorted by name.
    pub fn attributes(&self) -> Vec<AttributeConfig> {
        self.config.load().users.attributes.clone()
    }

    /// Whether people choose a user name at sign-up.
    pub fn username_policy(&self) -> UsernamePolicy {
        self.config.load().users.signup_username
    }

    /// Edits the account with this address or user name, for an operator.
    ///
    /// # Errors
    /// `NotFound`, `Invalid`.
    pub async fn edit_account(&self, login: &str, edit: UserEdit) -> Result<Arc<User>> {
        let id = self.users.require_account(login).await?.user.id.clone();
        self.submit_edit(Actor::Operator, &id, edit, AccountChange::Edit)
            .await?;
        self.users.load(id).await
    }

    /// Edits the account with this id, for an admin, for support or for an app.
    ///
    /// # Errors
    /// As for [`crate::Administration::change_account_as_admin`]; `Invalid`.
    pub async fn edit_account_as_admin<'a>(
        &self,
        actor: impl Into<Actor<'a>>,
        id: &str,
        edit: UserEdit,
    ) -> Result<()> {
        let actor = actor.into();
        self.check_may_edit(actor, &edit)?;
        self.submit_edit(actor, id, edit, AccountChange::Edit).await
    }

    /// Checks that the actor may change all fields of this edit.
    pub(crate) fn check_may_edit(&self, actor: Actor<'_>, edit: &UserEdit) -> Result<()> {
        let Some(backend) = actor.backend() else {
            return actor.require(permission_for(edit), self.log.now());
        };
        actor.require(Permission::ManagePlain, self.log.now())?;
        // without `..`, so that a new field needs a decision
        let UserEdit {
            first_name: _,
            last_name: _,
            language: _,
            username,
            expiry,
            attributes,
            add_groups,
            remove_groups,
        } = edit;
        let mut groups = add_groups.iter().chain(remove_groups);
        let why = if username.is_some() || expiry.is_some() {
            "an app cannot set a username or an expiry date".to_owned()
        } else if let Some(name) = attributes.keys().find(|it| !self.is_editable(it)) {
            format!("the settings define no editable attribute \"{name:.64}\"")
        } else if let Some(name) = groups.find(|it| !backend.rights.user_groups.contains(it)) {
            format!("the group \"{name:.64}\" is not in this app's user_groups")
        } else {
            return Ok(());
        };
        Err(Error::Forbidden(why.into()))
    }

    fn is_editable(&self, attribute: &str) -> bool {
        self.find_attribute(attribute).is_some_and(|it| it.editable)
    }

    /// Submits an edit whose actor is known to have the permission. `what` decides its event.
    pub(crate) async fn submit_edit(
        &self,
        actor: Actor<'_>,
        id: &str,
        edit: UserEdit,
        what: AccountChange,
    ) -> Result<()> {
        let kind = kind_of(&edit);
        let assigns_own_groups = actor
            .backend()
            .is_some_and(|backend| changes_only_groups(&edit, &backend.rights.user_groups));
        let change = self.prepare_edit(id, edit).await?;
        let op = Op::ChangeUser { change, end: None };
        if assigns_own_groups {
            // they open nothing but the app itself
            return self
                .admins
                .submit_for_any_account(actor, op, id, what, kind)
                .await;
        }
        self.admins.submit_change(actor, op, id, what, kind).await
    }

    /// Changes attributes of the visitor.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`]; `Forbidden` if one is not editable; `Invalid`.
    pub async fn set_own_attributes(
        &self,
        visitor: &Visitor,
        attributes: Attributes,
    ) -> Result<()> {
        let (user, _) = visitor.require_account_cookie()?;
        if !attributes.keys().all(|name| self.is_editable(name)) {
            return Err(Error::Forbidden(text!("refusal-attribute-fixed")));
        }
        let edit = UserEdit {
            attributes,
            ..UserEdit::default()
        };
        let change = self.prepare_edit(&user.id, edit).await?;
        let event = Event::AccountChanged(Actor::User(user), &user.id, AccountChange::Edit);
        check_user_outcome(
            self.users
                .change_user_if_signed_in(visitor, change, None, event)
                .await?,
        )
    }

    async fn prepare_edit(&self, user: &str, edit: UserEdit) -> Result<UserChange> {
        let edit = self.normalize_edit(edit)?;
        // a form sends the stored date back, which may have passed
        if let Some(Expiry::At(date)) = edit.expiry
            && self.users.load(user.to_owned()).await?.expires_at != Some(date)
        {
            check_expiry_date(&*self.log, date)?;
        }
        self.ldap.check_may_edit(user, &edit).await?;
        self.check_username_is_free(user, &edit).await?;
        Ok(edit_change(user, edit))
    }

    /// Checks all texts of an edit, and gives each its stored spelling.
    pub(crate) fn normalize_edit(&self, edit: UserEdit) -> Result<UserEdit> {
        let name = |field, text: Option<String>| {
            text.map(|text| person_name::normalize(field, &text))
                .transpose()
        };
        let attribute = |(name, text): (String, String)| {
            let text = self.normalize_attribute(&name, &text)?;
            Ok((name, text))
        };
        Ok(UserEdit {
            first_name: name("first_name", edit.first_name)?,
            last_name: name("last_name", edit.last_name)?,
            username: edit
                .username
                .as_deref()
                .map(normalize_username)
                .transpose()?,
            attributes: edit
                .attributes
                .into_iter()
                .map(attribute)
                .collect::<Result<_>>()?,
            add_groups: normalize_groups(edit.add_groups)?,
            remove_groups: normalize_groups(edit.remove_groups)?,
            expiry: edit.expiry,
            language: edit.language.as_ref().map(normalize_language).transpose()?,
        })
    }

    fn find_attribute(&self, name: &str) -> Option<AttributeConfig> {
        let settings = self.config.load();
        let mut attributes = settings.users.attributes.iter();
        attributes.find(|it| it.name == name).cloned()
    }

    fn normalize_attribute(&self, name: &str, text: &str) -> Result<String> {
        let text = text.trim();
        let message = match self.find_attribute(name) {
            // an attribute that has left the settings can still be removed
            _ if text.is_empty() => return Ok(String::new()),
            None => format!("The settings define no attribute \"{name:.64}\".").into(),
            Some(it) if text.chars().count() > limits::ATTRIBUTE_CHARS_MAX => {
                text!(
                    "refusal-attribute-too-long",
                    label = &it.label,
                    count = limits::ATTRIBUTE_CHARS_MAX
                )
            }
            Some(it) if !person_name::is_one_line(text) => {
                text!("refusal-attribute-control", label = &it.label)
            }
            Some(it) if it.claim_type.parse(text).is_none() => match it.claim_type {
                ClaimType::Number => text!("refusal-attribute-number", label = &it.label),
                ClaimType::Boolean => text!("refusal-attribute-boolean", label = &it.label),
                ClaimType::Text | ClaimType::List => {
                    text!("refusal-attribute-list", label = &it.label)
                }
                ClaimType::Json => text!("refusal-attribute-json", label = &it.label),
            },
            Some(_) => return Ok(text.to_owned()),
        };
        Err(Error::Invalid {
            field: "attributes",
            message,
        })
    }

    /// The user name that a person has entered at sign-up, as an edit of the new account. It is
    /// ignored if the form does not ask for it.
    pub(super) fn read_chosen_username(&self, text: &str) -> Result<UserEdit> {
        let username = match (self.username_policy(), text.trim()) {
            (UsernamePolicy::Off, _) | (UsernamePolicy::Optional, "") => None,
            (UsernamePolicy::Required, "") => {
                return Err(Error::Invalid {
                    field: "username",
                    message: text!("refusal-username-missing"),
                });
            }
            (_, text) => Some(normalize_chosen_username(text)?),
        };
        Ok(UserEdit {
            username,
            ..UserEdit::default()
        })
    }

    /// Checks that a user, who need not exist yet, can have the user name of this edit.
    pub(super) async fn check_username_is_free(&self, user: &str, edit: &UserEdit) -> Result<()> {
        let Some(name) = edit.username.clone().filter(|name| !name.is_empty()) else {
            return Ok(());
        };
        let user = user.to_owned();
        let is_free = self
            .users
            .query(move |users| users.is_username_free_for(&name, &user));
        is_free.await?.ok_or_else(username_taken_error)
    }
}

/// Services know people by everything but their first and last name, so support changes only these.
fn permission_for(edit: &UserEdit) -> Permission {
    let rest = UserEdit {
        first_name: None,
        last_name: None,
        ..edit.clone()
    };
    if rest.is_empty() {
        Permission::Help
    } else {
        Permission::Manage
    }
}

/// Whether an edit adds or removes some of these groups, and does nothing else.
fn changes_only_groups(edit: &UserEdit, groups: &[String]) -> bool {
    let mut rest = edit.clone();
    rest.add_groups.retain(|group| !groups.contains(group));
    rest.remove_groups.retain(|group| !groups.contains(group));
    rest.is_empty() && !edit.is_empty()
}

/// How the history names an edit. Groups give access, so they count more than the rest.
fn kind_of(edit: &UserEdit) -> ChangeKind {
    if edit.add_groups.is_empty() && edit.remove_groups.is_empty() {
        ChangeKind::SetDetails
    } else {
        ChangeKind::SetGroups
    }
}

/// The change for a normalised edit.
pub(crate) fn edit_change(user: &str, edit: UserEdit) -> UserChange {
    UserChange::Edit {
        user: user.to_owned(),
        edit: Framed(edit),
        groups_max: limits::GROUPS_MAX as u32,
    }
}

/// The change that adds a user with the fields of a normalised edit.
pub(crate) fn add_change(new: NewUser, edit: &UserEdit) -> UserChange {
    if edit.is_empty() {
        return UserChange::Add(new);
    }
    UserChange::Create {
        password_hash: new.password_hash.clone(),
        user: Framed(edit.apply(new.into())),
    }
}
