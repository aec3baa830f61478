//! Tokens: admins see and revoke the tokens, keys and guest links of others, but create none.

use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_store::decide::Op;
use sojourn_store::state::UserChange;

use super::Administration;
use crate::actor::Actor;
use crate::permission::Permission;
use crate::tokens::access_tokens::TokenDetails;

impl Administration {
    /// The valid tokens, keys and guest links of the account with this id, oldest first.
    ///
    /// # Errors
    /// As for [`Actor::require`].
    pub async fn list_tokens(&self, actor: Actor<'_>, id: &str) -> Result<Vec<TokenDetails>> {
        actor.require(Permission::ReadPeople, self.log.now())?;
        self.tokens.load_tokens(id.to_owned()).await
    }

    /// Revokes a token, a key or a guest link of the account with this id.
    ///
    /// # Errors
    /// As for [`Administration::change_account_as_admin`]; `NotFound` if the account has no such token.
    pub async fn revoke_token(&self, actor: Actor<'_>, id: &str, token: &str) -> Result<()> {
        actor.require(Permission::Help, self.log.now())?;
        self.admins.check_target(actor, id).await?;
        let change = UserChange::DeleteToken {
            id: token.to_owned(),
            user: Some(id.to_owned()),
        };
        let op = Op::ChangeUser { change, end: None };
        let op = self.admins.guard_op(actor, op).await?;
        self.tokens.submit_revocation(token, actor, op).await
    }

    /// Call it after the account's sessions were revoked, so that none of them can add a token meanwhile.
    pub(super) async fn revoke_all_tokens(&self, actor: Actor<'_>, id: &str) -> Result<()> {
        for token in self.tokens.load_tokens(id.to_owned()).await? {
            match self.revoke_token(actor, id, &token.id).await {
                Ok(()) | Err(Error::NotFound(ObjectKind::Token)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}
