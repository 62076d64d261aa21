"""Writes protobuf.json.gz: the fields of the API's messages, from the generated.proto files of Kubernetes.

    cd CHECKOUT/staging/src/k8s.io
    python3 protobuf.py api apimachinery/pkg apiextensions-apiserver/pkg kube-aggregator/pkg

A message is a map from field number to [name in JSON, type, how, place]: `how` is "" (one), "omitempty" (one, and JSON
leaves out its zero value), "repeated", "map", or "inline" for a message whose fields stand in the JSON object around
it. The proto files tell neither names in JSON nor "omitempty" and "inline"; the Go structures beside them do. `place`
is the position in the message, which is that in the Go structure.
"""

import gzip, json, pathlib, re, sys

here = pathlib.Path(__file__).parent

messages = {}
for root in sys.argv[1:]:
    for path in sorted(pathlib.Path(root).rglob("generated.proto")):
        text = path.read_text()
        package = re.search(r"^package (\S+);", text, re.M).group(1)
        go = "".join(file.read_text() for file in sorted(path.parent.glob("*.go")) if not file.name.endswith("_test.go"))
        structures = dict(re.findall(r"^type (\w+) struct \{\n(.*?)^\}", go, re.M | re.S))
        for name, body in re.findall(r"^message (\w+) \{\n(.*?)^\}", text, re.M | re.S):
            full, fields, tags = f"{package}.{name}", {}, {}
            for declared, tag in re.findall(r"^\t([\w*][^`\n]*)`(.*)`", structures.get(name, ""), re.M):
                number, in_json = re.search(r'protobuf:"\w+,(\d+)', tag), re.search(r'json:"([^"]*)"', tag)
                if number and in_json:
                    tags[number.group(1)] = (declared.split(), in_json.group(1).split(","))
            for how, kind, field, number in re.findall(r"^  (optional|repeated|map<string, ?[.\w]+>) ?([.\w]*) (\w+) = (\d+)", body, re.M):
                if how.startswith("map"):
                    how, kind = "map", how[:-1].split(",")[1].strip()
                how = "" if how == "optional" else how
                scalar = kind in ("string", "bytes", "bool", "int32", "int64", "uint32", "uint64", "double", "float")
                if not scalar:
                    kind = kind[1:] if kind.startswith(".") else f"{package}.{kind}"
                if number in tags:
                    declared, (in_json, *options) = tags[number]
                    field = in_json if in_json not in ("", "-") else field
                    if not in_json and len(declared) == 1:
                        how = "inline"
                    elif not how and not declared[-1].startswith("*") and ("omitempty" if scalar else "omitzero") in options:
                        how = "omitempty"
                fields[number] = [field, kind, how, len(fields)]
            messages[full] = fields

messages = {name: fields for name, fields in messages.items() if not re.search(r"\.v\d+(alpha|beta)\d+\.|testapigroup", name)}

text = json.dumps(messages, separators=(",", ":"), sort_keys=True).encode()
(here / "protobuf.json.gz").write_bytes(gzip.compress(text, 9, mtime=0))
print(len(messages), "messages,", len(text), "bytes")
