"""A controller for the tests. Each ConfigMap with the label `tenant` gets a Secret and a ServiceAccount.

The first argument plants a bug. It needs only Python's standard library.
"""

import base64
import http.client
import json
import os
import pathlib
import re
import ssl
import sys
import time

BUG = sys.argv[1]
CORE = "/api/v1/namespaces/default"
TENANTS = f"{CORE}/configmaps?labelSelector=tenant"
CONFIG = pathlib.Path(os.environ["KUBECONFIG"]).read_text()


class Refused(Exception):
    pass


def read_config(key):
    return re.search(rf"{key}: *\"?([^\s\"]+)", CONFIG).group(1)


TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
TLS.load_verify_locations(cadata=base64.b64decode(read_config("certificate-authority-data")).decode())


def send(method, path, body=None):
    connection = http.client.HTTPSConnection(read_config("server").removeprefix("https://"), context=TLS)
    headers = {"Authorization": f"Bearer {read_config('token')}", "Content-Type": "application/json"}
    connection.request(method, path, body and json.dumps(body), headers)
    response = connection.getresponse()
    if response.status >= 400:
        raise Refused(response.status)
    return response


def list_parts(resource):
    items = json.load(send("GET", f"{CORE}/{resource}?labelSelector=part"))["items"]
    return {item["metadata"]["name"] for item in items}


def reconcile(tenants, has_event):
    had_secret = list_parts("secrets")
    if BUG == "never-recovers" and had_secret != list_parts("serviceaccounts"):
        sys.exit(7)
    for resource in ["secrets", "serviceaccounts"]:
        existing = list_parts(resource)
        for name in tenants.keys() - (had_secret if BUG == "checks-first-part" else existing):
            send("POST", f"{CORE}/{resource}", {"metadata": {"name": name, "labels": {"part": "yes"}}})
        for name in existing - tenants.keys():
            if BUG == "needs-events" and not has_event:
                continue
            if BUG == "trusts-cache" or name not in list_tenants("")[0]:
                send("DELETE", f"{CORE}/{resource}/{name}")

    for name, tenant in tenants.items():
        if "data" not in tenant:
            try:
                send("PUT", f"{CORE}/configmaps/{name}", {**tenant, "data": {"ready": "yes"}})
            except Refused as refusal:
                if BUG == "exits" or refusal.args != (409,):
                    raise


def list_tenants(query):
    listed = json.load(send("GET", TENANTS + query))
    return {item["metadata"]["name"]: item for item in listed["items"]}, listed["metadata"]["resourceVersion"]


def follow_tenants(query):
    tenants, version = list_tenants(query)
    reconcile(tenants, has_event=False)
    for line in send("GET", f"{TENANTS}&watch=true&resourceVersion={version}"):
        event = json.loads(line)
        if event["type"] == "ERROR":
            return
        name = event["object"]["metadata"]["name"]
        if event["type"] == "DELETED":
            del tenants[name]
        else:
            tenants[name] = event["object"]
        reconcile(tenants, has_event=True)


def main():
    print("started", os.getpid())
    first_query = "&resourceVersion=0"
    while True:
        if BUG == "never-rests":
            send("POST", f"{CORE}/secrets", {"metadata": {"generateName": "more-"}})
            continue
        try:
            follow_tenants(first_query)
        except Refused as refusal:
            print("refused:", refusal)
            if BUG == "exits":
                sys.exit(7)
        first_query = ""
        time.sleep(0.05)


if __name__ == "__main__":
    main()
