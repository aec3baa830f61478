//! Tests of the lines on the socket: each request and answer.
//!
//! The last release must understand a line here, and write it alike. New members have a default.

use serde_json::json;

use super::super::protocol::*;

fn email() -> String {
    "ada@example.com".into()
}

fn id() -> String {
    "7".into()
}

fn name() -> String {
    "shop".into()
}

fn request(
    request: impl Into<ControlRequest>,
    line: &'static str,
) -> (ControlRequest, &'static str) {
    (request.into(), line)
}

fn requests() -> Vec<(ControlRequest, &'static str)> {
    let import = UserImportChunk {
        options: ImportOptions::default(),
        rows: vec![ImportRow {
            line: 2,
            email: email(),
            ..ImportRow::default()
        }],
    };
    let key = ImportedKey {
        has_changed: false,
        key: Base64Bytes(b"k".to_vec()),
        holds: ImportedValue::Text(Base64Bytes(b"v".to_vec())),
        ttl_ms: None,
        over: OverwriteCondition::Anything,
    };
    vec![
        request(NodeRequest::Health, r#"{"ask":"health"}"#),
        request(NodeRequest::Status, r#"{"ask":"status"}"#),
        request(
            UserRequest::Add(UserAddRequest {
                email: email(),
                profile: Profile::with_names("Ada", "Lovelace"),
                admin: true,
                password: Some(Password("secret".into())),
                ..UserAddRequest::default()
            }),
            r#"{"ask":"user_add_with_groups","email":"ada@example.com","first_name":"Ada","last_name":"Lovelace","admin":true,"password":"secret"}"#,
        ),
        request(
            UserRequest::list_all(Some(email())),
            r#"{"ask":"user_find","filter":{"view":"all","role":null,"groups":[],"no_sign_in_since":null},"after":"ada@example.com"}"#,
        ),
        request(
            UserRequest::Show {
                email: email(),
                with_open_apps: false,
            },
            r#"{"ask":"user_show","email":"ada@example.com"}"#,
        ),
        request(
            UserRequest::Disable { email: email() },
            r#"{"ask":"user_disable","email":"ada@example.com"}"#,
        ),
        request(
            UserRequest::Enable { email: email() },
            r#"{"ask":"user_enable","email":"ada@example.com"}"#,
        ),
        request(
            UserRequest::Delete { email: email() },
            r#"{"ask":"user_delete","email":"ada@example.com"}"#,
        ),
        request(
            UserRequest::SetPassword {
                email: email(),
                password: Password("secret".into()),
            },
            r#"{"ask":"user_set_password","email":"ada@example.com","password":"secret"}"#,
        ),
        request(
            UserRequest::Link { email: email() },
            r#"{"ask":"user_link","email":"ada@example.com"}"#,
        ),
        request(
            UserRequest::Approve {
                email: email(),
                email_verified: true,
            },
            r#"{"ask":"user_approve","email":"ada@example.com","email_verified":true}"#,
        ),
        request(
            UserRequest::Admin {
                email: email(),
                admin: false,
            },
            r#"{"ask":"user_admin","email":"ada@example.com","admin":false}"#,
        ),
        request(UserRequest::HasAdmin, r#"{"ask":"has_admin"}"#),
        request(
            UserRequest::ResetFactors {
                email: email(),
                keeps_tokens: false,
            },
            r#"{"ask":"user_reset_factors","email":"ada@example.com"}"#,
        ),
        request(
            UserRequest::MailLink { email: email() },
            r#"{"ask":"user_mail_link","email":"ada@example.com"}"#,
        ),
        request(
            UserRequest::invite(email(), true),
            r#"{"ask":"user_invite_with_groups","email":"ada@example.com","admin":true,"expiry":"never","language":"","groups":[]}"#,
        ),
        request(
            UserRequest::WithdrawInvitation { email: email() },
            r#"{"ask":"user_withdraw_invitation","email":"ada@example.com"}"#,
        ),
        request(
            UserRequest::Invitations { after: None },
            r#"{"ask":"user_invitations","after":null}"#,
        ),
        request(
            UserRequest::Groups {
                email: email(),
                groups: vec!["staff".into()],
            },
            r#"{"ask":"user_groups","email":"ada@example.com","groups":["staff"]}"#,
        ),
        request(
            UserRequest::Import(import),
            r#"{"ask":"user_import_unverified_rows","options":{"is_dry_run":false,"adds_no_accounts":false,"add_groups":[],"remove_groups":[],"replaces":false,"derives_usernames":false,"verifies_addresses":false,"invite":"nobody","wants_links":false},"rows":[{"line":2,"id":"","email":"ada@example.com","username":"","first_name":"","last_name":"","password":null,"created_at":null,"disabled":null,"verified":null,"groups":null,"attributes":{}}]}"#,
        ),
        request(
            UserRequest::Edit {
                email: email(),
                edit: UserEdit {
                    username: Some("ada".into()),
                    ..UserEdit::default()
                },
            },
            r#"{"ask":"user_edit","email":"ada@example.com","edit":{"first_name":null,"last_name":null,"username":"ada","attributes":{},"add_groups":[],"remove_groups":[],"expiry":null,"language":null}}"#,
        ),
        request(UserRequest::Attributes, r#"{"ask":"user_attributes"}"#),
        request(
            AppRequest::RotateTo {
                name: name(),
                secret: Password("s".into()),
            },
            r#"{"ask":"app_rotate_to","name":"shop","secret":"s"}"#,
        ),
        request(
            SessionRequest::List {
                user: Some(email()),
                after: None,
            },
            r#"{"ask":"session_list","user":"ada@example.com","after":null}"#,
        ),
        request(
            SessionRequest::Show { id: id() },
            r#"{"ask":"session_show","id":"7"}"#,
        ),
        request(
            SessionRequest::Revoke { id: id() },
            r#"{"ask":"session_revoke","id":"7"}"#,
        ),
        request(
            SessionRequest::RevokeUser { email: email() },
            r#"{"ask":"session_revoke_user","email":"ada@example.com"}"#,
        ),
        request(AppRequest::OpenClients, r#"{"ask":"open_clients"}"#),
        request(AppRequest::Issuer, r#"{"ask":"app_issuer"}"#),
        request(AppRequest::List, r#"{"ask":"app_list"}"#),
        request(
            AppRequest::Remove { name: name() },
            r#"{"ask":"app_remove_with_findings","name":"shop"}"#,
        ),
        request(
            AppRequest::SetClosed {
                name: name(),
                is_closed: true,
            },
            r#"{"ask":"app_set_closed","name":"shop","is_closed":true}"#,
        ),
        request(
            AppRequest::Rotate { name: name() },
            r#"{"ask":"app_rotate","name":"shop"}"#,
        ),
        request(
            AppRequest::RotateWithOverlap {
                name: name(),
                secret: None,
            },
            r#"{"ask":"app_rotate_with_overlap","name":"shop","secret":null}"#,
        ),
        request(
            AppRequest::RotateEnd {
                name: name(),
                undo: true,
            },
            r#"{"ask":"app_rotate_end","name":"shop","undo":true}"#,
        ),
        request(
            TokenRequest::Add(TokenAddRequest {
                email: email(),
                name: "ci".into(),
                scopes: vec!["profile".into()],
                lifetime_ms: Some(60_000),
            }),
            r#"{"ask":"token_add","email":"ada@example.com","name":"ci","scopes":["profile"],"lifetime_ms":60000}"#,
        ),
        request(
            TokenRequest::List { email: email() },
            r#"{"ask":"token_list","email":"ada@example.com"}"#,
        ),
        request(
            TokenRequest::Remove { id: id() },
            r#"{"ask":"token_remove","id":"7"}"#,
        ),
        request(
            NodeRequest::MoveKeys(KeyImportChunk {
                app: None,
                db: 0,
                may_sign_in: true,
                keys: vec![key],
            }),
            r#"{"ask":"move_keys","db":0,"may_sign_in":true,"keys":[{"key":"aw==","holds":{"text":"dg=="},"ttl_ms":null,"over":"anything"}]}"#,
        ),
        request(ClusterRequest::Status, r#"{"ask":"cluster_status"}"#),
        request(ClusterRequest::Report, r#"{"ask":"cluster_report"}"#),
        request(
            ClusterRequest::Token {
                uses: 2,
                ttl_ms: 3_600_000,
            },
            r#"{"ask":"cluster_token","uses":2,"ttl_ms":3600000}"#,
        ),
        request(
            ClusterRequest::Promote { id: 2 },
            r#"{"ask":"cluster_promote","id":2}"#,
        ),
        request(
            ClusterRequest::Remove { id: 2 },
            r#"{"ask":"cluster_remove","id":2}"#,
        ),
        request(
            ClusterRequest::Transfer { id: 2 },
            r#"{"ask":"cluster_transfer","id":2}"#,
        ),
        request(ClusterRequest::Leave, r#"{"ask":"cluster_leave"}"#),
        request(
            ClusterRequest::RotateSecret,
            r#"{"ask":"cluster_rotate_secret"}"#,
        ),
        request(
            ClusterRequest::Upgrade { check: true },
            r#"{"ask":"cluster_upgrade","check":true}"#,
        ),
        request(
            NodeRequest::DoctorSeen {
                nonce: "n0nce".into(),
            },
            r#"{"ask":"doctor_seen","nonce":"n0nce"}"#,
        ),
        request(
            NodeRequest::Backup(BackupScope::Cluster),
            r#"{"ask":"backup","Cluster":null}"#,
        ),
        request(
            NodeRequest::Backup(BackupScope::Node),
            r#"{"ask":"backup","Node":null}"#,
        ),
        request(
            ClusterRequest::AcknowledgeBackups,
            r#"{"ask":"cluster_acknowledge_backups"}"#,
        ),
        request(
            TokenRequest::ListAll { after: None },
            r#"{"ask":"token_list_all","after":null}"#,
        ),
        request(
            NodeRequest::BackupRecipients,
            r#"{"ask":"backup_recipients"}"#,
        ),
        request(ClusterRequest::Activate, r#"{"ask":"cluster_activate"}"#),
        request(NodeRequest::MakeBackup, r#"{"ask":"make_backup"}"#),
    ]
}

fn account() -> AccountView {
    AccountView {
        id: id(),
        email: email(),
        profile: Profile::with_names("Ada", "Lovelace"),
        created_at: 1,
        admin: true,
        role: None,
        expires_at: None,
        language: String::new(),
        approved: true,
        verified: false,
        disabled: false,
        groups: vec!["staff".into()],
        username: "ada".into(),
        attributes: Attributes::from([("phone".into(), "12".into())]),
        lacks_factor: true,
        directory: None,
        password_scheme: "argon2id".into(),
        factors: None,
        open_apps: Vec::new(),
    }
}

fn link() -> OneTimeLink {
    OneTimeLink {
        url: "https://a/link/b".into(),
        expires_at: 2,
        purpose: OneTimeLinkPurpose::Invitation,
    }
}

fn session() -> LiveSession {
    LiveSession {
        handle: "h4ndle".into(),
        email: email(),
        begun: 1,
        expires: 2,
        absolute: 3,
        address: "192.0.2.7".into(),
        agent: "Firefox".into(),
        remember: true,
        data: None,
        is_current: false,
        ..LiveSession::default()
    }
}

fn app() -> AppDetails {
    AppDetails {
        name: name(),
        prefix: "shop:".into(),
        prefixes: Vec::new(),
        has_namespace: false,
        may_sign_in: false,
        share: 50,
        used_bytes: 4_711,
        sees_sessions: true,
        created_at: 1,
        oauth: None,
        rotating: false,
        new_secret_used_at: None,
        previous_secret_used_at: None,
    }
}

fn token() -> TokenDetails {
    TokenDetails {
        id: id(),
        name: "ci".into(),
        scopes: vec!["profile".into(), "admin".into()],
        created_at: 1,
        last_used: None,
        expires_at: Some(2),
        only: Vec::new(),
        guest_link: None,
    }
}

fn node() -> ClusterNodeDetails {
    ClusterNodeDetails {
        id: 1,
        name: "one".into(),
        role: Role::Leader,
        address: "10.0.0.1:3001".into(),
        is_this: true,
        answers: true,
        applied: Some(9),
        term: Some(3),
        lag: Some(0),
        answered_in_ms: Some(2),
        version: Some("0.2.0".into()),
        last_contact_at: None,
        round_trip_ms: None,
        holds_up_rotation: false,
        clock_offset_ms: Some(-3),
        differing_settings: vec!["users.mfa".into()],
        resources: NodeResources {
            disk_free: 5,
            certificate: Some(CertificateValidity {
                begins_at: 1,
                expires_at: 2,
            }),
            ..NodeResources::default()
        },
    }
}

fn backup() -> FinishedBackup {
    FinishedBackup {
        node: "two".into(),
        file: "/backup/a.backup".into(),
        bytes: 7,
        begun_at: 1,
    }
}

fn answers() -> Vec<(ControlResponse, &'static str)> {
    let factor = FactorView {
        id: String::new(),
        kind: FactorType::Totp,
        name: "phone".into(),
        created_at: 1,
        last_used: Some(2),
        confirmed: true,
        left: 0,
    };
    let oauth = OauthDetails {
        callbacks: vec!["https://a/b".into()],
        native: true,
        may_read_tokens: true,
        ..OauthDetails::default()
    };
    let finding = ClusterFinding::new("no_answer", "node 2 does not answer", "start it");
    vec![
        (ControlResponse::Done, r#"{"done":"done"}"#),
        (
            ControlResponse::Health(Health {
                ready: false,
                reason: "no leader is known".into(),
            }),
            r#"{"done":{"health":{"ready":false,"reason":"no leader is known"}}}"#,
        ),
        (
            ControlResponse::Status(NodeStatus {
                version: "0.2.0".into(),
                node: "1".into(),
                cluster: "c0ffee".into(),
                ready: true,
                users: 2,
                sessions: 3,
                applied: 9,
                uptime_secs: 5,
            }),
            r#"{"done":{"status":{"version":"0.2.0","node":"1","cluster":"c0ffee","ready":true,"users":2,"sessions":3,"applied":9,"uptime_secs":5}}}"#,
        ),
        (
            ControlResponse::User(AccountView {
                factors: Some(vec![factor]),
                ..account()
            }),
            r#"{"done":{"user":{"id":"7","email":"ada@example.com","username":"ada","first_name":"Ada","last_name":"Lovelace","attributes":{"phone":"12"},"created_at":1,"admin":true,"approved":true,"verified":false,"disabled":false,"groups":["staff"],"lacks_factor":true,"password_scheme":"argon2id","factors":[{"kind":"totp","name":"phone","created_at":1,"last_used":2,"confirmed":true,"left":0}]}}}"#,
        ),
        (
            ControlResponse::UserAdded(AddedUser {
                user: account(),
                link: Some(link()),
            }),
            r#"{"done":{"user_added":{"user":{"id":"7","email":"ada@example.com","username":"ada","first_name":"Ada","last_name":"Lovelace","attributes":{"phone":"12"},"created_at":1,"admin":true,"approved":true,"verified":false,"disabled":false,"groups":["staff"],"lacks_factor":true,"password_scheme":"argon2id"},"link":{"url":"https://a/link/b","expires":2,"purpose":"invitation"}}}}"#,
        ),
        (
            ControlResponse::Users {
                users: vec![account()],
                next: Some(email()),
            },
            r#"{"done":{"users":{"users":[{"id":"7","email":"ada@example.com","username":"ada","first_name":"Ada","last_name":"Lovelace","attributes":{"phone":"12"},"created_at":1,"admin":true,"approved":true,"verified":false,"disabled":false,"groups":["staff"],"lacks_factor":true,"password_scheme":"argon2id"}],"next":"ada@example.com"}}}"#,
        ),
        (
            ControlResponse::Link(link()),
            r#"{"done":{"link":{"url":"https://a/link/b","expires":2,"purpose":"invitation"}}}"#,
        ),
        (
            ControlResponse::Invited(Invitation {
                link: link(),
                mailed: true,
                id: id(),
                groups: Vec::new(),
                account_expires_at: None,
                language: String::new(),
                drops_admin: false,
            }),
            r#"{"done":{"invited":{"link":{"url":"https://a/link/b","expires":2,"purpose":"invitation"},"mailed":true,"id":"7"}}}"#,
        ),
        (
            ControlResponse::Invitations {
                invitations: vec![OpenInvitation {
                    id: id(),
                    email: email(),
                    admin: false,
                    invited_by: None,
                    expires_at: 2,
                    groups: Vec::new(),
                    account_expires_at: None,
                    language: String::new(),
                }],
                next: None,
            },
            r#"{"done":{"invitations":{"invitations":[{"id":"7","email":"ada@example.com","admin":false,"invited_by":null,"expires_at":2,"groups":[],"account_expires_at":null}],"next":null}}}"#,
        ),
        (
            ControlResponse::Mail(MailDelivery::Accepted),
            r#"{"done":{"mail":"accepted"}}"#,
        ),
        (
            ControlResponse::Mail(MailDelivery::Waiting),
            r#"{"done":{"mail":"waiting"}}"#,
        ),
        (
            ControlResponse::Mail(MailDelivery::Failed("no route".into())),
            r#"{"done":{"mail":{"failed":"no route"}}}"#,
        ),
        (
            ControlResponse::Mail(MailDelivery::Refused("no such user".into())),
            r#"{"done":{"mail":{"refused":"no such user"}}}"#,
        ),
        (
            ControlResponse::HasAdmin(true),
            r#"{"done":{"has_admin":true}}"#,
        ),
        (
            ControlResponse::Imported(AccountImportReport {
                open_apps: Vec::new(),
                accounts: Vec::new(),
                refused: vec![RejectedRow {
                    email: String::new(),
                    line: 3,
                    why: "no address".into(),
                }],
            }),
            r#"{"done":{"imported":{"accounts":[],"refused":[{"line":3,"why":"no address"}]}}}"#,
        ),
        (
            ControlResponse::Sessions {
                sessions: vec![session()],
                next: Some("h4ndle".into()),
            },
            r#"{"done":{"sessions":{"sessions":[{"handle":"h4ndle","email":"ada@example.com","user":"","created_by_app":false,"app":"","bytes":0,"begun":1,"expires":2,"absolute":3,"address":"192.0.2.7","agent":"Firefox","remember":true}],"next":"h4ndle"}}}"#,
        ),
        (
            ControlResponse::Session(LiveSession {
                data: Some(json!({"beers": 3})),
                ..session()
            }),
            r#"{"done":{"session":{"handle":"h4ndle","email":"ada@example.com","user":"","created_by_app":false,"app":"","bytes":0,"begun":1,"expires":2,"absolute":3,"address":"192.0.2.7","agent":"Firefox","remember":true,"data":{"beers":3}}}}"#,
        ),
        (
            ControlResponse::AppSecret(AppWithSecret {
                redis_url: None,
                app: AppDetails {
                    oauth: Some(oauth),
                    rotating: true,
                    ..app()
                },
                password: Password("secret".into()),
                issuer: "https://a".into(),
            }),
            r#"{"done":{"app_secret":{"app":{"name":"shop","prefix":"shop:","prefixes":[],"may_sign_in":false,"share":50,"used_bytes":4711,"sees_sessions":true,"created_at":1,"oauth":{"callbacks":["https://a/b"],"logout_url":"","post_logout_urls":[],"public":false,"native":true,"may_read_tokens":true},"rotating":true},"password":"secret","issuer":"https://a"}}}"#,
        ),
        (
            ControlResponse::Apps(vec![app()]),
            r#"{"done":{"apps":[{"name":"shop","prefix":"shop:","prefixes":[],"may_sign_in":false,"share":50,"used_bytes":4711,"sees_sessions":true,"created_at":1,"rotating":false}]}}"#,
        ),
        (
            ControlResponse::Issuer("https://a".into()),
            r#"{"done":{"issuer":"https://a"}}"#,
        ),
        (
            ControlResponse::OpenClients(vec![UnauthenticatedRedisClient {
                node: 1,
                id: 7,
                address: "10.0.0.1:9".into(),
                name: "cart".into(),
                command: "GET".into(),
            }]),
            r#"{"done":{"open_clients":[{"node":1,"id":7,"address":"10.0.0.1:9","name":"cart","command":"GET"}]}}"#,
        ),
        (
            ControlResponse::TokenAdded(IssuedToken {
                token: token(),
                secret: "sjt_secret".into(),
            }),
            r#"{"done":{"token_added":{"token":{"id":"7","name":"ci","scopes":["profile","admin"],"created_at":1,"last_used":null,"expires_at":2},"secret":"sjt_secret"}}}"#,
        ),
        (
            ControlResponse::Tokens(vec![token()]),
            r#"{"done":{"tokens":[{"id":"7","name":"ci","scopes":["profile","admin"],"created_at":1,"last_used":null,"expires_at":2}]}}"#,
        ),
        (
            ControlResponse::Moved(vec![MovedKey {
                result: KeyImportResult::Kept,
                role: KeyRole::Session,
                is_late: false,
            }]),
            r#"{"done":{"moved":[{"result":"kept","role":"session","is_late":false}]}}"#,
        ),
        (
            ControlResponse::Cluster(vec![node()]),
            r#"{"done":{"cluster":[{"id":1,"name":"one","role":"leader","address":"10.0.0.1:3001","is_this":true,"answers":true,"applied":9,"term":3,"lag":0,"answered_in_ms":2,"version":"0.2.0","holds_up_rotation":false,"clock_offset_ms":-3,"differing_settings":["users.mfa"],"resources":{"disk_free":5,"disk_size":0,"memory_used":0,"memory_limit":0,"entries_used":0,"entries_limit":0,"certificate":{"begins_at":1,"expires_at":2},"has_backup_folder":false}}]}}"#,
        ),
        (
            ControlResponse::ClusterReport(ClusterReport {
                well: false,
                name: "one".into(),
                problems: vec![finding],
                notes: Vec::new(),
                nodes: vec![node()],
                connectors: Vec::new(),
                backup: Some(BackupStatus {
                    node: 2,
                    last: Some(backup()),
                    failure: Some(BackupFailure {
                        failed_at: 3,
                        reason: "the disk is full".into(),
                    }),
                    next_at: 2,
                    ..BackupStatus::default()
                }),
            }),
            r#"{"done":{"cluster_report":{"well":false,"name":"one","problems":[{"kind":"no_answer","message":"node 2 does not answer","hint":"start it"}],"notes":[],"nodes":[{"id":1,"name":"one","role":"leader","address":"10.0.0.1:3001","is_this":true,"answers":true,"applied":9,"term":3,"lag":0,"answered_in_ms":2,"version":"0.2.0","holds_up_rotation":false,"clock_offset_ms":-3,"differing_settings":["users.mfa"],"resources":{"disk_free":5,"disk_size":0,"memory_used":0,"memory_limit":0,"entries_used":0,"entries_limit":0,"certificate":{"begins_at":1,"expires_at":2},"has_backup_folder":false}}],"backup":{"node":2,"last":{"node":"two","file":"/backup/a.backup","bytes":7,"begun_at":1},"failure":{"failed_at":3,"reason":"the disk is full"},"next_at":2}}}}"#,
        ),
        (
            ControlResponse::BackupRecipients(vec!["age1".into()]),
            r#"{"done":{"backup_recipients":["age1"]}}"#,
        ),
        (
            ControlResponse::BackupMade(backup()),
            r#"{"done":{"backup_made":{"node":"two","file":"/backup/a.backup","bytes":7,"begun_at":1}}}"#,
        ),
        (
            ControlResponse::Token(Password("join".into())),
            r#"{"done":{"token":"join"}}"#,
        ),
        (
            ControlResponse::Rotated(RotationProgress {
                waits_for: vec![(2, "10.0.0.2:3001".into())],
                configured_on: vec![1],
            }),
            r#"{"done":{"rotated":{"waits_for":[[2,"10.0.0.2:3001"]],"set_on":[1]}}}"#,
        ),
        (
            ControlResponse::Upgrade(UpgradeReport {
                steps: Vec::new(),
                waits_for: Vec::new(),
                is_converting: false,
                status: UpgradeStatus {
                    format: 3,
                    format_version: "0.1.0".into(),
                    newest: 4,
                    blocked_by: vec![UpgradeBlock {
                        id: 2,
                        address: "10.0.0.2:3001".into(),
                        reason: "it does not answer".into(),
                    }],
                },
                access: None,
            }),
            r#"{"done":{"upgrade":{"format":3,"format_version":"0.1.0","newest":4,"blocked_by":[{"id":2,"address":"10.0.0.2:3001","reason":"it does not answer"}]}}}"#,
        ),
        (
            ControlResponse::Sightings(vec![ReceivedProbe {
                headers: vec![("remote-user".into(), "eve".into())],
                address: "192.0.2.7".into(),
                refused: true,
            }]),
            r#"{"done":{"sightings":[{"headers":[["remote-user","eve"]],"address":"192.0.2.7","refused":true}]}}"#,
        ),
        (
            ControlResponse::Ended {
                sessions: 4,
                cached_from_sql: false,
                unreadable: None,
                finds_no_users: false,
            },
            r#"{"done":{"ended":{"sessions":4}}}"#,
        ),
    ]
}

#[test]
fn requests_keep_their_lines() {
    for (request, line) in requests() {
        let written = serde_json::to_string(&request).expect("write the request");
        assert_eq!(written, line);
        let read: ControlRequest = serde_json::from_str(line).expect("read the line");
        assert_eq!(read, request);
    }
}

#[test]
fn answers_keep_their_lines() {
    for (answer, line) in answers() {
        let answer = ResponseLine::Done(Box::new(answer));
        let written = serde_json::to_string(&answer).expect("write the answer");
        assert_eq!(written, line);
        let read: ResponseLine = serde_json::from_str(line).expect("read the line");
        assert_eq!(read, answer);
    }
}

#[test]
fn unknown_members_are_ignored() {
    let line = r#"{"ask":"health","member_of_a_later_version":1}"#;
    let request: ControlRequest = serde_json::from_str(line).expect("read the request");
    assert_eq!(request, NodeRequest::Health.into());
}

/// A command of a later version then asks the operator to restart the node.
#[test]
fn unknown_requests_of_each_area_are_recognized() {
    for name in [
        "explode",
        "user_explode",
        "session_explode",
        "app_explode",
        "token_explode",
        "cluster_explode",
        "certificate_explode",
    ] {
        let line = format!(r#"{{"ask":"{name}","loud":true}}"#);
        let error = serde_json::from_str::<ControlRequest>(&line).expect_err("read the request");
        let failure = ControlFailure::bad_request(format!("invalid request: {error}"));
        assert!(failure.is_unknown_request(), "{failure:?}");
    }
}

#[test]
fn import_keeps_the_shapes_of_the_last_release() {
    for (result, line) in [
        (KeyImportResult::Written, r#"{"written":{"version":0}}"#),
        (KeyImportResult::Same, r#"{"same":{"version":0}}"#),
    ] {
        assert_eq!(json!(result).to_string(), line);
        let read: KeyImportResult = serde_json::from_str(line).expect(line);
        assert_eq!(read, result);
    }
    let condition: OverwriteCondition = serde_json::from_str(r#"{"version":4}"#).expect("read it");
    assert_eq!(condition, OverwriteCondition::Nothing);
}
