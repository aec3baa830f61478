//! Commands: executes the requests of the control socket by calling `identity`, `keyspace` and
//! `raft`.
//!
//! Each area of requests has a file here. `audit` decides for each request whether it is logged.
//! Each command that reads accounts or sessions first refreshes this node, so that it also sees
//! what other nodes did.

mod activity;
mod app;
mod audit;
mod certificate;
pub mod cluster;
mod ldap;
mod node;
mod session;
mod settings;
mod stolen;
mod token;
mod user;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;

use sojourn_base::error::{Error, Result};
use sojourn_certificates::Certificates;
use sojourn_control::{BackupScope, Caller, ControlRequest, ControlResponse, ProgressSender};
use sojourn_http::upstream::UpstreamGroups;
use sojourn_identity::{Event, Identity};
use sojourn_raft::RaftLog;
use sojourn_redis::keyspace::Keyspace;
use sojourn_redis::resp::RedisContext;
use sojourn_store::replicated_log::{BoxFuture, ReplicatedLog as _};
use sojourn_web::DoctorLog;

use super::backups::BackupMaker;
use super::data_dir::TempBackup;
use super::drain::Drain;
use super::settings::restored;
use audit::AuditEntry;

pub struct ControlService {
    pub identity: Arc<Identity>,
    pub certificates: Arc<Certificates>,
    pub log: Arc<RaftLog>,
    pub keyspace: Arc<Keyspace>,
    pub redis: Option<Arc<RedisContext>>,
    pub doctor_log: Arc<DoctorLog>,
    pub upstreams: Arc<UpstreamGroups>,
    pub data: PathBuf,
    pub backup_maker: Arc<BackupMaker>,
    pub drain: Arc<Drain>,
    pub started: Instant,
}

impl ControlService {
    async fn execute(
        &self,
        request: ControlRequest,
        caller: &mut Caller,
    ) -> Result<ControlResponse> {
        match request {
            ControlRequest::Node(request) => node::execute(self, request, caller).await,
            ControlRequest::User(request) => user::execute(&self.identity, request, caller).await,
            ControlRequest::Session(request) => {
                session::execute(&self.identity, request, caller).await
            }
            ControlRequest::App(request) => app::execute(self, request).await,
            ControlRequest::Token(request) => token::execute(&self.identity, request).await,
            ControlRequest::Cluster(request) => {
                cluster::execute(
                    &self.identity,
                    &self.certificates,
                    &self.log,
                    &self.drain,
                    &self.upstreams,
                    request,
                )
                .await
            }
            ControlRequest::Settings(request) => {
                settings::execute(&self.identity, &self.log, &self.data, request).await
            }
            ControlRequest::Activity(request) => activity::execute(&self.identity, request).await,
            ControlRequest::Certificate(request) => {
                certificate::execute(&self.certificates, &self.log, request).await
            }
            ControlRequest::Ldap(request) => ldap::execute(&self.identity, request).await,
            ControlRequest::Group(request) => {
                settings::execute_group(&self.identity, request).await
            }
        }
    }
}

impl sojourn_control::ControlHandler for ControlService {
    fn handle<'a>(
        &'a self,
        request: ControlRequest,
        caller: &'a mut Caller,
    ) -> BoxFuture<'a, Result<ControlResponse>> {
        Box::pin(async move {
            let audit_entry = AuditEntry::for_request(&request, &self.identity).await;
            let response = self.execute(request, caller).await?;
            if let Some(audit_entry) = audit_entry {
                audit_entry
                    .with_response(&response)
                    .log(caller.uid, &self.identity)
                    .await;
            }
            Ok(response)
        })
    }

    /// Writes the backup in a separate task: if the command disconnects, the temporary file is
    /// still deleted.
    fn backup(
        &self,
        scope: BackupScope,
        uid: u32,
        progress: ProgressSender,
    ) -> BoxFuture<'_, Result<tokio::fs::File>> {
        Box::pin(async move {
            progress.report(0, 1);
            if scope == BackupScope::Cluster {
                // this node may lag, and a leader without a majority may not know of its successor
                self.log.refresh().await?;
            }
            let log = self.log.clone();
            let data = self.data.clone();
            let copy = TempBackup::new(&self.data);
            let task = tokio::spawn(async move {
                restored::write_backup(&log, &data, copy.path()).await?;
                tokio::fs::File::open(copy.path())
                    .await
                    .map_err(|e| Error::internal("opening the backup", e))
            });
            let file = task
                .await
                .map_err(|e| Error::internal("writing the backup", e))?;
            if file.is_ok() {
                self.identity.security_log.report(Event::BackupMade { uid });
                if scope == BackupScope::Cluster {
                    self.identity.recorder.flush().await;
                }
            }
            progress.report(1, 1);
            file
        })
    }
}
