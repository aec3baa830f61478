//! Floods: a source that fills the queue or the audit log loses only its own events.

use proptest::prelude::*;
use proptest::sample::Index;
use sojourn_base::error::Error;
use sojourn_base::limits::{ACTIVITY_NEW_ACCOUNT_MS, ACTIVITY_QUEUE_MAX};
use sojourn_store::state::NewUser;
use sojourn_store::state::sqlite::activity::{ActivityKind, Detail, DetailKey};

use super::*;
use crate::audit::activity::{ActivityPage, ActivityQuery};
use crate::test_log::InMemoryLog;
use crate::{Actor, Identity};

const SIZE: u64 = 128 << 10;
/// The events of one flood. Together they are larger than the whole audit log.
const FLOOD_EVENTS: usize = 400;
/// The `app` of the events that must survive.
const QUIET: &str = "quiet";

#[derive(Debug, Clone, Copy, PartialEq)]
enum Who {
    Operator,
    Admin(usize),
    Approved(usize),
    Unapproved(usize),
    /// A new account for each event.
    ManyUnapproved,
    Address(usize),
    /// A new /64 of one IPv6 site for each event.
    Site,
    /// A new IPv4 address for each event.
    ManyAddresses,
}

/// Those who do each thing once. Floods come from other numbers than 0.
const BYSTANDERS: [Who; 5] = [
    Who::Operator,
    Who::Admin(0),
    Who::Approved(0),
    Who::Unapproved(0),
    Who::Address(0),
];

impl Who {
    /// Deletions are left out, because they cannot be repeated.
    fn actions(self) -> Vec<Action> {
        let may_take = |action: &Action| match self {
            Self::Operator => action.kind() == ActivityKind::Changes,
            Self::Admin(_) => true,
            Self::Approved(_) | Self::Unapproved(_) | Self::ManyUnapproved => {
                action.kind() != ActivityKind::Changes
            }
            Self::Address(_) | Self::Site | Self::ManyAddresses => *action == Action::Refused,
        };
        let actions = Action::ALL.iter().copied().filter(may_take);
        actions.filter(|it| !it.is_deletion()).collect()
    }

    /// Whether `self` is a crowd in which `other` is one among hundreds.
    fn drowns(self, other: Self) -> bool {
        matches!(
            (self, other),
            (Self::ManyUnapproved, Self::Unapproved(_)) | (Self::ManyAddresses, Self::Address(_))
        )
    }

    /// Their event number `n`. What can be about another person is about a bystander.
    fn event(self, action: Action, n: usize) -> ActivityEvent {
        let wrong_password = |address: String| {
            let address = address.parse().expect("parse the IP address");
            let event = Event::SignInRefused(Some("approved0"), address);
            event.to_stored().expect("describe the refusal")
        };
        let own = |user| ActivityEvent {
            user,
            ..ActivityEvent::new(action, Way::Own)
        };
        let change = |actor, way| ActivityEvent {
            actor,
            user: "approved0".into(),
            ..ActivityEvent::new(action, way)
        };
        match self {
            Self::Operator => change(String::new(), Way::Command),
            Self::Admin(id) if action.kind() == ActivityKind::Changes => {
                change(format!("admin{id}"), Way::Api)
            }
            Self::Admin(id) => own(format!("admin{id}")),
            Self::Approved(id) => own(format!("approved{id}")),
            Self::Unapproved(id) => own(format!("new{id}")),
            Self::ManyUnapproved => own(format!("new{}", n + 3)),
            Self::Address(id) => wrong_password(format!("192.0.2.{id}")),
            Self::Site => wrong_password(format!("2001:db8:0:{n:x}::1")),
            Self::ManyAddresses => wrong_password(format!("198.18.{}.{}", n / 256, n % 256)),
        }
    }
}

struct Site {
    identity: Identity,
    log: Arc<InMemoryLog>,
}

impl Site {
    async fn new(unapproved_count: usize) -> Self {
        let (identity, log) = Identity::with_in_memory_log();
        identity.edit_config(|config| config.activity.size = SIZE);
        let site = Self { identity, log };
        site.add_accounts("admin", 3).await;
        site.add_accounts("approved", 3).await;
        site.add_accounts("new", unapproved_count).await;
        site
    }

    async fn add_accounts(&self, prefix: &str, count: usize) {
        let add = |n| {
            UserChange::Add(NewUser {
                id: format!("{prefix}{n}"),
                email: format!("{prefix}{n}@example.com"),
                profile: sojourn_store::state::Profile::default(),
                password_hash: String::new(),
                created_at: self.identity.recorder.date(),
                admin: prefix == "admin",
                approved: prefix != "new",
                verified: true,
            })
        };
        self.submit(UserChange::Each((0..count).map(add).collect()))
            .await;
    }

    async fn delete_account(&self, user: &str) {
        let event = Event::OwnAccountDeleted {
            user,
            was_privileged: false,
        };
        let delete = UserChange::Delete { user: user.into() };
        self.submit(self.identity.recorder.change_with_event(delete, event))
            .await;
    }

    async fn submit(&self, change: UserChange) {
        let submitted = self.log.submit(Op::ChangeUser { change, end: None });
        submitted.await.expect("submit the change");
    }

    fn queue(&self, event: ActivityEvent, app: &str) -> bool {
        let recorder = &self.identity.recorder;
        recorder.push(ActivityEvent {
            at: recorder.date(),
            app: app.into(),
            ..event
        })
    }

    fn queue_large(&self, mut event: ActivityEvent, n: usize) {
        event
            .details
            .push(Detail::fact(DetailKey::Name, format!("{n:400}")));
        self.queue(event, "");
    }

    async fn write(&self) {
        let recorder = &self.identity.recorder;
        while recorder.write_batch().await.expect("write the queue") {}
        recorder.publish_losses().await.expect("publish the losses");
    }

    async fn write_and_trim(&self) {
        self.write().await;
        let trimmed = self.identity.recorder.trim_worker().run().await;
        trimmed.expect("trim the audit log");
    }

    async fn search(&self, app: &str) -> ActivityPage {
        let query = ActivityQuery {
            app: app.into(),
            ..ActivityQuery::default()
        };
        let found = self.identity.activity.search(Actor::Operator, &query).await;
        found.expect("search the audit log")
    }

    fn stored_bytes(&self) -> u64 {
        let mut sum = 0;
        let users = &self.log.state().generation().users;
        let scanned = users.scan_event_sizes(|_, _, _, bytes| sum += u64::from(bytes));
        scanned.expect("read the sizes");
        sum
    }
}

#[derive(Debug, Clone)]
struct Flood {
    who: Who,
    /// It takes these actions in turn.
    actions: Vec<Index>,
}

fn any_flood() -> impl Strategy<Value = Flood> {
    let who = prop_oneof![
        (1..3usize).prop_map(Who::Admin),
        (1..3usize).prop_map(Who::Approved),
        (1..3usize).prop_map(Who::Unapproved),
        Just(Who::ManyUnapproved),
        (1..3usize).prop_map(Who::Address),
        Just(Who::Site),
        Just(Who::ManyAddresses),
    ];
    let action_count = prop_oneof![Just(1), 2..100usize];
    let actions = action_count.prop_flat_map(|count| prop::collection::vec(any::<Index>(), count));
    (who, actions).prop_map(|(who, actions)| Flood { who, actions })
}

/// Runs the floods side by side. The bystanders act at the step `quiet_at`.
async fn check_floods(floods: &[Flood], quiet_at: usize, trim_every: usize) {
    let site = Site::new(FLOOD_EVENTS + 3).await;
    let mut bystanders = BYSTANDERS.to_vec();
    bystanders.retain(|who| !floods.iter().any(|flood| flood.who.drowns(*who)));
    let mut quiet_count = 0;
    for n in 0..FLOOD_EVENTS {
        for who in bystanders.iter().filter(|_| n == quiet_at) {
            for action in who.actions() {
                site.queue(who.event(action, 0), QUIET);
                quiet_count += 1;
            }
        }
        for Flood { who, actions } in floods {
            let action = *actions[n % actions.len()].get(&who.actions());
            site.queue_large(who.event(action, n), n);
        }
        if n % trim_every == 0 {
            site.write_and_trim().await;
        }
        site.log.advance(10);
    }
    site.write_and_trim().await;
    let found = site.search(QUIET).await;
    assert_eq!(found.events.len(), quiet_count);
    assert_ne!(found.dropped, []);
    assert!(site.stored_bytes() <= SIZE);
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 16,
        failure_persistence: None,
        max_shrink_iters: 16,
        ..ProptestConfig::default()
    })]

    #[test]
    #[ignore = "is slow (.ci/run)"]
    fn random_floods_displace_nobody_else(
        floods in prop::collection::vec(any_flood(), 1..4),
        quiet_at in 0..FLOOD_EVENTS,
        trim_every in 100..FLOOD_EVENTS,
    ) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.expect("start a runtime").block_on(check_floods(&floods, quiet_at, trim_every));
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn full_queue_drops_only_the_flood() {
    let site = Site::new(0).await;
    let refusal = |id| Who::Approved(id).event(Action::Refused, 0);
    let hosts = 0..ACTIVITY_QUEUE_MAX;
    let queued = hosts.filter(|host| site.queue(refusal(1), &host.to_string()));
    assert_eq!(queued.count(), ACTIVITY_QUEUE_MAX / 2);
    site.queue(refusal(0), QUIET);
    site.queue(Who::Address(0).event(Action::Refused, 0), QUIET);
    site.write().await;
    let found = site.search(QUIET).await;
    assert_eq!(found.events.len(), 2);
    assert_eq!(found.dropped[0].kind, ActivityKind::Refusals);
}

#[tokio::test]
async fn automatic_approval_makes_no_account_established() {
    let site = Site::new(0).await;
    site.identity
        .edit_config(|config| config.users.auto_approve = true);
    site.queue(Who::Approved(1).event(Action::SignedUp, 0), "");
    site.log.advance(ACTIVITY_NEW_ACCOUNT_MS + 1);
    for id in [0, 1] {
        site.queue(Who::Approved(id).event(Action::SignedIn, 0), QUIET);
    }
    site.write().await;
    site.delete_account("approved1").await;
    site.add_accounts("automatic", FLOOD_EVENTS).await;
    for n in 0..FLOOD_EVENTS {
        let mut event = ActivityEvent::new(Action::SignedUp, Way::Own);
        event.user = format!("automatic{n}");
        site.queue_large(event, n);
    }
    site.write_and_trim().await;
    assert_eq!(site.search(QUIET).await.events.len(), 2);
}

#[tokio::test]
async fn strangers_who_leave_keep_the_size_bounded() {
    const COUNT: usize = 500;
    let site = Site::new(COUNT).await;
    site.queue(Who::Approved(0).event(Action::SignedIn, 0), QUIET);
    for id in 0..COUNT {
        site.queue(Who::Unapproved(id).event(Action::Refused, 0), "");
    }
    site.write().await;
    for id in 0..COUNT {
        site.delete_account(&format!("new{id}")).await;
    }
    site.write_and_trim().await;
    assert_eq!(site.search(QUIET).await.events.len(), 1);
    let events = site.search("").await.events;
    let deletions = events.iter().filter(|it| it.action.is_deletion());
    assert!(deletions.count() < COUNT);
    let mut people = events.iter().filter_map(|it| it.user.as_ref());
    assert!(
        people.all(|it| it.name.contains('@')),
        "`activity forget` could not find somebody"
    );
}

#[tokio::test]
async fn deletion_outlives_the_other_events_of_its_account() {
    let site = Site::new(0).await;
    site.queue(Who::Approved(0).event(Action::Entered, 0), QUIET);
    site.write().await;
    site.delete_account("approved0").await;
    // no flood: so many people that the oldest events go
    site.add_accounts("other", FLOOD_EVENTS).await;
    for n in 0..FLOOD_EVENTS {
        let mut event = ActivityEvent::new(Action::SignedIn, Way::Own);
        event.user = format!("other{n}");
        site.queue_large(event, n);
    }
    site.write_and_trim().await;
    let forgotten = site
        .identity
        .activity
        .forget(Actor::Operator, "approved0@example.com");
    forgotten.await.expect("forget the person");
}

#[tokio::test]
async fn person_is_forgotten_without_their_deletion() {
    const EMAIL: &str = "approved0@example.com";
    let site = Site::new(0).await;
    let mut added = Who::Operator.event(Action::UserAdded, 0);
    added.details.push(Detail::fact(DetailKey::Email, EMAIL));
    site.queue(added, QUIET);
    site.write().await;
    let user = "approved0".into();
    site.submit(UserChange::Delete { user }).await;
    let forgotten = site.identity.activity.forget(Actor::Operator, EMAIL);
    forgotten.await.expect("forget the person");
    assert_eq!(site.search(QUIET).await.events[0].details, []);
}

#[tokio::test]
async fn person_is_forgotten_although_a_later_account_has_their_email_address() {
    const EMAIL: &str = "approved1@example.com";
    let site = Site::new(0).await;
    let mut added = Who::Operator.event(Action::UserAdded, 0);
    added.details.push(Detail::fact(DetailKey::Email, EMAIL));
    site.queue(added, QUIET);
    site.write().await;
    let user = "approved0".into();
    site.submit(UserChange::Delete { user }).await;
    let forgotten = site.identity.activity.forget(Actor::Operator, EMAIL);
    forgotten.await.expect("forget the earlier account");
    assert_eq!(site.search(QUIET).await.events[0].details, []);
}

#[tokio::test]
async fn forgetting_spares_a_person_who_was_deleted_under_another_email_address() {
    const EMAIL: &str = "approved1@example.com";
    let site = Site::new(0).await;
    let mut added = Who::Operator.event(Action::UserAdded, 0);
    added.details.push(Detail::fact(DetailKey::Email, EMAIL));
    site.queue(added, QUIET);
    site.write().await;
    site.delete_account("approved0").await;
    let refused = site.identity.activity.forget(Actor::Operator, EMAIL).await;
    assert!(matches!(refused, Err(Error::Conflict(_))), "{refused:?}");
    assert_eq!(site.search(QUIET).await.events[0].details.len(), 1);
}
