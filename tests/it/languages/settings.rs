//! Settings: operators limit the languages, and replace texts.

use super::{ADA, BOB, choose, language_at, sign_in, site, words};
use crate::harness::{TestCluster, TestNode, eventually};

#[tokio::test]
async fn single_language_leaves_no_trace() {
    let (node, _) = site(&[("languages.offered", "en")]).await;
    let mut ada = node.visitor().speaking("de, en;q=0.5");
    sign_in(&mut ada, ADA).await;
    let (_, page) = ada.page("/account").await;
    assert!(
        page.contains("<html lang=\"en\"") && !page.contains("language"),
        "{page}"
    );
    assert!(node.account(ADA).await["language"].is_null());
    assert_eq!(
        ada.form("/language", &[("language", "de")]).await.status(),
        422
    );
}

#[tokio::test]
async fn default_replaces_languages_not_offered() {
    let (node, _) = site(&[]).await;
    let mut ada = node.person_again(ADA).await;
    choose(&mut ada, "ja").await;
    let refused = node
        .refused(&["settings", "set", "languages.offered=de,fr"])
        .await;
    assert!(refused.contains("lacks the default language"), "{refused}");
    let refused = node
        .refused(&["settings", "set", "languages.offered=en,pt"])
        .await;
    assert!(refused.contains("pt-BR"), "{refused}");
    node.done(&[
        "settings",
        "set",
        "languages.offered=de,fr",
        "languages.default=fr",
    ])
    .await;
    eventually("the settings apply", async || {
        language_at(&mut ada, "/account").await == "fr"
    })
    .await;
    let mut german = node.visitor().speaking("en, de;q=0.1");
    assert_eq!(language_at(&mut german, "/login").await, "de");
}

#[tokio::test]
async fn replaced_text_reaches_all_nodes_as_text() {
    let cluster = TestCluster::start(2).await;
    let text = r#"texts.signin-new-here.de=Neu bei "Q&A"? <signup>Los</signup>"#;
    cluster.nodes[0].done(&["settings", "set", text]).await;
    let expected = "Neu bei &quot;Q&amp;A&quot;? <a ";
    let shows = async |tag| {
        let mut browser = cluster.nodes[1].visitor().speaking(tag);
        browser.page("/login").await.1.contains(expected)
    };
    eventually("the other node shows the text", async || shows("de").await).await;
    assert!(!shows("en").await);
    cluster.nodes[0]
        .done(&["settings", "unset", "texts.signin-new-here"])
        .await;
    eventually("the text is gone", async || !shows("de").await).await;
}

#[tokio::test]
async fn replaced_text_is_checked_when_saved() {
    let (node, mailbox) = site(&[]).await;
    for (setting, why) in [
        (
            "texts.mail-code-line.en=See the link",
            "lacks the placeholder { $code }",
        ),
        (
            "texts.oauth-continue-at.de=Weiter",
            "lacks the placeholder { $host }",
        ),
        (
            "texts.signin-new-here.en=New here?",
            "lacks the link <signup>",
        ),
        ("texts.signin-title.en=<b>Hello</b>", "has a tag <b>"),
        ("texts.signin-titel.en=Hello", "use the id of a text"),
        ("texts.signin-title.sv=Hej", "unknown setting"),
    ] {
        let refused = node.refused(&["settings", "set", setting]).await;
        assert!(refused.contains(why), "{setting}: {refused}");
    }

    node.done(&["user", "admin", ADA]).await;
    let mut ada = node.person_again(ADA).await;
    for (words, status) in [("Join { $site }", 422), ("Join { $name } & us", 303)] {
        let fields = [("new_name", "mail-sign-up-subject"), ("en", words)];
        assert_eq!(
            ada.form("/admin/settings/texts", &fields).await.status(),
            status
        );
    }
    node.visitor().form("/signup", &[("email", BOB)]).await;
    assert_eq!(mailbox.receive(BOB, "").await.subject, "Join Sojourn & us");
}

#[tokio::test]
async fn file_replaces_text_with_variants() {
    let file = "
[texts.signin-no-match]
en = '''
{ $has_usernames ->
    [true] Unknown name.
   *[false] Unknown email address.
}'''";
    let node = TestNode::with_file(file, &[]).await;
    let fields = [("email", BOB), ("password", "wrong horse battery")];
    let refused = node.visitor().form("/login", &fields).await;
    let page = refused.text().await.expect("read the page");
    assert!(page.contains("Unknown email address."), "{page}");
}

#[tokio::test]
async fn admin_finds_text_by_its_wording() {
    const TEXTS: &str = "/admin/settings/texts";
    const LINK: &str = "?name=common%2Dskip\"";
    let (node, _) = site(&[("languages.offered", "en,de")]).await;
    node.done(&["user", "admin", ADA]).await;
    let mut ada = node.person_again(ADA).await;
    for (query, is_found) in [
        ("CONTENT+skip", true),
        ("zum+inhalt", true),
        ("common-skip", true),
        ("skip+nowhere", false),
        ("", false),
    ] {
        let (_, page) = ada.page(&format!("{TEXTS}?q={query}")).await;
        assert_eq!(page.contains(LINK), is_found, "{query}: {page}");
    }
    assert!(
        ada.page(&format!("{TEXTS}?q=e"))
            .await
            .1
            .contains("These are 50 of ")
    );
    for unknown in ["common-skips", "time-date"] {
        assert_eq!(ada.page(&format!("{TEXTS}?name={unknown}")).await.0, 404);
    }

    let (_, page) = ada.page(&format!("{TEXTS}?name=common-skip")).await;
    assert!(page.contains(&words("de", "common-skip")), "{page}");
    assert!(
        !page.contains("French") && !page.contains("Remove it"),
        "{page}"
    );
    let fields = [("name", "common-skip"), ("de", "<b>Hopp</b>")];
    let refused = ada.form(TEXTS, &fields).await;
    assert_eq!(refused.status(), 422);
    let page = refused.text().await.expect("read the page");
    assert!(
        page.contains("&gt;Hopp&lt;") && !page.contains("templates"),
        "{page}"
    );

    let fields = [("name", "common-skip"), ("en", ""), ("de", "Hopp")];
    assert_eq!(ada.form(TEXTS, &fields).await.status(), 303);
    for query in ["", "hopp"] {
        let (_, page) = ada.page(&format!("{TEXTS}?q={query}")).await;
        let original = words("de", "common-skip");
        assert!(
            page.contains(&original) && page.contains(">Hopp<"),
            "{page}"
        );
    }
    let mut german = node.visitor().speaking("de");
    eventually("the page shows the text", async || {
        german.page("/login").await.1.contains(">Hopp<")
    })
    .await;
}

#[tokio::test]
async fn boxes_choose_the_offered_languages() {
    const PATH: &str = "/admin/settings/languages";
    const BOX: &str = "languages.offered[]";
    let (node, _) = site(&[]).await;
    node.done(&["user", "admin", ADA]).await;
    let mut ada = node.person_again(ADA).await;
    for (fields, status, checked) in [
        (&[(BOX, "de")][..], 422, 12),
        (&[(BOX, "en"), (BOX, "sv")], 422, 12),
        (&[(BOX, "ja"), (BOX, "en")], 303, 2),
        (&[("languages.default", "ja")], 303, 2),
        (&[("languages.offered", "ja, de, fr")], 303, 3),
        (&[("was-languages.offered", "de, fr, ja")], 303, 12),
    ] {
        assert_eq!(ada.form(PATH, fields).await.status(), status, "{fields:?}");
        let (_, page) = ada.page(PATH).await;
        assert_eq!(page.matches("\" checked").count(), checked, "{fields:?}");
    }
}
