//! Tests of the choice of a language, of texts in templates, and of replaced texts.

mod translations;

use minijinja::{Environment, context};
use sojourn_base::config::{LanguageConfig, ReplacedText};
use sojourn_base::limits;
use sojourn_base::locale::Locale;
use sojourn_base::text::text;

use super::*;

/// Polish and Arabic with these texts replaced.
fn languages_with(texts: &[(&str, &str)]) -> Languages {
    let replaced = [Locale::Polish, Locale::Arabic]
        .into_iter()
        .flat_map(|locale| {
            texts.iter().map(move |(id, words)| ReplacedText {
                id: (*id).to_owned(),
                locale,
                words: (*words).to_owned(),
            })
        });
    Languages::new(&LanguageConfig {
        replaced: replaced.collect(),
        ..LanguageConfig::default()
    })
}

fn render_in(locale: Locale, name: &str, source: &str) -> Result<String, minijinja::Error> {
    let languages = languages_with(&[
        ("signin-title", r#"Q&A "dalej""#),
        ("signup-for", "dla <strong>{ $email }</strong>"),
        ("waiting-support", "<support>{ $label }</support>"),
        ("oauth-continue-at", "إلى { $host }."),
    ]);
    let mut environment = Environment::new();
    template_functions::add_to(&mut environment);
    let values = context! { hostile => "<support>\"&" };
    let language = Language::of(locale);
    let html = languages.speak(language, || {
        environment.render_named_str(name, source, values)
    })?;
    Ok(language.finish_html(html))
}

fn render(source: &str) -> String {
    render_in(Locale::Polish, "page.html", source).expect("render the page")
}

#[test]
fn header_chooses_the_language() {
    let negotiate = |header: &str| Languages::default().negotiate(header).map(|it| it.tag);
    for (header, tag) in [
        ("", None),
        ("de-AT, de;q=0.9, *;q=0.1", Some("de")),
        ("sv, ar-EG;q=0.5", Some("ar")),
        ("en-US, en-XA", Some("en")),
        ("zh-TW, pt-PT;q=0.9", Some("pt-BR")),
        ("sv, EN-xa;q=0.8, en;q=0.5", Some("en-XA")),
        ("en;q=0.5, ar-XB ; q=0.6", Some("ar-XB")),
        ("zh-TW,zh;q=0.9,en-US;q=0.8,en;q=0.7", Some("en")),
        ("zh;q=0.9, zh-HK", None),
        ("zh-TW,zh;q=0.9,zh-CN;q=0.8,en;q=0.7", Some("zh-Hans")),
        ("zh,zh-TW;q=0.9,en;q=0.8", Some("zh-Hans")),
        ("zh-TW;q=0,zh;q=0.9", Some("zh-Hans")),
        ("de;q=0", None),
        ("dee, de;q=much, fr;q=NaN, ;;,é,eé", None),
    ] {
        assert_eq!(negotiate(header), tag, "{header}");
    }
    let late = "x,".repeat(limits::ACCEPTED_LANGUAGES_MAX) + "de";
    assert_eq!(negotiate(&late), None);
    let of_app = Languages::default().find_first("zh-Hant zh fr");
    assert_eq!(of_app.map(|it| it.tag), Some("fr"));
}

#[test]
fn plurals_follow_the_language() {
    let minutes = || [1, 3, 5].map(|count| text!("time-minutes", count = count).to_string());
    let polish = Language::of(Locale::Polish).speak(minutes);
    assert!(
        polish[1] == "3 minuty" && polish[2] == "5 minut",
        "{polish:?}"
    );
    assert_eq!(minutes(), ["1 minute", "3 minutes", "5 minutes"]);
}

#[test]
fn numbers_and_dates_follow_the_language() {
    let write = |locale, text: Text| Language::of(locale).speak(|| text.to_string());
    let seconds = || text!("time-seconds", count = 1_234_567);
    assert_eq!(write(Locale::German, seconds()), "1.234.567 Sekunden");
    assert_eq!(write(Locale::English, seconds()), "1234567 seconds");
    let date = || text!("time-date", year = 2030, month = 3, day = 1);
    assert_eq!(write(Locale::German, date()), "1. März 2030");
    assert_eq!(write(Locale::Japanese, date()), "2030年3月1日");
}

#[test]
fn arguments_are_escaped_and_links_inserted() {
    let escaped = "&lt;support&gt;&quot;&amp;";
    assert_eq!(
        render(
            r#"{{ t("waiting-support", label=hostile, support=link("/a?" ~ hostile, id="b")) }}"#
        ),
        format!("<a id=\"b\" href=\"/a?{escaped}\">{escaped}</a>")
    );
    assert_eq!(
        render(
            r#"{% set email %}<i>{{ hostile }}</i>{% endset %}{{ t("signup-for", email=email) }}"#
        ),
        format!("dla <strong><i>{escaped}</i></strong>")
    );
}

#[test]
fn mistakes_in_templates_are_errors() {
    for source in [
        r#"{{ t("unknown") }}"#,
        r#"{{ t("signup-for") }}"#,
        r#"{{ t("signup-for", email=undefined_value) }}"#,
    ] {
        assert!(
            render_in(Locale::Polish, "page.html", source).is_err(),
            "{source}"
        );
    }
}

#[test]
fn values_keep_their_direction_in_arabic() {
    let source = r#"{% set at = t("oauth-continue-at", host="3d.example") %}<title>{{ at }}</title><p title="{{ at }}">{{ at }}</p>"#;
    let marked = "إلى \u{2068}3d.example\u{2069}.";
    assert_eq!(
        render_in(Locale::Arabic, "page.html", source).expect("render the page"),
        format!("<title>{marked}</title><p title=\"{marked}\">إلى <bdi>3d.example</bdi>.</p>")
    );
    let time = text!(
        "time-date-and-time",
        year = 2030,
        month = 3,
        day = 1,
        hour = "14",
        minute = "05"
    );
    let time = Language::of(Locale::Arabic).speak(|| time.to_string());
    assert!(time.contains("14:05"), "{time}");
}

#[test]
fn replaced_text_stays_text() {
    let source = r#"{{ t("signin-title") }}"#;
    assert_eq!(render(source), "Q&amp;A &quot;dalej&quot;");
    let plain = render_in(Locale::Polish, "mail.txt", source);
    assert_eq!(plain.expect("render the email"), r#"Q&A "dalej""#);
    let other = render_in(Locale::English, "page.html", source);
    assert_eq!(other.expect("render the page"), "Sign in");
}

#[test]
fn replacement_must_keep_the_outline() {
    let nested = "{".repeat(700);
    let selections = "{ $count ->\n[one] a\n*[other] b\n}".repeat(20);
    for (id, words, why) in [
        (
            "mail-code-line",
            "Your code",
            "lacks the placeholder { $code }",
        ),
        (
            "mail-code-line",
            "{ $code } { $link }",
            "unknown placeholder { $link }",
        ),
        (
            "mail-code-line",
            "{ $code ->\n[1] { $code }\n*[2] none\n}",
            "unknown variant",
        ),
        ("signin-new-here", "New here?", "lacks the link <signup>"),
        ("signin-new-here", "<signup> </signup>", "pair of tags"),
        ("signin-new-here", "</signup>a<signup>", "pair of tags"),
        (
            "signin-title",
            "<script>alert(1)</script>",
            "has a tag <script>",
        ),
        ("signin-title", "<img src=x>", "pair of tags"),
        ("signin-title", r#"{ "\u003C" }"#, "braces"),
        ("signin-title", "{ NUMBER(1) }", "braces"),
        ("signin-title", "{ signin-title }", "braces"),
        ("signin-title", "{ time-month }", "another text"),
        ("signin-title", "a\nsignin-password = b", "line break"),
        ("signin-title", "a\n.attribute = b", "syntax"),
        ("signin-title", "{ $name", "syntax"),
        ("signin-title", " ", "syntax"),
        ("signin-title", &nested, "too many brackets"),
        ("guest-uses", &selections, "too many variants"),
        ("signin-no-match", "Wrong.", "lacks the variant"),
        (
            "account-apps-since",
            "{ $offline ->\n[true] { $date }\n*[false] Once\n}",
            "lacks the placeholder { $date }",
        ),
        ("time-now", "soon", "cannot be replaced"),
        ("unknown", "text", "use the id"),
    ] {
        let error = replacement::check(id, words).expect_err(words);
        assert!(error.contains(why), "{words}: {error}");
    }
    for (id, words) in [
        ("mail-sign-up-subject", "Welcome aboard"),
        ("common-password-hint", "Use a long one."),
        ("signup-for", "({ $email })"),
        (
            "guest-uses",
            "{ $count ->\r\n[one] Once\r\n[few] A few times\r\n*[other] Often\r\n}",
        ),
    ] {
        assert_eq!(replacement::check(id, words), Ok(()), "{words}");
    }
}

#[test]
fn pseudo_languages_keep_tags() {
    let words = "Sign in <a>here</a> again";
    assert_eq!(
        pseudo::lengthen(words),
        "Siëgnë iën <a>hëeëreë</a> aëgaëinë"
    );
    assert_eq!(pseudo::write_right_to_left("Ab <a>c</a>"), "אב <a>ג</a>");
}
