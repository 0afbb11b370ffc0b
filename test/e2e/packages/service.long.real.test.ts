// Runs Skep on the swarm that it manages, with the commands of docs/start/install.md: the server as a service
// pinned to a labelled node, and an agent in a plain container on each host. Only the prerequisites are set
// up manually: a swarm of two, the label and the images.
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { GraphQLRequester } from '../../../lab/client.ts';
import type { LabHost } from '../../../lab/engines/host.ts';
import { createLab, createProcessPrefix, getLabFolder, type Lab } from '../../../lab/engines/lab.ts';
import { findRealEngineBlocker } from '../../../lab/machines.ts';
import { at } from '../../support/at.ts';
import { findCommands, readShellBlocks, runScriptOn } from '../../support/doc-commands.ts';
import { callDocker, docker } from '../../support/docker.ts';
import { createImageBuildContext, type ImageBuildContext } from '../../support/images.ts';
import {
  connectToLabServer,
  findFirstAdminKey,
  type LabServerClient,
} from '../../support/lab-server-client.ts';
import { waitForAgents } from '../../support/operations.ts';
import type { Perform } from '../../support/perform.ts';
import { until } from '../../support/until.ts';

const page = 'docs/start/install.md';
const [serverBox = ''] = readShellBlocks(page, '## Server in a container');
const [, agentBox = ''] = readShellBlocks('docs/start/connect.md', '## Install an agent manually');
const build = serverBox + agentBox;
const [service = ''] = readShellBlocks(page, '## The server as a service of its own swarm');

/** The one command of a box that begins so. */
const commandOf = (box: string, start: string): string => {
  const [command, ...more] = findCommands(box, start);
  if (command === undefined || more.length > 0)
    throw new Error(`Expected exactly one "${start}" in:\n${box}`);
  return command;
};

const bootId = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();

describe.skipIf(findRealEngineBlocker() !== null)('Skep on its own swarm, on real engines 20.10', () => {
  let lab: Lab;
  let hosts: LabHost[];
  let images: ImageBuildContext;
  let server: LabServerClient;
  let graphql: GraphQLRequester;
  let perform: Perform;
  let cluster: string;
  const [home, manager, third] = [0, 1, 2];
  const host = (index: number): LabHost => at(hosts, index);
  const hostIds: string[] = [];

  /** The container of the server that runs now. */
  const serverContainer = async (): Promise<string> => {
    const id = await docker(
      host(home),
      'ps',
      '--quiet',
      '--no-trunc',
      '--filter',
      'label=com.docker.swarm.service.name=skep',
    );
    return id.trim();
  };

  const nodeId = async (index: number): Promise<string> =>
    (await callDocker<{ Swarm: { NodeID: string } }>(host(index), 'GET', '/info')).Swarm.NodeID;

  const startAgent = async (index: number): Promise<void> => {
    const { payload } = await perform('createEnrolment', { name: host(index).hostname });
    await runScriptOn(
      host(index),
      commandOf(agentBox, 'docker run')
        .replace('10.0.0.1', host(home).address)
        .replace('skep_enr_…', payload.secret)
        // The lab's hosts share a kernel: the others say that theirs is another.
        .replace('--env', `--env SKEP_AGENT_BOOT_ID=${index === home ? bootId : `other-${index}`} --env`),
    );
    hostIds[index] = await server.waitForHost(host(index).hostname);
  };

  beforeAll(async () => {
    lab = createLab({ dir: getLabFolder(), prefix: createProcessPrefix('sv'), subnet: '10.88.0' });
    images = createImageBuildContext();
    hosts = await Promise.all([0, 1, 2].map(() => lab.addHost({ version: '20.10' })));
    hosts.sort((a, b) => a.index - b.index);
    for (const index of [home, manager, third]) {
      const checkout = await images.copyTo(host(index));
      for (const target of index === home ? ['server', 'agent'] : ['agent'])
        await runScriptOn(
          host(index),
          commandOf(build, `docker build --file packages/docker/Dockerfile --target ${target}`),
          checkout,
        );
    }

    await docker(host(manager), 'swarm', 'init', '--advertise-addr', host(manager).address);
    const token = (await docker(host(manager), 'swarm', 'join-token', '--quiet', 'worker')).trim();
    await docker(host(home), 'swarm', 'join', '--token', token, `${host(manager).address}:2377`);
    await docker(host(manager), 'node', 'update', '--label-add', 'skep=yes', host(home).hostname);
    const create = commandOf(service, 'docker service create');
    await runScriptOn(host(manager), create.replace('10.0.0.1', host(home).address));
    const key = findFirstAdminKey(await docker(host(home), 'logs', await serverContainer()));
    server = await connectToLabServer(lab, host(home), key);
    ({ graphql, perform } = server);
    await server.waitUntilReady();
    for (const index of [home, manager, third]) await startAgent(index);
  }, 300_000);

  afterAll(async () => {
    await server?.close();
    await lab?.down();
    images?.remove();
  });

  /** On a busy machine engines answer late, and a swarm of two managers has no leader meanwhile. */
  const isWhole = (): Promise<unknown> =>
    until(
      async () => {
        const { clusters, nodes, hosts } = await graphql(
          '{ clusters { state watcher { stale } } nodes { edges { node { status { state } } } } hosts { edges { node { status engine { id } } } } }',
        );
        return (
          clusters.every((one: any) => !one.watcher.stale && /^(HEALTHY|AT_RISK)$/.test(one.state)) &&
          nodes.edges.every(({ node }: any) => node.status.state === 'READY') &&
          hosts.edges.every(({ node }: any) => node.status === 'CONNECTED' && node.engine !== null)
        );
      },
      'the swarm is whole',
      90_000,
    );

  it('runs as an unprivileged user, and is healthy', async () => {
    const id = await serverContainer();
    expect((await docker(host(home), 'exec', id, 'id', '-u')).trim()).toBe('1000');
    await until(
      async () =>
        (await docker(host(home), 'inspect', '--format', '{{.State.Health.Status}}', id)).trim() ===
        'healthy',
      'the health check has passed',
      60_000,
    );
  });

  it('is backed up where it runs, by its name', async () => {
    const run = async (...args: string[]): Promise<string> =>
      docker(host(home), 'exec', await serverContainer(), 'skep-server', 'backup', ...args);
    expect(await run('--to', '/tmp/skep.tar.gz')).toContain('is saved and verified');
    expect(await run('--verify', '/tmp/skep.tar.gz')).toContain('is a valid backup');
  });

  it('adopts the swarm that it runs on, and adds a third host as a manager', async () => {
    cluster = await until(
      async () => (await graphql('{ clusters { id } }')).clusters[0]?.id as string | undefined,
      'the swarm was found',
      60_000,
    );
    expect(await perform('adoptCluster', { cluster, name: 'home' })).toMatchObject({ state: 'SUCCEEDED' });
    await isWhole();
    const joined = await perform('joinHosts', {
      cluster,
      hosts: [{ host: hostIds[third] }],
      role: 'MANAGER',
      reason: 'a second manager',
      waitSeconds: 120,
    });
    expect(joined).toMatchObject({ state: 'SUCCEEDED', failure: null, guards: [] });
  });

  it('refuses to drain the node that it runs on, which it finds by the boot id from inside its container', async () => {
    const drain = { cluster, nodes: [await nodeId(home)] };
    expect(await perform('drainNodes', drain)).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'HOSTS_SKEP' },
    });
  });

  /** How each ended: its state, or why it did not succeed. */
  const endings = (operations: readonly Record<string, any>[]): string[] =>
    operations.map(({ state, failure }) =>
      failure ? `${state} ${failure.code}: ${failure.message}` : state,
    );

  it('is killed during operations, restarted by the swarm, and continues with an intact audit log', async () => {
    await isWhole();
    // Another time of this test asks for other operations.
    const keys = randomUUID();
    const before = await serverContainer();
    const ids = await Promise.all([home, manager, third].map(nodeId));
    const pending = Array.from({ length: 30 }, (_, n) =>
      perform('updateNodeLabels', {
        cluster,
        nodes: [at(ids, n % ids.length)],
        set: [{ key: `n${n}`, value: 'yes' }],
        idempotencyKey: `label-${n}-${keys}`,
        reason: `label ${n}`,
        waitSeconds: 60,
      }),
    );
    // Some are done, others are not.
    await Promise.race(pending);
    await docker(host(home), 'kill', '--signal', 'KILL', before);
    await Promise.allSettled(pending);
    const after = await until(
      async () => {
        const id = await serverContainer();
        return id !== '' && id !== before && (await graphql('{ eventCursor }')).eventCursor ? id : null;
      },
      'the swarm has started another server, and it answers',
      60_000,
    );
    expect(after).not.toBe(before);
    await waitForAgents(graphql);
    // Asked again: those that were on record are the same ones.
    const again = await until(
      async () => {
        const all = await Promise.all(
          Array.from({ length: 30 }, (_, n) =>
            perform('updateNodeLabels', {
              cluster,
              nodes: [at(ids, n % ids.length)],
              set: [{ key: `n${n}`, value: 'yes' }],
              idempotencyKey: `label-${n}-${keys}`,
              reason: `label ${n}`,
              waitSeconds: 60,
            }),
          ),
        );
        return all.every(({ endedAt }) => endedAt !== null) ? all : null;
      },
      'each operation is final',
      150_000,
    );
    expect(endings(again)).toEqual(again.map(() => 'SUCCEEDED'));
    expect(new Set(again.map(({ id }) => id)).size).toBe(30);
    const { auditLog, verifyAudit } = await graphql(
      'query ($filter: AuditFilter) { auditLog(filter: $filter, first: 100) { edges { node { phase operation { id } } } } verifyAudit { ok } }',
      { filter: { action: 'updateNodeLabels', phase: ['OUTCOME'] } },
    );
    const outcomes = auditLog.edges.flatMap(
      ({ node }: { node: { phase: string; operation: { id: string } } }) =>
        node.phase === 'OUTCOME' ? [node.operation.id] : [],
    );
    expect(outcomes).toEqual(expect.arrayContaining(again.map(({ id }) => id)));
    expect(new Set(outcomes).size).toBe(outcomes.length);
    expect(verifyAudit).toEqual({ ok: true });
  }, 300_000);

  it('keeps managing when every manager is drained, because the agents are not tasks', async () => {
    await isWhole();
    const nodes = [await nodeId(manager), await nodeId(third)];
    const drained = await perform('drainNodes', { cluster, nodes, parallel: true, waitSeconds: 120 });
    expect(endings([drained])).toEqual(['SUCCEEDED']);
    const labelled = await perform('updateNodeLabels', {
      cluster,
      nodes,
      set: [{ key: 'drained', value: 'yes' }],
      waitSeconds: 60,
    });
    expect(labelled).toMatchObject({ state: 'SUCCEEDED' });
    const back = await perform('setNodeAvailability', {
      cluster,
      nodes,
      availability: 'ACTIVE',
      waitSeconds: 60,
    });
    expect(back).toMatchObject({ state: 'SUCCEEDED' });
    for (const index of [manager, third])
      expect(
        await docker(host(index), 'ps', '--filter', 'name=skep-agent', '--format', '{{.Status}}'),
      ).toMatch(/^Up /);
  }, 240_000);
});
