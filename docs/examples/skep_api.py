# Sends requests for labels.py and patch.py. It needs SKEP_URL and SKEP_KEY, and SSL_CERT_FILE for a self-signed server.
import http.client
import json
import os
import ssl
import sys
import time
import urllib.error
import urllib.request
import uuid


def send(body):
    request = urllib.request.Request(os.environ["SKEP_URL"], body, {"content-type": "application/json"})
    # A redirect must not get the key.
    request.add_unredirected_header("authorization", "Bearer " + os.environ["SKEP_KEY"])
    try:
        return json.load(urllib.request.urlopen(request, timeout=180))
    except urllib.error.HTTPError as response:
        return json.load(response)


def query(document, **variables):
    """Returns the data. It repeats the request for up to two hours while that can help, and otherwise exits."""
    deadline = time.monotonic() + 7200
    while True:
        try:
            result = send(json.dumps({"query": document, "variables": variables}).encode())
            if "errors" not in result:
                return result["data"]
            error = {**result["errors"][0], **result["errors"][0]["extensions"]}
        except (OSError, ValueError, http.client.HTTPException) as cause:
            is_untrusted = isinstance(getattr(cause, "reason", None), ssl.SSLCertVerificationError)
            error = {"code": "UNREACHABLE", "message": cause, "retryable": not is_untrusted}
        print(f"{error['code']}: {error['message']}", file=sys.stderr)
        if not error.get("retryable") or time.monotonic() > deadline:
            steps = [": ".join(filter(None, [step["text"], step["command"]])) for step in error.get("nextSteps", [])]
            sys.exit("\n".join(dict.fromkeys([*steps, *(error.get("hint") or "").splitlines()])) or 1)
        time.sleep(error.get("retryAfter", 5))


def mutate(name, fields, **values):
    """Returns the operation once it has succeeded. The key makes every repetition safe."""
    document = "mutation ($input: %sInput!) { %s(input: $input) { %s } }" % (name[0].upper() + name[1:], name, fields)
    return query(document, input={"requireSuccess": True, "idempotencyKey": str(uuid.uuid4()), **values})[name]
