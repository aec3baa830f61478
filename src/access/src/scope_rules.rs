//! Scope rules: the entries for one host or wildcard, and which of them a path matches.

use std::cmp::Reverse;

use foldhash::HashMap;
use smallvec::SmallVec;
use sojourn_base::config::is_at_or_below;

use super::entry::Entry;
use super::path_variants::fold_unicode;

/// Up to this many rules are compared one by one, which needs no allocation.
const UNINDEXED_MAX: usize = 16;

#[derive(Debug)]
pub(super) struct ScopeRules {
    /// The more specific ones first.
    rules: Vec<PathRule>,
    /// The positions in `rules`, by the [`stem`] of their paths. Empty if there are few.
    by_stem: HashMap<String, Vec<usize>>,
    /// Of the longest stem.
    segments_max: usize,
    pub has_app: bool,
}

#[derive(Debug)]
struct PathRule {
    entry: Entry,
    /// See [`fold_unicode`].
    folded_path: String,
}

/// How a path relates to a rule's path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum PathMatch {
    /// The path is the rule's path, or below it.
    Covered,
    /// The path would be covered in another Unicode spelling, or if some segments ended at a dot or
    /// a colon. Frameworks treat `.json` as a format, and Windows treats `:x` as a stream of the
    /// same file.
    Variant,
}

impl ScopeRules {
    pub fn new(mut entries: Vec<Entry>) -> Self {
        entries.sort_by_cached_key(|entry| {
            let target = entry.target();
            let length = (target.path.matches('/').count(), target.path.len());
            // paths that differ only in letter case need a stable order, too
            (
                Reverse(length),
                target.methods.is_empty(),
                target.path.clone(),
            )
        });
        let prepare = |entry: Entry| PathRule {
            folded_path: fold_unicode(&entry.target().path).into_owned(),
            entry,
        };
        let rules: Vec<PathRule> = entries.into_iter().map(prepare).collect();
        let mut by_stem: HashMap<String, Vec<usize>> = HashMap::default();
        if rules.len() > UNINDEXED_MAX {
            for (at, rule) in rules.iter().enumerate() {
                by_stem.entry(stem(&rule.folded_path)).or_default().push(at);
            }
        }
        let segments = by_stem.keys().map(|stem| stem.matches('/').count());
        let segments_max = segments.max().unwrap_or_default();
        Self {
            has_app: rules.iter().any(|rule| rule.entry.app.is_some()),
            rules,
            by_stem,
            segments_max,
        }
    }

    /// The more specific ones first.
    pub fn all(&self) -> impl Iterator<Item = &Entry> {
        self.rules.iter().map(|rule| &rule.entry)
    }

    /// The rules that a path matches, the more specific ones first. `folded` is the path after
    /// [`fold_unicode`].
    pub fn matching<'r>(
        &'r self,
        path: &str,
        folded: &str,
    ) -> impl Iterator<Item = (&'r Entry, PathMatch)> {
        let (few, indexed) = if self.by_stem.is_empty() {
            (0..self.rules.len(), SmallVec::new())
        } else {
            (0..0, self.look_up(folded))
        };
        let candidates = few.chain(indexed).map(|at| &self.rules[at]);
        candidates.filter_map(move |rule| Some((&rule.entry, rule.classify_path(path, folded)?)))
    }

    /// The positions of all rules that may match: the stem of their path is above that of this one.
    fn look_up(&self, folded: &str) -> SmallVec<usize, 4> {
        let stem = stem(folded);
        // a client chooses the number of segments, and each lookup hashes all before it
        let ends = stem.match_indices('/').take(self.segments_max);
        let found = ends.filter_map(|(end, _)| self.by_stem.get(&stem[..=end]));
        let mut positions: SmallVec<_, _> = found.flatten().copied().collect();
        positions.sort_unstable();
        positions
    }
}

/// What all variants of a path share: its segments in lower case, each up to a dot or a colon and followed
/// by a slash.
fn stem(folded: &str) -> String {
    let mut stem = String::with_capacity(folded.len() + 1);
    let mut is_cut = false;
    for next in folded.chars() {
        match next {
            '/' => is_cut = false,
            '.' | ':' => is_cut = true,
            _ => {}
        }
        if !is_cut {
            stem.push(next.to_ascii_lowercase());
        }
    }
    stem.push('/');
    stem
}

impl PathRule {
    fn classify_path(&self, path: &str, folded: &str) -> Option<PathMatch> {
        if is_at_or_below(path, &self.entry.target().path) {
            return Some(PathMatch::Covered);
        }
        if folded.len() < self.folded_path.len() || self.begins_otherwise(folded) {
            return None;
        }
        let mut parts = folded.split('/').map(str::as_bytes);
        let extends = |named: &str| {
            let (named, Some(part)) = (named.as_bytes(), parts.next()) else {
                return false;
            };
            part.len() >= named.len()
                && part[..named.len()].eq_ignore_ascii_case(named)
                && matches!(part.get(named.len()), None | Some(b'.' | b':'))
        };
        let mut named = self.folded_path.split('/');
        named.all(extends).then_some(PathMatch::Variant)
    }

    /// Whether the first letter already tells that a path is no variant. That settles most comparisons.
    fn begins_otherwise(&self, folded: &str) -> bool {
        match (self.folded_path.as_bytes(), folded.as_bytes()) {
            ([_, own, ..], [_, other, ..]) => *own != b'/' && !own.eq_ignore_ascii_case(other),
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use sojourn_base::config::{AccessRule, Policy, RuleScope, Target};

    use super::*;

    const PATH: &str = "(/[aAbüÜａ／.:]{1,3}){0,3}";

    proptest! {
        #[test]
        fn index_finds_what_a_scan_finds(named in prop::collection::vec(PATH, 17..60), path in PATH) {
            let rule = |path: &String| AccessRule {
                target: Target { path: path.clone(), ..RuleScope::Host("a".into()).into() },
                policy: Policy::everyone(),
            };
            let rules = ScopeRules::new(named.iter().map(rule).map(Entry::from).collect());
            for path in [format!("{path}/"), format!("{}{path}", named[0]), format!("{}.x", named[1])] {
                let folded = fold_unicode(&path);
                let scanned = rules.rules.iter();
                let scanned = scanned.filter_map(|rule| Some((&rule.entry, rule.classify_path(&path, &folded)?)));
                prop_assert!(rules.matching(&path, &folded).eq(scanned), "{}", path);
            }
        }
    }
}
