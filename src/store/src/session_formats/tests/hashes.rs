//! Hashes: the table against the security contexts of Spring, and the reader of Java against damaged input.

use proptest::prelude::*;

use super::{Sample, read_samples};
use crate::session_formats::frameworks::SPRING_CONTEXT;
use crate::session_formats::{
    Fields, KeyRules, fields_to_indented_text, find_likely_users_in_fields, has_field_of_spring,
    recognise_hash,
};

const JAVA_HEADER: &[u8] = b"\xac\xed\x00\x05";

struct TestHash(Vec<(String, Vec<u8>)>);

impl TestHash {
    fn of_field(name: &str, value: &[u8]) -> Self {
        Self(vec![(name.to_owned(), value.to_vec())])
    }

    /// A session of Spring with this attribute.
    fn of_spring(name: &str, value: &[u8]) -> Self {
        let mut hash = Self::of_field(name, value);
        let marks = ["creationTime", "maxInactiveInterval"];
        hash.0
            .extend(marks.map(|mark| (mark.to_owned(), b"1".to_vec())));
        hash
    }

    /// The user, or what a list of sessions would say instead.
    fn describe(&self, rules: &KeyRules<'_>) -> String {
        let Some(found) = recognise_hash(self, rules) else {
            return "no session".to_owned();
        };
        match found.user {
            Some(user) => user.id,
            None if found.is_readable => "nobody".to_owned(),
            None => "unreadable".to_owned(),
        }
    }
}

impl Fields for TestHash {
    fn field(&self, name: &[u8]) -> Option<&[u8]> {
        let found = self.fields().find(|(other, _)| *other == name);
        found.map(|(_, value)| value)
    }

    fn fields(&self) -> impl Iterator<Item = (&[u8], &[u8])> {
        let pairs = self.0.iter();
        pairs.map(|(name, value)| (name.as_bytes(), value.as_slice()))
    }
}

fn read_contexts() -> Vec<Sample> {
    let mut samples = read_samples();
    samples.retain(|sample| sample.folder == "spring");
    samples
}

fn read_session(name: &str) -> TestHash {
    let mut contexts = read_contexts().into_iter();
    let sample = contexts.find(|sample| sample.name == name).unwrap();
    TestHash::of_spring(SPRING_CONTEXT, &sample.value)
}

fn describe_context(context: &[u8]) -> String {
    TestHash::of_spring(SPRING_CONTEXT, context).describe(&KeyRules::default())
}

#[test]
fn real_security_contexts_have_their_user() {
    for sample in read_contexts() {
        let expected = match sample.name.as_str() {
            "visitor" => "nobody",
            "by-username" => "ada",
            "own-principal" => "unreadable",
            "signed-in-switch-user" => "99",
            _ => "17",
        };
        assert_eq!(describe_context(&sample.value), expected, "{}", sample.name);
    }
}

#[test]
fn contexts_in_json_have_their_user() {
    let switch = r#"{"@class":"a.SwitchUserGrantedAuthority","source":{"principal":"99"}}"#;
    let switched = format!(r#"{{"principal":"17","authorities":["List",[{switch}]]}}"#);
    for (authentication, expected) in [
        ("null", "nobody"),
        (r#"{"principal":{"id":5,"username":"17"}}"#, "17"),
        (r#"{"principal":{"name":"Ada Lovelace"}}"#, "unreadable"),
        (switched.as_str(), "99"),
    ] {
        let context = format!(r#"{{"authentication":{authentication}}}"#);
        assert_eq!(describe_context(context.as_bytes()), expected, "{context}");
    }
    assert_eq!(describe_context(b""), "nobody");
    assert_eq!(describe_context(b"\x01\x00kryo\xe1"), "unreadable");
}

#[test]
fn only_the_principal_name_attribute_names_a_user() {
    let index = "sessionAttr:org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME";
    let ada = [JAVA_HEADER, b"t\x00\x03ada"].concat();
    for (attribute, expected) in [(index, "ada"), ("sessionAttr:user", "nobody")] {
        let session = TestHash::of_spring(attribute, &ada);
        assert_eq!(session.describe(&KeyRules::default()), expected);
    }
}

#[test]
fn operators_path_begins_with_a_field() {
    let session = read_session("own-principal");
    let likely = find_likely_users_in_fields(&session);
    let likely = likely.iter().find(|user| user.id == "17").unwrap();
    assert_eq!(
        likely.path,
        "sessionAttr:SPRING_SECURITY_CONTEXT/authentication/principal/id"
    );
    let rules = KeyRules {
        user_paths: std::slice::from_ref(&likely.path),
        ..KeyRules::default()
    };
    assert_eq!(session.describe(&rules), "17");
    assert_eq!(read_session("signed-in").describe(&rules), "unreadable");
}

#[test]
fn id_token_in_a_context_names_its_subject() {
    let session = read_session("by-username");
    for (issuer, subject) in [("https://id.example.com", Some("17")), ("other", None)] {
        let rules = KeyRules {
            issuers: &[issuer.to_owned()],
            ..KeyRules::default()
        };
        let found = recognise_hash(&session, &rules).unwrap();
        assert_eq!(found.subject.as_deref(), subject);
    }
}

#[test]
fn other_hashes_need_a_session_prefix() {
    let rules = KeyRules {
        has_session_prefix: true,
        ..KeyRules::default()
    };
    let random = b"q8Zr+1xKfT0vB7mWc2Ld/9uYhE4sNa6PjG3oXi5RtUw=";
    let fields: [(&str, &[u8], &str); 11] = [
        ("data", random, "unreadable"),
        ("data", &[b'a'; 64], "unreadable"),
        ("csrfToken", random, "nobody"),
        (
            "next",
            b"/account/settings/notifications/by-email/weekly",
            "nobody",
        ),
        ("user_id", b"17", "17"),
        ("user", br#""ada""#, "ada"),
        ("user", br#"{"id":17}"#, "17"),
        ("user", b"null", "nobody"),
        ("user", b"", "nobody"),
        ("creationTime", b"1", "nobody"),
        // how ASP.NET Core begins its session
        ("data", b"\x02\x00\x00\x01", "unreadable"),
    ];
    for (name, value, expected) in fields {
        let hash = TestHash::of_field(name, value);
        assert_eq!(hash.describe(&KeyRules::default()), "no session");
        assert_eq!(hash.describe(&rules), expected, "{name}");
    }
}

#[test]
fn search_for_a_part_reads_only_the_first_fields() {
    let mut hash = TestHash::of_field("lastAccessedTime", b"1");
    assert!(has_field_of_spring(&hash));
    let others = (0..1_000).map(|number| (format!("item:{number}"), Vec::new()));
    hash.0.splice(..0, others);
    assert!(!has_field_of_spring(&hash));
}

#[test]
fn saved_request_is_hidden() {
    let name = "sessionAttr:SPRING_SECURITY_SAVED_REQUEST";
    let hash = TestHash::of_field(name, br#"{"cookies":[{"value":"secret"}]}"#);
    let lines = fields_to_indented_text(&hash, 1_000);
    assert_eq!(lines, [format!("{name}: [hidden]").into_bytes()]);
}

#[test]
fn java_reader_refuses_endless_structures() {
    // a class without a name and without fields, up to its superclass
    let class: &[u8] = b"r\x00\x00\0\0\0\0\0\0\0\0\x02\x00\x00x";
    let own_superclass = [b"s", class, b"q\x00\x7e\x00\x00"].concat();
    let many_superclasses = [b"s".to_vec(), class.repeat(50), b"p".to_vec()].concat();
    let array: &[u8] = b"ur\x00\x02[L\0\0\0\0\0\0\0\0\x02\x00\x00xp";
    let too_long = [array, b"\xff\xff\xff\xffp"].concat();
    let inner = b"\0\0\0\x01uq\x00\x7e\x00\x00".repeat(50_000);
    let too_deep = [array, &inner, b"\0\0\0\0"].concat();
    for stream in [own_superclass, many_superclasses, too_long, too_deep] {
        let hash = TestHash::of_field("user", &[JAVA_HEADER, &stream].concat());
        let rules = KeyRules {
            has_session_prefix: true,
            ..KeyRules::default()
        };
        assert_eq!(hash.describe(&rules), "unreadable");
    }
}

#[test]
fn damaged_contexts_cause_no_panic() {
    let samples = read_contexts();
    let edits = prop::collection::vec(
        (any::<prop::sample::Index>(), any::<u8>(), 0..3_usize),
        1..4,
    );
    let config = ProptestConfig::with_cases(10 * ProptestConfig::default().cases);
    proptest!(config, |(which in 0..samples.len(), edits in edits)| {
        let mut value = samples[which].value.clone();
        for (at, byte, removed) in edits {
            let at = at.index(value.len() + 1);
            value.splice(at..value.len().min(at + removed), [byte]);
        }
        let session = TestHash::of_spring(SPRING_CONTEXT, &value);
        prop_assert!(recognise_hash(&session, &KeyRules::default()).is_some());
        find_likely_users_in_fields(&session);
        fields_to_indented_text(&session, 1_000);
    });
}
