//! Redis port checks: the apps that no node accepts or whose URL has stopped working, and the nodes
//! that cannot open their port.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use sojourn_base::config::{AppConfig, Config, RedisConfig};
use sojourn_redis::resp::RedisContext;

use crate::local_apps::StrandedApps;
use crate::status::ClusterFacts;
use crate::status::finding::StatusFinding;
use crate::status::problem::Subject;

/// What a node does with its Redis port.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RedisPort {
    Configured,
    /// `redis.listen` is `auto`.
    Automatic,
    Off,
    /// Another program has its address.
    Taken,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RedisPortNote {
    pub redis_port: RedisPort,
    /// Whether the node has closed the port, because no leader confirms its data.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_cut_off: bool,
    /// While it is closed: the apps that use Redis, and whose `via` is this node.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    stopped_apps: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    stranded: Option<StrandedApps>,
    /// The names with which clients have authenticated since the node started. Release 0.5 sends none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub users: Option<BTreeSet<String>>,
}

impl RedisPortNote {
    pub fn of(
        node: u64,
        config: &Config,
        context: Option<&RedisContext>,
        stranded: Option<StrandedApps>,
    ) -> Self {
        let is_cut_off = context.is_some_and(RedisContext::is_cut_off);
        let is_stopped = |app: &&AppConfig| {
            let site = app.via().and_then(|via| via.node);
            is_cut_off && app.connection.uses_redis() && site == Some(node)
        };
        let stopped = config.apps.iter().filter(is_stopped);
        Self {
            redis_port: RedisPort::of(&config.redis, context),
            is_cut_off,
            stopped_apps: stopped.map(|app| app.name.clone()).collect(),
            stranded,
            users: context.map(RedisContext::list_users),
        }
    }
}

impl RedisPort {
    pub fn of(config: &RedisConfig, context: Option<&RedisContext>) -> Self {
        match context {
            _ if config.listen.is_none() && config.automatic.is_none() => Self::Off,
            None => Self::Off,
            Some(context) if context.is_port_taken() => Self::Taken,
            Some(_) if config.automatic.is_some() => Self::Automatic,
            Some(_) => Self::Configured,
        }
    }

    /// Whether it accepts an app that has a namespace, or else prefixes.
    pub fn accepts(self, has_namespace: bool) -> bool {
        match self {
            Self::Configured => true,
            Self::Automatic => has_namespace,
            Self::Off | Self::Taken => false,
        }
    }
}

pub fn check_taken_ports(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "if that is the connector, set redis.listen = \"\" on this node and restart it; otherwise stop that \
                program, or set redis.listen to another address";
    let notes = facts.redis_port_notes.iter();
    let taken = notes.filter(|(_, note)| note.redis_port == RedisPort::Taken);
    let findings = taken.map(|(id, _)| {
        let message = format!(
            "{} cannot open its Redis port, because another program uses the address",
            facts.call(*id)
        );
        StatusFinding::new(message, hint).about_nodes(&[*id])
    });
    findings.collect()
}

pub fn check_moved_ports(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "give these apps a URL with the new address, or undo the change of redis.listen or redis.tls_cert and \
                restart the node; \"0.0.0.0:3003\" without TLS serves local apps and other machines, and so does \
                `sojourn connect` on each machine";
    let findings = facts.redis_port_notes.iter().filter_map(|(id, note)| {
        let StrandedApps { url, apps } = note.stranded.as_ref()?;
        // a connector prefers the node on its own machine, and has taken over its address
        let node = facts.nodes.iter().find(|node| node.id == *id)?;
        let has_connector = facts
            .connectors
            .iter()
            .any(|connector| connector.node == node.name);
        if note.redis_port == RedisPort::Off && has_connector {
            return None;
        }
        let message = format!(
            "{} no longer serves {url}, and these apps have not connected since: {}",
            facts.call(*id),
            apps.join(", ")
        );
        Some(StatusFinding::new(message, hint).about_nodes(&[*id]))
    });
    findings.collect()
}

/// Only a note, because an app with a prefix can also use its password for the HTTP API, and a connector may be
/// restarting.
pub fn check_closed_ports(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let notes = &facts.redis_port_notes;
    // a silent node may have the port
    if notes.len() < facts.node_count || !facts.connectors.is_empty() {
        return Vec::new();
    }
    let hint = if facts.has_connector_token {
        "start `sojourn connect` beside the app; if it runs, its log says why it reaches no node"
    } else {
        "set redis.listen on the nodes that the app should use, and restart them; or run `sojourn connect` beside the app"
    };
    let mut findings = Vec::new();
    for app in &facts.redis_apps {
        let has_namespace = app.keys.namespace().is_some();
        let is_meant_for_app =
            |port: RedisPort| port.accepts(has_namespace) || port == RedisPort::Taken;
        if !notes
            .iter()
            .any(|(_, note)| is_meant_for_app(note.redis_port))
        {
            let message = format!(
                "the Redis port is off for the app {} on every node, and no connector is connected",
                app.name
            );
            findings.push(StatusFinding::new(message, hint).about(Subject::App(app.name.clone())));
        }
    }
    findings
}

/// One name for all nodes suits apps that connect through DNS, but not those that ask Sentinel.
pub fn check_shared_addresses(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let all = &facts.redis_endpoints;
    let has_sentinel = all
        .iter()
        .any(|(_, endpoints)| endpoints.sentinel.is_some());
    let sharing = all.iter().filter(|(id, own)| {
        let mut others = all.iter().filter(|(other, _)| other != id);
        // at a loopback address, each client finds the node on its own machine
        !own.redis.host.starts_with("127.") && others.any(|(_, other)| other.redis == own.redis)
    });
    let nodes: Vec<u64> = sharing.map(|(id, _)| *id).collect();
    if !has_sentinel || nodes.is_empty() {
        return Vec::new();
    }
    let message = format!(
        "Sentinel cannot name the leader, because {} have the same Redis address",
        facts.call_all(&nodes)
    );
    let hint =
        "remove redis.advertise on these nodes, or give each its own; then restart them one by one";
    vec![StatusFinding::new(message, hint)]
}

/// Continues a message about a node that serves stale data; empty unless that has closed its Redis port.
pub fn describe_closed_port(facts: &ClusterFacts, node: u64) -> String {
    let mut notes = facts.redis_port_notes.iter();
    let Some((_, note)) = notes.find(|(id, note)| *id == node && note.is_cut_off) else {
        return String::new();
    };
    match note.stopped_apps.as_slice() {
        [] => "; its Redis port is closed".to_owned(),
        apps => format!(
            "; its Redis port is closed, which stops {}",
            apps.join(", ")
        ),
    }
}
