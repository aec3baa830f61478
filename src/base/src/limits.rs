//! Limits: every fixed bound of the program, in one place.
//!
//! Everything that an unauthenticated client can make grow has a bound here, with the reason for
//! the number. Bounds that operators may change are settings instead (`config`). Names end in the
//! unit; `MAX` and `MIN` are inclusive.
//!
//! `openid` contains those for accounts at providers, and for apps with OpenID Connect. `proxy` contains
//! those of the built-in reverse proxy, and `certificates` those of ACME.

pub mod certificates;
pub mod connector;
pub mod ldap;
pub mod openid;
pub mod proxy;
pub mod webhooks;

use std::time::Duration;

// cluster

/// Most nodes that a join token admits, so that a leaked token has a bound.
pub const JOIN_USES_MAX: u32 = 100;
/// Longest life of a join token, for the same reason.
pub const JOIN_TTL_MAX: Duration = Duration::from_secs(7 * 86_400);
/// How long a member must be silent before the leader removes it: longer than a restart or an election.
pub const REMOVAL_SILENCE_MIN: Duration = Duration::from_secs(10);
/// How long a new node that runs beside its predecessor may still replace it: longer than a deploy, and short
/// enough that the operator who has copied a name by mistake is still there.
pub const SEAT_CLAIM_TIME: Duration = Duration::from_hours(1);
/// How long a new node may be silent before it has caught up. It waits as long for its first snapshot.
pub const JOIN_SILENCE_MAX: Duration = Duration::from_hours(1);
/// Fewest voters that the leader leaves when it removes one by itself. Fewer survive no failure.
pub const AUTOMATIC_VOTERS_MIN: usize = 3;

// HTTP

/// Most bytes of a request body. The largest legitimate one is a session patch.
pub const BODY_BYTES_MAX: usize = 64 << 10;
/// Most bytes of a request head: as many as nginx passes on by default. All services of a domain
/// may add to a browser's cookies.
pub const HEADER_BYTES_MAX: usize = 32 << 10;
/// Most bytes of cookies with a request for a page. With more, people are told to delete them,
/// before the head becomes too long for any answer but a bare 431.
pub const COOKIE_BYTES_MAX: usize = 24 << 10;
/// Most bytes of a link to which people return after they sign in or out. nginx and Apache accept
/// no longer ones by default. Encoded in the address of the sign-in page, it still fits into a head.
pub const LINK_BYTES_MAX: usize = 8_000;
/// The same where it travels in a cookie, or in the response to nginx's `auth_request`. Both have
/// 4 KiB by default.
pub const SHORT_LINK_BYTES_MAX: usize = 4_000;
/// Most header lines of a request: hyper's own bound for HTTP/1. HTTP/2 can encode a line in one
/// byte, which takes about a hundred bytes of memory here.
pub const HEADER_LINES_MAX: usize = 100;
/// Entries of `Accept-Language` that are read. Browsers send a handful.
pub const ACCEPTED_LANGUAGES_MAX: usize = 32;

/// Characters of a text that an operator has replaced. The longest original, with its five
/// variants, has about half as many.
pub const REPLACED_TEXT_CHARS_MAX: usize = 1_500;

/// How long a browser remembers the language that was chosen in it. Browsers allow 400 days.
pub const LANGUAGE_COOKIE_LIFETIME: Duration = Duration::from_secs(365 * 86_400);

/// How long the account pages link back to the app that opened them.
pub const APP_LINK_LIFETIME: Duration = Duration::from_secs(3_600);
/// The longest URL that they remember; of a longer one, the origin remains. Encoding can triple
/// its length, and proxies limit the head of a response to 4 KiB.
pub const APP_LINK_BYTES_MAX: usize = 512;

/// How long the `ui_locales` of an app apply to an unfinished sign-in, which may wait for an email.
pub const APP_LANGUAGE_LIFETIME: Duration = Duration::from_secs(3_600);
/// Most method overrides of one request (`X-HTTP-Method-Override`, `_method=`). Legitimate requests
/// have one, and each is compared with all access rules.
pub const METHOD_OVERRIDES_MAX: usize = 2;
/// Most characters of a path to a service behind a proxy, unless it is ASCII. They are counted
/// after Unicode decomposition, by which one can become 18: every spelling of the path is compared
/// with the access rules.
pub const UNICODE_PATH_MAX: usize = 1 << 10;
/// Most bytes of a logo (`branding.logo`): every visitor loads it, mostly on a phone.
pub const LOGO_BYTES_MAX: usize = 256 << 10;
/// Most characters of the operator's name (`branding.name`): more do not fit beside the menu on a
/// phone.
pub const BRAND_NAME_CHARS_MAX: usize = 40;
/// Characters of the name that people see of an app. It must fit on a tile.
pub const APP_TITLE_CHARS_MAX: usize = 60;
/// Characters of the description of an app or a group: one line on a wide screen.
pub const DESCRIPTION_CHARS_MAX: usize = 160;
/// Bytes of the settings in the cluster, without logos: about 100,000 access rules. Each change
/// writes all of them.
pub const SETTINGS_BYTES_MAX: usize = 8 << 20;
/// Bytes of all logos in use. Every node keeps them in memory.
pub const LOGOS_BYTES_MAX: usize = 16 << 20;
/// Bytes of the values in one event of the audit log. Further ones are left out, and the event says so.
pub const ACTIVITY_DETAILS_BYTES_MAX: usize = 2 << 10;
/// Events of one kind that may wait on a node until they are written to the audit log. One account can have half.
pub const ACTIVITY_QUEUE_MAX: usize = 20_000;
/// With `users.auto_approve`, how long a new account shares its room in the audit log with all other new ones.
pub const ACTIVITY_NEW_ACCOUNT_MS: i64 = 7 * 86_400_000;
/// Services for which the audit log records a person's visit on one day. Clients choose the host.
pub const ACTIVITY_SERVICES_PER_DAY_MAX: usize = 50;
/// Tickets for other domains that one node gives a user in a minute. A browser needs one for each host.
pub const TICKETS_PER_MINUTE_MAX: u32 = 120;
/// Changes of the settings that can be seen and undone.
pub const SETTINGS_HISTORY_MAX: usize = 50;
/// Bytes of these changes. The newest one stays, whatever its size.
pub const SETTINGS_HISTORY_BYTES_MAX: usize = 256 << 10;
/// How long a change that can lock everyone out waits for its confirmation: long enough for a
/// sign-in, and short enough to wait for.
pub const SETTINGS_TRIAL: Duration = Duration::from_secs(600);
/// Bytes of the body with which an admin uploads a logo: the logo, and the rest of its form.
pub const UPLOAD_BYTES_MAX: usize = LOGO_BYTES_MAX + (8 << 10);
/// Time that a client has to send a request head.
pub const HEADER_READ_TIMEOUT: Duration = Duration::from_secs(10);
/// Time to answer a request once it is read. Then the answer is 504, because its effect may still
/// happen.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// Most changes of accounts that are finished even if their clients disconnect. One more stops with
/// its client.
pub const LASTING_CHANGES_MAX: usize = 250;
/// Time that an idle connection is kept. Google's load balancers keep theirs for 600 s and Oracle's
/// for 300 s, and must be the side that closes: a request could otherwise meet a connection that
/// closes. A client that needs a connection takes that of the client that has been idle for
/// longest.
pub const KEEP_ALIVE_TIMEOUT: Duration = Duration::from_secs(620);
/// Time that a client has to read a part of its response.
pub const STALL_TIMEOUT: Duration = Duration::from_secs(75);
/// Time for a TLS handshake.
pub const TLS_HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// Most connections of one listener. One more closes the connection that has been idle for longest.
pub const CONNECTIONS_MAX: usize = 10_000;
/// Most connections from one address (IPv6: /64), so that a single client cannot use them all; one
/// more is refused. Loopback and trusted proxies are exempt.
pub const CONNECTIONS_PER_ADDRESS_MAX: usize = CONNECTIONS_MAX / 4;
/// Approximate bytes of responses that clients requested but do not read, and of unread HTTP/2 uploads,
/// on all connections of a listener. Beyond it, the connections that hold most of them are closed.
pub const UNSENT_BYTES_MAX: usize = 128 << 20;
/// Most concurrent streams of one HTTP/2 connection.
pub const STREAMS_MAX: u32 = 100;
/// Most unread bytes of a request body over HTTP/2. It allows 10 MB/s with a round trip of 50 ms.
pub const STREAM_WINDOW_BYTES: u32 = 512 << 10;
/// Interval of HTTP/2 pings on a silent connection.
pub const PING_INTERVAL: Duration = Duration::from_secs(20);
/// Time for a request body to arrive. Then the answer is 408.
pub const BODY_TIMEOUT: Duration = Duration::from_secs(15);
/// Most requests that wait for their body. One more ends the oldest with 503. With the largest
/// heads and bodies they hold 96 MiB.
pub const PENDING_BODIES_MAX: usize = 1_000;
/// Most of them from one address (IPv6: /64). One more ends the oldest of that address.
pub const PENDING_BODIES_PER_ADDRESS_MAX: usize = PENDING_BODIES_MAX / 4;
/// Most lines that clients can cause in the security log, for each kind of event and minute. The
/// first lines show who attacks; a million would fill the disk and hide everything else.
pub const SECURITY_LOG_LINES_PER_MINUTE: u32 = 20;
/// Bytes of an oversized body that are read and discarded, so that the client receives the error
/// response.
pub const DISCARDED_BODY_BYTES_MAX: u64 = 1 << 20;
/// Time for running requests to finish when the node stops.
pub const DRAIN_TIMEOUT: Duration = Duration::from_secs(20);

// accounts

/// Most bytes of a password, checked before hashing. Far above the 64 characters that NIST asks
/// for.
pub const PASSWORD_BYTES_MAX: usize = 1024;
/// Lowest value of `users.password_min` (NIST SP 800-63B-4, 3.1.1.2).
pub const PASSWORD_MIN_FLOOR: u64 = 8;
/// Most bytes of an e-mail address (RFC 5321, 4.5.3.1.3, without the angle brackets).
pub const EMAIL_BYTES_MAX: usize = 254;
/// Most code points of a first or last name.
pub const NAME_CHARS_MAX: usize = 100;
/// Most characters of a user name, as of an imported id.
pub const USERNAME_CHARS_MAX: usize = 64;
/// Most characters of a user name that people choose themselves. Generated ids are longer, so nobody
/// can choose one that a service knows from a deleted account.
pub const CHOSEN_USERNAME_CHARS_MAX: usize = 20;
/// Most attributes that an operator defines.
pub const ATTRIBUTES_MAX: usize = 16;
/// Most code points in the text of an attribute: it may be sent in a header of every request.
pub const ATTRIBUTE_CHARS_MAX: usize = 200;
/// Most groups of one user: all of them are sent in one header.
pub const GROUPS_MAX: usize = 64;
/// Most changes in the history of one account: about 1 KB. The security log keeps more.
pub const RECORDED_CHANGES_MAX: u32 = 20;
/// Most words of an admin's search that count: each one is compared with every account.
pub const SEARCH_WORDS_MAX: usize = 8;
/// Most people that one form of the admin console changes. Their ids must fit into `BODY_BYTES_MAX`,
/// also when the form is encoded again for a re-authentication.
pub const BULK_PEOPLE_MAX: usize = 500;
/// Most accounts in one page of the JSON API: about 30 KB.
pub const API_PAGE_ACCOUNTS: u32 = 100;
/// Most passwords that wait to be hashed. One more is refused with 503.
pub const HASH_QUEUE_MAX: usize = 64;
/// Longest delay of a failed sign-in. The delay hides whether an account with an imported hash
/// exists; it is enough for bcrypt of cost 13.
pub const FAILED_SIGN_IN_TIME_MAX: Duration = Duration::from_secs(1);
/// Most accounts for which a browser is remembered: people share browsers, and admins have a second
/// account.
pub const DEVICE_ACCOUNTS_MAX: usize = 4;
/// Time that a browser is remembered after a sign-in.
pub const DEVICE_LIFETIME: Duration = Duration::from_secs(365 * 86_400);
/// Time since the last authentication after which changes to credentials and accounts need step-up.
pub const STEP_UP_AFTER: Duration = Duration::from_secs(600);
/// Age of an account from which its owner gets a mail about each new device. Its first devices are
/// expected.
pub const NEW_DEVICE_MAIL_ACCOUNT_AGE: Duration = Duration::from_secs(86_400);
/// Life of a one-time link.
pub const LINK_LIFETIME: Duration = Duration::from_secs(3_600);
/// Time between the password and the second factor of a sign-in: enough to find a phone or a
/// printed recovery code.
pub const PENDING_SIGN_IN_LIFETIME: Duration = Duration::from_secs(600);
/// Most characters of a sealed token: it must fit into a cookie (4 KiB) and into a URL.
pub const SEALED_TOKEN_BYTES_MAX: usize = 2 << 10;

// second factors

/// Most passkeys and authenticator apps of one account: enough for all devices of a person.
pub const FACTORS_PER_USER_MAX: u32 = 20;
/// Most bytes of a passkey's id (WebAuthn level 2, 4).
pub const CREDENTIAL_ID_BYTES_MAX: usize = 1_023;
/// Most characters of each field of a passkey's response. The largest, a new RSA key with the
/// longest id, has 1,800.
pub const PASSKEY_FIELD_CHARS_MAX: usize = 4 << 10;
/// Life of a challenge for a passkey, and of the seed for a new authenticator app. Each challenge
/// works only once. On a page that stays open, `app.js` fetches a new one after half of this time.
pub const FACTOR_CHALLENGE_LIFETIME: Duration = Duration::from_secs(3_600);
/// How long a browser gets no further offer to create a passkey. Browsers keep no cookie much longer.
pub const PASSKEY_OFFER_PAUSE: Duration = Duration::from_secs(365 * 86_400);
/// Time that the use of a code is remembered. A code is accepted for 90 seconds; the rest is for
/// clocks that are set back.
pub const USED_CODE_MEMORY: Duration = Duration::from_secs(600);

// mail

/// Life of a link that was mailed to confirm an address or a factor: people read mail at least once
/// a day.
pub const MAIL_LINK_LIFETIME: Duration = Duration::from_secs(86_400);
/// Most bytes of the page to which a mail leads back. Mail programs break longer links.
pub const MAIL_NEXT_BYTES_MAX: usize = 500;
/// Digits of the code in a mail. Ten guesses a day succeed once in 270 years.
pub const MAIL_CODE_DIGITS: u32 = 6;
/// The same for a new password, where a guess needs nothing else: once in 27,000 years.
pub const RECOVERY_MAIL_CODE_DIGITS: u32 = 8;
/// Life of the code in a mail (NIST SP 800-63B-4, 3.1.3.2).
pub const MAIL_CODE_LIFETIME: Duration = Duration::from_secs(600);
/// Time for which a browser knows which mail it asked for, and where it wanted to go. Apps forget
/// their own requests by then.
pub const MAIL_TICKET_LIFETIME: Duration = Duration::from_secs(3_600);
/// Time for which the mail about an approval can lead to where a new user wanted to go.
pub const APPROVAL_NEXT_LIFETIME: Duration = Duration::from_secs(30 * 86_400);
/// Time after a sign-in in which a missing session cookie means that the browser has refused it.
pub const COOKIE_CHECK_LIFETIME: Duration = Duration::from_secs(15);
/// Life of an invitation: enough for a long weekend.
pub const INVITATION_LIFETIME: Duration = Duration::from_secs(7 * 86_400);
/// Most open invitations. They are stored among the grants, and leave half of the room for apps.
pub const INVITATIONS_MAX: usize = openid::GRANTS_MAX / 2;
/// Most mails that wait to be sent: about 7 MB. One more is refused. A mail server that accepts ten
/// mails a second needs a quarter of an hour for them.
pub const MAILS_QUEUED_MAX: usize = 10_000;
/// Number of these mails from which strangers can request no more, so that there is room for mails
/// about accounts.
pub const REQUESTED_MAILS_MAX: usize = MAILS_QUEUED_MAX / 4 * 3;
/// Number of queued emails from which those to addresses without an account are dropped, so that there
/// is room for password resets.
pub const STRANGER_MAILS_MAX: usize = MAILS_QUEUED_MAX / 2;
/// Most mails that are kept for admins after they were given up, so that they leave room for new
/// ones.
pub const FAILED_MAILS_MAX: usize = 100;
/// Most emails that `sojourn dev` keeps in memory: about 2 MB. The oldest one is dropped.
pub const DEV_EMAILS_MAX: usize = 1_000;
/// How long a test waits for an email from `sojourn dev`. The outbox is read twice a second.
pub const DEV_EMAIL_WAIT: Duration = Duration::from_secs(5);
/// Most bytes and lines of all replies of an SMTP server for one email, counted again after
/// `STARTTLS`. Servers send about 20 short lines.
pub const SMTP_REPLIES_BYTES_MAX: usize = 64 << 10;
pub const SMTP_REPLIES_LINES_MAX: usize = 200;

// apps and tokens

/// Most bytes of an app's name.
pub const APP_NAME_BYTES_MAX: usize = 64;
/// Most prefixes of one app. Each access to a key compares them. mod_auth_openidc has nine.
pub const APP_PREFIXES_MAX: usize = 16;
/// Most callback URLs of one app, and most URLs to which it returns after signing out: some for
/// each environment. Each authorization compares them.
pub const APP_URLS_MAX: usize = 20;
/// Fewest bytes of a client secret that an operator chooses. Only a fast digest of it is stored.
pub const CHOSEN_SECRET_BYTES_MIN: usize = 16;
/// How long a page of a sign-in to an app may stay open without asking again: a tab from yesterday.
pub const AUTHORIZATION_PAGE_LIFETIME: Duration = Duration::from_secs(86_400);
/// Most bytes of one of these URLs. The longest that people configure have about 200.
pub const APP_URL_BYTES_MAX: usize = 1 << 10;
/// Most tokens of one account: enough for every machine of a person, and it stops a script that
/// creates them in a loop.
pub const TOKENS_PER_USER_MAX: u32 = 50;
/// Longest life of a token that expires.
pub const TOKEN_LIFETIME_MAX: Duration = Duration::from_secs(3_650 * 86_400);
/// Most targets of a key or a guest link. Forward auth matches each request against all of them.
pub const KEY_TARGETS_MAX: usize = 8;
/// Most bytes of such a target, and of the URL of a guest link, which travels in a redirect.
pub const KEY_TARGET_BYTES_MAX: usize = 512;
/// Longest life of a guest link: nobody remembers an older one.
pub const GUEST_LINK_LIFETIME_MAX: Duration = Duration::from_secs(90 * 86_400);
/// Most browsers that one guest link admits. Each use is a write, by somebody without an account.
pub const GUEST_LINK_USES_MAX: u32 = 1_000;
/// Most cookies of guest links that forward auth reads from one request.
pub const GUEST_COOKIES_MAX: usize = 8;

// the Redis port

/// Fewest bytes of `redis.password`. Shorter ones can be guessed even at one attempt a second.
pub const REDIS_PASSWORD_BYTES_MIN: usize = 8;
/// Most bytes of an app's session, which most libraries write at every request, and of one member of a list,
/// a set or a sorted set.
pub const REDIS_VALUE_BYTES_MAX: usize = 1 << 20;
/// Most bytes of any other string, and of one value of a hash. Larger values would delay the log for all clients.
pub const REDIS_LARGE_VALUE_BYTES_MAX: usize = 8 << 20;
/// Most bytes of an entry of a stream: one value of the largest size, and some short fields. BullMQ copies the result of
/// each job into an entry.
pub const REDIS_STREAM_ENTRY_BYTES_MAX: usize = REDIS_LARGE_VALUE_BYTES_MAX + (64 << 10);
/// Most bytes of a key that an import copies: a hash with one value of the largest size.
pub const REDIS_IMPORTED_BYTES_MAX: usize = REDIS_LARGE_VALUE_BYTES_MAX + REDIS_KEY_BYTES_MAX;
/// Most elements of a collection that an import copies.
pub const REDIS_IMPORTED_ELEMENTS_MAX: usize = 100_000;
/// Most bytes of a collection: millions of members. Only the memory of its app limits a stream.
pub const REDIS_COLLECTION_BYTES_MAX: usize = 256 << 20;
/// Most bytes of a collection that a command such as `COPY` creates from others: the log carries all of it.
pub const REDIS_NEW_COLLECTION_BYTES_MAX: usize = REDIS_REQUEST_BYTES_MAX;
/// Most keys for which one command such as `BLPOP` waits. All are looked up each time that it wakes.
pub const REDIS_BLOCKING_KEYS_MAX: usize = 256;
/// Approximate bytes after which the reply to an `XREAD BLOCK` ends. Its client gets the rest with its next call.
pub const REDIS_BLOCKING_READ_BYTES_MAX: usize = 8 << 20;
/// Number of databases: the default of Redis.
pub const REDIS_DATABASES: u8 = 16;
/// Most bytes of a key.
pub const REDIS_KEY_BYTES_MAX: usize = 64 << 10;
/// Most bytes of one argument, such as a message. A command with a longer one is skipped and refused.
pub const REDIS_BULK_BYTES_MAX: usize = REDIS_LARGE_VALUE_BYTES_MAX;
/// Most bytes of an argument, and most arguments, of a command that is skipped. Larger numbers are a
/// protocol error, which closes the connection. Redis draws the line for an argument here, too.
pub const REDIS_SKIPPED_BULK_BYTES_MAX: usize = 512 << 20;
pub const REDIS_SKIPPED_ARGS_MAX: usize = 1 << 24;
/// Most arguments of one command: an `MSET` of `BULK_KEYS_MAX` keys, and some more.
pub const REDIS_ARGS_MAX: usize = 2 * BULK_KEYS_MAX + 10_000;
/// Most arguments of a command without keys: as many as a connection may subscribe to channels.
pub const REDIS_CONNECTION_ARGS_MAX: usize = REDIS_CHANNELS_MAX;
/// Most bytes of a request that is no bulk work: the largest value, and what comes with it.
pub const REDIS_REQUEST_BYTES_MAX: usize = REDIS_LARGE_VALUE_BYTES_MAX + (1 << 20);
/// Bytes of incomplete and queued commands on all connections of an app: 32 of the largest values.
pub const REDIS_APP_UNFINISHED_BYTES_MAX: usize = 32 * REDIS_LARGE_VALUE_BYTES_MAX;
/// Bytes of commands that a node reads ahead while their client reads no replies: the largest transaction.
pub const REDIS_READ_AHEAD_BYTES_MAX: usize = BULK_WIRE_BYTES_MAX;
/// The same for all clients of an app, with their queued commands. The rest of its limit is for the commands that
/// they are just sending.
pub const REDIS_APP_READ_AHEAD_BYTES_MAX: usize = REDIS_APP_UNFINISHED_BYTES_MAX / 8 * 7;
/// Bytes of replies that are discarded so that the commands of a client that has closed its connection still run.
pub const REDIS_DISCARDED_REPLY_BYTES_MAX: usize = 16 << 20;
/// Most arguments of the commands in a `MULTI`, with their names: a `SET … PX … NX` for each of `BULK_KEYS_MAX` keys.
pub const REDIS_MULTI_ARGS_MAX: usize = 6 * BULK_KEYS_MAX;
/// Most arguments, and bytes of one, before `AUTH`: Redis's own values.
pub const REDIS_UNAUTHENTICATED_ARGS_MAX: usize = 10;
pub const REDIS_UNAUTHENTICATED_BULK_BYTES_MAX: usize = 16 << 10;
/// Most commands before `AUTH`. Every client authenticates within its first few.
pub const REDIS_UNAUTHENTICATED_COMMANDS_MAX: u32 = 100;
/// Time from the connection to `AUTH`.
pub const REDIS_AUTH_TIMEOUT: Duration = Duration::from_secs(10);
/// Most connections of one app on a node, from all addresses, so that other apps can connect.
pub const REDIS_APP_CONNECTIONS_MAX: usize = CONNECTIONS_MAX / 4;
/// Most connections that have not authenticated. One more closes the oldest.
pub const REDIS_UNAUTHENTICATED_CONNECTIONS_MAX: usize = 1_000;
/// Most of them from one address (IPv6: /64). Loopback is exempt: all apps may run there.
pub const REDIS_UNAUTHENTICATED_PER_ADDRESS_MAX: usize = 250;
/// Most bytes of an inline command: Redis's own value.
pub const REDIS_INLINE_BYTES_MAX: usize = 64 << 10;
/// Most commands that are decoded from a connection before they run.
pub const REDIS_READ_COMMANDS_MAX: usize = 128;
/// Longest pipeline that runs without waiting. Before a longer one, clients of other apps have
/// their turn, however many connections of this app send long pipelines.
pub const REDIS_SHORT_PIPELINE_MAX: usize = 16;
/// Most commands that run before their replies are sent, and approximate bytes of these replies.
pub const REDIS_BATCH_COMMANDS_MAX: usize = 128;
pub const REDIS_BATCH_REPLY_BYTES_MAX: usize = 8 << 20;
/// Most bytes of one reply, and of all replies of a transaction. Clients read longer listings in
/// pages.
pub const REDIS_REPLY_BYTES_MAX: usize = 64 << 20;
/// Approximate bytes of reports such as `INFO` and `CLIENT LIST` in one `EXEC`. These replies exist
/// before they count against the app's output buffer.
pub const REDIS_EXEC_LOCAL_REPLY_BYTES: usize = 256 << 10;
/// Bytes of replies that a connection may hold without counting against its app's output buffer:
/// most sessions are smaller.
pub const REDIS_OUTPUT_BUFFER_BYTES: usize = 16 << 10;
/// Bytes of further replies on all connections of an app on one node: one reply of the largest
/// size. Replies to writes have the same amount again.
pub const REDIS_APP_OUTPUT_BUFFER_BYTES: usize = REDIS_REPLY_BYTES_MAX;
/// Time that a client has to read what it is sent.
pub const REDIS_WRITE_TIMEOUT: Duration = Duration::from_secs(30);
/// Idle time before TCP keep-alive probes: Redis's own value.
pub const REDIS_KEEP_ALIVE: Duration = Duration::from_secs(300);
/// Most commands, and bytes of them, in one `Op`.
pub const REDIS_OP_COMMANDS_MAX: usize = 128;
pub const REDIS_OP_BYTES_MAX: usize = 512 << 10;
/// Most sessions that `SOJOURN.SESSIONS` lists, and that one `SOJOURN.REVOKE` revokes.
pub const REDIS_USER_SESSIONS_MAX: usize = 1_000;
/// Most keys that a connection watches.
pub const REDIS_WATCHED_KEYS_MAX: usize = 10_000;
/// Most bytes of their names: the leader compares all of them in one step.
pub const REDIS_WATCHED_BYTES_MAX: usize = 1 << 20;
/// Most other keys that can be written before a watched missing key may count as changed. Remembering
/// them takes about 2 MiB.
pub const REDIS_WATCH_WRITTEN_KEYS_MAX: usize = 50_000;
/// Most channels, and most patterns, that a connection subscribes to.
pub const REDIS_CHANNELS_MAX: usize = 10_000;
pub const REDIS_PATTERNS_MAX: usize = 100;
/// Most different patterns on all connections of an app on one node; a pattern counts once for each
/// 64 bytes. Every message of the app is compared with all of them, which takes 1 ms for the
/// longest channel name.
pub const REDIS_APP_PATTERNS_MAX: usize = 1_000;
/// Bytes of all subscriptions of an app on one node.
pub const REDIS_APP_SUBSCRIPTION_BYTES_MAX: usize = 32 << 20;
/// Most bytes of a channel name or a pattern.
pub const REDIS_CHANNEL_BYTES_MAX: usize = 1 << 10;
/// Most bytes of messages that wait for one subscriber. A slower subscriber is disconnected. This
/// and the next two are the defaults of Redis for `client-output-buffer-limit pubsub`.
pub const REDIS_SUBSCRIBER_QUEUE_BYTES_MAX: usize = 32 << 20;
/// A subscriber is also disconnected if more than these bytes wait for it for this long.
pub const REDIS_SUBSCRIBER_SOFT_BYTES_MAX: usize = 8 << 20;
pub const REDIS_SUBSCRIBER_SOFT_TIME: Duration = Duration::from_secs(60);
/// Bytes of messages that wait for all subscribers of an app.
pub const REDIS_APP_SUBSCRIBER_QUEUE_BYTES_MAX: usize = 8 * REDIS_SUBSCRIBER_QUEUE_BYTES_MAX;
/// The part of them that only subscribers within the soft limit may use, so that a few stalled ones
/// do not get the others disconnected.
pub const REDIS_APP_SUBSCRIBER_RESERVE_BYTES: usize = 8 * REDIS_SUBSCRIBER_SOFT_BYTES_MAX;
/// Time that another node has to answer `PUBSUB`. Socket.IO waits five seconds for the whole request.
pub const REDIS_PEER_ANSWER_TIMEOUT: Duration = Duration::from_secs(1);
/// Time for a node that has not answered the last time, so that it does not delay every `PUBSUB`.
pub const REDIS_SILENT_PEER_ANSWER_TIMEOUT: Duration = Duration::from_millis(100);
/// Approximate bytes of the subscriptions of one app that a node reports to the others, for the
/// replies of `PUBLISH`: about 15,000 channels.
pub const REDIS_APP_REPORT_BYTES_MAX: usize = 1 << 20;
/// Approximate bytes of the keys that a node tracks for the caches of one app: about 150,000 keys.
/// Beyond them, the oldest key is invalidated.
pub const REDIS_APP_TRACKED_BYTES_MAX: usize = 32 << 20;
/// Approximate bytes of invalidations that wait for all clients of an app, and for one client.
/// Beyond them, one invalidation of all keys replaces them.
pub const REDIS_APP_INVALIDATION_BYTES_MAX: usize = 8 << 20;
pub const REDIS_INVALIDATION_BYTES_MAX: usize = 128 << 10;
/// Most prefixes that a connection tracks, and bytes of one. Each changed key is compared with all.
pub const REDIS_TRACKED_PREFIXES_MAX: usize = 100;
pub const REDIS_TRACKED_PREFIX_BYTES_MAX: usize = 256;
/// Most scripts that the cluster stores for an app's `SCRIPT LOAD`, and bytes of them. `EVAL` has as much again,
/// and so has each node for the texts that the cluster has not stored.
pub const REDIS_SCRIPTS_MAX: usize = 1_000;
pub const REDIS_SCRIPTS_BYTES_MAX: usize = 8 << 20;
/// Most bytes of a client's name, and of the name and the version of its library.
pub const REDIS_CLIENT_NAME_BYTES_MAX: usize = 256;
/// Different wrong passwords from one address (IPv6: /64) before attempts are delayed.
pub const REDIS_PASSWORD_ATTEMPTS_FREE: u32 = 10;
/// Delay of each further attempt. Attempts of one address are checked one after another.
pub const REDIS_PASSWORD_ATTEMPT_DELAY: Duration = Duration::from_secs(1);
/// Most attempts of one address that wait. One more is refused.
pub const REDIS_PASSWORD_ATTEMPTS_WAITING_MAX: u32 = 16;
/// How long the leader must stay silent, after a first question that it left unanswered for two
/// seconds, before a node closes its Redis port. Several elections fit into this time.
pub const REDIS_CUT_OFF_AFTER: Duration = Duration::from_secs(4);

// the Sentinel port

/// Most connections, and most from one address. A new one replaces the oldest. Each process of an
/// app keeps one or two.
pub const SENTINEL_CONNECTIONS_MAX: usize = CONNECTIONS_MAX / 2;
pub const SENTINEL_CONNECTIONS_PER_ADDRESS_MAX: usize = 500;
/// Most bytes of an incomplete command. The longest real one is `HELLO` with a password.
pub const SENTINEL_REQUEST_BYTES_MAX: usize = 4 << 10;
/// Most reads and commands of a connection in a second. A pool asks once for each new connection.
pub const SENTINEL_STEPS_PER_SECOND: u32 = 200;
/// Most channels and patterns of a connection. node-redis has six.
pub const SENTINEL_SUBSCRIPTIONS_MAX: usize = 32;
/// Most names for the master that a node remembers. Each makes one more announcement to each
/// listener; the name that was not asked for the longest is dropped.
pub const SENTINEL_NAMES_MAX: usize = 16;
/// Most bytes of the name of a master, a channel or a pattern.
pub const SENTINEL_NAME_BYTES_MAX: usize = 128;

// Lua scripts

/// Most memory of a script: the largest value, and two copies of it beside the sandbox.
pub const SCRIPT_MEMORY_BYTES_MAX: usize = 32 << 20;
/// The same in a long step: the names of `BULK_KEYS_MAX` keys, or the largest arguments.
pub const LONG_SCRIPT_MEMORY_BYTES_MAX: usize = 2 * BULK_BYTES_MAX;
/// Most bytes of a script's result, and of a text that `cjson` encodes.
pub const SCRIPT_RESULT_BYTES_MAX: usize = 16 << 20;
/// Bytes of the hash part of one table, above which the script is stopped: more than 16,384
/// members. Luau rehashes a growing table in one instruction, and its hash has no seed: 65,536
/// chosen keys took 0.6 s, and a quarter of them takes a sixteenth of that.
pub const SCRIPT_TABLE_BYTES_MAX: usize = 1 << 20;
/// Most bytes of a script's source. Generated scripts stay below 50 KiB; source that is written to
/// compile slowly takes up to 0.1 s at this size.
pub const SCRIPT_BYTES_MAX: usize = 64 << 10;
/// Most distinct names, numbers and strings in a script's source: colliding ones take Luau's
/// compiler about 30 ms.
pub const SCRIPT_DISTINCT_TOKENS_MAX: usize = 2_000;
/// Most values that `unpack` returns: the bound of Redis's `unpack`.
pub const SCRIPT_ARGS_MAX: usize = 8_000;
/// Most bytes of the text times bytes of the pattern in one string search: 32 bytes in a value of 1
/// MiB. It takes some milliseconds and cannot be interrupted.
pub const SCRIPT_SEARCH_WORK_MAX: usize = 32 << 20;
/// Most steps of a script; one step is about one instruction. This many take some tens of
/// milliseconds.
pub const SCRIPT_STEPS_MAX: u64 = 5_000_000;

// work of commands

/// Most CPU time of a script or a transaction on the leader: other operations wait meanwhile.
pub const STEP_TIME_MAX: Duration = Duration::from_millis(100);
/// Most work of one transaction, in units of about 4 ns (`decide/redis/work_limit.rs`): about 60 ms
/// for the worst commands.
pub const STEP_WORK_MAX: usize = 16_000_000;
/// Most CPU time of a script or a transaction that needs more than an ordinary step
/// (`decide/long_step.rs`): 10 µs for each of `BULK_KEYS_MAX` keys. The writes of its app wait meanwhile, and are
/// refused after 2 s. A debug build is slower.
pub const LONG_STEP_TIME_MAX: Duration =
    Duration::from_secs(if cfg!(debug_assertions) { 15 } else { 5 });
/// How many times the work and the instructions of an ordinary step it may use: two commands for each of these keys.
pub const LONG_STEP_FACTOR: usize = 64;
/// Most entries that it looks up, with missing ones and with Sojourn's own records about a key. The leader keeps
/// them until it has compared them.
pub const LONG_STEP_READS_MAX: usize = 4 * BULK_KEYS_MAX;
/// Least work of its commands with which a stopped script runs again as a long step: about 30
/// writes. One that only computes does not.
pub const LONG_STEP_WORK_MIN: usize = 25_000;
/// Work after which the leader interrupts a pipeline for other clients: about 6 ms.
pub const PIPELINE_YIELD_WORK: usize = 1_500_000;
/// Work after which local reads yield their thread, which many connections share: about 0.1 ms.
pub const READ_YIELD_WORK: usize = 25_000;
/// Most work of a page of `SCAN`, or of another listing on an async thread: over a thousand keys, in about 1 ms.
pub const SCAN_PAGE_WORK: usize = 250_000;
/// Most work of a read that runs on a thread of its own: enough to list a million members.
pub const SLOW_READ_WORK_MAX: usize = 2 * STEP_WORK_MAX;
/// Most work of a `KEYS`, which runs on a thread of its own: a million keys of 100 bytes.
pub const KEYS_WORK_MAX: usize = 100_000_000;
/// Approximate bytes after which a pipeline or a job writes no more in this step: they go into one
/// log entry.
pub const STEP_WRITE_BYTES_MAX: usize = 4 << 20;
/// The same for a transaction or a script. These cannot be split, and may follow the largest
/// value with an `EXPIRE`. Beyond it, they are bulk work.
pub const ATOMIC_WRITE_BYTES_MAX: usize = REDIS_REQUEST_BYTES_MAX;
/// Approximate bytes of replies after which the leader interrupts a pipeline: they are sent to
/// another node in one message.
pub const PIPELINE_REPLY_BYTES_MAX: usize = 8 << 20;
/// Approximate bytes that a command such as `LPOP` removes and returns. They are lost if the reply
/// does not reach the client.
pub const POPPED_BYTES_MAX: usize = 16 << 20;
/// Most keys that a flush removes in an ordinary step.
pub const FLUSHED_KEYS_MAX: usize = 5_000;

// bulk work: a command, a transaction or a script that changes much, in one log entry

/// Most keys that it changes. All clients wait while a node applies these.
pub const BULK_KEYS_MAX: usize = 500_000;
/// Most bytes of a command, and of the arguments of the commands in a `MULTI`.
pub const BULK_BYTES_MAX: usize = 64 << 20;
/// The same with the framing of RESP, which adds about ten bytes to each argument.
pub const BULK_WIRE_BYTES_MAX: usize = BULK_BYTES_MAX + (32 << 20);
/// Most bytes that it writes. Each key adds its namespace and a header, and may cause events.
pub const BULK_WRITE_BYTES_MAX: usize = BULK_BYTES_MAX + (32 << 20);
/// Most bytes of commands, with the texts of their scripts, that a leader gets before the upgrade is complete.
pub const BULK_BYTES_BEFORE_UPGRADE_MAX: usize = 16 << 20;

// nodes that may answer from old data

/// Longest `cluster.stale_reads`. The cookies that mark recent writes live as long: the node that
/// sets one does not know the setting of the node that receives it.
pub const STALE_READS_MAX: Duration = Duration::from_secs(3_600);
/// Longest `cluster.edge_stale_reads`: an uplink that fails on Friday is repaired on Monday.
pub const EDGE_STALE_READS_MAX: Duration = Duration::from_hours(72);
/// Unused tickets that a node keeps in memory while it is cut off. Browsers use theirs at once.
pub const LOCAL_TICKETS_MAX: usize = 10_000;

// session events

/// Most event streams on one node.
pub const EVENT_LISTENERS_MAX: usize = 1_000;
/// Most event streams of one app, and of all tokens together. Each process of a large service has
/// one, and nine other apps still fit.
pub const EVENT_LISTENERS_PER_APP_MAX: usize = EVENT_LISTENERS_MAX / 10;
/// Events that are kept for clients that reconnect: a few megabytes.
pub const EVENT_HISTORY_MAX: usize = 10_000;
/// Most events that a stream receives at once.
pub const EVENT_BATCH_MAX: usize = 256;
/// Interval of heartbeats on a silent event stream.
pub const EVENT_HEARTBEAT_INTERVAL: Duration = Duration::from_secs(15);

// services behind a proxy

/// Prefix of the nonce in the requests that `sojourn doctor` sends through a proxy.
pub const DOCTOR_PROBE_PREFIX: &str = "sojourn-doctor-";
/// Most of these requests that a node remembers.
pub const DOCTOR_LOG_MAX: usize = 256;

// memory: shares of `sessions.memory_max`, in percent

/// Most memory that a client may use for sessions. A client is an approved account, or an address
/// (IPv6: /48) with all visitors and unapproved accounts there. With the default of 512 MiB that is
/// 15,000 ordinary sessions: enough for a large office, and dozens of clients are needed to fill
/// what visitors may use.
pub const CLIENT_SHARE_PERCENT: u64 = 2;
/// Reserved for approved accounts: about 100,000 sessions by default, more than people start while
/// an operator investigates an attack.
pub const SIGN_IN_RESERVE_PERCENT: u64 = 15;
/// Reserved for entries of apps. Less than for sign-in: apps may also use unreserved memory, and
/// without sign-in people can do nothing.
pub const APPS_RESERVE_PERCENT: u64 = 10;
/// How far beyond the limits of apps a script may go once it has written: enough to finish some thousand jobs.
/// Redis lets such a script go on without a limit.
pub const SCRIPT_RESERVE_PERCENT: u64 = 1;
/// How much of its share an app with a cache uses, and of the apps' part of the store. Above that, each write
/// carries an eviction. Only from 100 % on does an eviction get a log entry of its own. If other keys use more than
/// this, writes to the cache are refused.
pub const CACHE_FILL_PERCENT: u64 = 95;
/// Reserved for attempt counters and settings, so that passwords are still checked when visitors
/// have filled their share. Without space for a counter, the attempt is refused. Counters of
/// browsers that signed in before may exceed all shares by this much, so that wrong passwords from
/// thousands of addresses cannot lock them out.
pub const ATTEMPTS_RESERVE_PERCENT: u64 = 5;

// sessions

/// Most bytes of a session's value.
pub const SESSION_VALUE_BYTES_MAX: usize = 64 << 10;
/// Most bytes of a session's value if an app created the session and a browser adds to it. Such a
/// session counts against the app, which may create any number; browsers could otherwise fill the
/// app's share.
pub const APP_SESSION_VALUE_BYTES_MAX: usize = 4 << 10;
/// Most characters of the browser's short name in the session metadata.
pub const USER_AGENT_LABEL_CHARS_MAX: usize = 40;
/// Most bytes of the session prefix.
pub const SESSION_PREFIX_BYTES_MAX: usize = 64;
/// Longest lifetime of a session: what browsers allow a cookie (RFC 6265bis, 5.5).
pub const SESSION_LIFETIME_MAX: Duration = Duration::from_secs(400 * 86_400);
/// Fewest bytes of a secret: the output size of HMAC-SHA256, which it keys.
pub const SECRET_BYTES_MIN: usize = 32;

// the settings file

/// Most levels of brackets and dotted keys around a value. Real settings need fewer than ten.
pub const SETTINGS_NESTING_MAX: usize = 32;

// the control socket

/// Most connections at once. The next one waits.
pub const CONTROL_CONNECTIONS_MAX: usize = 16;
/// Most bytes of one request line. It may contain a settings file with its logos.
pub const CONTROL_REQUEST_BYTES_MAX: usize = 16 << 20;
/// Most bytes of one response line that the command line accepts.
pub const CONTROL_RESPONSE_BYTES_MAX: usize = 16 << 20;
/// Time that a connection may be silent between requests.
pub const CONTROL_IDLE_TIMEOUT: Duration = Duration::from_secs(60);
/// Interval of heartbeats to a command that waits.
pub const CONTROL_HEARTBEAT_INTERVAL: Duration = Duration::from_secs(5);
/// Time that a command waits for a heartbeat or a response before it gives up.
pub const CONTROL_RESPONSE_TIMEOUT: Duration = Duration::from_secs(30);
/// Free space that a start needs: for the log, the journal and the accounts of a small cluster.
pub const START_ROOM_BYTES: u64 = 16 << 20;
/// Most accounts or sessions in one page of a listing.
pub const CONTROL_PAGE_ROWS: u32 = 1_000;
/// Bytes of rows after which an import sends them to the node. With one more row, and its JSON
/// escapes, they still fit into a line.
pub const IMPORT_CHUNK_BYTES_MAX: usize = 128 << 10;
/// Most bytes that an import takes from a pipe, which it copies to a temporary file: millions of
/// accounts.
pub const IMPORT_PIPE_BYTES_MAX: u64 = 1 << 30;
/// Number of waiting mails from which an import waits before it invites more people.
pub const IMPORT_MAILS_WAITING_MAX: usize = 1_000;
/// Time after which it gives up if no mail leaves: a working mail server needs seconds for each.
pub const IMPORT_MAILS_TIMEOUT: Duration = Duration::from_secs(60);
/// Largest file that the admin console imports: some thousand accounts. The confirmation sends it
/// again in base64, which must stay below `DISCARDED_BODY_BYTES_MAX`.
pub const IMPORT_UPLOAD_BYTES_MAX: usize = 512 << 10;
/// Most rows in one request of an import, and so in one log entry.
pub const IMPORT_OP_USERS_MAX: usize = 200;

// throttles

/// A number of free attempts, then delays that double.
#[derive(Debug, Clone, Copy)]
pub struct ThrottlePolicy {
    /// Attempts without delay.
    pub free_attempts: u32,
    /// Delay after the last free attempt, in seconds; each further attempt doubles it.
    pub first_wait_secs: i64,
    /// Longest delay, in seconds.
    pub wait_max_secs: i64,
    /// Time after the last attempt until all are forgotten, in seconds.
    pub remembered_secs: i64,
}

/// Wrong passwords for one account, from all addresses. A hundred guesses take more than three days
/// (NIST SP 800-63B-4, 3.2.2). Each attempt after a delay starts the next delay. A browser that
/// signed in to the account before has attempts of its own, which other clients cannot use up.
pub const ACCOUNT_PASSWORD_ATTEMPTS: ThrottlePolicy = ThrottlePolicy {
    free_attempts: 10,
    first_wait_secs: 30,
    wait_max_secs: 3_600,
    remembered_secs: 86_400,
};
/// Simultaneous attempts at one password on one node that can wait for each other; enough for the
/// workers of a test suite. Further ones are decided at once.
pub const ATTEMPT_QUEUE_MAX: usize = 64;
/// How long they wait. The rest of [`REQUEST_TIMEOUT`] is left for the sign-in itself.
pub const ATTEMPT_WAIT_MAX: Duration = Duration::from_secs(15);
/// Wrong passwords from one address (IPv6: /64), for all accounts. Enough for an office behind one
/// address, and too few for a list of stolen passwords. Passkeys and answers of providers have the
/// same limit, and are counted separately.
pub const ADDRESS_PASSWORD_ATTEMPTS: ThrottlePolicy = ThrottlePolicy {
    free_attempts: 60,
    first_wait_secs: 10,
    wait_max_secs: 900,
    remembered_secs: 900,
};
/// Wrong passwords that one app relays for all accounts with a role: as if it had a single address.
pub const OWN_FORM_ROLE_ATTEMPTS: ThrottlePolicy = ADDRESS_PASSWORD_ATTEMPTS;
/// Added to the refusal of a relayed password. It hides the write that counts such an attempt, so
/// it is longer than a commit between regions.
pub const OWN_FORM_REFUSAL_DELAY: Duration = Duration::from_millis(250);
/// Wrong codes for one account. Three codes of six digits are valid at a time, so a guess succeeds
/// once in 330,000 times; a year of guessing at this pace succeeds with a probability of 3 %. A
/// browser that completed a sign-in with a second factor before has attempts of its own.
pub const SECOND_FACTOR_ATTEMPTS: ThrottlePolicy = ThrottlePolicy {
    free_attempts: 10,
    first_wait_secs: 30,
    wait_max_secs: 3_600,
    remembered_secs: 86_400,
};
/// Attempts of an IPv6 /48, as a multiple of those of a /64. Enough for the customers of a
/// provider; and the owner of a /48 cannot fill the memory with counters and sessions of 65,536
/// networks.
pub const SITE_ATTEMPTS_FACTOR: u32 = 10;
/// Wrong credentials of apps from one address. These cannot be guessed; the bound keeps a
/// misconfigured service from filling the log.
pub const APP_CREDENTIAL_ATTEMPTS: ThrottlePolicy = ThrottlePolicy {
    free_attempts: 30,
    first_wait_secs: 10,
    wait_max_secs: 300,
    remembered_secs: 900,
};
/// Tokens that an account creates, including revoked ones.
pub const TOKEN_CREATION_ATTEMPTS: ThrottlePolicy = ThrottlePolicy {
    free_attempts: 100,
    first_wait_secs: 60,
    wait_max_secs: 3_600,
    remembered_secs: 3_600,
};
/// Metadata documents of agents that are fetched for one account: ten a minute.
pub const AGENT_DOCUMENT_ATTEMPTS: ThrottlePolicy = ThrottlePolicy {
    free_attempts: 10,
    first_wait_secs: 60,
    wait_max_secs: 60,
    remembered_secs: 60,
};
/// Sign-ups from one address.
pub const SIGN_UP_ATTEMPTS: ThrottlePolicy = ThrottlePolicy {
    free_attempts: 60,
    first_wait_secs: 60,
    wait_max_secs: 3_600,
    remembered_secs: 3_600,
};
/// Mails of one kind to one address, or about one account. Strangers can cause them, and must not
/// flood a mailbox. They wait no longer than a link to recover an account is valid, so that
/// strangers cannot leave its user without one.
pub const MAIL_ATTEMPTS: ThrottlePolicy = ThrottlePolicy {
    free_attempts: 5,
    first_wait_secs: 60,
    wait_max_secs: 3_600,
    remembered_secs: 86_400,
};
/// Sets of recovery codes that an account creates. Hashing a set takes 0.2 s, in which no other
/// recovery code can be checked.
pub const RECOVERY_CODE_SETS: ThrottlePolicy = ThrottlePolicy {
    free_attempts: 10,
    first_wait_secs: 60,
    wait_max_secs: 3_600,
    remembered_secs: 3_600,
};
/// Tries at one mailed code. Even a single one is remembered until the code has expired.
pub const MAIL_CODE_ATTEMPTS: ThrottlePolicy = ThrottlePolicy {
    free_attempts: 5,
    first_wait_secs: 600,
    wait_max_secs: 600,
    remembered_secs: 5 * 600,
};
/// Wrong codes from all mails to one address. Even a single one is remembered for a day. Strangers
/// who use them up lock nobody out, because links still work.
pub const ADDRESS_MAIL_CODE_ATTEMPTS: ThrottlePolicy = ThrottlePolicy {
    free_attempts: 10,
    first_wait_secs: 86_400,
    wait_max_secs: 86_400,
    remembered_secs: 10 * 86_400,
};
/// Wrong codes from one client, for all email addresses together. Some apps trust every address of
/// a domain, and an attacker can invent any number of those.
pub const CLIENT_MAIL_CODE_ATTEMPTS: ThrottlePolicy = ThrottlePolicy {
    free_attempts: 30,
    first_wait_secs: 3_600,
    wait_max_secs: 3_600,
    remembered_secs: 86_400,
};
/// Anonymous sessions that an address starts.
pub const ANONYMOUS_SESSION_ATTEMPTS: ThrottlePolicy = ThrottlePolicy {
    free_attempts: 300,
    first_wait_secs: 1,
    wait_max_secs: 60,
    remembered_secs: 3_600,
};

#[cfg(test)]
mod tests;
