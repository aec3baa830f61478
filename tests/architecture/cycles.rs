//! Cycles: the files of a crate do not import each other in a loop.
//!
//! A file depends on the file that defines a name, also if it gets the name through a re-export. It may use
//! what the modules that contain it define, because a service often has its struct in `mod.rs` and its
//! methods in the files beside that.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::{Source, assert_none, code_lines, expand_paths, first_of, is_in_path, sources};

/// Replaces ` as ` in an import, so that the alias stays a part of the path.
const ALIAS: &str = "__as__";

/// For each module, the modules that it uses, each with one of the paths that lead there.
type Graph<'a> = BTreeMap<&'a str, BTreeMap<&'a str, &'a str>>;

/// What the code of one file names.
struct Module {
    /// By the name that `use` gives them.
    imports: BTreeMap<String, String>,
    /// All paths with `::`, also those outside `use`, except what it only re-exports.
    paths: BTreeSet<String>,
}

impl Module {
    fn parse(source: &Source) -> Self {
        let code = flatten_inline_modules(source);
        let mut imports = BTreeMap::new();
        let mut paths = BTreeSet::new();
        let mut words = BTreeSet::new();
        let mut rest = code.as_str();
        while let Some(start) = rest.find(is_in_path) {
            rest = &rest[start..];
            let mut end = rest.find(|c| !is_in_path(c)).unwrap_or(rest.len());
            let word = &rest[..end];
            if let Some(tree) = find_use_tree(rest) {
                let before = &code[..code.len() - rest.len()];
                let is_reexport = before.ends_with("pub ") || before.ends_with(") ");
                for path in expand_paths(&tree.replace(" as ", ALIAS)) {
                    let (name, path) = split_import(&path);
                    paths.extend((!is_reexport).then(|| path.to_owned()));
                    imports.entry(name.to_owned()).or_insert(path.to_owned());
                }
                end += tree.len();
            } else if word.contains("::") {
                paths.insert(word.to_owned());
            } else {
                words.insert(word);
            }
            rest = &rest[end..];
        }
        // a glob introduces no name
        imports.remove("");
        paths.extend(words.iter().filter_map(|it| imports.get(*it).cloned()));
        Self { imports, paths }
    }
}

/// The code, with the paths of its inline modules as the file itself would write them: `super` becomes `self`.
fn flatten_inline_modules(source: &Source) -> String {
    let mut lines = Vec::new();
    let mut is_inline = false;
    for (_, line) in &source.code {
        if is_inline {
            is_inline = line != "}";
            let line = line.replace("super::", "self::");
            lines.push(line.replace("self::self::", "self::super::"));
        } else {
            let is_module = line.starts_with("mod ") || line.contains(" mod ");
            is_inline = is_module && line.ends_with('{');
            lines.push(line.clone());
        }
    }
    lines.join("\n")
}

/// What follows `use`, if the text begins with such a declaration and not with that word in a message.
fn find_use_tree(text: &str) -> Option<&str> {
    let (tree, _) = text.strip_prefix("use")?.split_once(';')?;
    (tree.starts_with(' ') && tree.contains("::") && !tree.contains('"')).then_some(tree)
}

/// The name that an import introduces, and its path.
fn split_import(import: &str) -> (&str, &str) {
    let (path, alias) = import.split_once(ALIAS).unzip();
    let path = path.unwrap_or(import).trim_end_matches("::self");
    (alias.or(path.rsplit("::").next()).unwrap_or(path), path)
}

/// The modules of all crates, by paths such as `identity::ldap::plan`.
struct Modules(BTreeMap<String, Module>);

impl Modules {
    fn parse(sources: &[Source]) -> Self {
        let modules = sources.iter().filter_map(|source| {
            let (krate, _) = source.name.split_once("/src/")?;
            let path = format!("{krate}::{}", source.module_path());
            Some((
                path.trim_end_matches("::").to_owned(),
                Module::parse(source),
            ))
        });
        Self(modules.collect())
    }

    /// The module that defines what a path in `module` names. For other crates, it is the module that imports it.
    fn resolve<'a>(&'a self, mut module: &'a str, path: &'a str) -> &'a str {
        let mut names: Vec<&str> = path.rsplit("::").collect();
        // an import of an inline module can lead back to itself
        let mut followed = BTreeSet::new();
        while let Some(name) = names.pop() {
            if name == "crate" {
                module = first_of(module);
            } else if name == "super" {
                module = module.rsplit_once("::").map_or(module, |it| it.0);
            } else if let Some((child, _)) = self.0.get_key_value(&format!("{module}::{name}")) {
                module = child;
            } else if let Some(import) = self.0[module].imports.get(name)
                && followed.insert((module, name))
            {
                names.extend(import.rsplit("::"));
            } else if name != "self" {
                break;
            }
        }
        module
    }

    fn to_graph(&self) -> Graph<'_> {
        let mut graph = Graph::new();
        for (name, module) in &self.0 {
            let uses = graph.entry(name).or_default();
            for path in &module.paths {
                let used = self.resolve(name, path);
                if used != name && !name.starts_with(&format!("{used}::")) {
                    uses.insert(used, path);
                }
            }
        }
        graph
    }
}

/// The shortest way from a module back to itself, with that module at both ends.
fn find_cycle<'a>(graph: &Graph<'a>, start: &'a str) -> Option<Vec<&'a str>> {
    let mut seen = BTreeSet::new();
    let mut ways = VecDeque::from([vec![start]]);
    while let Some(way) = ways.pop_front() {
        for used in graph[way.last()?].keys().filter(|it| seen.insert(**it)) {
            let longer = [&way[..], &[*used]].concat();
            if *used == start {
                return Some(longer);
            }
            ways.push_back(longer);
        }
    }
    None
}

/// Describes cycles that have no import in common, the shortest first.
fn describe_cycles(graph: &Graph) -> Vec<String> {
    let mut cycles = Vec::from_iter(graph.keys().filter_map(|it| find_cycle(graph, it)));
    cycles.sort_by_key(Vec::len);
    let mut named = BTreeSet::new();
    let mut lines = Vec::new();
    for cycle in cycles {
        let imports = cycle.windows(2).map(|pair| (pair[0], pair[1]));
        if imports.clone().any(|import| named.contains(&import)) {
            continue;
        }
        lines.push(format!("import cycle: {}", cycle.join(" -> ")));
        for (module, used) in imports {
            lines.push(format!("  {module} uses {}", graph[module][used]));
            named.insert((module, used));
        }
    }
    lines
}

/// Describes the cycles of a crate `id` with these file names and texts.
fn describe_cycles_in<const N: usize>(files: [(&str, &str); N]) -> Vec<String> {
    let sources = files.map(|(name, text)| Source {
        name: format!("id/src/{name}"),
        code: code_lines(text),
        text: text.to_owned(),
    });
    describe_cycles(&Modules::parse(&sources).to_graph())
}

#[test]
fn files_have_no_import_cycle() {
    let modules = Modules::parse(sources());
    let graph = modules.to_graph();
    let imports: usize = graph.values().map(BTreeMap::len).sum();
    assert!(imports > 2_000, "only {imports} imports were found");
    assert_none(&describe_cycles(&graph));
}

#[test]
fn cycle_is_found_through_reexports_and_aliases() {
    let files = [
        ("lib", "pub use ldap::{Ldap, LdapAction as Action};"),
        ("audit", "fn log(action: crate::Action) {}"),
        (
            "ldap",
            "pub use self::report::LdapAction;\npub struct Ldap;",
        ),
        ("ldap/report", "use super::step::{self};"),
        ("ldap/step", "use crate::{Ldap, audit::Event};"),
    ];
    assert_eq!(
        describe_cycles_in(files),
        [
            "import cycle: id::audit -> id::ldap::report -> id::ldap::step -> id::audit",
            "  id::audit uses crate::Action",
            "  id::ldap::report uses super::step",
            "  id::ldap::step uses crate::audit::Event",
        ]
    );
}

#[test]
fn super_in_inline_module_is_its_file() {
    let files = [
        ("lib", ""),
        ("audit", "use crate::ldap::Entry;"),
        ("ldap", "pub use entry::Entry;\nuse crate::audit::Event;"),
        (
            "ldap/entry",
            "pub struct Entry;\nmod stored {\n    use super::Entry;\n}",
        ),
    ];
    assert_none(&describe_cycles_in(files));
}
