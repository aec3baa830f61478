//! User agent: a short label for the client of a session, so that users recognize their own
//! sessions in a list.
//!
//! Guessed from the `User-Agent` header; nothing depends on it. Short, bounded and ASCII only,
//! because clients can send anything.

/// How many bytes of the header are read.
const USER_AGENT_BYTES_MAX: usize = 512;

/// Tokens that identify browsers, the most specific first: most browsers also contain the tokens of
/// those below.
const BROWSERS: [(&str, &str); 16] = [
    ("Edg/", "Edge"),
    ("EdgA/", "Edge"),
    ("EdgiOS/", "Edge"),
    ("OPR/", "Opera"),
    ("OPiOS/", "Opera"),
    ("Vivaldi/", "Vivaldi"),
    ("YaBrowser/", "Yandex"),
    ("SamsungBrowser/", "Samsung Internet"),
    ("DuckDuckGo/", "DuckDuckGo"),
    ("FxiOS/", "Firefox"),
    ("Firefox/", "Firefox"),
    ("CriOS/", "Chrome"),
    ("Chromium/", "Chromium"),
    ("Chrome/", "Chrome"),
    ("Safari/", "Safari"),
    ("Trident/", "Internet Explorer"),
];

/// Tokens that identify systems, the most specific first.
const SYSTEMS: [(&str, &str); 9] = [
    ("iPhone", "iPhone"),
    ("iPad", "iPad"),
    ("Android", "Android"),
    ("CrOS", "ChromeOS"),
    ("Windows", "Windows"),
    ("Macintosh", "Mac"),
    ("Mac OS X", "Mac"),
    ("Linux", "Linux"),
    ("BSD", "BSD"),
];

/// The browser and the system, if a text is a [`label`] that names both.
pub fn split_device_label(text: &str) -> Option<(&str, &str)> {
    let is_in = |names: &[(&str, &str)], wanted| names.iter().any(|(_, name)| *name == wanted);
    let (browser, system) = text.split_once(" on ")?;
    (is_in(&BROWSERS, browser) && is_in(&SYSTEMS, system)).then_some((browser, system))
}

/// A label such as `Firefox on Linux`, `Safari on iPhone`, `curl 8.5` or `unknown`: at most 40
/// characters of printable ASCII.
pub fn label(user_agent: &str) -> String {
    let agent = &user_agent[..user_agent.floor_char_boundary(USER_AGENT_BYTES_MAX)];
    let find_name = |tokens: &[(&str, &'static str)]| {
        tokens
            .iter()
            .find(|(token, _)| agent.contains(token))
            .map(|(_, name)| *name)
    };
    match (find_name(&BROWSERS), find_name(&SYSTEMS)) {
        (Some(browser), Some(system)) => format!("{browser} on {system}"),
        (Some(browser), None) => browser.to_owned(),
        (None, _) => program_label(agent).unwrap_or_else(|| "unknown".to_owned()),
    }
}

/// Name and version (two numbers) of a program that is not a browser, from the header's first
/// product.
fn program_label(agent: &str) -> Option<String> {
    let product = agent.split_ascii_whitespace().next()?;
    let (name, version) = product.split_once('/').unwrap_or((product, ""));
    let is_plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
    if name.is_empty() || name == "Mozilla" || name.len() > 24 || !name.chars().all(is_plain) {
        return None;
    }
    let is_numeric = |part: &&str| {
        !part.is_empty() && part.len() <= 5 && part.bytes().all(|b| b.is_ascii_digit())
    };
    let numbers: Vec<&str> = version.split('.').take_while(is_numeric).take(2).collect();
    if numbers.is_empty() {
        Some(name.to_owned())
    } else {
        Some(format!("{name} {}", numbers.join(".")))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn browser_or_program_is_named() {
        for (agent, expected) in [
            (
                "Mozilla/5.0 (X11; Linux x86_64; rv:128.0) Gecko/20100101 Firefox/128.0",
                "Firefox on Linux",
            ),
            (
                "Mozilla/5.0 (iPhone; CPU iPhone OS 17_5 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) \
                 Version/17.5 Mobile/15E148 Safari/604.1",
                "Safari on iPhone",
            ),
            (
                "Mozilla/5.0 (iPad; CPU OS 17_5 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) \
                 CriOS/126.0 Mobile/15E148 Safari/604.1",
                "Chrome on iPad",
            ),
            (
                "Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/126.0.0.0 \
                 Safari/537.36 Edg/126.0",
                "Edge on Windows",
            ),
            (
                "Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) AppleWebKit/605.1.15 (KHTML, like Gecko) \
                 Version/17.5 Safari/605.1.15",
                "Safari on Mac",
            ),
            (
                "Mozilla/5.0 (Linux; Android 14; SM-S918B) AppleWebKit/537.36 (KHTML, like Gecko) \
                 SamsungBrowser/25.0 Chrome/121.0 Mobile Safari/537.36",
                "Samsung Internet on Android",
            ),
            (
                "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) HeadlessChrome/126.0 \
                 Safari/537.36",
                "Chrome on Linux",
            ),
            ("curl/8.5.0", "curl 8.5"),
            ("python-requests/2.32.3", "python-requests 2.32"),
            ("Wget/1.21.4", "Wget 1.21"),
            ("node", "node"),
            ("Go-http-client/1.1", "Go-http-client 1.1"),
            ("okhttp/x", "okhttp"),
        ] {
            assert_eq!(label(agent), expected);
        }
    }

    #[test]
    fn other_clients_are_unknown() {
        for agent in [
            "",
            " ",
            "Mozilla/5.0",
            "<script>alert(1)</script>",
            "\u{1b}[31m",
            "näh/1",
            "/1.0",
            "Mozilla/5.0 (compatible; bot)",
        ] {
            assert_eq!(label(agent), "unknown", "{agent:?}");
        }
        assert_eq!(label(&"x".repeat(100_000)), "unknown");
        assert_eq!(label(&"é".repeat(100_000)), "unknown");
    }

    #[test]
    fn every_label_fits_the_limit() {
        for (browser, _) in BROWSERS {
            for (system, _) in SYSTEMS {
                assert!(
                    label(&format!("{browser} {system}")).len()
                        <= sojourn_base::limits::USER_AGENT_LABEL_CHARS_MAX
                );
            }
        }
    }

    proptest! {
        #[test]
        fn label_is_short_and_printable(agent in "(\\PC|[a-zA-Z/.0-9 ]|\\n|\\x00|Firefox/|Linux){0,80}") {
            let label = label(&agent);
            prop_assert!((1..=sojourn_base::limits::USER_AGENT_LABEL_CHARS_MAX).contains(&label.len()));
            prop_assert!(label.bytes().all(|b| (b' '..=b'~').contains(&b)));
        }
    }
}
