// Reads the join token from a manager, and sends it to the agent of the joining host.

import { toLabelMap } from '../../../../shared/labels.ts';
import { findHost } from '../../../hosts/actions.ts';
import { changeHost } from '../../../hosts/agents/commands.ts';
import type { Run, UpdateStep } from '../../../operations/action.ts';
import { defaultListenAddr } from '../../clusters/actions/init.ts';
import type { ExpectationDetails } from '../../clusters/changes/attribution.ts';
import { anyValue, joinedPath } from '../../clusters/changes/attribution.ts';
import { getCurrentQuorum } from '../../clusters/health/quorum.ts';
import type { Availability, NodeObservation } from '../../clusters/observe/observation.ts';
import { confirmWrites } from '../../nodes/confirm-writes.ts';
import { toEngineAvailability } from '../../nodes/requests.ts';
import { computeTokenFingerprint, readJoinToken } from '../../tokens/join-tokens.ts';
import type { MembershipDeps } from '../deps.ts';
import { checkNoLeftoverTasks } from '../leftover-tasks.ts';
import { explainJoinError, listJoinManagers } from './join-managers.ts';
import type { JoinPlan, PlannedHost } from './join-plan.ts';
import { isInstallLine } from './join-plan.ts';
import { waitForMembership } from './observe-join.ts';

/** A join responds in 0.1 to 0.7 seconds, or in 20 with a wrong address. */
const joinTimeoutMs = 75_000;

/**
 * Makes the engine join.
 * @param availability what the node will have at the end of its join.
 * @returns the new node's id.
 */
type SendJoin = (
  requested: PlannedHost,
  availability: Availability,
  updateStep: UpdateStep,
  beforeSend?: () => Promise<void>,
) => Promise<string>;

/** What the joins of one operation share. */
export type JoinContext = { run: Run; plan: JoinPlan; sendJoin: SendJoin };

const toCommandStep = (hostId: string): string => `join:${hostId}`;

/** Whether this operation sent the join to the host before the server was restarted. */
export const wasJoinSent = ({ commands }: MembershipDeps, run: Run, hostId: string): Promise<boolean> =>
  commands.hasPrevious(run, toCommandStep(hostId));

/** @param send returns the new node's id. */
export const runJoinStep = (
  run: Run,
  hostId: string,
  send: (updateStep: UpdateStep) => Promise<string>,
): Promise<string> => run.step('join', hostId, send, (nodeId) => `node ${nodeId}`);

export const createSendJoin = (deps: MembershipDeps, run: Run, plan: JoinPlan): SendJoin => {
  const { cluster: clusterId } = plan;

  let writeCheck: Promise<void> | undefined;
  /**
   * An engine repeats a certificate request that takes five seconds, and each request adds a node (swarmkit
   * ca/certificates.go). So no host joins while writes are stalled. A single manager waits for no other.
   */
  const confirmWritesOnce = async (
    nodes: readonly NodeObservation[],
    updateStep: UpdateStep,
  ): Promise<void> => {
    const leader = nodes.find(({ managerStatus }) => managerStatus?.leader);
    if (leader && getCurrentQuorum(nodes).managers > 1)
      writeCheck ??= confirmWrites(deps, run, { clusterId, nodeId: leader.id, stepKey: 'join' }, updateStep);
    await writeCheck;
  };

  return async (requested, availability, updateStep, beforeSend) => {
    const { host: hostId, labels } = requested;
    const { token } = await readJoinToken(deps, clusterId, plan.role);
    const { nodes } = await deps.read.fresh(clusterId);
    if (!(await wasJoinSent(deps, run, hostId))) {
      // The host may have been a member during validation, and have left with docker since.
      const host = findHost(deps.hosts, hostId, null);
      if (host.report?.swarm?.localState === 'INACTIVE') await checkNoLeftoverTasks(deps, host);
      await confirmWritesOnce(nodes, updateStep);
    }
    const managers = listJoinManagers(nodes);
    const startsDrained = labels.length > 0 || isInstallLine(run.operation.actor);
    const details: ExpectationDetails = {
      availability,
      labels: toLabelMap(labels),
      tokenFingerprint: computeTokenFingerprint(token),
    };
    await beforeSend?.();
    const { outcome, result } = await changeHost(deps.commands, {
      run,
      hostId,
      step: toCommandStep(hostId),
      body: {
        kind: 'JoinSwarm',
        token,
        remoteAddrs: managers.flatMap(({ managerStatus }) => managerStatus?.address ?? []),
        advertiseAddr: requested.advertiseAddr,
        listenAddr: requested.listenAddr ?? defaultListenAddr,
        dataPathAddr: requested.dataPathAddr,
        availability: toEngineAvailability(startsDrained ? 'DRAIN' : availability),
        cluster: clusterId,
      },
      expectations: [{ clusterId, subjectId: hostId, path: joinedPath, value: anyValue, details }],
      workTimeoutMs: joinTimeoutMs,
    }).catch((error: unknown) => {
      throw explainJoinError(error, managers[0]);
    });
    return outcome === 'DONE' ? result.nodeId : waitForMembership(deps, run, clusterId, hostId);
  };
};
