//! What admins see: all accounts, single ones, invitations, apps, and a cluster with problems.

use std::pin::Pin;

use sojourn_base::config::Config;
use sojourn_control::protocol::{
    BackupStatus, ClusterFinding, ClusterNodeDetails, ClusterReport, ConnectorDetails,
    FinishedBackup, NodeResources, Role, UpstreamReport,
};
use sojourn_identity::{
    AppRegistration, MailFailure, MailFailureCause, OperatorSignUp, Profile, SignUp,
};
use sojourn_web::test_browser::{ADA, PASSWORD, TestBrowser, context, read_after};

use super::album::{Album, path_of, with_console_of};
use crate::ClusterOverview;

/// A cluster in which one node does not answer.
struct TroubledCluster(String);

impl ClusterOverview for TroubledCluster {
    fn describe(&self) -> Pin<Box<dyn Future<Output = ClusterReport> + Send + '_>> {
        let node = |role, applied: Option<u64>| ClusterNodeDetails {
            id: 1_234_567_890_123_456_789,
            name: self.0.clone(),
            role,
            address: "node.department.example.com:3001".to_owned(),
            is_this: role == Role::Leader,
            answers: applied.is_some(),
            applied,
            lag: applied.map(|applied| 1_234_567 - applied),
            version: applied.map(|_| self.0.clone()),
            term: None,
            answered_in_ms: None,
            last_contact_at: applied.is_none().then_some(1_798_081_202_000),
            round_trip_ms: applied.map(|_| 150),
            holds_up_rotation: false,
            clock_offset_ms: None,
            differing_settings: Vec::new(),
            resources: NodeResources::default(),
        };
        let problem = ClusterFinding::new(
            "settings_differ",
            format!("settings that must be equal differ on {}", self.0),
            "compare `sojourn config print` on these nodes",
        );
        let report = ClusterReport {
            problems: vec![problem.clone(), problem],
            nodes: vec![
                node(Role::Leader, Some(1_234_567)),
                node(Role::Voter, Some(1_234_560)),
                node(Role::Learner, Some(1_230_000)),
                node(Role::Learner, None),
            ],
            connectors: vec![ConnectorDetails {
                id: "5e0c91d2".to_owned(),
                machine: self.0.clone(),
                address: "2001:db8:85a3::8a2e:370:7334".to_owned(),
                version: self.0.clone(),
                node: self.0.clone(),
                has_previous_token: true,
                has_outdated_token: false,
            }],
            backup: Some(BackupStatus {
                last: Some(FinishedBackup {
                    node: self.0.clone(),
                    file: "/var/lib/sojourn-backups/sojourn-5e0c91d2-20261224T030002Z.backup.age"
                        .to_owned(),
                    bytes: 123_456_789,
                    begun_at: 1_798_081_202_000,
                }),
                ..BackupStatus::default()
            }),
            ..ClusterReport::default()
        };
        Box::pin(async { report })
    }

    fn check_upstream<'a>(
        &'a self,
        _: &'a Config,
        _: &'a str,
    ) -> Pin<Box<dyn Future<Output = UpstreamReport> + Send + 'a>> {
        Box::pin(async { UpstreamReport::default() })
    }
}

pub(super) async fn open_all(album: &mut Album, text: &str) {
    let context = with_console_of(TroubledCluster(text.to_owned()), context());
    let identity = &context.identity;
    let mut ada = TestBrowser::of_ada(&context).await;
    ada.post("/account/profile", &[("first_name", text)]).await;
    ada.add_factor(false).await;
    let link = identity.accounts.create_first_admin_link().await;
    let link = link.expect("create a link").expect("there is no admin");
    let mut admin = TestBrowser::new(&context);
    let sign_up = [
        ("email", "root@example.com"),
        ("password", PASSWORD),
        ("first_name", text),
    ];
    admin.post(&path_of(&link.url), &sign_up).await;
    album.keep("admin-first", &admin.get("/admin").await);
    let sign_in_steps = admin.get("/admin?setup=sign-in").await;
    album.keep("admin-first-sign-in", &sign_in_steps);
    let cart = AppRegistration {
        name: "cart".to_owned(),
        prefix: "cart:".to_owned(),
        may_sign_in: false,
        share: 25,
        oauth: None,
    };
    identity.apps.add_app(cart).await.expect("add an app");
    let overview = album.keep("admin-store", &admin.get("/admin?setup=store").await);
    assert!(overview.contains("Redis commands a minute"), "{overview}");

    for name in ["bob", "eve.with.a.rather.long.address"] {
        let form = SignUp {
            email: format!("{name}@department.example.com"),
            password: String::new(),
            profile: Profile::with_names(text, text),
            ..SignUp::default()
        };
        let account = OperatorSignUp {
            form,
            ..OperatorSignUp::default()
        };
        identity
            .administration
            .add_account(account)
            .await
            .expect("add an account");
    }
    let app = AppRegistration {
        name: "blog".to_owned(),
        prefix: "blog:".to_owned(),
        may_sign_in: true,
        share: 25,
        oauth: None,
    };
    identity.apps.add_app(app).await.expect("add an app");

    album.keep("admin-invite", &admin.get("/admin/invite").await);
    let wrong = [("email", text), ("admin", "yes")];
    album.keep(
        "admin-invite-wrong",
        &admin.post("/admin/invite", &wrong).await,
    );
    let guest = [("email", "guest@example.com"), ("admin", "yes")];
    let invited = album.keep(
        "admin-invite-done",
        &admin.post("/admin/invite", &guest).await,
    );
    let path = format!("/verify/{}", read_after(&invited, "/verify/"));
    let mut guest = TestBrowser::new(&context);
    album.keep("new-account-invited", &guest.get(&path).await);

    let account = identity
        .administration
        .find_account(ADA)
        .await
        .expect("find the account");
    let page = format!("/admin/users?id={}", account.id);
    let own = identity
        .administration
        .find_account("root@example.com")
        .await;
    let own = format!("/admin/users?id={}", own.expect("find the account").id);
    album.keep("admin-account-waits", &admin.get(&page).await);
    album.keep("admin-account-own", &admin.get(&own).await);
    for form in [
        "details",
        "email",
        "expiry",
        "role",
        "reset-factors",
        "end-sessions",
        "disable",
        "delete",
    ] {
        let path = format!("/admin/users/{form}?id={}", account.id);
        album.keep(&format!("admin-form-{form}"), &admin.get(&path).await);
    }
    for place in ["people", "approve", "invitations", "import"] {
        album.keep(
            &format!("admin-{place}"),
            &admin.get(&format!("/admin/{place}")).await,
        );
    }
    for action in [
        "approve",
        "decline",
        "disable",
        "end-sessions",
        "invite",
        "join",
        "leave",
    ] {
        let question = admin
            .post("/admin/people/ask", &[("do", action), ("all", "yes")])
            .await;
        album.keep(&format!("admin-question-{action}"), &question);
    }
    let unknown = [("do", "disable"), ("id[]", text)];
    album.keep(
        "admin-refusals",
        &admin.post("/admin/people/change", &unknown).await,
    );
    let id = [("id", &*account.id)];
    let too_long = format!("{text}{}", "x".repeat(300));
    let groups = [("id", &*account.id), ("groups", &*too_long)];
    let email = [("id", &*account.id), ("email", text)];
    for (action, fields) in [
        ("recover", &id[..]),
        ("groups", &groups[..]),
        ("email", &email[..]),
    ] {
        let path = format!("/admin/users/{action}");
        let name = format!("admin-account-{action}");
        album.keep(&name, &admin.post(&path, fields).await);
    }
    for action in ["approve", "make-admin", "disable"] {
        admin.post(&format!("/admin/users/{action}"), &id).await;
        let name = format!("admin-account-{action}");
        album.keep(&name, &admin.get(&page).await);
    }

    identity.enable_mail();
    guest
        .post("/signup", &[("email", "carl@example.com")])
        .await;
    for mail in identity.outbox.due_mails().await {
        let failure = MailFailure {
            reason: text.to_owned(),
            cause: MailFailureCause::UnknownRecipient,
        };
        let reported = identity.outbox.report_mail(&mail.id, Err(failure)).await;
        reported.expect("report the failure");
    }
    let invite = [("do", "invite"), ("all", "yes")];
    album.keep(
        "admin-question-invite-by-mail",
        &admin.post("/admin/people/ask", &invite).await,
    );
    album.keep(
        "admin-cannot-sign-in",
        &admin.get("/admin/people?view=cannot-sign-in").await,
    );
    album.keep("admin", &admin.get("/admin?did=approve").await);
    album.keep("admin-sites", &admin.get("/admin/system").await);
    album.keep("admin-activity", &admin.get("/admin/activity").await);
    album.keep(
        "admin-found",
        &admin.get("/admin/people?q=department").await,
    );
    album.keep(
        "admin-none-found",
        &admin.get("/admin/people?q=nobody").await,
    );
}
