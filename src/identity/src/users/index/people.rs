//! People: all accounts in the order of their email addresses, and how many have each set of groups.
//!
//! The order lets a page of a long list begin where the last one ended. The counts follow each change, so a question
//! about groups reads no account.

use std::collections::{BTreeMap, HashMap};

use super::person::Person;

#[derive(Default)]
pub(crate) struct People {
    sorted: BTreeMap<Position, Person>,
    emails_by_id: HashMap<String, String>,
    /// Only sets that somebody has.
    group_sets: HashMap<Vec<String>, Headcount>,
}

/// It includes the id, because changes arrive in any order: for a moment, two people can have one email address.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Position {
    email: String,
    id: String,
}

/// How many people have exactly the same groups.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Headcount {
    pub all: u64,
    /// Those who are approved and enabled.
    pub active: u64,
    pub active_with_factor: u64,
}

impl Headcount {
    fn add(&mut self, person: &Person) {
        self.all += 1;
        self.active += u64::from(person.is_active());
        self.active_with_factor += u64::from(person.is_active() && person.has_second_factor);
    }

    fn subtract(&mut self, person: &Person) {
        self.all -= 1;
        self.active -= u64::from(person.is_active());
        self.active_with_factor -= u64::from(person.is_active() && person.has_second_factor);
    }
}

impl People {
    /// Adds a person, or replaces the one with this id.
    pub fn insert(&mut self, id: String, person: Person) {
        self.remove(&id);
        let headcount = self.group_sets.entry(person.groups.clone()).or_default();
        headcount.add(&person);
        let email = person.email.clone();
        self.emails_by_id.insert(id.clone(), email.clone());
        self.sorted.insert(Position { email, id }, person);
    }

    pub fn remove(&mut self, id: &str) -> Option<Person> {
        let (id, email) = self.emails_by_id.remove_entry(id)?;
        let person = self.sorted.remove(&Position { email, id })?;
        if let Some(headcount) = self.group_sets.get_mut(&person.groups) {
            headcount.subtract(&person);
            if headcount.all == 0 {
                self.group_sets.remove(&person.groups);
            }
        }
        Some(person)
    }

    pub fn remember_username(&mut self, id: String, name: &str) {
        if let Some(email) = self.emails_by_id.get(&id).cloned()
            && let Some(person) = self.sorted.get_mut(&Position { email, id })
        {
            person.remember_username(name);
        }
    }

    /// Everyone with their id, sorted by email address.
    pub fn iter(&self) -> impl Iterator<Item = (&String, &Person)> {
        let all = self.sorted.iter();
        all.map(|(position, person)| (&position.id, person))
    }

    /// Like [`People::iter`], but leaves out this email address and all before it.
    pub fn iter_after(&self, email: &str) -> impl Iterator<Item = (&String, &Person)> {
        let first = Position {
            email: format!("{email}\0"),
            id: String::new(),
        };
        let rest = self.sorted.range(first..);
        rest.map(|(position, person)| (&position.id, person))
    }

    pub fn group_sets(&self) -> &HashMap<Vec<String>, Headcount> {
        &self.group_sets
    }

    /// The number of members of each group that has any.
    pub fn count_members(&self) -> BTreeMap<String, u64> {
        let mut counts: HashMap<&String, u64> = HashMap::new();
        for (groups, headcount) in &self.group_sets {
            for group in groups {
                *counts.entry(group).or_default() += headcount.all;
            }
        }
        let counts = counts.into_iter();
        counts.map(|(name, count)| (name.clone(), count)).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use sojourn_store::state::{User, UserRow, UserSummary};

    use super::*;

    fn person(email: &str, groups: &[&str]) -> Person {
        let user = User {
            email: email.to_owned(),
            groups: groups.iter().map(|group| (*group).to_owned()).collect(),
            approved: true,
            ..User::default()
        };
        Person::of(&UserSummary {
            row: UserRow {
                user: Arc::new(user),
                password_hash: String::new(),
            },
            factors: Vec::new(),
            has_provider: false,
            last_sign_in: None,
        })
    }

    fn ids_after(people: &People, email: &str) -> String {
        let rest = people.iter_after(email);
        rest.map(|(id, _)| id.as_str()).collect()
    }

    #[test]
    fn page_visits_nobody_before_its_cursor() {
        let mut people = People::default();
        people.insert("1".into(), person("cy@example.com", &[]));
        people.insert("2".into(), person("ada@example.com", &[]));
        people.insert("3".into(), person("ada@example.com.au", &[]));
        assert_eq!(ids_after(&people, ""), "231");
        assert_eq!(ids_after(&people, "ada@example.com"), "31");
        assert_eq!(ids_after(&people, "bo@example.com"), "1");
    }

    #[test]
    fn two_people_can_swap_their_email_addresses() {
        let mut people = People::default();
        people.insert("1".into(), person("ada@example.com", &[]));
        people.insert("2".into(), person("bo@example.com", &[]));
        people.insert("1".into(), person("bo@example.com", &[]));
        people.insert("2".into(), person("ada@example.com", &[]));
        assert_eq!(ids_after(&people, ""), "21");
    }

    #[test]
    fn counts_follow_changes() {
        let mut people = People::default();
        people.insert("1".into(), person("ada@example.com", &["ops", "staff"]));
        people.insert("2".into(), person("bo@example.com", &["staff"]));
        people.insert("3".into(), person("cy@example.com", &["staff"]));
        let mut disabled = person("ada@example.com", &["staff"]);
        disabled.is_disabled = true;
        people.insert("1".into(), disabled);
        people.remove("2");
        let expected = BTreeMap::from([("staff".to_owned(), 2)]);
        assert_eq!(people.count_members(), expected);
        let active = people.group_sets().values().map(|count| count.active);
        assert_eq!(active.collect::<Vec<u64>>(), [1]);
    }
}
