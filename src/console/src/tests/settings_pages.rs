//! What admins see of groups, apps, access rules and settings.

use sojourn_base::config::{Logo, Member, Policy, Setting, SettingValues, Target, ValueKey};
use sojourn_identity::Actor;
use sojourn_web::test_browser::{PASSWORD, TestBrowser, context};
use sojourn_web::{WebContext, WebSettings};

use super::album::{Album, path_of, with_console};

const SECTIONS: [&str; 13] = [
    "branding",
    "languages",
    "texts",
    "users",
    "sessions",
    "mail",
    "alerts",
    "web",
    "acme",
    "redis",
    "cluster",
    "providers",
    "attributes",
];

pub(super) async fn open_all(album: &mut Album, text: &str) {
    let context = with_console(context());
    let identity = &context.identity;
    let link = identity.accounts.create_first_admin_link().await;
    let link = link.expect("create a link").expect("there is no admin");
    let mut admin = TestBrowser::new(&context);
    let sign_up = [
        ("email", "root@example.com"),
        ("password", PASSWORD),
        ("first_name", text),
    ];
    admin.post(&path_of(&link.url), &sign_up).await;
    album.keep(
        "admin-settings-in-files",
        &admin.get("/admin/settings").await,
    );
    identity
        .settings
        .found_settings()
        .await
        .expect("give the cluster settings");
    identity.settings.follow_settings();
    for page in ["groups", "apps", "access", "changes"] {
        album.keep(
            &format!("admin-{page}-none"),
            &admin.get(&format!("/admin/{page}")).await,
        );
    }
    let short: String = text.chars().take(40).collect();
    fill(&mut admin, album, &context, &short).await;

    let mut settings = WebSettings::new(&identity.config.snapshot());
    settings.public_url.clone_from(&context.settings.public_url);
    let context = with_console(WebContext::new(identity.clone(), settings));
    let mut admin = admin.moved_to(&context);
    let mut pages = vec![
        ("admin-groups", "/admin/groups"),
        ("admin-group", "/admin/group?name=staff&did=join"),
        ("admin-apps", "/admin/apps"),
        ("admin-app", "/admin/app?name=wiki&did=save"),
        ("admin-app-access", "/admin/app?name=wiki&tab=access"),
        ("admin-app-profile", "/admin/app?name=wiki&tab=profile"),
        ("admin-app-upstream", "/admin/app?name=docs"),
        ("admin-app-upstream-down", "/admin/app?name=down"),
        ("admin-app-redis", "/admin/app?name=shop&tab=connection"),
        ("admin-access-yes", "/admin/access?person=root@&url=wiki"),
        ("admin-access-no", "/admin/access?url=wiki.example.com/a"),
        (
            "admin-access-unclear",
            "/admin/access?person=x%3Cy&url=wiki",
        ),
        ("admin-undo", "/admin/changes/undo?change=3"),
        ("admin-system", "/admin/system"),
        ("admin-sessions", "/admin/sessions"),
        ("admin-sessions-none", "/admin/sessions?app=shop&q=%3Cb%3E"),
        ("admin-app-sessions", "/admin/app?name=shop&tab=sessions"),
        ("admin-sessions-sorted", "/admin/sessions?sort=newest"),
        (
            "admin-app-redis-connect",
            "/admin/app?name=shop&tab=connect",
        ),
        ("admin-app-new", "/admin/apps/new"),
        ("admin-app-new-proxy", "/admin/apps/new?kind=proxy"),
        ("admin-access", "/admin/access"),
        ("admin-access-found", "/admin/access?q=nothing"),
        ("admin-rule", "/admin/access/rule?door=wiki.example.com"),
        ("admin-settings", "/admin/settings"),
        ("admin-provider", "/admin/settings/providers?name=corp"),
        (
            "admin-provider-new",
            "/admin/settings/providers?kind=github",
        ),
        ("admin-texts-found", "/admin/settings/texts?q=password"),
        ("admin-text", "/admin/settings/texts?name=signin-new-here"),
        ("admin-directory", "/admin/directory"),
        ("admin-changes", "/admin/changes"),
        ("start-with-apps", "/"),
    ];
    let sections = SECTIONS.map(|it| {
        (
            format!("admin-settings-{it}"),
            format!("/admin/settings/{it}"),
        )
    });
    pages.extend(sections.iter().map(|(name, path)| (&**name, &**path)));
    for (name, path) in pages {
        album.keep(name, &admin.get(path).await);
    }
    let long = format!("{text}{}", "x".repeat(300));
    for (name, path, fields) in [
        (
            "admin-group-wrong",
            "/admin/groups/join",
            [("name", "staff"), ("person", text)],
        ),
        (
            "admin-app-wrong",
            "/admin/app/connection",
            [("name", "wiki"), ("callbacks", &long)],
        ),
        (
            "admin-rule-wrong",
            "/admin/access/rule",
            [("groups", "staff"), ("place", "a b/c")],
        ),
        (
            "admin-settings-wrong",
            "/admin/settings/sessions",
            [("revision", ""), ("sessions.idle", text)],
        ),
        (
            "admin-text-wrong",
            "/admin/settings/texts",
            [("name", "signin-new-here"), ("de", text)],
        ),
        (
            "admin-directory-wrong",
            "/admin/directory",
            [("new_name", text), ("base_dn", text)],
        ),
        (
            "admin-mail-wrong",
            "/admin/settings/mail",
            [("host", text), ("sender_name", text)],
        ),
        (
            "admin-logo-wrong",
            "/admin/logo?key=branding.logo",
            [("file", text), ("a", "b")],
        ),
    ] {
        album.keep(name, &admin.post(path, &fields).await);
    }
    let opening = [("name", "wiki"), ("groups", "")];
    album.keep(
        "admin-consent",
        &admin.post("/admin/app/access", &opening).await,
    );
    let public = [
        ("door", "wiki.example.com"),
        ("place", "wiki.example.com"),
        ("public", "yes"),
    ];
    album.keep(
        "admin-consent-public",
        &admin.post("/admin/access/rule", &public).await,
    );

    open_findings_and_imports(&mut admin, album, text).await;
    let webhook = [
        ("name", "wiki"),
        ("users", "read"),
        ("webhook", "https://wiki.example.com/hook"),
    ];
    for action in ["connection", "rotate-webhook"] {
        let response = admin.post(&format!("/admin/app/{action}"), &webhook).await;
        let page = album.keep(&format!("admin-webhook-after-{action}"), &response);
        assert!(page.contains("whsec_"), "{page}");
    }
    let response = admin.get("/admin/app?name=wiki&tab=connection").await;
    let page = album.keep("admin-webhook", &response);
    assert!(page.contains("finish-webhook-rotation") && !page.contains("whsec_"));

    let lock = SettingValues::single(ValueKey::Setting(Setting::Locked), true);
    let locked = identity
        .settings
        .change_settings(Actor::Operator, lock.into())
        .await;
    locked.expect("lock the settings");
    album.keep("admin-app-locked", &admin.get("/admin/app?name=wiki").await);
    album.keep(
        "admin-group-locked",
        &admin.get("/admin/group?name=staff").await,
    );
}

async fn open_findings_and_imports(admin: &mut TestBrowser<'_>, album: &mut Album, text: &str) {
    let sharing = [("name", "shop"), ("prefixes", "sess:")];
    let response = admin.post("/admin/app/connection", &sharing).await;
    assert!(
        album
            .keep("admin-findings", &response)
            .contains("Save anyway")
    );
    for (name, path) in [
        ("admin-app-decides", "/admin/app?name=shop&tab=access"),
        ("admin-access-app-decides", "/admin/access?url=shop"),
    ] {
        assert!(
            album
                .keep(name, &admin.get(path).await)
                .contains("The app decides")
        );
    }
    let cell = text.replace('"', "\"\"");
    for (name, column) in [
        ("admin-import-statuses", "disabled"),
        ("admin-import-groups", "groups"),
    ] {
        let file = format!("email,{column}\nkim@example.com,Büro\nlee@example.com,\"{cell}\"\n");
        let response = admin.upload("/admin/import", &[("file", &file)]).await;
        assert!(album.keep(name, &response).contains("value=\"Büro\""));
    }
    let file = "email,password,otp_required_for_login,must_change_password\n\
                kim@example.com,{noop}secret,t,f\nlee@example.com,{noop}secret,f,t\n";
    let response = admin.upload("/admin/import", &[("file", file)]).await;
    let page = album.keep("admin-import-passwords", &response);
    assert!(page.contains("Leave these passwords out"));
}

/// Adds groups, apps, rules, logos, and a provider that is on trial.
async fn fill(admin: &mut TestBrowser<'_>, album: &mut Album, context: &WebContext, text: &str) {
    let wiki = [
        ("name", "wiki"),
        ("title", text),
        ("description", text),
        ("url", "https://wiki.example.com"),
        ("groups", "staff, guests"),
    ];
    let provider = [
        ("new_name", "corp"),
        // the only kind that is saved without a request to it
        ("kind", "github"),
        ("client_id", text),
        ("client_secret", "a secret"),
    ];
    for (path, fields) in [
        (
            "/admin/groups/add",
            &[("name", "staff"), ("description", text)][..],
        ),
        (
            "/admin/groups/join",
            &[("name", "staff"), ("person", "root@example.com")],
        ),
        ("/admin/apps/new", &wiki),
        ("/admin/settings/providers", &provider),
    ] {
        let response = admin.post(path, fields).await;
        assert!(response.status().is_redirection(), "{path}: {response:?}");
    }
    let shop = [
        ("title", "Shop"),
        ("prefixes", "shop:"),
        ("url", "https://shop.example.com"),
    ];
    album.keep(
        "admin-app-secret",
        &admin.post("/admin/apps/new", &shop).await,
    );
    let logo = Logo::from_content(sojourn_web::layout::assets::FAVICON.into())
        .expect("use the icon as a logo");
    let mut values = SettingValues::default();
    for key in ["apps.wiki.logo", "branding.logo_dark", "branding.logo"] {
        values.insert_logo(key.parse().expect("parse the key"), logo.clone());
    }
    for app in ["docs", "down"] {
        values.insert(Member::AppGroups.of(app), Vec::<String>::new());
    }
    let health = Target::parse("wiki.example.com/health").expect("parse the target");
    values.insert_rule(health, Policy::public());
    for (key, value) in [
        ("texts.signin-title.en", "Staff \"Q&A\""),
        ("apps.docs.url", "https://docs.example.com"),
        ("apps.docs.upstream", "http://127.0.0.1:8080"),
        ("apps.docs.users", "manage"),
        ("apps.docs.secret", "0123456789abcdef0123456789abcdef"),
        ("apps.down.url", "https://down.example.com"),
        ("apps.down.upstream", "http://10.0.0.5:8080"),
    ] {
        values.insert(key.parse().expect("parse the key"), value);
    }
    values.insert("acme.accept_terms".parse().expect("parse the key"), true);
    values.insert("web.demo".parse().expect("parse the key"), false);
    let changed = context
        .identity
        .settings
        .change_settings(Actor::Operator, values.into())
        .await;
    changed.expect("add the logos");
}
