//! What people and admins see where accounts have user names and attributes, or were imported.

use sojourn_base::config::{Config, SettingsFile, SettingsSources};
use sojourn_identity::{EarlierRows, Identity, ImportOptions, ImportRow, Invite};
use sojourn_web::test_browser::{ADA, ORIGIN, PASSWORD, TestBrowser};
use sojourn_web::{WebContext, WebSettings};

use super::album::{Album, path_of, with_console};

fn context() -> WebContext {
    let variables = [
        ("SOJOURN_USERS_SIGNUP_USERNAME", "required"),
        ("SOJOURN_ATTRIBUTES_DEPARTMENT_CLAIM", "department"),
        ("SOJOURN_ATTRIBUTES_PHONE_EDITABLE", "true"),
    ];
    let sources = SettingsSources {
        file: SettingsFile::Optional("/nonexistent".into()),
        environment: variables
            .map(|(name, value)| (name.into(), value.into()))
            .into(),
        flags: Vec::new(),
    };
    let config = Config::load(&sources).expect("load the settings");
    let settings = WebSettings::new(&config);
    let mut context = WebContext::with_identity(Identity::with_config(config).0, ORIGIN);
    context.settings = settings;
    context
}

pub(super) async fn open_all(album: &mut Album, text: &str) {
    let context = with_console(context());
    let identity = &context.identity;
    let row = ImportRow {
        id: "7".to_owned(),
        email: ADA.to_owned(),
        username: "ada.stout".to_owned(),
        first_name: text.to_owned(),
        attributes: ["department", "phone"]
            .map(|name| (name.to_owned(), text.to_owned()))
            .into(),
        ..ImportRow::default()
    };
    let options = ImportOptions {
        invite: Invite::Once,
        ..ImportOptions::default()
    };
    let report = identity
        .import
        .import_accounts(vec![row], &options, &mut EarlierRows::default())
        .await;
    let link = report.expect("import the account").accounts.remove(0).link;
    let link = path_of(&link.expect("find the invitation").url);

    let mut ada = TestBrowser::new(&context);
    album.keep("signin-username", &ada.get("/login").await);
    album.keep("signup-username", &ada.get("/signup").await);
    let sign_up = [
        ("first_name", text),
        ("username", text),
        ("email", "bob@example.com"),
        ("password", "short"),
    ];
    album.keep(
        "signup-username-wrong",
        &ada.post("/signup", &sign_up).await,
    );
    album.keep("welcome", &ada.get(&link).await);
    ada.post(&link, &[("password", PASSWORD)]).await;
    album.keep("profile-details", &ada.get("/account").await);
    let long = format!("{text}{}", "x".repeat(200));
    let phone = [("attribute_phone", long.as_str())];
    album.keep(
        "profile-details-wrong",
        &ada.post("/account/attributes", &phone).await,
    );

    let link = identity.accounts.create_first_admin_link().await;
    let link = link.expect("create a link").expect("there is no admin");
    let mut admin = TestBrowser::new(&context);
    let sign_up = [
        ("email", "root@example.com"),
        ("password", PASSWORD),
        ("first_name", text),
    ];
    admin.post(&path_of(&link.url), &sign_up).await;
    album.keep("admin-usernames", &admin.get("/admin").await);
    album.keep(
        "admin-account-details",
        &admin.get("/admin/users?id=7").await,
    );
    let details = [
        ("id", "7"),
        ("username", long.as_str()),
        ("attribute_phone", text),
    ];
    album.keep(
        "admin-account-details-wrong",
        &admin.post("/admin/users/details", &details).await,
    );
}
