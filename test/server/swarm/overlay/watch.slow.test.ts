// The network watcher on a simulated swarm of three, without any request by a user.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { queryDatabase } from '../../../support/database.ts';
import { engines } from '../../../support/engines.ts';
import { waitForAgents } from '../../../support/operations.ts';
import { type OverlaySwarm, startOverlaySwarm } from '../../../support/overlay-swarm.ts';
import { until } from '../../../support/until.ts';
import { connect, subscribe } from '../../../support/ws-subscriber.ts';

const healthQuery =
  'subscription($after: String) { nodeChanged(after: $after, fields: [HEALTH]) { node { hostname health { state cause } } } }';

describe.skipIf(engines.kind === 'real')('the overlay network of three nodes', () => {
  let swarm: OverlaySwarm;
  const waitForCauses = (causes: Record<string, string>) =>
    until(
      async () => {
        expect(await swarm.readCauses()).toEqual(causes);
        return true;
      },
      'the health follows',
      60_000,
    );

  beforeAll(async () => {
    swarm = await startOverlaySwarm({ env: { SKEP_FULL_PROBE_SECONDS: '60' } });
  });
  afterAll(() => swarm?.system.stop());

  it('stores nothing and reads no tables while the probes pass, also with a small MTU on all hosts', async () => {
    for (const name of ['n1', 'n2', 'n3']) swarm.overlay.mtus.set(swarm.getAddress(name), 1_450);
    await swarm.waitForProbes('n2', 3);
    expect(
      await queryDatabase(swarm.system.dir, `SELECT "key" FROM "Setting" WHERE "key" = 'dataPathFaults'`),
    ).toEqual([]);
    expect(swarm.overlay.verboseInspectCount).toBe(0);
    expect(await swarm.problems.list()).toEqual([]);
    swarm.overlay.mtus.clear();
  });

  it('raises no alarm for a port that is opened just before a service uses it, even if the retest is slow', async () => {
    const { system, overlay } = swarm;
    const reopen = swarm.drop({ to: 'n2', port: 4_789 });
    const listSeverities = async (): Promise<string[]> =>
      (await system.graphql('{ problems { kind severity } }')).problems.flatMap(({ kind, severity }: any) =>
        kind === 'DATA_PATH_BLOCKED' ? severity : [],
      );
    await until(async () => (await listSeverities()).includes('NOTE'), 'the port is a note', 60_000);
    overlay.withoutCounters.add(swarm.getAddress('n2'));
    reopen();
    await swarm.deploy();
    onTestFinished(swarm.undeploy);
    const resultAtMs = system.now().getTime() + 45_000;
    await until(
      () => system.now().getTime() >= resultAtMs,
      'the retest has had no result for 45 seconds',
      60_000,
    );
    overlay.withoutCounters.clear();
    await until(async () => (await listSeverities()).length === 0, 'the note has ended', 60_000);
    expect((await swarm.problems.history()).filter(({ severity }) => severity !== 'NOTE')).toEqual([]);
  });

  it('notes a blocked port, impairs its node once a service uses it, and ends both by itself', async () => {
    const { system, problems } = swarm;
    const { eventCursor: after } = await system.graphql('{ eventCursor }');
    const earlierCount = (await problems.history()).length;
    const reopen = swarm.drop({ to: 'n3', port: 4_789 });
    await until(
      async () => {
        const { problems: all } = await system.graphql('{ problems { severity cause } }');
        expect(all).toContainEqual({
          severity: 'NOTE',
          cause: '4789/udp is blocked from n1, n2 to n3. No service uses these paths at the moment',
        });
        return true;
      },
      'the port is a note',
      60_000,
    );
    expect(await swarm.readCauses()).toEqual({});

    await swarm.deploy();
    await waitForCauses({ n3: 'DATA_PATH_BLOCKED' });
    const problem = await problems.waitFor('DATA_PATH_BLOCKED');
    expect(await problems.list()).toEqual([problem]);
    expect(problem).toMatchObject({
      severity: 'ERROR',
      what: 'overlay networks of test lose the traffic of n3',
      nextStep: {
        text: 'Open 4789/udp from n1, n2 to n3, in the firewalls of these hosts and between them. Every node must reach every other on 7946/tcp, 7946/udp and 4789/udp. Check 7946/udp yourself, because Skep cannot test it. Then test the ports',
        command: 'skep preflight --cluster test n3',
      },
    });

    await system.server.stop();
    await system.server.start();
    await waitForAgents(system.graphql);
    await swarm.waitForProbes('n2', 1);
    expect(await swarm.readCauses()).toEqual({ n3: 'DATA_PATH_BLOCKED' });
    reopen();
    await problems.waitForNone();
    const client = connect(system.server.socketUrl, system.server.adminKey);
    const subscriber = subscribe(client, healthQuery, { after });
    await subscriber.next(({ node }) => node.health.state === 'HEALTHY', 'the node has recovered');
    await client.dispose();
    expect(subscriber.received.map(({ node }) => [node.hostname, node.health.state])).toEqual([
      ['n3', 'IMPAIRED'],
      ['n3', 'HEALTHY'],
    ]);
    const history = (await problems.history())
      .slice(earlierCount)
      .filter(({ id, change }) => id === problem.id && change !== 'UPDATED');
    expect(history.map(({ change }) => change)).toEqual(['ADDED', 'REMOVED']);
  });

  it('blames no node for one blocked direction', async () => {
    const reopen = swarm.drop({ from: 'n2', to: 'n3', port: 4_789 });
    expect(await swarm.problems.waitFor('DATA_PATH_BLOCKED')).toMatchObject({
      what: 'overlay networks of test lose all traffic between n3 and n2',
      cause: '4789/udp is blocked from n2 to n3',
    });
    await swarm.waitForProbes('n1', 1);
    expect(await swarm.readCauses()).toEqual({});
    reopen();
    await swarm.problems.waitForNone();
  });

  it('finds a path that loses large packets, and names the network', async () => {
    const reopen = swarm.drop({ from: 'n2', aboveBytes: 1_420 });
    await waitForCauses({ n2: 'PATH_MTU_LOW' });
    expect(await swarm.problems.waitFor('PATH_MTU_LOW')).toMatchObject({
      cause: expect.stringContaining('packets of 1500 bytes, but the MTU is 1420 from n2 to n1, n3'),
      nextStep: {
        text: 'Raise the MTU between n2 and n1, n3 to 1500, or limit the network back to 1420: create each network that exceeds it again with --opt com.docker.network.driver.mtu=1420. Then test the path',
      },
    });
    reopen();
    await waitForCauses({});
    await swarm.problems.waitForNone();
  });

  it('impairs a healthy node whose route gets another source address, until the route is repaired', async () => {
    const [n1, n2, n3] = ['n1', 'n2', 'n3'].map(swarm.getAddress);
    swarm.overlay.routes.add({ from: swarm.getAddress('n2'), source: '192.0.2.44' });
    await waitForCauses({ n2: 'SOURCE_ADDRESS_MISMATCH' });
    await until(
      async () => {
        expect(await swarm.problems.list()).toMatchObject([
          {
            kind: 'SOURCE_ADDRESS_MISMATCH',
            severity: 'ERROR',
            what: 'overlay networks of test lose the traffic of n2',
            cause: `n2 advertises ${n2}, but its packets to n1, n3 come from 192.0.2.44 and are dropped`,
            nextStep: {
              command: `for peer in ${n1} ${n3}; do ip route replace $(ip -o route get $peer | sed 's/ src .*//') src ${n2}; done`,
            },
          },
        ]);
        return true;
      },
      'the problem names both addresses',
      60_000,
    );
    swarm.overlay.routes.clear();
    await waitForCauses({});
    await swarm.problems.waitForNone();
  });

  it('names all ports if gossip is blocked too, and what remains after half a repair', async () => {
    const { problems } = swarm;
    const reopenGossip = swarm.drop({ to: 'n2', port: 7_946 });
    const reopenData = swarm.drop({ to: 'n2', port: 4_789 });
    const allPorts = 'Open 7946/tcp, 7946/udp and 4789/udp in both directions between n2 and n1, n3';
    await waitForCauses({ n2: 'DATA_PATH_BLOCKED' });
    expect((await problems.waitFor('DATA_PATH_BLOCKED')).nextStep.text).toContain(allPorts);
    reopenData();
    await waitForCauses({ n2: 'GOSSIP_BROKEN' });
    expect(await problems.waitFor('GOSSIP_BROKEN')).toMatchObject({
      cause: expect.stringContaining('7946/tcp is blocked from n1, n3 to n2'),
      nextStep: { text: expect.stringContaining(allPorts) },
    });
    reopenGossip();
    await waitForCauses({});
    await problems.waitForNone();
    expect(swarm.overlay.verboseInspectCount).toBe(0);
  });

  it('warns of a port that holds up a maintenance, although the drained node runs no task', async () => {
    const { id } = await swarm.perform('rollMaintenance', {
      cluster: swarm.cluster,
      nodes: ['n3'],
      waitSeconds: 0,
    });
    await swarm.waitForTasks(['n3'], 0);
    const reopen = swarm.drop({ to: 'n3', port: 4_789 });
    await until(
      async () => {
        expect(await swarm.problems.find('DATA_PATH_BLOCKED')).toMatchObject({
          severity: 'WARNING',
          cause: '4789/udp is blocked from n1, n2 to n3. The maintenance of n3 waits for these paths',
        });
        return true;
      },
      'the port is a warning',
      60_000,
    );
    reopen();
    await swarm.perform('proceedMaintenance', { operation: id });
    await swarm.waitForTasks(['n3'], 1);
    await swarm.problems.waitForNone();
  });
});
