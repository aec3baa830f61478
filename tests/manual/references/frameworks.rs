//! Frameworks: the table by which Sojourn recognises sessions and their users.

use sojourn_store::session_formats::frameworks::{
    APPS_OWN_PATHS, BARE_PASSPORT, BarLength, FRAMEWORKS, Framework, ID_TOKEN_PATHS, Mark,
    SessionIds,
};

use super::page::Page;

const INTRODUCTION: &str = "
Sojourn [lists and revokes](../integrate/app-sessions.md) the sessions of these frameworks without a setting. It reads
JSON, pickle, MessagePack, Ruby's Marshal, and PHP's formats except igbinary. In the fields of a hash, it also reads
plain text and Java's serialization.

It also reads sessions that Rails' cache or django-redis have compressed with zlib, up to 1 MiB before compression. It
recognises these only by their default keys, so if you have changed the key's prefix, name it with `--session-prefix`.";

const MARKS: &str = "
For example, a value that contains `_token` and `_flash` is a session of Laravel. A key needs one of the marks in a row,
and the first row that matches decides. The row of Express also covers NestJS and Fastify, and that of Rails covers Sinatra.
Spring stands for [Spring Session](../integrate/app-sessions.md#spring-session). The rows of Spring and tower-sessions are simulated:
tests replay what their source code sends.

The last column says how long Sojourn [blocks the key of a revoked session](redis.md#after-a-revocation), so that a slow
request cannot save it again.

While an admin impersonates another user, the session belongs to the admin, so revoke it by the admin's ID. If you set
`--session-user`, Sojourn uses only your paths, also for such a session.";

const PATHS: &str = r#"
In the session `{"account": {"id": 17}}`, the path `account/id` leads to the user 17. In `{"ids": [17]}`, it would be `ids/0`. One
name in a path can contain a `*`, which matches any text. That name may end in `{sha1}`, which matches 40 hexadecimal digits. If a
path continues inside a string, such as serialized data or an ID token, Sojourn decodes that string too.

In a hash, the first name is that of a field, and has no `*`. For example, `sessionAttr:account/id` leads to the member `id` of the object in
the field `sessionAttr:account`. The path `sessionAttr:SPRING_SECURITY_CONTEXT` leads to the name of the user in that security context.

The ID must be an integer, or a string of up to 128 bytes. If the path leads to an object, such as `{"id": 17, "email": "…"}`,
Sojourn takes the first of these members that it has:

| Case | Order |
| --- | --- |
| usually | `id`, `_id`, `userId`, `username`, `email`, `sub` |
| with Passport | `sub`, `id`, `_id`, `userId`, `username`, `email` |
| with `--sojourn-users` | `sub`, `id`, `_id`, `userId`, `email`, `username` |

If the object has none of them, Sojourn takes `claims/sub`, or the first element of a Symfony user that is stored as a list.

In a session that only `--session-prefix` marks, Sojourn tries the paths of Express. If PHP's `serialize()` wrote that session, you must
set `--session-user`, and its key must end in a session ID. Otherwise Sojourn finds no user, because Laravel's cached values look the same."#;

pub fn generate() -> String {
    let mut page = Page::new("Frameworks", INTRODUCTION);
    page.section("Marks and users", "");
    page.paragraph(MARKS);
    page.table(
        [
            "Framework",
            "Marks",
            "User",
            "Takes a new ID after a revocation",
            "Revoked key is blocked",
        ],
        FRAMEWORKS.iter().map(to_row),
    );
    page.paragraph(&format!(
        "\"The app's own\" means that Sojourn tries these paths, in this order: `{}`.",
        APPS_OWN_PATHS.join("`, `")
    ));
    page.section("Paths", "");
    page.paragraph(PATHS);
    page.paragraph(&format!(
        "With `--sojourn-users`, a session that contains an ID token from this cluster also belongs to that token's user. \
         Sojourn looks for the token at `{}`.",
        ID_TOKEN_PATHS.join("`, `")
    ));
    page.finish()
}

fn to_row(framework: &Framework) -> [String; 5] {
    let marks: Vec<String> = framework.marks.iter().map(Mark::describe).collect();
    let mut users: Vec<String> = framework
        .user
        .iter()
        .map(|path| format!("`{path}`"))
        .collect();
    users.extend(framework.has_own_users.then(|| "the app's own".to_owned()));
    users.extend(
        framework
            .user_paths()
            .find(|path| *path == BARE_PASSPORT)
            .map(|path| format!("`{path}`")),
    );
    let new_id = match framework.ids {
        SessionIds::NeverReused | SessionIds::RenewedWhenMissing => "at once",
        SessionIds::ReusedUntilSignIn => "at sign-in",
        SessionIds::KeptAtSignIn => "never",
    };
    let blocked = match framework.bar {
        BarLength::Long => "until after its expiry",
        BarLength::Short => "for five minutes",
    };
    [
        framework.name.to_owned(),
        marks.join("; "),
        users.join(", "),
        new_id.to_owned(),
        blocked.to_owned(),
    ]
}
