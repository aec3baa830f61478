//! Frames keep their bytes, skip what is unknown, and refuse what is malformed.

use proptest::prelude::*;
use sojourn_base::hex;

use super::*;

fn checkpoint() -> Checkpoint {
    Checkpoint {
        answered: 9,
        restart: 8,
        time: 7,
        is_watching: true,
        is_bound: false,
        setup: Some(Bytes::from_static(b"s")),
        messages_sent: None,
    }
}

/// Connectors of the last release send and expect exactly these bytes.
#[test]
fn frames_keep_their_bytes() {
    const CHECKPOINT: &str = "0000000000000009 0000000000000008 0000000000000007 05 00000001 73";
    let open = Open {
        lane: [0xaa; 16],
        generation: 1,
        port: 2,
        time: 3,
        refusals: 4,
        is_recorded: true,
        moves_subscribers: false,
        past: Past::Recorded,
        checkpoint: checkpoint(),
    };
    let pong = Pong {
        time: 1,
        is_serving: true,
        has_records: true,
        ..Pong::default()
    };
    let ping = Ping {
        time: 1,
        is_chosen: true,
    };
    let ack = Ack {
        consumed: 1,
        answered: 2,
    };
    let lane = "aa".repeat(16);
    let opened = format!("{lane} 0000000000000001 0002 0000000000000003 04 02 01 {CHECKPOINT}");
    let hello = hex::encode(br#"{"id":"","machine":"","version":""}"#);
    let members = hex::encode(br#"{"name":"","voters":[]}"#);
    for (frame, kind, payload) in [
        (Frame::Hello(Hello::default()), 1, hello.as_str()),
        (Frame::Members(Members::default()), 2, &members),
        (Frame::Ping(ping), 3, "0000000000000001 01"),
        (Frame::Pong(pong), 4, "0000000000000001 09"),
        (Frame::Open(open), 5, &opened),
        (Frame::Data(b"x"), 6, "78"),
        (Frame::Ack(ack), 7, "0000000000000001 0000000000000002"),
        (Frame::Checkpoint(checkpoint()), 8, CHECKPOINT),
        (Frame::End, 9, ""),
        (Frame::Move, 10, ""),
    ] {
        let mut bytes = BytesMut::new();
        frame.encode(5, &mut bytes);
        let payload = payload.replace(' ', "");
        let length = payload.len() / 2;
        let expected = format!("{kind:02x}0000000000000005{length:08x}{payload}");
        assert_eq!(hex::encode(&bytes), expected);
        let raw = RawFrame::split_from(&mut &bytes[..]).unwrap().unwrap();
        assert_eq!((raw.channel, raw.decode().unwrap()), (5, Some(frame)));
    }
}

/// The last release reads the same bytes up to the position, and skips that and its flag.
#[test]
fn position_of_a_subscriber_comes_last() {
    let subscribed = Checkpoint {
        messages_sent: Some(MessagePosition {
            index: 6,
            number: 5,
        }),
        ..checkpoint()
    };
    let mut bytes = BytesMut::new();
    subscribed.write(&mut bytes);
    let expected = "0000000000000009 0000000000000008 0000000000000007 0d 00000001 73 0000000000000006 00000005";
    assert_eq!(hex::encode(&bytes), expected.replace(' ', ""));
    assert_eq!(Checkpoint::read(&mut &bytes[..]).unwrap(), subscribed);
}

#[test]
fn additions_of_later_releases_are_skipped() {
    let decode = |kind, payload| {
        let channel = 1;
        let raw = RawFrame {
            kind,
            channel,
            payload,
        };
        raw.decode().unwrap()
    };
    assert_eq!(decode(200, b"anything"), None);
    let longer = decode(kind::PONG, b"\0\0\0\0\0\0\0\0\x80more");
    assert_eq!(longer, Some(Frame::Pong(Pong::default())));
    let members = decode(kind::MEMBERS, br#"{"sites":[]}"#);
    assert_eq!(members, Some(Frame::Members(Members::default())));
}

#[test]
fn long_frame_is_refused_by_its_header() {
    let header = b"\x06\0\0\0\0\0\0\0\x01\0\x01\0\x01";
    assert!(RawFrame::split_from(&mut &header[..]).is_err());
}

proptest! {
    #[test]
    fn decoded_frame_survives_encoding(
        kind in 0..12_u8,
        payload in prop::collection::vec(prop_oneof![Just(0), any::<u8>()], 0..100),
    ) {
        let raw = RawFrame { kind, channel: 1, payload: &payload };
        if let Ok(Some(frame)) = raw.decode() {
            let mut bytes = BytesMut::new();
            frame.encode(1, &mut bytes);
            let again = RawFrame::split_from(&mut &bytes[..]).unwrap().unwrap();
            prop_assert_eq!(again.decode().unwrap(), Some(frame));
        }
    }
}
