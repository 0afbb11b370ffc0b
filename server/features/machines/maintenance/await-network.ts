// Keeps a maintenance from going on until the overlay network of a node works as well as before its drain.

import { formatDirections } from '../../../hosts/format-directions.ts';
import type { Run } from '../../../operations/action.ts';
import { tryOverride } from '../../../operations/validation.ts';
import { computeDeadline, waitFor } from '../../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../../platform/failure.ts';
import { requireCluster } from '../../../swarm/clusters/find.ts';
import { extendAfterRestart } from '../../../swarm/drain/await-workload.ts';
import { hasNodeAddress, listOverlayMembers } from '../../../swarm/overlay/members.ts';
import { hasNotEnded } from '../../../swarm/tasks/tasks.ts';
import type { MaintenanceDeps } from './deps.ts';
import {
  explainResults,
  listUnknownTasks,
  type NetworkResult,
  type NetworkScope,
  testDataPaths,
  testGossip,
} from './network-check.ts';
import { defaultWorkloadDeadlineSeconds, type MaintainedNode, type MaintenancePlan } from './plan.ts';
import { formatPreflightCommand } from './preflight-command.ts';
import { formatRestartHint } from './restart-hint.ts';

const maxPeers = 4;
const pathIntervalMs = 3_000;
/** Each read of an engine's tables adds errors to its log. */
const tableIntervalMs = 5_000;
/** A test that stays inconclusive for this long becomes a warning. */
const maxInconclusiveMs = 90_000;
const cacheTimeoutMs = 15_000;

const testPaths = async (deps: MaintenanceDeps, run: Run, scope: NetworkScope): Promise<NetworkResult[]> => [
  ...(await testGossip(deps, scope)),
  ...(await testDataPaths(deps, run, scope)),
];

/** Sets `work.network`, unless an earlier server process has done so. */
export const recordNetwork = async (
  deps: MaintenanceDeps,
  run: Run,
  { clusterId }: MaintenancePlan,
  { nodeId, work }: MaintainedNode,
): Promise<void> => {
  if (work.network || work.wasDown) return;
  const members = listOverlayMembers(requireCluster(deps.clusters, clusterId), deps.hosts).filter(
    ({ host }) => hasNodeAddress(host),
  );
  const own = members.find(({ node }) => node.id === nodeId);
  // A drained peer may be in maintenance itself.
  const peers = members
    .filter(({ node }) => node.id !== nodeId)
    .sort((a, b) => Number(a.node.availability === 'DRAIN') - Number(b.node.availability === 'DRAIN'))
    .slice(0, maxPeers);
  if (!own || peers.length === 0) return;
  await Promise.all([own, ...peers].map(({ host }) => deps.dataPaths.addresses.read(host)));
  const scope = { clusterId, nodeId, peerIds: peers.map(({ node }) => node.id) };
  const results = await testPaths(deps, run, scope);
  work.network = {
    peerIds: scope.peerIds,
    working: results.flatMap(({ key, isWorking }) => (isWorking ? key : [])),
    unknownTasks: [...new Set((await listUnknownTasks(deps, scope, null)).map(({ key }) => key))],
  };
};

/**
 * Repeats a test until nothing is worse than before.
 * @param test returns what is broken or inconclusive.
 * @returns why the network is still broken at the deadline or at `shouldStop`, or null.
 */
const waitForTest = async (
  deps: MaintenanceDeps,
  run: Run,
  { clusterId }: MaintenancePlan,
  { nodeId, target: { name } }: MaintainedNode,
  options: {
    test: () => Promise<NetworkResult[]>;
    deadline: Date;
    intervalMs: number;
    shouldStop: () => boolean;
    updateStep: (detail: string) => void;
  },
): Promise<string | null> => {
  const { test, deadline, intervalMs, shouldStop, updateStep } = options;
  const brokenKeys = new Set<string>();
  const startedMs = run.clock.monotonicMs();
  let reason: string | null = null;
  let open: NetworkResult[] = [];
  await waitFor<true>(
    run,
    async () => {
      if (run.cancel.aborted) return true;
      open = await test();
      for (const { key, isWorking } of open) if (isWorking === false) brokenKeys.add(key);
      // What was found broken stays so until a test passes.
      const broken = open.filter(({ key }) => brokenKeys.has(key));
      reason = broken.length > 0 ? explainResults(deps, clusterId, broken) : null;
      if (open.length > 0) updateStep(reason ?? `the test is inconclusive: ${open[0]?.detail}`);
      const isSettled = open.length === 0 || run.clock.monotonicMs() - startedMs > maxInconclusiveMs;
      return (reason === null && isSettled) || shouldStop() ? true : null;
    },
    { deadline: extendAfterRestart(run, deadline), intervalMs },
  );
  if (reason === null && open.length > 0 && !run.cancel.aborted)
    run.warn({
      code: 'DATA_PATH_INCONCLUSIVE',
      message: `Skep could not confirm that overlay networks work again ${formatDirections(open)}: ${open[0]?.detail}; run: ${formatPreflightCommand(deps, nodeId, name)}`,
      target: nodeId,
    });
  else if (open.length === 0) updateStep(`the overlay network of ${name} works as before`);
  return reason;
};

/**
 * Waits for the gossip and the data path of a node that is back, before it takes tasks again.
 * @returns false if the operation was cancelled first.
 * @throws Failure NOT_BACK at the deadline.
 */
export const waitForPaths = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  node: MaintainedNode,
): Promise<boolean> => {
  const {
    nodeId,
    target: { name },
    work,
  } = node;
  const { network } = work;
  if (!network?.working.length) return true;
  const scope = { clusterId: plan.clusterId, nodeId, peerIds: network.peerIds };
  let open: NetworkResult[] = [];
  const test = async (): Promise<NetworkResult[]> => {
    const results = (await testPaths(deps, run, scope)).filter(({ key }) => network.working.includes(key));
    // One peer may be away. Without any, or before the node's agent has reported, nothing new is known.
    const isComplete = network.working.every((key) => results.some(({ kind }) => key.startsWith(`${kind} `)));
    const found = results.filter(({ isWorking }) => !isWorking);
    if (isComplete || found.length > 0) open = found;
    else if (open.length === 0)
      open = [
        {
          kind: 'port',
          key: '',
          isWorking: null,
          from: name,
          to: 'other nodes',
          detail: 'the agents are not ready for the test',
        },
      ];
    return open;
  };
  await run.step('check network', nodeId, async (updateStep) => {
    const deadline = computeDeadline(
      run.clock,
      new Date(work.wentOn?.at ?? work.since),
      plan.backDeadlineSeconds,
    );
    const options = { test, deadline, intervalMs: pathIntervalMs, shouldStop: () => false, updateStep };
    const reason = await waitForTest(deps, run, plan, node, options);
    if (reason !== null && !run.cancel.aborted)
      throw new Failure(
        'NOT_BACK',
        `the network of ${name} did not come back within ${plan.backDeadlineSeconds} seconds${work.skipsDrain ? '' : ', so it stays in drain'}: ${reason}`,
        formatRestartHint(
          `repair it, and test it with ${formatPreflightCommand(deps, nodeId, name)}`,
          name,
          work,
        ),
      );
  });
  return !run.cancel.aborted;
};

/** The tables are compared with the cached tasks, which follow the managers a moment later. */
const waitForCachedTasks = async (
  { workload, state }: MaintenanceDeps,
  run: Run,
  clusterId: string,
): Promise<void> => {
  const current = await workload.ofCluster(clusterId).catch(ignoreFailure);
  const started = (current?.tasks ?? []).filter((task) => task.state === 'RUNNING');
  const isCached = ({ id, serviceId }: (typeof started)[number]): boolean =>
    serviceId === null ||
    state
      .tasks(clusterId, serviceId)
      .some((task) => task.id === id && (task.state === 'RUNNING' || !hasNotEnded(task)));
  if (state.readAt(clusterId).tasks !== null)
    await waitFor(run, async () => started.every(isCached) || null, {
      timeoutMs: cacheTimeoutMs,
      intervalMs: 250,
    });
};

/**
 * Waits until the engines of a node and its peers know the tasks on their overlay networks.
 * @throws Failure WORKLOAD_INCOMPLETE at the deadline, unless that is overridden.
 */
export const waitForTables = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  node: MaintainedNode,
): Promise<void> => {
  const {
    nodeId,
    target: { name },
    work,
  } = node;
  const { network } = work;
  if (!network || work.waitEndedBy !== undefined || run.cancel.aborted) return;
  const scope = { clusterId: plan.clusterId, nodeId, peerIds: network.peerIds };
  let viewerIds: Set<string> | null = null;
  const test = async (): Promise<NetworkResult[]> => {
    const open = (await listUnknownTasks(deps, scope, viewerIds)).filter(
      ({ key }) => !network.unknownTasks.includes(key),
    );
    viewerIds = new Set(open.map(({ viewerId }) => viewerId));
    return open;
  };
  const seconds = plan.workloadDeadlineSeconds ?? defaultWorkloadDeadlineSeconds;
  const shouldStop = (): boolean => work.waitEndedBy !== undefined;
  await run.step('await names', nodeId, async (updateStep) => {
    await waitForCachedTasks(deps, run, plan.clusterId);
    const deadline = computeDeadline(run.clock, new Date(work.activatedAt ?? work.since), seconds);
    const reason = await waitForTest(deps, run, plan, node, {
      test,
      deadline,
      intervalMs: tableIntervalMs,
      shouldStop,
      updateStep,
    });
    if (reason === null) return;
    if (!shouldStop() && !run.cancel.aborted && !tryOverride(run.operation, 'WORKLOAD_INCOMPLETE'))
      throw new Failure(
        'WORKLOAD_INCOMPLETE',
        `${name} is back, but its services did not find each other after ${seconds} seconds: ${reason}`,
        'repair that, then start the maintenance again for the remaining nodes',
      );
    run.warn({
      code: 'WORKLOAD_INCOMPLETE',
      message: `stopped waiting for the network of ${name}: ${reason}`,
      target: nodeId,
    });
  });
};
