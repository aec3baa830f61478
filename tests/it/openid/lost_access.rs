//! Lost access: users whom an OIDC app's rules refuse are signed out there, and nobody else is.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use reqwest::StatusCode;
use reqwest::header::LOCATION;
use serde_json::json;
use sojourn_store::jobs::Job;

use crate::fixtures::devices::AuthenticatorApp;
use crate::fixtures::openid::ADA;
use crate::fixtures::openid::client::TestApp;
use crate::fixtures::openid::office::Office;
use crate::fixtures::openid::server::start_server;
use crate::fixtures::redis::app_sessions::{save, session_of};
use crate::harness::TestBrowser;

const BOB: &str = "bob@example.com";
/// Longer than the idle timeout of sessions, in seconds.
const IDLE_SECS: i64 = 3_662;

/// The page to which a form leads.
async fn submit(admin: &mut TestBrowser, path: &str, fields: &[(&str, &str)]) -> String {
    let response = admin.form(path, fields).await;
    assert_eq!(response.status(), StatusCode::SEE_OTHER);
    let target = response.headers()[LOCATION].to_str();
    admin.page(target.expect("read the header")).await.1
}

#[tokio::test]
async fn leaver_loses_sessions_and_gets_logout_token() {
    let mut office = Office::start().await;
    let logouts = Arc::new(AtomicUsize::new(0));
    let received = logouts.clone();
    let url = start_server(move |_| {
        received.fetch_add(1, Ordering::SeqCst);
        (200, json!({}))
    });
    let command = format!("app set crm --logout-url {}/logout", url.await);
    office.run(&command).await;
    office.add_member(ADA).await;
    office.add_member(BOB).await;
    save(&mut office.store, "sess:by-email", &session_of(ADA)).await;
    save(&mut office.store, "sess:stranger", &session_of("17")).await;
    let mut ada = office.node.visitor();
    let tokens = office.crm.sign_in(&mut ada).await;
    office.settle().await;

    let said = office.run("group leave sales ada@example.com").await;
    assert!(
        said.contains("signing ada@example.com out of crm"),
        "{said}"
    );
    office.settle().await;
    assert!(!office.has_session(ADA).await && !office.has_session("by-email").await);
    assert_eq!(logouts.load(Ordering::SeqCst), 1);
    assert!(office.has_session(BOB).await && office.has_session("stranger").await);
    assert!(ada.is_signed_in().await);
    let events = office.node.done(&["activity", "--app", "crm"]).await;
    assert!(events.contains("revoked"), "{events}");

    office.run("group join sales ada@example.com").await;
    let refreshed = office.crm.refresh(&tokens).await;
    assert_eq!(refreshed.status(), StatusCode::BAD_REQUEST);
}

#[tokio::test]
async fn session_saved_after_the_change_is_revoked() {
    let mut office = Office::start().await;
    office.add_member(ADA).await;
    office.run("group add support").await;
    office.run("app set crm --allow support").await;
    office.settle().await;
    assert!(!office.has_session(ADA).await);
    office.settle().await;
    office.save_session("late", ADA).await;
    office.node.pass(10);
    office.settle().await;
    assert!(!office.has_session("late").await);
}

#[tokio::test]
async fn move_between_groups_signs_nobody_out() {
    let mut office = Office::start().await;
    office.add_member(ADA).await;
    let tokens = office.crm.sign_in(&mut office.node.visitor()).await;
    office.run("group add support").await;
    let said = office.run("app set crm --allow sales,support").await;
    assert!(!said.contains("refuses"), "{said}");
    office.run("group leave sales ada@example.com").await;
    office.node.run_job(Job::LostAccess).await;
    office.node.run_job(Job::LostAccess).await;
    office.run("group join support ada@example.com").await;
    office.settle().await;
    assert!(office.has_session(ADA).await);
    assert_eq!(office.crm.userinfo(&tokens).await.status(), StatusCode::OK);
}

#[tokio::test]
async fn networks_age_and_idle_timeout_sign_nobody_out() {
    let mut office = Office::start().await;
    office.add_member(ADA).await;
    let tokens = office.crm.sign_in(&mut office.node.visitor()).await;
    let command = "app set crm --networks 10.0.0.0/8 --max-age 5m";
    office.run(command).await;
    office.node.pass(301);
    office.settle().await;
    assert_eq!(office.crm.refresh(&tokens).await.status(), StatusCode::OK);
    office.node.pass(2 * IDLE_SECS);
    office.settle().await;
    office.settle().await;
    assert!(office.has_session(ADA).await);
}

#[tokio::test]
async fn required_mfa_spares_only_those_who_met_it() {
    for command in ["app set crm --factor 2", "settings set users.mfa=required"] {
        let mut office = Office::start().await;
        office.add_member(ADA).await;
        office.crm.sign_in(&mut office.node.visitor()).await;
        let (mut bob, tokens) = office.add_member_with_mfa(BOB).await;
        let said = office.run(command).await;
        assert!(said.contains("signing ada@example.com out"), "{said}");
        office.settle().await;
        assert!(!office.has_session(ADA).await);
        assert_eq!(office.crm.userinfo(&tokens).await.status(), StatusCode::OK);

        office.node.pass(2 * IDLE_SECS);
        office.settle().await;
        assert!(!bob.is_signed_in().await);
        office.restart().await;
        office.settle().await;
        assert!(office.has_session("with-mfa").await, "{command}");
    }
}

#[tokio::test]
async fn sign_in_with_mfa_is_remembered_through_an_undo() {
    let mut office = Office::start().await;
    office.run("app set crm --factor 2").await;
    office.add_member_with_mfa(BOB).await;
    // the job never sees the grant
    office.node.pass(2 * IDLE_SECS);
    office.settle().await;
    assert!(office.has_session("with-mfa").await);

    office.run("app set crm --factor 1").await;
    office.settle().await;
    office.run("app set crm --factor 2").await;
    office.settle().await;
    assert!(office.has_session("with-mfa").await);
}

#[tokio::test]
async fn sign_in_with_one_factor_removes_the_mark() {
    let mut office = Office::start().await;
    office.run("app set crm --factor 2").await;
    office.add_member_with_mfa(BOB).await;
    office.run("app set crm --factor 1").await;
    office.run("user reset-factors bob@example.com").await;
    let mut bob = office.node.person_again(BOB).await;
    office.crm.sign_in(&mut bob).await;
    office.save_session("without-mfa", BOB).await;
    office.settle().await;
    assert!(office.has_session("without-mfa").await);

    office.run("app set crm --factor 2").await;
    office.settle().await;
    assert!(!office.has_session("without-mfa").await);
}

#[tokio::test]
async fn new_callback_signs_nobody_out() {
    let mut office = Office::start().await;
    office.add_member(ADA).await;
    office.crm.sign_in(&mut office.node.visitor()).await;
    let command = "app set crm --callback https://crm.example.org/callback";
    let said = office.run(command).await;
    assert!(!said.contains("signing"), "{said}");
    office.settle().await;
    assert!(office.has_session(ADA).await);
}

#[tokio::test]
async fn sign_outs_wait_while_mfa_is_on_trial() {
    let mut office = Office::start().await;
    office.add_member(ADA).await;
    let mut admin = office.add_admin().await;
    AuthenticatorApp::add(&mut admin, office.node.wall_ms()).await;
    let fields = [("users.mfa", "required")];
    submit(&mut admin, "/admin/settings/users", &fields).await;
    office.settle().await;
    assert!(office.has_session(ADA).await);

    office.run("settings confirm").await;
    office.settle().await;
    assert!(!office.has_session(ADA).await);
}

#[tokio::test]
async fn many_sign_outs_wait_for_undo_or_confirmation() {
    let mut office = Office::start().await;
    let team = office.add_team().await;
    office.run("group add sails").await;
    let said = office.run("app set crm --allow sails").await;
    assert!(said.contains("sojourn app sign-out crm"), "{said}");
    office.settle().await;
    let hold = office.find_hold().await.expect("find the problem");
    assert!(team.iter().all(|email| hold.contains(email)), "{hold}");

    office.run("settings undo").await;
    office.settle().await;
    assert_eq!(office.find_hold().await, None);
    let printed = office.node.done(&["app", "sign-out", "crm"]).await;
    assert!(printed.starts_with("nobody"), "{printed}");
    office.node.refused(&["app", "sign-out", "crn"]).await;
    for email in &team {
        assert!(office.has_session(email).await);
    }

    office.add_member(ADA).await;
    save(&mut office.store, "sess:by-email", &session_of(ADA)).await;
    office.add_member(BOB).await;
    office.run("group join sails bob@example.com").await;
    office.run("app set crm --allow sails").await;
    office.run("user disable ada@example.com").await;
    office.settle().await;
    assert!(!office.has_session(ADA).await && !office.has_session("by-email").await);
    assert!(office.has_session(&team[0]).await);

    let printed = office.node.done(&["app", "sign-out", "crm"]).await;
    assert!(printed.starts_with("signed 6 users"), "{printed}");
    for email in &team {
        assert!(!office.has_session(email).await);
    }
    assert!(office.has_session(BOB).await);
    assert_eq!(office.find_hold().await, None);
}

#[tokio::test]
async fn console_names_sign_outs_and_confirms_them() {
    let mut office = Office::start().await;
    let team = office.add_team().await;
    office.add_member(ADA).await;
    let mut admin = office.add_admin().await;
    office.run("group leave sales ada@example.com").await;
    let (_, page) = admin.page("/admin/group?name=sales&did=leave").await;
    assert!(
        page.contains("Signing ada@example.com out of crm"),
        "{page}"
    );

    let command = format!("group leave sales {}", team.join(" "));
    office.run(&command).await;
    let (_, page) = admin.page("/admin/app?name=crm&tab=access").await;
    assert!(page.contains("it now refuses 7 people"), "{page}");
    assert!(page.contains("Sign them out"), "{page}");

    let fields = [("name", "crm")];
    office.run("user role ada@example.com support").await;
    let mut support = office.node.person_again(ADA).await;
    let refusal = support.form("/admin/app/sign-out", &fields).await;
    assert_eq!(refusal.status(), StatusCode::FORBIDDEN);
    assert!(office.has_session(&team[0]).await);

    let page = submit(&mut admin, "/admin/app/sign-out", &fields).await;
    assert!(page.contains("are confirmed") && !page.contains("now refuses"));
    assert!(!office.has_session(&team[0]).await);
}

#[tokio::test]
async fn cautions_name_only_apps_out_of_reach() {
    let mut office = Office::start().await;
    let ledger = TestApp::add(&office.node, "ledger").await;
    office.run("app set ledger --allow sales").await;
    for email in [ADA, BOB] {
        office.add_member(email).await;
        let mut browser = office.node.person_again(email).await;
        office.crm.sign_in(&mut browser).await;
        ledger.sign_in(&mut browser).await;
    }
    let said = office.run("group leave sales ada@example.com").await;
    assert!(said.contains("out of crm"), "{said}");
    assert!(said.contains("may still be signed in to ledger,"), "{said}");
    office.add_member("eve@example.com").await;
    let said = office.run("user reset-factors eve@example.com").await;
    assert!(!said.contains(ADA), "{said}");
    office.settle().await;
    let printed = office.node.done(&["user", "disable", BOB]).await;
    assert!(printed.contains("signed in to ledger\n"), "{printed}");
}
