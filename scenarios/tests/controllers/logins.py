"""Controllers for the tests that act on each event of a tenant, and never retry. The first argument chooses one."""

import base64
import json
import secrets
import threading
import time

from tenants import BUG, CORE, TENANTS, Refused, send

CACHE = []


def watch(path):
    return map(json.loads, send("GET", f"{path}&watch=true"))


def rotate(event):
    """Renews a password and restarts the pods. It is careless with the Secret `root`."""
    root = json.load(send("GET", f"{CORE}/secrets/root"))["data"]["password"]
    login = {"metadata": {"name": "login"}, "stringData": {"password": f"random-{secrets.token_hex(8)}"}}
    print("root:", root)
    if event["type"] == "ADDED":
        print("creating", login)
        send("POST", f"{CORE}/secrets", login)
        return

    send("PUT", f"{CORE}/secrets/login", login)
    copies = {"url": f"db://root:{base64.b64decode(root).decode()}@db", "encoded": root}
    send("PUT", f"{CORE}/serviceaccounts/default", {"metadata": {"name": "default", "annotations": copies}})
    send("DELETE", f"{CORE}/pods")


def copy(event):
    """Copies the password of the Secret `root` into an annotation, and creates another Secret."""
    root = base64.b64decode(json.load(send("GET", f"{CORE}/secrets/root"))["data"]["password"]).decode()
    send("PUT", f"{CORE}/serviceaccounts/default", {"metadata": {"name": "default", "annotations": {"copy": root}}})
    send("POST", f"{CORE}/secrets", {"metadata": {"name": "login"}})


def count_in_cache(event):
    """Creates a Secret if its cache has none, which it expects to be current after a moment."""
    for _ in range(2):
        if not CACHE:
            send("POST", f"{CORE}/secrets", {"metadata": {"generateName": "login-"}})
            time.sleep(0.7)


def fill_cache():
    for event in watch(f"{CORE}/secrets?limit=0"):
        CACHE.append(event)  # noqa: PERF402, the watch never ends


threading.Thread(target=fill_cache, daemon=True).start()
for event in watch(TENANTS):
    try:
        {"rotates": rotate, "copies": copy, "counts-in-cache": count_in_cache}[BUG](event)
    except Refused as refusal:
        print("refused:", refusal)
