//! Request: what the cluster stores from the moment a device asks until it gets its tokens.
//!
//! It is an entry among the grants, under its user code. It expires by itself.

use std::net::IpAddr;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::limits::openid::{
    DEVICE_CODE_LIFETIME, DEVICE_REQUESTS_MAX, DEVICE_REQUESTS_PER_ADDRESS_MAX,
    DEVICE_REQUESTS_PER_APP_MAX,
};
use sojourn_base::listen::connection_limit::site_network;
use sojourn_store::decide::Op;
use sojourn_store::state::codec::{self, Framed};
use sojourn_store::state::{Entry, Key, State};

use super::codes::UserCode;
use crate::oidc::OauthScopes;
use crate::oidc::client::OauthApp;
use crate::oidc::wanted_authentication::WantedAuthentication;

/// The beginning of the ids, before the user code. Grants of apps have no space.
const ID_START: &str = "device ";
/// The first byte of each value. No frame begins like this, so it is never read as an app's grant.
const VALUE_START: u8 = b'd';

const LIFETIME_MS: i64 = DEVICE_CODE_LIFETIME.as_millis() as i64;

/// It is stored as a frame: add new fields at the end.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct DeviceRequest {
    /// SHA-256 of the device code.
    pub digest: [u8; 32],
    pub app: String,
    pub app_created_at: Millis,
    pub scopes: OauthScopes,
    pub address: IpAddr,
    /// `None` if only the address of a proxy is known.
    pub address_for_rules: Option<IpAddr>,
    pub answer: Option<Framed<DeviceAnswer>>,
    pub nonce: String,
    pub wanted: Framed<WantedAuthentication>,
    /// The host that the device wants to call.
    pub host: Option<String>,
}

/// It is stored as a frame: add new fields at the end.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct DeviceAnswer {
    pub is_allowed: bool,
    pub user: String,
    pub session: Key,
    /// The session may live on under a later epoch, but a new password revokes the answer.
    pub epoch: u64,
}

/// A request as it was read.
pub(super) struct StoredRequest {
    id: String,
    /// The entry's value, which must be unchanged when the request is replaced.
    value: Bytes,
    pub deadline: Millis,
    pub request: DeviceRequest,
}

impl DeviceRequest {
    /// Whether this is the app that asked, and it may still use the device flow.
    pub fn is_of_app(&self, app: &OauthApp) -> bool {
        self.app == app.name && self.app_created_at == app.created_at && app.client.allows_device
    }

    /// The `Op` that stores it. `Gone` if the user code is taken.
    pub fn creation_op(&self, code: &UserCode) -> Op {
        Op::PutGrant {
            id: id_of(code),
            expected: None,
            value: Some(self.encode()),
            ttl_ms: LIFETIME_MS,
        }
    }

    /// The milliseconds until there is room for it; `None` if there is room now.
    pub fn find_wait(&self, state: &State, now: Millis) -> Option<i64> {
        let entries = state.generation().entries.grants_with_prefix(ID_START);
        let live = entries.into_iter().filter(|(_, entry)| entry.is_live(now));
        let open: Vec<(Self, Millis)> = live
            .filter_map(|(_, entry)| Some((Self::decode(&entry)?, entry.deadline())))
            .collect();
        let wait_among = |max: usize, is_counted: &dyn Fn(&Self) -> bool| {
            let counted = open.iter().filter(|(other, _)| is_counted(other));
            let waits: Vec<i64> = counted.map(|(_, deadline)| deadline - now).collect();
            waits.iter().min().copied().filter(|_| waits.len() >= max)
        };
        let network = site_network(self.address);
        let waits = [
            wait_among(DEVICE_REQUESTS_PER_ADDRESS_MAX, &|it| {
                site_network(it.address) == network
            }),
            wait_among(DEVICE_REQUESTS_PER_APP_MAX, &|it| it.app == self.app),
            wait_among(DEVICE_REQUESTS_MAX, &|_| true),
        ];
        waits.into_iter().flatten().max()
    }

    fn encode(&self) -> Bytes {
        [&[VALUE_START], codec::encode(self).as_slice()]
            .concat()
            .into()
    }

    fn decode(entry: &Entry) -> Option<Self> {
        codec::decode(entry.value().strip_prefix(&[VALUE_START])?).ok()
    }
}

impl StoredRequest {
    /// The request with this code in the state of this node.
    pub fn find(state: &State, code: &UserCode, now: Millis) -> Option<Self> {
        let id = id_of(code);
        let entry = state.live_entry(&Key::grant(&id), now)?;
        Some(Self {
            id,
            value: Bytes::copy_from_slice(entry.value()),
            deadline: entry.deadline(),
            request: DeviceRequest::decode(&entry)?,
        })
    }

    /// When the device asked.
    pub fn started_at(&self) -> Millis {
        self.deadline - LIFETIME_MS
    }

    /// The `Op` that replaces or removes it. `Gone` if it has changed since it was read.
    pub fn replacement_op(&self, new: Option<&DeviceRequest>, now: Millis) -> Op {
        Op::PutGrant {
            id: self.id.clone(),
            expected: Some(self.value.clone()),
            value: new.map(DeviceRequest::encode),
            ttl_ms: (self.deadline - now).max(0),
        }
    }
}

fn id_of(code: &UserCode) -> String {
    format!("{ID_START}{}", code.as_str())
}

/// Removes all requests from a restored state: the backup does not know which got their tokens after it.
pub(crate) fn remove_device_requests(state: &State) {
    let generation = state.generation();
    for (id, _) in generation.entries.grants_with_prefix(ID_START) {
        generation.entries.remove(&Key::grant(&id));
    }
}
