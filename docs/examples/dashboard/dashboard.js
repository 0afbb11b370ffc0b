// Lists the nodes and their history, and keeps both up to date. client.js is the package @skep/client.
import { reviewChange } from './changes.js';
import { createSkepClient } from './client.js';
import { serverUrl } from './config.js';
import { button, byId, describeError, element } from './dom.js';
import { getToken, signIn, signOut } from './sign-in.js';

// Use `health`, not `status`: when the only manager is lost, Docker's last status stays READY.
const nodeFields =
  'id hostname cluster { name } health { state summary } role availability labels { key value }';
const listNodes = `query ($after: String) {
  nodes(first: 100, after: $after) {
    edges { node { ${nodeFields} } }
    pageInfo { hasNextPage endCursor }
    eventCursor
  }
}`;
const followNodes = `subscription ($after: String) {
  nodeChanged(after: $after) { cursor node { id } currentNode { ${nodeFields} } }
}`;
const listHistory = '{ nodeHistory(first: 20) { edges { node { at actor { kind name } summary reason } } } }';

function renderActions(skep, { id, hostname }) {
  const review = (verb, name, input) =>
    reviewChange(skep, `${verb} ${hostname}`, { name, input: { nodes: [id], ...input } });
  const label = () => {
    byId('label-title').textContent = `Label ${hostname}`;
    byId('label-form').reset();
    byId('label-form').onsubmit = () => {
      const set = [{ key: byId('label-key').value.trim(), value: byId('label-value').value }];
      byId('label').close();
      review('Label', 'updateNodeLabels', { set });
    };
    byId('label').showModal();
  };
  return [
    button('Label', label),
    button('Drain', () => review('Drain', 'drainNodes')),
    button('Activate', () => review('Activate', 'setNodeAvailability', { availability: 'ACTIVE' })),
    Object.assign(
      button('Promote', () => review('Promote', 'promoteNodes')),
      { name: 'promote' },
    ),
  ];
}

/** Changes only the text of an existing row, so that its buttons keep the keyboard focus. */
function renderNode(skep, node) {
  const { id, hostname, cluster, health, role, availability, labels } = node;
  const healthText = health.state === 'HEALTHY' ? health.state : `${health.state}\n${health.summary}`;
  const labelText = labels.map(({ key, value }) => `${key}=${value}`).join(', ');
  const texts = [hostname, cluster.name, healthText, role, availability, labelText];
  if (!byId(id)) {
    const actions = element('td', {}, ...renderActions(skep, node));
    byId('nodes').append(element('tr', { id }, ...texts.map(() => element('td')), actions));
  }
  byId(id).dataset.health = health.state;
  byId(id).querySelector('[name=promote]').hidden = role !== 'WORKER';
  for (const [index, text] of texts.entries()) byId(id).cells[index].textContent = text;
}

/** Returns the event cursor of the first page, so that a change between two pages is not missed. */
async function loadNodes(skep, after = null) {
  const { nodes } = await skep.request(listNodes, { after });
  if (after === null) byId('nodes').replaceChildren();
  for (const { node } of nodes.edges) renderNode(skep, node);
  if (nodes.pageInfo.hasNextPage) await loadNodes(skep, nodes.pageInfo.endCursor);
  return nodes.eventCursor;
}

async function loadHistory(skep) {
  const { nodeHistory } = await skep.request(listHistory);
  const items = nodeHistory.edges.map(({ node: { at, actor, summary, reason } }) => {
    const who = actor.kind === 'EXTERNAL' ? 'Someone outside Skep' : actor.name;
    const text = `${new Date(at).toLocaleString()}: ${who} ${summary}`;
    return element('li', {}, reason ? `${text} (${reason})` : text);
  });
  byId('history').replaceChildren(...items);
}

async function follow(skep, userName) {
  let timer;
  // A change of many nodes sends many events, which share one query.
  const refreshHistory = () => {
    clearTimeout(timer);
    const showError = (error) => byId('history').replaceChildren(element('li', {}, describeError(error)));
    timer = setTimeout(() => loadHistory(skep).catch(showError), 200);
  };
  const onLine = (isUp) => {
    byId('connection').textContent = isUp
      ? `Live, as ${userName}`
      : 'Reconnecting. The list may be out of date.';
    if (isUp) refreshHistory();
  };
  try {
    // After a disconnect, the client continues from the last cursor, so no event is lost.
    const events = skep.subscribe(followNodes, {}, { after: await loadNodes(skep), onLine });
    for await (const { nodeChanged } of events) {
      if (nodeChanged.currentNode) renderNode(skep, nodeChanged.currentNode);
      else byId(nodeChanged.node.id)?.remove();
      refreshHistory();
    }
  } catch (error) {
    if (error.code !== 'CURSOR_TOO_OLD') throw error;
  }
}

byId('sign-in').onclick = signIn;
try {
  const token = await getToken();
  if (token) {
    const skep = createSkepClient({ url: serverUrl, key: token });
    const { viewer } = await skep.request('{ viewer { name } }');
    byId('sign-out').onclick = () => signOut(token);
    byId('sign-out').hidden = byId('content').hidden = false;
    // If the server no longer has the missed events, the list is loaded again.
    for (;;) await follow(skep, viewer.name);
  }
} catch (error) {
  // A list that is no longer updated would look healthy forever.
  byId('content').hidden = true;
  byId('connection').textContent = '';
  byId('error').textContent = describeError(error);
}
byId('sign-in').hidden = false;
