//! Fuzzing: runs every target of `tests/fuzz/targets.rs` on its corpus, and then on mutations of
//! it.
//!
//! Each target gets a fixed number of mutations, which `TEST_FUZZ_FACTOR` multiplies. `cargo fuzz`
//! runs the same targets for longer, guided by coverage. If an input fails, the test prints it; add
//! it to the corpus.

#[path = "../../fuzz/targets.rs"]
mod targets;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;

use crate::fixtures::seeded_rng::{SeededRng, fuzz_factor};

/// Longest generated input, in bytes.
const LENGTH_MAX: usize = 2_048;
/// Tokens of all input formats, which mutations insert.
const TOKENS: &[&str] = &[
    "*1\r\n",
    "$0\r\n\r\n",
    "*2\r\n$3\r\nGET\r\n$1\r\na\r\n",
    "PING\r\n",
    "\"\\x00\"",
    "'",
    "-1",
    "4294967296",
    "s%3A",
    "s:",
    ".",
    "%2F",
    "%25",
    "%2e",
    "%5c",
    "%3b",
    "..",
    "//",
    ";",
    "?",
    "#",
    "app.example.com",
    "\n",
    "/public",
    "/admin",
    "/api",
    "GET",
    "10.0.0.2",
    "6.6.6.6",
    "[fd00::1]:80",
    ", ",
    "https",
    "::ffff:10.0.0.1",
    "%c0%af",
    "\u{212a}",
    "INNER",
    "*",
    "[^a-c",
    "]",
    "\\",
    "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa",
];

fn corpus(target: &str) -> Vec<Vec<u8>> {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/fuzz/corpus")
        .join(target);
    let mut files: Vec<_> = std::fs::read_dir(dir)
        .expect("read the folder of the corpus")
        .map(|item| item.expect("read the folder entry").path())
        .collect();
    files.sort();
    files
        .into_iter()
        .map(|file| std::fs::read(file).expect("read the file"))
        .collect()
}

fn below(rng: &mut SeededRng, end: usize) -> usize {
    usize::try_from(rng.below(end as u64)).expect("convert to usize")
}

/// Applies one to eight changes to an input: flips a bit, sets or inserts a byte, removes or
/// repeats a part, or inserts a part of another input or a token.
fn mutate(corpus: &[Vec<u8>], rng: &mut SeededRng) -> Vec<u8> {
    let mut data = corpus[below(rng, corpus.len())].clone();
    for _ in 0..=below(rng, 8) {
        let at = below(rng, data.len() + 1);
        let end = (at + below(rng, 12)).min(data.len());
        match below(rng, 7) {
            0 if at < data.len() => data[at] ^= 1 << below(rng, 8),
            1 if at < data.len() => {
                data[at] = u8::try_from(below(rng, 256)).expect("convert to a byte")
            }
            2 => data.insert(
                at,
                u8::try_from(below(rng, 256)).expect("convert to a byte"),
            ),
            3 => drop(data.drain(at..end)),
            4 => {
                let part = data[at..end].to_vec();
                data.splice(at..at, part);
            }
            5 => {
                let other = &corpus[below(rng, corpus.len())];
                let from = below(rng, other.len() + 1);
                data.splice(at..end, other[from..].iter().copied());
            }
            _ => drop(data.splice(at..end, TOKENS[below(rng, TOKENS.len())].bytes())),
        }
        data.truncate(LENGTH_MAX);
    }
    data
}

fn run_target(name: &str, target: fn(&[u8]), data: &[u8]) {
    if catch_unwind(AssertUnwindSafe(|| target(data))).is_err() {
        panic!(
            "{name} fails on b\"{}\"; add this input to tests/fuzz/corpus/{name}",
            data.escape_ascii()
        );
    }
}

/// For a quick test, choose `mutations` so that they take less than a second in a debug build.
fn fuzz(target_name: &str, mutations: u64) {
    let (name, target) = targets::ALL
        .into_iter()
        .find(|(name, _)| *name == target_name)
        .expect("find the target");
    let corpus = corpus(name);
    corpus
        .iter()
        .for_each(|data| run_target(name, target, data));
    let (mut rng, seed) = SeededRng::seeded();
    let count = mutations * fuzz_factor();
    println!("TEST_SEED={seed}");
    for _ in 0..count {
        run_target(name, target, &mutate(&corpus, &mut rng));
    }
    println!(
        "{name}: {} inputs of the corpus, {count} mutations",
        corpus.len()
    );
}

#[test]
fn fragmented_commands_decode_the_same() {
    fuzz("frames", 20_000);
}

#[test]
fn forged_cookies_are_never_accepted() {
    fuzz("cookie", 20_000);
}

#[test]
fn headers_of_untrusted_clients_are_ignored() {
    fuzz("forwarded", 10_000);
}

#[test]
fn anonymous_access_is_limited_to_public_paths() {
    fuzz("access", 50_000);
}

#[test]
fn patterns_match_like_reference_implementation() {
    fuzz("glob", 1_000);
}

#[test]
#[ignore = "is slow (tests/all)"]
fn scripts_end_and_change_no_later_script() {
    fuzz("script", 100);
}

#[test]
fn passkey_members_need_a_complete_map() {
    fuzz("cbor", 70_000);
}

#[test]
fn ldap_responses_stay_within_their_limits() {
    fuzz("ldap", 20_000);
}
