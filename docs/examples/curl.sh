# Lists the nodes, labels one, previews its drain, and follows changes: SKEP_URL=… SKEP_KEY=… bash curl.sh <node>
# For a self-signed server, also set CURL_CA_BUNDLE to its certificate, or SKEP_SERVER_PIN to its fingerprint.
set -euo pipefail
node=$1

# The key is not an argument, because every user of this machine can read those.
skep() {
  curl -sSN "$SKEP_URL" ${SKEP_SERVER_PIN:+--insecure --pinnedpubkey "$SKEP_SERVER_PIN"} \
    -H @<(printf 'authorization: Bearer %s\n' "$SKEP_KEY") \
    -H 'content-type: application/json' -H "accept: ${2:-application/json}" -d "$1" && echo
}

# The current position, so that the subscription below shows everything after it.
cursor=$(skep '{ "query": "{ eventCursor }" }' | sed 's/.*"eventCursor":"\([^"]*\)".*/\1/')
skep '{ "query": "{ nodes(first: 100) { edges { node { hostname role health { state } } } } }" }'

# Safe to send again: the same idempotency key does the change once.
skep '{ "query": "mutation ($input: UpdateNodeLabelsInput!) { updateNodeLabels(input: $input) { id state failure { code message hint } } }",
  "variables": { "input": { "nodes": ["'"$node"'"], "set": [{ "key": "seen", "value": "by-curl" }],
    "reason": "an example", "idempotencyKey": "curl-'"$(date +%s)"'" } } }'

# A refused change is not an error: the operation has the state REFUSED and says why. A dry run changes nothing.
skep '{ "query": "mutation ($input: DrainNodesInput!) { drainNodes(input: $input) { state warnings { code message } failure { code message hint } } }",
  "variables": { "input": { "nodes": ["'"$node"'"], "dryRun": true } } }'

# Until Ctrl-C. After a disconnect, it subscribes again with the last cursor.
while true; do
  while IFS= read -r line; do
    [[ $line == 'data: {'* || $line == '{'* ]] || continue
    echo "${line#data: }"
    # After CURSOR_TOO_OLD, query your data again and subscribe after the new cursor.
    [[ $line != *'"errors":['* || $line == *'"retryable":true'* ]] || exit 1
    [[ ! $line =~ \"cursor\":\"([^\"]+) ]] || cursor=${BASH_REMATCH[1]}
  done < <(skep '{ "query": "subscription ($after: String) { nodeChanged(after: $after) { cursor kind node { hostname } changes { path old new } } }",
    "variables": { "after": "'"$cursor"'" } }' text/event-stream)
  sleep 2
done
