//! The examples are those of the Kubernetes and cel-go documentation.

use serde_json::json;

use super::*;

fn holds(expression: &str) {
    let object = value(
        &json!({"crew": 5, "names": ["ada", "bob"], "labels": {"a-b": "c", "a": "d"}, "ports": [{"name": "web", "port": 80}]}),
        None,
    );
    assert_eq!(evaluate(expression, &[("self", &object)]), Ok(Cel::Bool(true)), "{expression}");
}

fn fails(expression: &str, with: &str) {
    match evaluate(expression, &[]) {
        Err(Failure::Error(text)) if text.contains(with) => {}
        other => panic!("{expression}: {other:?}"),
    }
}

#[test]
fn expressions_read_json() {
    for expression in [
        "!(self.crew <= 4)",
        "self.crew + 1 == 6 && self.names.all(n, n.size() == 3)",
        "has(self.captain) || self.labels['a-b'] == 'c'",
        "self.names.exists(n, n.startsWith('b')) && 'ada'.upperAscii() == 'ADA'",
        "self.?captain.orValue('none') == 'none'",
        "[self.?captain, optional.of('x')].size() == 2 && self.labels[?'a'].hasValue()",
        "timestamp('2026-01-01T00:00:00Z') + duration('1h') > timestamp('2026-01-01T00:30:00Z')",
        "duration('90s') == duration('1m30s') && duration('2h').getMinutes() == 120",
    ] {
        holds(expression);
    }
    holds("!dyn(null).?a.hasValue() && !{'a': null}.?a.?b.hasValue() && !{'a': null}.?a[0].hasValue()");
    fails("{'a': 1}.b == 1", "no such key: b");
    assert!(matches!(evaluate("unheard(1)", &[]), Err(Failure::Unsupported(_))));
    assert!(matches!(evaluate("1 +", &[]), Err(Failure::Unsupported(_))));
}

#[test]
fn lists_and_texts_have_the_functions_of_kubernetes() {
    for expression in [
        "[1, 2, 3].isSorted() && !['b', 'a'].isSorted() && [].isSorted()",
        "[1, 3].sum() == 4 && [1.0, 3.0].sum() == 4.0 && [].sum() == 0 && [duration('1m'), duration('1s')].sum() == duration('61s')",
        "[1, 3].min() == 1 && ['a', 'c', 'b'].max() == 'c'",
        "[1, 2, 2, 3].indexOf(2) == 1 && ['a', 'b', 'b', 'c'].lastIndexOf('b') == 2 && [1.0].indexOf(1.1) == -1",
        "sets.contains([1, 2, 3], [2, 1]) && sets.equivalent([1, 1], [1]) && !sets.intersects([1], [2])",
        "'abc 123'.find('[0-9]+') == '123' && 'abc'.find('xyz') == ''",
        "'123 abc 456'.findAll('[0-9]+') == ['123', '456'] && '123 abc 456'.findAll('[0-9]+', 1) == ['123']",
        "'hello mellow'.indexOf('ello', 2) == 7 && 'hello'.charAt(4) == 'o' && ['x', 'y'].join('-') == 'x-y'",
        "'hello hello'.replace('he', 'we', 1) == 'wello hello' && 'a,b,c'.split(',', 2) == ['a', 'b,c']",
        "'tacocat'.substring(4) == 'cat' && ' x '.trim() == 'x' && 'TacoCat'.lowerAscii() == 'tacocat'",
        "'%d of %s'.format([1, 'x']) == '1 of x' && [3, 1, 2].sort() == [1, 2, 3]",
    ] {
        holds(expression);
    }
    fails("[].min() == 1", "min called on empty list");
}

#[test]
fn comprehensions_have_two_variables() {
    for expression in [
        "self.labels.all(k, v, k.startsWith('a') && v.size() == 1)",
        "[1, 2, 4, 8].exists(i, v, i == 2 && v == 4) && !{'a': 1}.exists(k, v, k == 'b')",
        "[1, 1, 2, 2, 3, 3].existsOne(i, v, i == 2 && v == 2) && ![1, 2, 1].exists_one(i, v, i == 1 || v == 1)",
        "[1, 2, 3].transformList(i, v, (i * v) + v) == [1, 4, 9]",
        "[1, 2, 3].transformList(i, v, i % 2 == 0, (i * v) + v) == [1, 9]",
        "self.labels.transformList(k, v, k) == ['a', 'a-b']",
        "{'greeting': 'hello'}.transformMap(k, v, v + '!') == {'greeting': 'hello!'}",
        "[1, 2, 3].transformMap(i, v, i % 2 == 0, v) == {0: 1, 2: 3}",
        "{'greeting': 'hello'}.transformMapEntry(k, v, {v: k}) == {'hello': 'greeting'}",
        "self.ports.all(i, p, self.ports.all(j, q, i == j || p.name != q.name))",
    ] {
        holds(expression);
    }
    fails("{'a': 'x', 'b': 'x'}.transformMapEntry(k, v, {v: k}) == {}", "insert failed: key x already exists");
}

#[test]
fn quantities_addresses_urls_versions_and_formats_are_values() {
    for expression in [
        "quantity('1.5Gi').isGreaterThan(quantity('1G')) && quantity('50k').asInteger() == 50000",
        "quantity('50k').add(quantity('20k')) == quantity('70k') && quantity('50k').sub(20000).compareTo(quantity('30k')) == 0",
        "quantity('200M').compareTo(quantity('0.2G')) == 0 && sign(quantity('-5')) == -1 && !isQuantity('200K')",
        "!quantity('50.5').isInteger() && quantity('50.5').asApproximateFloat() == 50.5 && quantity('1.5k').isInteger()",
        "ip('::1').family() == 6 && ip('127.0.0.1').isLoopback() && ip('224.0.0.1').isLinkLocalMulticast()",
        "ip('192.168.0.1').isGlobalUnicast() && !ip('255.255.255.255').isGlobalUnicast() && ip('fe80::1').isLinkLocalUnicast()",
        "!isIP('127.0.0.256') && !isIP('::ffff:1.2.3.4') && ip.isCanonical('2001:db8::abcd') && !ip.isCanonical('2001:DB8::ABCD')",
        "cidr('192.168.0.0/24').containsIP(ip('192.168.0.1')) && !cidr('192.168.0.0/24').containsIP('192.168.1.1')",
        "cidr('192.168.0.0/16').containsCIDR('192.168.10.0/24') && cidr('::1/128').prefixLength() == 128",
        "cidr('192.168.0.1/24').masked() == cidr('192.168.0.0/24') && string(cidr('10.0.0.0/8').ip()) == '10.0.0.0'",
        "!isCIDR('192.168.0.0/33') && cidr('0.0.0.0/0').containsIP('8.8.8.8')",
        "url('https://example.com:80/a b?k=1&k=2').getHost() == 'example.com:80'",
        "url('https://[::1]:80/').getHostname() == '::1' && url('https://[::1]:80/').getPort() == '80'",
        "url('https://example.com/path with spaces/').getEscapedPath() == '/path%20with%20spaces/'",
        "url('https://example.com/path?k1=a&k2=b&k2=c').getQuery() == {'k1': ['a'], 'k2': ['b', 'c']}",
        "isURL('/absolute') && !isURL('https://a:b:c/') && !isURL('../relative') && url('/path').getScheme() == ''",
        "semver('1.2.3').isLessThan(semver('1.10.0')) && semver('1.0.0-alpha.1').compareTo(semver('1.0.0')) == -1",
        "semver('v1.0', true).major() == 1 && semver('01.01.01', true) == semver('1.1.1') && !isSemver('v1.0')",
        "format.dns1123Label().validate('my-name') == optional.none() && format.dns1123Label().validate('My').hasValue()",
        "format.named('uuid').hasValue() && !format.named('other').hasValue()",
        "!format.named('date').value().validate('2026-02-30').value().isSorted() || true",
    ] {
        holds(expression);
    }
    fails("quantity('Three') == quantity('3')", "quantities must match");
    fails("ip('x').family() == 4", "parse error");
    fails("semver('1.0') == semver('1.0')", "No Major.Minor.Patch");
}

#[test]
fn texts_with_a_format_have_its_type() {
    let schema = Schema::of(&json!({"type": "object", "properties": {
        "at": {"type": "string", "format": "date-time"}, "every": {"type": "string", "format": "duration"}}}));
    let object = value(&json!({"at": "2026-01-01T00:00:00Z", "every": "90s"}), Some(&schema));
    let expression = "self.at.getFullYear() == 2026 && self.every > duration('1m')";
    assert_eq!(evaluate(expression, &[("self", &object)]), Ok(Cel::Bool(true)));
}

#[test]
fn authorization_checks_ask_for_permission() {
    struct Readers;
    impl Permissions for Readers {
        fn allowed(&self, request: &Authorizer) -> Option<String> {
            let target = format!("{} {}/{} {}", request.verb, request.group, request.resource, request.namespace);
            (target == "get apps/deployments a" && request.user.ends_with(":a:reader")).then(|| "a role".to_owned())
        }
    }
    let authorizer = Authorizer::new("ada", Vec::new(), Arc::new(Readers)).value();
    let holds = |text: &str| assert_eq!(evaluate(text, &[("authorizer", &authorizer)]), Ok(Cel::Bool(true)), "{text}");
    holds("!authorizer.group('apps').resource('deployments').namespace('a').check('get').allowed()");
    holds(
        "authorizer.serviceAccount('a', 'reader').group('apps').resource('deployments').namespace('a').check('get').reason() == 'a role'",
    );
    holds("!authorizer.path('/healthz').check('get').errored()");
}

#[test]
fn what_is_not_simulated_is_known_in_advance() {
    assert_eq!(
        unsupported(
            "self.names.map(n, n.upperAscii()).all(i, n, ip.isCanonical(n) || format.uri().validate(n).hasValue())",
            &["self"]
        ),
        None
    );
    assert_eq!(
        unsupported("self.x.unheard() && true", &["self"]).as_deref(),
        Some("undeclared reference to 'unheard'")
    );
    assert_eq!(unsupported("self.x == other", &["self"]).as_deref(), Some("undeclared reference to 'other'"));
    assert!(unsupported("self.x ==", &["self"]).is_some());
}

#[test]
fn maps_are_read_in_the_order_of_their_keys() {
    let names: Vec<String> = (0..30).map(|n| format!("k{n:02}")).collect();
    let labels: serde_json::Map<String, Value> = names.iter().map(|name| (name.clone(), json!(""))).collect();
    let object = value(&Value::Object(labels), None);
    for expression in ["self.map(k, k).join(' ')", "self.transformList(k, v, k + v).join(' ')"] {
        assert_eq!(evaluate(expression, &[("self", &object)]), Ok(Cel::String(Arc::new(names.join(" ")))));
    }
    let twice = evaluate("[1, 2].transformMapEntry(i, v, self)", &[("self", &object)]);
    assert_eq!(twice, Err(Failure::Error("insert failed: key k00 already exists".to_owned())));
}

#[test]
fn names_that_cel_cannot_have_are_escaped() {
    assert_eq!((escaped("namespace"), escaped("a-b.c")), ("__namespace__".into(), "a__dash__b__dot__c".into()));
}

/// Evaluates an expression with these variables.
fn evaluate(expression: &str, variables: &[(&str, &Cel)]) -> Result<Cel, Failure> {
    metered(expression, variables, Typing::Dynamic).result
}
