//! Tests of the plan as a pure function, of entries, and of writes that meet a newer account.

use std::collections::{BTreeSet, HashMap, HashSet};

use sojourn_base::config::{LdapKind, Secret};
use sojourn_base::limits::GROUPS_MAX;
use sojourn_store::state::{Role, UserRow, format};

use super::accounts::{Account, KnownAccounts};
use super::confirmation::{Findings, Unconfirmed};
use super::decision::{Decision, decide};
use super::entry::{DisabledBy, Entry, Person, filter_for_id};
use super::gaps::GroupUses;
use super::password_stamp::{PasswordValue, PasswordWatch, ShownPassword};
use super::plan::Plan;
use super::read::{Group, Listing};
use super::rules::Rules;
use super::skip::{Reason, Skip};
use super::sync::Goal;
use super::*;
use crate::{Actor, AdminAction, Identity, User};

const NOW: i64 = 1_790_000_000_000;

fn directory() -> LdapConfig {
    LdapConfig {
        name: "corp".into(),
        kind: LdapKind::Standard,
        urls: vec!["ldaps://dc.invalid".into()],
        bind_dn: "cn=reader".into(),
        bind_password: Secret::new("secret"),
        base_dn: "dc=example".into(),
        user_filter: String::new(),
        group_filter: String::new(),
        id_attribute: "entryUUID".into(),
        username_attribute: "uid".into(),
        trust_email: true,
        allows_unseen_password_changes: false,
    }
}

fn rules() -> Rules {
    Rules {
        directory: directory(),
        needed_groups: HashSet::new(),
        group_uses: GroupUses::new(),
        passwords: PasswordWatch::default(),
        reports_unseen_passwords: true,
        implies_first_names: true,
        chosen_users: BTreeSet::new(),
        is_confirmed: false,
        invitations: HashMap::new(),
        now: NOW,
    }
}

fn person(name: &str) -> Person {
    Person {
        dn: format!("uid={name},dc=example"),
        id: format!("entry-{name}"),
        emails: vec![format!("{name}@example.com")],
        ..Person::default()
    }
}

fn with_email(name: &str, of: &str) -> Person {
    Person {
        emails: person(of).emails,
        ..person(name)
    }
}

fn group(name: &str, members: &[&str]) -> Group {
    Group {
        dn: format!("cn={name},dc=example"),
        name: name.into(),
        is_selected: true,
        members: members
            .iter()
            .map(|it| format!("{it}, DC=Example"))
            .collect(),
        ..Group::default()
    }
}

fn local(name: &str, edit: impl FnOnce(&mut User)) -> Account {
    let mut user = User {
        id: name.into(),
        email: format!("{name}@example.com"),
        ..User::for_tests()
    };
    edit(&mut user);
    let row = Arc::new(UserRow {
        user: Arc::new(user),
        password_hash: String::new(),
    });
    Account { row, link: None }
}

fn linked(name: &str, edit: impl FnOnce(&mut User)) -> Account {
    let link = ProviderAccount {
        provider: "corp".into(),
        issuer: ProviderAccount::LDAP_ISSUER.into(),
        subject: person(name).id,
        user: name.into(),
        email: format!("{name}@example.com"),
        linked_at: 0,
        last_used: None,
    };
    Account {
        link: Some(link),
        ..local(name, edit)
    }
}

fn listing(people: &[Person], groups: &[Group]) -> Listing {
    Listing {
        people: people.to_vec(),
        groups: groups.to_vec(),
        ..Listing::default()
    }
}

fn decide_by(
    rules: &Rules,
    listing: Listing,
    accounts: &[Account],
    unconfirmed: &Unconfirmed,
) -> Decision {
    let known = KnownAccounts {
        list: accounts.to_vec(),
        ..KnownAccounts::default()
    };
    decide(listing, &known, rules, unconfirmed)
}

fn plan_by(rules: &Rules, listing: Listing, accounts: &[Account]) -> Plan {
    decide_by(rules, listing, accounts, &Unconfirmed::nothing()).plan
}

fn plan(people: &[Person], accounts: &[Account]) -> Plan {
    plan_by(&rules(), listing(people, &[]), accounts)
}

fn actions(plan: &Plan) -> Vec<(LdapAction, &str)> {
    let steps = plan.steps.iter();
    steps.map(|it| (it.action(), &*it.after.email)).collect()
}

fn reasons(plan: &Plan) -> Vec<Reason> {
    plan.skipped.iter().map(|skip| skip.reason).collect()
}

#[test]
fn email_links_only_a_safe_account() {
    let safe = plan(&[person("ada")], &[local("ada", |_| {})]);
    assert_eq!(actions(&safe), [(LdapAction::Link, "ada@example.com")]);
    for (account, reason) in [
        (local("ada", |it| it.admin = true), Reason::AccountHasRole),
        (
            local("ada", |it| it.role = Some(Role::Support)),
            Reason::AccountHasRole,
        ),
        (
            local("ada", |it| it.verified = false),
            Reason::AccountUnverified,
        ),
        (
            local("ada", |it| it.disabled = true),
            Reason::AccountDisabled,
        ),
    ] {
        let refused = plan(&[person("ada")], &[account]);
        assert_eq!(
            (actions(&refused), reasons(&refused)),
            (vec![], vec![reason])
        );
    }
    let mut distrusting = rules();
    distrusting.directory.trust_email = false;
    let people = [person("ada"), person("bob")];
    let refused = plan_by(&distrusting, listing(&people, &[]), &[local("ada", |_| {})]);
    assert_eq!(reasons(&refused), [Reason::EmailNotTrusted]);
    assert_eq!(actions(&refused), [(LdapAction::Add, "bob@example.com")]);
    assert!(!refused.steps[0].after.verified);
}

#[test]
fn entries_with_one_email_or_id_get_nothing() {
    let people = [person("ada"), with_email("eve", "ada")];
    let contested = plan(&people, &[local("ada", |_| {})]);
    assert_eq!(actions(&contested), []);
    assert_eq!(reasons(&contested), [Reason::RepeatedEmail; 2]);
    let twice = plan(
        &[person("ada"), with_email("ada", "eve")],
        &[linked("ada", |_| {})],
    );
    assert_eq!(actions(&twice), []);
    assert_eq!(reasons(&twice), [Reason::RepeatedId; 2]);
}

#[test]
fn imported_id_links_only_if_it_is_a_uuid() {
    for (id, action) in [
        ("00000000-0000-4000-8000-000000000001", LdapAction::Link),
        ("42", LdapAction::Add),
    ] {
        let eve = Person {
            id: id.into(),
            ..person("eve")
        };
        let planned = plan(&[eve], &[local("ada", |it| it.id = id.into())]);
        assert_eq!(actions(&planned), [(action, "eve@example.com")]);
    }
}

#[test]
fn id_from_another_attribute_names_it() {
    let directory = LdapConfig {
        id_attribute: "uidNumber".into(),
        ..directory()
    };
    let entry = Entry {
        dn: "cn=ada".into(),
        attributes: vec![("uidNumber".into(), vec![b"42".to_vec()])],
    };
    let id = entry.to_person(&directory, NOW).expect("read the entry").id;
    assert_eq!(id, "uidnumber=42");
    assert!(filter_for_id(&directory, &id).starts_with(r"(&(uidNumber=\34\32)"));
}

#[test]
fn email_is_freed_before_it_is_taken() {
    let accounts = [linked("ada", |_| {}), linked("bob", |_| {})];
    let chain = [
        with_email("new", "ada"),
        with_email("ada", "bob"),
        with_email("bob", "rob"),
    ];
    assert_eq!(
        actions(&plan(&chain, &accounts)),
        [
            (LdapAction::Update, "rob@example.com"),
            (LdapAction::Update, "bob@example.com"),
            (LdapAction::Add, "ada@example.com"),
        ]
    );
    let swap = plan(
        &[with_email("ada", "bob"), with_email("bob", "ada")],
        &accounts,
    );
    assert_eq!(
        actions(&swap),
        [
            (LdapAction::Update, "bob@example.com.invalid"),
            (LdapAction::Update, "bob@example.com"),
            (LdapAction::Update, "ada@example.com"),
        ]
    );
    let people = [with_email("ada", "bob"), with_email("bob", "cy")];
    let stuck = plan(&people, &[&accounts[..], &[local("cy", |_| {})]].concat());
    assert_eq!(
        (actions(&stuck), reasons(&stuck)),
        (vec![], vec![Reason::EmailTaken; 2])
    );
}

#[test]
fn hidden_email_and_stamp_change_nothing() {
    let hidden = Person {
        emails: Vec::new(),
        ..person("ada")
    };
    let kept = plan(
        &[hidden],
        &[linked("ada", |it| it.password_stamp = "1".into())],
    );
    assert_eq!(
        (actions(&kept), reasons(&kept)),
        (vec![], vec![Reason::NoEmail])
    );
}

fn shown(time: &str, password: &str) -> ShownPassword {
    let values = Vec::from_iter((!password.is_empty()).then(|| password.as_bytes().to_vec()));
    ShownPassword {
        time: time.into(),
        may_be_leftover: false,
        value: PasswordValue::of(&values),
    }
}

#[test]
fn only_a_new_password_is_a_change() {
    const OLD: &str = "20200101000000Z";
    const NEW: &str = "20300101000000Z";
    let watch = PasswordWatch {
        key: Some([1; 32]),
        synced_at: Some(NOW),
        lacked_times: true,
        maintained_times: false,
    };
    for (before, after, is_changed, may_be_outdated) in [
        (
            ("134344736000000005", ""),
            ("134344736000000004", ""),
            false,
            true,
        ),
        (
            ("134344736000000005", ""),
            ("134344736000000006", ""),
            true,
            false,
        ),
        (("134344736000000005", ""), ("0", ""), true, false),
        (("", ""), ("0", ""), false, false),
        (("", ""), (OLD, "a"), false, false),
        (("", ""), (NEW, ""), true, false),
        (("", "a"), (NEW, "a"), false, false),
        (("", "a"), (NEW, "b"), true, false),
        (("", "a"), (OLD, "b"), true, true),
        (("", "a"), ("", "b"), true, true),
        (("", "a"), ("", ""), false, true),
        ((OLD, "a"), (OLD, ""), false, false),
        ((OLD, "a"), (OLD, "b"), true, true),
        ((OLD, "a"), ("", "a"), false, true),
    ] {
        let known = watch.compare("", &shown(before.0, before.1), "ada").stamp;
        let compared = watch.compare(&known, &shown(after.0, after.1), "ada");
        assert_eq!(
            (compared.is_changed, compared.may_be_outdated),
            (is_changed, may_be_outdated),
            "{before:?} {after:?}"
        );
    }
}

#[test]
fn digest_depends_on_key_and_entry() {
    let watch = |byte| PasswordWatch {
        key: Some([byte; 32]),
        ..PasswordWatch::default()
    };
    let password = shown("", "a");
    let stamp = watch(1).compare("", &password, "ada").stamp;
    assert_ne!(watch(1).compare("", &password, "bob").stamp, stamp);
    let with_new_key = watch(2).compare(&stamp, &password, "ada");
    assert!(!with_new_key.is_changed && with_new_key.stamp != stamp);
    // the last release would take a digest for a new time
    assert_eq!(
        PasswordWatch::default().compare("", &password, "ada").stamp,
        ""
    );
}

#[test]
fn sync_enables_only_what_it_disabled() {
    for (by_sync, expires_at, is_enabled) in [
        (true, None, true),
        (true, Some(NOW + 1), true),
        (true, Some(NOW), false),
        (false, None, false),
    ] {
        let account = linked("ada", |it| {
            (it.disabled, it.disabled_by_sync, it.expires_at) = (true, by_sync, expires_at);
        });
        let enabling = plan(&[person("ada")], &[account]);
        assert_eq!(enabling.steps.len(), usize::from(is_enabled));
    }
}

#[test]
fn plan_is_held_above_five_and_a_fifth() {
    for (all, gone, is_held) in [
        (10, 5, false),
        (6, 5, true),
        (4, 3, true),
        (4, 2, false),
        (2, 1, false),
        (7, 6, true),
        (30, 6, false),
        (29, 6, true),
        (1, 1, true),
    ] {
        let names: Vec<String> = (0..all).map(|n| format!("u{n}")).collect();
        let accounts: Vec<Account> = names.iter().map(|it| linked(it, |_| {})).collect();
        let people: Vec<Person> = names[gone..].iter().map(|it| person(it)).collect();
        assert_eq!(
            plan(&people, &accounts).hold.is_some(),
            is_held,
            "{gone} of {all}"
        );
    }
    let names = ["a", "b", "c", "d", "e", "f"];
    let members = names.map(|name| linked(name, |it| it.groups = vec!["corp:staff".into()]));
    assert!(plan(&names.map(person), &members).hold.is_some());
}

#[test]
fn unreadable_entry_holds_a_plan_that_disables() {
    let accounts = [linked("ada", |_| {}), linked("bob", |_| {})];
    let people = [person("ada"), person("bob")];
    for (reason, found, is_held) in [
        (Reason::UnknownState, 1, true),
        (Reason::NoId, 1, true),
        (Reason::NoId, 2, false),
        (Reason::Inactive, 1, false),
    ] {
        let mut partial = listing(&people[..found], &[]);
        partial.skipped.push(Skip::new("uid=bob", "", reason));
        let hold = plan_by(&rules(), partial, &accounts).hold;
        assert_eq!(hold.is_some(), is_held, "{reason:?}");
    }
}

#[test]
fn held_group_is_not_displaced_by_its_successor() {
    let names = ["a", "b", "c", "d", "e", "f"];
    let mut full = vec!["corp:old".to_owned()];
    full.extend((1..GROUPS_MAX).map(|n| format!("own{n:03}")));
    let accounts = names.map(|name| linked(name, |it| it.groups.clone_from(&full)));
    let renamed = group("new", &["uid=a", "uid=b"]);
    let held = plan_by(&rules(), listing(&names.map(person), &[renamed]), &accounts);
    assert!(held.hold.is_some());
    assert_eq!(actions(&held), []);
}

#[test]
fn only_a_complete_read_replaces_a_confirmation() {
    let accounts = ["ada", "bob", "cy"].map(|name| linked(name, |_| {}));
    let people = ["ada", "bob", "cy"].map(person);
    let findings =
        |listing| decide_by(&rules(), listing, &accounts, &Unconfirmed::Everything).findings;
    assert_eq!(findings(listing(&people, &[])), Some(Findings::new()));
    assert_eq!(findings(listing(&people[..1], &[])), None);
    for reason in [Reason::NoId, Reason::PosixGroupsUnread] {
        let mut partial = listing(&people[..2], &[]);
        partial.skipped.push(Skip::new("dc=example", "", reason));
        assert_eq!(findings(partial), None, "{reason:?}");
    }
    let mut from_fallback = listing(&people, &[]);
    from_fallback.trust = primary_server::Trust::Fallback;
    assert_eq!(findings(from_fallback), None);
}

#[test]
fn marks_of_active_directory_need_no_confirmation() {
    let accounts = ["ada", "bob", "cy"].map(|name| linked(name, |_| {}));
    let mut people = ["ada", "bob", "cy"].map(person);
    people[1].disabled = Some(DisabledBy::ActiveDirectory);
    people[2].disabled = Some(DisabledBy::OtherMark);
    let decision = decide_by(
        &rules(),
        listing(&people, &[]),
        &accounts,
        &Unconfirmed::Everything,
    );
    assert_eq!(
        actions(&decision.plan),
        [(LdapAction::Disable, "bob@example.com")]
    );
    assert_eq!((decision.held.len(), decision.findings), (1, None));
}

#[test]
fn unconfirmed_group_displaces_no_other() {
    let accounts = [linked("ada", |user| user.groups = vec!["corp:ops".into()])];
    let same_name = Group {
        dn: "cn=ops,ou=guests,dc=example".into(),
        ..group("ops", &[])
    };
    let found = listing(&[person("ada")], &[group("ops", &["uid=ada"]), same_name]);
    let decision = decide_by(&rules(), found, &accounts, &Unconfirmed::Everything);
    assert_eq!((decision.plan.steps.len(), decision.held.len()), (0, 1));
}

#[test]
fn groups_nest_through_cycles_and_unselected_ones() {
    let hidden = Group {
        is_selected: false,
        ..group("hidden", &["UID=Ada", "cn=all"])
    };
    let same_name = Group {
        dn: "cn=admins,ou=guests,dc=example".into(),
        ..group("admins", &["uid=ada"])
    };
    let groups = [
        hidden,
        group("staff", &["cn=hidden"]),
        group("all", &["cn=staff", "cn=all"]),
        group("admins", &[]),
        same_name,
        group("a,b", &["uid=ada"]),
    ];
    let account = linked("ada", |it| {
        it.groups = vec!["corp:old".into(), "own".into()]
    });
    let nested = plan_by(&rules(), listing(&[person("ada")], &groups), &[account]);
    assert_eq!(
        nested.steps[0].after.groups,
        ["corp:all", "corp:staff", "own"]
    );
    assert_eq!(
        reasons(&nested),
        [
            Reason::GroupSameName,
            Reason::GroupSameName,
            Reason::GroupName
        ]
    );
}

#[test]
fn different_names_stay_different() {
    use distinguished_name::normalize;
    let ada = normalize("cn=ada,dc=example");
    assert_eq!(normalize("CN=Ada, DC=example#'01'B"), ada);
    for other in [
        r"cn=ada\0Adc\0Aexample",
        r"cn=ada\0Adc\0Aexample#',ou=guests,dc=example",
        "cn=ada,dc=example#',ou=guests,dc=example",
    ] {
        assert_ne!(normalize(other), ada, "{other}");
    }
}

#[test]
fn surplus_groups_displace_no_needed_one() {
    let groups: Vec<Group> = (0..100)
        .map(|n| group(&format!("g{n:02}"), &["uid=ada"]))
        .collect();
    let mut rules = rules();
    rules.needed_groups.insert("corp:g99".into());
    let account = linked("ada", |it| {
        it.groups = vec!["corp:g98".into(), "own".into()]
    });
    let crowded = plan_by(&rules, listing(&[person("ada")], &groups), &[account]);
    let kept = &crowded.steps[0].after.groups;
    assert_eq!(kept.len(), GROUPS_MAX);
    assert_eq!(kept[GROUPS_MAX - 3..], ["corp:g98", "corp:g99", "own"]);
    assert_eq!(reasons(&crowded), [Reason::TooManyGroups]);
}

#[test]
fn active_directory_entry_has_guid_and_state() {
    let directory = LdapConfig {
        kind: LdapKind::ActiveDirectory,
        id_attribute: "objectGUID".into(),
        ..directory()
    };
    let read = |flags: &str, expires: &str| {
        let attributes = [
            ("objectguid", (0..16).collect()),
            ("userAccountControl", flags.into()),
            ("accountExpires", expires.into()),
        ];
        let entry = Entry {
            dn: "cn=ada".into(),
            attributes: attributes
                .map(|(name, value): (_, Vec<u8>)| (name.to_owned(), vec![value]))
                .into(),
        };
        let person = entry.to_person(&directory, NOW);
        person.map(|person| (person.id, person.disabled))
    };
    let id = "03020100-0504-0706-0809-0a0b0c0d0e0f";
    // `NOW` is 134344736000000000 in the time of Windows
    for expires in ["0", "9223372036854775807", "134344736010000000"] {
        assert_eq!(read("512", expires), Ok((id.to_owned(), None)));
    }
    let disabled = Ok((id.to_owned(), Some(DisabledBy::ActiveDirectory)));
    assert_eq!(read("512", "134344736000000000"), disabled);
    assert_eq!(read("514", "0"), disabled);
    assert_eq!(read("", "0"), Err(Reason::UnknownState));
    let filter = filter_for_id(&directory, id);
    assert!(
        filter.starts_with(r"(&(objectGUID=\00\01\02\03\04\05"),
        "{filter}"
    );
}

async fn plan_for(identity: &Identity, people: &[Person]) -> Plan {
    let known = identity.users.query(KnownAccounts::load_linked).await;
    let known = known.expect("load the accounts");
    let directory = directory();
    let planned = identity.ldap_sync.compare(
        &directory,
        known,
        listing(people, &[]),
        &directory.urls[0],
        Goal::Sync(DoubtfulPlan::Apply),
    );
    planned.await.expect("plan").decision.plan
}

/// Writes the plan's steps, and returns how many were refused because their accounts had changed.
async fn write(identity: &Identity, mut plan: Plan) -> usize {
    let written = identity
        .ldap_sync
        .write(&directory(), &mut plan.steps)
        .await;
    written.expect("write the plan")
}

#[tokio::test]
async fn admins_decision_wins_against_an_older_plan() {
    let (identity, _) = Identity::with_in_memory_log();
    identity.edit_config(|config| config.ldap = Some(directory()));
    let administration = &identity.administration;
    let ada = [person("ada")];
    let twin = plan_for(&identity, &[with_email("ada", "eve")]).await;
    assert_eq!(write(&identity, plan_for(&identity, &ada).await).await, 0);
    assert_eq!(write(&identity, twin).await, 1, "an entry has one account");

    assert_eq!(write(&identity, plan_for(&identity, &[]).await).await, 0);
    let enabling = plan_for(&identity, &ada).await;
    let disabled = administration.change_account("ada@example.com", AdminAction::Disable);
    disabled.await.expect("disable the account");
    assert_eq!(write(&identity, enabling).await, 1);
    assert_eq!(actions(&plan_for(&identity, &ada).await), []);

    identity.import_for_tests("bob", "bob@example.com").await;
    let verified = administration.change_account("bob@example.com", AdminAction::ApproveAndVerify);
    verified.await.expect("verify the address");
    let linking = plan_for(&identity, &[person("bob")]).await;
    let promoted = administration.change_account("bob@example.com", AdminAction::MakeAdmin);
    promoted.await.expect("make an admin");
    assert_eq!(write(&identity, linking).await, 1);
    assert!(!identity.ldap.manages("bob").await.expect("find the link"));
}

#[tokio::test]
async fn groups_lapse_only_without_the_directory() {
    let (identity, log) = Identity::with_in_memory_log();
    identity.edit_config(|config| config.ldap = Some(directory()));
    let mut adding = plan_for(&identity, &[person("ada")]).await;
    adding.steps[0].after.groups = vec!["corp:staff".into()];
    write(&identity, adding).await;
    log.advance(400 * 86_400_000);
    for (ldap, is_on_trial, count) in [
        (Some(directory()), false, 1),
        (None, true, 1),
        (None, false, 0),
    ] {
        let written = identity
            .settings_store
            .write_settings(Actor::System, |_, draft| {
                draft.record.trial = is_on_trial.then(Default::default);
                Ok(())
            });
        written.await.expect("begin or end a trial");
        identity.edit_config(|config| config.ldap = ldap);
        identity
            .providers
            .end_lapsed_groups()
            .await
            .expect("look for lapsed groups");
        let ada = identity
            .administration
            .find_account("ada@example.com")
            .await;
        assert_eq!(ada.expect("find the account").groups.len(), count);
    }
}

#[test]
fn owners_of_a_private_group_are_counted() {
    let entry = |dn: &str, uids: &[&str]| Entry {
        dn: dn.into(),
        attributes: vec![
            ("gidNumber".into(), vec![b"500".to_vec()]),
            (
                "uid".into(),
                uids.iter().map(|it| it.as_bytes().to_vec()).collect(),
            ),
        ],
    };
    let mut users = posix::PosixUsers::default();
    users.add(&entry("uid=eve", &["zoe", "eve", "ada"]));
    users.add(&entry("uid=kim", &["kim"]));
    assert_eq!(
        users.members_of(&entry("cn=eve", &[])),
        (vec!["uid=kim"], 1)
    );
}

#[tokio::test]
async fn new_fields_of_the_status_wait_for_the_upgrade() {
    let (identity, log) = Identity::with_in_memory_log();
    identity.edit_config(|config| config.ldap = Some(directory()));
    let directory = directory();
    let people = listing(&[person("ada")], &[]);
    let decision = decide_by(&rules(), people, &[], &Unconfirmed::nothing());
    for (number, is_set) in [(format::PREVIOUS, false), (format::NEWEST, true)] {
        log.set_format(number);
        let recorded = identity.ldap_sync.record(&directory, NOW, Ok(&decision));
        recorded.await.expect("record the sync");
        let status = identity.ldap.status().expect("read the status");
        assert_eq!(status.lacks_change_times, is_set, "{number}");
        assert_eq!(!status.gaps.is_empty(), is_set, "{number}");
    }
}
