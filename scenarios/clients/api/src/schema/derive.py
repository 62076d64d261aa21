"""Writes fields.txt, the descriptions for `kubectl explain`, from the source of the crate k8s-openapi.

It contains the types of resources/table.rs and what they consist of.

Usage: python3 derive.py ~/.cargo/registry/src/*/k8s-openapi-0.29.0/src/v1_36 API

API is a folder with the source of k8s.io/api (v0.36.2), from which the values of fields come: an API server adds them to
the descriptions.

A type is a line `.NAME DESCRIPTION`, and each of its fields a line `FIELD TYPE DESCRIPTION`. A type that ends with `!`
belongs to a required field, one that begins with `&` is the name of another type.
"""

import json
import pathlib
import re
import sys

# Types that kubectl prints by name, without fields.
PLAIN = {
    "io.k8s.apimachinery.pkg.api.resource.Quantity": "Quantity",
    "io.k8s.apimachinery.pkg.apis.meta.v1.Time": "string",
    "io.k8s.apimachinery.pkg.apis.meta.v1.MicroTime": "string",
    "io.k8s.apimachinery.pkg.util.intstr.IntOrString": "IntOrString",
}
STRING = r'"(?:[^"\\]|\\.)*"'


def names(source):
    """The schema's name of each Rust type, by path and file."""
    found = {}
    for path in source.rglob("*.rs"):
        text = path.read_text()
        for rust, name in re.findall(r'JsonSchema for (\w+) \{\s*fn schema_name.*?\{\s*"(io\.k8s\.[^"]+)"', text, re.S):
            found.setdefault(rust, []).append((path, name))
    return found


def reference(path, known):
    """The schema's name of `crate::api::core::v1::PodSpec`."""
    *modules, rust = path.replace("crate::", "").split("::")
    candidates = known.get(rust, [])
    for file, name in candidates:
        if "/".join(modules) + "/" in str(file):
            return name
    raise SystemExit(f"unknown type {path}")


def json_value(text, known):
    """The argument of json_schema! as JSON."""
    # A field of another type: ({ let mut schema_obj = …subschema_for::<T>(); …insert("description", "…") … })
    def described(match):
        block = match.group(0)
        target = re.search(r"subschema_for::<(.+?)>\(\)", block).group(1)
        said = re.search(rf'"description"\.into\(\), ({STRING})\.into\(\)', block)
        value = {"$ref": reference(target, known)}
        if said:
            value["description"] = json.loads(unicode(said.group(1)))
        return json.dumps(value)

    text = re.sub(r"\(\{\s*let mut schema_obj.*?schema_obj\s*\}\)", described, text, flags=re.S)
    text = re.sub(
        r"\(?__gen\.subschema_for::<(.+?)>\(\)\)?",
        lambda match: json.dumps({"$ref": reference(match.group(1), known)}),
        text,
    )
    text = re.sub(STRING, lambda match: unicode(match.group(0)), text)
    text = re.sub(r",(\s*[}\]])", r"\1", text)
    return json.loads(text)


def unicode(text):
    return re.sub(r"\\u\{([0-9a-f]+)\}", lambda match: "\\u" + match.group(1).zfill(4), text).replace("\\'", "'").replace("\\0", "")


def type_of(schema):
    if "$ref" in schema:
        return PLAIN.get(schema["$ref"], "&" + schema["$ref"].removeprefix("io.k8s."))
    kind = schema.get("type")
    if kind == "array":
        return "[]" + type_of(schema["items"])
    if kind == "object" and isinstance(schema.get("additionalProperties"), dict):
        return "map[string]" + type_of(schema["additionalProperties"])
    return {"object": "Object", None: "Object"}.get(kind, kind)


def line(text):
    return text.replace("\\", "\\\\").replace("\n", "\\n").strip()


def enumerations(api):
    """What the API server adds to the descriptions of fields, by `core.v1.Container.imagePullPolicy`."""
    files = {".".join(path.parent.parts[-2:]): path.read_text() for path in api.glob("*/v*/types.go")}
    values = {}
    for package, text in files.items():
        for name in re.findall(r"// \+enum\n(?://.*\n)*type (\w+) string", text):
            lines = []
            for comment, constant, value in re.findall(
                rf'((?:^\t//.*\n)*)^\t(\w+)\s+{name}\s*=\s*("[^"]*")', text, re.M
            ):
                said = " ".join(line.strip("\t/ ") for line in comment.splitlines() if "// +" not in line)
                lines.append(f" - `{value}` {said.removeprefix(constant).strip()}".rstrip())
            values[f"{package}.{name}"] = "\n".join(["\n\nPossible enum values:"] + sorted(lines))
    for package, text in files.items():
        for struct, body in re.findall(r"^type (\w+) struct \{\n(.*?)^\}", text, re.S | re.M):
            for of, name, field in re.findall(r'^\t\w+\s+\*?(?:(\w+)\.)?(\w+)\s+`.*?json:"(\w+)', body, re.M):
                known = values.get(f"{'core.v1' if of else package}.{name}")
                if known:
                    yield f"{package}.{struct}.{field}", known


def served():
    """The kinds that kubectl knows, as `apps.v1.Deployment`."""
    folder = pathlib.Path(__file__).parent.parent / "resources"
    text = (folder / "mod.rs").read_text() + (folder / "table.rs").read_text()
    text = re.sub(r"\bRBAC\b", '"rbac.authorization.k8s.io"', text)
    for kind in re.findall(r'\bcore\(\s*"[^"]*",\s*"(\w+)"', text):
        yield f"core.v1.{kind}"
    for group, version, kind in re.findall(r'\bgrouped\(\s*"([^"]*)",\s*"([^"]*)",\s*"[^"]*",\s*"(\w+)"', text):
        yield f"{group.split('.')[0]}.{version}.{kind}"


def main():
    source = pathlib.Path(sys.argv[1])
    added = dict(enumerations(pathlib.Path(sys.argv[2])))
    known = names(source)
    types = {}
    for files in sorted({file for entries in known.values() for file, _ in entries}):
        text = files.read_text()
        for name, body in re.findall(
            r'"(io\.k8s\.[^"]+)"\.into\(\)\s*\}\s*fn json_schema.*?json_schema!\((\{.*?\n        \})\)\n    \}', text, re.S
        ):
            schema = json_value(body, known)
            if name in PLAIN or "properties" not in schema or name.endswith("List"):
                continue
            name = name.removeprefix("io.k8s.")
            out = types[name] = [f".{name} {line(schema.get('description', ''))}"]
            # k8s-openapi demands metadata, the API server does not.
            required = set(schema.get("required", [])) - {"metadata"}
            for field, value in sorted(schema["properties"].items()):
                mark = "!" if field in required else ""
                said = value.get("description", "") + added.get(f"{name.removeprefix('api.')}.{field}", "")
                out.append(f"{field} {type_of(value)}{mark} {line(said)}".rstrip())
    needed = [name for name in types if any(name.endswith("." + kind) for kind in served())]
    for name in needed:
        found = re.findall(r"^\S+ \S*&([\w.-]+)", "\n".join(types[name]), re.M)
        needed += [other for other in dict.fromkeys(found) if other in types and other not in needed]
    out = [text for name in sorted(needed) for text in types[name]]
    pathlib.Path(__file__).with_name("fields.txt").write_text("\n".join(out) + "\n")


main()
