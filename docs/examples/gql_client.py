# Lists the nodes page by page, labels one, and follows changes: SKEP_URL=... SKEP_KEY=... python3 gql_client.py <node>
# It needs gql 4, aiohttp and websockets. For a self-signed server, also set SSL_CERT_FILE to its certificate.
import asyncio
import json
import os
import sys

from gql import Client, GraphQLRequest
from gql.transport.aiohttp import AIOHTTPTransport
from gql.transport.websockets import WebsocketsTransport

URL = os.environ["SKEP_URL"]
AUTHORIZATION = {"authorization": "Bearer " + os.environ["SKEP_KEY"]}
PAGE_SIZE = 100

NODES = """query ($first: Int, $after: String) {
  nodes(first: $first, after: $after) {
    eventCursor pageInfo { hasNextPage endCursor } edges { node { hostname role health { state } } }
  }
}"""
LABEL = """mutation ($node: NodeRef!) {
  updateNodeLabels(input: { nodes: [$node], set: [{ key: "seen", value: "by-gql" }], requireSuccess: true }) {
    state summary
  }
}"""
CHANGES = """subscription ($after: String) {
  nodeChanged(after: $after) { cursor kind node { hostname } changes { path old new } }
}"""


async def print_nodes(session):
    """Returns the event cursor of the first page, so that no change during the listing is missed."""
    event_cursor = after = None
    while True:
        request = GraphQLRequest(NODES, variable_values={"first": PAGE_SIZE, "after": after})
        page = (await session.execute(request))["nodes"]
        event_cursor = event_cursor or page["eventCursor"]
        for edge in page["edges"]:
            print(json.dumps(edge["node"]))
        if not page["pageInfo"]["hasNextPage"]:
            return event_cursor
        after = page["pageInfo"]["endCursor"]


async def main(node):
    http = AIOHTTPTransport(URL, headers=AUTHORIZATION)
    # A mutation waits up to 45 seconds for its operation, but gql gives up after 10 by default.
    client = Client(transport=http, fetch_schema_from_transport=True, execute_timeout=60)
    async with client as session:
        cursor = await print_nodes(session)
        print(json.dumps(await session.execute(GraphQLRequest(LABEL, variable_values={"node": node}))))

    socket = WebsocketsTransport(URL.replace("http", "ws", 1), init_payload=AUTHORIZATION)
    # A disconnect ends this loop with an error. To continue, subscribe after the cursor of the last event.
    async with Client(transport=socket, schema=client.schema) as session:
        async for result in session.subscribe(GraphQLRequest(CHANGES, variable_values={"after": cursor})):
            print(json.dumps(result["nodeChanged"]), flush=True)


asyncio.run(main(sys.argv[1]))
