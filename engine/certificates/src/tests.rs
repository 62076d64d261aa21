//! Keys, requests and certificates, read and written.

use super::*;

/// Numbers of a simple generator: the same in each run.
fn numbers(seed: u64) -> impl FnMut() -> u64 {
    let mut state = seed;
    move || {
        state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (state ^ (state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb) ^ (mixed >> 31)
    }
}

fn request(subject: &str) -> (PrivateKey, Request) {
    let key = PrivateKey::generate(1024, numbers(1)).expect("a key");
    let public = key.public();
    let mut extensions = Extensions::default();
    let keys = Issuer { subject_key: &public, issuer_key: None };
    extensions.set("subjectAltName", "DNS:jane.example, IP:10.0.0.1", keys).expect("names");
    let request = Request::new(&Subject::parse(subject).expect("a name"), &extensions, &key, Hash::Sha256);
    (key, request)
}

#[test]
fn the_same_numbers_give_the_same_key() {
    let key = PrivateKey::generate(1024, numbers(1)).expect("a key");
    assert_eq!(key, PrivateKey::generate(1024, numbers(1)).expect("a key"));
    let start = hex_of(&key.public().identifier());
    assert_eq!(start, "30:30:67:10", "another version of a library draws other numbers: keys of all runs change");
    for traditional in [true, false] {
        assert_eq!(PrivateKey::from_pem(&key.to_pem(traditional)), Some(key.clone()));
    }
}

fn hex_of(bytes: &[u8]) -> String {
    extension::hex(&bytes[..4])
}

#[test]
fn a_subject_is_read_and_shown_as_openssl_does() {
    for (text, shown) in [
        ("/CN=jane/O=dev/O=ops", "CN = jane, O = dev, O = ops"),
        ("/CN=jean.doe/O=devs/", "CN = jean.doe, O = devs"),
        ("/C=DE/O=Ex, Inc/emailAddress=a@b.c/XY=1", "C = DE, O = \"Ex, Inc\", emailAddress = a@b.c"),
        ("/CN=a\\/b=c", "CN = a/b=c"),
    ] {
        assert_eq!(Subject::parse(text).expect("a name").to_string(), shown);
    }
    assert!(Subject::parse("CN=jane").expect_err("no slash").ends_with("not in that format: 'CN=jane'"));
    assert!(Subject::parse("/jane").expect_err("no value").starts_with("Missing '=' after RDN type string 'jane'"));
}

#[test]
fn the_cluster_signs_a_request() {
    let authority = Authority::of_cluster(1_760_000_000);
    let (_, request) = request("/CN=jane/O=dev");
    let order = Order { usages: vec!["client auth"], seconds: Some(86_400), now: 1_770_000_000, serial: [7; 16] };
    let certificate = authority.sign(&request, &order).expect("a valid request");
    assert_eq!(certificate, Certificate::from_pem(&certificate.to_pem()).expect("a certificate"));
    assert!(certificate.is_signed_by(&authority.certificate) && !certificate.is_signed_by(&certificate));
    assert_eq!(certificate.subject().values("O"), ["dev"]);
    assert_eq!(certificate.validity(), (1_769_999_700, 1_770_086_100));
    assert_eq!(verify_end(&certificate, 1_770_086_100), Ok(()));
    let expired = verify_end(&certificate, 1_770_086_101).expect_err("it has expired").to_string();
    assert!(expired.ends_with("current time 2026-02-03T02:35:01Z is after 2026-02-03T02:35:00Z"), "{expired}");
    let shown = certificate.extensions().shown(Some(&["extendedKeyUsage", "subjectAltName"]));
    let texts: Vec<&str> = shown.iter().map(|(_, text)| text.as_str()).collect();
    assert_eq!(texts, ["TLS Web Client Authentication", "DNS:jane.example, IP Address:10.0.0.1"]);
}

#[test]
fn a_changed_request_is_refused() {
    let (_, mut request) = request("/CN=jane");
    assert!(request.verifies());
    request.0.info.subject = Subject::parse("/CN=root").expect("a name").0;
    assert!(!request.verifies());
    assert_eq!(Authority::of_cluster(0).sign(&request, &Order::default()), None);
    assert_eq!(Request::from_pem("-----BEGIN CERTIFICATE REQUEST-----\n!\n-----END CERTIFICATE REQUEST-----"), None);
}

#[test]
fn a_stored_key_of_the_smallest_size_still_signs() {
    let stored = include_str!("stored.pem");
    let key = PrivateKey::from_pem(stored).expect("a key");
    let certificate = Certificate::from_pem(stored).expect("a certificate");
    assert!(certificate.is_signed_by(&certificate));
    assert_eq!(key.to_pem(false) + &certificate.to_pem(), stored);

    let subject = certificate.subject();
    let (from, until) = certificate.validity();
    let extensions = certificate.extensions();
    let terms = Terms { serial: certificate.serial(), from, until, extensions, hash: Hash::Sha256 };
    assert_eq!(Certificate::issue(&subject, &key.public(), &subject, &key, terms), certificate);
}

#[test]
fn keys_have_at_least_512_bits() {
    assert_eq!(PrivateKey::generate(511, numbers(1)), None);
    let (modulus, _) = PrivateKey::generate(512, numbers(1)).expect("a key").public().numbers().expect("an RSA key");
    assert_eq!(modulus.len(), 64);
}
