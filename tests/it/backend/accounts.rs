//! Accounts: what an app's changes do, and how they meet those of admins.

use reqwest::Method;
use serde_json::{Value, json};

use super::{Caller, Credential, ROOT, SHOP, run};
use crate::harness::{PASSWORD, TestMailbox, TestNode, free_address};

const ADA: &str = "ada@example.com";
const BOB: &str = "bob@example.com";

#[tokio::test]
async fn only_the_owner_enters_a_new_account() {
    let mailbox = TestMailbox::start().await;
    let node =
        TestNode::with(&[("mail.smtp", &mailbox.url), ("mail.from", "id@example.com")]).await;
    let shop = Caller::of_app(&node, "shop", SHOP).await;
    for body in [
        json!({"email": ADA, "password": PASSWORD}),
        json!({"email": ADA, "email_verified": true}),
        json!({"email": "ada"}),
        json!({}),
    ] {
        let (status, _) = shop.call(Method::POST, "", &body).await;
        assert!([400, 422].contains(&status), "{body}: {status}");
    }
    let (status, created) = shop.create(ADA).await;
    assert_eq!(status, 201, "{created}");
    assert_eq!(created["invited"], true);
    assert_eq!(created["approved"], false);
    assert_eq!(created["email_verified"], false);
    assert_eq!(shop.create(ADA).await.0, 409);

    let mail = mailbox.receive(ADA, "Your invitation").await;
    let mut ada = node.visitor();
    ada.form(mail.path(), &[("password", PASSWORD)]).await;
    assert!(ada.is_signed_in().await);
    let (_, found) = shop.get(&format!("/{ADA}")).await;
    assert_eq!(found["id"], created["id"]);
    assert_eq!(found["groups"], json!(["pro"]));
    assert_eq!(found["email_verified"], true);
    assert_eq!(shop.delete(ADA).await, 204);
    assert!(!ada.is_signed_in().await);

    let events = run(&node, "activity --app shop --action user --json").await;
    let events: Value = serde_json::from_str(&events).expect("parse the events");
    assert_eq!(events[0]["action"], "user.deleted");
    assert_eq!(events[1]["action"], "user.added");

    let quiet = json!({"email": ADA, "invite": false});
    assert_eq!(
        shop.call(Method::POST, "", &quiet).await.1["invited"],
        false
    );
    let mut invited = 0;
    for _ in 0..8 {
        assert_eq!(shop.delete(ADA).await, 204);
        invited += usize::from(shop.create(ADA).await.1["invited"] == true);
    }
    assert!(invited < 8, "an app can flood a mailbox");
}

#[tokio::test]
async fn only_auto_approve_approves_accounts_of_apps() {
    for (signup, is_approved) in [("open", true), ("invite", true), ("invite", false)] {
        let approves = is_approved.to_string();
        let node =
            TestNode::with(&[("users.auto_approve", &approves), ("users.signup", signup)]).await;
        let shop = Caller::of_app(&node, "shop", SHOP).await;
        assert_eq!(shop.create(ADA).await.1["approved"], is_approved);
        node.done(&["user", "invite", BOB]).await;
        assert_eq!(shop.create(BOB).await.0, 409);
        if !is_approved {
            let refusal = node.refused(&["user", "invite", ADA]).await;
            assert!(refusal.contains("an app has created"), "{refusal}");
            node.done(&["user", "invite", ADA, "--admin"]).await;
            assert_eq!(shop.act(ADA, "disable").await, 409);
            assert_eq!(shop.delete(ADA).await, 409);
        }
    }
}

#[tokio::test]
async fn warning_names_what_approved_customers_can_open() {
    let node = TestNode::with(&[("users.auto_approve", "true")]).await;
    let warnings = async |command: &str| {
        let args = Vec::from_iter(command.split(' '));
        let output = node.run_with(&args, "").await;
        assert_eq!(output.status, 0, "{command}: {}", output.err);
        output.out + &output.err
    };
    let expected = "the accounts that shop creates, so they can also open wiki\n";
    run(&node, "app add wiki --url https://wiki.example.com").await;
    run(&node, "group add staff").await;
    run(
        &node,
        "app add crm --url https://crm.example.com --allow staff",
    )
    .await;
    let added = warnings("app add shop --url https://shop.example.com --users manage").await;
    assert!(added.contains(expected), "{added}");
    for quiet in [
        "app set shop --title Shop",
        "settings set users.auto_approve=false",
    ] {
        let printed = warnings(quiet).await;
        assert!(!printed.contains("can also open"), "{quiet}: {printed}");
    }
    let approving = warnings("settings set users.auto_approve=true").await;
    assert!(approving.contains(expected), "{approving}");
}

#[tokio::test]
async fn decisions_of_admins_win() {
    let node = TestNode::start().await;
    let admin = Caller::of_admin(&node).await;
    let shop = Caller::of_app(&node, "shop", SHOP).await;
    assert_eq!(admin.create(BOB).await.1["approved"], true);
    assert_eq!(admin.delete(BOB).await, 204);
    assert_eq!(admin.delete(ROOT).await, 409);

    let mut root = node.person_again(ROOT).await;
    assert_eq!(shop.act(ROOT, "end-sessions").await, 403);
    assert_eq!(shop.act(ROOT, "disable").await, 403);
    assert!(root.is_signed_in().await);

    let mut ada = node.approved(ADA).await;
    assert_eq!(shop.act(ADA, "disable").await, 200);
    assert!(!ada.is_signed_in().await);
    let (_, found) = shop.get(&format!("/{ADA}")).await;
    let id = found["id"].as_str().expect("read the id");
    let (_, page) = root.page(&format!("/admin/users?id={id}")).await;
    assert!(page.contains("Keep disabled"), "{page}");
    assert_eq!(admin.act(ADA, "disable").await, 200);
    assert_eq!(shop.act(ADA, "enable").await, 403);
    assert_eq!(shop.delete(ADA).await, 403);

    let rotated = root.form("/admin/app/rotate", &[("name", "shop")]).await;
    let page = rotated.text().await.expect("read the page");
    let (_, rest) = page
        .split_once("id=\"new-secret\">")
        .expect("find the secret");
    let (secret, _) = rest.split_once('<').expect("find its end");
    let renewed = Caller::new(&node, Credential::Basic("shop".into(), secret.into()));
    assert_eq!(shop.get("").await.0, 200);
    run(&node, "app rotate shop --finish").await;
    assert_eq!(shop.get("").await.0, 401);

    run(&node, "group add pro").await;
    let refusal = node.refused(&["group", "remove", "pro"]).await;
    assert!(refusal.contains("user_groups"), "{refusal}");
    run(&node, "app set shop --users read").await;
    assert_eq!(renewed.create(BOB).await.0, 403);
    run(&node, "settings undo").await;
    assert_eq!(renewed.create(BOB).await.0, 201);
    run(&node, "app set shop --users none").await;
    assert_eq!(renewed.get("").await.0, 401);
}

#[tokio::test]
async fn replace_revokes_rights_that_the_file_omits() {
    let node = TestNode::start().await;
    let shop = Caller::of_app(&node, "shop", &format!("{SHOP} --own-form")).await;
    for (rights, status) in [("users = 'manage'", 200), ("", 401)] {
        let toml = format!("[apps.shop]\nurl = 'https://shop.example.com'\ngroups = []\n{rights}");
        let file = node.write_file("all.toml", toml);
        node.done(&["settings", "apply", &file, "--replace"]).await;
        assert_eq!(shop.get("").await.0, status, "{rights}");
        let app = run(&node, "app show shop --json").await;
        let app: Value = serde_json::from_str(&app).expect("parse the app");
        assert_eq!(app["settings"]["user_groups"], json!([]));
        assert_eq!(app["settings"]["own_form"], false);
    }
    run(&node, "settings undo").await;
    assert_eq!(shop.get("").await.0, 200);
}

#[tokio::test]
async fn replace_keeps_the_access_that_commands_have_set() {
    let node = TestNode::start().await;
    let shop = Caller::of_app(&node, "shop", SHOP).await;
    node.approved(ADA).await;
    node.approved(BOB).await;
    for command in [
        "user groups ada@example.com pro",
        "app set shop --allow pro",
        "settings allow shop.example.com/admin --groups staff",
        "settings allow shop.example.com/news --public",
        "settings allow *.example.org --groups staff",
        "app add blog --url https://blog.example.org --allow staff --users read --yes",
    ] {
        run(&node, command).await;
    }
    let file = node.write_file("all.toml", "[branding]\nname = 'Shop'\n");
    node.done(&["settings", "apply", &file, "--replace"]).await;
    assert_eq!(shop.get("").await.0, 200);
    for (user, url, passes) in [
        (ADA, "https://shop.example.com/", true),
        (ADA, "https://shop.example.com/admin", false),
        (BOB, "https://shop.example.com/", false),
        (BOB, "https://shop.example.com/news", true),
        (BOB, "https://blog.example.org/", false),
    ] {
        let check = ["settings", "check", url, "--user", user];
        let output = node.run_with(&check, "").await;
        assert_eq!(output.status == 0, passes, "{user}, {url}: {}", output.out);
    }
}

#[tokio::test]
async fn new_app_with_the_same_name_enables_nobody() {
    let node = TestNode::start().await;
    let shop = Caller::of_app(&node, "shop", SHOP).await;
    for user in [ADA, BOB] {
        assert_eq!(shop.create(user).await.0, 201);
        assert_eq!(shop.act(user, "disable").await, 200);
    }
    node.pass(1);
    run(&node, "app rotate shop").await;
    assert_eq!(shop.act(BOB, "enable").await, 200);
    run(&node, "app remove shop").await;
    let successor = Caller::of_app(&node, "shop", SHOP).await;
    for action in ["disable", "enable"] {
        assert_eq!(successor.act(ADA, action).await, 403);
    }
}

#[tokio::test]
async fn other_groups_do_not_freeze_the_plan() {
    let node = TestNode::start().await;
    let shop = Caller::of_app(&node, "shop", SHOP).await;
    shop.create(ADA).await;
    run(&node, &format!("user groups {ADA} --add beta")).await;
    for (body, status) in [
        (json!({"remove_groups": ["pro"], "first_name": "Eve"}), 403),
        (json!({"remove_groups": ["pro", "beta"]}), 403),
        (json!({"remove_groups": ["pro"]}), 200),
    ] {
        assert_eq!(
            shop.call(Method::PATCH, &format!("/{ADA}"), &body).await.0,
            status,
            "{body}"
        );
    }
    assert_eq!(node.account(ADA).await["groups"], json!(["beta"]));
    let (_, problem) = shop
        .call(
            Method::PATCH,
            &format!("/{ADA}"),
            &json!({"firstName": "Ada"}),
        )
        .await;
    assert!(
        problem.to_string().contains("`firstName` is unknown"),
        "{problem}"
    );
}

#[tokio::test]
async fn webhook_at_the_proxy_names_the_upstream() {
    // without proxy.networks and without users, the node calls neither URL
    let node = TestNode::start().await;
    let upstream = format!("http://{}", free_address());
    Caller::of_app(&node, "shop", &format!("{SHOP} --upstream {upstream}")).await;
    let direct = format!("{upstream}/hooks");
    for (url, warns) in [("https://shop.example.com/hooks", true), (&direct, false)] {
        let output = node
            .run_with(&["app", "set", "shop", "--webhook", url], "")
            .await;
        assert_eq!(
            output.err.contains(&format!("--webhook {direct}")),
            warns,
            "{}",
            output.err
        );
    }
}

#[tokio::test]
async fn console_says_that_own_form_needs_no_proxy() {
    let node = TestNode::start().await;
    Caller::of_admin(&node).await;
    Caller::of_app(&node, "shop", &format!("{SHOP} --own-form")).await;
    let mut root = node.person_again(ROOT).await;
    let (_, list) = root.page("/admin/apps").await;
    assert!(
        list.contains("Own sign-in") && !list.contains("Behind a proxy"),
        "{list}"
    );
    let (_, page) = root.page("/admin/app?name=shop").await;
    assert!(page.contains("It needs no proxy"), "{page}");
}
