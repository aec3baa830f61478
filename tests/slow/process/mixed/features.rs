//! Features: what is new in this format is refused or off beside the last release, and works after the upgrade.
//!
//! The new program runs on the node that is asked, and the old one leads.

use std::fs;

use reqwest::StatusCode;
use sojourn_store::state::format::NEWEST;

use super::{MixedCluster, binaries};
use crate::fixtures::openid::client::hidden_fields;
use crate::fixtures::processes::{free_address, make_leader, metrics};
use crate::fixtures::redis::wire::RespClient;
use crate::harness::{PASSWORD, TestBrowser, TestMailbox, eventually};
use crate::history::leased_reads::parse_leased_reads;
use crate::kit::wait::until;
use crate::process::old_data::complete_upgrade;

/// The node that is upgraded first.
const NEW_NODE: usize = 1;
const TOKENS: &str = "/account/tokens";
const SHOWN_TOKEN: &str = "id=\"new-token\">";

impl MixedCluster {
    async fn check_features(&self, mailbox: &TestMailbox, email: &str, is_upgraded: bool) {
        let add = ["user", "add", email, "--password-stdin"];
        self.run_on_new_node(&add, PASSWORD);
        let mut user = self.programs[NEW_NODE].visitor();
        assert_eq!(user.sign_in(email, PASSWORD).await.status(), StatusCode::OK);
        self.check_secret_page(user, email, is_upgraded).await;
        self.check_email_details(mailbox, email, is_upgraded).await;
        self.check_new_setting(is_upgraded);
        self.check_leased_reads(is_upgraded).await;
    }

    fn run_on_new_node(&self, args: &[&str], input: &str) {
        let output = self.setups[NEW_NODE].run_with(args, input.as_bytes());
        assert_eq!(output.status, 0, "{args:?}: {}", output.err);
    }

    /// The old program cannot show a kept page, so until the upgrade the answer to the form has the secret.
    async fn check_secret_page(&self, mut user: TestBrowser, email: &str, is_upgraded: bool) {
        let (_, page) = user.page(TOKENS).await;
        let hidden = hidden_fields(&page.replace("&#x2f;", "/"), TOKENS);
        let mut fields = vec![("name", "ci"), ("scope_profile", "yes")];
        for (name, value) in &hidden {
            fields.push((name.as_str(), value.as_str()));
        }
        let answer = user.form(TOKENS, &fields).await;
        let mut elsewhere = user.at_url(&self.programs[0].url);
        let page = if is_upgraded {
            assert_eq!(answer.status(), StatusCode::SEE_OTHER);
            let location = answer.headers()["location"].to_str();
            elsewhere.page(location.expect("read the location")).await.1
        } else {
            answer.text().await.expect("read the page")
        };
        assert!(page.contains(SHOWN_TOKEN), "{page}");

        let repeated = user.form(TOKENS, &fields).await;
        assert_eq!(repeated.status(), StatusCode::SEE_OTHER);
        let tokens = self.setups[0].json(&["token", "list", email]);
        assert_eq!(tokens.as_array().map(Vec::len), Some(1), "{tokens}");
        // the kept page is stored among the grants of apps, which this page reads
        eventually("another node lists the user's apps", async || {
            elsewhere.page("/account/apps").await.0 == StatusCode::OK
        })
        .await;
    }

    /// A new password revokes the user's token. The leader sends the email, so it must be able to read it.
    async fn check_email_details(&self, mailbox: &TestMailbox, email: &str, is_upgraded: bool) {
        let reset = ["user", "set-password", email, "--password-stdin"];
        self.run_on_new_node(&reset, "another horse battery");
        let text = mailbox.receive(email, "Your password at").await.text;
        let text = Vec::from_iter(text.split_whitespace()).join(" ");
        let has_detail = text.contains("tokens, keys and guest links were revoked");
        assert_eq!(has_detail, is_upgraded, "{text}");
    }

    fn check_new_setting(&self, is_upgraded: bool) {
        let setup = &self.setups[NEW_NODE];
        let directory = crate::fixtures::ldap::table(&["ldap://127.0.0.1:0"]);
        let toml = directory + "allow_unseen_password_changes = true\n";
        fs::write(setup.file("directory.toml"), toml).expect("write the settings");
        let output = setup.run(&["settings", "apply", "directory.toml"]);
        assert_eq!(output.status == 0, is_upgraded, "{}", output.err);
        let names_upgrade = output.err.contains("cluster upgrade");
        assert_eq!(names_upgrade, !is_upgraded, "{}", output.err);
        let shown = setup.done(&["settings", "show"]);
        assert_eq!(shown.contains("providers.corp"), is_upgraded, "{shown}");
    }

    /// The old program would not wait for a lease when it leads next.
    async fn check_leased_reads(&self, is_upgraded: bool) {
        let output = self.setups[NEW_NODE].run(&["settings", "set", "redis.reads=leased"]);
        assert_eq!(output.status == 0, is_upgraded, "{}", output.err);
        if !is_upgraded {
            assert!(output.err.contains("cluster upgrade"), "{}", output.err);
            return;
        }
        let address = self.redis[NEW_NODE].parse().expect("parse the address");
        let mut client = RespClient::connect(address).await;
        eventually("a read is leased", async || {
            assert_eq!(client.run_line("GET missing").await, "_");
            let count = parse_leased_reads(&metrics(&self.programs[NEW_NODE]));
            count.is_some_and(|count| count > 0)
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs the program of a release (tests/mixed)"]
async fn new_features_wait_for_the_upgrade() {
    let (old, new) = binaries();
    let redis = [free_address(), free_address(), free_address()];
    let mut cluster = MixedCluster::start(&old, &free_address(), &redis);
    let is_upgraded = !cluster.writes_old_format();
    cluster.restart(NEW_NODE, &new);
    make_leader(&cluster.setups[0]);
    let mailbox = TestMailbox::start().await;
    let from = "mail.from=id@example.com";
    let set = ["settings", "set", from, "--stdin", "mail.smtp"];
    cluster.run_on_new_node(&set, &mailbox.url);
    cluster
        .check_features(&mailbox, "ada@example.com", is_upgraded)
        .await;

    cluster.restart(2, &new);
    cluster.restart(0, &new);
    complete_upgrade(&cluster.setups[NEW_NODE]);
    until("all nodes write the new format", || {
        (0..3).all(|at| cluster.format(at) == u64::from(NEWEST))
    });
    cluster
        .check_features(&mailbox, "bob@example.com", true)
        .await;
}
