//! Connecting: the page of an app says what to paste, and how far the admin's own try came.

use super::*;

const CALLBACK: &str = "https://grafana.example.com/login/generic_oauth";
const GRAFANA: &str = "/admin/app?name=grafana";

fn location(response: &reqwest::Response) -> &str {
    response.headers()[LOCATION]
        .to_str()
        .expect("read the location")
}

/// Adds Grafana on its page. Returns that page, and the secret on it.
async fn add_grafana(admin: &mut TestBrowser, groups: &[(&str, &str)]) -> (String, String) {
    let app = [
        ("title", "Grafana"),
        ("kind", "openid"),
        ("callbacks", CALLBACK),
        ("prefixes", "left-over:"),
    ];
    let response = send_with_consent(admin, "/admin/apps/new", &[&app, groups].concat()).await;
    assert_eq!(response.status(), StatusCode::CREATED);
    let page = response.text().await.expect("read the page");
    let (_, rest) = page
        .split_once("id=\"new-secret\">")
        .expect("find the secret");
    let secret = rest.split('<').next().expect("read the secret").to_owned();
    (words(&page), secret)
}

async fn authorize(browser: &mut TestBrowser, client: &str, callback: &str) -> reqwest::Response {
    let query =
        format!("response_type=code&scope=openid&client_id={client}&redirect_uri={callback}");
    browser.get(&format!("/oauth/authorize?{query}")).await
}

/// What a proxy asks about this URL, with the cookies of this browser.
async fn ask_as_proxy(browser: &TestBrowser, url: &str) -> reqwest::Response {
    let request = browser.request(Method::GET, "/api/authz/forward-auth");
    let request = request
        .header("accept", "text/html")
        .header("x-original-url", url)
        .header("x-original-method", "GET");
    request.send().await.expect("ask the node")
}

/// Follows the redirect of forward auth. Returns the page of the app.
async fn come_back(admin: &mut TestBrowser, answer: &reqwest::Response) -> String {
    assert_eq!(answer.status(), StatusCode::FOUND);
    let url = location(answer);
    let path = &url[url.find("/admin/").expect("find the path")..];
    let page = location(&admin.get(path).await).to_owned();
    read(admin, &page).await
}

#[tokio::test(flavor = "multi_thread")]
async fn new_app_gets_recipes_and_warnings() {
    let node = TestNode::start().await;
    member(&node, "staff").await;
    let mut admin = admin(&node).await;
    let nobody = [
        ("title", "Wiki"),
        ("url", "https://wiki.example.com"),
        ("who", "only"),
    ];
    assert_has(
        &refused(&mut admin, "/admin/apps/new", &nobody).await,
        &["Choose at least one group"],
    );

    let groups = [("who", "only"), ("group[]", "staff"), ("groups", "Staff")];
    let (page, secret) = add_grafana(&mut admin, &groups).await;
    let (in_file, in_variable) = (
        format!("client_secret = {secret}"),
        format!("CLIENT_SECRET={secret}"),
    );
    assert_has(
        &page,
        &[
            &in_file,
            &in_variable,
            "/oauth/token",
            "did you mean staff?",
            "1 person, not you",
        ],
    );
    assert!(!read(&mut admin, GRAFANA).await.contains(&secret));

    run(&node, "app add wiki --url https://wiki.example.com").await;
    let page = read(&mut admin, "/admin/app?name=wiki").await;
    assert_has(
        &page,
        &[
            "server_name wiki.example.com;",
            "forward_auth 127.0.0.1:",
            "Host(`wiki.example.com`)",
        ],
    );
    run(&node, "app add shop --prefix shop:").await;
    assert_has(
        &read(&mut admin, "/admin/app?name=shop").await,
        &["://shop:THE_SECRET@", "no keys yet"],
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn app_on_shared_origin_gets_no_recipe() {
    let node = TestNode::with(&[("public_url", "http://localhost:3000")]).await;
    let mut admin = admin(&node).await;
    let apps = [
        ("docs", "https://tools.example.com/docs", true),
        ("payroll", "https://tools.example.com:443/payroll", true),
        ("beside", "http://localhost:3000/tool", true),
        ("one", "http://localhost:8081", false),
        ("two", "http://localhost:8082", false),
    ];
    for (name, url, _) in apps {
        run(
            &node,
            &format!("app add {name} --url {url} --allow-everyone"),
        )
        .await;
    }
    for (name, _, is_shared) in apps {
        let page = read(&mut admin, &format!("/admin/app?name={name}")).await;
        assert_eq!(page.contains("needs one block"), is_shared, "{page}");
        assert_eq!(page.contains("proxy_pass"), !is_shared, "{page}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn try_of_a_client_continues_on_any_node() {
    let cluster = three_nodes().await;
    let [one, two, three] = &cluster.nodes[..] else {
        unreachable!("there are three nodes");
    };
    let mut admin = admin(one).await;
    let (_, secret) = add_grafana(&mut admin, &[]).await;
    let started = admin.get("/admin/app/try?name=grafana").await;
    assert_eq!(location(&started), "https://grafana.example.com");
    assert_has(
        &read(&mut admin, GRAFANA).await,
        &["has not sent you to Sojourn"],
    );

    let mut admin = admin.moved_to(two);
    authorize(&mut admin, "grafanna", CALLBACK).await;
    assert_has(
        &read(&mut admin, GRAFANA).await,
        &["unknown client ID, grafanna"],
    );
    let wrong = authorize(&mut admin, "grafana", "https://evil.example.com/cb").await;
    let mut admin = admin.moved_to(three);
    let page = admin.page(GRAFANA).await.1;
    assert_has(
        &words(&page),
        &["asked to return to https://evil.example.com/cb"],
    );
    assert_eq!(
        page.matches("evil.example.com").count(),
        1,
        "no form or link may have it"
    );

    // the cookie says nothing in another session, even of the same admin
    let mut other = three.person_again(ADMIN).await;
    other.keep(wrong.headers());
    assert!(!read(&mut other, GRAFANA).await.contains("evil"));

    let sent = authorize(&mut admin, "grafana", CALLBACK).await;
    assert_has(
        &read(&mut admin, GRAFANA).await,
        &["has not fetched its tokens"],
    );
    let (_, code) = location(&sent).split_once("code=").expect("find the code");
    let exchange = [
        ("grant_type", "authorization_code"),
        ("code", code.split('&').next().expect("read the code")),
        ("redirect_uri", CALLBACK),
        ("client_id", "grafana"),
        ("client_secret", &secret),
    ];
    assert_eq!(
        one.visitor().form("/oauth/token", &exchange).await.status(),
        200
    );
    assert_has(
        &read(&mut admin, GRAFANA).await,
        &["You signed in to Grafana"],
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn try_through_a_proxy_reports_and_never_passes() {
    let node = TestNode::with(&[PROXY]).await;
    run(
        &node,
        "app add wiki --url https://wiki.example.com/start?a=b",
    )
    .await;
    let mut admin = admin(&node).await;
    let url = location(&admin.get("/admin/app/try?name=wiki").await).to_owned();
    assert_has(
        &read(&mut admin, "/admin/app?name=wiki").await,
        &["The proxy has not asked"],
    );

    // this host does not receive the session cookie, so the browser first fetches a ticket
    let answer = ask_as_proxy(&node.visitor(), &url).await;
    assert!(location(&answer).contains("/enter?next="), "{answer:?}");
    run(&node, "settings allow localhost --everyone").await;
    let elsewhere = url.replace("wiki.example.com", "localhost");
    let answer = ask_as_proxy(&node.visitor(), &elsewhere).await;
    assert_has(
        &come_back(&mut admin, &answer).await,
        &["without your session cookie"],
    );
    let answer = ask_as_proxy(&admin, &url).await;
    assert_has(&come_back(&mut admin, &answer).await, &["It works"]);
    run(&node, "app set wiki --allow staff").await;
    let answer = ask_as_proxy(&admin, &url).await;
    assert_has(
        &come_back(&mut admin, &answer).await,
        &["you may not open wiki"],
    );

    let result = location(&answer);
    let path = &result[result.find("/admin/").expect("find the path")..];
    assert_eq!(node.person_again(ADMIN).await.get(path).await.status(), 404);
    assert_eq!(ask_as_proxy(&admin, &format!("{url}x")).await.status(), 403);
}

#[tokio::test(flavor = "multi_thread")]
async fn try_names_an_untrusted_proxy() {
    let node = TestNode::start().await;
    run(&node, "app add wiki --url https://wiki.example.com").await;
    let mut admin = admin(&node).await;
    let url = location(&admin.get("/admin/app/try?name=wiki").await).to_owned();
    let answer = ask_as_proxy(&admin, &url).await;
    assert_has(
        &come_back(&mut admin, &answer).await,
        &["which is not trusted"],
    );
    assert_eq!(
        ask_as_proxy(&admin, "https://wiki.example.com/")
            .await
            .status(),
        403
    );
}
