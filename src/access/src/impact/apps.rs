//! Apps: how access to the entries and the pages of an app differs between two moments.

use std::collections::BTreeSet;

use sojourn_base::config::{
    AppConfig, ProxyRoute, RuleScope, SettingsProblem, Target, is_at_or_below, web_origin,
};
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;

use super::Snapshot;
use super::comparison::Comparison;
use super::upstreams::share_server;
use crate::entries::{entries, rule_on_entry};
use crate::stripped::below;
use crate::{
    AccessRules, AccessTarget, Audience, OTHER_METHOD, Routing, Ruling, invalid_setting,
    is_on_device, split_web_uri,
};

/// An app, and the rules by which it is judged.
pub(super) type Judged<'a> = (&'a AppConfig, &'a Snapshot<'a>);

/// A page of a moved app, at its old and its new URL.
pub(super) struct MovedPage<'a> {
    pub comparison: Comparison<'a>,
    /// The app inside the moved one to which the old URL belongs.
    inner_app: Option<String>,
    /// False if either URL belongs to another app, and only an external proxy knows which service answers there.
    is_certain: bool,
    /// Whether a rule for the new URL would restrict an old page too, as `/v2/admin` does in a move from `/` to `/v2`.
    is_among_old_pages: bool,
}

/// The app before a change. If it is new, it may be a renamed one: an app that gives up its upstream in the same change.
pub(super) fn find_earlier<'a>(
    app: &AppConfig,
    before: &Snapshot<'a>,
    after: &Snapshot<'_>,
) -> Option<&'a AppConfig> {
    let is_renamed = |old: &&AppConfig| {
        let has_its_server = |other: &AppConfig| {
            let routes = old.route.as_ref().zip(other.route.as_ref());
            routes.is_some_and(|(old, new)| share_server(old, new))
        };
        has_its_server(app) && !after.app(&old.name).is_some_and(has_its_server)
    };
    // of several, one that has not moved needs no comparison
    let renamed = || {
        before
            .apps
            .iter()
            .filter(is_renamed)
            .min_by_key(|old| old.url != app.url)
    };
    before.app(&app.name).or_else(renamed)
}

/// An app that had no entry has not moved: nobody could enter it.
pub(super) fn has_moved(earlier: &AppConfig, app: &AppConfig) -> bool {
    let is_same = earlier.url == app.url
        && earlier.connection.callbacks == app.connection.callbacks
        && earlier.connection.device == app.connection.device;
    !is_same && !entries(earlier).is_empty()
}

/// The earlier entries whose place this one takes. A test site that is open to all must not stand for the
/// real one, so if in doubt there are several, and all of them restrict it.
fn predecessors<'a>(entry: &str, earlier: &[&'a str], now: &[&str]) -> Vec<&'a str> {
    let host = |url: &str| split_web_uri(url).map(|(host, _)| host.to_owned());
    let earlier = || earlier.iter().copied();
    let candidates: [Vec<&str>; 4] = [
        earlier().filter(|old| *old == entry).collect(),
        earlier().filter(|old| !now.contains(old)).collect(),
        earlier().filter(|old| host(old) == host(entry)).collect(),
        earlier().collect(),
    ];
    let found = candidates.into_iter().find(|urls| !urls.is_empty());
    found.unwrap_or_default()
}

/// Compares each entry of an app with the one that it replaces. Nobody could enter an app without an entry,
/// nor sign in to a new client. A new app behind a proxy changes nothing for its service.
pub(super) fn compare_entries<'a>(
    (earlier, before): (Option<&AppConfig>, &AccessRules),
    (app, after): (&AppConfig, &'a AccessRules),
) -> Vec<Comparison<'a>> {
    let compare = |entry: &str| {
        let before = match earlier {
            Some(earlier) => {
                let urls = predecessors(entry, &entries(earlier), &entries(app)).into_iter();
                let rulings = urls.map(|url| rule_on_entry(before, earlier, url));
                rulings.collect::<Ruling<'_>>().audience()
            }
            None => app.is_client().then(Audience::nobody)?,
        };
        Some(Comparison {
            target: format!("app:{}", app.name),
            before,
            after: rule_on_entry(after, app, entry),
        })
    };
    entries(app).into_iter().filter_map(compare).collect()
}

/// Where the pages of an app begin. A client may stand behind a proxy, too.
pub(super) fn start_page(app: &AppConfig) -> Option<AccessTarget<'_>> {
    let mut callbacks = app
        .connection
        .callbacks
        .iter()
        .filter(|url| !is_on_device(url));
    let url = Some(app.url.as_str()).filter(|url| !url.is_empty());
    AccessTarget::of_url(url.or_else(|| web_origin(callbacks.next()?))?).ok()
}

/// Compares the pages of an app, for each method that a rule names. Those below its URL move with it. If it
/// leaves a host that it had to itself, each path is also compared with the same one at the new host,
/// because the URL may be only its start page.
///
/// A page belongs to the service that answers it. So the pages of an inner app are compared too, unless they go to
/// another upstream, or that app has moved along.
///
/// Where something else says who may enter, `groups` or the sign-in to a client, only the pages matter that
/// were more restricted than the start page.
pub(super) fn compare_pages<'a>(
    (earlier, before): Judged<'_>,
    (app, after): Judged<'a>,
) -> Vec<MovedPage<'a>> {
    let [Some(old), Some(new)] = &[earlier, app].map(start_page) else {
        return Vec::new();
    };
    let scope = RuleScope::Host(old.host().to_owned());
    let was_alone = || {
        before
            .apps
            .iter()
            .all(|other| other.name == earlier.name || !other.scopes().contains(&scope))
    };
    let gets_only_its_path =
        is_routed_by_path((earlier, before)) || is_routed_by_path((app, after));
    let takes_all_paths = old.host() != new.host() && !gets_only_its_path && was_alone();
    let is_proxied = app.route.is_some();
    let keeps_callbacks = earlier.connection.callbacks == app.connection.callbacks;
    let names_no_url = earlier.url.is_empty() || (app.url.is_empty() && keeps_callbacks);
    // a client that names no URL has pages only at a host of its own
    if names_no_url && !takes_all_paths && !is_proxied {
        return Vec::new();
    }
    let (mut paths, mut methods) = (BTreeSet::new(), BTreeSet::from([OTHER_METHOD]));
    before
        .rules
        .list_named(old.host(), &mut paths, &mut methods);
    after.rules.list_named(new.host(), &mut paths, &mut methods);
    let [old_base, new_base] =
        [old, new].map(|url| url.path().unwrap_or_default().trim_end_matches('/'));
    let mut pairs = BTreeSet::from([(old_base.to_owned(), new_base.to_owned())]);
    for path in paths {
        for base in [old_base, new_base]
            .into_iter()
            .filter(|prefix| is_at_or_below(path, prefix))
        {
            let rest = &path[base.len()..];
            pairs.insert((format!("{old_base}{rest}"), format!("{new_base}{rest}")));
        }
        if takes_all_paths && !path.is_empty() {
            pairs.insert((path.to_owned(), path.to_owned()));
        }
        // the built-in proxy may send the upstream the same path from another URL
        if let (Some(old_route), Some(route)) = (&earlier.route, &app.route) {
            let prefixes = [old_route, route].map(ProxyRoute::stripped_path);
            for rest in prefixes.iter().filter_map(|prefix| below(path, prefix)) {
                let [old_path, new_path] = prefixes.map(|prefix| format!("{prefix}{rest}"));
                if is_at_or_below(&old_path, old_base) && is_at_or_below(&new_path, new_base) {
                    pairs.insert((old_path, new_path));
                }
            }
        }
    }
    let is_guarded_by_sign_in = (app.has_callbacks() || earlier.has_callbacks()) && !is_proxied;
    let has_other_guard = app.wanted.is_some() || is_guarded_by_sign_in;
    let start = before.rules.rule_on(old).audience();
    let moves_down = old.host() == new.host() && is_at_or_below(new_base, old_base);
    let mut pages = Vec::new();
    for (old_path, new_path) in &pairs {
        let old_place = (old.host(), old_path.as_str());
        let new_place = (new.host(), new_path.as_str());
        let inner_app = before.find_other_owner(&earlier.name, old_place);
        let new_owner = after.find_other_owner(&app.name, new_place);
        let is_own = old_path == old_base || (inner_app.is_none() && new_owner.is_none());
        let has_moved_along = inner_app
            .zip(new_owner)
            .is_some_and(|(inner, owner)| owner.is_app(&inner.name));
        let is_of_other_service = has_other_upstream((earlier, before), old_place)
            || has_other_upstream((app, after), new_place);
        if !is_own && (has_moved_along || is_of_other_service) {
            continue;
        }
        let places = [old_place, new_place];
        for comparison in Comparison::of_methods(places, &methods, &before.rules, &after.rules) {
            let was_unused = is_own && comparison.before == Audience::nobody();
            let was_restricted = start.exceeds(&comparison.before) && !was_unused;
            if was_restricted || !has_other_guard {
                pages.push(MovedPage {
                    comparison,
                    inner_app: inner_app
                        .filter(|inner| !is_own && !inner.is_removed)
                        .map(|inner| inner.name.clone()),
                    is_certain: is_own || is_proxied || earlier.route.is_some(),
                    is_among_old_pages: moves_down && old_path != old_base,
                });
            }
        }
    }
    pages
}

/// Whether the built-in proxy sends an app only the pages below its URL.
fn is_routed_by_path((app, snapshot): Judged<'_>) -> bool {
    let mut hosts = snapshot.table.hosts_of(&app.name).into_iter();
    hosts.any(|app| app.access.is_routed_by_path)
}

/// Whether the built-in proxy sends a page to a server that is not the app's.
fn has_other_upstream((app, snapshot): Judged<'_>, (host, path): (&str, &str)) -> bool {
    let probe = AccessTarget::probe(host, path, OTHER_METHOD);
    let Routing::App(routed) = snapshot.routes.find(&probe) else {
        return false;
    };
    let shares_server = |route| share_server(route, &routed.route);
    routed.name != app.name && !app.route.as_ref().is_some_and(shares_server)
}

/// Refuses a move that lets anybody new in, except by its `groups`, or by a rule that the same change has
/// `written`.
pub(super) fn check_move(
    earlier: Judged<'_>,
    now: Judged<'_>,
    written: &BTreeSet<&Target>,
) -> Result<()> {
    let (app, after) = now;
    let is_gain =
        |comparison: &Comparison<'_>| comparison.opens() && !comparison.is_decided_by(written);
    let field = if app.is_client() { "callbacks" } else { "url" };
    let entries = compare_entries((Some(earlier.0), &earlier.1.rules), (app, &after.rules));
    if let Some(gain) = entries.into_iter().find(is_gain)
        && app.wanted.is_none()
    {
        let message = text!(
            "refusal-app-move-opens",
            name = &app.name,
            audience = gain.after.audience().to_view().to_string()
        );
        return Err(Error::Invalid { field, message });
    }
    let mut pages = compare_pages(earlier, now);
    pages.retain(|page| page.is_certain);
    let Some(page) = pages.iter().find(|page| is_gain(&page.comparison)) else {
        return Ok(());
    };
    let gain = &page.comparison;
    let message = format!(
        "at its new place, a page of the app {} would be open to more people than before: {}, to {}",
        app.name,
        gain.target,
        gain.after.audience().to_view()
    );
    // any other rule would need one more, a level further down
    let audience = if page.is_among_old_pages {
        Audience::nobody()
    } else {
        find_narrowest(&gain.target, &pages)
    };
    let mut hint = suggest_rule(&gain.target, &audience);
    if let Some(inner) = &page.inner_app {
        hint = format!(
            "move the app {inner} first; or, for a page that no longer follows {inner}, {hint}"
        );
    }
    Err(invalid_setting(field, SettingsProblem::new(message, hint)))
}

/// The audience that exceeds none of the old `pages` whose place `target` may take.
///
/// After a move from `/lms` to `/`, the new `/lms/admin` may be the old one, or the old `/lms/lms/admin`.
fn find_narrowest(target: &str, pages: &[MovedPage<'_>]) -> Audience {
    let comparisons = pages.iter().map(|page| &page.comparison);
    let audiences: Vec<&Audience> = comparisons
        .filter(|comparison| comparison.target == target)
        .map(|comparison| &comparison.before)
        .collect();
    let narrowest = audiences
        .iter()
        .find(|one| !audiences.iter().any(|other| one.exceeds(other)));
    narrowest.map_or_else(Audience::nobody, |&audience| audience.clone())
}

/// Says how to write the rule that gives a moved `page` the audience that it had.
fn suggest_rule(page: &str, audience: &Audience) -> String {
    if *audience == Audience::nobody() {
        return format!(
            "first run `sojourn settings set 'access.{page}={{\"clients_only\":true}}'`, or add that rule to your file"
        );
    }
    let audience = audience.to_view();
    let who = match audience.groups.as_slice() {
        [] => "--everyone".to_owned(),
        [groups] if !groups.is_empty() => format!("--groups {}", groups.join(",")),
        _ => return format!("first add an access rule for {page} that admits {audience}"),
    };
    let mut hint = format!("first run `sojourn settings allow '{page}' {who}`");
    if !audience.options.is_empty() {
        hint += &format!(" with the page's options{}", audience.options.suffix());
    }
    hint + ", or add that rule to your file"
}
