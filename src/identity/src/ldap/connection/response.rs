//! Response: decodes what a server sends after a bind or a search (RFC 4511, section 4).
//!
//! The value of a control is BER inside a string, so the guard checks that value separately.

use ldap3::asn1::{PL, StructureTag, TagClass, Types};
use sojourn_base::limits::ldap::VALUE_BYTES_MAX;

use super::guard::{BadResponse, Guard};
use super::request::{PAGED_RESULTS, PASSWORD_POLICY};
use crate::ldap::entry::{Entry, tolerates_oversize};

/// The control with which 389 Directory Server demands a new password, also after a successful bind.
const PASSWORD_EXPIRED: &[u8] = b"2.16.840.1.113730.3.4.4";

const BIND_RESPONSE: u64 = 1;
const SEARCH_ENTRY: u64 = 4;
const SEARCH_DONE: u64 = 5;
const SEARCH_REFERENCE: u64 = 19;
const EXTENDED_RESPONSE: u64 = 24;
const INTERMEDIATE_RESPONSE: u64 = 25;

pub(super) enum Response {
    Bound(LdapResult),
    Entry(Entry),
    /// The URL of another server that has a part of the tree; empty if it cannot be read.
    Referral(String),
    /// An intermediate response.
    Ignored,
    PageDone(LdapResult),
    /// The server is about to close the connection (section 4.4.1).
    Disconnection,
}

/// The result of a bind or of one page of a search, with the values of the response's controls.
#[derive(Default)]
pub(super) struct LdapResult {
    pub code: u32,
    pub text: String,
    /// The token for requesting the next page of a search; empty if there are no more pages.
    pub cookie: Vec<u8>,
    /// The error code in the password policy control of a bind, such as 0 for an expired password.
    pub policy_error: Option<u32>,
    pub has_expired_control: bool,
}

/// For fuzz tests: checks and decodes `bytes` as the first response on a connection with this byte budget.
///
/// # Errors
/// Why the connection would fail.
pub fn check_response(bytes: &[u8], budget_bytes: usize) -> Result<(), BadResponse> {
    let mut guard = Guard::new(budget_bytes);
    guard.admit(bytes)?;
    decode(bytes, 1, &mut guard).map(drop)
}

/// Decodes a message that must answer the request with this ID.
pub(super) fn decode(bytes: &[u8], id: u32, guard: &mut Guard) -> Result<Response, BadResponse> {
    let message = guard.parse(bytes)?;
    let [answered, operation, rest @ ..] = parts(&message)? else {
        return Err(BadResponse::Malformed);
    };
    if operation.id == EXTENDED_RESPONSE {
        return Ok(Response::Disconnection);
    }
    if number(answered)? != id || operation.class != TagClass::Application {
        return Err(BadResponse::Malformed);
    }
    let controls = find_optional(rest, 0).map(parts).transpose()?;
    let controls = controls.unwrap_or_default();
    match operation.id {
        BIND_RESPONSE => read_result(operation, controls, guard).map(Response::Bound),
        SEARCH_DONE => read_result(operation, controls, guard).map(Response::PageDone),
        SEARCH_ENTRY => read_entry(operation, guard).map(Response::Entry),
        SEARCH_REFERENCE => Ok(Response::Referral(read_referral(operation))),
        INTERMEDIATE_RESPONSE => Ok(Response::Ignored),
        _ => Err(BadResponse::Malformed),
    }
}

/// The first URL of a referral. All of them lead to the same entries (section 4.5.3).
fn read_referral(operation: &StructureTag) -> String {
    let first = parts(operation).ok().and_then(<[StructureTag]>::first);
    first.and_then(|url| utf8(url).ok()).unwrap_or_default()
}

fn read_result(
    operation: &StructureTag,
    controls: &[StructureTag],
    guard: &mut Guard,
) -> Result<LdapResult, BadResponse> {
    let [code, _matched_dn, diagnosis, ..] = parts(operation)? else {
        return Err(BadResponse::Malformed);
    };
    let mut result = LdapResult {
        code: number(code)?,
        text: String::from_utf8_lossy(content(diagnosis)?).into_owned(),
        ..LdapResult::default()
    };
    for control in controls {
        let (name, rest) = parts(control)?
            .split_first()
            .ok_or(BadResponse::Malformed)?;
        let name = content(name)?;
        // both the criticality and the value are optional
        let value = rest.iter().find(|it| it.id == Types::OctetString as u64);
        let value = value.map(content).transpose()?.unwrap_or_default();
        if name == PAGED_RESULTS {
            let page = guard.parse(value)?;
            let [_size, cookie] = pair(&page)?;
            result.cookie = content(cookie)?.to_vec();
        } else if name == PASSWORD_POLICY && !value.is_empty() {
            let policy = guard.parse(value)?;
            result.policy_error = find_optional(parts(&policy)?, 1).map(number).transpose()?;
        } else if name == PASSWORD_EXPIRED {
            result.has_expired_control = true;
        }
    }
    Ok(result)
}

fn read_entry(operation: &StructureTag, guard: &mut Guard) -> Result<Entry, BadResponse> {
    let [dn, list] = pair(operation)?;
    let mut attributes = Vec::new();
    for attribute in parts(list)? {
        let [name, set] = pair(attribute)?;
        let name = utf8(name)?;
        let mut values = Vec::new();
        for value in parts(set)? {
            let value = content(value)?;
            if value.len() <= VALUE_BYTES_MAX {
                values.push(value.to_vec());
            } else if tolerates_oversize(&name) {
                // keeps its place, so that no other value becomes the first one or a single ID
                values.push(Vec::new());
            } else {
                return Err(BadResponse::ValueTooLong);
            }
        }
        attributes.push((name, values));
    }
    let dn = utf8(dn)?;
    // no search finds the root (RFC 4512, section 5.1). A bind with its DN is anonymous, and as a member
    // of POSIX groups it would take memory without counting towards a limit.
    if dn.is_empty() {
        return Err(BadResponse::Malformed);
    }
    // a sync keeps up to three times as many copies of it as of a value
    guard.charge(2 * dn.len())?;
    Ok(Entry { dn, attributes })
}

/// Finds the optional field with the context tag `id`, which ASN.1 writes as `[id] … OPTIONAL`.
fn find_optional(fields: &[StructureTag], id: u64) -> Option<&StructureTag> {
    let mut fields = fields.iter();
    fields.find(|it| it.class == TagClass::Context && it.id == id)
}

fn parts(element: &StructureTag) -> Result<&[StructureTag], BadResponse> {
    match &element.payload {
        PL::C(parts) => Ok(parts),
        PL::P(_) => Err(BadResponse::Malformed),
    }
}

fn pair(element: &StructureTag) -> Result<&[StructureTag; 2], BadResponse> {
    parts(element)?
        .try_into()
        .map_err(|_| BadResponse::Malformed)
}

fn content(element: &StructureTag) -> Result<&[u8], BadResponse> {
    match &element.payload {
        PL::P(bytes) => Ok(bytes),
        PL::C(_) => Err(BadResponse::Malformed),
    }
}

fn utf8(element: &StructureTag) -> Result<String, BadResponse> {
    String::from_utf8(content(element)?.to_vec()).map_err(|_| BadResponse::Malformed)
}

/// Reads a BER integer of one to four bytes.
/// Other lengths are refused: they could be misread as 0, "success".
fn number(element: &StructureTag) -> Result<u32, BadResponse> {
    let digits = content(element)?;
    if !(1..=4).contains(&digits.len()) {
        return Err(BadResponse::Malformed);
    }
    Ok(digits.iter().fold(0, |sum, it| (sum << 8) | u32::from(*it)))
}
