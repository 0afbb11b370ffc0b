// `skep node history`, and its page of the manual.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { checkConsoleExamples } from '../support/console-examples.ts';
import { changeNode } from '../support/docker.ts';
import { createEngineApi } from '../support/engine-api.ts';
import { createManualShell } from '../support/manual-shell.ts';
import { createPerform, type Perform } from '../support/perform.ts';
import { type CliRunner, createAdminCli } from '../support/skep.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

let system: System;
let skep: CliRunner;
let admin: Perform;

const succeed = async (perform: Perform, mutation: string, input: Record<string, unknown>): Promise<void> =>
  expect(await perform(mutation, input)).toMatchObject({ state: 'SUCCEEDED' });

const listChanges = async (options: string): Promise<string[]> => {
  const { code, out, err } = await skep(`node history ${options} --format json`);
  expect(code, err).toBe(0);
  return JSON.parse(out).map((entry: Record<string, string>) => `${entry.machineName} ${entry.kind}`);
};

const waitForPeriod = (field: 'outages' | 'observationGaps', hasEnded: boolean): Promise<unknown> =>
  until(
    async () => {
      const [edge] = (await system.graphql(`{ ${field} { edges { node { endedAt } } } }`))[field].edges;
      return edge !== undefined && (edge.node.endedAt !== null) === hasEnded;
    },
    `the newest of the ${field} has ${hasEnded ? 'ended' : 'begun'}`,
  );

beforeAll(async () => {
  system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, prefix: 'web-' });
  skep = createAdminCli(system);
  admin = createPerform(system.server.url, system.server.adminKey);
  const createKey = async (name: string): Promise<Perform> =>
    createPerform(system.server.url, (await admin('createApiKey', { name, role: 'ADMIN' })).payload.key);
  const [alice, ci] = [await createKey('alice'), await createKey('ci')];
  const { hostId, host } = at(system.members, 0);
  await succeed(admin, 'initCluster', { host: hostId, name: 'production', advertiseAddr: host.address });
  for (const name of ['web-2', 'web-3']) await succeed(ci, 'joinHosts', { hosts: [{ host: name }] });
  await succeed(ci, 'updateNodeLabels', { nodes: ['web-2'], set: [{ key: 'zone', value: 'a' }] });
  const { ID } = (await createEngineApi(host).nodes())['web-3'];
  await changeNode(host, ID, () => ({ Labels: { zone: 'b' } }));
  await until(async () => (await listChanges('--kind label')).length === 2, 'the label is recorded');
  await succeed(alice, 'setNodeAvailability', {
    nodes: ['web-3'],
    availability: 'DRAIN',
    reason: 'new disks',
  });
  await succeed(alice, 'decommissionNodes', { nodes: ['web-3'], reason: 'wrong rack' });
  await succeed(ci, 'joinHosts', { hosts: [{ host: 'web-3' }], reason: 'right rack' });
});
afterAll(() => system?.stop());

it.each([
  ['--kind Left --kind REMOVED,availability', ['web-3 AVAILABILITY', 'web-3 LEFT', 'web-3 REMOVED']],
  ['--value Drain --value b', ['web-3 LABEL', 'web-3 AVAILABILITY']],
  ['--value drain,manager --since 7d', ['web-1 JOINED', 'web-3 AVAILABILITY']],
  ['--label zone', ['web-2 LABEL', 'web-3 LABEL']],
  ['--label zone=a,disk', ['web-2 LABEL']],
  ['--label zone=b,disk=a', ['web-3 LABEL']],
  ['--actor alice,ci --kind label,removed', ['web-2 LABEL', 'web-3 REMOVED']],
  ['web-3 self web-3 --kind joined', ['web-1 JOINED', 'web-3 JOINED', 'web-3 JOINED']],
  ['web-3 web-2 -n 2', ['web-3 REMOVED', 'web-3 JOINED']],
  ['--until 1d', []],
])('filters with %s', async (options, expected) => {
  expect(await listChanges(options)).toEqual(expected);
});

it('says that nothing was found, and prints only ids with --quiet', async () => {
  expect(await skep('node history --value drained')).toEqual({
    code: 0,
    out: '',
    err: 'No changes found.\nHint: --value takes active, pause, drain, manager, worker or the value of a label\n',
  });
  expect(await skep('node history --outages')).toEqual({ code: 0, out: '', err: 'No outages found.\n' });
  expect(await skep('node history --since 1h --until 2h')).toEqual({
    code: 0,
    out: '',
    err: expect.stringMatching(/^No changes found.\nHint: --since is later than --until/),
  });
  expect(await skep('node history --value drained -q')).toEqual({ code: 0, out: '', err: '' });
  expect((await skep('node history --label zone -q')).out).toMatch(/^\S+\n\S+\n$/);
});

it.each([
  ['nosuch', 1, 'nosuch'],
  ['--actor nobody', 1, 'nobody'],
  ['--kind drain', 2, 'use joined, left, removed, role, availability or label'],
  ['--outages --actor ci', 2, 'cannot be used with'],
])('refuses %s', async (options, code, text) => {
  expect(await skep(`node history ${options}`)).toEqual({
    code,
    out: '',
    err: expect.stringContaining(text),
  });
});

it('docs/nodes/audit.md', async () => {
  const interrupt = async (index: number, field: 'outages' | 'observationGaps'): Promise<void> => {
    const { host } = at(system.members, index);
    await host.kill9();
    await waitForPeriod(field, false);
    await host.start();
    await waitForPeriod(field, true);
  };
  const shell = createManualShell(system);
  await checkConsoleExamples('docs/nodes/audit.md', shell, { section: '## See who changed a node' });
  expect((await skep('node history web-3')).out).toMatch(
    /alice +made web-3 leave the swarm during its decommission +wrong rack\n.* alice +removed web-3 from the node list during its decommission +wrong rack\n.* ci +joined web-3 .* right rack\n$/,
  );
  await checkConsoleExamples('docs/nodes/audit.md', shell, {
    section: '## See when a node was down',
    before: { 'skep node history web-2 --outages': () => interrupt(1, 'outages') },
  });
  await interrupt(0, 'observationGaps');
  expect((await skep('node history web-2 --since 1d --kind label')).err).toMatch(
    /this period has 1 gap:\n.* Skep could not see production for .*: no manager responded/,
  );
  expect((await skep('node history web-2 --format json')).err).toContain('The list may be incomplete');
  expect((await skep('node history web-2 --until 1d')).err).toBe('No changes found.\n');
});

it('says when it cuts the list, and pages through all changes of a period', async () => {
  for (const batch of ['a', 'b']) {
    const set = Array.from({ length: 55 }, (_, index) => ({ key: `${batch}${index}`, value: 'many' }));
    await until(
      async () => (await admin('updateNodeLabels', { nodes: ['web-2'], set })).state === 'SUCCEEDED',
      'the manager is back',
    );
  }
  const { out, err } = await skep('node history --value many -q');
  expect(out.trim().split('\n')).toHaveLength(50);
  expect(err).toContain('Only the last 50 changes are shown.');
  expect(await listChanges('--value many --since 1d')).toHaveLength(110);
});

it('prints the labels of a join once, and gives programs an entry for each', async () => {
  const { hostId, host } = await system.enrol(await system.machines.addHost());
  const labels = ['a', 'b', 'c', 'd'].map((key) => ({ key, value: 'x' }));
  await succeed(admin, 'joinHosts', { hosts: [{ host: hostId, labels }] });
  const { out } = await skep(`node history ${host.hostname}`);
  expect(out.match(/\b[a-d]=x/g)).toEqual(['a=x', 'b=x', 'c=x', 'd=x']);
  expect(await listChanges(host.hostname)).toHaveLength(5);
});
