//! Optional passkeys: what the owner gains by one, and that someone who has only the password gains
//! nothing.

use sojourn_store::state::Authentication;

use super::*;
use crate::test_log::InMemoryLog;
use crate::wiring::Identity;
use crate::{
    AccessTokenRequest, AdminAction, MailKind, PasswordChange, Reauthentication, SecondStep,
};

const ADA: &str = "ada@example.com";
const NEW_PASSWORD: &str = "another horse battery";

/// A site that sends mail, and has an account of Ada with a verified address.
struct Site {
    identity: Identity,
    log: Arc<InMemoryLog>,
    client: Client,
}

/// A passkey that was added, and the session that added it.
struct Added {
    device: TestDevice,
    visitor: Visitor,
    codes: Vec<String>,
}

impl Site {
    async fn start() -> Self {
        let (identity, log) = Identity::with_in_memory_log();
        sign_up(&identity).await;
        let verified = identity
            .administration
            .change_account(ADA, AdminAction::ApproveAndVerify);
        verified.await.expect("verify the address");
        identity.enable_mail();
        Self {
            identity,
            log,
            client: client(),
        }
    }

    fn browser<'a>(&'a self, visitor: &'a Visitor) -> Browser<'a> {
        Browser {
            visitor,
            client: &self.client,
        }
    }

    async fn visitor(&self, grant: &SessionGrant) -> Visitor {
        let visitor = TestBrowser::new(grant).visitor(&self.identity).await;
        visitor.for_adding_factor()
    }

    async fn with_password(&self) -> Visitor {
        self.log.advance(1);
        let visitor = browser_of_ada(&self.identity).await;
        visitor.visitor(&self.identity).await.for_adding_factor()
    }

    async fn with_passkey(&self, device: &mut TestDevice) -> Result<Visitor> {
        self.log.advance(1);
        let request = self.identity.factors.passkey_request();
        let answer = device.answer(&request.options, ORIGIN);
        let stranger = Visitor::default();
        let (_, grant) = self
            .identity
            .sign_in
            .with_passkey(&request.state, &answer, self.browser(&stranger))
            .await?;
        Ok(self.visitor(&grant).await)
    }

    async fn add_on(&self, occasion: PasskeyOccasion<'_>, visitor: &Visitor) -> Result<Added> {
        self.log.advance(1);
        let challenge = self.identity.factors.begin_passkey(visitor).await?;
        let (device, answer) = TestDevice::create(&challenge.options, ORIGIN);
        let added = self
            .identity
            .factors
            .add_passkey_on(occasion, &challenge.state, &answer, self.browser(visitor))
            .await?;
        Ok(Added {
            device,
            visitor: self.visitor(&added.grant).await,
            codes: added.recovery_codes.unwrap_or_default(),
        })
    }

    /// Signs in with the password, and adds a passkey.
    async fn add_with_password(&self) -> Added {
        let visitor = self.with_password().await;
        let added = self.add_on(PasskeyOccasion::Asked { name: "", next: "" }, &visitor);
        added.await.expect("add a passkey")
    }

    /// Ada's confirmed passkey, and a session that has proved it.
    async fn add_confirmed(&self) -> Added {
        let mut added = self.add_with_password().await;
        let confirmed = self
            .confirm(FactorAuthentication::Code(""), &added.visitor)
            .await;
        confirmed.expect("confirm the passkey");
        let visitor = self.with_passkey(&mut added.device).await;
        Added {
            visitor: visitor.expect("sign in"),
            ..added
        }
    }

    /// The token of the newest mail of this kind, which keeps waiting.
    async fn link(&self, kind: MailKind) -> String {
        let mails = self.identity.outbox.due_mails().await;
        let mail = mails.iter().rfind(|mail| mail.kind == kind);
        let link = &mail.expect("find the mail").link;
        link.rsplit('/').next().expect("find the token").to_owned()
    }

    async fn confirm(&self, factor: FactorAuthentication<'_>, visitor: &Visitor) -> Result<()> {
        let token = self.link(MailKind::ConfirmFactor).await;
        let browser = self.browser(visitor);
        let confirmed = self
            .identity
            .accounts
            .confirm_mail_link(&token, factor, browser);
        confirmed.await.map(|_| ())
    }

    async fn choose(&self, is_demanded: bool, visitor: &Visitor) -> Result<Visitor> {
        let browser = self.browser(visitor);
        let (_, grant) = self
            .identity
            .factors
            .choose_second_step(is_demanded, browser)
            .await?;
        Ok(self.visitor(&grant).await)
    }

    async fn is_password_enough(&self) -> bool {
        matches!(sign_in(&self.identity).await, SignInStep::SignedIn(..))
    }

    async fn gives_two_factors(&self, device: &mut TestDevice) -> bool {
        authentication_of(&self.with_passkey(device).await.expect("sign in")).has_two_factors()
    }
}

fn authentication_of(visitor: &Visitor) -> Authentication {
    let (_, session) = visitor.require_signed_in().expect("be signed in");
    session.meta().authentication()
}

fn needs_step_up<T>(result: Result<T>) -> bool {
    matches!(result, Err(Error::StepUpRequired))
}

#[tokio::test]
async fn unconfirmed_passkey_signs_in_as_one_factor() {
    let site = Site::start().await;
    let mut added = site.add_with_password().await;
    assert!(!authentication_of(&added.visitor).has_two_factors());
    assert!(!site.gives_two_factors(&mut added.device).await);
    assert!(site.is_password_enough().await);
    site.identity
        .edit_config(|config| config.users.mfa = MfaPolicy::Required);
    let visitor = site.with_passkey(&mut added.device).await;
    assert!(visitor.expect("sign in").must_add_factor);
}

#[tokio::test]
async fn unconfirmed_passkey_changes_no_credentials() {
    let site = Site::start().await;
    let identity = &site.identity;
    let client = &site.client;
    let mut added = site.add_with_password().await;
    let visitor = &site.with_passkey(&mut added.device).await.expect("sign in");
    let id = &passkeys(identity, visitor).await[0];
    let token = AccessTokenRequest::default();
    assert!(needs_step_up(identity.factors.begin_passkey(visitor).await));
    assert!(needs_step_up(identity.factors.begin_totp(visitor).await));
    assert!(needs_step_up(
        identity.factors.remove_factor(visitor, id, client).await
    ));
    assert!(needs_step_up(
        identity
            .factors
            .create_recovery_codes(visitor, client)
            .await
    ));
    assert!(needs_step_up(site.choose(true, visitor).await));
    assert!(needs_step_up(
        identity.tokens.add_token(visitor, token, client).await
    ));
    assert!(needs_step_up(
        identity
            .accounts
            .change_email(visitor, "eve@example.com", client, None)
            .await
    ));
    assert!(needs_step_up(
        identity
            .providers
            .unlink_provider(visitor, "any", client)
            .await
    ));
    assert!(needs_step_up(
        identity.accounts.delete_own_account(visitor).await
    ));

    let request = identity.factors.passkey_request();
    let passkey = FactorAuthentication::Passkey {
        state: &request.state,
        response: &added.device.answer(&request.options, ORIGIN),
    };
    for factor in [passkey, FactorAuthentication::Code(&added.codes[0])] {
        let refused =
            identity
                .sign_in
                .prove_again(visitor, Reauthentication::Factor(factor), client);
        assert!(matches!(refused.await, Err(Error::InvalidCredentials)));
    }
    let proved =
        identity
            .sign_in
            .prove_again(visitor, Reauthentication::Password(PASSWORD), client);
    let auth = proved
        .await
        .expect("prove the password")
        .session
        .meta()
        .authentication();
    assert!(auth.methods.contains(AuthMethods::PASSWORD) && !auth.exceeds_password());
}

#[tokio::test]
async fn every_new_password_ends_unconfirmed_passkeys() {
    for way in ["own", "operator", "operator's link", "mail"] {
        let site = Site::start().await;
        let identity = &site.identity;
        let mut owned = site.add_confirmed().await;
        let mut intruder = site.add_with_password().await;
        let stranger = Visitor::default();
        let browser = site.browser(&stranger);
        let changed = match way {
            "own" => {
                let change = PasswordChange {
                    current: PASSWORD,
                    new: NEW_PASSWORD,
                    ends_tokens: false,
                };
                let visitor = site.with_password().await;
                let changed = identity
                    .accounts
                    .change_password(&visitor, change, &site.client);
                changed.await.map(|_| ())
            }
            "operator" => {
                identity
                    .administration
                    .set_account_password(ADA, NEW_PASSWORD)
                    .await
            }
            "operator's link" => {
                let link = identity
                    .accounts
                    .create_password_link(ADA)
                    .await
                    .expect("get a link");
                let token = link.url.rsplit('/').next().expect("find the token");
                let redeemed = identity
                    .accounts
                    .redeem_password_link(token, NEW_PASSWORD, browser);
                redeemed.await.map(|_| ())
            }
            _ => {
                let asked = identity
                    .accounts
                    .request_recovery(ADA, &site.client, None)
                    .await;
                asked.expect("ask for a link");
                let token = site.link(MailKind::Recover).await;
                let recovered =
                    identity
                        .accounts
                        .complete_recovery(&token, NEW_PASSWORD, None, browser);
                recovered.await.map(|_| ())
            }
        };
        changed.expect(way);
        let refused = site.with_passkey(&mut intruder.device).await;
        assert!(matches!(refused, Err(Error::InvalidCredentials)), "{way}");
        let is_kept = site.with_passkey(&mut owned.device).await.is_ok();
        assert_eq!(is_kept, way != "mail", "{way}: the confirmed passkey");
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn link_confirms_only_the_readers_passkey() {
    for way in ["session", "passkey", "code"] {
        let site = Site::start().await;
        let mut earlier = site.add_with_password().await;
        let mut own = site.add_with_password().await;
        let request = site.identity.factors.passkey_request();
        let answer = own.device.answer(&request.options, ORIGIN);
        let factor = match way {
            "passkey" => FactorAuthentication::Passkey {
                state: &request.state,
                response: &answer,
            },
            "code" => FactorAuthentication::Code(&own.codes[0]),
            _ => FactorAuthentication::Code(""),
        };
        let visitor = match way {
            "session" => own.visitor,
            _ => site.with_password().await,
        };
        site.confirm(factor, &visitor).await.expect(way);
        assert!(site.gives_two_factors(&mut own.device).await, "{way}");
        assert!(!site.gives_two_factors(&mut earlier.device).await, "{way}");
    }
}

#[tokio::test]
async fn click_confirms_no_passkey_of_an_intruder() {
    let site = Site::start().await;
    let mut own = site.add_with_password().await;
    let mut intruder = site.add_with_password().await;
    let owner = site.with_passkey(&mut own.device).await.expect("sign in");
    for code in ["", &own.codes[0]] {
        let refused = site.confirm(FactorAuthentication::Code(code), &owner).await;
        assert!(matches!(refused, Err(Error::Invalid { .. })), "{refused:?}");
    }
    let request = site.identity.factors.passkey_request();
    let factor = FactorAuthentication::Passkey {
        state: &request.state,
        response: &own.device.answer(&request.options, ORIGIN),
    };
    site.confirm(factor, &owner).await.expect("confirm her own");
    assert!(!site.gives_two_factors(&mut intruder.device).await);
    let code = Reauthentication::Factor(FactorAuthentication::Code(&intruder.codes[0]));
    let visitor = site.with_password().await;
    let refused = site
        .identity
        .sign_in
        .prove_again(&visitor, code, &site.client)
        .await;
    assert!(matches!(refused, Err(Error::InvalidCredentials)));
}

#[tokio::test]
async fn password_gains_nothing_beside_confirmed_passkey() {
    let site = Site::start().await;
    let mut own = site.add_confirmed().await;
    let mut intruder = site.add_with_password().await;
    let visitor = &intruder.visitor;
    assert!(intruder.codes.is_empty(), "the owner's codes stay");
    assert!(!site.gives_two_factors(&mut intruder.device).await);
    let client = &site.client;
    assert!(needs_step_up(
        site.identity
            .factors
            .create_recovery_codes(visitor, client)
            .await
    ));
    assert!(needs_step_up(
        site.identity
            .accounts
            .change_email(visitor, "eve@example.com", client, None)
            .await
    ));
    assert!(needs_step_up(site.choose(true, visitor).await));
    let id = &passkeys(&site.identity, visitor).await[0];
    let replacement = PasskeyOccasion::Replacement { lost: &[id] };
    assert!(needs_step_up(site.add_on(replacement, visitor).await));

    site.identity
        .edit_config(|config| config.users.mfa = MfaPolicy::Required);
    assert!(needs_step_up(
        site.identity.factors.begin_totp(visitor).await
    ));
    assert!(!site.is_password_enough().await);
    let refused = site.with_passkey(&mut intruder.device).await;
    assert!(matches!(refused, Err(Error::Forbidden(_))));
    assert!(site.gives_two_factors(&mut own.device).await);
}

#[tokio::test]
async fn confirmed_codes_end_with_last_confirmed_passkey() {
    let site = Site::start().await;
    site.add_confirmed().await;
    let visitor = site.add_with_password().await.visitor;
    let id = &passkeys(&site.identity, &visitor).await[0];
    let removed = site
        .identity
        .factors
        .remove_factor(&visitor, id, &site.client);
    removed.await.expect("remove the confirmed passkey");
    let left = site
        .identity
        .factors
        .list_factors(&visitor)
        .await
        .expect("list them");
    assert!(left.len() == 1 && !left[0].confirmed, "{left:?}");
}

#[tokio::test]
async fn owner_demands_second_step_and_takes_it_back() {
    let site = Site::start().await;
    let mut own = site.add_confirmed().await;
    let mut intruder = site.add_with_password().await;
    assert!(site.is_password_enough().await);
    let owner = site.with_passkey(&mut own.device).await.expect("sign in");
    let owner = site.choose(true, &owner).await.expect("demand the step");
    assert!(!site.is_password_enough().await);
    let refused = site.with_passkey(&mut intruder.device).await;
    assert!(matches!(refused, Err(Error::Forbidden(_))));

    let lost = &passkeys(&site.identity, &owner).await[0];
    let replacement = PasskeyOccasion::Replacement { lost: &[lost] };
    let new = site.add_on(replacement, &owner).await.expect("replace it");
    assert!(site.with_passkey(&mut own.device).await.is_err());
    assert!(!site.is_password_enough().await, "the demand is passed on");
    site.choose(false, &new.visitor)
        .await
        .expect("take it back");
    assert!(site.is_password_enough().await);
}

#[tokio::test]
async fn demand_of_an_app_outlives_it() {
    let (identity, _) = Identity::with_in_memory_log();
    sign_up(&identity).await;
    let mut browser = browser_of_ada(&identity).await;
    add_passkey(&identity, &mut browser).await;
    add_app(&identity, &mut browser).await;
    let visitor = browser.visitor(&identity).await;
    let client = &client();
    let request = Browser {
        visitor: &visitor,
        client,
    };
    let refused = identity.factors.choose_second_step(false, request).await;
    assert!(matches!(refused, Err(Error::Conflict(_))));
    let factors = identity
        .factors
        .list_factors(&visitor)
        .await
        .expect("list them");
    let app = factors.iter().find(|it| it.kind == FactorType::Totp);
    let removed = identity
        .factors
        .remove_factor(&visitor, &app.expect("find the app").id, client);
    removed.await.expect("remove the app");
    let step = identity.factors.find_second_step(&visitor).await;
    assert_eq!(step.expect("find the step"), SecondStep::ByChoice);
}
