//! Server: the node's side of the control socket.
//!
//! Requests of one connection run one after another. The length of a line, the idle time and the
//! number of connections are bounded. Heartbeats tell a waiting command that the node is still
//! working. When the node stops, running requests finish and idle connections are closed.

use std::io;
use std::path::Path;
use std::pin::pin;
use std::sync::Arc;

use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_base::listen::wait_for_stop;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;
use tokio::time::{interval_at, timeout};
use tracing::{debug, error, warn};

use super::last_release::FormerRequest;
use super::protocol::{ControlFailure, ControlRequest, ControlResponse, NodeRequest, ResponseLine};
use super::socket_path::ControlSocket;
use super::{Caller, ControlHandler, ProgressSender};

/// The listening socket. If it is dropped without [`run`](Self::run), the file remains and the next
/// start replaces it.
pub struct ControlServer {
    listener: UnixListener,
    socket: ControlSocket,
}

impl ControlServer {
    /// Listens in the data directory. Requires a tokio runtime.
    ///
    /// # Errors
    /// The socket cannot be created, for example because another node listens there.
    pub fn open(data: &Path) -> Result<Self> {
        let socket = ControlSocket::locate(data).map_err(|e| listen_error(data, &e))?;
        let listener = socket
            .listen()
            .and_then(UnixListener::from_std)
            .map_err(|e| listen_error(data, &e))?;
        Ok(Self { listener, socket })
    }

    /// Serves connections until `stop` becomes true, lets running requests finish, and removes the
    /// socket.
    pub async fn run(self, handler: Arc<dyn ControlHandler>, stop: watch::Receiver<bool>) {
        let mut connections = JoinSet::new();
        let mut stopped = pin!(wait_for_stop(stop.clone()));
        let free = Arc::new(Semaphore::new(limits::CONTROL_CONNECTIONS_MAX));
        loop {
            let accepted = tokio::select! {
                accepted = self.accept(&free) => accepted,
                Some(_) = connections.join_next() => continue,
                () = &mut stopped => break,
            };
            let Some((stream, permit)) = accepted else {
                continue;
            };
            let handler = Arc::clone(&handler);
            let stop = stop.clone();
            connections.spawn(async move {
                if let Err(e) = serve_connection(stream, &*handler, stop).await {
                    debug!(cause = %e, "a control connection failed");
                }
                drop(permit);
            });
        }
        if let Err(e) = self.socket.remove() {
            warn!(cause = %e, "cannot remove the control socket");
        }
        drop(self.listener);
        let finished = async { while connections.join_next().await.is_some() {} };
        if timeout(limits::DRAIN_TIMEOUT, finished).await.is_err() {
            warn!("a command was still running when the node stopped");
        }
    }

    /// Waits for a free slot, then for the next connection of an authorized user.
    async fn accept(
        &self,
        free: &Arc<Semaphore>,
    ) -> Option<(UnixStream, tokio::sync::OwnedSemaphorePermit)> {
        let permit = Arc::clone(free).acquire_owned().await.ok()?;
        match self.listener.accept().await {
            Ok((stream, _)) if may_command(&stream) => Some((stream, permit)),
            Ok(_) => {
                warn!("refused a connection to the control socket from another user");
                None
            }
            Err(e) => {
                warn!(cause = %e, "cannot accept a connection to the control socket");
                // probably out of file descriptors; without a pause this would be a busy loop
                tokio::time::sleep(std::time::Duration::from_millis(100)).await;
                None
            }
        }
    }
}

fn listen_error(data: &Path, cause: &io::Error) -> Error {
    let hint = match cause.kind() {
        io::ErrorKind::AddrInUse => {
            "stop that node first, or give this one a --data directory of its own"
        }
        _ => "the data directory must exist and belong to the user that runs the node",
    };
    Error::from_io(
        cause,
        format!(
            "cannot listen on {}: {cause}\n  hint: {hint}",
            data.join(super::SOCKET_NAME).display()
        ),
    )
}

/// Accepts only the node's user and root. The socket's mode says the same, but is set a moment
/// after the socket exists.
fn may_command(stream: &UnixStream) -> bool {
    let own_uid = rustix::process::geteuid().as_raw();
    stream
        .peer_cred()
        .is_ok_and(|peer| peer.uid() == own_uid || peer.uid() == 0)
}

async fn serve_connection(
    stream: UnixStream,
    handler: &dyn ControlHandler,
    stop: watch::Receiver<bool>,
) -> io::Result<()> {
    let mut caller = Caller {
        uid: stream.peer_cred()?.uid(),
        ..Caller::default()
    };
    let (read, mut write) = stream.into_split();
    let mut read = BufReader::new(read);
    let mut stopped = pin!(wait_for_stop(stop));
    loop {
        let line = tokio::select! {
            line = timeout(limits::CONTROL_IDLE_TIMEOUT, read_line(&mut read)) => line.unwrap_or(Ok(RequestLine::End)),
            () = &mut stopped => Ok(RequestLine::End),
        };
        match line? {
            RequestLine::End => return Ok(()),
            RequestLine::TooLong => {
                let why = format!(
                    "a request is one line of at most {} bytes",
                    limits::CONTROL_REQUEST_BYTES_MAX
                );
                return write_line(
                    &mut write,
                    &ResponseLine::Failed(ControlFailure::bad_request(why)),
                )
                .await;
            }
            RequestLine::Line(line) => match serde_json::from_slice(&line) {
                Ok(request) => handle_request(&mut write, handler, request, &mut caller).await?,
                Err(e) => handle_other_line(&mut write, handler, &line, &e, &mut caller).await?,
            },
        }
    }
}

enum RequestLine {
    Line(Vec<u8>),
    TooLong,
    End,
}

async fn read_line(read: &mut BufReader<OwnedReadHalf>) -> io::Result<RequestLine> {
    let mut line = Vec::new();
    let most = limits::CONTROL_REQUEST_BYTES_MAX as u64 + 1;
    read.take(most).read_until(b'\n', &mut line).await?;
    Ok(match line.pop() {
        Some(b'\n') => RequestLine::Line(line),
        Some(_) if line.len() as u64 + 1 == most => RequestLine::TooLong,
        _ => RequestLine::End,
    })
}

async fn handle_request(
    write: &mut OwnedWriteHalf,
    handler: &dyn ControlHandler,
    request: ControlRequest,
    caller: &mut Caller,
) -> io::Result<()> {
    let (sender, progress) = ProgressSender::channel();
    let result = match request {
        ControlRequest::Node(NodeRequest::Backup(scope)) => {
            match wait_with_progress(write, handler.backup(scope, caller.uid, sender), progress)
                .await?
            {
                Ok(file) => return send_file(write, file).await,
                Err(e) => Err(e),
            }
        }
        request => wait_with_progress(write, handler.handle(request, caller), progress).await?,
    };
    write_result(write, result).await
}

/// Answers a line that is none of today's requests, for this `reason`.
async fn handle_other_line(
    write: &mut OwnedWriteHalf,
    handler: &dyn ControlHandler,
    line: &[u8],
    reason: &serde_json::Error,
    caller: &mut Caller,
) -> io::Result<()> {
    let Ok(request) = serde_json::from_slice::<FormerRequest>(line) else {
        let failure = ControlFailure::bad_request(format!("invalid request: {reason}"));
        return write_line(write, &ResponseLine::Failed(failure)).await;
    };
    let (_sender, progress) = ProgressSender::channel();
    let work = Box::pin(request.execute(handler, caller));
    let result = wait_with_progress(write, work, progress).await?;
    write_result(write, result).await
}

async fn write_result(
    write: &mut OwnedWriteHalf,
    result: Result<ControlResponse>,
) -> io::Result<()> {
    match result {
        Ok(response) => write_line(write, &ResponseLine::Done(Box::new(response))).await,
        Err(e) => {
            if let Error::DiskFull(detail) | Error::Internal(detail) = &e {
                error!(%detail, "a command failed");
            }
            write_line(write, &ResponseLine::Failed(ControlFailure::from(&e))).await
        }
    }
}

/// Waits for `work` and sends heartbeats and progress. The outer error is that of the connection.
async fn wait_with_progress<T>(
    write: &mut OwnedWriteHalf,
    mut work: sojourn_store::replicated_log::BoxFuture<'_, Result<T>>,
    mut progress: watch::Receiver<(u64, u64)>,
) -> io::Result<Result<T>> {
    let mut heartbeat = interval_at(
        tokio::time::Instant::now() + limits::CONTROL_HEARTBEAT_INTERVAL,
        limits::CONTROL_HEARTBEAT_INTERVAL,
    );
    loop {
        tokio::select! {
            biased;
            result = &mut work => return Ok(result),
            Ok(()) = progress.changed() => {
                let (done, total) = *progress.borrow_and_update();
                write_line(write, &ResponseLine::Progress { done, total }).await?;
            }
            _ = heartbeat.tick() => write_line(write, &ResponseLine::Working).await?,
        }
    }
}

async fn send_file(write: &mut OwnedWriteHalf, file: tokio::fs::File) -> io::Result<()> {
    let bytes = file.metadata().await?.len();
    write_line(write, &ResponseLine::File { bytes }).await?;
    let sent = tokio::io::copy(&mut file.take(bytes), write).await?;
    if sent != bytes {
        error!(
            sent,
            bytes, "the backup file was truncated while it was sent"
        );
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    write_line(write, &ResponseLine::Done(Box::new(ControlResponse::Done))).await
}

async fn write_line(write: &mut OwnedWriteHalf, line: &ResponseLine) -> io::Result<()> {
    let mut bytes = serde_json::to_vec(line)?;
    bytes.push(b'\n');
    write.write_all(&bytes).await
}
