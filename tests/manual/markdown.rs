//! Markdown: finds the links, anchors and code blocks of a page, as GitHub renders it.

use std::collections::BTreeSet;

use regex_lite::{Captures, Regex};

const CODE_SPAN: &str = r"``(?:[^`\n]|`[^`\n])+``|`[^`\n]+(?:\n[^`\n]+)?`";

pub struct Document {
    /// The page with empty lines in place of code blocks and comments.
    prose: String,
    pub blocks: Vec<CodeBlock>,
}

pub struct CodeBlock {
    pub line: usize,
    /// What follows the opening fence, such as `toml fragment`.
    pub info: String,
    pub text: String,
}

pub struct Link {
    pub line: usize,
    pub target: String,
}

impl Document {
    pub fn parse(text: &str) -> Self {
        let opening = regex(r"^([ >]*)(`{3,}|~{3,})([^`]*)$");
        let mut prose = String::new();
        let mut blocks = Vec::new();
        let mut lines = (1..).zip(text.lines());
        while let Some((number, line)) = lines.next() {
            let Some(start) = opening.captures(line) else {
                prose.extend([line, "\n"]);
                continue;
            };
            let mut text = String::new();
            prose.push('\n');
            for (_, line) in lines.by_ref() {
                prose.push('\n');
                let line = line.trim_prefix(&start[1]);
                if closes(line, &start[2]) {
                    break;
                }
                text.extend([line, "\n"]);
            }
            blocks.push(CodeBlock {
                line: number,
                info: start[3].trim().to_owned(),
                text,
            });
        }
        let prose = blank_out(&prose, r"(?s)<!--.*?-->");
        Self { prose, blocks }
    }

    /// Inline links and images, link definitions, and the `href` and `src` of HTML.
    pub fn links(&self) -> Vec<Link> {
        let text = blank_out(&self.prose, CODE_SPAN);
        let link = regex(concat!(
            r"\]\(\s*(?:<([^>\n]*)>|((?:[^\s()]|\([^\s()]*\))+))",
            r"|(?m:^ {0,3}\[[^\]^\n]+\]: *<?([^\s>]+))",
            r#"|\s(?:href|src|srcset)="([^"]*)""#,
        ));
        let targets = link
            .captures_iter(&text)
            .filter_map(|found| found.iter().skip(1).flatten().next());
        targets
            .map(|target| Link {
                line: text[..target.start()].matches('\n').count() + 1,
                target: target.as_str().to_owned(),
            })
            .collect()
    }

    /// The anchors of headings, of which repeated ones are numbered, and those set in HTML.
    pub fn anchors(&self) -> BTreeSet<String> {
        let mut anchors = BTreeSet::new();
        for heading in regex(r"(?m)^ {0,3}#{1,6} +(.*?)(?: +#+)? *$").captures_iter(&self.prose) {
            let first = slug(&heading[1]);
            let mut anchor = first.clone();
            let mut repetitions = 0;
            while !anchors.insert(anchor) {
                repetitions += 1;
                anchor = format!("{first}-{repetitions}");
            }
        }
        let in_html = regex(r#"<\w+ [^>]*?\b(?:id|name)="([^"]+)""#);
        anchors.extend(
            in_html
                .captures_iter(&self.prose)
                .map(|it| it[1].to_owned()),
        );
        anchors
    }
}

/// GitHub's anchor for a heading: its visible text in lower case, with a hyphen for each space and
/// no punctuation but `-` and `_`.
pub fn slug(heading: &str) -> String {
    let markup = regex(r"(`[^`]*`)|\]\([^)]*\)|<[^>]*>|\b_([^_]+)_\b");
    let visible = markup.replace_all(heading, "$1$2").to_lowercase();
    let hyphenated = visible.replace(' ', "-");
    hyphenated.replace(|c: char| !c.is_alphanumeric() && c != '-' && c != '_', "")
}

pub fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("compile a regular expression")
}

fn closes(line: &str, fence: &str) -> bool {
    let rest = line.trim().strip_prefix(fence);
    rest.is_some_and(|rest| rest.chars().all(|c| fence.contains(c)))
}

/// Removes all matches, but keeps the line numbers.
fn blank_out(text: &str, pattern: &str) -> String {
    let line_ends = |found: &Captures<'_>| "\n".repeat(found[0].matches('\n').count());
    regex(pattern).replace_all(text, line_ends).into_owned()
}

#[test]
fn slugs_follow_the_rules_of_github() {
    for (heading, anchor) in [
        ("Upgrade from 0.1", "upgrade-from-01"),
        ("A new `public_url`?", "a-new-public_url"),
        ("`GET /apps/{name}`", "get-appsname"),
        ("TLS & proxies: --join", "tls--proxies---join"),
        ("See [the _Größe_](a.md) of `<T>`", "see-the-größe-of-t"),
    ] {
        assert_eq!(slug(heading), anchor);
    }
}
