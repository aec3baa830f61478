//! Imported users: an import of an earlier version accepted ids that look like something else.

use sojourn_store::state::{NewUser, UserChange};

use super::*;
use crate::audit::security_log::event::Event;

#[tokio::test]
async fn user_with_the_id_token_enters_apps() {
    let site = Site::new(registration()).await;
    let identity = &site.identity;
    let ada = identity
        .users
        .find_by_email(ADA.into())
        .await
        .expect("read the user")
        .expect("find the user");
    for id in ["token", "token:7"] {
        let eve = NewUser {
            id: id.into(),
            email: format!("{}@example.com", id.replace(':', "")),
            profile: Profile::default(),
            password_hash: ada.password_hash.clone(),
            created_at: identity.now(),
            admin: false,
            approved: true,
            verified: true,
        };
        let email = eve.email.clone();
        identity
            .users
            .change_user(
                UserChange::Import(vec![eve]),
                None,
                Event::PasswordRehashed(""),
            )
            .await
            .expect("import the user");
        let eve = site.sign_in(&email).await;
        let tokens = site
            .redeem(&site.code(&[], &eve).await)
            .await
            .expect("redeem the code");
        identity
            .provider_tokens
            .remove_tokens_of_ended_sessions()
            .await
            .expect("remove the tokens");
        assert!(site.is_valid(&tokens).await, "{id}");
        assert_eq!(
            identity
                .oauth
                .list_connected_apps(&eve)
                .await
                .expect("list the apps")
                .len(),
            1,
            "{id}"
        );
    }
}
