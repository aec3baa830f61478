//! Journeys: a browser moves between public, office, shared and members' pages on two domains, and
//! each host learns who has signed in.

use super::person;
use super::surfer::{Answer, PUBLIC_URL, Surfer};
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::TestNode;

const ADA: &str = "ada@example.com";
const BOB: &str = "bob@example.com";
const HOSTS: [&str; 2] = ["blog.example.org", "wiki.example.net"];
const PATHS: [&str; 4] = ["/members", "/public", "/office", "/shared"];
const OFFICE: &str = "10.1.2.3";
const HOME: &str = "203.0.113.7";

/// A node on which Ada and Bob are in the group `staff`.
async fn node() -> TestNode {
    let rules = HOSTS.map(|host| {
        let members = format!("host = '{host}', groups = ['staff']");
        format!(
            "{{ {members} }},
            {{ host = '{host}', path = '/public', methods = ['GET'], public = true }},
            {{ {members}, path = '/office', public_networks = ['10.1.0.0/16'] }},
            {{ {members}, path = '/shared', passes = true }},
            {{ {members}, path = '/vpn', passes = true, networks = ['10.1.0.0/16'] }},"
        )
    });
    let settings = [
        ("public_url", PUBLIC_URL),
        ("web.trusted_proxies", "127.0.0.0/8"),
        ("web.redirect_domains", &HOSTS.join(",")),
    ];
    let node = TestNode::with_file(&format!("access = [{}]", rules.concat()), &settings).await;
    for email in [ADA, BOB] {
        person(&node, email, &["staff"]).await;
    }
    node
}

async fn share(node: &TestNode, url: &str, uses: &str) -> String {
    let link = node.done(&["pass", "add", BOB, url, "--uses", uses]).await;
    link.trim().to_owned()
}

fn is_ada(answer: &Answer) -> bool {
    answer.passed_as.as_deref() == Some(ADA)
}

async fn send(surfer: &mut Surfer, url: &str, is_form: bool) -> Answer {
    if is_form {
        surfer.post(url).await
    } else {
        surfer.open(url).await
    }
}

#[tokio::test]
async fn offered_link_always_leads_through_as_the_user() {
    let (mut rng, seed) = SeededRng::seeded();
    eprintln!("TEST_SEED={seed}");
    let node = node().await;
    let mut links = Vec::new();
    for host in HOSTS {
        links.push(share(&node, &format!("http://{host}/shared"), "100").await);
    }
    let mut surfer = Surfer::new(&node, HOME);
    let mut is_signed_in = false;
    for step in 0..150 {
        // tickets are limited by the minute
        node.pass(2);
        let site = rng.below(2) as usize;
        let url = format!("http://{}{}", HOSTS[site], PATHS[rng.below(4) as usize]);
        match rng.below(10) {
            0 => {
                surfer = Surfer::new(&node, surfer.address);
                is_signed_in = false;
            }
            1 => {
                surfer.post(&format!("{PUBLIC_URL}/logout")).await;
                is_signed_in = false;
            }
            2 => {
                surfer.open_as(&format!("{PUBLIC_URL}/login"), ADA).await;
                is_signed_in = true;
            }
            3 => surfer.address = [HOME, OFFICE][rng.below(2) as usize],
            4 | 5 => {
                let answer = surfer.post(&links[site]).await;
                let expected = if is_signed_in { ADA } else { "" };
                assert_eq!(answer.passed_as.as_deref(), Some(expected), "step {step}");
            }
            kind => {
                let is_form = kind % 2 == 0;
                let first = send(&mut surfer, &url, is_form).await;
                assert!(is_signed_in || !is_ada(&first), "step {step}: {first:?}");
                if is_ada(&first) {
                    continue;
                }
                // a page that passes anonymously has its own link
                let own_link = || format!("{PUBLIC_URL}/login?next={url}");
                let link = first.passed_as.is_some().then(own_link);
                let returned = match link.or(first.sign_in_link()) {
                    Some(link) => surfer.open_as(&link, ADA).await,
                    None => surfer.sign_in_if_asked(first, ADA).await,
                };
                is_signed_in = true;
                assert_eq!(returned.url.as_str(), url, "step {step}");
                let second = send(&mut surfer, &url, is_form).await;
                assert!(
                    is_ada(&returned) && is_ada(&second),
                    "step {step}: {second:?}"
                );
            }
        }
    }
}

#[tokio::test]
async fn service_links_to_a_sign_in_on_its_own_host() {
    let node = node().await;
    let link = "http://blog.example.org/.sojourn/enter?sign_in&to=/public%3Fa=b";
    let mut surfer = Surfer::new(&node, HOME);
    let form = surfer.open(link).await;
    assert!(form.page.contains(HOSTS[0]), "{}", form.page);
    let returned = surfer.sign_in_if_asked(form, ADA).await;
    assert!(is_ada(&returned), "{returned:?}");
    assert_eq!(returned.url.as_str(), "http://blog.example.org/public?a=b");
}

#[tokio::test]
async fn sign_out_returns_to_a_public_page_directly() {
    let node = node().await;
    let mut ada = node.person_again(ADA).await;
    let page = "http://blog.example.org/public";
    let response = ada.form("/logout", &[("next", page)]).await;
    assert!(!super::location(&response).contains("/.sojourn/"));
}

/// ingress-nginx answers every 401 with a redirect to the sign-in page.
#[tokio::test]
async fn proxy_without_tickets_returns_to_the_public_page() {
    let node = node().await;
    let mut ada = node.person_again(ADA).await;
    let page = "http://blog.example.org/public";
    let detour = super::location(&ada.get(&format!("/login?next={page}")).await).to_owned();
    assert!(detour.contains("/.sojourn/enter"), "{detour}");
    let asked = [("X-Original-URL", detour.as_str())];
    let refused = super::ask(&node.visitor(), "/api/authz/auth-request", &asked).await;
    assert_eq!(super::location(&refused), page);
    let again = format!("/login?rd={}", detour.replace('&', "%26"));
    assert_eq!(super::location(&ada.get(&again).await), page);
}

#[tokio::test]
async fn host_with_final_dot_gets_a_cookie() {
    let node = node().await;
    let mut surfer = Surfer::new(&node, HOME);
    surfer.open_as(&format!("{PUBLIC_URL}/login"), ADA).await;
    let answer = surfer.open("http://blog.example.org./members").await;
    assert!(is_ada(&answer), "{answer:?}");
}

#[tokio::test]
async fn only_a_new_admitted_browser_takes_a_use() {
    let node = node().await;
    let link = share(&node, "http://blog.example.org/vpn", "2").await;
    let outside = Surfer::new(&node, HOME).post(&link).await;
    assert!(outside.status == 403 && outside.page.contains("network"));
    let mut first = Surfer::new(&node, OFFICE);
    for _ in 0..3 {
        assert!(first.post(&link).await.passed_as.is_some());
    }
    let second = Surfer::new(&node, OFFICE).post(&link).await;
    let third = Surfer::new(&node, OFFICE).post(&link).await;
    assert!(second.passed_as.is_some() && third.status == 410);
}
