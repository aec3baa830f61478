//! Index: all people in memory, so that admins can filter, search, sort and count them.
//!
//! Names, groups and factors have no columns in SQLite, and decoding every row takes too long for a
//! page. The first question reads all users, in parts, and keeps about 600 bytes of each. Later
//! questions read only the users who have changed, so an answer is as current as the database. A
//! task does the same now and then, so that a night's sign-ins do not delay the morning's first page.
//! A node whose people nobody lists pays nothing.

pub(crate) mod filter;
pub(crate) mod folding;
pub(crate) mod pasted;
pub(crate) mod people;
pub(crate) mod person;

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use parking_lot::Mutex;
pub(crate) use people::People;
use person::Person;
use sojourn_base::error::{Error, Result};
use sojourn_store::state::{State, Users};
use tokio::task::JoinSet;

/// Users that are read at once. Sign-ins get the database in between.
const PART_ROWS: u32 = 500;
const UPDATE_INTERVAL: Duration = Duration::from_secs(10);

pub(crate) struct UserIndex {
    state: Arc<State>,
    /// `None` before the first question, and after a failed update.
    people: Mutex<Option<People>>,
    /// Stops its task when it is dropped.
    updater: OnceLock<JoinSet<()>>,
}

impl UserIndex {
    pub fn new(state: Arc<State>) -> Self {
        Self {
            state,
            people: Mutex::default(),
            updater: OnceLock::new(),
        }
    }

    /// Answers a question about all people, outside the async threads.
    pub async fn read<T: Send + 'static>(
        self: &Arc<Self>,
        question: impl FnOnce(&People) -> T + Send + 'static,
    ) -> Result<T> {
        self.updater.get_or_init(|| {
            let mut tasks = JoinSet::new();
            tasks.spawn(keep_updated(Arc::downgrade(self)));
            tasks
        });
        let index = self.clone();
        let answer = tokio::task::spawn_blocking(move || index.with_current(question)).await;
        answer
            .map_err(|e| Error::internal("listing people", e))?
            .map_err(|e| Error::internal("listing people", e))
    }

    /// The number of members of each group that has any.
    pub async fn count_members(self: &Arc<Self>) -> Result<BTreeMap<String, u64>> {
        self.read(People::count_members).await
    }

    fn with_current<T>(&self, question: impl FnOnce(&People) -> T) -> io::Result<T> {
        let mut kept = self.people.lock();
        // the database of an installed snapshot knows no changes, so it is read as a whole
        let users = &self.state.generation().users;
        let people = match kept.take().zip(users.take_changed_users()) {
            Some((mut people, changed)) => {
                changed
                    .into_iter()
                    .try_for_each(|id| update(&mut people, users, id))?;
                people
            }
            None => load(users)?,
        };
        Ok(question(kept.insert(people)))
    }
}

async fn keep_updated(index: Weak<UserIndex>) {
    loop {
        tokio::time::sleep(UPDATE_INTERVAL).await;
        let Some(index) = index.upgrade() else {
            return;
        };
        // the next question meets the same error, and reports it
        let _ = tokio::task::spawn_blocking(move || index.with_current(|_| ())).await;
    }
}

fn load(users: &Users) -> io::Result<People> {
    let mut people = People::default();
    let mut first = String::new();
    loop {
        let part = users.list_summaries(&first, PART_ROWS)?;
        let Some(last) = part.last() else {
            break;
        };
        first = format!("{}\0", last.row.user.id);
        for summary in &part {
            people.insert(summary.row.user.id.clone(), Person::of(summary));
        }
    }
    let mut after = String::new();
    loop {
        let part = users.list_usernames(&after, PART_ROWS)?;
        if part.is_empty() {
            return Ok(people);
        }
        for (name, id) in part {
            people.remember_username(id, &name);
            after = name;
        }
    }
}

fn update(people: &mut People, users: &Users, id: String) -> io::Result<()> {
    let old = people.remove(&id);
    if let Some(summary) = users.summary_of(&id)? {
        let mut person = Person::of(&summary);
        for name in old.iter().flat_map(Person::usernames) {
            person.remember_username(name);
        }
        people.insert(id, person);
    }
    Ok(())
}
