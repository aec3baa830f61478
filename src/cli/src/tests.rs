//! Tests that parse and run complete command lines, against a control socket with prepared answers.

use std::sync::Arc;

use clap::Parser;
use parking_lot::Mutex;
use sojourn_base::error::{Error, ObjectKind, Result as NodeResult};
use sojourn_control::protocol::{
    AccountView, AddedUser, ClusterNodeDetails, ClusterReport, FactorType, FactorView,
    FinishedBackup, Health, Invitation, IssuedToken, LiveSession, MailDelivery, NodeResources,
    NodeStatus, OneTimeLink, OneTimeLinkPurpose, OpenInvitation, Password, Profile, Role,
    RotationProgress, UpgradeReport,
};
use sojourn_control::{
    AppRequest, BackupScope, Caller, ClusterRequest, ControlHandler, ControlResponse as Response,
    ControlServer, ProgressSender, SessionRequest, SettingsRequest, TokenRequest, UserRequest,
};
use sojourn_store::replicated_log::BoxFuture;
use tempfile::TempDir;
use tokio::runtime::Runtime;
use tokio::sync::watch;

use super::*;

mod cluster;
mod credentials;
mod users;

/// 2023-11-14 22:13:20Z.
const SAMPLE_TIME_MS: i64 = 1_700_000_000_000;

/// Records each request and returns a prepared answer.
struct StubCommandHandler {
    requests: Mutex<Vec<ControlRequest>>,
    backup: PathBuf,
    ready: bool,
    /// `None` for a node of the first version, which does not know the request.
    upgrade: Mutex<Option<UpgradeReport>>,
}

fn account(email: &str) -> AccountView {
    AccountView {
        username: String::new(),
        attributes: [].into(),
        id: "01890a5d".into(),
        email: email.into(),
        profile: Profile::with_names("Ada", "Lovelace"),
        created_at: SAMPLE_TIME_MS,
        admin: email.starts_with("ada"),
        role: None,
        expires_at: None,
        language: String::new(),
        approved: true,
        verified: true,
        disabled: email.starts_with("off"),
        groups: Vec::new(),
        lacks_factor: email.starts_with("new"),
        directory: None,
        password_scheme: "argon2id".into(),
        factors: None,
        open_apps: Vec::new(),
    }
}

fn factor(kind: FactorType, last_used: Option<i64>) -> FactorView {
    let name = "phone\u{1b}[31m".into();
    FactorView {
        id: String::new(),
        kind,
        name,
        created_at: SAMPLE_TIME_MS,
        last_used,
        confirmed: last_used.is_some(),
        left: 8,
    }
}

fn session(data: Option<serde_json::Value>) -> LiveSession {
    let handle = "-hand".into();
    let address = "192.0.2.7".into();
    let agent = "Firefox\u{1b}[31m".into();
    let begun = SAMPLE_TIME_MS;
    let expires = SAMPLE_TIME_MS + 3_600_000;
    let absolute = SAMPLE_TIME_MS + 86_400_000;
    LiveSession {
        handle,
        email: String::new(),
        begun,
        expires,
        absolute,
        address,
        agent,
        remember: false,
        indented: data.as_ref().map(ToString::to_string),
        data,
        is_current: false,
        ..LiveSession::default()
    }
}

fn link() -> OneTimeLink {
    let url = "http://localhost:3000/link/abc".into();
    OneTimeLink {
        url,
        expires_at: SAMPLE_TIME_MS,
        purpose: OneTimeLinkPurpose::SetPassword,
    }
}

fn invitation(admin: bool) -> OpenInvitation {
    let id = if admin { "i1" } else { "i2" }.into();
    let email = "eve@x.org\u{1b}".into();
    OpenInvitation {
        id,
        email,
        admin,
        invited_by: admin.then(|| "ada@example.com".into()),
        expires_at: SAMPLE_TIME_MS,
        groups: vec!["guests".into()],
        account_expires_at: (!admin).then_some(SAMPLE_TIME_MS),
        language: String::new(),
    }
}

fn peer(id: u64, answers: bool) -> ClusterNodeDetails {
    ClusterNodeDetails {
        id,
        name: if answers { "one".into() } else { String::new() },
        role: if answers { Role::Leader } else { Role::Learner },
        address: format!("10.0.0.{id}:3001"),
        is_this: answers,
        answers,
        applied: answers.then_some(4_711),
        term: answers.then_some(3),
        lag: answers.then_some(0),
        answered_in_ms: answers.then_some(2),
        version: answers.then(|| "0.1.0".into()),
        last_contact_at: None,
        round_trip_ms: None,
        holds_up_rotation: false,
        clock_offset_ms: None,
        differing_settings: Vec::new(),
        resources: NodeResources::default(),
    }
}

impl ControlHandler for StubCommandHandler {
    fn handle<'a>(
        &'a self,
        request: ControlRequest,
        _caller: &'a mut Caller,
    ) -> BoxFuture<'a, NodeResult<ControlResponse>> {
        // several commands send these after their own request
        if ![
            UserRequest::HasAdmin.into(),
            ClusterRequest::StaleNodes.into(),
            AppRequest::PendingSignOuts.into(),
        ]
        .contains(&request)
        {
            self.requests.lock().push(request.clone());
        }
        let answer = match request {
            ControlRequest::Settings(SettingsRequest::Show) => Ok(credentials::no_settings()),
            ControlRequest::Settings(_)
            | ControlRequest::Group(_)
            | ControlRequest::Certificate(_)
            | ControlRequest::Ldap(_)
            | ControlRequest::Activity(_) => {
                unreachable!("tests/it has these")
            }
            ControlRequest::Node(request) => Ok(self.answer_node(request)),
            ControlRequest::User(request) => self.answer_user(request),
            ControlRequest::Session(request) => Ok(answer_session(request)),
            ControlRequest::App(request) => Ok(self.answer_app(request)),
            ControlRequest::Token(request) => Ok(answer_token(request)),
            ControlRequest::Cluster(request) => self.answer_cluster(request),
        };
        Box::pin(async { answer })
    }

    fn backup(
        &self,
        _scope: BackupScope,
        _uid: u32,
        _progress: ProgressSender,
    ) -> BoxFuture<'_, NodeResult<tokio::fs::File>> {
        Box::pin(async {
            tokio::fs::File::open(&self.backup)
                .await
                .map_err(|e| Error::internal("no backup", e))
        })
    }
}

impl StubCommandHandler {
    fn answer_node(&self, request: NodeRequest) -> Response {
        match request {
            NodeRequest::Health => {
                let reason = if self.ready { "" } else { "no leader is known" };
                Response::Health(Health {
                    ready: self.ready,
                    reason: reason.into(),
                })
            }
            NodeRequest::Status => Response::Status(NodeStatus {
                version: "0.1.0".into(),
                node: "1".into(),
                cluster: "c0ffee".into(),
                ready: self.ready,
                users: 2,
                sessions: 1,
                applied: 9,
                uptime_secs: 5,
            }),
            NodeRequest::DoctorSeen { .. } => Response::Sightings(Vec::new()),
            NodeRequest::EarlierImports { .. } => Response::EarlierImports(Default::default()),
            NodeRequest::ImportedKeys { .. } => Response::ImportedKeys(Default::default()),
            NodeRequest::ChangeImportSources { .. } | NodeRequest::ResumeImport(_) => {
                Response::Done
            }
            NodeRequest::MissingElements(_) | NodeRequest::FinishImport(_) => Response::Keys(0),
            NodeRequest::ExportKeys { .. } | NodeRequest::ContinueExport => Response::Done,
            NodeRequest::BeginMove(_) | NodeRequest::MoveKeys(_) | NodeRequest::MoveState(_) => {
                unreachable!("tests/it has these")
            }
            NodeRequest::Backup(_) => Response::Done,
            NodeRequest::BackupRecipients => Response::BackupRecipients(Vec::new()),
            NodeRequest::MakeBackup => Response::BackupMade(FinishedBackup {
                node: "one".into(),
                file: "/backup/a.backup".into(),
                bytes: 1 << 20,
                begun_at: SAMPLE_TIME_MS,
            }),
        }
    }

    fn answer_user(&self, request: UserRequest) -> NodeResult<Response> {
        Ok(match request {
            UserRequest::Add(new) => Response::UserAdded(AddedUser {
                user: account(&new.email),
                link: new.password.is_none().then(link),
            }),
            UserRequest::List { after: None, .. } => Response::Users {
                users: vec![account("ada@example.com")],
                next: Some("ada@example.com".into()),
            },
            UserRequest::List { .. } => Response::Users {
                users: vec![account("off@x.org")],
                next: None,
            },
            UserRequest::Show { email, .. } if email.starts_with("nobody") => {
                return Err(Error::NotFound(ObjectKind::User));
            }
            UserRequest::Show { email, .. } if email.starts_with("new") => {
                Response::User(AccountView {
                    factors: Some(Vec::new()),
                    ..account(&email)
                })
            }
            UserRequest::Show { email, .. } => Response::User(AccountView {
                factors: Some(vec![
                    factor(FactorType::Passkey, Some(SAMPLE_TIME_MS)),
                    factor(FactorType::Totp, None),
                    factor(FactorType::RecoveryCodes, None),
                    factor(FactorType::Provider, Some(SAMPLE_TIME_MS)),
                ]),
                ..account(&email)
            }),
            UserRequest::ResetFactors { email, .. } if email.starts_with("off") => {
                Response::User(AccountView {
                    password_scheme: String::new(),
                    ..account(&email)
                })
            }
            // the node of these tests sends mails if it is ready
            UserRequest::Invite { .. } => Response::Invited(Invitation {
                link: link(),
                mailed: self.ready,
                id: "i1".into(),
                groups: Vec::new(),
                account_expires_at: None,
                language: String::new(),
                drops_admin: false,
            }),
            UserRequest::Invitations { after: None } => Response::Invitations {
                invitations: vec![invitation(true)],
                next: Some("eve@x.org".into()),
            },
            UserRequest::Invitations { .. } => Response::Invitations {
                invitations: vec![invitation(false)],
                next: None,
            },
            UserRequest::MailLink { .. } if self.ready => Response::Mail(MailDelivery::Accepted),
            UserRequest::MailLink { .. } => {
                Response::Mail(MailDelivery::Failed("wrong password".into()))
            }
            UserRequest::Disable { email }
            | UserRequest::Enable { email }
            | UserRequest::ResetFactors { email, .. }
            | UserRequest::Approve { email, .. }
            | UserRequest::Role { email, .. }
            | UserRequest::Admin { email, .. } => Response::User(account(&email)),
            UserRequest::HasAdmin => Response::HasAdmin(true),
            UserRequest::Link { email } if email.starts_with("nobody") => {
                Response::Link(OneTimeLink {
                    purpose: OneTimeLinkPurpose::FirstAdmin,
                    ..link()
                })
            }
            UserRequest::Link { .. } => Response::Link(link()),
            UserRequest::Import(_) | UserRequest::Edit { .. } | UserRequest::Attributes => {
                return Err(Error::Internal(
                    "tests with real nodes cover this request".into(),
                ));
            }
            UserRequest::Groups { email, groups } => Response::User(AccountView {
                groups,
                ..account(&email)
            }),
            UserRequest::Delete { .. }
            | UserRequest::SetPassword { .. }
            | UserRequest::WithdrawInvitation { .. } => Response::Done,
        })
    }

    fn answer_app(&self, request: AppRequest) -> Response {
        match request {
            AppRequest::Issuer => Response::Issuer("https://id.example.com".into()),
            AppRequest::Show { .. } => {
                Response::AppViews(["shop", "wiki"].map(credentials::view).into())
            }
            AppRequest::RotateWebhook { .. }
            | AppRequest::Preflight(_)
            | AppRequest::Upstreams { .. } => {
                unreachable!("tests/it/settings has it")
            }
            AppRequest::Change(change) => credentials::added_app(&change),
            AppRequest::Remove { .. } | AppRequest::SetClosed { .. } => {
                Response::SettingsChanged(credentials::empty_change())
            }
            AppRequest::Rotate { name } if name == "wiki" => {
                credentials::secret_of(credentials::rotating_app())
            }
            AppRequest::Rotate { .. }
            | AppRequest::RotateTo { .. }
            | AppRequest::RotateWithOverlap { .. } => credentials::secret_of(credentials::app()),
            AppRequest::OpenClients if self.ready => Response::OpenClients(Vec::new()),
            AppRequest::OpenClients => Response::OpenClients(vec![credentials::open_client()]),
            AppRequest::PendingSignOuts | AppRequest::SignOutRefused { .. } => {
                Response::SignOuts(Vec::new())
            }
            AppRequest::RedisUse { .. } | AppRequest::CheckRedisPort { .. } => {
                Response::Findings(Vec::new())
            }
            AppRequest::CountKeys { .. } | AppRequest::DeleteKeys { .. } => Response::Keys(0),
            AppRequest::List => {
                Response::Apps(vec![credentials::app(), credentials::rotating_app()])
            }
            AppRequest::RotateEnd { .. } => Response::Done,
        }
    }

    fn answer_cluster(&self, request: ClusterRequest) -> NodeResult<Response> {
        Ok(match request {
            ClusterRequest::Status => Response::Cluster(vec![peer(11, true), peer(12, false)]),
            ClusterRequest::StaleNodes => Response::StaleNodes(Vec::new()),
            ClusterRequest::Report => Response::ClusterReport(ClusterReport::default()),
            ClusterRequest::Token { .. } | ClusterRequest::ConnectorToken { .. } => {
                Response::Token(Password("sojourn-join-abc".into()))
            }
            ClusterRequest::RotateSecret if self.ready => {
                Response::Rotated(RotationProgress::default())
            }
            ClusterRequest::RotateSecret => Response::Rotated(RotationProgress {
                waits_for: vec![(12, "10.0.0.12:3001".into()), (14, String::new())],
                configured_on: vec![11],
            }),
            ClusterRequest::Upgrade { .. } => {
                let report = self.upgrade.lock().clone();
                let unknown = || Error::BadRequest(cluster::UNKNOWN_UPGRADE.into());
                Response::Upgrade(report.ok_or_else(unknown)?)
            }
            ClusterRequest::Remove { id: 13 } => return Err(Error::NotFound(ObjectKind::Node)),
            ClusterRequest::Remove { .. }
            | ClusterRequest::Promote { .. }
            | ClusterRequest::Transfer { .. }
            | ClusterRequest::RemoveStolen { .. }
            | ClusterRequest::RotateSigningKeys
            | ClusterRequest::Activate
            | ClusterRequest::AcknowledgeBackups
            | ClusterRequest::Leave => Response::Done,
        })
    }
}

fn answer_session(request: SessionRequest) -> Response {
    match request {
        SessionRequest::List { .. } | SessionRequest::ListOfApp { .. } => Response::Sessions {
            sessions: vec![session(None)],
            next: None,
        },
        SessionRequest::Show { id } => {
            let session = session(Some(serde_json::json!({"beers": 3})));
            let expires = if id == "remembered" {
                session.absolute
            } else {
                session.expires
            };
            Response::Session(LiveSession { expires, ..session })
        }
        SessionRequest::Revoke { .. } => Response::Ended {
            sessions: 1,
            cached_from_sql: false,
            unreadable: None,
            finds_no_users: false,
        },
        SessionRequest::RevokeUser { .. }
        | SessionRequest::RevokeAppUser { .. }
        | SessionRequest::RevokeApp { .. } => Response::Ended {
            sessions: 4,
            cached_from_sql: false,
            unreadable: None,
            finds_no_users: false,
        },
    }
}

fn answer_token(request: TokenRequest) -> Response {
    match request {
        TokenRequest::Add(_) | TokenRequest::AddKey { .. } | TokenRequest::AddGuestLink { .. } => {
            Response::TokenAdded(IssuedToken {
                token: credentials::token(),
                secret: "sjt_TheToken".into(),
            })
        }
        TokenRequest::List { .. } => Response::Tokens(vec![credentials::token()]),
        TokenRequest::ListAll { .. } => Response::AllTokens {
            tokens: Vec::new(),
            next: None,
        },
        TokenRequest::Remove { .. } => Response::Done,
    }
}

/// A control socket in a temporary data directory, answered by [`StubCommandHandler`].
struct StubCommandNode {
    _runtime: Runtime,
    _stop: watch::Sender<bool>,
    dir: TempDir,
    stub: Arc<StubCommandHandler>,
}

impl StubCommandNode {
    fn start(ready: bool) -> Self {
        let dir = tempfile::tempdir().expect("create a directory");
        let requests = Mutex::default();
        let upgrade = Mutex::default();
        let backup = dir.path().join("made");
        let stub = StubCommandHandler {
            requests,
            backup,
            ready,
            upgrade,
        };
        let runtime = Runtime::new().expect("create a runtime");
        let stub = Arc::new(stub);
        let (stop, stopped) = watch::channel(false);
        let server = runtime
            .block_on(async { ControlServer::open(dir.path()) })
            .unwrap_or_else(|e| panic!("{e}"));
        runtime.spawn(server.run(stub.clone(), stopped));
        Self {
            _runtime: runtime,
            _stop: stop,
            dir,
            stub,
        }
    }

    /// Runs a command and returns its output, followed by the error if it fails.
    fn run(&self, args: &[&str]) -> std::result::Result<String, String> {
        let data = self.dir.path().display().to_string();
        let cli = Cli::try_parse_from(["sojourn", "--data", &data].iter().chain(args))
            .map_err(|e| e.to_string())?;
        let mut out = Vec::new();
        let result = cli.run(&mut out);
        let output = String::from_utf8(out)
            .expect("decode the output")
            .replace(&data, "DATA");
        result
            .map(|()| output.clone())
            .map_err(|e| output + &e.to_string().replace(&data, "DATA"))
    }

    fn run_successfully(&self, args: &[&str]) -> String {
        self.run(args).unwrap_or_else(|e| panic!("{e}"))
    }

    fn last_request(&self) -> ControlRequest {
        self.stub.requests.lock().pop().expect("find a request")
    }
}

#[test]
fn help_of_every_command_has_an_example() {
    fn check(command: &clap::Command) {
        let help = command
            .get_after_help()
            .map(ToString::to_string)
            .unwrap_or_default();
        assert!(
            help.starts_with("Example"),
            "{} has no example",
            command.get_name()
        );
        assert!(help.contains(command.get_name()), "{help}");
        command.get_subcommands().for_each(check);
    }
    Cli::command().debug_assert();
    check(&Cli::command());
}

#[test]
fn invalid_arguments_exit_with_status_2() {
    let invalid = "user,user add,user set-password a@x.org,session revoke,session revoke x --user a@x.org,dance,restore";
    for line in invalid.split(',') {
        let result = Cli::try_parse_from(format!("sojourn {line}").split(' '));
        assert_eq!(
            result.expect_err("parse invalid arguments").exit_code(),
            2,
            "{line}"
        );
    }
}

#[test]
fn flags_of_serve_work_without_the_command() {
    let parse = |args: &[&str]| {
        let flags = ["--listen", "127.0.0.1:0", "--data", "d"];
        Cli::try_parse_from([args, &flags].concat()).expect("parse the arguments")
    };
    let implicit = parse(&["sojourn"]);
    assert!(implicit.command.is_none() && implicit.serve.first_given_flag() == Some("--listen"));
    let explicit = parse(&["sojourn", "serve"]);
    assert!(
        matches!(explicit.command, Some(Command::Serve(ref serve)) if serve.first_given_flag().is_some())
    );
    let config = explicit
        .common
        .load_serve_config(&implicit.serve)
        .expect("load the settings");
    assert_eq!(
        (config.data, config.web.listen.port()),
        (PathBuf::from("d"), 0)
    );
}

#[test]
fn join_token_comes_from_flag_or_file() {
    let parse = |args: &[&str]| Cli::try_parse_from([&["sojourn", "--data", "d"], args].concat());
    let join_options = |args: &[&str]| {
        parse(args)
            .expect("parse the arguments")
            .serve
            .join_options()
    };
    assert!(join_options(&[]).expect("read no token").token.is_none());
    assert!(
        join_options(&["--learner"])
            .expect("read no token")
            .is_learner
    );
    let dir = tempfile::tempdir().expect("create a directory");
    let file = dir.path().join("token").display().to_string();
    for args in [&["--join", "nonsense"][..], &["--join-file", &file]] {
        let error = join_options(args)
            .expect_err("read an invalid token")
            .to_string();
        assert!(error.contains("hint: "), "{error}");
    }
    std::fs::write(&file, "nonsense").expect("write the file");
    let error = join_options(&["--join-file", &file])
        .expect_err("read an invalid token")
        .to_string();
    assert!(error.starts_with("this is not a join token"), "{error}");
    assert!(parse(&["--join", "a", "--join-file", "b"]).is_err());
}

#[test]
fn session_commands_list_show_and_revoke() {
    let node = StubCommandNode::start(true);
    insta::assert_snapshot!(node.run_successfully(&["session", "list", "--user", "ada@example.com"]), @"
    HANDLE  USER       BEGUN                 EXPIRES               ADDRESS    AGENT         APP        FRAMEWORK  SAVED
    -hand   (visitor)  2023-11-14 22:13:20Z  2023-11-14 23:13:20Z  192.0.2.7  Firefox�[31m  (Sojourn)
    ");
    assert_eq!(
        node.last_request(),
        SessionRequest::List {
            user: Some("ada@example.com".into()),
            after: None
        }
        .into()
    );
    insta::assert_snapshot!(node.run_successfully(&["session", "show", "-hand"]), @r#"
    handle    -hand
    user      (visitor)
    app       (Sojourn)
    begun     2023-11-14 22:13:20Z
    expires   2023-11-14 23:13:20Z unless it is used
    ends      2023-11-15 22:13:20Z at the latest
    remember  no
    address   192.0.2.7
    agent     Firefox�[31m
    data      {"beers":3}
    "#);
    assert_eq!(
        node.last_request(),
        SessionRequest::Show { id: "-hand".into() }.into()
    );
    let remembered = node.run_successfully(&["session", "show", "remembered"]);
    assert!(
        remembered.contains("expires   2023-11-15 22:13:20Z\n"),
        "{remembered}"
    );
    let json = node.run_successfully(&["session", "show", "-hand", "--json"]);
    assert!(
        json.contains("\"beers\": 3") && json.contains("\"absolute\": \"2023-11-15T22:13:20Z\""),
        "{json}"
    );
    assert_eq!(
        node.run_successfully(&["session", "revoke", "-hand"]),
        "ended 1 session\n"
    );
    assert_eq!(
        node.last_request(),
        SessionRequest::Revoke { id: "-hand".into() }.into()
    );
    assert_eq!(
        node.run_successfully(&["session", "revoke", "--user", "ada@example.com"])
            .lines()
            .next(),
        Some("ended 4 sessions")
    );
    assert_eq!(
        node.last_request(),
        SessionRequest::RevokeUser {
            email: "ada@example.com".into()
        }
        .into()
    );
}

#[test]
fn healthcheck_fails_until_the_node_is_ready() {
    assert_eq!(
        StubCommandNode::start(true).run_successfully(&["healthcheck"]),
        "ready\n"
    );
    assert_eq!(
        StubCommandNode::start(false).run(&["healthcheck"]),
        Err("not ready: no leader is known".into())
    );
    let json = StubCommandNode::start(true).run_successfully(&["healthcheck", "--json"]);
    assert!(json.contains("\"applied\": 9"), "{json}");
}

#[test]
fn failed_backup_keeps_the_existing_file() {
    let node = StubCommandNode::start(true);
    let target = node.dir.path().join("backup");
    let path = target.display().to_string();
    std::fs::write(&target, "old").expect("write the old file");
    let error = node
        .run(&["backup", &path])
        .expect_err("back up without data");
    assert!(error.starts_with("no backup: "), "{error}");
    assert_eq!(
        std::fs::read_to_string(&target).expect("read the old file"),
        "old"
    );
    std::fs::write(node.dir.path().join("made"), vec![1; 2_048]).expect("write the data");
    assert_eq!(
        node.run_successfully(&["backup", &path]),
        "wrote DATA/backup (2.00 KiB), not encrypted: the node has no backup.recipients\n"
    );
    assert_eq!(
        std::fs::read(&target).expect("read the backup"),
        vec![1; 2_048]
    );
    let error = node
        .run(&["backup", &format!("{path}.age")])
        .expect_err("write a plain file named .age");
    assert!(error.contains("has no backup.recipients"), "{error}");
    let error = node
        .run(&["backup", "/nowhere/backup"])
        .expect_err("write to a missing directory");
    assert!(
        error.starts_with("cannot write /nowhere/backup: "),
        "{error}"
    );
}

#[test]
fn config_and_version_commands_need_no_node() {
    let dir = tempfile::tempdir().expect("create a directory");
    let file = dir.path().join("s.toml");
    let run = |toml: &str, args: &[&str]| {
        std::fs::write(&file, toml).expect("write the settings");
        let path = file.display().to_string();
        let mut out = Vec::new();
        let cli = Cli::try_parse_from(["sojourn", "--config", &path].iter().chain(args))
            .expect("parse the arguments");
        let result = cli.run(&mut out);
        result
            .map(|()| String::from_utf8(out).expect("decode the output"))
            .map_err(|e| e.to_string())
    };
    assert_eq!(
        run("", &["config", "check"]),
        Ok("the settings are valid\n".into())
    );
    let error = run("x = 1", &["config", "check"]).expect_err("check an unknown setting");
    assert!(error.starts_with("unknown setting x (from "), "{error}");
    let toml = run("", &["config", "print", "--data", "here"]).expect("print the settings");
    assert!(toml.contains("\ndata = \"here\"\n"), "{toml}");
    let json = run("data = 'there'", &["config", "print", "--json"]).expect("print the settings");
    assert!(
        json.contains("\"value\": \"there\"") && json.contains("\"source\": "),
        "{json}"
    );
    assert_eq!(
        run("", &["version"]),
        Ok(format!("sojourn {}\n", env!("CARGO_PKG_VERSION")))
    );
}
