//! GitHub: reads a user's profile from its API. GitHub has no ID tokens for people.

use serde::Deserialize;
use serde_json::{Value, json};
use sojourn_base::config::ProviderConfig;
use sojourn_base::limits;

use super::ProviderFailure;
use super::id_token::Claims;
use super::metadata::Metadata;
use super::profile::{domain_of, is_allowed_domain};
use crate::local::http_client::HttpClient;

/// The largest page that GitHub's API returns.
const PAGE_ADDRESSES: usize = 100;

#[derive(Deserialize)]
struct GithubUser {
    id: u64,
    login: String,
    name: Option<String>,
}

#[derive(Deserialize)]
struct GithubAddress {
    email: String,
    primary: bool,
    verified: bool,
}

/// The user of this access token, with the names that the claims of an ID token have.
pub(super) async fn fetch_claims(
    config: &ProviderConfig,
    http: &HttpClient,
    metadata: &Metadata,
    access_token: &str,
) -> Result<Claims, ProviderFailure> {
    let authorization = format!("Bearer {access_token}");
    let url = &metadata.userinfo_endpoint;
    let unavailable = |why: String| ProviderFailure::Unavailable(format!("{url}: {why}"));
    let user = http
        .get(url, Some(&authorization))
        .await
        .and_then(|answer| answer.parse());
    let user: GithubUser = user.map_err(unavailable)?;
    let addresses = fetch_addresses(http, url, &authorization).await;
    let addresses = addresses.map_err(unavailable)?;
    let chosen = choose_address(config, &addresses);
    let claims = json!({
        "iss": metadata.issuer,
        // logins can change hands
        "sub": user.id.to_string(),
        "name": user.name,
        "preferred_username": user.login,
        "email": chosen.map(|address| &address.email),
        "email_verified": chosen.is_some_and(|address| address.verified),
    });
    match claims {
        Value::Object(claims) => Ok(claims),
        _ => Ok(Claims::new()),
    }
}

async fn fetch_addresses(
    http: &HttpClient,
    user_url: &str,
    authorization: &str,
) -> Result<Vec<GithubAddress>, String> {
    let mut addresses = Vec::new();
    for number in 1..=limits::openid::GITHUB_ADDRESS_PAGES_MAX {
        let url = format!("{user_url}/emails?per_page={PAGE_ADDRESSES}&page={number}");
        let answer = http.get(&url, Some(authorization)).await?;
        let page: Vec<GithubAddress> = match answer.status {
            // the app may not read addresses; connected accounts need none
            403 | 404 => Vec::new(),
            _ => answer.parse()?,
        };
        let is_last = page.len() < PAGE_ADDRESSES;
        addresses.extend(page);
        if is_last {
            break;
        }
    }
    Ok(addresses)
}

/// The primary address, or else a verified one that `allowed_domains` admits: many people add their
/// address at work to a private account.
///
/// GitHub does not verify an address again. So people who have left the company get in as long as
/// they keep it there, as they always could by making it the primary one.
fn choose_address<'a>(
    config: &ProviderConfig,
    addresses: &'a [GithubAddress],
) -> Option<&'a GithubAddress> {
    let is_admitted = |address: &&GithubAddress| {
        address.verified && is_allowed_domain(config, domain_of(&address.email))
    };
    let primary = addresses.iter().find(|address| address.primary);
    primary
        .filter(is_admitted)
        .or_else(|| addresses.iter().find(is_admitted))
        .or(primary)
}
