// Tests that role changes are complete when they succeed, and the nodes that a stalled join leaves, on real engines.
import { X509Certificate } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { callDocker, changeNode, listNodes } from '../../../support/docker.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { startOperation, waitForOperation } from '../../../support/operations.ts';
import { createProblemLog } from '../../../support/problem-log.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

const readCertificateSubject = async ({ host }: Member): Promise<string> => {
  const pem = await host.exec?.(['cat', '/var/lib/docker/swarm/certificates/swarm-node.crt']);
  return new X509Certificate(pem ?? '').subject;
};

describe.skipIf(engines.kind !== 'real')(`role changes (${enginesLabel})`, () => {
  let system: System;
  let cluster: string;
  let first: Member;
  let second: Member;
  let third: Member;

  const perform = async (mutation: string, input: Record<string, unknown>): Promise<Record<string, any>> => {
    const { id } = await startOperation(system.graphql, mutation, input);
    const done = await waitForOperation(system.graphql, id, 240_000);
    expect(done).toMatchObject({ failure: null, state: 'SUCCEEDED' });
    return done;
  };

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 2 });
    cluster = await system.formSwarm();
    [first, second] = [at(system.members, 0), at(system.members, 1)];
    third = await system.enrol(await system.machines.addHost());
  }, 600_000);
  afterAll(() => system?.stop());

  it('a join right after a promotion adds one node, also with a long raft log', async () => {
    const { ID } = at(await listNodes(first.host), 0);
    // Engine 20.10 then commits nothing for about 20 seconds after the promotion.
    for (let count = 0; count < 1_500; count += 1)
      await changeNode(first.host, ID, () => ({ Labels: { count: String(count) } }));
    await perform('promoteNodes', { nodes: [second.host.hostname] });
    // This fails after 20 seconds if writes are stalled.
    await changeNode(first.host, ID, () => ({ Labels: {} }));
    await perform('joinHosts', { cluster, hosts: [{ host: third.hostId }] });
    expect(await listNodes(first.host)).toHaveLength(3);
  }, 400_000);

  it('lists the node of a repeated certificate request as a problem, whose step removes it', async () => {
    await perform('removeNodes', { nodes: [third.host.hostname], force: true });
    const { JoinTokens } = await callDocker<{ JoinTokens: { Manager: string } }>(first.host, 'GET', '/swarm');
    await second.host.pause();
    const joined = callDocker(third.host, 'POST', '/swarm/join', {
      ListenAddr: '0.0.0.0:2377',
      RemoteAddrs: [`${first.host.address}:2377`],
      JoinToken: JoinTokens.Manager,
    });
    // The request times out after five seconds, and the leader steps down after ten.
    await delay(6_000);
    await second.host.resume();
    await joined;
    const stray = (await listNodes(first.host)).find(
      ({ Description, ManagerStatus }) => !Description.Hostname && !ManagerStatus,
    );
    const problems = createProblemLog(system, createAdminCli(system));
    const { nextStep } = await until(
      () => problems.find('NODE_DISCONNECTED', stray?.ID ?? ''),
      'it is a problem',
      120_000,
    );
    expect(await problems.runStep(nextStep)).toMatchObject({ code: 0 });
    expect(await listNodes(first.host)).toHaveLength(3);
  }, 300_000);

  it('a demoted node has a worker’s certificate', async () => {
    const input = { nodes: [second.host.hostname], override: ['NO_FAULT_TOLERANCE'], reason: 'a test' };
    await perform('demoteNodes', input);
    expect(await readCertificateSubject(second)).toContain('OU=swarm-worker');
  }, 120_000);

  it('a demoted node has a worker’s certificate, also if the manager stalls its first renewal', async () => {
    const input = { nodes: [third.host.hostname], override: ['NO_FAULT_TOLERANCE'], reason: 'a test' };
    const stallManager = async (): Promise<void> => {
      await until(
        async () => (await listNodes(first.host)).filter(({ ManagerStatus }) => ManagerStatus).length === 1,
        'it has left the raft group',
        60_000,
      );
      await first.host.pause();
      // The request for the certificate times out after five seconds.
      await delay(4_500);
      await first.host.resume();
    };
    await Promise.all([perform('demoteNodes', input), stallManager()]);
    expect(await readCertificateSubject(third)).toContain('OU=swarm-worker');
  }, 120_000);

  /** Freezes the only manager from the moment in which the second host has left the raft group. */
  const stallDemotion = async (durationMs: number): Promise<void> => {
    await until(
      async () => (await listNodes(first.host)).filter(({ ManagerStatus }) => ManagerStatus).length === 1,
      'it has left the raft group',
      60_000,
    );
    await first.host.pause();
    await delay(durationMs);
    await first.host.resume();
  };

  it('a promotion after a stalled demotion with docker waits for its end', async () => {
    const input = { nodes: [second.host.hostname] };
    await perform('promoteNodes', input);
    const { Swarm } = await callDocker<{ Swarm: { NodeID: string } }>(second.host, 'GET', '/info');
    await changeNode(first.host, Swarm.NodeID, () => ({ Role: 'worker' }));
    await stallDemotion(4_500);
    const { steps, warnings } = await perform('promoteNodes', input);
    expect(steps[0].name).toBe('await worker certificate');
    expect(warnings).not.toContainEqual(expect.objectContaining({ code: 'SLOW_PROMOTION' }));
    expect(await readCertificateSubject(second)).toContain('OU=swarm-manager');
    await changeNode(second.host, Swarm.NodeID, () => ({ Labels: {} }));
  }, 200_000);

  it('a demotion succeeds only if the node stays out of the raft group after a long stall', async () => {
    const { id } = await startOperation(system.graphql, 'demoteNodes', { nodes: [second.host.hostname] });
    // The engine starts its manager again after 32 seconds. Whether that or its new certificate wins is chance.
    await stallDemotion(34_000);
    const { state, failure } = await waitForOperation(system.graphql, id, 240_000);
    const nodes = await listNodes(first.host).catch(() => []);
    const isDemoted = nodes.filter(({ ManagerStatus }) => ManagerStatus).length === 1;
    expect(state, JSON.stringify(failure)).toBe(isDemoted ? 'SUCCEEDED' : 'FAILED');
  }, 400_000);
});
