// The recoverCluster action restarts a cluster that lost its quorum with a single manager (`docker swarm init
// --force-new-cluster`). https://docs.docker.com/engine/swarm/admin_guide/#recover-from-losing-the-quorum

import * as z from 'zod';
import { findHost, getReachableHost } from '../../hosts/actions.ts';
import { changeHost } from '../../hosts/agents/commands.ts';
import type { Host } from '../../hosts/host.ts';
import { defineAction, type Run, type ValidationWithEffect } from '../../operations/action.ts';
import { defineMutation } from '../../operations/mutation.ts';
import type { Guard, Warning } from '../../operations/operation.ts';
import { waitUntilObserved } from '../../operations/wait.ts';
import { Failure } from '../../platform/failure.ts';
import { nextStep } from '../../platform/next-step.ts';
import { maxReferenceLength, referenceSchema } from '../../platform/reference-schema.ts';
import { checkAddressIsLocal, defaultListenAddr, joinAddressFields } from '../clusters/actions/init.ts';
import { getRotationCount } from '../clusters/changes/ca-rotation.ts';
import { readCauses, toCause } from '../clusters/changes/history-entry.ts';
import { describeJoin, recordNodeChanges } from '../clusters/changes/node-changes.ts';
import type { Cluster } from '../clusters/cluster.ts';
import { checkConfirmed, checkWritable, findCluster, requireCluster } from '../clusters/find.ts';
import { getClusterRemedy } from '../clusters/health/advice.ts';
import { isRecoverable, listManagers } from '../clusters/health/manager-states.ts';
import { computeQuorum, getCurrentQuorum } from '../clusters/health/quorum.ts';
import { isAutolocked } from '../clusters/settings.ts';
import { buildClusterModel } from '../nodes/impact/cluster-model.ts';
import { analyzeNodeEffect, asRemoved, type NodeEffectDeps } from '../nodes/node-effect.ts';
import { toQuorumImpact } from '../nodes/role-rules.ts';
import type { MembershipDeps } from './deps.ts';

const inputSchema = z.object({
  cluster: referenceSchema,
  host: referenceSchema,
  confirm: z.string().max(maxReferenceLength),
  ...joinAddressFields,
});
type Input = z.infer<typeof inputSchema>;
/** `nodeId` is the surviving manager at the time of the request. */
type Plan = Omit<Input, 'advertiseAddr' | 'listenAddr'> & {
  nodeId: string;
  advertiseAddr: string;
  listenAddr: string;
};

/** The engine responds within 13 seconds (measured) and has a timeout of 60. */
const workTimeoutMs = 75_000;

/**
 * Returns the host if it is still a manager that can continue alone.
 * @throws Failure if the host is not responding; SWARM_LOCKED, NOT_MANAGER
 */
const requireSurvivingManager = (
  deps: MembershipDeps,
  cluster: Cluster,
  { host: id, nodeId }: Plan,
): Host => {
  const host = getReachableHost(deps, id);
  const swarm = host.report?.swarm;
  if (swarm?.localState === 'LOCKED')
    throw new Failure(
      'SWARM_LOCKED',
      `host ${host.name} needs its unlock key`,
      getClusterRemedy(cluster, deps.hosts),
    );
  const node = cluster.nodes.get(nodeId);
  if (swarm?.nodeId !== nodeId || !swarm?.controlAvailable || !node?.managerStatus)
    throw new Failure(
      'NOT_MANAGER',
      `host ${host.name} is not a manager of ${cluster.name}`,
      'choose one of its managers',
    );
  return host;
};

/**
 * Docker would start the node without the key that encrypts its files, fail, and treat the host as being in
 * no swarm: https://github.com/moby/moby/issues/36852
 */
const checkAutolock = (cluster: Cluster, host: Host, hosts: MembershipDeps['hosts']): void => {
  if (!isAutolocked(cluster.swarm?.spec)) return;
  throw new Failure(
    'AUTOLOCK_ON',
    `autolock is on in ${cluster.name}; Docker cannot recover a locked swarm, and host ${host.name} would leave it`,
    getClusterRemedy(cluster, hosts),
  );
};

/**
 * Infers the listen address from the port that the manager advertised, because the engine does not report it.
 */
const inferListenAddr = (cluster: Cluster, nodeId: string): string => {
  const port = /:(\d+)$/.exec(cluster.nodes.get(nodeId)?.managerStatus?.address ?? '')?.[1];
  return port === undefined ? defaultListenAddr : `0.0.0.0:${port}`;
};

export const recoverClusterMutation = defineMutation('recoverCluster', 'cluster:force', inputSchema, [
  'node:demote',
]);

export const recoverClusterAction = (deps: MembershipDeps & NodeEffectDeps) => {
  const { clusters, hosts, agentConnections, commands, read } = deps;

  /**
   * A cluster that works, or may work again shortly, is never recovered by force.
   * @throws Failure HAS_QUORUM, NO_LEADER
   */
  const checkQuorumLost = async (cluster: Cluster): Promise<void> => {
    const state = await read.fresh(cluster.id).catch((error: unknown) => {
      if (!(error instanceof Failure) || error.code !== 'NO_LEADER') throw error;
      return null;
    });
    if (state) {
      const { managers, reachable } = getCurrentQuorum(state.nodes);
      throw new Failure(
        'HAS_QUORUM',
        `${cluster.name} works: its leader reaches ${reachable} of ${managers} managers`,
        'demote and remove the lost managers instead',
      );
    }
    if (!clusters.find(cluster.id)?.readError?.quorumLost)
      throw new Failure(
        'NO_LEADER',
        `${cluster.name} has had no leader for less than 30 seconds; an election may be running`,
        'wait until its state is QUORUM_LOST',
      );
  };

  const checkMajorityRecoverable = (cluster: Cluster): Guard[] => {
    const managers = listManagers(cluster, hosts);
    const recoverable = managers.filter(isRecoverable);
    const { needed } = computeQuorum(managers.length, 0);
    if (recoverable.length < needed) return [];
    const down = recoverable.filter(({ state }) => state !== 'UP').map(({ name }) => name);
    return [
      {
        guard: 'MAJORITY_RECOVERABLE',
        message:
          down.length > 0
            ? `${down.join(', ')} have connected agents; if you start their engines, ${recoverable.length} of ${managers.length} managers are up and nothing is lost`
            : `${recoverable.length} of ${managers.length} managers are up; check the network between them first`,
        title: `${recoverable.length} of ${managers.length} managers can come back, so nothing has to be lost`,
        nextSteps: [
          nextStep(
            down.length > 0
              ? `Start the engines of ${down.join(', ')}`
              : 'Check the network between the managers',
          ),
        ],
      },
    ];
  };

  const getWarnings = (cluster: Cluster, nodeId: string, hostName: string): Warning[] => [
    {
      code: 'LATEST_CHANGES_LOST',
      message: 'the latest changes are lost if only the lost managers had them',
      target: cluster.id,
    },
    {
      code: 'RECOVERY_RESTARTS_TASKS',
      message: `Docker restarts the tasks on ${hostName}, so services that work now can be down for a minute or more`,
      target: nodeId,
    },
    ...listManagers(cluster, hosts)
      .filter(({ node }) => node.id !== nodeId)
      .map(({ name, node }) => ({
        code: 'FORMER_MANAGER' as const,
        message: `${name} will stay listed as a manager but no longer work as one; the cluster’s advice gives its next step`,
        target: node.id,
      })),
  ];

  const validate = async (plan: Plan): Promise<ValidationWithEffect> => {
    const cluster = requireCluster(clusters, plan.cluster);
    checkWritable(cluster);
    checkConfirmed(cluster, plan.confirm);
    const host = requireSurvivingManager(deps, cluster, plan);
    await checkQuorumLost(cluster);
    checkAutolock(cluster, host, hosts);
    const managers = listManagers(cluster, hosts);
    const up = managers.filter(({ state }) => state === 'UP').length;
    // The cluster cannot be read, so the last observed tasks show what the lost managers ran.
    const model = await buildClusterModel(await deps.workload.getLastObserved(cluster));
    const lost = managers.filter(({ state }) => state !== 'UP').map(({ node }) => asRemoved(node));
    return {
      effect: await analyzeNodeEffect(model, lost),
      guards: [...checkMajorityRecoverable(cluster), ...checkAddressIsLocal(host, plan.advertiseAddr)],
      warnings: getWarnings(cluster, plan.nodeId, host.name),
      impact: toQuorumImpact(computeQuorum(managers.length, up), computeQuorum(1, 1)),
    };
  };

  /** Versions from the old raft log are no longer comparable: a lower version may now be the newer one. */
  const resetVersions = (plan: Plan, operationId: string): Promise<void> =>
    clusters.change(
      plan.cluster,
      ({ nodes }) => ({
        nodes: new Map([...nodes].map(([id, node]) => [id, { ...node, version: 0 }])),
        formerManagers: [...nodes.values()]
          .filter(
            ({ id, role, managerStatus }) => id !== plan.nodeId && (role === 'MANAGER' || managerStatus),
          )
          .map(({ id }) => id),
      }),
      operationId,
    );

  /** The manager keeps its node id in the new raft group, so the watcher sees no join. */
  const recordRecovery = ({ operation }: Run, { cluster: clusterId, nodeId }: Plan): Promise<void> =>
    clusters.change(clusterId, async ({ nodes }, { $sql }) => {
      const node = nodes.get(nodeId);
      const joins = await readCauses($sql, nodeId, 'JOINED');
      if (node && !joins.some(({ operationId }) => operationId === operation.id))
        recordNodeChanges($sql, hosts, { clusterId, node, at: deps.clock.now() }, [
          describeJoin(node, { cause: toCause(operation) }),
        ]);
      return null;
    });

  const observe = (run: Run, plan: Plan, isOutcomeUnknown: boolean) =>
    waitUntilObserved(
      run,
      async () => {
        const { nodes } = await read.through(plan.cluster, findHost(hosts, plan.host, null));
        const [only, ...others] = nodes.filter(({ managerStatus }) => managerStatus !== null);
        return only?.id === plan.nodeId && only.managerStatus?.leader && others.length === 0;
      },
      () =>
        isOutcomeUnknown
          ? new Failure(
              'OUTCOME_UNKNOWN',
              'the engine did not answer, and no recovery was seen',
              'check the cluster, then decide',
            )
          : new Failure(
              'NOT_OBSERVED',
              'the engine accepted the recovery, but did not become the only manager in time',
              'check the cluster: skep cluster ls',
            ),
      { timeoutMs: 60_000 },
    );

  return defineAction({
    ...recoverClusterMutation,
    traits: { stackAccess: 'none', outOfService: null, waitsForTasks: 'never' },
    namedTargets: ({ host }) => [{ kind: 'HOST', name: host }],
    resolve: async (requested, requester) => {
      const cluster = findCluster(clusters, requested.cluster, deps.scopeOf, requester);
      const host = findHost(hosts, requested.host, deps.scopeOf(requester));
      const swarm = host.report?.swarm;
      const nodeId = swarm?.nodeId ?? host.membership?.nodeId ?? '';
      return {
        clusterId: cluster.id,
        plan: {
          ...requested,
          nodeId,
          // Defaults to the previously advertised address, which the engine would not remember.
          advertiseAddr: requested.advertiseAddr ?? swarm?.nodeAddress ?? '',
          listenAddr: requested.listenAddr ?? inferListenAddr(cluster, nodeId),
        },
        targets: [{ kind: 'HOST', id: host.id, name: host.name }],
        locks: [
          `host:${host.id}`,
          ...['role', 'spec', 'availability'].map((kind) => `${kind}:${cluster.id}`),
        ],
      };
    },
    isReachable: async ({ host }) => agentConnections.get(host) !== null,
    // It acts on the engine of one host, and without a quorum no clone could leave first.
    writes: (_, { targets }) => ({ nodes: { targets, allowsClones: true } }),
    validate,
    execute: (run, plan) =>
      run.forEachTarget(async () => {
        const { nodeId, advertiseAddr, listenAddr, dataPathAddr } = plan;
        const cluster = clusters.find(plan.cluster);
        // A count that differs from the swarm's own would start a CA rotation.
        const forceRotate = getRotationCount(cluster?.swarm?.spec ?? {});
        const managers = [...(cluster?.nodes.values() ?? [])]
          .filter(({ managerStatus }) => managerStatus !== null)
          .map(({ id }) => id);
        const isOutcomeUnknown = await run.step('begin anew', plan.host, async () => {
          const { outcome } = await changeHost(commands, {
            run,
            hostId: plan.host,
            step: 'recover',
            body: {
              kind: 'RecoverSwarm',
              nodeId,
              advertiseAddr,
              listenAddr,
              dataPathAddr,
              forceRotate,
            },
            workTimeoutMs,
          });
          return outcome === 'UNKNOWN';
        });
        await resetVersions(plan, run.operation.id);
        await run.step('observe', plan.host, () => observe(run, plan, isOutcomeUnknown));
        await recordRecovery(run, plan);
        run.changed(plan.cluster, [{ path: 'managers', old: managers, new: [nodeId] }]);
      }),
  });
};
