// The joinHosts action runs `docker swarm join` on each host, with a token that is never shown to the caller.
// https://docs.docker.com/engine/swarm/join-nodes/

import { findHost } from '../../hosts/actions.ts';
import { changeHost } from '../../hosts/agents/commands.ts';
import { defineAction, type ResolvedAction, type Run } from '../../operations/action.ts';
import { defineMutation } from '../../operations/mutation.ts';
import { waitUntilObserved } from '../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import { defaultListenAddr } from '../clusters/actions/init.ts';
import { readJoinToken } from '../clusters/actions/join-tokens.ts';
import { anyValue, joinedPath } from '../clusters/changes/attribution.ts';
import { findCluster } from '../clusters/find.ts';
import { setAvailability, toEngineAvailability } from '../nodes/availability.ts';
import { dedupeLabels, hasLabels } from '../nodes/labels.ts';
import type { MembershipDeps } from './deps.ts';
import { findMemberNodeId, type JoinPlan, joinInputSchema } from './join-plan.ts';
import { findPreviousNode } from './previous-node.ts';
import { findRoleRefusal, validateJoin } from './validate-join.ts';

/**
 * A join responds in 0.1 to 0.7 seconds, or in 20 with a wrong address. The node then appears within a
 * second.
 */
const observeTimeoutMs = 60_000;
const joinTimeoutMs = 75_000;

export const joinHostsMutation = defineMutation('joinHosts', 'host:join', joinInputSchema);

export const joinHostsAction = (deps: MembershipDeps) => {
  const { clusters, hosts, commands, read, change } = deps;

  /**
   * Makes the engine join.
   * @returns the new node's id.
   */
  const join = async (
    run: Run,
    plan: JoinPlan,
    requested: JoinPlan['hosts'][number],
    availability: string,
  ): Promise<string> => {
    const hostId = requested.host;
    const { token } = await readJoinToken(deps, plan.cluster, plan.role);
    const { nodes } = await read.fresh(plan.cluster);
    const reachable = nodes.filter(({ managerStatus }) => managerStatus?.reachability === 'REACHABLE');
    const remoteAddrs = reachable
      .sort((a, b) => Number(b.managerStatus?.leader) - Number(a.managerStatus?.leader))
      .flatMap(({ managerStatus }) => (managerStatus ? [managerStatus.address] : []));
    const { outcome, result } = await changeHost(commands, {
      run,
      hostId,
      step: `join:${hostId}`,
      body: {
        kind: 'JoinSwarm',
        token,
        remoteAddrs,
        advertiseAddr: requested.advertiseAddr,
        listenAddr: requested.listenAddr ?? defaultListenAddr,
        dataPathAddr: requested.dataPathAddr,
        availability,
        cluster: plan.cluster,
      },
      expectations: [{ clusterId: plan.cluster, subjectId: hostId, path: joinedPath, value: anyValue }],
      workTimeoutMs: joinTimeoutMs,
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
          node?.status.state === 'READY' &&
          (plan.role === 'WORKER' || node.managerStatus?.reachability === 'REACHABLE')
        );
      },
      () =>
        new Failure(
          'NOT_OBSERVED',
          'the engine has joined, but its node did not become Ready in time',
          'check the node: skep node ls',
        ),
      { timeoutMs: observeTimeoutMs, intervalMs: 50 },
    );

  return defineAction({
    ...joinHostsMutation,
    affectsTasks: false,
    namedTargets: ({ hosts: requested }) => requested.map(({ host }) => ({ kind: 'HOST', name: host })),
    resolve: async (plan, requester): Promise<ResolvedAction<JoinPlan>> => {
      const cluster = findCluster(clusters, plan.cluster, deps.scopeOf, requester);
      const found = plan.hosts.map(({ host }) => findHost(hosts, host, deps.scopeOf(requester)));
      const restored = plan.hosts.map((requested, index) => {
        const host = found[index];
        const previous = host && findPreviousNode(cluster, host);
        return previous
          ? {
              ...requested,
              labels: dedupeLabels([...previous.labels, ...requested.labels]),
              kept: previous.availability,
            }
          : requested;
      });
      return {
        clusterId: cluster.id,
        plan: plan.restore ? { ...plan, hosts: restored } : plan,
        targets: found.map(({ id, name }) => ({ kind: 'HOST', id, name })),
        locks: [
          ...found.map(({ id }) => `host:${id}`),
          ...(plan.role === 'MANAGER' ? [`role:${cluster.id}`] : []),
        ],
      };
    },
    isReachable: async (plan) =>
      plan.hosts.every(({ host }) => deps.agentConnections.get(host) !== null) &&
      (await read.isReachable(plan.cluster)),
    validate: (plan, { actor }) => validateJoin(deps, plan, actor),
    // Managers join one at a time, because each of them changes the raft group.
    execute: (run, plan) =>
      run.forEachTarget(
        async (target) => {
          const requested = plan.hosts.find(({ host }) => host === target.id);
          const host = requested && hosts.find(requested.host);
          if (!requested || !host) throw new Failure('NOT_FOUND', `no host ${target.name}`);
          const existingNodeId = findMemberNodeId(host, clusters, plan.cluster);
          if (existingNodeId && !run.resumed) return;
          // The host has left since the validation, for example while the server restarted.
          const refusal =
            !existingNodeId && plan.isRepeatOnly && findRoleRefusal(deps, run.operation.actor, plan);
          if (refusal) throw refusal;
          const hasLabelsToSet = requested.labels.length > 0;
          const availability = plan.availability ?? requested.kept ?? 'ACTIVE';
          const initialAvailability = toEngineAvailability(hasLabelsToSet ? 'DRAIN' : availability);
          const nodeId =
            existingNodeId ??
            (await run.step(
              'join',
              host.id,
              () => join(run, plan, requested, initialAvailability),
              (id) => `node ${id}`,
            ));
          await run.step('observe', host.id, () => waitUntilReady(run, plan, host.id, nodeId));
          await hosts.change(host.id, { membership: { nodeId, clusterId: plan.cluster } }, run.operation.id);
          if (!hasLabelsToSet) return;
          await change.apply(run, plan.cluster, nodeId, { setLabels: requested.labels }, (node) =>
            hasLabels(node.labels, { set: requested.labels, remove: [] }),
          );
          await setAvailability(deps, run, plan.cluster, nodeId, availability);
        },
        { parallel: plan.role === 'WORKER' },
      ),
  });
};
