//! OpenID limits: accounts at external providers, and apps that sign people in through OpenID
//! Connect.

use std::time::Duration;

use super::ThrottlePolicy;

/// Most accounts at external providers that are linked to one account: one for each provider, and
/// some for work.
pub const PROVIDER_ACCOUNTS_PER_USER_MAX: u32 = 20;
/// Shortest time for which a user keeps the groups of a provider without signing in there: people
/// who use a provider do so every working day. If sessions may last longer, so do the groups.
pub const PROVIDER_GROUPS_LIFETIME: Duration = Duration::from_secs(7 * 86_400);
/// Most grants, which apps get when people sign in there: about 100 MB, and the leader looks
/// through all of them in less than 0.1 s.
pub const GRANTS_MAX: usize = 100_000;
/// Time for a request to a provider or an app, and most bytes of the answer. Lists of keys have
/// some kilobytes.
pub const OUTGOING_REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
pub const OUTGOING_ANSWER_BYTES_MAX: usize = 1 << 20;
/// Most values in the JSON of such an answer, or of an ID token: thousands of groups. A parsed value
/// takes up to 700 bytes, however short its text is.
pub const OUTGOING_JSON_VALUES_MAX: usize = 20_000;
/// Most of these requests at once: one more waits. Their answers then take at most 64 MB.
pub const OUTGOING_REQUESTS_MAX: usize = 64;
/// Most bytes of a URL of a provider. Its issuer is stored with each linked account, and sealed
/// into cookies.
pub const PROVIDER_URL_BYTES_MAX: usize = 512;
/// Most bytes of a provider's id of an account (OpenID Connect Core, section 2).
pub const PROVIDER_SUBJECT_BYTES_MAX: usize = 255;
/// Time that people have to sign in at a provider: they may have to set up a second factor there, or
/// wait for a mail.
pub const PROVIDER_SIGN_IN_LIFETIME: Duration = Duration::from_secs(3_600);
/// Most bytes of the page to which a sign-in with a provider returns: it waits in a cookie, which
/// has 4 KiB with its name.
pub const PROVIDER_NEXT_BYTES_MAX: usize = 4_000;
/// Most bytes of the cookies for the sign-ins that a browser has begun at providers. One more ends
/// the oldest. nginx accepts 8 KiB for all cookies.
pub const PROVIDER_COOKIES_BYTES_MAX: usize = 5 << 10;
/// Time to sign in, or to sign up by a mailed link, before an account at a provider is connected.
pub const PROVIDER_LINK_LIFETIME: Duration = Duration::from_secs(3_600);
/// Age after which a provider's configuration and keys are fetched again. A key that it has
/// withdrawn is trusted for this long.
pub const PROVIDER_DOCUMENT_LIFETIME: Duration = Duration::from_secs(3_600);
/// Most pages of a GitHub user's email addresses that are read. Each has 100, and takes a request.
pub const GITHUB_ADDRESS_PAGES_MAX: usize = 5;
/// Most keys that are tried for one ID token. Each try hashes the token; with key IDs, one is enough.
pub const PROVIDER_KEYS_TRIED_MAX: usize = 32;
/// Pause after a provider did not answer. Until then, sign-ins with it fail at once.
pub const PROVIDER_RETRY_PAUSE: Duration = Duration::from_secs(10);
/// Most bytes of the tokens that are kept for services with one session. Those of some providers
/// list all permissions.
pub const PROVIDER_TOKENS_BYTES_MAX: usize = 16 << 10;
/// Most grants of one account for one app: the user's devices. One more ends the oldest.
pub const GRANTS_PER_APP_MAX: usize = 50;
/// Most of them from one session, for apps that run in several tabs. Other apps need only the
/// latest one.
pub const GRANTS_PER_SESSION_MAX: usize = 5;
/// Most bytes of an authorization request, as the sign-in page passes it on. Many proxies accept
/// URLs of 8 KiB, and it is encoded twice. While a person signs in at a provider, it waits in a
/// cookie, which has 4 KiB with its name.
pub const AUTHORIZATION_BYTES_MAX: usize = 4_000;
/// Most bytes of the nonce in an authorization request. Apps send about 40; the code contains it.
pub const NONCE_BYTES_MAX: usize = 512;
/// Time that an app has to exchange an authorization code. It does so at once.
pub const AUTHORIZATION_CODE_LIFETIME: Duration = Duration::from_secs(60);
/// Life of an app's ID tokens, and the longest of its access tokens.
pub const APP_TOKEN_LIFETIME: Duration = Duration::from_secs(3_600);
/// How many access tokens in a row last as long as the idle timeout. So an app that refreshes only
/// expired tokens keeps the session of a busy user alive.
pub const APP_TOKENS_PER_IDLE_TIMEOUT: i64 = 3;
/// Time after which an app loses its access to a signed-out user (`offline_access`), unless it uses
/// it.
pub const OFFLINE_GRANT_LIFETIME: Duration = Duration::from_secs(90 * 86_400);
/// Time in which a replaced refresh token gets the current one, because an answer may have been
/// lost, or several windows share the token.
pub const REFRESH_REPEAT_TIME: Duration = Duration::from_secs(60);
/// Most replacements of a refresh token in that time, because the grant stores when each happened.
/// Further refreshes return the same token.
pub const REFRESH_ROTATIONS_MAX: usize = 32;
/// Time for which the leader tries to tell an app that a session has ended.
pub const LOGOUT_RETRY_TIME: Duration = Duration::from_secs(3_600);
/// The same after a restore, because the apps may be restored later than Sojourn.
pub const RESTORE_LOGOUT_RETRY_TIME: Duration = Duration::from_secs(86_400);
/// Time after a restore in which apps may have sessions that began after the backup.
pub const UNKNOWN_GRANTS_TIME: Duration = Duration::from_secs(30 * 86_400);
/// Age at which another key signs ID tokens.
pub const SIGNING_KEY_LIFETIME: Duration = Duration::from_secs(90 * 86_400);
/// Time between the publication of a key and its first signature. Apps cache the keys.
pub const SIGNING_KEY_NOTICE: Duration = Duration::from_secs(86_400);
/// Most agents that one user has allowed. One more revokes the one that was idle for the longest time.
pub const AGENTS_PER_USER_MAX: usize = 50;
/// Most bytes of an agent's client ID and of its resource. Each grant stores both.
pub const AGENT_URL_BYTES_MAX: usize = 255;
/// Bytes to which an agent's name is cut, and most callbacks that it registers. Its client ID
/// contains both.
pub const AGENT_NAME_BYTES_MAX: usize = 64;
pub const AGENT_CALLBACKS_MAX: usize = 8;
/// Most bytes of an agent's registration. Agents send less than one kilobyte.
pub const AGENT_REGISTRATION_BYTES_MAX: usize = 8 << 10;
/// Most bytes of a client ID metadata document, as its specification recommends.
pub const AGENT_DOCUMENT_BYTES_MAX: usize = 5 << 10;
/// Most fetches of these documents at once: one more waits. They do not count as other requests do,
/// so that slow servers of agents delay no sign-in and no logout.
pub const AGENT_DOCUMENT_FETCHES_MAX: usize = 64;
/// Time that a user has to type the code of a device, and the device to fetch its tokens.
pub const DEVICE_CODE_LIFETIME: Duration = Duration::from_secs(600);
/// Time that a device waits between two polls.
pub const DEVICE_POLL_INTERVAL: Duration = Duration::from_secs(5);
/// Most open requests of devices from one IP address (IPv6: /48), for one app, and in all. Anybody can
/// make them. With all of them open, one of 25 million guesses at a code is right.
pub const DEVICE_REQUESTS_PER_ADDRESS_MAX: usize = 10;
pub const DEVICE_REQUESTS_PER_APP_MAX: usize = 100;
pub const DEVICE_REQUESTS_MAX: usize = 1_000;
/// Wrong codes of devices that one user types: five in ten minutes.
pub const DEVICE_CODE_ATTEMPTS: ThrottlePolicy = ThrottlePolicy {
    free_attempts: 5,
    first_wait_secs: 600,
    wait_max_secs: 600,
    remembered_secs: 600,
};
