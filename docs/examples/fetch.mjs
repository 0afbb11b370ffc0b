// Lists the nodes, labels one, previews its drain, and follows changes: SKEP_URL=… SKEP_KEY=… node fetch.mjs <node>
// For a self-signed server, also set NODE_EXTRA_CA_CERTS to its certificate.
const { SKEP_URL, SKEP_KEY } = process.env;
const [node] = process.argv.slice(2);

const send = (query, variables, accept) =>
  fetch(SKEP_URL, {
    method: 'POST',
    headers: { authorization: `Bearer ${SKEP_KEY}`, 'content-type': 'application/json', accept },
    body: JSON.stringify({ query, variables }),
  });

/** Returns the data, or throws an error that has the API's `code`. */
const unwrapResult = ({ data, errors }) => {
  if (!errors) return data;
  const [{ message, extensions }] = errors;
  throw Object.assign(new Error(message), extensions);
};
const request = async (query, variables) =>
  unwrapResult(await (await send(query, variables, 'application/json')).json());

const { eventCursor } = await request('{ eventCursor }');
const { nodes } = await request(
  '{ nodes(first: 100) { edges { node { hostname role health { state } } } } }',
);
console.log(nodes.edges.map((edge) => edge.node));

const fields = 'id state warnings { code message } failure { code message hint }';
const { updateNodeLabels } = await request(
  `mutation ($input: UpdateNodeLabelsInput!) { updateNodeLabels(input: $input) { ${fields} } }`,
  {
    input: {
      nodes: [node],
      set: [{ key: 'seen', value: 'by-fetch' }],
      reason: 'an example',
      // The request is safe to retry, because the server applies a change only once per idempotency key.
      idempotencyKey: crypto.randomUUID(),
    },
  },
);
console.log(updateNodeLabels);

// A refused change is not an error: the operation has the state REFUSED and includes the reason. A dry run
// changes nothing.
const { drainNodes } = await request(
  `mutation ($input: DrainNodesInput!) { drainNodes(input: $input) { ${fields} } }`,
  { input: { nodes: [node], dryRun: true } },
);
console.log(drainNodes);

/** Yields the events after a cursor, until the connection ends. */
async function* watchNodeChanges(after) {
  const query = `subscription ($after: String) {
    nodeChanged(after: $after) { cursor kind node { hostname } changes { path old new } }
  }`;
  const { body } = await send(query, { after }, 'text/event-stream');
  let text = '';
  for await (const chunk of body.pipeThrough(new TextDecoderStream())) {
    text += chunk;
    const messages = text.split('\n\n');
    text = messages.pop();
    for (const message of messages) {
      const [, data] = /^data: (\{.*)$/m.exec(message) ?? [];
      // CURSOR_TOO_OLD also arrives as a result. In that case, query your data again and subscribe after the
      // new cursor.
      if (data) yield unwrapResult(JSON.parse(data)).nodeChanged;
    }
  }
}

// After a disconnect, it subscribes again with the last cursor.
let cursor = eventCursor;
for (;;) {
  try {
    for await (const event of watchNodeChanges(cursor)) {
      console.log(JSON.stringify(event));
      cursor = event.cursor;
    }
  } catch (error) {
    if (error.retryable === false) throw error;
  }
  await new Promise((resolve) => setTimeout(resolve, 2_000));
}
