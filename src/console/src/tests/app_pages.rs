//! What people see around apps and providers, and on a site with services.

use hyper::Method;
use sojourn_base::config::{Config, SettingsFile, SettingsSources};
use sojourn_identity::apps::OauthDetails;
use sojourn_identity::{AppRegistration, Identity, OperatorSignUp, Profile, ProviderLink, SignUp};
use sojourn_store::decide::Op;
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{ProviderAccount, UserChange};
use sojourn_web::test_browser::{TestBrowser, location};
use sojourn_web::test_pages::{LinkPage, departure_page};
use sojourn_web::{WebContext, WebSettings};

use super::album::Album;

const SETTINGS: &str = "
    public_url = 'http://localhost:3000'
    web.demo = false
    access = [
        { host = 'shop.example.com' },
        { host = 'wiki.example.com', groups = ['staff'] },
        { host = 'app:shop' },
        { host = 'app:wiki', groups = ['staff'] },
        { host = 'app:phone' },
    ]
    [providers.google]
    kind = 'google'
    client_id = 'id'
    client_secret = 'secret'
";

/// The pair of appendix B of RFC 7636.
const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";

fn load_config(provider: &str) -> Config {
    let dir = tempfile::tempdir().expect("create a directory");
    let path = dir.path().join("sojourn.toml");
    std::fs::write(&path, SETTINGS).expect("write the settings");
    let sources = SettingsSources {
        file: SettingsFile::Required(path),
        environment: Vec::new(),
        flags: Vec::new(),
    };
    let mut config = Config::load(&sources).expect("load the settings");
    config.providers[0].label = provider.to_owned();
    config
}

/// Adds an app with this name, and returns its secret.
async fn add_app(context: &WebContext, name: &str) -> String {
    let oauth = OauthDetails {
        callbacks: vec![callback(name)],
        native: name == "phone",
        ..OauthDetails::default()
    };
    let app = AppRegistration {
        name: name.to_owned(),
        prefix: String::new(),
        may_sign_in: false,
        share: 25,
        oauth: Some(oauth),
    };
    let added = context.identity.apps.add_app(app).await;
    added.expect("add the app").1
}

fn callback(app: &str) -> String {
    format!("https://{app}.example.com/callback")
}

/// The request that an app sends with a browser.
fn request_of(app: &str) -> String {
    format!(
        "/oauth/authorize?client_id={app}&response_type=code&scope=openid+email+profile+groups+offline_access\
         &state=a%22b%3Cimg&code_challenge={CHALLENGE}&code_challenge_method=S256\
         &redirect_uri=https%3A%2F%2F{app}.example.com%2Fcallback"
    )
}

pub(super) async fn open_all(album: &mut Album, text: &str) {
    let config = load_config(text);
    let settings = WebSettings::new(&config);
    let (identity, log) = Identity::with_config(config);
    let context = WebContext::new(identity.into(), settings);
    let mut guest = TestBrowser::new(&context);
    album.keep("signin-providers", &guest.get("/login").await);
    album.keep("signup-providers", &guest.get("/signup").await);

    let form = SignUp {
        email: "bob@example.com".to_owned(),
        password: String::new(),
        profile: Profile::with_names(text, ""),
        ..SignUp::default()
    };
    let account = OperatorSignUp {
        form,
        ..OperatorSignUp::default()
    };
    let user = context.identity.administration.add_account(account).await;
    let user = user.expect("add the account");
    let mut bob = TestBrowser::new(&context);
    bob.sign_in_as(&user).await;
    album.keep("start", &bob.get("/").await);
    let account = Framed(ProviderAccount {
        provider: "google".to_owned(),
        issuer: "https://accounts.google.com".to_owned(),
        subject: "1".to_owned(),
        user: user.id.clone(),
        email: text.to_owned(),
        linked_at: log.now(),
        last_used: Some(log.now()),
    });
    let change = UserChange::LinkProvider { account, max: 9 };
    let linked = log.submit(Op::ChangeUser { change, end: None }).await;
    linked.expect("connect the account at the provider");
    album.keep("security-providers", &bob.get("/account/security").await);
    album.keep("confirm-provider", &bob.get("/account/confirm").await);

    for app in ["shop", "wiki", "phone"] {
        let secret = add_app(&context, app).await;
        let response = bob.get(&request_of(app)).await;
        if app != "shop" {
            album.keep(&format!("authorize-{app}"), &response);
            continue;
        }
        let (_, code) = location(&response)
            .split_once("code=")
            .expect("find the code");
        let code = code.split('&').next().expect("read the code");
        let fields = [
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", &callback(app)),
            ("client_id", app),
            ("client_secret", &secret),
            ("code_verifier", VERIFIER),
        ];
        bob.post("/oauth/token", &fields).await;
    }
    let as_form = format!("{}&response_mode=form_post", request_of("shop"));
    album.keep("form-post", &bob.get(&as_form).await);
    album.keep("apps", &bob.get("/account/apps").await);
    album.keep("logout-app", &bob.get("/oauth/logout?client_id=shop").await);
    let unknown = "?client_id=%22%27%3E%3Cimg%20src%3Dx%3E";
    album.keep(
        "app-refused",
        &bob.get(&format!("/oauth/authorize{unknown}")).await,
    );
    // these two need a provider that answers
    let request = bob.request(Method::GET, "/", &[]);
    let viewer = context.anyone(&request).await;
    let viewer = viewer.expect("identify the viewer");
    let link = ProviderLink {
        provider: text.to_owned(),
        account: text.to_owned(),
        is_address_unproved: false,
    };
    let connect = viewer.show(&LinkPage::new(link, text, String::new()));
    album.keep("connect", &connect.expect("show the page"));
    let departure = viewer.show(&departure_page("/home"));
    album.keep("departure", &departure.expect("show the page"));

    let confirmed = [("client_id", "shop"), ("confirmed", "yes")];
    album.keep("signed-out", &bob.post("/oauth/logout", &confirmed).await);
    let nowhere =
        "/oauth/logout?client_id=shop&post_logout_redirect_uri=%22%27%3E%3Cimg%20src%3Dx%3E";
    album.keep("logout-refused", &bob.get(nowhere).await);
}
