//! Frameworks: the table that says what a session is, and where its user is.
//!
//! To add a framework, add a row here, and values that its library has written to `tests/data/sessions`.
//! The leader judges the stored keys again when the table differs, and `UPDATE_MANUAL=1 cargo test --test manual`
//! writes the manual's table.
//!
//! A user's ID is no mark, because baskets, jobs and cached rows have one too. When in doubt, a value is no
//! session: then it behaves as in Redis, and the operator can name its prefix.

use std::sync::LazyLock;

use super::session_keys::{is_django_key, is_phpredis_key, is_rack_key};

/// A row of the table. The first row with a matching mark decides.
pub struct Framework {
    /// Entries store it, so never change or reuse one. 0 stands for no framework.
    pub number: u8,
    /// In lower case and without spaces, it names the row's folder in `tests/data/sessions`.
    pub name: &'static str,
    /// One of these is enough.
    pub marks: &'static [Mark],
    /// The paths that its sign-in writes, the first one first. An admin who acts as another user comes before that user.
    pub user: &'static [&'static str],
    /// Whether apps also write the user themselves, at one of [`APPS_OWN_PATHS`].
    pub has_own_users: bool,
    pub ids: SessionIds,
    pub bar: BarLength,
}

pub enum Mark {
    /// The value has all these paths.
    Members(&'static [&'static str]),
    /// The value has these members and no others.
    OnlyMembers(&'static [&'static str]),
    /// The value has PHP's default format for sessions.
    PhpFormat,
    /// The key has this form.
    Key(&'static str, fn(&[u8]) -> bool),
    /// The value is one that Laravel has encrypted, and the key ends in an ID.
    EncryptedByLaravel,
    /// The key is a hash with all these fields.
    Fields(&'static [&'static str]),
    /// The value is a list in MessagePack that begins with the ID from the key.
    OwnId,
}

/// What a framework does with the ID of a session that is gone.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SessionIds {
    /// It never uses the ID again, so a deleted session can stay deleted for `redis.delete_guard`.
    NeverReused,
    /// It takes a new ID when the key is missing. An app may save under a deleted ID.
    RenewedWhenMissing,
    /// It saves a visitor's session under the ID from the cookie. It signs a user in under a new one, or can be told to.
    ReusedUntilSignIn,
    /// It signs a user in under the ID from the cookie.
    KeptAtSignIn,
}

impl SessionIds {
    /// Whether it saves a visitor's session under the ID from the cookie, although that key is missing.
    pub fn reuses_missing(self) -> bool {
        matches!(self, Self::ReusedUntilSignIn | Self::KeptAtSignIn)
    }
}

/// How long a revocation keeps sign-ins out of the session's key. The bar of an account's session is always long.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BarLength {
    /// Until five minutes after the session would have expired.
    Long,
    /// Five minutes, which outlasts the requests in flight. A long bar would lock out a browser that keeps its ID.
    Short,
}

/// Where apps put the user if no library does it for them.
pub const APPS_OWN_PATHS: &[&str] = &[
    "_auth_user_id",
    "_user_id",
    "user_id",
    "userId",
    "user",
    "user/userinfo",
];
/// Where OIDC libraries keep the ID token, or its claims. Form input never gets there.
pub const ID_TOKEN_PATHS: &[&str] = &[
    "oidc_id_token",
    "id_token",
    "passport/user/claims",
    "sessionAttr:SPRING_SECURITY_CONTEXT/authentication/principal/idToken/tokenValue",
];
/// As a path, it stands for the name of the user in that security context.
pub(super) const SPRING_CONTEXT: &str = "sessionAttr:SPRING_SECURITY_CONTEXT";
/// Passport keeps a profile under `passport.user`, and @fastify/passport under `passport` itself.
pub(super) const PASSPORT_USER: &str = "passport/user";
const PASSPORT: &[&str] = &[PASSPORT_USER];
/// It is tried after all other paths, because it may as well be the number of a traveller's passport.
pub const BARE_PASSPORT: &str = "passport";

const LARAVEL: u8 = 10;
const SYMFONY: u8 = 11;

/// For a session that only its prefix marks.
pub static UNKNOWN: Framework = Framework {
    number: 0,
    name: "",
    marks: &[],
    user: PASSPORT,
    has_own_users: true,
    ids: SessionIds::KeptAtSignIn,
    bar: BarLength::Short,
};

pub static FRAMEWORKS: &[Framework] = &[
    Framework {
        number: 1,
        name: "Express",
        marks: &[
            Mark::Members(&["cookie/originalMaxAge"]),
            Mark::Members(&["cookie", "passport/user"]),
        ],
        user: PASSPORT,
        has_own_users: true,
        ids: SessionIds::NeverReused,
        bar: BarLength::Long,
    },
    Framework {
        number: 2,
        name: "express-openid-connect",
        marks: &[Mark::Members(&["header/uat", "data", "cookie"])],
        user: &["data/id_token/sub"],
        has_own_users: false,
        ids: SessionIds::NeverReused,
        bar: BarLength::Long,
    },
    Framework {
        number: 3,
        name: "koa",
        marks: &[
            Mark::Members(&["_expire", "_maxAge"]),
            Mark::Members(&["_session", "passport"]),
        ],
        user: PASSPORT,
        has_own_users: true,
        ids: SessionIds::RenewedWhenMissing,
        bar: BarLength::Long,
    },
    Framework {
        number: 4,
        name: "better-auth",
        marks: &[Mark::Members(&["session/token", "session/userId"])],
        user: &["session/impersonatedBy", "session/userId"],
        has_own_users: false,
        ids: SessionIds::RenewedWhenMissing,
        bar: BarLength::Long,
    },
    Framework {
        number: 5,
        name: "AuthJS",
        marks: &[Mark::Members(&["sessionToken", "userId", "expires"])],
        user: &["userId"],
        has_own_users: false,
        ids: SessionIds::RenewedWhenMissing,
        bar: BarLength::Long,
    },
    Framework {
        number: 6,
        name: "Django",
        marks: &[
            Mark::Members(&["_auth_user_id"]),
            Mark::Key("…:django.contrib.sessions.cache…", is_django_key),
        ],
        // django-hijack writes the first
        user: &["hijack_history/0", "_auth_user_id"],
        has_own_users: true,
        ids: SessionIds::RenewedWhenMissing,
        bar: BarLength::Long,
    },
    Framework {
        number: 7,
        name: "Flask",
        marks: &[
            Mark::Members(&["_permanent"]),
            Mark::Members(&["_user_id", "_fresh"]),
        ],
        user: &["_user_id"],
        has_own_users: true,
        ids: SessionIds::RenewedWhenMissing,
        bar: BarLength::Long,
    },
    Framework {
        number: 8,
        name: "starsessions",
        marks: &[Mark::Members(&["__metadata__/lifetime"])],
        user: &[],
        has_own_users: true,
        ids: SessionIds::KeptAtSignIn,
        bar: BarLength::Short,
    },
    Framework {
        number: 9,
        name: "aiohttp-session",
        marks: &[Mark::OnlyMembers(&["created", "session"])],
        user: &[
            "session/user_id",
            "session/userId",
            "session/user",
            "session/AIOHTTP_SECURITY",
        ],
        has_own_users: false,
        ids: SessionIds::RenewedWhenMissing,
        bar: BarLength::Long,
    },
    Framework {
        number: LARAVEL,
        name: "Laravel",
        marks: &[
            Mark::Members(&["_token", "_flash"]),
            Mark::EncryptedByLaravel,
        ],
        // laravel-impersonate writes the first; the second has the name of the guard, and the digest of its class
        user: &["impersonated_by", "login_*_{sha1}"],
        has_own_users: false,
        ids: SessionIds::ReusedUntilSignIn,
        bar: BarLength::Long,
    },
    Framework {
        number: SYMFONY,
        name: "Symfony",
        marks: &[Mark::Members(&["_sf2_meta"])],
        // each class of token puts its own members before those of its parent; an impersonator's token has theirs first
        user: &[
            "_sf2_attributes/_security_*/2/0",
            "_sf2_attributes/_security_*/1/0",
            "_sf2_attributes/_security_*/0/2/0",
            "_sf2_attributes/_security_*/0/1/0",
        ],
        has_own_users: false,
        ids: SessionIds::RenewedWhenMissing,
        bar: BarLength::Long,
    },
    Framework {
        number: 12,
        name: "PHP",
        marks: &[
            Mark::PhpFormat,
            Mark::Key("PHPREDIS_SESSION:…", is_phpredis_key),
        ],
        user: &[],
        has_own_users: true,
        ids: SessionIds::ReusedUntilSignIn,
        bar: BarLength::Long,
    },
    Framework {
        number: 13,
        name: "Rails",
        marks: &[
            Mark::Members(&["_csrf_token"]),
            Mark::Members(&["warden.user.*.key"]),
            Mark::Key("…2::DIGEST", is_rack_key),
        ],
        user: &["warden.user.*.key/0/0"],
        has_own_users: true,
        ids: SessionIds::RenewedWhenMissing,
        bar: BarLength::Long,
    },
    Framework {
        number: 14,
        name: "Roundcube",
        // the first since version 1.7, the second before
        marks: &[
            Mark::OnlyMembers(&["expires_at", "ip", "vars"]),
            Mark::OnlyMembers(&["changed", "ip", "vars"]),
        ],
        // `vars` is a string in PHP's session format
        user: &["vars/user_id"],
        has_own_users: false,
        ids: SessionIds::ReusedUntilSignIn,
        bar: BarLength::Long,
    },
    Framework {
        number: 15,
        name: "tower-sessions",
        marks: &[Mark::OwnId],
        // the app's data is the second element of the record
        user: &[
            "1/axum-login.data/user_id",
            "1/user_id",
            "1/userId",
            "1/user",
        ],
        has_own_users: false,
        ids: SessionIds::RenewedWhenMissing,
        bar: BarLength::Long,
    },
    Framework {
        number: 16,
        name: "Spring",
        marks: &[Mark::Fields(&["creationTime", "maxInactiveInterval"])],
        // in the order of Spring's own index, whose attribute has a shorter name with WebFlux
        user: &[
            "sessionAttr:org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME",
            "sessionAttr:PRINCIPAL_NAME_INDEX_NAME",
            SPRING_CONTEXT,
        ],
        // `sessionAttr:user` is often the object behind a form, such as an account that an admin edits
        has_own_users: false,
        ids: SessionIds::RenewedWhenMissing,
        bar: BarLength::Long,
    },
];

impl Framework {
    /// [`UNKNOWN`] for 0, and for the number of a row that only a newer program has.
    pub fn with_number(number: u8) -> &'static Self {
        let mut rows = FRAMEWORKS.iter();
        rows.find(|row| row.number == number).unwrap_or(&UNKNOWN)
    }

    /// Whether its cache has the same prefix as its sessions, so that this prefix marks no session.
    pub fn shares_prefix_with_cache(&self) -> bool {
        self.number == LARAVEL
    }

    /// Whether its apps' user classes may serialize themselves as a list that begins with the ID.
    pub(super) fn may_store_user_as_list(&self) -> bool {
        self.number == SYMFONY
    }

    /// All paths of its user, in the order in which they are tried.
    pub fn user_paths(&self) -> impl Iterator<Item = &'static str> + use<> {
        let own = if self.has_own_users {
            APPS_OWN_PATHS
        } else {
            &[]
        };
        let bare = (self.user == PASSPORT).then_some(BARE_PASSPORT);
        self.user.iter().chain(own).copied().chain(bare)
    }
}

impl Mark {
    /// In Markdown, for the manual.
    pub fn describe(&self) -> String {
        match self {
            Self::Members(paths) => format!("`{}`", paths.join("` with `")),
            Self::OnlyMembers(names) => format!("only `{}`", names.join("` and `")),
            Self::PhpFormat => "PHP's session format".to_owned(),
            Self::Key(form, _) => format!("the key `{form}`"),
            Self::EncryptedByLaravel => {
                "an encrypted value under an ID of 40 characters, but not after a word such as `invite:` or `token:`".to_owned()
            }
            Self::Fields(names) => format!("a hash with `{}`", names.join("` and `")),
            Self::OwnId => "MessagePack that begins with the ID from the key".to_owned(),
        }
    }
}

/// A checksum of all that decides a verdict. It is never 0, which is read from rules that name no table.
pub(crate) fn table_version() -> u32 {
    static VERSION: LazyLock<u32> = LazyLock::new(|| {
        let mut checksum = crc32fast::Hasher::new();
        for row in FRAMEWORKS.iter().chain([&UNKNOWN]) {
            let marks: Vec<String> = row.marks.iter().map(Mark::describe).collect();
            let paths: Vec<&str> = row.user_paths().collect();
            checksum.update(format!("{} {marks:?} {paths:?}", row.number).as_bytes());
        }
        checksum.update(ID_TOKEN_PATHS.concat().as_bytes());
        checksum.finalize().max(1)
    });
    *VERSION
}
