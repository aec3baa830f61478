//! Idle timeout: which requests of an app count as use of the session in which its user signed in.

use std::time::Duration;

use super::*;

const MINUTE_MS: i64 = 60_000;

impl Site {
    /// Whether the visitor's session lasts for another hour from now on.
    fn is_renewed(&self, visitor: &Visitor) -> bool {
        let (_, session) = visitor.require_account_cookie().expect("get the session");
        let now = self.identity.now();
        let entry = self.identity.replica.state.live_entry(&session.key, now);
        entry.is_some_and(|entry| entry.deadline() >= now + 60 * MINUTE_MS)
    }

    async fn wait_until_renewed(&self, visitor: &Visitor) {
        for _ in 0..1_000 {
            if self.is_renewed(visitor) {
                return;
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        panic!("the session was not renewed")
    }
}

#[tokio::test]
async fn people_who_work_only_in_an_app_stay_signed_in() {
    let site = Site::new(registration()).await;
    let ada = site.sign_in(ADA).await;
    let tokens = site
        .redeem(&site.code(&[], &ada).await)
        .await
        .expect("redeem the code");
    for _ in 0..5 {
        site.log.advance(50 * MINUTE_MS);
        site.refresh(&tokens.refresh_token)
            .await
            .expect("refresh the tokens");
        site.wait_until_renewed(&ada).await;
    }
    site.log.advance(20 * 60 * MINUTE_MS);
    assert_eq!(
        site.refresh(&tokens.refresh_token).await.map(|_| ()),
        Err("invalid_grant"),
        "the session's lifetime is over"
    );
}

#[tokio::test]
async fn app_that_works_without_its_user_renews_no_session() {
    let logout_uri = "https://wiki.example.com/logout".to_owned();
    for (logout_uri, ends_with_session) in [(String::new(), false), (logout_uri, true)] {
        let site = Site::new(OauthDetails {
            logout_url: logout_uri,
            ..registration()
        })
        .await;
        let phone = site.sign_in(ADA).await;
        let laptop = site.sign_in(ADA).await;
        let offline = site
            .code(&[("scope", "openid offline_access")], &phone)
            .await;
        let offline = site
            .redeem(&offline)
            .await
            .expect("redeem the code of the phone");
        let tokens = site
            .redeem(&site.code(&[], &laptop).await)
            .await
            .expect("redeem the code of the laptop");
        site.log.advance(50 * MINUTE_MS);
        // renewals are written in this order
        site.refresh(&offline.refresh_token)
            .await
            .expect("refresh the tokens of the phone");
        site.refresh(&tokens.refresh_token)
            .await
            .expect("refresh the tokens of the laptop");
        site.wait_until_renewed(&laptop).await;
        assert_eq!(site.is_renewed(&phone), ends_with_session);
    }
}
