//! Browsers: one browser signs in and out with each framework of the table, while its sessions are revoked.
//!
//! The values are those of the real libraries. No late save may sign the revoked user in, and the browser is signed in
//! after at most two tries. Otherwise `status` reports it once the app has accepted its form twice.

use std::fs;

use proptest::prelude::*;

use super::*;
use crate::session_formats::frameworks::FRAMEWORKS;
use crate::state::{DroppedSignIns, LATE_SAVE_MS};

/// What a library does with the ID from the cookie. The table of frameworks is under test, so this does not ask it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Ids {
    /// A new one if the key is missing, and at sign-in.
    Renewed,
    RenewedIfMissing,
    RenewedAtSignIn,
    Kept,
}

/// The folder in `tests/data/sessions`, the end of its samples' names, and what its apps may do with IDs.
const LIBRARIES: [(&str, &str, &[Ids]); 14] = [
    (
        "express",
        "-passport",
        &[Ids::Renewed, Ids::RenewedIfMissing],
    ),
    (
        "express-openid-connect",
        "-with-form-input",
        &[Ids::Renewed],
    ),
    ("koa", "-passport", &[Ids::Renewed, Ids::RenewedIfMissing]),
    ("better-auth", "", &[Ids::Renewed]),
    ("authjs", "", &[Ids::Renewed]),
    ("django", "", &[Ids::Renewed]),
    // Flask-Session before 0.7 keeps them
    ("flask", "", &[Ids::RenewedIfMissing, Ids::Kept]),
    ("starsessions", "", &[Ids::Kept]),
    ("aiohttp-session", "", &[Ids::RenewedIfMissing]),
    ("laravel", "", &[Ids::RenewedAtSignIn]),
    ("symfony", "", &[Ids::Renewed]),
    // in strict mode, with `session_regenerate_id()`, and with neither
    (
        "php",
        "",
        &[Ids::RenewedIfMissing, Ids::RenewedAtSignIn, Ids::Kept],
    ),
    ("rails", "", &[Ids::Renewed, Ids::RenewedIfMissing]),
    ("roundcube", "", &[Ids::RenewedAtSignIn]),
];

#[derive(Debug, Clone, Copy)]
enum Step {
    SignIn,
    /// It saves the session without its user.
    SignOut,
    /// The app's page revokes the user, and then signs out.
    SignOutEverywhere,
    Revoke,
    RevokeAll,
    /// A request from before the last revocation ends.
    SaveLate,
    Pass(i64),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Outcome {
    SignedIn,
    /// The session with the form's token was missing.
    FormRefused,
    Dropped,
}

struct Browser {
    world: World,
    app: Scope,
    /// For messages.
    label: String,
    ids: Ids,
    signed_in: Vec<u8>,
    /// Some libraries store none.
    visitor: Option<Vec<u8>>,
    key: Vec<u8>,
    keys_taken: u32,
    /// The key at which the user was last revoked, and when.
    revoked: Option<(Vec<u8>, Millis)>,
}

impl Browser {
    fn new(folder: &str, variant: &str, ids: Ids) -> Self {
        let read = |name: &str, extension: &str| {
            let root = env!("CARGO_MANIFEST_DIR");
            fs::read(format!(
                "{root}/../../tests/data/sessions/{folder}/{name}{variant}.{extension}"
            ))
        };
        Self {
            world: World::new(),
            app: Scope::of_namespace("shop"),
            label: format!("{folder} with {ids:?}"),
            ids,
            signed_in: read("signed-in", "value").expect("read the session"),
            visitor: read("visitor", "value").ok(),
            key: read("signed-in", "key").expect("read the key"),
            keys_taken: 0,
            revoked: None,
        }
    }

    fn call(&self, args: &[&[u8]]) -> Reply {
        let call = Call::new(args);
        replies(self.world.run(&transaction(self.app.clone(), vec![call]))).remove(0)
    }

    fn save(&self, key: &[u8], value: &[u8]) {
        assert_eq!(self.call(&[b"SET", key, value, b"EX", b"86400"]), Reply::OK);
    }

    fn save_visitor(&self) {
        match &self.visitor {
            Some(visitor) => self.save(&self.key, visitor),
            None => drop(self.call(&[b"DEL", &self.key])),
        }
    }

    fn has_user(&self, key: &[u8]) -> bool {
        matches!(self.call(&[b"GET", key]), Reply::Value(entry) if entry.value() == self.signed_in)
    }

    fn take_new_id(&mut self) {
        self.keys_taken += 1;
        self.key.truncate(self.key.len() - 4);
        self.key.extend(format!("{:04}", self.keys_taken).bytes());
    }

    /// Begins a request. Returns whether the session was there.
    fn load(&mut self) -> bool {
        let is_there = self.call(&[b"GET", &self.key]) != Reply::Null;
        if !is_there && matches!(self.ids, Ids::Renewed | Ids::RenewedIfMissing) {
            self.take_new_id();
        }
        is_there
    }

    /// Opens the form, and sends it.
    fn try_to_sign_in(&mut self) -> Outcome {
        self.load();
        self.save_visitor();
        let has_token = self.load() || self.visitor.is_none();
        if !has_token {
            // the user reads the error, and goes back
            self.world.now += MINUTE / 2;
            self.save_visitor();
            return Outcome::FormRefused;
        }
        if matches!(self.ids, Ids::Renewed | Ids::RenewedAtSignIn) {
            self.call(&[b"DEL", &self.key]);
            self.take_new_id();
        }
        self.save(&self.key, &self.signed_in);
        if self.has_user(&self.key) {
            Outcome::SignedIn
        } else {
            Outcome::Dropped
        }
    }

    fn sign_in(&mut self) {
        let began = self.world.now;
        let first = self.try_to_sign_in();
        if first == Outcome::SignedIn || self.try_to_sign_in() == Outcome::SignedIn {
            return;
        }
        assert!(self.ids == Ids::Kept, "{} is locked out", self.label);
        if first == Outcome::FormRefused && self.try_to_sign_in() == Outcome::SignedIn {
            return;
        }
        assert!(
            self.is_reported_since(began),
            "{} is locked out silently",
            self.label
        );
    }

    fn is_reported_since(&self, time: Millis) -> bool {
        let stored = self.world.entries.get(&Key::dropped_sign_ins("shop"));
        let dropped = DroppedSignIns::read(stored, self.world.now);
        dropped.is_some_and(|dropped| dropped.repeated_at >= Some(time))
    }

    fn revoke(&mut self, op: &Op) {
        let had_user = self.has_user(&self.key);
        let used = || self.world.entries.bytes_used_by_app(self.app.keys());
        let used_before = used();
        self.world.run(op);
        assert!(used() <= used_before, "{} needs more memory", self.label);
        assert!(!self.has_user(&self.key));
        if had_user {
            self.revoked = Some((self.key.clone(), self.world.now));
        }
    }

    fn take(&mut self, step: Step) {
        let by_user = commands(self.app.clone(), &[&["SOJOURN.REVOKE", "17"]]);
        match step {
            Step::SignIn => self.sign_in(),
            Step::SignOut => {
                self.load();
                self.save_visitor();
            }
            Step::SignOutEverywhere => {
                self.load();
                self.revoke(&by_user);
                self.save_visitor();
            }
            Step::Revoke => self.revoke(&by_user),
            Step::RevokeAll if self.has_user(&self.key) => {
                self.revoke(&Op::RevokeSessions(vec![self.app.key(&self.key)]));
            }
            Step::RevokeAll => {
                self.revoke(&Op::RevokeVisitorSessions(vec![self.app.key(&self.key)]))
            }
            Step::SaveLate => {
                let recent = self
                    .revoked
                    .iter()
                    .find(|(_, at)| self.world.now < at + LATE_SAVE_MS);
                if let Some((key, _)) = recent {
                    self.save(key, &self.signed_in);
                    assert!(!self.has_user(key), "{} is back by a late save", self.label);
                }
            }
            Step::Pass(ms) => self.world.now += ms,
        }
    }
}

fn any_step() -> impl Strategy<Value = Step> {
    prop::sample::select(vec![
        Step::SignIn,
        Step::SignIn,
        Step::SignOut,
        Step::SignOutEverywhere,
        Step::Revoke,
        Step::RevokeAll,
        Step::SaveLate,
        Step::Pass(MINUTE),
        Step::Pass(6 * MINUTE),
    ])
}

#[test]
fn every_row_has_a_library() {
    // `hash_sessions` tests Spring, and tower-sessions saves with `XX`, which never creates a key
    let rows = FRAMEWORKS
        .iter()
        .filter(|row| !matches!(row.name, "Spring" | "tower-sessions"))
        .map(|row| row.name.to_lowercase());
    assert!(rows.eq(LIBRARIES.map(|(folder, ..)| folder)));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(ProptestConfig::default().cases / 8))]

    #[test]
    fn revoked_browser_signs_in_or_is_reported(steps in prop::collection::vec(any_step(), 1..20)) {
        for (folder, variant, behaviours) in LIBRARIES {
            for ids in behaviours {
                let mut browser = Browser::new(folder, variant, *ids);
                for step in [Step::SignIn].iter().chain(&steps) {
                    browser.take(*step);
                }
            }
        }
    }
}
