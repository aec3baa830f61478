//! Journeys: whatever begins in an app ends there, signed in for as long as the user has chosen.

use reqwest::header::SET_COOKIE;
use reqwest::{Method, Response};
use serde_json::json;

use super::run;
use super::shop::{CART, NEW_ACCOUNT, Shop, ZOE, follow};
use crate::fixtures::devices::{AuthenticatorApp, Passkey, STEP_MS};
use crate::fixtures::openid::client::unescape;
use crate::harness::{PASSWORD, TestBrowser, body};

#[derive(Debug, Clone, Copy)]
enum Way {
    SignUp,
    OwnForm,
    Invitation,
    InvitationByProvider,
    Reset,
    Provider,
    ProviderWithMfa,
    Passkey,
    Password,
}

const WAYS: [Way; 9] = [
    Way::SignUp,
    Way::OwnForm,
    Way::Invitation,
    Way::InvitationByProvider,
    Way::Reset,
    Way::Provider,
    Way::ProviderWithMfa,
    Way::Passkey,
    Way::Password,
];

struct Journey<'a> {
    shop: &'a Shop,
    way: Way,
    email: String,
    remembers: bool,
    browser: TestBrowser,
}

impl Journey<'_> {
    /// Returns the path of the page that signs the user in.
    async fn begin(&mut self) -> String {
        let shop = self.shop;
        let form = [("email", self.email.as_str()), ("next", CART)];
        let fields = json!({"email": self.email, "next": CART});
        shop.provider
            .lie(&json!({"sub": self.email, "email": self.email}));
        if matches!(self.way, Way::Reset | Way::Passkey | Way::Password) {
            shop.node.add_account(&self.email).await;
        }
        let subject = match self.way {
            Way::SignUp => {
                self.browser.form("/signup", &form).await;
                "Create your account at Brewery"
            }
            Way::OwnForm => {
                self.browser.send(shop.relay("signup", 1, &fields)).await;
                "Create your account at Brewery"
            }
            Way::Invitation | Way::InvitationByProvider => {
                shop.backend.call(Method::POST, "", &fields).await;
                "Your invitation to Brewery"
            }
            Way::Reset => {
                self.browser.form("/recover", &form).await;
                "Choose a new password for Brewery"
            }
            Way::Provider | Way::ProviderWithMfa | Way::Passkey | Way::Password => {
                return format!("/login?next={CART}");
            }
        };
        shop.receive(&self.email, subject).await.path().to_owned()
    }

    /// Returns the response that begins the session.
    async fn finish(&mut self, path: &str, page: &str) -> Response {
        let shop = self.shop;
        let email = self.email.clone();
        match self.way {
            Way::SignUp | Way::OwnForm | Way::Invitation | Way::Reset => {
                self.submit(path, &NEW_ACCOUNT).await
            }
            Way::Password => {
                self.submit(
                    "/login",
                    &[("email", &email), ("password", PASSWORD), ("next", CART)],
                )
                .await
            }
            Way::Provider | Way::InvitationByProvider => self.visit_provider(page).await,
            Way::ProviderWithMfa => {
                let mut owner = shop.node.visitor();
                shop.provider.sign_in(&mut owner).await;
                let now = shop.node.wall_ms();
                let (app, _) = AuthenticatorApp::add(&mut owner, now).await;
                let mail = shop.receive(&email, "Confirm your new").await;
                owner
                    .form(mail.path(), &[("code", &app.code(now + STEP_MS))])
                    .await;
                shop.node.pass(STEP_MS / 1_000);
                self.visit_provider(page).await;
                let code = app.code(now + 2 * STEP_MS);
                self.browser
                    .form("/login/verify", &[("code", &code), ("next", CART)])
                    .await
            }
            Way::Passkey => {
                let (passkey, _) = Passkey::add(&mut shop.node.person_again(&email).await).await;
                let [(_, state), (_, response)] =
                    passkey.answer_sign_in_page(&mut self.browser).await;
                self.submit(
                    "/login/passkey",
                    &[("state", &state), ("response", &response), ("next", CART)],
                )
                .await
            }
        }
    }

    async fn submit(&mut self, path: &str, fields: &[(&str, &str)]) -> Response {
        let mut fields = fields.to_vec();
        fields.extend(self.remembers.then_some(("remember", "yes")));
        self.browser.form(path, &fields).await
    }

    async fn visit_provider(&mut self, page: &str) -> Response {
        let ending = if self.remembers {
            "remember=yes"
        } else {
            "remember=no"
        };
        let link = page
            .split('"')
            .find(|part| part.ends_with(ending))
            .expect("find the provider's link");
        let departure = self.browser.get(&unescape(link)).await;
        self.browser
            .get(&self.shop.provider.authorize(&departure))
            .await
    }
}

fn has_lasting_cookie(response: &Response) -> bool {
    let headers = response.headers().get_all(SET_COOKIE).iter();
    let mut cookies = headers.filter_map(|header| header.to_str().ok());
    let session = cookies.find(|cookie| cookie.starts_with("sojourn="));
    session
        .unwrap_or_else(|| panic!("no session: {response:?}"))
        .contains("Max-Age=2592000")
}

/// Each user chooses the opposite of the default.
async fn check_all_ways(is_default: bool) {
    let shop = Shop::open(&[
        ("users.auto_approve", "true"),
        ("sessions.remember_by_default", &is_default.to_string()),
    ])
    .await;
    let mut journeys = Vec::new();
    for way in WAYS {
        for changes_browser in [false, true] {
            let email = format!("{way:?}-{changes_browser}@example.com").to_lowercase();
            let mut journey = Journey {
                shop: &shop,
                way,
                email: email.clone(),
                remembers: !is_default,
                browser: shop.node.visitor(),
            };
            let path = journey.begin().await;
            if changes_browser {
                journey.browser = shop.node.visitor();
            }
            let (_, page) = journey.browser.page(&path).await;
            let (_, checkbox) = page
                .split_once(r#"name="remember" type="checkbox" value="yes""#)
                .expect(&email);
            assert_eq!(checkbox.starts_with(" checked"), is_default, "{email}");
            let response = journey.finish(&path, &page).await;
            assert_eq!(has_lasting_cookie(&response), journey.remembers, "{email}");
            assert_eq!(
                follow(&mut journey.browser, response).await,
                CART,
                "{email}"
            );
            assert!(journey.browser.is_signed_in().await, "{email}");
            journeys.push(journey);
        }
    }
    shop.node.pass(2 * 86_400);
    for mut journey in journeys {
        assert_eq!(
            journey.browser.is_signed_in().await,
            journey.remembers,
            "{}",
            journey.email
        );
    }
}

#[tokio::test]
async fn every_way_can_stay_signed_in() {
    check_all_ways(false).await;
}

#[tokio::test]
async fn every_way_can_decline_the_default() {
    check_all_ways(true).await;
}

#[tokio::test]
async fn own_form_gets_default_codes_and_translations() {
    let shop = Shop::open(&[("sessions.remember_by_default", "true")]).await;
    shop.node.add_account(ZOE).await;
    let mut zoe = shop.node.visitor();
    for (remember, lasts) in [(None, true), (Some(true), true), (Some(false), false)] {
        let fields = json!({"email": ZOE, "password": PASSWORD, "remember": remember});
        assert_eq!(
            has_lasting_cookie(&zoe.send(shop.relay("signin", 1, &fields)).await),
            lasts
        );
    }
    for (route, fields, code) in [
        (
            "signin",
            json!({"email": ZOE, "password": "wrong"}),
            "invalid_credentials",
        ),
        ("signin/verify", json!({"code": "1"}), "sign_in_expired"),
        ("signup", json!({"email": "zoe"}), "invalid_field"),
        ("signup", json!({}), "invalid_request"),
    ] {
        let english = body(zoe.send(shop.relay(route, 1, &fields)).await).await;
        let german = shop
            .relay(route, 1, &fields)
            .header("accept-language", "de");
        let german = body(zoe.send(german).await).await;
        assert_eq!(german["code"], code);
        assert_ne!(german["detail"], english["detail"]);
    }
    run(&shop.node, &format!("user role {ZOE} support")).await;
    assert!(!has_lasting_cookie(&zoe.sign_in(ZOE, PASSWORD).await));
    let untouched = [("email", ZOE), ("password", PASSWORD), ("remember", "yes")];
    let response = shop.node.visitor().form("/login", &untouched).await;
    assert!(!has_lasting_cookie(&response));
}

#[tokio::test]
async fn account_pages_suit_a_customer() {
    let shop = Shop::open(&[]).await;
    let mut zoe = shop.node.approved(ZOE).await;
    let account = format!("/account?next={CART}");
    assert!(!zoe.page(&account).await.1.contains("/account/tokens"));
    run(
        &shop.node,
        &format!("token add {ZOE} --name script --scope profile"),
    )
    .await;
    assert!(zoe.page(&account).await.1.contains("/account/tokens"));
    let deleted = zoe.form("/account/delete", &[]).await;
    assert!(
        deleted
            .text()
            .await
            .expect("read the page")
            .contains("Brewery")
    );
}

#[tokio::test]
async fn admin_is_told_why_the_session_is_short() {
    const NOTE: &str = "always get a short session";
    let shop = Shop::open(&[("sessions.remember_by_default", "true")]).await;
    let mut zoe = shop.node.approved(ZOE).await;
    assert!(!zoe.page("/account/sessions").await.1.contains(NOTE));
    shop.node.done(&["user", "role", ZOE, "admin"]).await;
    let mut zoe = shop.node.person_again(ZOE).await;
    assert!(zoe.page("/account/sessions").await.1.contains(NOTE));
}
