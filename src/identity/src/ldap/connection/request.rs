//! Request: encodes binds, unbinds and searches (RFC 4511, sections 4.2, 4.3 and 4.5.1).

use bytes::BytesMut;
use ldap3::asn1::{ASNTag as _, Integer, PL, StructureTag, TagClass, Types, write};
use sojourn_base::limits::ldap::PAGE_ENTRIES;

/// The OID of the control that requests search results page by page (RFC 2696).
pub(super) const PAGED_RESULTS: &[u8] = b"1.2.840.113556.1.4.319";
/// The OID of the control by which a bind reports an expired password (draft-behera-ldap-password-policy).
pub(super) const PASSWORD_POLICY: &[u8] = b"1.3.6.1.4.1.42.2.27.8.5.1";

const VERSION: u32 = 3;
const BIND_REQUEST: u64 = 0;
const UNBIND_REQUEST: u64 = 2;
const SEARCH_REQUEST: u64 = 3;

pub(crate) const FILTER_HINT: &str = "in values, write \\5c for a backslash, \\28 for ( and \\29 for ); leave out spaces \
                                      around names and between parentheses (RFC 4515)";

pub(crate) struct Search<'a> {
    pub base: &'a str,
    /// Whether the search covers all entries below `base`, and not only `base` itself.
    pub is_subtree: bool,
    pub filter: &'a str,
    pub attributes: &'a [&'a str],
}

/// A bind or a search, ready to be encoded, with one LDAP control (an extension) that the server may ignore.
pub(super) struct Request {
    operation: StructureTag,
    control: StructureTag,
}

impl Request {
    pub fn bind(dn: &str, password: &str) -> Self {
        let simple = StructureTag {
            class: TagClass::Context,
            id: 0,
            payload: PL::P(password.into()),
        };
        let fields = vec![integer(VERSION), string(dn), simple];
        Self {
            operation: constructed(TagClass::Application, BIND_REQUEST, fields),
            control: sequence(vec![string(PASSWORD_POLICY)]),
        }
    }

    /// Builds the request for one page of a search. `None` if the filter is malformed.
    ///
    /// `cookie` comes from the server's previous page, and is empty for the first.
    pub fn search(search: &Search<'_>, cookie: &[u8]) -> Option<Self> {
        let scope = if search.is_subtree { 2 } else { 0 };
        let fields = vec![
            string(search.base),
            primitive(Types::Enumerated, &[scope]),
            // follow no aliases, limit neither size nor time, and send the values
            primitive(Types::Enumerated, &[0]),
            integer(0),
            integer(0),
            primitive(Types::Boolean, &[0]),
            parse_filter(search.filter)?,
            sequence(search.attributes.iter().map(string).collect()),
        ];
        let page = encode(sequence(vec![integer(PAGE_ENTRIES), string(cookie)]));
        Some(Self {
            operation: constructed(TagClass::Application, SEARCH_REQUEST, fields),
            control: sequence(vec![string(PAGED_RESULTS), string(page)]),
        })
    }

    pub fn into_message(self, id: u32) -> BytesMut {
        let controls = constructed(TagClass::Context, 0, vec![self.control]);
        encode(sequence(vec![integer(id), self.operation, controls]))
    }
}

pub(super) fn encode_unbind(id: u32) -> BytesMut {
    let operation = StructureTag {
        class: TagClass::Application,
        id: UNBIND_REQUEST,
        payload: PL::P(Vec::new()),
    };
    encode(sequence(vec![integer(id), operation]))
}

/// Whether the text is a valid LDAP filter.
/// The caller must limit its nesting, because the parser is recursive.
pub(crate) fn is_valid_filter(filter: &str) -> bool {
    parse_filter(filter).is_some()
}

fn parse_filter(filter: &str) -> Option<StructureTag> {
    let filter: String = filter
        .split_inclusive('(')
        .map(respell_matching_rule)
        .collect();
    Some(ldap3::parse_filter(filter).ok()?.into_structure())
}

/// Rewrites a matching rule such as `:dnSubtreeMatch` to `:DNSubtreeMatch` in one item of a filter.
///
/// `ldap3` would mistake the rule's start for the flag `:dn`. Servers ignore the case of a rule's name.
fn respell_matching_rule(item: &str) -> String {
    let (names, value) = item.split_at(item.find('=').unwrap_or(0));
    names.replace(":dn", ":DN").replace(":DN:", ":dn:") + value
}

fn encode(element: StructureTag) -> BytesMut {
    let mut bytes = BytesMut::new();
    write::encode_into(&mut bytes, element).expect("write to memory");
    bytes
}

fn integer(value: u32) -> StructureTag {
    let integer = Integer {
        inner: value.into(),
        ..Integer::default()
    };
    integer.into_structure()
}

fn string(bytes: impl AsRef<[u8]>) -> StructureTag {
    primitive(Types::OctetString, bytes.as_ref())
}

fn primitive(kind: Types, bytes: &[u8]) -> StructureTag {
    StructureTag {
        class: TagClass::Universal,
        id: kind as u64,
        payload: PL::P(bytes.to_vec()),
    }
}

fn sequence(parts: Vec<StructureTag>) -> StructureTag {
    constructed(TagClass::Universal, Types::Sequence as u64, parts)
}

fn constructed(class: TagClass, id: u64, parts: Vec<StructureTag>) -> StructureTag {
    let payload = PL::C(parts);
    StructureTag { class, id, payload }
}
