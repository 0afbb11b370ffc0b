// Makes an engine leave its swarm, and waits until the managers have noticed.

import type { SwarmReport } from '../../../../protocol/report.ts';
import { changeHost } from '../../../hosts/agents/commands.ts';
import type { Run } from '../../../operations/action.ts';
import { waitUntilObserved } from '../../../operations/wait.ts';
import { Failure } from '../../../platform/failure.ts';
import type { ExpectationDetails } from '../../clusters/changes/attribution.ts';
import { leftPath } from '../../clusters/changes/attribution.ts';
import type { Cluster } from '../../clusters/cluster.ts';
import { parseSwarmSettings } from '../../clusters/settings.ts';
import type { MembershipDeps } from '../deps.ts';
import { stopLeftoverTasks } from './stop-leftover-tasks.ts';

/**
 * A node does not announce that it left. The managers mark it Down after three missed heartbeats, or six
 * under a new leader. The default heartbeat period is 5 seconds.
 */
const getDownTimeoutMs = (cluster: Cluster | null): number => {
  const seconds = cluster?.swarm ? parseSwarmSettings(cluster.swarm.spec).heartbeatPeriodSeconds : 0;
  return 60_000 + 6_000 * (seconds || 5);
};

const hasLeft = ({ localState }: SwarmReport): boolean => localState === 'INACTIVE';

/**
 * An engine gives up a leave if its tasks hang for 15 seconds, as they do without the node's address. It has then
 * stopped its node, and only a second leave ends its membership (moby daemon/cluster/noderunner.go, Stop).
 */
const isHalfLeft = ({ localState, nodeId }: SwarmReport): boolean =>
  localState === 'ACTIVE' && nodeId === null;

/**
 * Makes the engine leave, and waits until it reports being in no swarm and its tasks have stopped.
 * @param force leave even as a manager, which the raft group then still counts.
 */
export const leaveHost = async (
  deps: MembershipDeps,
  run: Run,
  hostId: string,
  nodeId: string,
  force = false,
): Promise<void> => {
  await run.step('leave', hostId, async () => {
    const clusterId = deps.hosts.find(hostId)?.memberships[0]?.clusterId;
    const details: ExpectationDetails = { isForced: force };
    const sendLeave = (step: string, currentNodeId: string) =>
      changeHost(deps.commands, {
        run,
        hostId,
        step: `${step}:${hostId}`,
        body: { kind: 'LeaveSwarm', nodeId: currentNodeId, force },
        expectations: clusterId
          ? [{ clusterId, subjectId: hostId, path: leftPath, value: nodeId, details }]
          : [],
      });
    const waitForSwarm = (isExpected: (swarm: SwarmReport) => boolean): Promise<SwarmReport> =>
      waitUntilObserved(
        run,
        async () => {
          const swarm = deps.hosts.find(hostId)?.report?.swarm;
          return swarm && isExpected(swarm) && swarm;
        },
        () =>
          new Failure('OUTCOME_UNKNOWN', 'the host did not leave in time', 'check the host: skep host ls'),
        { intervalMs: 50 },
      );
    const { outcome } = await sendLeave('leave', nodeId);
    if (
      outcome === 'UNKNOWN' &&
      isHalfLeft(await waitForSwarm((swarm) => hasLeft(swarm) || isHalfLeft(swarm)))
    )
      await sendLeave('finish-leave', '');
    await waitForSwarm(hasLeft);
  });
  await stopLeftoverTasks(deps, run, hostId);
};

/** Waits until the managers report the node as Down or no longer list it. */
export const awaitDown = async (
  deps: MembershipDeps,
  run: Run,
  clusterId: string,
  nodeId: string,
): Promise<void> => {
  await run.step('await down', nodeId, async () => {
    await waitUntilObserved(
      run,
      async () => {
        const node = (await deps.read.fresh(clusterId)).nodes.find(({ id }) => id === nodeId);
        return !node || node.status.state === 'DOWN';
      },
      () =>
        new Failure(
          'NOT_OBSERVED',
          `node ${nodeId} did not become Down in time`,
          'check the node: skep node ls',
        ),
      { timeoutMs: getDownTimeoutMs(deps.clusters.find(clusterId)), intervalMs: 250 },
    );
  });
};
