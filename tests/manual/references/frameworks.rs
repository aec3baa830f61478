//! Frameworks: the table by which Sojourn recognises sessions and their users.

use sojourn_store::session_formats::frameworks::{
    APPS_OWN_PATHS, BARE_PASSPORT, FRAMEWORKS, Framework, ID_TOKEN_PATHS, Mark, SessionIds,
};

use super::page::Page;

const INTRODUCTION: &str = "
Sojourn [lists and revokes](../integrate/app-sessions.md) the sessions of these frameworks without a setting. It reads
JSON, pickle, MessagePack, Ruby's Marshal, and PHP's formats except igbinary.

It also reads sessions that Rails' cache or django-redis have compressed with zlib, if they have at most 1 MiB without
compression. Only the key can mark those, so with another key than the default, name it with `--session-prefix`.";

const MARKS: &str = "
A string is a session if it has one of a row's marks. The first row that matches decides. The row of Express also
covers NestJS and Fastify, and that of Rails covers Sinatra. If an admin acts as another user, the session is the admin's;
`--session-user` replaces that path too.";

const PATHS: &str = "
A path names members from the top of the value, separated by `/`: `account/id`. A number names an element of a list. One
name can have a `*`, and may then end in `{sha1}` for 40 hexadecimal digits. If a path goes on inside a string, Sojourn
reads that string too, also if it is an ID token.

The ID is a string of up to 128 bytes, or an integer. If a path ends at an object, the ID is the first of its members
`id`, `_id`, `userId`, `username`, `email` and `sub`. For Passport, `sub` comes first. So it does with
`--sojourn-users`, where `email` also comes before `username`. Without any of them, it is the first element of a
Symfony user that serializes itself as a list, or `claims/sub`.

A session that only a prefix marks has the paths of Express. If PHP's `serialize()` wrote it, Laravel's cache looks the same. So
it has a user only with `--session-user`, and only if its key ends in a session ID.";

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
        ],
        FRAMEWORKS.iter().map(to_row),
    );
    page.paragraph(&format!(
        "\"The app's own\" is the first of `{}`.",
        APPS_OWN_PATHS.join("`, `")
    ));
    page.section("Paths", "");
    page.paragraph(PATHS);
    page.paragraph(&format!(
        "With `--sojourn-users`, a session also belongs to the subject of an ID token of this cluster at `{}`.",
        ID_TOKEN_PATHS.join("`, `")
    ));
    page.finish()
}

fn to_row(framework: &Framework) -> [String; 4] {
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
    [
        framework.name.to_owned(),
        marks.join("; "),
        users.join(", "),
        new_id.to_owned(),
    ]
}
