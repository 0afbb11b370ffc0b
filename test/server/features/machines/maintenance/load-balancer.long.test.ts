// Tests the settle time, the check of published ports and the return hook. The simulated hosts have loopback
// addresses, at which the test opens the published ports, so the agents make real connections.

import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { reservePort } from '../../../../../lab/processes.ts';
import { at } from '../../../../support/at.ts';
import { callDocker } from '../../../../support/docker.ts';
import { type DrainFixture, startDrainFixture } from '../../../../support/drain-fixture.ts';
import { engines } from '../../../../support/engines.ts';
import { waitForAgents } from '../../../../support/operations.ts';
import { createPerform } from '../../../../support/perform.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { readSnippets } from '../../../../support/snippets.ts';
import type { System } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { type HookServer, startHookServer } from './hook-server.ts';

type Step = { name: string; target: string | null; startedAt: string; endedAt: string };

/** Skep refuses to form a swarm at loopback addresses. */
const formSwarmWithDocker = async ({ members, graphql, server }: System): Promise<string> => {
  const { host: manager } = at(members, 0);
  const ListenAddr = '0.0.0.0:2377';
  await callDocker(manager, 'POST', '/swarm/init', { ListenAddr });
  const { JoinTokens } = await callDocker<{ JoinTokens: { Worker: string } }>(manager, 'GET', '/swarm');
  const join = { ListenAddr, RemoteAddrs: [`${manager.address}:2377`], JoinToken: JoinTokens.Worker };
  for (const { host } of members.slice(1)) await callDocker(host, 'POST', '/swarm/join', join);
  const id: string = await until(async () => {
    const [cluster] = (await graphql('{ clusters { id counts { ready } } }')).clusters;
    return cluster?.counts.ready === members.length && cluster.id;
  }, 'the swarm is discovered');
  await createPerform(server.url, server.adminKey)('adoptCluster', { cluster: id });
  return id;
};

describe.skipIf(engines.kind === 'real')('maintenance behind a load balancer', () => {
  let lab: DrainFixture;
  let hook: HookServer;
  let ports: { web: number; ready: number };
  const listeners = new Map<string, Server>();
  const getHost = (index: number) => at(lab.system.members, index).host;

  const openPort = async (index: number, port: number): Promise<void> => {
    const server = createServer((socket) => socket.destroy());
    listeners.set(`${index}:${port}`, server);
    await once(server.listen(port, getHost(index).address), 'listening');
  };
  const closePort = (index: number, port: number): void => void listeners.get(`${index}:${port}`)?.close();
  const publish = (PublishedPort: number, PublishMode: string) => ({
    Mode: 'vip',
    Ports: [{ Protocol: 'tcp', TargetPort: 80, PublishedPort, PublishMode }],
  });
  const proceed = (operation: string) =>
    createPerform(lab.system.server.url, lab.system.server.adminKey)('proceedMaintenance', { operation });
  /** Starts a maintenance, in which the first worker returns without one of its ports. */
  const startAndClose = async (port: number, input: object): Promise<string> => {
    const id = await lab.start('rollMaintenance', { nodes: [lab.ids[1]], ...input });
    await lab.waitForStep(id, 'go-ahead');
    closePort(1, port);
    await proceed(id);
    return id;
  };
  const containingWarning = (code: string, text: string) =>
    expect.arrayContaining([expect.objectContaining({ code, message: expect.stringContaining(text) })]);

  beforeAll(async () => {
    hook = await startHookServer();
    ports = { web: await reservePort(), ready: await reservePort() };
    lab = await startDrainFixture({
      subnet: '127.88.0',
      env: { SKEP_MAINTENANCE_HOOKS: `lb=${hook.url}` },
      formSwarm: formSwarmWithDocker,
    });
    await lab.create('web', [0], {
      endpoint: publish(ports.web, 'ingress'),
      update: { Order: 'start-first' },
    });
    await lab.create('ready', [0, 1, 2], { mode: { Global: {} }, endpoint: publish(ports.ready, 'host') });
  });
  beforeEach(async () => {
    hook.calls.length = 0;
    hook.respondWith(204);
    for (const index of [1, 2]) for (const port of Object.values(ports)) await openPort(index, port);
    await until(async () => {
      const { nodes } = await lab.system.graphql('{ nodes { edges { node { runningTaskCount } } } }');
      return (
        nodes.edges
          .map(({ node }: any) => node.runningTaskCount)
          .sort()
          .join() === '1,1,2'
      );
    }, 'the server has observed all tasks');
  });
  afterEach(() => {
    for (const server of listeners.values()) server.close();
  });
  afterAll(async () => {
    await lab?.system.stop();
    await hook?.stop();
  });

  it('settles after the drain and after the return hook, before it takes the next node', async () => {
    const { code, out, err } = await createAdminCli(lab.system)(
      `maintenance roll ${lab.ids[1]} ${lab.ids[2]} --hook lb --return-hook lb --settle 4s`,
    );
    expect(code, out + err).toBe(0);
    const documented = readSnippets('docs/nodes/maintenance.md').find(({ text }) => text.startsWith('POST '));
    const documentedBody = JSON.parse(documented?.text.split('\n\n')[1] ?? '', (_, value) =>
      value === '…' || value === 'web-3' ? expect.any(String) : value,
    );
    expect(at(hook.calls, 0).body).toEqual(documentedBody);
    const id = at(hook.calls, 0).body.operation;
    const steps: Step[] = (await lab.finish(id)).steps;
    const order = ['drain', 'settle', 'go-ahead', 'activate', 'check ports', 'return hook', 'settle'];
    expect(steps.map(({ name }) => name).filter((name) => order.includes(name))).toEqual([
      ...order,
      ...order,
    ]);
    for (const { startedAt, endedAt } of steps.filter(({ name }) => name === 'settle'))
      expect(Date.parse(endedAt) - Date.parse(startedAt)).toBeGreaterThan(3_500);
    expect(hook.calls.map(({ key, body }) => [body.event, key])).toEqual(
      lab.ids.slice(1).flatMap((nodeId) => [
        ['DRAINED', `${id}:${nodeId}`],
        ['RETURNED', `${id}:${nodeId}:return`],
      ]),
    );
  });

  it('calls the return hook only once the ports connect, also after a restart of the server', async () => {
    const input = { settleSeconds: 1, returnHook: 'lb', workloadDeadlineSeconds: 86_400 };
    const id = await startAndClose(ports.web, input);
    await lab.waitForStep(id, 'check ports', `${ports.web} (web)`);
    await lab.system.server.stop();
    await lab.system.server.start();
    await waitForAgents(lab.system.graphql);
    await lab.waitForStep(id, 'check ports', `${ports.web} (web)`);
    expect(hook.calls).toEqual([]);
    await openPort(1, ports.web);
    expect(await lab.finish(id)).toMatchObject({ state: 'SUCCEEDED' });
    expect(hook.calls).toHaveLength(1);
  });

  // The override keeps the short deadline from failing the wait for the services on a busy machine.
  const shortDeadline = { workloadDeadlineSeconds: 1, override: ['WORKLOAD_INCOMPLETE'], reason: 'test' };

  it('stops at a port that does not return, if it has a settle time', async () => {
    const input = { ...shortDeadline, nodes: lab.ids.slice(1), settleSeconds: 1, returnHook: 'lb' };
    expect(await lab.finish(await startAndClose(ports.web, input))).toMatchObject({
      targets: [{ failure: { code: 'PUBLISHED_PORT_UNREACHABLE' } }, { state: 'SKIPPED' }],
      warnings: containingWarning('RETURN_HOOK_MISSED', getHost(1).hostname),
    });
    expect(hook.calls).toEqual([]);
  });

  it('leaves a node drained after a failed hook, says what stays down, and reports no return', async () => {
    const { hostname } = getHost(1);
    await lab.create('db', [1], { placement: { Constraints: [`node.hostname==${hostname}`] } });
    onTestFinished(async () => {
      await callDocker(getHost(0), 'DELETE', '/services/db');
      await lab.setAvailability(1, 'active');
    });
    const input = { nodes: [lab.ids[1]], proceed: 'HOOK', hook: 'lb', returnHook: 'lb' };
    hook.respondWith(500);
    expect((await lab.perform('rollMaintenance', input)).failure.hint).toContain(
      `--availability active ${hostname}. Start the maintenance again`,
    );
    hook.respondWith(204);
    const { state, warnings } = await lab.perform('rollMaintenance', { ...input, ...shortDeadline });
    expect(state).toBe('SUCCEEDED');
    expect(warnings).toEqual(
      containingWarning('ALREADY_UNAVAILABLE', 'stays drained afterwards, and db stays down'),
    );
    expect(warnings).toEqual(containingWarning('RETURN_HOOK_MISSED', 'stays drained'));
    expect(hook.calls.map(({ body }) => body.event)).toEqual(['DRAINED', 'DRAINED']);
  });

  it('only warns of that port without a settle time', async () => {
    expect(await lab.finish(await startAndClose(ports.web, shortDeadline))).toMatchObject({
      state: 'SUCCEEDED',
      warnings: containingWarning('PUBLISHED_PORT_UNREACHABLE', `port ${ports.web} (web)`),
    });
  });

  it('does not wait for a port that was closed before, which a preflight reports', async () => {
    closePort(1, ports.web);
    closePort(2, ports.ready);
    const [rolled, checked] = await Promise.all([
      lab.perform('rollMaintenance', { nodes: [lab.ids[1]], proceed: 'NONE', settleSeconds: 1 }),
      lab.perform('preflight', { cluster: null, hosts: [{ host: at(lab.system.members, 2).hostId }] }),
    ]);
    expect(rolled).toMatchObject({
      state: 'SUCCEEDED',
      warnings: containingWarning('PUBLISHED_PORT_NOT_CHECKED', `port ${ports.web} (web)`),
    });
    expect(checked.payload.readiness.findings).toEqual(
      containingWarning(
        'PUBLISHED_PORT_UNREACHABLE',
        `refuses connections at the published port ${ports.ready} (ready)`,
      ),
    );
  });

  it('fails if the return hook fails, and refuses an unknown one', async () => {
    hook.respondWith(500);
    const input = { nodes: lab.ids.slice(1), proceed: 'NONE' };
    expect((await lab.perform('rollMaintenance', { ...input, returnHook: 'lb' })).targets).toMatchObject([
      { failure: { code: 'HOOK_FAILED', message: expect.stringContaining('is back') } },
      { state: 'SKIPPED' },
    ]);
    expect(await lab.perform('rollMaintenance', { ...input, returnHook: 'other' })).toMatchObject({
      failure: { code: 'NOT_FOUND' },
    });
  });

  it('accepts no go-ahead during the settle time, and can be cancelled in it', async () => {
    const id = await lab.start('rollMaintenance', { nodes: [lab.ids[1]], settleSeconds: 3_600 });
    await lab.waitForStep(id, 'settle');
    expect(await proceed(id)).toMatchObject({ failure: { code: 'NOT_WAITING' } });
    await lab.cancel(id);
    expect(await lab.finish(id)).toMatchObject({ state: 'CANCELLED' });
    expect(await lab.getAvailabilities()).toEqual(['active', 'active', 'active']);
  });

  it('warns before a graceful drain of a service that has no health check', async () => {
    const preview = () =>
      lab.perform('drainNodes', {
        nodes: [lab.ids[0]],
        graceful: true,
        dryRun: true,
        override: ['HOSTS_SKEP'],
        reason: 'test',
      });
    await lab.create('checked', [0], {
      endpoint: publish(await reservePort(), 'ingress'),
      container: { Healthcheck: { Test: ['CMD', 'true'], Interval: 1e9 } },
    });
    expect((await preview()).warnings).toEqual(containingWarning('NO_HEALTH_CHECK', 'is set for web;'));
    await callDocker(getHost(0), 'DELETE', '/services/checked');
  });

  it('waits for the host port of a global service, until that service is removed', async () => {
    const id = await startAndClose(ports.ready, { settleSeconds: 1, workloadDeadlineSeconds: 86_400 });
    await lab.waitForStep(id, 'check ports', `port ${ports.ready} (ready)`);
    await callDocker(getHost(0), 'DELETE', '/services/ready');
    expect(await lab.finish(id)).toMatchObject({ state: 'SUCCEEDED' });
  });
});
