//! Relay: a learner asks the leader about a sign-in, because the directory is in the voters' network.
//!
//! A question names an account or a logon name, never a server, a DN or a filter: the leader takes those from
//! the settings and the links. Like every node, the learner counts the attempt in the log before asking. A
//! password travels once, over mutual TLS, and is neither stored nor logged.
//!
//! The enums are encoded by `state::codec`: add new variants at the end.

use std::sync::{Arc, Weak};

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sojourn_base::error::{Error, Result};
use sojourn_base::limits::ldap::RELAY_TIMEOUT;
use sojourn_store::replicated_log::{BoxFuture, QuestionHandler};
use sojourn_store::state::codec;
use tokio::time::{Instant, timeout};

use super::Ldap;

/// The first bytes of each LDAP question from a learner to the leader.
///
/// No value encoded by `state::codec` begins like this, so the handlers of other questions do not misread it.
const PREFIX: &[u8] = b"ldap\n";

/// What a learner asks the leader to look up in the directory.
/// Has no `Debug`, so a password is never printed.
#[derive(Serialize, Deserialize)]
pub(super) enum Question {
    /// Which account has this Windows logon name, such as `CORP\ada`? The answer is a [`NameOwner`].
    LogonName(String),
    /// Does the directory accept this user's password? The answer is a [`PasswordCheck`].
    Password { user: String, password: String },
    /// May this user sign in without their password, as with a passkey? The answer is a `bool`.
    Admits { user: String },
    /// Is this user's entry disabled or gone? The answer is a `bool`.
    HasLeft { user: String },
}

#[derive(Serialize, Deserialize)]
pub(super) enum NameOwner {
    Nobody,
    /// The directory is down.
    Unchecked,
    User(String),
}

#[derive(Serialize, Deserialize)]
pub(super) enum PasswordCheck {
    Refused,
    /// The directory could not be asked, and has certainly not received the password.
    Unchecked,
    Expired,
    Temporary,
    Restricted,
    /// The password is correct. `epoch` is the user's session epoch from before the check.
    Accepted {
        epoch: u64,
    },
}

#[derive(Serialize, Deserialize)]
struct Reply<T> {
    answer: T,
    is_directory_down: bool,
}

/// Answers the LDAP questions of learners.
/// The reference is weak, because `Ldap` owns the log that keeps this.
struct RelayHandler(Weak<Ldap>);

impl QuestionHandler for RelayHandler {
    fn answer(&self, question: Bytes) -> BoxFuture<'_, Option<Bytes>> {
        let Self(ldap) = self;
        Box::pin(async move {
            let question = codec::decode(question.strip_prefix(PREFIX)?).ok()?;
            let ldap = ldap.upgrade().filter(|ldap| !ldap.log.is_edge_site())?;
            ldap.answer_learner(question).await.ok()
        })
    }
}

impl Ldap {
    /// Registers the handler with which this node asks the directory on behalf of learners.
    pub(crate) fn serve_learners(self: &Arc<Self>) {
        let handler = RelayHandler(Arc::downgrade(self));
        self.log.answer_questions(Arc::new(handler));
    }

    /// Whether this node is a learner at an edge site that sends its LDAP questions to the leader.
    pub(super) fn must_ask_leader(&self) -> bool {
        self.log.is_edge_site()
    }

    /// Has the leader ask the directory, and records whether an answer came and how long it took.
    ///
    /// # Errors
    /// `Unavailable` if no password has reached the directory; otherwise `OutcomeUnknown`.
    pub(super) async fn ask_leader<T: DeserializeOwned>(&self, question: Question) -> Result<T> {
        let started = Instant::now();
        let reply = self.send_to_leader::<T>(question).await;
        let has_answer = reply.as_ref().is_ok_and(|reply| !reply.is_directory_down);
        self.note_contact(started, has_answer);
        if has_answer {
            self.last_contact
                .lock()
                .relay_time
                .record(started.elapsed(), Instant::now());
        }
        Ok(reply?.answer)
    }

    async fn send_to_leader<T: DeserializeOwned>(&self, question: Question) -> Result<Reply<T>> {
        let Some(leader) = self.log.known_leader() else {
            return Err(Error::Unavailable(
                "no leader is known at the moment".into(),
            ));
        };
        let question = [PREFIX, &codec::encode(&question)].concat();
        let reply = timeout(RELAY_TIMEOUT, self.log.ask_node(leader, question.into())).await;
        let reply = reply.map_err(|_| Error::OutcomeUnknown)??;
        codec::decode(&reply).map_err(|_| Error::OutcomeUnknown)
    }

    /// On the leader: asks the directory a learner's question, and encodes the reply.
    ///
    /// Must not fail after sending a password, because the learner then does not count the sign-in attempt.
    async fn answer_learner(&self, question: Question) -> Result<Bytes> {
        // this node may no longer lead
        self.log.refresh().await?;
        Ok(match question {
            Question::LogonName(login) => self.encode_reply(self.find_name_owner(&login).await?),
            Question::Password { user, password } => {
                self.encode_reply(self.check_password(&user, &password).await?)
            }
            Question::Admits { user } => self.encode_reply(self.admits(&user).await?),
            Question::HasLeft { user } => {
                let has_left = match self.find_link(&user).await? {
                    Some((directory, link)) => self.has_left(&directory, &link).await?,
                    None => false,
                };
                self.encode_reply(has_left)
            }
        })
    }

    fn encode_reply(&self, answer: impl Serialize) -> Bytes {
        let reply = Reply {
            answer,
            is_directory_down: self.is_down(),
        };
        codec::encode(&reply).into()
    }
}
