//! Requests about this node and all of its data: `healthcheck`, `doctor`, `import` and `export`.

use sojourn_base::error::{Error, Result};
use sojourn_control::protocol::{Health, NodeStatus, ReceivedProbe};
use sojourn_control::{Caller, ControlResponse, NodeRequest};
use sojourn_redis::keyspace::export::KeyExport;
use sojourn_redis::keyspace::import::KeyImporter;

use super::ControlService;

/// Executes a request.
///
/// # Errors
/// Those of `identity` and `keyspace`.
pub async fn execute(
    service: &ControlService,
    request: NodeRequest,
    caller: &mut Caller,
) -> Result<ControlResponse> {
    match request {
        NodeRequest::Health => Ok(ControlResponse::Health(check_health(service).await)),
        NodeRequest::Status => describe(service).await.map(ControlResponse::Status),
        NodeRequest::DoctorSeen { nonce } => {
            Ok(ControlResponse::Sightings(find_probes(service, &nonce)))
        }
        NodeRequest::BeginMove(extent) => importer(service)
            .begin_move(&extent)
            .await
            .map(|()| ControlResponse::Done),
        NodeRequest::MoveKeys(chunk) => importer(service)
            .import(chunk)
            .await
            .map(ControlResponse::Moved),
        NodeRequest::MoveState(extent) => importer(service)
            .describe_move(&extent)
            .await
            .map(ControlResponse::MoveState),
        NodeRequest::EarlierImports { app } => importer(service)
            .describe_earlier(app.as_deref())
            .await
            .map(ControlResponse::EarlierImports),
        NodeRequest::ImportedKeys { app, db, cursor } => importer(service)
            .list_imported(app.as_deref(), db, cursor)
            .await
            .map(ControlResponse::ImportedKeys),
        NodeRequest::ChangeImportSources { app, change } => importer(service)
            .change_sources(app.as_deref(), &change)
            .await
            .map(|()| ControlResponse::Done),
        NodeRequest::MissingElements(queue) => importer(service)
            .count_missing_elements(queue)
            .await
            .map(ControlResponse::Keys),
        NodeRequest::FinishImport(extent) => importer(service)
            .finish(&extent)
            .await
            .map(ControlResponse::Keys),
        NodeRequest::ResumeImport(extent) => importer(service)
            .resume(&extent)
            .await
            .map(|()| ControlResponse::Done),
        NodeRequest::ExportKeys { app } => {
            caller.export = Some(KeyExport::begin(&service.keyspace, &app).await?);
            continue_export(caller)
        }
        NodeRequest::ContinueExport => continue_export(caller),
        NodeRequest::BackupRecipients => Ok(ControlResponse::BackupRecipients(
            service.backup_maker.list_recipients(),
        )),
        NodeRequest::MakeBackup => service
            .backup_maker
            .make_now()
            .await
            .map(ControlResponse::BackupMade),
        NodeRequest::Backup(_) => Err(Error::BadRequest(
            "a backup needs a request of its own".into(),
        )),
    }
}

fn continue_export(caller: &mut Caller) -> Result<ControlResponse> {
    let export = caller.export.as_mut();
    let export = export.ok_or_else(|| Error::BadRequest("no export has begun".into()))?;
    Ok(ControlResponse::Exported(export.next_page()))
}

fn importer(service: &ControlService) -> KeyImporter<'_> {
    KeyImporter {
        keyspace: &service.keyspace,
        session_prefix: service.identity.config.snapshot().sessions.prefix.clone(),
    }
}

async fn check_health(service: &ControlService) -> Health {
    // as `/readyz` does
    match service.identity.replica.check_serving().await {
        Ok(_) => Health {
            ready: true,
            reason: String::new(),
        },
        Err(e) => Health {
            ready: false,
            reason: e.to_string(),
        },
    }
}

async fn describe(service: &ControlService) -> Result<NodeStatus> {
    let ControlService {
        identity,
        log,
        started,
        ..
    } = service;
    Ok(NodeStatus {
        version: env!("CARGO_PKG_VERSION").into(),
        node: log.node_id().to_string(),
        cluster: log.cluster_id(),
        ready: identity.replica.check_serving().await.is_ok(),
        users: identity.administration.count_accounts().await?,
        sessions: identity.census.count().await?.sessions,
        applied: log.applied_index(),
        uptime_secs: started.elapsed().as_secs(),
    })
}

fn find_probes(service: &ControlService, nonce: &str) -> Vec<ReceivedProbe> {
    let probes = service.doctor_log.find_by_nonce(nonce).into_iter();
    probes
        .map(|probe| ReceivedProbe {
            headers: probe.headers,
            address: probe.address,
            refused: probe.is_refused,
        })
        .collect()
}
