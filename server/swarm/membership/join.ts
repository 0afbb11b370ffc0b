// The joinHosts action runs `docker swarm join` on each host, with a token that is never shown to the caller.
// https://docs.docker.com/engine/swarm/join-nodes/

import { findHost } from '../../hosts/actions.ts';
import { changeHost } from '../../hosts/agents/commands.ts';
import { defineAction, type Run, type UpdateStep } from '../../operations/action.ts';
import { defineMutation } from '../../operations/mutation.ts';
import type { Target } from '../../operations/operation.ts';
import { markUnchanged } from '../../operations/unchanged.ts';
import { waitUntilObserved } from '../../operations/wait.ts';
import { writesTargetNodes } from '../../operations/writes.ts';
import { diffValues } from '../../platform/changes.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import { defaultListenAddr } from '../clusters/actions/init.ts';
import { anyValue, type ExpectationDetails, joinedPath } from '../clusters/changes/attribution.ts';
import { correctJoinSettings, type JoinSettings } from '../clusters/changes/history-entry.ts';
import { pickUserFields } from '../clusters/changes/node-changes.ts';
import { getCurrentQuorum } from '../clusters/health/quorum.ts';
import type { Availability, NodeObservation } from '../clusters/observe/observation.ts';
import { setAvailability, toEngineAvailability } from '../nodes/availability.ts';
import { confirmWrites } from '../nodes/confirm-writes.ts';
import { updateLabels } from '../nodes/labels.ts';
import { awaitWrites, orderPromotions, sortTargets } from '../nodes/roles.ts';
import { authorizeJoinRole } from '../tokens/join-permissions.ts';
import { readJoinToken } from '../tokens/join-tokens.ts';
import { predictNode } from './future-node.ts';
import {
  findAttemptedNodeId,
  isFromEarlierAttempt,
  isInstallLine,
  joinByLine,
  passNodeToLine,
} from './install-command-join.ts';
import { storeBlockedPaths } from './join-findings.ts';
import { explainJoinError, listJoinManagers } from './join-managers.ts';
import { findMemberNodeId, type JoinPlan, joinInputSchema, type PlannedHost } from './join-plan.ts';
import { listMembers, updateMember } from './repeated-join.ts';
import { resolveJoin } from './resolve-join.ts';
import { listUnfinishedJoins, warnAboutUnfinishedJoins } from './unfinished-joins.ts';
import { type JoinDeps, validateJoin } from './validate-join.ts';

/**
 * A join responds in 0.1 to 0.7 seconds, or in 20 with a wrong address. The node then appears within a
 * second.
 */
const observeTimeoutMs = 60_000;
const joinTimeoutMs = 75_000;

const toJoinStep = (hostId: string): string => `join:${hostId}`;

const toLabelMap = (labels: PlannedHost['labels']): Record<string, string> =>
  Object.fromEntries(labels.map(({ key, value }) => [key, value]));

/** Gives the operation's record the settings of a new node, in place of the steps that led to them. */
const recordJoined = (run: Run, nodeId: string, { labels = {}, ...settings }: JoinSettings): void => {
  run.operation.changes = run.operation.changes.filter(({ path }) => !path.startsWith(`${nodeId}.`));
  run.changed(nodeId, diffValues({ labels: {} }, { labels, ...settings }));
};

export const joinHostsMutation = defineMutation('joinHosts', 'host:join', joinInputSchema, [
  'node:label',
  'node:availability',
  'node:promote',
]);

export const joinHostsAction = (deps: JoinDeps) => {
  const { clusters, hosts, commands, read } = deps;

  const writeChecks = new WeakMap<Run, Promise<void>>();
  /**
   * An engine repeats a certificate request that takes five seconds, and each request adds a node (swarmkit
   * ca/certificates.go). So no host joins while writes are stalled. A single manager waits for no other.
   */
  const confirmWritesOnce = (
    run: Run,
    clusterId: string,
    nodes: readonly NodeObservation[],
    setDetail: UpdateStep,
  ): Promise<void> | undefined => {
    const leader = nodes.find(({ managerStatus }) => managerStatus?.leader);
    if (leader && getCurrentQuorum(nodes).managers > 1 && !writeChecks.has(run))
      writeChecks.set(
        run,
        confirmWrites(deps, run, { clusterId, nodeId: leader.id, stepKey: 'join' }, setDetail),
      );
    return writeChecks.get(run);
  };

  /**
   * Makes the engine join.
   * @returns the new node's id.
   */
  const join = async (
    run: Run,
    plan: JoinPlan,
    requested: PlannedHost,
    availability: Availability,
    setDetail: UpdateStep,
    beforeSend?: () => Promise<void>,
  ): Promise<string> => {
    const { host: hostId, labels } = requested;
    const startsDrained = labels.length > 0 || isInstallLine(run.operation.actor);
    const details: ExpectationDetails = {
      availability,
      labels: toLabelMap(labels),
    };
    const { token } = await readJoinToken(deps, plan.cluster, plan.role);
    const { nodes } = await read.fresh(plan.cluster);
    if (!(await commands.hasPrevious(run, toJoinStep(hostId))))
      await confirmWritesOnce(run, plan.cluster, nodes, setDetail);
    const managers = listJoinManagers(nodes);
    const remoteAddrs = managers.flatMap(({ managerStatus }) => managerStatus?.address ?? []);
    await beforeSend?.();
    const { outcome, result } = await changeHost(commands, {
      run,
      hostId,
      step: toJoinStep(hostId),
      body: {
        kind: 'JoinSwarm',
        token,
        remoteAddrs,
        advertiseAddr: requested.advertiseAddr,
        listenAddr: requested.listenAddr ?? defaultListenAddr,
        dataPathAddr: requested.dataPathAddr,
        availability: toEngineAvailability(startsDrained ? 'DRAIN' : availability),
        cluster: plan.cluster,
      },
      expectations: [
        { clusterId: plan.cluster, subjectId: hostId, path: joinedPath, value: anyValue, details },
      ],
      workTimeoutMs: joinTimeoutMs,
    }).catch((error: unknown) => {
      throw explainJoinError(error, managers[0]);
    });
    if (outcome === 'DONE') return result.nodeId;
    return waitUntilObserved(
      run,
      async () => {
        await read.fresh(plan.cluster).catch(ignoreFailure);
        return findMemberNodeId(findHost(hosts, hostId, null), clusters, plan.cluster);
      },
      () =>
        new Failure(
          'OUTCOME_UNKNOWN',
          'the host did not become a member in time',
          'check the host: skep host ls',
        ),
      { timeoutMs: observeTimeoutMs },
    );
  };

  /**
   * Whether the host's own report confirms the join, or its agent is offline. The next operation is validated
   * against that report.
   */
  const isReported = (hostId: string, nodeId: string, role: JoinPlan['role']): boolean => {
    if (!deps.agentConnections.get(hostId)) return true;
    const swarm = hosts.find(hostId)?.report?.swarm;
    return swarm?.nodeId === nodeId && (role === 'WORKER' || swarm.controlAvailable);
  };

  const waitUntilReady = (run: Run, plan: JoinPlan, hostId: string, nodeId: string) =>
    waitUntilObserved(
      run,
      async () => {
        const node = (await read.fresh(plan.cluster)).nodes.find(({ id }) => id === nodeId);
        return (
          isReported(hostId, nodeId, plan.role) &&
          // A read publishes the node only after that report.
          clusters.findByNode(nodeId) !== null &&
          node?.status.state === 'READY' &&
          (plan.role === 'WORKER' || node.managerStatus?.reachability === 'REACHABLE')
        );
      },
      () =>
        new Failure(
          'NOT_OBSERVED',
          `the engine has joined, but its node did not become ${plan.role === 'WORKER' ? 'Ready' : 'a reachable manager'} in time`,
          'check the node: skep node ls',
        ),
      { timeoutMs: observeTimeoutMs, intervalMs: 50 },
    );

  const recordUnfinishedJoin = (clusterId: string, nodeId: string): Promise<void> =>
    clusters.change(clusterId, ({ nodes }, { $sql }) => {
      const node = nodes.get(nodeId);
      if (node) correctJoinSettings($sql, nodeId, pickUserFields(node));
      return null;
    });

  const joinNewNode = async (
    run: Run,
    plan: JoinPlan,
    requested: PlannedHost,
    memberId: string | null,
  ): Promise<void> => {
    const { host: hostId, labels } = requested;
    const availability = plan.availability ?? requested.kept ?? 'ACTIVE';
    const nodeId =
      memberId ??
      (await run.step(
        'join',
        hostId,
        (setDetail) => join(run, plan, requested, availability, setDetail),
        (id) => `node ${id}`,
      ));
    try {
      await run.step('observe', hostId, () => waitUntilReady(run, plan, hostId, nodeId));
      await hosts.change(hostId, { membership: { nodeId, clusterId: plan.cluster } }, run.operation.id);
      await storeBlockedPaths(deps, run, plan, hostId);
      await passNodeToLine(deps, plan, hostId, nodeId);
      if (plan.role === 'MANAGER') await awaitWrites(deps, run, plan.cluster, nodeId, hostId);
      const pinLabels = deps.listPinLabels(plan.cluster, hostId);
      if (labels.length + pinLabels.length > 0)
        await updateLabels(deps, run, plan.cluster, nodeId, { set: [...labels, ...pinLabels], remove: [] });
      if (labels.length > 0) await setAvailability(deps, run, plan.cluster, nodeId, availability);
      recordJoined(run, nodeId, {
        labels: toLabelMap([...labels, ...pinLabels]),
        role: plan.role,
        availability,
      });
    } catch (error) {
      if (labels.length > 0 && error instanceof Failure) await recordUnfinishedJoin(plan.cluster, nodeId);
      throw error;
    }
  };

  const joinForLine = async (
    run: Run,
    plan: JoinPlan,
    requested: PlannedHost,
    hasStarted: boolean,
  ): Promise<void> => {
    const { host: hostId } = requested;
    const availability = plan.availability ?? 'ACTIVE';
    // The history already has the join of an earlier attempt, and gets the remaining changes one by one.
    const isNew = hasStarted || findAttemptedNodeId(findHost(hosts, hostId, null)) === null;
    // Webhooks get the entry of the join before the line decides on a hold, so the entry must foresee that.
    let isHoldExpected = false;
    const connection = deps.agentConnections.get(hostId);
    const joinWithExpectedSettings = async (setDetail: UpdateStep, beforeSend: () => Promise<void>) => {
      const host = findHost(hosts, hostId, null);
      // A correction of the entry has the labels in Docker's order.
      const labels = requested.labels.toSorted((a, b) => (a.key < b.key ? -1 : 1));
      const node = predictNode(host, { role: plan.role, labels });
      isHoldExpected =
        availability === 'ACTIVE' && (await deps.findJoinHold(run, plan.cluster, host, node)) !== null;
      const expected = isHoldExpected ? 'DRAIN' : availability;
      return join(run, plan, { ...requested, labels }, expected, setDetail, beforeSend);
    };
    try {
      const nodeId = await joinByLine(deps, run, plan, requested, {
        isNew,
        join: (beforeSend) =>
          run.step(
            'join',
            hostId,
            (setDetail) => joinWithExpectedSettings(setDetail, beforeSend),
            (id) => `node ${id}`,
          ),
        waitUntilReady: (id) => run.step('observe', hostId, () => waitUntilReady(run, plan, hostId, id)),
      });
      if (!isNew || isFromEarlierAttempt(plan, nodeId)) return;
      const isHeld = hosts.find(hostId)?.autoJoin?.state === 'HELD';
      // The join of a machine that seemed to have died is recorded as drained.
      const wasInterrupted = hasStarted || deps.agentConnections.get(hostId) !== connection;
      if (isHeld || isHoldExpected || wasInterrupted) await recordUnfinishedJoin(plan.cluster, nodeId);
      const labels = toLabelMap(requested.labels);
      recordJoined(run, nodeId, { labels, role: plan.role, availability: isHeld ? 'DRAIN' : availability });
    } catch (error) {
      const nodeId = hosts.find(hostId)?.report?.swarm?.nodeId;
      const isOwn = nodeId && clusters.find(plan.cluster)?.nodes.get(nodeId)?.hostId === hostId;
      if (isNew && isOwn && error instanceof Failure) await recordUnfinishedJoin(plan.cluster, nodeId);
      throw error;
    }
  };

  const joinTarget = async (run: Run, plan: JoinPlan, target: Target): Promise<void> => {
    const requested = plan.hosts.find(({ host }) => host === target.id);
    const host = requested && hosts.find(requested.host);
    if (!requested || !host) throw new Failure('NOT_FOUND', `no host ${target.name}`);
    const nodeId = findMemberNodeId(host, clusters, plan.cluster);
    // After a restart, only the stored command tells a node of this operation from one that was there before.
    const hasStarted = await commands.hasPrevious(run, toJoinStep(host.id));
    if (isInstallLine(run.operation.actor)) return joinForLine(run, plan, requested, hasStarted);
    if (nodeId === null || hasStarted) {
      // The host may have been a member during validation.
      if (!hasStarted) authorizeJoinRole(deps, run.operation.actor, plan);
      return joinNewNode(run, plan, requested, nodeId);
    }
    target.memberNodeId = nodeId;
    const isChanged = await updateMember(deps, run, plan, { host, requested, nodeId });
    await waitUntilReady(run, plan, host.id, nodeId);
    // The promotion may have been interrupted after the node became a manager.
    if (run.resumed && !isChanged && plan.role === 'MANAGER')
      await awaitWrites(deps, run, plan.cluster, nodeId);
    if (!isChanged) markUnchanged(run, target);
  };

  /** Members are promoted last, in the order of promoteNodes. */
  const sortPromotions = async (run: Run, plan: JoinPlan): Promise<void> => {
    const hostIds = new Map(listMembers(deps, plan).map(({ node, host }) => [node.id, host.id]));
    if (hostIds.size < 2) return;
    const nodeIds = await orderPromotions(deps, plan.cluster, [...hostIds.keys()]);
    sortTargets(
      run,
      nodeIds.flatMap((id) => hostIds.get(id) ?? []),
    );
  };

  return defineAction({
    ...joinHostsMutation,
    traits: { stackAccess: 'none', outOfService: null, waitsForTasks: 'never', writesPins: true },
    namedTargets: ({ hosts: requested }) => requested.map(({ host }) => ({ kind: 'HOST', name: host })),
    resolve: async (input, requester) => resolveJoin(deps, input, requester),
    isReachable: async (plan) =>
      plan.hosts.every(({ host }) => deps.agentConnections.get(host) !== null) &&
      (await read.isReachable(plan.cluster)),
    writes: writesTargetNodes,
    validate: (plan, operation) => validateJoin(deps, plan, operation),
    execute: async (run, plan) => {
      if (plan.role === 'MANAGER') await sortPromotions(run, plan);
      const earlier = run.resumed
        ? []
        : listUnfinishedJoins(clusters.find(plan.cluster)?.nodes.values() ?? []);
      // Managers join one at a time, because each of them changes the raft group.
      await run.forEachTarget((target) => joinTarget(run, plan, target), {
        parallel: plan.role === 'WORKER',
      });
      if (run.operation.targets.some(({ state, memberNodeId }) => state === 'SUCCEEDED' && !memberNodeId))
        await warnAboutUnfinishedJoins(deps, run, plan.cluster, earlier);
    },
  });
};
