//! Column names: what the name of a column means, in four languages and in well-known programs.
//!
//! Names are compared as keys: without case, accents, spaces and punctuation. So `E-Mail Address`,
//! `email_address` and `emailAddress` are one name.

use sojourn_identity::ldap::dialects::{MARKS, Mark};
use unicode_normalization::UnicodeNormalization;

use super::ReadOptions;

/// What a column says about an account.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Field {
    Id,
    Email,
    Username,
    /// The whole name.
    Name,
    FirstName,
    LastName,
    Language,
    PasswordHash,
    PasswordSalt,
    CreatedAt,
    Groups,
    Disabled,
    Enabled,
    /// A word such as `active` or `locked`.
    Status,
    /// A time, if the account is disabled.
    DisabledAt,
    /// The time at which a ban ends.
    DisabledUntil,
    /// The time from which the account is disabled.
    ExpiresAt,
    /// The flags of Active Directory or Samba, one of which disables the account.
    AccountFlags,
    Verified,
    /// A time, if the address is verified.
    VerifiedAt,
    /// Whether the user has a second factor. `safeguards` knows its names and values.
    SecondFactor,
    /// Whether the user must change the password at the next sign-in.
    TemporaryPassword,
    /// The attribute with this index in [`ReadOptions::attributes`].
    Attribute(usize),
}

/// The fields that `--column` can name.
pub const FIELDS: &[(&str, Field)] = &[
    ("id", Field::Id),
    ("email", Field::Email),
    ("username", Field::Username),
    ("name", Field::Name),
    ("first_name", Field::FirstName),
    ("last_name", Field::LastName),
    ("language", Field::Language),
    ("password_hash", Field::PasswordHash),
    ("password_salt", Field::PasswordSalt),
    ("created_at", Field::CreatedAt),
    ("groups", Field::Groups),
    ("disabled", Field::Disabled),
    ("enabled", Field::Enabled),
    ("expires_at", Field::ExpiresAt),
    ("disabled_until", Field::DisabledUntil),
    ("verified", Field::Verified),
    ("has_second_factor", Field::SecondFactor),
    ("has_temporary_password", Field::TemporaryPassword),
];

/// The keys of each field, separated by spaces.
const SPELLINGS: &[(Field, &str)] = &[
    (
        Field::Id,
        "userid accountid benutzerid idutilisateur idusuario",
    ),
    (
        Field::Email,
        "mail emailaddress mailaddress emailaddr useremail usermail primaryemail workemail \
         businessemail emailadresse mailadresse courriel adresseemail adressemail \
         adressecourriel adresseelectronique mel correo correoelectronico direcciondecorreo \
         direcciondecorreoelectronico",
    ),
    (
        Field::Username,
        "login loginname userlogin samaccountname accountname benutzername nutzername \
         anmeldename benutzerkennung nomdutilisateur nomutilisateur identifiant usuario \
         nombredeusuario nombreusuario",
    ),
    (
        Field::Name,
        "fullname realname vollername vollstandigername vorundnachname nom nomcomplet \
         nometprenom prenometnom nombre nombrecompleto nombreyapellidos nombreyapellido",
    ),
    (
        Field::FirstName,
        "first fname givenname givennames forename vorname vornamen prenom prenoms nombredepila \
         nombres",
    ),
    (
        Field::LastName,
        "last lname surname familyname sn nachname familienname zuname nomdefamille apellido \
         apellidos",
    ),
    (
        Field::Language,
        "locale lang preferredlanguage sprache langue idioma",
    ),
    (
        Field::PasswordHash,
        "password passwd pass pwd pwhash passhash hashedpassword encryptedpassword \
         cryptedpassword passworddigest userpass userpassword passwort passworthash kennwort \
         motdepasse contrasena",
    ),
    (Field::PasswordSalt, "salt"),
    (
        Field::CreatedAt,
        "created createdon createddate createdtime datecreated creationdate createdate \
         createtime insertedat datejoined joined joinedat registered registeredat \
         registrationdate userregistered signupdate whencreated erstellt erstelltam \
         erstellungsdatum angelegt angelegtam registriertam creele datedecreation datecreation \
         datedinscription creado creadoel fechadecreacion fechacreacion fechadealta \
         fechaderegistro",
    ),
    (
        Field::Groups,
        "group groupnames usergroups memberof roles authorities gruppe gruppen rollen groupe \
         groupes grupo grupos",
    ),
    (
        Field::Disabled,
        "isdisabled blocked isblocked locked islocked accountlocked banned isbanned suspended \
         issuspended inactive deactivated deleted isdeleted gesperrt deaktiviert inaktiv \
         geloscht desactive bloque inactif suspendu desactivado deshabilitado bloqueado inactivo \
         suspendido expired isexpired accountexpired accountdisabled archived terminated spam \
         lockedout blockcredential signinblocked",
    ),
    (
        Field::Enabled,
        "isenabled accountenabled active isactive activated accountnonlocked accountnonexpired \
         aktiv aktiviert actif activo activado habilitado",
    ),
    (
        Field::Status,
        "status state accountstatus userstatus kontostatus \
         statut etat estado",
    ),
    (
        Field::DisabledAt,
        "deletedat disabledat blockedat lockedat bannedat suspendedat deactivatedat discardedat \
         geloschtam gesperrtam supprimele eliminadoel fechadebaja archivedat \
         softdeletiontimestamp deleteddatetime",
    ),
    (
        Field::DisabledUntil,
        "banneduntil blockeduntil lockeduntil suspendeduntil lockoutend lockoutenddateutc \
         gesperrtbis",
    ),
    (
        Field::ExpiresAt,
        "expires expireson expiry expirydate expiration expirationdate validuntil enddate \
         terminationdate accountexpirationdate \
         ablaufdatum gultigbis austritt austrittsdatum datedexpiration fechadecaducidad \
         employeeleavedatetime",
    ),
    (
        Field::Verified,
        "isverified emailverified isemailverified confirmed isconfirmed emailconfirmed verifiziert \
         bestatigt verifie verificado",
    ),
    (
        Field::VerifiedAt,
        "emailverifiedat verifiedat confirmedat emailconfirmedat",
    ),
];

/// Keys that fill a field only if no column has a key of [`SPELLINGS`] for it.
const WEAK_SPELLINGS: &[(Field, &str)] = &[
    (Field::Id, "uuid guid"),
    (Field::Username, "uid user benutzer utilisateur"),
    (
        Field::Name,
        "displayname cn anzeigename nomaffiche nombreparamostrar",
    ),
    (Field::PasswordHash, "hash"),
];

/// Keys of columns that Sojourn has no use for. Nobody becomes an admin by a file.
const UNUSED: &str = "nr no lfdnr updated updatedat updatedon modified modifiedat lastmodified \
    lastlogin lastloginat lastseen lastseenat lastip loginscount logincount admin isadmin \
    issuperuser superuser isstaff userpermissions remembertoken apitoken consumedtimestep \
    currentteamid profilephotopath avatar avatarurl picture nickname timezone usernamecanonical \
    emailcanonical confirmationtoken passwordrequestedat usernicename \
    userurl useractivationkey resetpasswordtoken resetpasswordsentat \
    remembercreatedat signincount currentsigninat lastsigninat currentsigninip lastsigninip \
    confirmationsentat unconfirmedemail failedattempts unlocktoken geandertam letzteanmeldung \
    modifiele derniereconnexion ultimoacceso";

/// Keys that name the same attribute.
const ATTRIBUTE_SYNONYMS: &[&str] = &[
    "department dept departmentnumber abteilung departement service departamento",
    "phone phonenumber telephone telephonenumber tel telefon telefonnummer numerodetelephone \
     telefono",
    "mobile mobilephone cellphone handy mobil mobiltelefon portable movil celular",
    "employeenumber employeeid employeeno staffnumber personnelnumber personalnummer personalnr \
     mitarbeiternummer matricule numerodemploye numerodeempleado",
    "title jobtitle position stellenbezeichnung funktion poste fonction cargo puesto",
];

/// What the name of a column tells.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Meaning {
    /// Of several columns for one field, the one with the lowest rank fills it.
    Field {
        field: Field,
        rank: usize,
    },
    /// The operator has left the column out, or Sojourn has no use for it.
    Unused,
    Unknown,
}

/// The rank of a column that `--column` names.
pub const RANK_CHOSEN: usize = 0;
pub const RANK_USUAL: usize = 1;
const RANK_WEAK: usize = 2;

impl Meaning {
    pub fn of(name: &str, naming: Naming, options: &ReadOptions) -> Self {
        let key = key(name);
        let is_named = |other: &str| self::key(other) == key;
        if options.ignored.iter().any(|ignored| is_named(ignored)) {
            return Self::Unused;
        }
        let chosen = options.columns.iter().find(|(column, _)| is_named(column));
        if let Some(field) = chosen.and_then(|(_, field)| Field::named(field, options)) {
            // `--column banned_until=disabled` does not make the times a yes or no
            let own = find_usual(&key).filter(|own| {
                field == Field::Disabled
                    && matches!(own, Field::DisabledUntil | Field::AccountFlags)
            });
            return Self::Field {
                field: own.unwrap_or(field),
                rank: RANK_CHOSEN,
            };
        }
        let heading = without_position(name);
        if heading != name && Self::of(heading, naming, options) == Self::Unused {
            return Self::Unused;
        }
        // exports keep attributes in members like `user_metadata.department`
        let attribute = name
            .rsplit('.')
            .find(|part| !part.is_empty())
            .unwrap_or(name);
        let attribute = find_attribute(&key, options)
            .or_else(|| find_attribute(&self::key(attribute), options));
        let listed = |names: &[(&str, Field)]| {
            let mut ranked = names.iter().zip(RANK_WEAK + 1..);
            let found = ranked.find(|((name, _), _)| is_named(name));
            found.map(|(&(_, field), rank)| Self::Field { field, rank })
        };
        let usual = Self::in_table(name, attribute, options);
        match naming {
            Naming::Table | Naming::JsonLines => usual.unwrap_or(Self::Unknown),
            Naming::ProgramTable(names) => usual.or_else(|| listed(names)).unwrap_or(Self::Unused),
            Naming::Export(names) => {
                let status = usual.filter(|usual| usual.field().is_some_and(Field::is_status));
                let known = listed(names).or(attribute).or(status);
                known.unwrap_or(Self::Unused)
            }
        }
    }

    /// What the name means in any table. `attribute` is the attribute that it matches.
    pub fn in_table(name: &str, attribute: Option<Self>, options: &ReadOptions) -> Option<Self> {
        let key = key(without_remark(name));
        let ranked = |field: Option<Field>, rank| field.map(|field| Self::Field { field, rank });
        let own = FIELDS.iter().find(|(name, _)| self::key(name) == key);
        let own = own.and_then(|(name, _)| Field::named(name, options));
        ranked(own, RANK_USUAL)
            .or(attribute)
            .or_else(|| ranked(find_usual(&key), RANK_USUAL))
            .or_else(|| ranked(find_spelling(WEAK_SPELLINGS, &key), RANK_WEAK))
            .or((name == "#" || has_word(UNUSED, &key)).then_some(Self::Unused))
    }

    pub fn field(self) -> Option<Field> {
        match self {
            Self::Field { field, .. } => Some(field),
            Self::Unused | Self::Unknown => None,
        }
    }
}

impl Field {
    /// The field or attribute that the operator means by this name.
    pub fn named(name: &str, options: &ReadOptions) -> Option<Self> {
        let name = name.trim();
        let own = FIELDS.iter().find(|(own, _)| *own == name);
        let attribute = options.attributes.iter().position(|(own, _)| own == name);
        match own.map(|(_, field)| *field) {
            // operators may keep these in attributes of the same names
            Some(Self::ExpiresAt | Self::DisabledUntil | Self::Language) if attribute.is_some() => {
                attribute.map(Self::Attribute)
            }
            own => own.or(attribute.map(Self::Attribute)),
        }
    }

    /// Whether the field can disable an account.
    pub fn is_status(self) -> bool {
        matches!(
            self,
            Self::Disabled
                | Self::Enabled
                | Self::Status
                | Self::DisabledAt
                | Self::DisabledUntil
                | Self::ExpiresAt
                | Self::AccountFlags
        )
    }

    /// Whether the field says that the password alone was not enough.
    pub fn is_safeguard(self) -> bool {
        matches!(self, Self::SecondFactor | Self::TemporaryPassword)
    }

    /// Whether the field can disable an account, or leave its address unverified.
    pub fn restricts(self) -> bool {
        self.is_status() || matches!(self, Self::Verified | Self::VerifiedAt)
    }

    pub fn takes_yes_no(self) -> bool {
        matches!(
            self,
            Self::Disabled | Self::Enabled | Self::Status | Self::Verified | Self::Attribute(_)
        )
    }

    /// The name by which the operator knows the field.
    pub fn name(self, options: &ReadOptions) -> &str {
        match self {
            Self::Attribute(index) => &options.attributes[index].0,
            Self::Status | Self::DisabledAt | Self::AccountFlags => "disabled",
            Self::VerifiedAt => "verified",
            _ => FIELDS
                .iter()
                .find(|(_, field)| *field == self)
                .map_or("", |(name, _)| name),
        }
    }
}

/// The name of a column that repeats an earlier heading: `Phone (column 5)`.
pub fn with_position(heading: &str, index: usize) -> String {
    format!("{heading} (column {})", index + 1)
}

/// The heading of a column, as the file has it.
pub fn without_position(name: &str) -> &str {
    name.split_once(" (column ")
        .map_or(name, |(heading, _)| heading)
}

/// Google Workspace adds remarks to its headings: `Status [READ ONLY]`.
pub fn without_remark(name: &str) -> &str {
    let remarked = name
        .strip_suffix(']')
        .and_then(|name| name.split_once(" ["));
    remarked.map_or(name, |(heading, _)| heading)
}

/// The form in which names and words are compared.
pub fn key(name: &str) -> String {
    let letters = name.nfd().filter(|c| c.is_alphanumeric());
    letters.flat_map(char::to_lowercase).collect()
}

/// Whether `word` is one of the words that `list` separates by spaces.
pub fn has_word(list: &str, word: &str) -> bool {
    list.split(' ').any(|listed| listed == word)
}

/// How the LDAP attribute with this key disables an entry, if it does.
pub fn find_mark(key: &str) -> Option<Mark> {
    let found = MARKS.iter().find(|(name, _)| {
        let letters = name.bytes().filter(u8::is_ascii_alphanumeric);
        letters.map(|it| it.to_ascii_lowercase()).eq(key.bytes())
    });
    found.map(|(_, mark)| *mark)
}

fn find_usual(key: &str) -> Option<Field> {
    match find_mark(key) {
        Some(Mark::Disabled) => Some(Field::Disabled),
        Some(Mark::Status) => Some(Field::Status),
        Some(Mark::AccountFlags) => Some(Field::AccountFlags),
        Some(Mark::LockedAt) => Some(Field::DisabledAt),
        Some(Mark::Expiry(_)) => Some(Field::ExpiresAt),
        None => find_spelling(SPELLINGS, key),
    }
}

fn find_spelling(spellings: &[(Field, &str)], key: &str) -> Option<Field> {
    let found = spellings.iter().find(|(_, keys)| has_word(keys, key));
    found.map(|(field, _)| *field)
}

fn find_attribute(column: &str, options: &ReadOptions) -> Option<Meaning> {
    let find = |matches: &dyn Fn(&str) -> bool, rank| {
        let mut attributes = options.attributes.iter();
        let index =
            attributes.position(|(name, label)| matches(&key(name)) || matches(&key(label)))?;
        Some(Meaning::Field {
            field: Field::Attribute(index),
            rank,
        })
    };
    find(&|name| name == column && !name.is_empty(), RANK_USUAL).or_else(|| {
        let synonyms = ATTRIBUTE_SYNONYMS
            .iter()
            .find(|keys| has_word(keys, column))?;
        find(&|name| has_word(synonyms, name), RANK_WEAK)
    })
}

/// Whether a message may quote this as a name. It may not if it could be a hash or an address.
pub fn is_quotable(name: &str) -> bool {
    let digits = name.bytes().filter(u8::is_ascii_digit).count();
    let has_odd_sign = name.contains(|c: char| c.is_control() || "$@{=+".contains(c));
    !name.is_empty() && name.chars().count() <= 64 && digits <= 4 && !has_odd_sign
}

/// Names for a message: in backticks, and only the first ones of a long list.
pub fn quote_all<'a>(names: impl IntoIterator<Item = &'a str>) -> String {
    const SHOWN_MAX: usize = 40;
    let mut quoted: Vec<String> = names.into_iter().map(quote).collect();
    if quoted.len() > SHOWN_MAX {
        let more = quoted.len() - SHOWN_MAX;
        quoted.truncate(SHOWN_MAX);
        quoted.push(format!("and {more} more"));
    }
    quoted.join(", ")
}

/// The name for a flag in a hint, or a placeholder if it may not be quoted.
pub fn quotable_name(name: &str) -> &str {
    if is_quotable(name) { name } else { "NAME" }
}

pub fn quote(name: &str) -> String {
    if is_quotable(name) {
        format!("`{name}`")
    } else {
        "(name not shown)".to_owned()
    }
}

/// The value for a message, if it is a short word or like a date. In a row whose cells have
/// shifted, any other text could be a hash.
pub fn shown(text: &str) -> String {
    let is_word = text.len() <= 12 && text.chars().all(char::is_alphabetic);
    let is_like_date = text.len() <= 30
        && text
            .chars()
            .all(|c| c.is_ascii_digit() || "-+./:, TZ".contains(c));
    if is_word || is_like_date {
        format!(": `{text}`")
    } else {
        String::new()
    }
}

/// A flag with its value, as it can be pasted into a shell.
pub fn flag(flag: &str, value: &str) -> String {
    format!("{flag} '{}'", value.replace('\'', r"'\''"))
}

/// Who has chosen the names in a file. That decides what becomes of an unknown name.
#[derive(Clone, Copy)]
pub enum Naming {
    /// People or a database. An unknown column stops the import, because its content would be lost.
    Table,
    /// The same, but an unknown member after the first record rejects only its record.
    JsonLines,
    /// A program that uses these names, the better one for a field first. Others are left out.
    Export(&'static [(&'static str, Field)]),
    /// A program that exports a table with many columns. These names apply beside the usual ones,
    /// and others are left out unless they may hold a status.
    ProgramTable(&'static [(&'static str, Field)]),
}
