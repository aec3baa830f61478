//! Executes `sojourn activity` by calling `identity`.

use sojourn_base::error::Result;
use sojourn_control::{ActivityRequest, ControlResponse};
use sojourn_identity::{Actor, Identity};

/// Executes a request.
///
/// # Errors
/// Those of `identity`.
pub async fn execute(identity: &Identity, request: ActivityRequest) -> Result<ControlResponse> {
    let activity = &identity.activity;
    match request {
        ActivityRequest::Search(query) => {
            let page = activity.search(Actor::Operator, &query).await?;
            Ok(ControlResponse::Activity(page))
        }
        ActivityRequest::Forget { user } => activity
            .forget(Actor::Operator, &user)
            .await
            .map(|()| ControlResponse::Done),
    }
}
