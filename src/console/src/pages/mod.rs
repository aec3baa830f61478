//! Pages: what admins see below `/admin`. `overview` is the first. `people` lists accounts, `approve`
//! those that wait, and `bulk` changes several at once. `account` shows one account, `account_form`
//! asks about it, and `actions` changes it. `invitation` and `import` add people. `sessions` lists and
//! revokes the sessions of all apps, in a `session_table` that the tab `app_sessions` has too.
//!
//! `groups`, `apps`, `access` and `settings` change the cluster-wide settings, and `changes` undoes
//! such changes. They are rendered in a `settings_frame`, and build their forms from `value_fields`
//! and `logo`. `entry_notes` says what else decides about an app or a rule. Before a change
//! gives or takes access, or has warnings, `consent` asks. The three
//! modules `*_words` keep the keys of the configuration file off these pages. `system` shows the nodes
//! with their `session_store` and `certificates`, and `directory` the sync with LDAP.
//!
//! They are open to admins who hold the account cookie. Changes also require recent authentication;
//! the server prompts for it. Forms carry an account's id in a field, because an imported id may
//! not fit into a path.

mod access;
mod access_check;
mod account;
mod account_access;
mod account_form;
pub(crate) mod action_names;
pub(crate) mod actions;
mod activity;
mod app;
mod app_entry;
mod app_sessions;
mod app_try;
mod approve;
mod apps;
mod bulk;
mod bulk_result;
mod certificates;
mod change_words;
mod changes;
mod chart;
mod connection_help;
mod consent;
mod directory;
mod entry_notes;
mod event_rows;
mod group_choices;
mod group_members;
mod groups;
mod history;
mod import;
mod import_form;
mod invitation;
mod invited;
mod latest_changes;
pub(crate) mod logo;
mod logo_form;
mod mail_form;
mod mail_settings;
mod open_apps;
mod options_form;
mod overview;
mod people;
mod people_query;
mod people_table;
mod problem_words;
mod provider_form;
mod purpose;
mod section;
mod session_store;
mod session_table;
mod sessions;
mod setting_words;
mod settings;
mod settings_frame;
mod setup;
mod sites;
mod store_overview;
mod system;
mod texts;
mod typed_place;
mod value_fields;
mod who_may_open;

use hyper::Method;
use serde::Serialize;
use sojourn_identity::{AccountView, OneTimeLink};
use sojourn_web::app_try::RESULT_PATH;
use sojourn_web::layout::time_format::DisplayTime;
use sojourn_web::{BodyType, Route, handler, pages};

use crate::admin::FindAdmin as _;
use crate::layout::{self, encode_query};
use access_check::ACCESS_PATH;
use app::APPS_PATH;
use apps::NEW_APP_PATH;
use changes::CHANGES_PATH;
use directory::DIRECTORY_PATH;
use groups::GROUPS_PATH;
use section::SETTINGS_PATH;
use session_table::SESSION_PATH;
use sessions::SESSIONS_PATH;

const ADMIN_PATH: &str = "/admin";
const PEOPLE_PATH: &str = "/admin/people";
const ACCOUNT_PATH: &str = "/admin/users";
const INVITE_PATH: &str = "/admin/invite";
const SYSTEM_PATH: &str = "/admin/system";

/// The routes of the administration pages.
pub(super) fn routes() -> Vec<Route> {
    let upload = Route {
        body_type: BodyType::Upload,
        form_page: Some(SETTINGS_PATH),
        ..Route::page(Method::POST, "/admin/logo", handler!(logo::upload, manage))
    };
    let mut routes = pages! {
        GET "/admin.css" => layout::serve_stylesheet();
        GET ADMIN_PATH => overview::show_overview(read_people);
        POST "/admin/setup/hide" => setup::hide(manage) from ADMIN_PATH;
        GET activity::ACTIVITY_PATH => activity::show_activity(read_people);

        GET SESSIONS_PATH => sessions::show_sessions(read_people);
        POST "/admin/sessions/revoke" => sessions::revoke(help) from SESSIONS_PATH;
        POST "/admin/sessions/revoke-all" => sessions::revoke_all(manage) from SESSIONS_PATH;
        GET SESSION_PATH => sessions::show_session(read_people);
        POST SESSION_PATH => sessions::show_data(manage) from SESSIONS_PATH;

        GET PEOPLE_PATH => people::show_people(read_people);
        POST "/admin/people/ask" => bulk::ask(help) from PEOPLE_PATH;
        POST "/admin/people/change" => bulk::change(help) from PEOPLE_PATH;
        GET approve::APPROVE_PATH => approve::show_waiting(read_people);
        GET import::IMPORT_PATH => import::show_form(manage);
        GET invitation::INVITATIONS_PATH => invitation::show_invitations(read_people);
        GET ACCOUNT_PATH => account::show_account(read_people);
        GET "/admin/users/{action}" => account_form::show_form(help);
        POST "/admin/users/{action}" => actions::submit(help) from ADMIN_PATH;
        GET INVITE_PATH => invitation::show_form(manage);
        POST INVITE_PATH => invitation::invite(manage) from INVITE_PATH;
        POST "/admin/invite/withdraw" => invitation::withdraw(manage) from ADMIN_PATH;
        GET GROUPS_PATH => groups::show_groups(read_all);
        GET "/admin/group" => groups::show_group(read_all);
        POST "/admin/groups/{action}" => groups::submit(manage) from GROUPS_PATH;

        GET APPS_PATH => apps::show_apps(read_all);
        GET NEW_APP_PATH => apps::show_new_app(read_all);
        POST NEW_APP_PATH => apps::add_app(manage) from NEW_APP_PATH;
        GET "/admin/app" => app::show_app(read_all);
        GET "/admin/app/try" => app::try_app(manage);
        GET RESULT_PATH => app_try::receive_result(manage);
        POST "/admin/app/{action}" => app::submit(manage) from APPS_PATH;
        GET ACCESS_PATH => access::show_rules(read_all);
        GET "/admin/access/rule" => access::show_rule(read_all);
        POST "/admin/access/rule" => access::save_rule(manage) from ACCESS_PATH;
        POST "/admin/access/remove" => access::remove_rule(manage) from ACCESS_PATH;
        POST "/admin/access/remedy" => access_check::apply_remedy(manage) from ACCESS_PATH;
        GET SETTINGS_PATH => settings::show_section(read_all);
        GET "/admin/settings/{section}" => settings::show_section(read_all);
        POST "/admin/settings/{section}" => settings::save_section(manage) from SETTINGS_PATH;
        POST "/admin/settings/{section}/remove" => settings::remove_table(manage) from SETTINGS_PATH;
        GET DIRECTORY_PATH => directory::show(read_all);
        POST DIRECTORY_PATH => directory::submit(manage) from DIRECTORY_PATH;
        POST "/admin/directory/sync" => directory::sync(manage) from DIRECTORY_PATH;
        POST "/admin/logo/remove" => logo::remove(manage) from SETTINGS_PATH;
        GET CHANGES_PATH => changes::show_changes(read_all);
        GET "/admin/changes/undo" => changes::ask_before_undo(manage);
        POST "/admin/changes/undo" => changes::undo(manage) from CHANGES_PATH;
        POST "/admin/changes/confirm" => changes::confirm(manage) from CHANGES_PATH;
        GET SYSTEM_PATH => system::show_system(read_all);
        POST "/admin/system/renew" => certificates::renew(manage) from SYSTEM_PATH;
    };
    routes.push(upload);
    routes.push(Route {
        body_type: BodyType::AccountFile,
        form_page: Some(import::IMPORT_PATH),
        ..Route::page(
            Method::POST,
            import::IMPORT_PATH,
            handler!(import::submit, manage),
        )
    });
    routes
}

/// One account.
#[derive(Debug, Clone, Serialize)]
pub struct AccountRow {
    #[serde(flatten)]
    account: AccountView,
    /// The page of the account.
    href: String,
    name: String,
    since: DisplayTime,
    expires: Option<DisplayTime>,
    /// Whether it is the viewer's own account.
    me: bool,
}

/// A one-time link that an admin hands over. It has no `Debug`, because the URL is a secret.
#[derive(Clone, Serialize)]
pub struct LinkBox {
    url: String,
    ends: DisplayTime,
}

impl AccountRow {
    /// The row for the admin with the id `me`.
    pub fn new(account: AccountView, me: &str) -> Self {
        Self {
            href: format!("{ACCOUNT_PATH}?id={}", encode_query(&account.id)),
            name: account.profile.full_name(),
            since: DisplayTime::date_and_time(account.created_at),
            expires: account.expires_at.map(DisplayTime::utc_day),
            me: account.id == me,
            account,
        }
    }
}

impl LinkBox {
    pub fn of(link: OneTimeLink) -> Self {
        Self {
            url: link.url,
            ends: DisplayTime::date_and_time(link.expires_at),
        }
    }
}
