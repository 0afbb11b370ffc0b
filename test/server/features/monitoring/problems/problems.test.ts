// Why tasks do not run, and the list of problems, through the API.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { isNodeEndOfLife } from '../../../../../server/platform/node-support.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { gracefulCommand } from '../../../../support/services.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { connect, subscribe } from '../../../../support/ws-subscriber.ts';

describe(`problems in a cluster (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let cluster: string;
  let last: string;

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 3 });
    await Promise.all(system.members.map(({ host }) => host.importImage?.()));
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm({ managers: 3 });
    last = system.members.at(-1)?.host.hostname ?? '';
  }, 240_000);
  afterAll(() => system?.stop());

  const service = (name: string, more: object = {}) => ({
    cluster,
    name,
    image: 'bb:1',
    command: gracefulCommand,
    endpointMode: 'DNSRR',
    updateConfig: { monitorSeconds: 0.1 },
    waitSeconds: 60,
    ...more,
  });
  const causesOf = async (name: string): Promise<any[]> => {
    const { service: found } = await system.graphql(
      'query($cluster: ID!, $id: ID!) { service(cluster: $cluster, id: $id) { tasks { state cause { text nextStep { text command mutation { name input } } excludedNodes { hostname refusals { rule text } } } } } }',
      { cluster, id: name },
    );
    return found.tasks;
  };

  it('explains why a task waits and who removed the node’s label, and restores it', async () => {
    const label = { cluster, nodes: [last], waitSeconds: 60 };
    await perform('updateNodeLabels', { ...label, set: [{ key: 'disk', value: 'ssd' }] });
    const typedName = service('api', { constraints: ['node.labels.disk == ssd'] });
    expect(await perform('createService', { ...typedName, dryRun: true })).toMatchObject({
      warnings: [
        {
          code: 'NODES_EXCLUDED',
          message: expect.stringMatching(/^1 of 3 nodes can run it: 2 lack disk=ssd/),
        },
      ],
    });
    expect(await perform('createService', typedName)).toMatchObject({ state: 'SUCCEEDED', warnings: [] });
    await perform('updateNodeLabels', { ...label, remove: ['disk'], reason: 'relabel after disk swap' });
    const cause = await until(async () => {
      const waiting = (await causesOf('api')).find(({ state }) => state === 'PENDING');
      return waiting?.cause?.text.includes('relabel') ? waiting.cause : null;
    }, 'its task waits');
    expect(cause).toMatchObject({
      text: expect.stringMatching(
        /^no node can run it: all 3 nodes lack disk=ssd\. first admin removed disk=ssd from \S+ at [-\d]+ [\d:]+ UTC: relabel after disk swap$/,
      ),
      nextStep: {
        command: `skep node update --label-add disk=ssd ${last}`,
        mutation: { name: 'updateNodeLabels' },
      },
    });
    expect(cause.excludedNodes).toHaveLength(3);
    const { name, input } = cause.nextStep.mutation;
    expect(await perform(name, { ...input, waitSeconds: 60 })).toMatchObject({ state: 'SUCCEEDED' });
    await until(async () => (await causesOf('api'))[0].state === 'RUNNING', 'it runs again');
  });

  const problemFields =
    'id kind severity what summary since cause subject { kind name } nextStep { text command mutation { name input } }';
  const problems = async (): Promise<any[]> =>
    (
      await system.graphql(`query($cluster: ID) { problems(cluster: $cluster) { ${problemFields} } }`, {
        cluster,
      })
    ).problems;
  const problem = (id: RegExp, expected: Record<string, unknown>) =>
    until(
      async () =>
        (await problems()).find(
          (each) => id.test(each.id) && Object.entries(expected).every(([key, value]) => each[key] === value),
        ),
      `there is ${JSON.stringify(expected)}`,
    );
  const isOver = (id: RegExp) =>
    until(async () => !(await problems()).some((each) => id.test(each.id)), `${id} is over`);
  const isHealthy = async (): Promise<boolean> =>
    (await system.graphql('query($cluster: ID!) { cluster(id: $cluster) { isHealthy } }', { cluster }))
      .cluster.isHealthy;

  it('lists services whose tasks fail or wait, with the cause and the next step, until they run', async () => {
    await until(isHealthy, 'all is well');
    const { eventCursor } = await system.graphql('{ eventCursor }');
    await perform('createService', service('crashing', { command: ['sh', '-c', 'exit 1'], waitSeconds: 0 }));
    const crash = await problem(/^service:/, { kind: 'CRASH_LOOP' });
    expect(crash).toMatchObject({
      severity: 'ERROR',
      what: 'crashing has 0 of 1 tasks',
      cause: 'its program ended with exit code 1',
      subject: { kind: 'SERVICE', name: 'crashing' },
      nextStep: { command: 'skep service logs --tail 50 crashing' },
    });
    expect(await isHealthy()).toBe(false);
    const skep = createAdminCli(system);
    const result = await skep('problems');
    expect(result.code).toBe(7);
    expect(result.out).toContain('crashing has 0 of 1 tasks');
    expect(result.out).toContain('\n             skep service logs --tail 50 crashing\n');
    await perform(
      'createService',
      service('waiting', { constraints: ['node.labels.gpu==yes'], waitSeconds: 0 }),
    );
    expect(await problem(/^service:/, { what: 'waiting has 0 of 1 tasks' })).toMatchObject({
      kind: 'TASKS_MISSING',
      summary: 'no node can run it',
      cause: 'no node can run it: all 3 nodes lack gpu=yes',
      nextStep: { mutation: { name: 'updateNodeLabels' } },
    });
    for (const name of ['crashing', 'waiting'])
      await perform('removeService', { cluster, service: name, waitSeconds: 60 });
    await isOver(/^service:/);
    expect(await isHealthy()).toBe(true);
    // A problem of the server is listed with any cluster, and a note does not change the exit code.
    for (const command of ['problems', `problems --cluster ${cluster}`]) {
      const { code, out, err } = await skep(`${command} --quiet`);
      expect({ code, ids: out.trimEnd().split('\n').sort(), err }).toEqual({
        code: 0,
        ids: [
          ...(isNodeEndOfLife(process.versions.node, new Date())
            ? [`agent-runtime-unsupported:${cluster}`]
            : []),
          `engine-faults:${cluster}`,
          'no-backup:backup',
        ],
        err: '',
      });
    }

    const client = connect(system.server.socketUrl, system.server.adminKey);
    const changes = subscribe(
      client,
      'subscription($after: String) { problemChanged(after: $after) { kind problem { what subject { name } } } }',
      { after: eventCursor },
    );
    const isEnd = (name: string) => (item: any) =>
      item.kind === 'REMOVED' && item.problem.subject.name === name;
    for (const name of ['crashing', 'waiting']) await changes.next(isEnd(name), `${name} is over`);
    const kinds = changes.received
      .filter((item) => item.problem.subject.name === 'waiting')
      .map(({ kind }) => kind);
    expect([kinds[0], kinds.at(-1)]).toEqual(['ADDED', 'REMOVED']);
    await client.dispose();
  });
});
