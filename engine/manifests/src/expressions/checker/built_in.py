"""Prints built_in.txt, the fields of the built-in kinds, from the OpenAPI documents that wavetank serves.

Usage: python3 built_in.py scenarios/clients/api/data/openapi-v3.json.gz > built_in.txt
"""

import gzip
import json
import sys

documents = json.load(gzip.open(sys.argv[1]))["documents"]
schemas = {name: schema for document in documents.values() for name, schema in (document or {}).items()}
lines = {}


def short_name(name):
    """`apps/v1/Deployment` for a kind, `apps.v1.DeploymentSpec` for other types; the core group has no prefix."""
    kinds = schemas[name].get("x-kubernetes-group-version-kind", [])
    if len(kinds) == 1:
        return "{group}/{version}/{kind}".format(**kinds[0]).lstrip("/")
    return ".".join(name.split(".")[-3:]).removeprefix("core.v1.")


def named_type(name):
    fields = schemas[name].get("properties")
    if not fields:
        return type_of(schemas[name])
    short = short_name(name)
    if short not in lines:
        # A type may contain itself.
        lines[short] = ""
        lines[short] = " ".join(f"{field}:{type_of(of)}".removesuffix(":string") for field, of in fields.items())
    return short


def type_of(schema):
    schema = schema.get("allOf", [schema])[0]
    if "$ref" in schema:
        return named_type(schema["$ref"].split("/")[-1])
    if "items" in schema:
        return "[]" + type_of(schema["items"])
    if "additionalProperties" in schema:
        return "{}" + type_of(schema["additionalProperties"])
    if schema.get("format") in ("byte", "date-time", "int-or-string"):
        return schema["format"]
    return schema.get("type", "untyped")


for name in schemas:
    if "/" in short_name(name) and not name.endswith("List"):
        named_type(name)
for name, fields in sorted(lines.items()):
    print(name, fields)
