//! Rules: all entries, indexed by host, and those that cover each reading of a request.

use std::collections::BTreeSet;
use std::iter;

use foldhash::{HashMap, HashSet};
use sojourn_base::config::{AccessRule, RuleScope, Who, is_at_or_below};
use sojourn_store::state::User;

use super::covering::{Around, Covering, is_exempt_from_paths};
use super::entry::Entry;
use super::ruling::{Reading, Readings, Ruling};
use super::scope_rules::{PathMatch, ScopeRules};
use super::{AccessTarget, Ambiguity, parse_host, path_variants, stays_in_service};

/// All entries, prepared for decisions.
#[derive(Debug, Default)]
pub struct AccessRules {
    by_host: HashMap<String, ScopeRules>,
    /// By `.domain`.
    by_domain: HashMap<String, ScopeRules>,
    /// The different lengths of these domains, the longest first. Only such ends of a host are looked up.
    domain_lengths: Vec<usize>,
    /// The entries for the sign-in to OIDC clients, by their names.
    by_app: HashMap<String, Vec<Entry>>,
    /// Whether any rule has `send_groups`. Otherwise a check does not look for one.
    chooses_groups: bool,
    /// The hosts where an entry has `sign`.
    signed_hosts: HashSet<String>,
}

/// The order of the entries does not matter.
impl FromIterator<Entry> for AccessRules {
    fn from_iter<Entries: IntoIterator<Item = Entry>>(entries: Entries) -> Self {
        let mut rules = Self::default();
        let mut by_scope: HashMap<RuleScope, Vec<Entry>> = HashMap::default();
        for entry in entries {
            let scope = entry.target().scope.clone();
            rules.chooses_groups |= entry.policy().send_groups.is_some();
            if entry.policy().signs {
                rules.signed_hosts.insert(scope.to_string());
            }
            by_scope.entry(scope).or_default().push(entry);
        }
        for (scope, entries) in by_scope {
            match scope {
                RuleScope::Host(host) => _ = rules.by_host.insert(host, ScopeRules::new(entries)),
                RuleScope::Subdomains(domain) => {
                    rules.by_domain.insert(domain, ScopeRules::new(entries));
                }
                RuleScope::App(name) => _ = rules.by_app.insert(name, entries),
            }
        }
        let lengths: BTreeSet<usize> = rules.by_domain.keys().map(String::len).collect();
        rules.domain_lengths = lengths.into_iter().rev().collect();
        rules
    }
}

impl AccessRules {
    /// Prepares rules without apps. [`AccessEntries`](super::AccessEntries) has those of the settings.
    pub fn new(rules: &[AccessRule]) -> Self {
        rules.iter().cloned().map(Entry::from).collect()
    }

    /// The entries that decide about a request.
    #[inline]
    pub fn rule_on(&self, target: &AccessTarget<'_>) -> Ruling<'_> {
        let mut readings = match self.read_target(target) {
            Ok(readings) => readings,
            Err(ambiguity) => return ambiguity.into(),
        };
        let path = target.path().unwrap_or_default();
        for reading in &mut readings {
            // a case-sensitive service sees another path here, which no entry opened
            let opens_other_spelling = |entry: &Entry| {
                !path.starts_with(&entry.target().path) && entry.policy().admits(&Who::Anyone)
            };
            let opening = reading
                .deciding()
                .filter(|entry| opens_other_spelling(entry));
            match opening.map(|entry| entry.policy().is_public()).max() {
                Some(true) => *reading = Reading::Ambiguous(Ambiguity::Path),
                Some(false) => reading.limit_to_people(),
                None => {}
            }
        }
        Ruling(readings)
    }

    /// Whether the service at a host gets a signed identity. `host` is as [`AccessTarget::host`] returns it.
    pub fn signs(&self, host: &str) -> bool {
        self.signed_hosts.contains(host)
    }

    /// Adds the paths and the methods that the entries for a host name.
    pub fn list_named<'r>(
        &'r self,
        host: &str,
        paths: &mut BTreeSet<&'r str>,
        methods: &mut BTreeSet<&'r str>,
    ) {
        for target in self.entries_for(host).map(Entry::target) {
            paths.insert(&target.path);
            methods.extend(target.methods.iter().map(String::as_str));
        }
    }

    /// The groups of a user that were chosen for the service at `host`, which is as in a `Host`
    /// header. `None` if the service gets all groups.
    pub fn choose_groups(&self, host: &str, user: &User) -> Option<Vec<String>> {
        if !self.chooses_groups {
            return None;
        }
        let host = parse_host(host)?;
        let mut entries = self.entries_for(&host);
        let chosen = entries.find_map(|entry| entry.policy().send_groups.as_ref())?;
        let is_chosen = |group: &&String| {
            chosen.iter().any(|name| match name.strip_suffix('*') {
                Some(beginning) => group.starts_with(beginning),
                None => name == *group,
            })
        };
        Some(user.groups.iter().filter(is_chosen).cloned().collect())
    }

    /// All entries, in no order.
    pub fn entries(&self) -> impl Iterator<Item = &Entry> {
        let lists = self.by_host.values().chain(self.by_domain.values());
        let sign_ins = self.by_app.values().flatten();
        lists.flat_map(ScopeRules::all).chain(sign_ins)
    }

    /// The entries of a host, and then those of its wildcards. `host` may be a wildcard itself.
    pub fn entries_for(&self, host: &str) -> impl Iterator<Item = &Entry> {
        self.lists_for(host).flat_map(ScopeRules::all)
    }

    /// The entries that cover a path, which is written as in rules. Without a method, it has those of all methods.
    pub fn list_around(&self, host: &str, path: &str, method: Option<&str>) -> Around<'_> {
        let folded = path_variants::fold_unicode(path);
        let mut around = Around::new();
        for rules in self.lists_for(host) {
            for (entry, fit) in rules.matching(path, &folded) {
                if fit == PathMatch::Covered && may_apply(entry, method) {
                    around.push(entry);
                }
            }
        }
        around
    }

    pub(super) fn sign_in_entries(&self, name: &str) -> &[Entry] {
        self.by_app.get(name).map_or(&[], Vec::as_slice)
    }

    /// The entries for each pattern that covers a host: its name, and then the longest domain first.
    #[inline]
    fn lists_for(&self, host: &str) -> impl Iterator<Item = &ScopeRules> {
        let lengths = self.domain_lengths.iter();
        let ends = lengths.filter_map(|length| host.get(host.len().checked_sub(*length)?..));
        let domains = ends
            .filter(|end| end.starts_with('.'))
            .filter_map(|domain| self.by_domain.get(domain));
        self.by_host.get(host).into_iter().chain(domains)
    }

    /// The reading of a path that may be read as any other. It has one only if no entry depends on the path.
    fn read_any_path(&self, host: &str, method: Option<&str>) -> Result<Readings<'_>, Ambiguity> {
        let is_exempt = is_exempt_from_paths(self.entries_for(host));
        let depends_on_path = |entry: &Entry| {
            let depth = entry.depth();
            let is_dropped = is_exempt && !depth.is_at_exact_host();
            depth.path > 0 && !is_dropped && may_apply(entry, method)
        };
        if self.entries_for(host).any(depends_on_path) {
            return Err(Ambiguity::Path);
        }
        Ok(self.read_path(host, "/", method))
    }

    /// The readings of a path. Last comes the path itself. Before it come those that a framework may confuse with it.
    fn read_path(&self, host: &str, path: &str, method: Option<&str>) -> Readings<'_> {
        let folded = path_variants::fold_unicode(path);
        let mut around = Around::new();
        let mut variants = Around::new();
        let mut host_state = HostState::Unknown;
        for rules in self.lists_for(host) {
            host_state = host_state.max(HostState::of(rules));
            for (entry, fit) in rules.matching(path, &folded) {
                match fit {
                    _ if !may_apply(entry, method) => {}
                    PathMatch::Covered => around.push(entry),
                    PathMatch::Variant => variants.push(entry),
                }
            }
        }
        let mut readings = Readings::new();
        for variant in variants {
            if around.iter().any(|entry| names_spelling(entry, variant)) {
                continue;
            }
            let around_variant = self.list_around(host, &variant.target().path, method);
            let unopened = drop_opening(&around_variant, variant, &around, path);
            for entries in iter::once(around_variant).chain(unopened) {
                let reading = host_state.read(entries, method);
                let restricting = reading.filter(|entry| !entry.policy().is_public());
                let new = restricting.filter(|reading| !readings.contains(reading));
                readings.extend(new);
            }
        }
        readings.push(host_state.read(around, method));
        readings
    }

    /// The readings of a path, and those of other pages that a framework may serve under it.
    pub(super) fn read_framework_paths(
        &self,
        host: &str,
        path: &str,
        method: Option<&str>,
    ) -> Readings<'_> {
        let mut readings = self.read_path(host, path, method);
        // an entry for more than the script itself decides alone
        if let Some(script) = path_variants::find_php_script(path)
            && let Some(reading) = readings.last()
            && reading
                .deciding()
                .any(|entry| entry.depth().path <= script.end)
        {
            let action = &path[script.end..];
            let action_beside_script = format!("{}{action}", &path[..script.start]);
            for page in [action, &action_beside_script] {
                let others = self.read_path(host, page, method).into_iter();
                readings.extend(others.filter_map(restrict_by_path));
            }
        }
        for page in path_variants::framework_pages(path) {
            // a public entry opens only its own spelling
            let restricts = |entry: &Entry| {
                !(entry.policy().is_public() && page.starts_with(&entry.target().path))
            };
            let others = self.read_path(host, &page, method).into_iter();
            readings.extend(others.filter_map(|reading| reading.filter(restricts)));
        }
        readings
    }

    /// The readings of a target, if all common spellings of its path lead to the same ones.
    fn read_target(&self, target: &AccessTarget<'_>) -> Result<Readings<'_>, Ambiguity> {
        let method = target.method.as_deref();
        let Some(path) = target.path() else {
            return self.read_any_path(&target.host, method);
        };
        let readings = self.read_framework_paths(&target.host, path, method);
        let lenient_path = match path_variants::lenient_path(path) {
            None => return Ok(readings),
            Some(Some(lenient_path)) => lenient_path,
            Some(None) if stays_in_service(path) => {
                return self.read_any_path(&target.host, method);
            }
            Some(None) => return Err(Ambiguity::Path),
        };
        if readings == self.read_framework_paths(&target.host, &lenient_path, method) {
            Ok(readings)
        } else {
            Err(Ambiguity::Path)
        }
    }
}

/// What the entries know of a host.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum HostState {
    Unknown,
    HasRules,
    HasApp,
}

impl HostState {
    fn of(rules: &ScopeRules) -> Self {
        if rules.has_app {
            Self::HasApp
        } else {
            Self::HasRules
        }
    }

    /// The reading for a page of this host that has these entries around it.
    #[inline]
    fn read<'r>(self, around: Around<'r>, method: Option<&str>) -> Reading<'r> {
        if method.is_none() && around.iter().any(|entry| entry.depth().names_methods) {
            return Reading::Ambiguous(Ambiguity::Method);
        }
        match Covering::of(around, self == Self::HasApp) {
            Some(covering) => Reading::Covered(covering),
            None if self == Self::Unknown => Reading::NoEntryForHost,
            None => Reading::NoEntryForPath,
        }
    }
}

fn may_apply(entry: &Entry, method: Option<&str>) -> bool {
    let methods = &entry.target().methods;
    methods.is_empty() || method.is_none_or(|method| methods.iter().any(|named| named == method))
}

/// Whether `entry` names a spelling of the path of `variant`, as `/admin.json` does for `/admin`.
fn names_spelling(entry: &Entry, variant: &Entry) -> bool {
    let length = |entry: &Entry| {
        let path = &entry.target().path;
        (path.matches('/').count(), path.len())
    };
    entry.depth().host >= variant.depth().host && length(entry) > length(variant)
}

/// The entries around a `variant` of a path, without those that replace it only under its own spelling. `None` if there
/// are no such entries. `around` cover the path itself.
///
/// A public `GET /admin` lifts no rule for `/admin` from `/admin.xml`. Nor does a host's `/one/admin` lift that of a
/// wildcard from `/one.xml/admin`.
fn drop_opening<'r>(
    around_variant: &Around<'r>,
    variant: &Entry,
    around: &Around<'r>,
    path: &str,
) -> Option<Around<'r>> {
    if variant.policy().is_public() {
        return None;
    }
    let (folder, _) = variant.target().path.rsplit_once('/')?;
    let is_in_folder = is_at_or_below(path, folder);
    let mut kept = around_variant.clone();
    kept.retain(|entry| {
        let is_nearer = entry.depth().host > variant.depth().host;
        let opens = entry.policy().is_public() || is_nearer && !is_in_folder;
        !opens || around.contains(entry)
    });
    (kept.len() < around_variant.len()).then_some(kept)
}

/// What a reading of another page adds. Only entries with a path restrict its other spellings.
fn restrict_by_path(reading: Reading<'_>) -> Option<Reading<'_>> {
    let reading = reading.filter(|entry| !entry.policy().is_public())?;
    let has_path = reading.deciding().any(|entry| entry.depth().path > 0);
    (has_path || reading == Reading::Ambiguous(Ambiguity::Method)).then_some(reading)
}
