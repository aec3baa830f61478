//! What people and their guests see of keys and guest links.

use sojourn_base::config::{AccessRule, Policy, RuleOptions, Target};
use sojourn_identity::AdminAction;
use sojourn_web::test_browser::{ADA, ORIGIN, TestBrowser, context, read_after};
use sojourn_web::{WebContext, WebSettings};

use super::album::Album;

const HOST: &str = "photos.example.com";

/// A site with one host that accepts keys and guest links.
fn open_site() -> WebContext {
    let context = context();
    let options = RuleOptions {
        keys: true,
        passes: true,
        ..RuleOptions::default()
    };
    context.identity.edit_config(|config| {
        config.access = vec![AccessRule {
            target: Target::parse(HOST).expect("parse the target"),
            policy: Policy::everyone().with_options(&options),
        }];
    });
    let mut settings = WebSettings::with_public_url(ORIGIN);
    settings.redirect_domains = vec![HOST.to_owned()];
    WebContext::new(context.identity.clone(), settings)
}

pub(super) async fn open_all(album: &mut Album, text: &str) {
    let context = open_site();
    let mut ada = TestBrowser::of_ada(&context).await;
    let administration = &context.identity.administration;
    let approved = administration
        .change_account(ADA, AdminAction::Approve)
        .await;
    approved.expect("approve the account");

    let path = "/account/tokens/key";
    album.keep("key-form", &ada.get(path).await);
    let wrong = [("name", text), ("only", text)];
    album.keep("key-wrong", &ada.post(path, &wrong).await);
    let key = [("name", text), ("only", HOST)];
    album.keep("key-new", &ada.post(path, &key).await);

    let path = "/account/tokens/guest-link";
    album.keep("guest-link-form", &ada.get(path).await);
    let wrong = [("url", text), ("also", text), ("days", "3"), ("uses", text)];
    album.keep("guest-link-wrong", &ada.post(path, &wrong).await);
    let url = format!("https://{HOST}/2026");
    let link = [("url", &*url), ("name", text), ("days", "3"), ("uses", "1")];
    let page = album.keep("guest-link-new", &ada.post(path, &link).await);

    let secret = read_after(&page, "/pass/");
    let link = format!("/pass/{secret}");
    let mut guest = TestBrowser::new(&context);
    album.keep("guest-link", &guest.get(&link).await);
    guest.post(&link, &[]).await;
    album.keep("guest-link-used", &guest.get(&link).await);
    album.keep("guest-link-invalid", &guest.get("/pass/x").await);
}
