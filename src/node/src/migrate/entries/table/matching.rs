//! Matching: the rows that 0.6.0 applies to a request. All of them must allow it.
//!
//! The nearest scope wins, then the longest path, and then the row that names methods. A row that outranks the winner
//! restricts the other spellings of its path too, as `/admin` does `/admin.json`.

use std::cmp::Reverse;
use std::collections::HashMap;

use sojourn_access::path_variants::{find_php_script, fold_unicode, framework_pages, lenient_path};
use sojourn_base::config::{AccessRule, Policy, RuleOptions, RuleScope, Who, is_at_or_below};

#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Match<'r> {
    Rule(&'r AccessRule),
    /// A row of which only the permits for signed-in people apply.
    PeopleOnly(&'r AccessRule),
    /// No row names the host, so every approved user passes.
    NoRuleForHost,
    /// No row matches on a host that has some, or the path is ambiguous.
    Refused,
}

impl<'r> Match<'r> {
    pub fn rule(self) -> Option<&'r AccessRule> {
        match self {
            Self::Rule(rule) | Self::PeopleOnly(rule) => Some(rule),
            Self::NoRuleForHost | Self::Refused => None,
        }
    }

    pub fn is_public(self) -> bool {
        self.rule().is_some_and(|rule| rule.policy.is_public())
    }

    pub fn for_people(self) -> Self {
        self.rule().map_or(self, Self::PeopleOnly)
    }

    /// Who passes.
    pub fn to_policy(self) -> Policy {
        match self {
            Self::Rule(rule) => Policy::of_permits(rule.policy.permits.clone()),
            Self::PeopleOnly(rule) => {
                let options = rule.policy.options();
                rule.policy.people().with_options(&RuleOptions {
                    demand: options.demand,
                    networks: options.networks,
                    ..RuleOptions::default()
                })
            }
            Self::NoRuleForHost => Policy::everyone(),
            Self::Refused => Policy::clients_only(),
        }
    }
}

/// Rows by their scope, and by the [`stem`] of their path.
pub struct Matcher(HashMap<RuleScope, HashMap<String, Vec<AccessRule>>>);

impl Matcher {
    pub fn new(rows: Vec<AccessRule>) -> Self {
        let mut by_scope: HashMap<RuleScope, HashMap<String, Vec<AccessRule>>> = HashMap::new();
        for row in rows {
            let by_stem = by_scope.entry(row.target.scope.clone()).or_default();
            by_stem.entry(stem(&row.target.path)).or_default().push(row);
        }
        Self(by_scope)
    }

    pub fn match_request(&self, scope: &RuleScope, path: &str, method: &str) -> Vec<Match<'_>> {
        let mut matches = self.match_framework_paths(scope, path, method);
        let is_unambiguous = lenient_path(path).is_none_or(|lenient| {
            lenient
                .is_some_and(|other| matches == self.match_framework_paths(scope, &other, method))
        });
        if !is_unambiguous {
            return vec![Match::Refused];
        }
        for found in &mut matches {
            // a case-sensitive service sees another path here, which no row opened
            match found.rule() {
                Some(rule) if path.starts_with(&rule.target.path) => {}
                Some(rule) if rule.policy.is_public() => *found = Match::Refused,
                Some(rule) if rule.policy.admits(&Who::Anyone) => *found = found.for_people(),
                Some(_) | None => {}
            }
        }
        matches
    }

    /// The rows for a path that may be read as any other, as with `%2F`.
    pub fn match_any_path(&self, scope: &RuleScope, method: &str) -> Vec<Match<'_>> {
        for scope in scope.with_wildcards() {
            let rows = self.0.get(&scope).into_iter().flat_map(HashMap::values);
            let applying = rows.flatten().filter(|row| applies(row, method));
            match applying.map(|row| row.target.path.is_empty()).min() {
                Some(false) => return vec![Match::Refused],
                Some(true) => break,
                None => {}
            }
        }
        self.match_path(scope, "/", method)
    }

    /// The first row that covers a path and is not public, and the variants before it.
    pub fn match_without_public(&self, scope: &RuleScope, path: &str) -> Vec<Match<'_>> {
        let mut matches = vec![Match::NoRuleForHost];
        for row in self.list_matching(scope, path, "GET") {
            if !row.policy.is_public() {
                matches.push(Match::Rule(row));
                if is_at_or_below(path, &row.target.path) {
                    break;
                }
            }
        }
        matches
    }

    /// The rows for a path and for its variants, in order of precedence.
    fn list_matching(&self, scope: &RuleScope, path: &str, method: &str) -> Vec<&AccessRule> {
        let stem = stem(path);
        let mut matching: Vec<&AccessRule> = Vec::new();
        for by_stem in scope
            .with_wildcards()
            .filter_map(|scope| self.0.get(&scope))
        {
            let first = matching.len();
            let ends = stem.match_indices('/');
            let candidates = ends.filter_map(|(end, _)| by_stem.get(&stem[..=end]));
            let applying = candidates.flatten().filter(|row| applies(row, method));
            matching.extend(applying.filter(|row| may_be_read_as(path, &row.target.path)));
            matching[first..].sort_by_key(|&row| {
                let target = &row.target;
                let length = (target.path.matches('/').count(), target.path.len());
                (Reverse(length), target.methods.is_empty(), &target.path)
            });
        }
        matching
    }

    /// Last comes the row that covers the path, or that there is none. Before it come those of its variants.
    fn match_path(&self, scope: &RuleScope, path: &str, method: &str) -> Vec<Match<'_>> {
        let mut matches: Vec<Match<'_>> = Vec::new();
        for row in self.list_matching(scope, path, method) {
            if is_at_or_below(path, &row.target.path) {
                matches.push(Match::Rule(row));
                return matches;
            }
            let is_repeated = (matches.iter().filter_map(|found| found.rule()))
                .any(|earlier| earlier.target.path.eq_ignore_ascii_case(&row.target.path));
            if !row.policy.is_public() && !is_repeated {
                matches.push(Match::Rule(row));
            }
        }
        let is_named = scope
            .with_wildcards()
            .any(|scope| self.0.contains_key(&scope));
        matches.push(if is_named {
            Match::Refused
        } else {
            Match::NoRuleForHost
        });
        matches
    }

    /// The rows for a path, and those for other pages that a framework may serve under it.
    fn match_framework_paths(&self, scope: &RuleScope, path: &str, method: &str) -> Vec<Match<'_>> {
        let mut matches = self.match_path(scope, path, method);
        let deciding = matches.last().and_then(|found| found.rule());
        let deciding_length = deciding.map_or(0, |row| row.target.path.len());
        if let Some(script) = find_php_script(path).filter(|script| deciding_length <= script.end) {
            let action = &path[script.end..];
            let action_beside_script = format!("{}{action}", &path[..script.start]);
            for page in [action, &action_beside_script] {
                let others = self.match_path(scope, page, method).into_iter();
                matches.extend(others.filter(|found| {
                    let has_path = found.rule().is_some_and(|row| !row.target.path.is_empty());
                    has_path && !found.is_public()
                }));
            }
        }
        for page in framework_pages(path) {
            let others = self.match_path(scope, &page, method).into_iter();
            matches.extend(others.filter(|found| {
                let is_own_spelling = |row: &AccessRule| page.starts_with(&row.target.path);
                !(found.is_public() && found.rule().is_some_and(is_own_spelling))
            }));
        }
        matches
    }
}

fn applies(row: &AccessRule, method: &str) -> bool {
    let methods = &row.target.methods;
    methods.is_empty() || methods.iter().any(|named| named == method)
}

/// What all variants of a path share: its segments in lower case, each up to a dot or a colon and followed by a slash.
pub fn stem(path: &str) -> String {
    let mut stem = String::new();
    for segment in fold_unicode(path).split('/') {
        stem.extend(segment.split(['.', ':']).next());
        stem.push('/');
    }
    stem.to_ascii_lowercase()
}

/// Whether a path is at or below the `named` one, if segments may end at a dot or a colon.
fn may_be_read_as(path: &str, named: &str) -> bool {
    let path = fold_unicode(path).to_ascii_lowercase();
    let named = fold_unicode(named).to_ascii_lowercase();
    let mut segments = path.split('/');
    named.split('/').all(|start| {
        let rest = segments.next().and_then(|own| own.strip_prefix(start));
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', ':']))
    })
}
