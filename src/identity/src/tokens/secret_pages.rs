//! Secret pages: keeps a page that shows a new secret, so that its session can load it again on any node.
//!
//! Two entries among the grants describe a sent form, and expire by themselves. One has the page, encrypted for
//! the session with a key that no backup contains. The other has only the form's id and the page's URL. It lasts
//! longer, so that the form makes no second secret after the page is gone.
//!
//! The user's next form removes that entry. It may revoke the secret, and the first form must then work again.

use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use futures_util::future::try_join;
use ring::hmac;
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::{Op, Outcome};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{Key, State, User};

use crate::local::sealed::{Sealer, decrypt, encrypt};
use crate::visitor::{Session, Visitor};

/// How long the page is shown: enough to copy a secret, and short for a browser that is left open.
const PAGE_KEPT_MS: i64 = 5 * 60_000;
/// How long a form is known as sent: a tab may stay open overnight.
const URL_KEPT_MS: i64 = 24 * 3_600_000;
/// Most entries of one user, so that nobody takes the room of apps' grants.
const ENTRIES_PER_USER_MAX: usize = 1_000;
/// The longest that a response waits for the writes. The secret exists already, and must reach its owner.
const WRITE_TIMEOUT: Duration = Duration::from_secs(3);
/// No frame begins like this, so an entry is never read as an app's grant.
const VALUE_START: &[u8] = b"s";

const ID_KEY_PURPOSE: &str = "ids of sent forms";
const PAGE_KEY_PURPOSE: &str = "secret pages";

/// The pages that have just shown a new secret, by the id of the form that has made it.
pub struct SecretPages {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) sealer: Arc<Sealer>,
}

impl SecretPages {
    /// The id of a form with this content. It reveals nothing about the content, which may have a password.
    pub fn form_id(&self, content: &[u8]) -> String {
        let key = hmac::Key::new(hmac::HMAC_SHA256, &self.sealer.token_key(ID_KEY_PURPOSE));
        URL_SAFE_NO_PAD.encode(&hmac::sign(&key, content).as_ref()[..16])
    }

    /// Keeps the page with which a form was answered, and the URL that shows it.
    ///
    /// # Errors
    /// `Full`; `Conflict` if another form was answered meanwhile; `OutcomeUnknown`; those of the log.
    pub async fn keep(
        &self,
        user: &User,
        session: &Session,
        form_id: &str,
        url: &str,
        page: &[u8],
    ) -> Result<()> {
        if self.count_entries(user) >= ENTRIES_PER_USER_MAX {
            return Err(Error::Full);
        }
        let key = self.sealer.token_key(PAGE_KEY_PURPOSE);
        let encrypted = encrypt(&key, &page_context(session, form_id), page);
        let last_form = format!("{form_id} {url}");
        let writes = try_join(
            self.write(
                page_id(user, form_id),
                Some(encrypted.as_slice()),
                PAGE_KEPT_MS,
            ),
            self.write(last_form_id(user), Some(last_form.as_bytes()), URL_KEPT_MS),
        );
        let written = tokio::time::timeout(WRITE_TIMEOUT, writes).await;
        written.map_err(|_| Error::OutcomeUnknown)??;
        Ok(())
    }

    /// Whether every node shows kept pages. One that runs the last release would ignore the URL's id.
    pub fn are_shown_by_all_nodes(&self) -> bool {
        self.log.is_upgraded()
    }

    /// The URL of the page, if this form was also the user's last one. Otherwise it forgets the last one.
    pub async fn check_repetition(&self, user: &User, form_id: &str) -> Option<String> {
        let id = last_form_id(user);
        let last_form = String::from_utf8(self.read(&id)?).ok()?;
        if let Some(url) = last_form.strip_prefix(&format!("{form_id} ")) {
            return Some(url.to_owned());
        }
        let removal = self.write(id, None, URL_KEPT_MS);
        // the new form must run anyway, and the entry expires by itself
        let _ = tokio::time::timeout(WRITE_TIMEOUT, removal).await;
        None
    }

    /// The page, unless it has expired or belongs to another session. Apps get the session cookie, so
    /// it needs the account cookie, too.
    pub fn find_page(&self, visitor: &Visitor, form_id: &str) -> Option<Vec<u8>> {
        let visitor = visitor.clone().for_adding_factor();
        let (user, session) = visitor.require_account_cookie().ok()?;
        let encrypted = self.read(&page_id(user, form_id))?;
        let key = self.sealer.token_key(PAGE_KEY_PURPOSE);
        decrypt(&key, &page_context(session, form_id), &encrypted)
    }

    fn count_entries(&self, user: &User) -> usize {
        let now = self.log.now();
        let generation = self.state.generation();
        let start = id_start(user);
        let entries = generation.entries.iter_grants_from(&start, "");
        entries.filter(|(_, entry)| entry.is_live(now)).count()
    }

    /// Replaces the entry, or removes it.
    async fn write(&self, id: String, value: Option<&[u8]>, ttl_ms: i64) -> Result<()> {
        let expected = self.read(&id).as_deref().map(to_entry_value);
        let op = Op::PutGrant {
            id,
            expected,
            value: value.map(to_entry_value),
            ttl_ms,
        };
        match self.log.submit(op).await? {
            Outcome::Done => Ok(()),
            Outcome::Full => Err(Error::Full),
            _ => Err(Error::Conflict("the form was sent twice at once".into())),
        }
    }

    fn read(&self, id: &str) -> Option<Vec<u8>> {
        let entry = self.state.live_entry(&Key::grant(id), self.log.now())?;
        Some(entry.value().strip_prefix(VALUE_START)?.to_vec())
    }
}

fn to_entry_value(content: &[u8]) -> Bytes {
    Bytes::from([VALUE_START, content].concat())
}

/// Grants of apps have no space.
fn id_start(user: &User) -> String {
    format!("form {} ", user.id)
}

fn page_id(user: &User, form_id: &str) -> String {
    format!("{}page {form_id}", id_start(user))
}

fn last_form_id(user: &User) -> String {
    format!("{}last", id_start(user))
}

/// What must be the same to decrypt a page.
fn page_context(session: &Session, form_id: &str) -> Vec<u8> {
    format!("{} {form_id}", session.handle()).into_bytes()
}
