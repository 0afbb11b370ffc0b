// An invalid input has its path as data, whether graphql, a schema or a resolver finds it.
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createSkepClient } from '../../../client/client.ts';
import { postGraphQL } from '../../../lab/client.ts';
import { engines } from '../../support/engines.ts';
import { type System, startSystem } from '../../support/system.ts';

let system: System;
beforeAll(async () => {
  system = await startSystem({ engines, hosts: 1 });
});
afterAll(() => system?.stop());

const label = (input: string, variables = ''): string =>
  `mutation${variables} { updateNodeLabels(input: ${input}) { state } }`;
const byVariable = label('$all', '($all: UpdateNodeLabelsInput!)');
const nodes = ['a'];

it.each<[path: string, query: string, variables?: Record<string, unknown>]>([
  ['input set 1 key', label('{ nodes: ["a"], set: [{ key: "a" }, { key: "" }] }')],
  ['input set 1 key', label('{ nodes: ["a"], set: [{ key: "a" }, { key: 5 }] }')],
  ['input set 0 key', label('{ nodes: ["a"], set: [{ value: "a" }] }')],
  ['input sett', label('{ nodes: ["a"], sett: [] }')],
  ['input set', label('{ nodes: ["a"], set: [{ key: "__proto__" }] }')],
  ['input nodes 0', label('{ nodes: [""] }')],
  ['input reason', label('{ nodes: ["a"], set: [{ key: "a" }], override: [LOCAL_DATA] }')],
  ['input set 1 key', byVariable, { all: { nodes, set: [{ key: 'a' }, { key: 5 }] } }],
  ['input set 0 key', byVariable, { all: { nodes, set: [{}] } }],
  ['input sett', byVariable, { all: { nodes, sett: [] } }],
  ['input nodes 1', byVariable, { all: { nodes: ['a', ''] } }],
  ['input', byVariable],
  ['input nodes 1', label('{ nodes: ["a", $node] }', '($node: NodeRef!)'), { node: '' }],
  ['input cluster', 'mutation { createNetwork(input: { name: "a" }) { state } }'],
  ['cluster', '{ services { totalCount } }'],
  ['input document', 'mutation { applyFleet(input: { document: "a: 1" }) { state } }'],
  ['document', '{ planFleet(document: "a: 1") { inSync } }'],
  ['ref', '{ node { id } }'],
  ['first', '{ nodes(first: -1) { totalCount } }'],
  ['before', '{ auditLog(before: "a") { edges { cursor } } }'],
  ['filter since', '{ auditLog(filter: { since: "today" }) { edges { cursor } } }'],
  ['filter outcome', '{ auditLog(filter: { outcome: "fine" }) { edges { cursor } } }'],
])('is "%s" for %s %j', async (path, query, variables = {}) => {
  const { body } = await postGraphQL(system.server.url, system.server.adminKey, query, variables);
  const inputPath = path.split(' ').map((step) => (/\d/.test(step) ? Number(step) : step));
  expect(body.errors).toMatchObject([{ extensions: { code: 'BAD_USER_INPUT', inputPath } }]);
});

it('is a property of the client’s error, and null if no argument is invalid', async () => {
  const client = createSkepClient({ url: system.server.url, key: system.server.adminKey });
  onTestFinished(() => client.close());
  await expect(client.request('{ nodes(first: -1) { totalCount } }', {})).rejects.toMatchObject({
    inputPath: ['first'],
  });
  await expect(client.request('{ nosuch }', {})).rejects.toMatchObject({
    code: 'BAD_USER_INPUT',
    inputPath: null,
  });
});
