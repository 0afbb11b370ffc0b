# Lists the nodes, labels one, previews its drain, and follows changes: SKEP_URL=... SKEP_KEY=... python3 skep.py <node>
# For a self-signed server, also set SSL_CERT_FILE to its certificate.
import http.client
import json
import os
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid

URL = os.environ["SKEP_URL"]
HEADERS = {
    "authorization": "Bearer " + os.environ["SKEP_KEY"],
    "content-type": "application/json",
}


class SkepError(Exception):
    def __init__(self, error):
        super().__init__(error["message"])
        self.code = error.get("extensions", {}).get("code", "INTERNAL")
        self.retryable = error.get("extensions", {}).get("retryable", False)


def encode_body(query, variables):
    return json.dumps({"query": query, "variables": variables}).encode()


def unwrap_result(response):
    if response.get("errors"):
        raise SkepError(response["errors"][0])
    return response["data"]


def send_request(query, **variables):
    request = urllib.request.Request(URL, encode_body(query, variables), {"accept": "application/json"})
    # A redirect must not get the key: urllib forwards all other headers.
    for name, value in HEADERS.items():
        request.add_unredirected_header(name, value)
    try:
        with urllib.request.urlopen(request, timeout=180) as response:
            return unwrap_result(json.load(response))
    except urllib.error.HTTPError as refused:
        # 401 and 429 have a JSON body too.
        return unwrap_result(json.load(refused))


def wait(operation):
    """A mutation returns after waitSeconds at the latest. This waits until its operation has ended."""
    while operation["state"] in ("QUEUED", "RUNNING", "CANCELLING", "UNKNOWN"):
        time.sleep(1)
        operation = send_request("query ($id: ID!) { operation(id: $id) { %s } }" % FIELDS, id=operation["id"])["operation"]
    return operation


def watch_node_changes(after):
    """The events after a cursor. After a disconnect it continues with the last cursor."""
    query = "subscription ($after: String) { nodeChanged(after: $after) { cursor kind node { hostname } changes { path old new } } }"
    address = urllib.parse.urlsplit(URL)
    connect = http.client.HTTPSConnection if address.scheme == "https" else http.client.HTTPConnection
    while True:
        # The server sends something every 12 seconds. Silence means a broken connection.
        connection = connect(address.netloc, timeout=60)
        try:
            headers = {**HEADERS, "accept": "text/event-stream"}
            connection.request("POST", address.path, encode_body(query, {"after": after}), headers)
            for line in connection.getresponse():
                if line.startswith(b"data: {"):
                    # CURSOR_TOO_OLD arrives here too: query your data again, and subscribe after its cursor.
                    event = unwrap_result(json.loads(line[6:]))["nodeChanged"]
                    after = event["cursor"]
                    yield event
        except SkepError as error:
            if not error.retryable:
                raise
        except (OSError, http.client.HTTPException):
            pass
        finally:
            connection.close()
        time.sleep(1)


FIELDS = "id state warnings { code message } failure { code message hint }"
node = sys.argv[1]

cursor = send_request("{ eventCursor }")["eventCursor"]
for edge in send_request("{ nodes(first: 100) { edges { node { hostname role health { state } } } } }")["nodes"]["edges"]:
    print(edge["node"])

labels = {
    "nodes": [node],
    "set": [{"key": "seen", "value": "by-python"}],
    "reason": "an example",
    # Safe to send again: the same key does the change once.
    "idempotencyKey": str(uuid.uuid4()),
    "waitSeconds": 0,
}
document = "mutation ($input: UpdateNodeLabelsInput!) { updateNodeLabels(input: $input) { %s } }" % FIELDS
print(wait(send_request(document, input=labels)["updateNodeLabels"]))

# A refused change is not an error: the operation has the state REFUSED and says why. A dry run changes nothing.
document = "mutation ($input: DrainNodesInput!) { drainNodes(input: $input) { %s } }" % FIELDS
print(send_request(document, input={"nodes": [node], "dryRun": True})["drainNodes"])

for event in watch_node_changes(cursor):
    print(json.dumps(event), flush=True)
