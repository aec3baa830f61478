//! Prompt: what a user sees when an agent asks for access, either the question or a refusal.

use sojourn_access::clients::AppAccess;

use super::AgentResource;

/// The question whether an agent may use a service.
#[derive(Debug)]
pub struct AgentPrompt {
    /// What the agent may use: its resource, or the server that this is part of.
    pub resource: AgentResource,
    /// The host of the callback, or its private scheme.
    pub destination: String,
    /// Whether any program on the user's device could receive the code.
    pub is_on_device: bool,
    /// What the agent calls itself; may be empty.
    pub name: String,
    /// Proves that the user saw this question.
    pub token: String,
    /// The request, which comes back with the answer.
    pub fields: Vec<(String, String)>,
    /// A path on this server that begins again.
    pub next: String,
}

/// Why an agent gets no code. The browser stays here.
#[derive(Debug)]
pub enum AgentRefusal {
    /// The request is wrong, as this text tells the agent's developer.
    Request(String),
    /// The callback is not in `agents.callbacks`, which has the `listed` ones.
    Callback {
        callback: String,
        listed: Vec<String>,
    },
    /// The rule for the service at this host has `max_age`, which no agent meets.
    MaxAge { service: String },
    /// The user may not use the service at this host.
    Denied { service: String, access: AppAccess },
}
