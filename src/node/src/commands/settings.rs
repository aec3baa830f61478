//! Executes `sojourn settings` and `sojourn group` by calling `identity`.

use std::path::Path;

use sojourn_base::config::SettingValues;
use sojourn_base::error::Result;
use sojourn_control::protocol::ClusterFinding;
use sojourn_control::{ControlResponse, GroupRequest, SettingsRequest};
use sojourn_identity::settings::{SettingsChange, SettingsUndo};
use sojourn_identity::{Actor, Identity};
use sojourn_raft::RaftLog;

use crate::settings::{apply_conflicts, apply_file};
use crate::status;

/// Members of a group in one response.
const PAGE_MEMBERS: u32 = 500;

/// Executes a request.
///
/// # Errors
/// Those of `identity`.
pub async fn execute(
    identity: &Identity,
    log: &RaftLog,
    data: &Path,
    request: SettingsRequest,
) -> Result<ControlResponse> {
    let actor = Actor::Operator;
    Ok(match request {
        SettingsRequest::Show => {
            ControlResponse::Settings(identity.settings.show_settings().await?)
        }
        SettingsRequest::Change(edit) => {
            let is_dry_run = edit.is_dry_run;
            let mut change = identity.settings.change_settings(actor, edit).await?;
            if !is_dry_run {
                try_servers(identity, log, &mut change).await;
            }
            ControlResponse::SettingsChanged(change)
        }
        SettingsRequest::Apply(file) => {
            let mut change = apply_file(identity, data, &file).await?;
            if !file.is_dry_run {
                try_servers(identity, log, &mut change).await;
            }
            ControlResponse::SettingsChanged(change)
        }
        SettingsRequest::ApplyConflicts { is_dry_run } => {
            let mut change = apply_conflicts(identity, data, is_dry_run).await?;
            if !is_dry_run {
                try_servers(identity, log, &mut change).await;
            }
            ControlResponse::SettingsChanged(change)
        }
        SettingsRequest::Check(question) => {
            ControlResponse::AccessCheck(identity.settings.check_access(&question).await?)
        }
        SettingsRequest::Keep => {
            identity.settings.keep_settings().await?;
            ControlResponse::Done
        }
        SettingsRequest::Release { entries } => {
            identity.settings.release_entries(&entries).await?;
            ControlResponse::Done
        }
        SettingsRequest::History => {
            ControlResponse::SettingsChanges(identity.settings.list_settings_changes().await?)
        }
        SettingsRequest::Undo {
            revision,
            accepts_gains,
        } => {
            let undo = SettingsUndo {
                revision,
                accepts_gains,
            };
            let mut change = identity.settings.undo_settings(actor, undo).await?;
            try_servers(identity, log, &mut change).await;
            ControlResponse::SettingsChanged(change)
        }
        SettingsRequest::Confirm => {
            identity.settings.confirm_settings(actor).await?;
            ControlResponse::Done
        }
    })
}

/// Tries the new upstreams and identity providers of a saved change, and adds the findings.
pub async fn try_servers(identity: &Identity, log: &RaftLog, change: &mut SettingsChange) {
    let config = identity.config.snapshot();
    for app in change.apps_with_new_upstream() {
        let report = status::report_upstreams(log, &config, &app, 0).await;
        change.add_findings(
            report
                .findings
                .into_iter()
                .map(ClusterFinding::into_upstream_finding),
        );
    }
    let tried = identity
        .settings
        .try_providers(change, SettingValues::default())
        .await;
    change.add_findings(tried);
}

/// Executes a request about groups.
///
/// # Errors
/// Those of `identity`.
pub async fn execute_group(identity: &Identity, request: GroupRequest) -> Result<ControlResponse> {
    Ok(match request {
        GroupRequest::List => ControlResponse::Groups(identity.settings.show_groups().await?),
        GroupRequest::Show { name } => {
            ControlResponse::Group(identity.settings.show_group(&name).await?)
        }
        GroupRequest::Members { name, after } => {
            identity.replica.catch_up().await?;
            let after = after.unwrap_or_default();
            let page = identity
                .settings
                .list_members(&name, &after, PAGE_MEMBERS)
                .await?;
            ControlResponse::Users {
                users: page.users,
                next: page.next_after,
            }
        }
        GroupRequest::Change { name, change } => {
            let change = identity
                .settings
                .change_group(Actor::Operator, &name, change)
                .await?;
            ControlResponse::SettingsChanged(change)
        }
    })
}
