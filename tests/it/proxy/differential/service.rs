//! Service: follows the plan that a request names, and records what it has received.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::io::AsyncWriteExt as _;

use super::clients::{EXCHANGE_HEADER, Route};
use super::framing::{Content, read_body};
use super::plan::{Behaviour, Plan};
use crate::fixtures::http_wire::{ManualService, Wire};

#[derive(Debug, PartialEq, Eq)]
pub struct Received {
    /// The request line and some header lines, as they were spelled.
    lines: Vec<String>,
    /// `None` after an early answer, or if the body broke off.
    body: Option<Content>,
}

/// The requests by the value of their `EXCHANGE_HEADER`.
type Record = Arc<Mutex<HashMap<String, Vec<Received>>>>;

pub struct PlannedService {
    pub url: String,
    record: Record,
}

impl PlannedService {
    pub async fn start(plans: Arc<[Plan]>) -> Self {
        let listener = ManualService::start().await;
        let record = Record::default();
        let service = Self {
            url: listener.url.clone(),
            record: record.clone(),
        };
        tokio::spawn(async move {
            loop {
                tokio::spawn(serve(
                    listener.accept().await,
                    plans.clone(),
                    record.clone(),
                ));
            }
        });
        service
    }

    pub fn take(&self, plan: &Plan, route: Route) -> Vec<Received> {
        let received = self.record.lock().remove(&route.label(plan));
        received.unwrap_or_default()
    }
}

/// Serves a connection until one side closes it.
async fn serve(mut wire: Wire, plans: Arc<[Plan]>, record: Record) -> Option<()> {
    let mut is_reused = false;
    loop {
        let head = wire.try_head().await?;
        let label = head.values(EXCHANGE_HEADER).concat();
        let (number, _) = label.split_once(' ').expect("split the label");
        let plan = &plans[number.parse::<usize>().expect("parse the number")];
        if plan.behaviour == Behaviour::ClosesIfReused && is_reused {
            return None;
        }
        is_reused = true;
        plan.stall_if(Behaviour::UploadStalls).await;
        let step = plan.upload.as_ref().map_or(1, |upload| upload.read_bytes);
        let is_early = plan.behaviour == Behaviour::AnswersEarly;
        let body = if is_early {
            None
        } else {
            read_body(&mut wire, &head, step).await
        };
        let lines = lines_starting_with(&head.0, &[plan.method, "Host:", "X-Tag:"]);
        let received = Received { lines, body };
        record.lock().entry(label).or_default().push(received);
        respond(&mut wire, plan).await?;
        if is_early {
            // closing with unread bytes would reset the connection, also a direct one
            read_body(&mut wire, &head, step).await?;
        }
    }
}

fn lines_starting_with(head: &str, starts: &[&str]) -> Vec<String> {
    let mut lines = Vec::new();
    for start in starts {
        let found = head.lines().filter(|line| line.starts_with(*start));
        lines.extend(found.map(str::to_owned));
    }
    lines
}

async fn respond(wire: &mut Wire, plan: &Plan) -> Option<()> {
    if plan.behaviour == Behaviour::HangsUp {
        return None;
    }
    let Plan {
        number,
        status,
        download,
        ..
    } = plan;
    let connection = if plan.closes { "close" } else { "keep-alive" };
    let mut head = format!(
        "HTTP/1.1 {status} Planned\r\nConnection: {connection}\r\nLocation: /{number}\r\n\
         Set-Cookie: b={number}\r\nSet-Cookie: a=1; Path=/\r\n"
    );
    if !matches!(status, 204 | 304) {
        head += &download.header_line();
    }
    head += "\r\n";
    wire.0.write_all(head.as_bytes()).await.ok()?;
    if plan.behaviour == Behaviour::BreaksOff {
        download
            .write_first(wire, download.content.0.len() / 2)
            .await?;
        return None;
    }
    if plan.has_download(*status) {
        download.write(wire).await?;
    }
    if plan.closes {
        wire.0.shutdown().await.ok()?;
    }
    Some(())
}
