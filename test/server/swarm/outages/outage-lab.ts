// A swarm whose outages and gaps a test reads, and the failures of managers that run on both kinds of engine.
import { expect } from 'vitest';
import { at } from '../../../support/at.ts';
import { callDocker } from '../../../support/docker.ts';
import { createPerform } from '../../../support/perform.ts';
import { type Member, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

export type OutageLab = Awaited<ReturnType<typeof startOutageLab>>;

type Period = Record<string, any> & { id: string; startedAt: string; endedAt: string | null };
type Filter = Record<string, unknown>;

export const outagesQuery = `query($filter: OutageFilter) { outages(filter: $filter) { edges { node {
  id clusterId nodeId hostId machineName startedAt endedAt durationSeconds isStartExact isEndExact cause endReason summary
} } } }`;
export const gapsQuery = `query($filter: ObservationGapFilter) { observationGaps(filter: $filter) { edges { node {
  id clusterId startedAt endedAt durationSeconds cause summary
} } } }`;

/** Real engines need up to a minute for an election and the heartbeats after it. */
const timeoutMs = 120_000;

export const toMs = (time: string | null): number => Date.parse(time ?? '');

export const startOutageLab = async ({
  managers,
  ...options
}: Parameters<typeof startSystem>[0] & { managers: number }) => {
  const system = await startSystem(options);
  const cluster = await system.formSwarm({ managers });
  const perform = createPerform(system.server.url, system.server.adminKey);
  const toNodes = ({ edges }: { edges: { node: Period }[] }): Period[] => edges.map(({ node }) => node);
  const listOutages = async (filter: Filter = {}): Promise<Period[]> =>
    toNodes((await system.graphql(outagesQuery, { filter })).outages);
  const listGaps = async (filter: Filter = {}): Promise<Period[]> =>
    toNodes((await system.graphql(gapsQuery, { filter })).observationGaps);
  const readNode = async (ref: string) =>
    (
      await system.graphql(
        'query($ref: NodeRef!) { node(ref: $ref) { status { state } managerStatus { leader reachability } } }',
        { ref },
      )
    ).node;
  const getNodeId = async ({ host }: Member): Promise<string> =>
    (await callDocker<{ Swarm: { NodeID: string } }>(host, 'GET', '/info')).Swarm.NodeID;
  const nowMs = (): number => system.now().getTime();
  return {
    system,
    cluster,
    listOutages,
    listGaps,
    readNode,
    getNodeId,
    nowMs,
    member: (index: number): Member => at(system.members, index),
    succeed: async (mutation: string, input: Record<string, unknown>) => {
      const operation = await perform(mutation, input);
      expect(operation, `${mutation}: ${operation.failure?.message}`).toMatchObject({ state: 'SUCCEEDED' });
      return operation;
    },
    /** Waits for the machine's newest outage, if it was ongoing at `sinceMs` or later. */
    waitForOutage: ({ hostId }: Member, ongoing: boolean, sinceMs: number): Promise<Period> =>
      until(
        async () =>
          (await listOutages({ machines: [hostId], ongoing, since: new Date(sinceMs).toISOString() }))[0],
        `an outage has ${ongoing ? 'begun' : 'ended'}`,
        timeoutMs,
      ),
    waitForGap: (cause: string, ongoing: boolean, sinceMs: number): Promise<Period> =>
      until(
        async () =>
          (await listGaps({ since: new Date(sinceMs).toISOString() })).find(
            (gap) => gap.cause === cause && (gap.endedAt === null) === ongoing,
          ),
        `a gap has ${ongoing ? 'begun' : 'ended'}`,
        timeoutMs,
      ),
    waitForState: (nodeId: string, state: string): Promise<boolean> =>
      until(async () => (await readNode(nodeId)).status.state === state, `the node is ${state}`, timeoutMs),
  };
};

const waitUntilHealthy = (lab: OutageLab): Promise<boolean> =>
  until(
    async () => {
      const { cluster, nodes } = await lab.system.graphql(
        'query($id: ID!) { cluster(id: $id) { state } nodes { edges { node { status { state } } } } }',
        { id: lab.cluster },
      );
      const areReady = nodes.edges.every(({ node }: any) => node.status.state === 'READY');
      return (
        cluster.state === 'HEALTHY' && areReady && (await lab.listOutages({ ongoing: true })).length === 0
      );
    },
    'the cluster is healthy',
    timeoutMs,
  );

/** The first three members must be managers. */
export const checkLeaderOutage = async (lab: OutageLab): Promise<void> => {
  await waitUntilHealthy(lab);
  const leader = await until(async () => {
    for (const member of lab.system.members.slice(0, 3))
      if ((await lab.readNode(await lab.getNodeId(member))).managerStatus.leader) return member;
    return null;
  }, 'there is a leader');
  const nodeId = await lab.getNodeId(leader);
  const beforeMs = lab.nowMs();
  let restartedMs = 0;
  // Docker lists a former leader as Unknown and Unreachable for 30 seconds, and only then as Down.
  await lab.system.whileHolding('nodeDown', async () => {
    await leader.host.stop();
    await lab.waitForOutage(leader, true, beforeMs);
    await until(
      async () => (await lab.readNode(nodeId)).status.state !== 'READY',
      'there is a new leader',
      timeoutMs,
    );
    restartedMs = lab.nowMs();
    await leader.host.start();
    await waitUntilHealthy(lab);
  });
  const outages = await lab.listOutages({ since: new Date(beforeMs).toISOString() });
  expect(outages).toMatchObject([
    { nodeId, cause: 'ENGINE_DOWN', endReason: 'RECOVERED', isStartExact: true },
  ]);
  const { startedAt, endedAt } = at(outages, 0);
  expect(toMs(startedAt)).toBeGreaterThanOrEqual(beforeMs);
  expect(toMs(startedAt)).toBeLessThan(restartedMs);
  expect(toMs(endedAt)).toBeGreaterThanOrEqual(restartedMs);
};

/** The first three members must be the only managers. */
export const checkQuorumLoss = async (lab: OutageLab): Promise<void> => {
  await waitUntilHealthy(lab);
  const stopped = lab.system.members.slice(1, 3);
  const beforeMs = lab.nowMs();
  await Promise.all(stopped.map(({ host }) => host.stop()));
  const begun = await Promise.all(stopped.map((member) => lab.waitForOutage(member, true, beforeMs)));
  const gap = await lab.waitForGap('NO_QUORUM', true, beforeMs);
  expect(gap.summary).toMatch(/^Skep has not seen test for [\w ]+: its managers have no quorum\.$/);
  const restartedMs = lab.nowMs();
  await Promise.all(stopped.map(({ host }) => host.start()));
  await waitUntilHealthy(lab);
  expect(await lab.waitForGap('NO_QUORUM', false, restartedMs)).toMatchObject({ id: gap.id });
  const outages = await lab.listOutages({ since: new Date(beforeMs).toISOString() });
  expect(outages.map(({ id }) => id).sort(), JSON.stringify(outages)).toEqual(
    begun.map(({ id }) => id).sort(),
  );
  for (const outage of outages) {
    expect(outage).toMatchObject({ cause: 'ENGINE_DOWN', isStartExact: true, isEndExact: true });
    expect(toMs(outage.startedAt)).toBeGreaterThanOrEqual(beforeMs);
    expect(toMs(outage.startedAt)).toBeLessThan(restartedMs);
    expect(toMs(outage.endedAt)).toBeGreaterThanOrEqual(restartedMs);
  }
};
