// A maintenance waits until the overlay network works as well as before, on simulated engines.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { engines } from '../../../../support/engines.ts';
import { type OverlaySwarm, startOverlaySwarm } from '../../../../support/overlay-swarm.ts';
import { operationFields } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

describe.skipIf(engines.kind === 'real')('a maintenance and the overlay network', () => {
  let swarm: OverlaySwarm;

  const read = async (id: string) =>
    (await swarm.system.graphql(`query($id: ID!) { operation(id: $id) { ${operationFields} } }`, { id }))
      .operation;
  const waitForStep = (id: string, name: string, text = '') =>
    until(async () => {
      const { steps } = await read(id);
      expect(steps).toContainEqual(
        expect.objectContaining({ name, state: 'RUNNING', detail: expect.stringContaining(text) }),
      );
      return true;
    }, `the step ${name} waits`);
  const waitForEnd = (id: string) =>
    until(async () => ((await read(id)).endedAt ? read(id) : null), 'it has ended', 60_000);
  const readAvailabilities = async (): Promise<string[]> => {
    const { nodes } = await swarm.system.graphql('{ nodes { edges { node { hostname availability } } } }');
    return nodes.edges.map(({ node }: any) => `${node.hostname} ${node.availability}`).sort();
  };
  /** Starts a maintenance, and changes the network while its first node is drained. */
  const roll = async (nodes: string[], change: () => void, input = {}): Promise<string> => {
    const { id } = await swarm.perform('rollMaintenance', {
      cluster: swarm.cluster,
      nodes,
      waitSeconds: 0,
      ...input,
    });
    await waitForStep(id, 'go-ahead');
    change();
    await swarm.perform('proceedMaintenance', { operation: id });
    return id;
  };

  beforeAll(async () => {
    swarm = await startOverlaySwarm({ env: { SKEP_NETWORK_PROBES: 'off' } });
    await swarm.deploy();
  });
  afterAll(() => swarm?.system.stop());

  it.each([
    [
      { to: 'n2', port: 4_789 },
      'the traffic of overlay networks is blocked from n1, n3 to n2; every node must reach every other on 7946/tcp, 7946/udp and 4789/udp',
    ],
    [{ from: 'n2', port: 7_946 }, '7946/tcp is blocked from n2 to n1, n3'],
    [{ from: 'n2', aboveBytes: 1_400 }, 'large packets of overlay networks are lost from n2 to n1, n3'],
  ])('keeps a node drained that returns with %j', async (rule, text) => {
    const id = await roll(['n2'], () => swarm.drop(rule));
    await waitForStep(id, 'check network', text);
    expect(await readAvailabilities()).toEqual(['n1 ACTIVE', 'n2 DRAIN', 'n3 ACTIVE']);
    swarm.overlay.rules.clear();
    expect(await waitForEnd(id)).toMatchObject({ state: 'SUCCEEDED', warnings: [] });
  });

  it('keeps a node drained until it has rejoined gossip', async () => {
    const id = await roll(['n2'], () => swarm.overlay.withoutGossip.add(swarm.getAddress('n2')));
    await waitForStep(id, 'check network', 'gossip does not work yet');
    expect(await readAvailabilities()).toEqual(['n1 ACTIVE', 'n2 DRAIN', 'n3 ACTIVE']);
    swarm.overlay.withoutGossip.clear();
    expect(await waitForEnd(id)).toMatchObject({ state: 'SUCCEEDED', warnings: [] });
  });

  it('does not wait for a fault that was there before', async () => {
    swarm.drop({ from: 'n3', to: 'n2', port: 4_789 });
    expect(await waitForEnd(await roll(['n2'], () => undefined))).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('drains no other node until the engines know the tasks again', async () => {
    const id = await roll(['n2', 'n3'], () => swarm.overlay.emptyTables.add(swarm.getAddress('n1')));
    await waitForStep(id, 'await names', 'Docker on n1 has not learned of the tasks of web on n2, n3 yet');
    expect(await readAvailabilities()).toEqual(['n1 ACTIVE', 'n2 ACTIVE', 'n3 ACTIVE']);
    swarm.overlay.emptyTables.clear();
    await waitForStep(id, 'go-ahead', 'n3');
    await swarm.perform('proceedMaintenance', { operation: id });
    expect(await waitForEnd(id)).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('fails at the deadline, and leaves the node drained', async () => {
    const id = await roll(['n2', 'n3'], () => swarm.drop({ to: 'n2', port: 4_789 }), {
      backDeadlineSeconds: 3,
    });
    const { targets } = await waitForEnd(id);
    expect(targets).toMatchObject([
      {
        state: 'FAILED',
        failure: { code: 'NOT_BACK', message: expect.stringContaining('blocked from n1, n3 to n2') },
      },
      { state: 'SKIPPED' },
    ]);
    expect(await readAvailabilities()).toEqual(['n1 ACTIVE', 'n2 DRAIN', 'n3 ACTIVE']);
  });
});
