// The sentences of audit records and operations: what each caller sees, and how `skep` lists them.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { type CliRunner, createAdminCli } from '../../support/skep.ts';
import { subscribeSse } from '../../support/sse.ts';
import { readSummaries } from '../../support/summaries.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

let system: System;
let perform: Perform;
let skep: CliRunner;
let cluster: string;
let manager: string;
let worker: string;

beforeAll(async () => {
  system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 2 });
  cluster = await system.formSwarm({ managers: 1 });
  perform = createPerform(system.server.url, system.server.adminKey);
  skep = createAdminCli(system);
  manager = at(system.members, 0).host.hostname;
  worker = at(system.members, 1).host.hostname;
});
afterAll(() => system?.stop());

const readSummary = async (id: string, graphql = system.graphql): Promise<string> =>
  (await graphql('query($id: ID!) { operation(id: $id) { summary } }', { id })).operation.summary;

const createKey = async (input: object): Promise<string> =>
  (await perform('createApiKey', { ...input })).payload.key;

it('describes a dry run, a change, its repeat, and their events', async () => {
  const input = { cluster, nodes: [worker], availability: 'PAUSE' };
  const { eventCursor } = await system.graphql('{ eventCursor }');
  const events = subscribeSse(
    system.server.url,
    system.server.adminKey,
    `subscription { operationChanged(after: "${eventCursor}") { operation { state summary } } }`,
  );
  const pause = async (dryRun: boolean): Promise<string> =>
    (
      await system.graphql(
        'mutation($input: SetNodeAvailabilityInput!) { setNodeAvailability(input: $input) { summary } }',
        { input: { ...input, dryRun } },
      )
    ).setNodeAvailability.summary;
  expect(await pause(true)).toBe(`would pause ${worker}`);
  expect(await pause(false)).toBe(`paused ${worker}`);
  expect(await pause(false)).toBe(`asked to pause ${worker}, which changed nothing`);
  await events.next(({ operation }) => operation.summary === `is pausing ${worker}`, 'the running operation');
  await events.next(({ operation }) => operation.summary === `paused ${worker}`, 'its end');
  events.stop();
});

it('shows a fleet document as one row, whose steps can be listed', async () => {
  const document = `{skepFleet: 1, cluster: test, nodes: [{host: ${manager}, role: manager}, {host: ${worker}, role: worker, availability: active}]}`;
  const { id } = await perform('applyFleet', { document, reason: 'from git' });
  const step = at((await readSummaries(system.graphql, { action: 'setNodeAvailability' })).reverse(), 0);
  expect(step).toMatchObject({ summary: `activated ${worker}`, parentOperationId: id });
  const { out } = await skep('audit --summary');
  expect(out).toContain(`first admin applied a fleet document to test (1 step: `);
  expect(out).toContain(`"from git" [steps: skep op show ${id}]`);
  expect(out).not.toContain('activated');
  expect((await skep(`audit --summary --node ${worker}`)).out).toContain(
    `activated ${worker} (availability pause → active): "from git"`,
  );
  const inspected = (await skep(`node inspect --pretty ${worker}`)).out;
  expect(inspected).toContain(': from git');
  expect(inspected).not.toContain(id);
  expect((await skep('op ls')).out).not.toContain('activated');
  expect((await skep(`op show ${id}`)).out).toContain(`${step.operationId}:\tactivated ${worker}`);

  const set = [{ key: 'sly', value: 'yes' }];
  const imitation = await perform('updateNodeLabels', {
    cluster,
    nodes: [worker],
    set,
    reason: `fleet ${id}`,
  });
  expect(await readSummaries(system.graphql, { operation: imitation.id })).toMatchObject([
    { parentOperationId: null },
    { parentOperationId: null },
  ]);
  const { nodeHistory } = await system.graphql(
    '{ nodeHistory(filter: { labelKeys: ["sly"] }) { edges { node { summary reason parentOperationId } } } }',
  );
  expect(nodeHistory.edges).toEqual([
    {
      node: {
        summary: `added the label sly=yes to ${worker}`,
        reason: `fleet ${id}`,
        parentOperationId: null,
      },
    },
  ]);
});

it('lists a denied drain with its node, and uses each --action', async () => {
  const viewer = createPerform(system.server.url, await createKey({ name: 'looker', role: 'VIEWER' }));
  expect(await viewer.error('drainNodes', { cluster, nodes: [worker] })).toMatchObject({ code: 'FORBIDDEN' });
  const { out, err } = await skep('audit --summary -n 1 -n 50');
  expect(out).toContain(`looker tried to drain ${worker} [DENIED FORBIDDEN]`);
  expect(err).toBe('Warning: --last takes one value, so only the last one is used.\n');
  for (const command of ['audit', 'op ls']) {
    const result = await skep(`${command} --action initCluster --action joinHosts --format json`);
    const actions = JSON.parse(result.out).map(({ action }: { action: string }) => action);
    expect([new Set(actions), result.err]).toEqual([new Set(['initCluster', 'joinHosts']), '']);
  }
});

it('finds a denied or refused drain by its node, also of a caller that cannot see nodes', async () => {
  const grants = [{ role: 'OPERATOR', stacks: ['shop'] }];
  const outsider = createPerform(system.server.url, await createKey({ name: 'outsider', grants }));
  for (const node of [worker, worker, worker, manager])
    expect(await outsider.error('drainNodes', { nodes: [node] })).toMatchObject({ code: 'FORBIDDEN' });
  expect(await perform('drainNodes', { nodes: [worker, 'nosuch'] })).toMatchObject({ state: 'REFUSED' });
  const { out } = await skep(`audit --summary --cluster test --node ${worker}`);
  expect(out).toContain(`looker tried to drain ${worker} [DENIED FORBIDDEN]`);
  expect(out).toContain(`outsider tried to drain ${worker} [DENIED FORBIDDEN]`);
  expect(out).toContain(`first admin tried to drain ${worker} and nosuch [REFUSED NOT_FOUND]`);
  // From the fourth on, denials are only counted, and recorded together.
  await until(
    async () => (await readSummaries(system.graphql, { machine: manager, phase: ['DENIED'] })).length === 1,
    'the fourth denial is recorded',
  );
});

it('does not show the grants of a denied caller to the auditors of a cluster', async () => {
  const grants = [{ role: 'VIEWER' }, { role: 'OPERATOR', stacks: ['payroll'] }];
  const denied = createPerform(system.server.url, await createKey({ name: 'accountant', grants }));
  expect((await denied.error('promoteNodes', { cluster, nodes: [worker] })).code).toBe('FORBIDDEN');
  const auditor = system.as(await createKey({ name: 'auditor', role: 'VIEWER', clusters: [cluster] }));
  const { auditLog } = await auditor(
    '{ auditLog(filter: { action: "promoteNodes" }) { edges { node { failure { code hint } } } } }',
  );
  expect(auditLog.edges).toEqual([{ node: { failure: { code: 'FORBIDDEN', hint: null } } }]);
});

it('filters by an outcome in any letter case, and refuses an unknown one', async () => {
  expect(await readSummaries(system.graphql, { outcome: 'succeeded', action: 'joinHosts' })).toMatchObject([
    { summary: `joined ${worker} to the swarm as a worker` },
  ]);
  await expect(readSummaries(system.graphql, { outcome: 'success' })).rejects.toThrow(
    'there is no outcome success',
  );
});

it('lists all records with --since, and otherwise says that there are more', async () => {
  for (let index = 0; index < 51; index += 1)
    await perform('unpinService', { cluster, service: `s${index}` });
  const count = async (line: string): Promise<[rows: number, err: string]> => {
    const { out, err } = await skep(`${line} --action unpinService`);
    return [out.match(/^.*\bs\d+\b.*$/gm)?.length ?? 0, err];
  };
  const note = 'Only the last 50 records are shown. For more, use --since or --last.\n';
  expect(await count('audit --since 1d')).toEqual([102, '']);
  expect(await count('audit --since 1d --summary')).toEqual([51, '']);
  expect(await count('audit --since 1d -n 3')).toEqual([3, '']);
  expect(await count('audit')).toEqual([50, note]);
  expect(await count('audit --summary')).toEqual([50, note]);
  expect(await count('op ls')).toEqual([
    20,
    'Only the last 20 operations are shown. For more, use --last.\n',
  ]);
  expect(await count('op ls -n 60')).toEqual([51, '']);
});

it('tells a team nothing from the input, from other stacks, or from masked values', async () => {
  const grants = [{ role: 'OPERATOR', stacks: ['shop', 'blog'] }];
  const key = await createKey({ name: 'team', grants });
  const team = system.as(key);
  const content = 'services: {web: {image: "bb:1", deploy: {replicas: 0}}}';
  const deploy = (stack: string) =>
    perform('deployStack', {
      cluster,
      stack,
      resolveImage: 'NEVER',
      detach: true,
      files: [{ name: 'a.yml', content }],
    });
  await deploy('shop');
  await deploy('blog');
  const hidden = await deploy('zebra');
  const env = [{ name: 'PASSWORD', value: 'hunter2' }];
  const update = await perform('updateService', { cluster, service: 'shop_web', env, detach: true });
  expect(await readSummary(update.id, team)).toMatch(/^updated shop_web \(variable PASSWORD \w+\)$/);

  // Only the input of an undo names its operation.
  const undo = await perform('undoOperation', { id: update.id });
  expect(await readSummary(undo.id)).toBe('undid the request to update shop_web');
  expect(await readSummary(undo.id, team)).toBe('undid an action on shop_web');
  expect(await readSummaries(team, { operation: undo.id, phase: ['OUTCOME'] })).toMatchObject([
    { summary: 'undid an action on shop_web' },
  ]);

  const asTeam = createPerform(system.server.url, key);
  for (const mutation of ['cancelOperation', 'undoOperation'])
    expect(await readSummary((await asTeam(mutation, { id: hidden.id })).id, team)).toMatch(
      /^tried to (cancel an operation|undo an action) \(refused\)$/,
    );

  // The audit records of an operation on two stacks belong to neither.
  const services = ['shop_web', 'blog_web'].map((service) => ({ service, replicas: 1 }));
  const scale = await asTeam('scaleService', { cluster, services, detach: true });
  expect(await readSummary(scale.id)).toBe('scaled shop_web and blog_web from 0 to 1 task');
  expect(await readSummary(scale.id, team)).toBe('scaled shop_web and blog_web');
  expect(JSON.stringify(await readSummaries(team))).not.toMatch(/zebra|hunter2/);
  expect(JSON.stringify(await readSummaries(system.graphql))).not.toContain('hunter2');
});
