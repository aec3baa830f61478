//! Wording: pages have whole sentences, and names in the order of their language.

use regex_lite::Regex;

use super::{ADA, choose, sign_in, site, words};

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

#[tokio::test]
async fn family_name_comes_first_in_japanese() {
    let (node, _) = site(&[]).await;
    let mut ada = node.person_again(ADA).await;
    let names = [("first_name", "太郎"), ("last_name", "山田")];
    assert_eq!(ada.form("/account/profile", &names).await.status(), 303);
    for (tag, is_first) in [("ja", true), ("zh-Hans", true), ("de", false)] {
        choose(&mut ada, tag).await;
        let (_, page) = ada.page("/account").await;
        let place = |field: &str| page.find(field).expect("find the field");
        assert_eq!(
            place("profile-last_name") < place("profile-first_name"),
            is_first,
            "{tag}"
        );
        let plain_label = format!(">{}</label>", words(tag, "common-last-name"));
        assert_eq!(page.contains(&plain_label), is_first, "{tag}");
        assert!(page.contains("山田 太郎"), "{page}");
    }
}
