//! Form stamp: a hidden field that says for whom a page was rendered, and which page it was.
//!
//! It is added to the finished HTML, so that no template can forget it. `server/submission` checks it. It is no
//! secret and proves nothing: it keeps an old tab from acting as whoever has signed in since. A form without a stamp
//! comes from a program or from an app's own page, and acts as its cookies say.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use percent_encoding::percent_decode;
use sha2::{Digest as _, Sha256};
use sojourn_base::random;
use sojourn_identity::{User, Visitor};

use crate::server::request::{MediaType, Request};

/// `app.js` knows this name, too.
const FIELD: &str = "sojourn_stamp";
/// The stamp of a page for nobody. It has no random part, so that equal pages stay equal.
const NOBODY: &str = "-";

/// The stamp that a form has sent: a digest of the account's id, a dot, and a random id of the page.
pub(crate) struct FormStamp(String);

impl FormStamp {
    /// `None` unless the request has a form with a stamp.
    pub(crate) fn read(request: &Request) -> Option<Self> {
        let value = if request.media_type() == MediaType::Form {
            let mut pairs = request.body.split(|byte| *byte == b'&');
            pairs.find_map(read_pair)?
        } else {
            read_first_part(&request.body)?
        };
        Some(Self(percent_decode(value).decode_utf8_lossy().into_owned()))
    }

    pub(crate) fn is_for(&self, user: &User) -> bool {
        let parts = self.0.split_once('.');
        parts.is_some_and(|(account, _)| account == digest_id(user))
    }
}

/// The user as whom the forms of this visitor act, also while a second factor is missing.
pub(crate) fn find_acting_user(visitor: &Visitor) -> Option<&User> {
    visitor.user.as_deref().or(visitor.limited_user.as_deref())
}

/// The page with a stamp as the first field of each form that posts to this site.
pub fn stamp_forms(html: &str, visitor: &Visitor) -> String {
    let stamp = match find_acting_user(visitor) {
        Some(user) => format!("{}.{}", digest_id(user), random::token::<12>()),
        None => NOBODY.to_owned(),
    };
    let field = format!("<input type=\"hidden\" name=\"{FIELD}\" value=\"{stamp}\">");
    let mut stamped = String::with_capacity(html.len());
    // templates escape these brackets everywhere else
    for piece in html.split_inclusive('>') {
        stamped.push_str(piece);
        let tag = piece.rsplit_once('<').map_or("", |(_, tag)| tag);
        if posts_to_this_site(tag) {
            stamped.push_str(&field);
        }
    }
    stamped
}

/// The request as handlers see it. Some pass on all fields of a form, and its stamp must not be among them.
pub(crate) fn without_stamp(request: &Request) -> Request {
    let mut request = request.clone();
    if request.media_type() == MediaType::Form {
        let pairs = request.body.split(|byte| *byte == b'&');
        let others: Vec<&[u8]> = pairs.filter(|pair| read_pair(pair).is_none()).collect();
        request.body = Bytes::from(others.join(&b'&'));
    }
    request
}

/// An imported id may have any length and characters.
fn digest_id(user: &User) -> String {
    let digest = Sha256::digest(user.id.as_bytes());
    URL_SAFE_NO_PAD.encode(&digest[..12])
}

fn posts_to_this_site(tag: &str) -> bool {
    if !tag.starts_with("form") || !tag.contains("method=\"post\"") {
        return false;
    }
    let action = tag.split_once("action=\"").map(|(_, action)| action);
    action.is_none_or(|action| action.starts_with('/') || action.starts_with("&#x2f;"))
}

/// The value of `name=value`, if that is a stamp.
fn read_pair(pair: &[u8]) -> Option<&[u8]> {
    let separator = memchr::memchr(b'=', pair)?;
    let is_stamp = percent_decode(&pair[..separator]).eq(FIELD.bytes());
    is_stamp.then(|| &pair[separator + 1..])
}

/// The first field of `multipart/form-data`, if that is a stamp. Browsers keep the order of the page.
fn read_first_part(body: &[u8]) -> Option<&[u8]> {
    const HEAD_END: &[u8] = b"\r\n\r\n";
    let head_len = memchr::memmem::find(body, HEAD_END)?;
    let name = format!(" name=\"{FIELD}\"");
    memchr::memmem::find(&body[..head_len], name.as_bytes())?;
    let value = &body[head_len + HEAD_END.len()..];
    value.split(|byte| *byte == b'\r').next()
}
