//! Wording: pages have whole sentences, and names in the order of their language.

use regex_lite::Regex;

use super::{ADA, sign_in, site};

#[tokio::test]
async fn session_times_are_sentences() {
    let (node, _) = site(&[]).await;
    let mut ada = node.visitor().speaking("de");
    sign_in(&mut ada, ADA).await;
    let (_, page) = ada.page("/account/sessions").await;
    let pattern = r"Angemeldet am <time.*</time>\. Die Sitzung läuft <time.*>in .*</time> ab\.";
    let sentences = Regex::new(pattern).expect("compile the pattern");
    assert!(sentences.is_match(&page), "{page}");
}
