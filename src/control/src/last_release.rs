//! Last release: translates the requests that only the command line of 0.6.0 sends.
//!
//! During a package upgrade, that command line can meet a new node. The node executes today's request for the
//! same action, and answers as that command line expects. The first commit after a release deletes this file.

use serde::Deserialize;
use serde_json::Value as Json;
use sojourn_base::config::{Member, SettingValues};
use sojourn_base::error::{Error, ObjectKind, Result};

use super::protocol::{
    AppChange, AppDetails, AppRegistration, AppRequest, AppWithSecret, ChangedApp, ControlRequest,
    ControlResponse, Expiry, Password, UserAddRequest, UserImportChunk, UserRequest,
};
use super::{Caller, ControlHandler};

#[derive(Deserialize)]
#[serde(tag = "ask", rename_all = "snake_case")]
pub(super) enum FormerRequest {
    UserAdd(UserAddRequest),
    UserList {
        after: Option<String>,
    },
    #[serde(alias = "user_invite_until", alias = "user_invite_in_language")]
    UserInvite {
        email: String,
        #[serde(default)]
        admin: bool,
        expiry: Option<Expiry>,
        #[serde(default)]
        language: String,
    },
    UserImportRows(UserImportChunk),
    AppChange(AppChange),
    AppAdd(AppRegistration),
    AppAddWithSecret {
        app: AppRegistration,
        secret: Password,
    },
    AppSet {
        name: String,
        change: OauthChange,
    },
    AppSetPrefixes {
        name: String,
        prefixes: Vec<String>,
    },
    AppRemove {
        name: String,
    },
}

/// `None` keeps a value as it is.
#[derive(Deserialize)]
pub(super) struct OauthChange {
    callbacks: Option<Vec<String>>,
    logout_url: Option<String>,
    post_logout_urls: Option<Vec<String>>,
    gets_usernames: Option<bool>,
    always_gets_groups: Option<bool>,
}

impl FormerRequest {
    pub(super) async fn execute(
        self,
        handler: &dyn ControlHandler,
        caller: &mut Caller,
    ) -> Result<ControlResponse> {
        let expects_done = matches!(
            self,
            Self::AppSet { .. } | Self::AppSetPrefixes { .. } | Self::AppRemove { .. }
        );
        let request: ControlRequest = match self {
            Self::AppAdd(app) => return add_app(app, None, handler, caller).await,
            Self::AppAddWithSecret { app, secret } => {
                return add_app(app, Some(secret), handler, caller).await;
            }
            Self::UserAdd(account) => UserRequest::Add(account).into(),
            Self::UserList { after } => UserRequest::list_all(after).into(),
            Self::UserInvite {
                email,
                admin,
                expiry,
                language,
            } => UserRequest::Invite {
                email,
                admin,
                expiry: expiry.unwrap_or(Expiry::Never),
                language,
                groups: Vec::new(),
                is_permanent: false,
            }
            .into(),
            Self::UserImportRows(chunk) => UserRequest::Import(chunk).into(),
            Self::AppChange(change) => AppRequest::Change(change).into(),
            Self::AppSet { name, change } => set_members(name, change.into_members()),
            Self::AppSetPrefixes { name, prefixes } => {
                set_members(name, [(Member::AppPrefixes, Some(prefixes.into()))])
            }
            Self::AppRemove { name } => AppRequest::Remove { name }.into(),
        };
        let response = handler.handle(request, caller).await?;
        Ok(if expects_done {
            ControlResponse::Done
        } else {
            response
        })
    }
}

impl OauthChange {
    fn into_members(self) -> [(Member, Option<Json>); 5] {
        let username = self
            .gets_usernames
            .map(|is_on| if is_on { "username" } else { "email" });
        let groups = self
            .always_gets_groups
            .map(|is_on| if is_on { "always" } else { "asked" });
        [
            (Member::AppCallbacks, self.callbacks.map(Json::from)),
            (Member::AppLogoutUrl, self.logout_url.map(Json::from)),
            (
                Member::AppPostLogoutUrls,
                self.post_logout_urls.map(Json::from),
            ),
            (Member::AppPreferredUsername, username.map(Json::from)),
            (Member::AppGroupsClaim, groups.map(Json::from)),
        ]
    }
}

fn set_members(
    name: String,
    members: impl IntoIterator<Item = (Member, Option<Json>)>,
) -> ControlRequest {
    let mut values = SettingValues::default();
    for (member, value) in members {
        if let Some(value) = value {
            values.insert(member.of(&name), value);
        }
    }
    let change = AppChange {
        name,
        is_new: Some(false),
        values,
        ..AppChange::default()
    };
    AppRequest::Change(change).into()
}

async fn add_app(
    new: AppRegistration,
    secret: Option<Password>,
    handler: &dyn ControlHandler,
    caller: &mut Caller,
) -> Result<ControlResponse> {
    let request = AppRequest::register(new, secret.clone())?;
    let changed: ChangedApp = ask(request, handler, caller).await?;
    let apps: Vec<AppDetails> = ask(AppRequest::List, handler, caller).await?;
    let app = apps.into_iter().find(|app| app.name == changed.app.name);
    let password = changed.secret.map(Password).or(secret);
    Ok(ControlResponse::AppSecret(AppWithSecret {
        app: app.ok_or(Error::NotFound(ObjectKind::App))?,
        password: password.unwrap_or(Password(String::new())),
        issuer: changed.issuer,
        redis_url: None,
    }))
}

async fn ask<Answer: TryFrom<ControlResponse>>(
    request: AppRequest,
    handler: &dyn ControlHandler,
    caller: &mut Caller,
) -> Result<Answer> {
    let response = handler.handle(request.into(), caller).await?;
    Answer::try_from(response)
        .map_err(|_| Error::Internal("unexpected response about an app".into()))
}
