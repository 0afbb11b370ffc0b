// recoverCluster: a cluster that lost its quorum begins anew with one manager (docker swarm init --force-new-cluster).
// https://docs.docker.com/engine/swarm/admin_guide/#recover-from-losing-the-quorum

import * as z from 'zod';
import { findHost, getReachableHost } from '../../hosts/actions.ts';
import { changeHost } from '../../hosts/agents/commands.ts';
import type { Host } from '../../hosts/host.ts';
import { defineAction, type Run, type ValidationResult } from '../../operations/action.ts';
import type { Guard, Warning } from '../../operations/operation.ts';
import { waitUntilObserved } from '../../operations/wait.ts';
import { Failure } from '../../platform/failure.ts';
import { checkAddressIsLocal, defaultListenAddr, joinAddressFields } from '../clusters/actions/init.ts';
import { getRotationCount } from '../clusters/changes/ca-rotation.ts';
import type { Cluster } from '../clusters/cluster.ts';
import { checkConfirmed, checkWritable, findCluster, requireCluster } from '../clusters/find.ts';
import { isRecoverable, listManagers } from '../clusters/health/manager-states.ts';
import { computeQuorum, getCurrentQuorum } from '../clusters/health/quorum.ts';
import { isAutolocked } from '../clusters/settings.ts';
import { impactOf } from '../nodes/role-rules.ts';
import type { MembershipDeps } from './join.ts';

const input = z.object({
  cluster: z.string().min(1),
  host: z.string().min(1),
  confirm: z.string(),
  ...joinAddressFields,
});
type Input = z.infer<typeof input>;
/** `nodeId`: the manager that goes on, as of the intent. */
type Plan = Omit<Input, 'advertiseAddr' | 'listenAddr'> & {
  nodeId: string;
  advertiseAddr: string;
  listenAddr: string;
};

/** The engine answers within 13 seconds (measured), and is given 60. */
const workTimeoutMs = 75_000;

/** Whether it is still a manager that could go on alone. @throws Failure of `answeringHost`, SWARM_LOCKED, NOT_MANAGER */
const managerToGoOn = (deps: MembershipDeps, cluster: Cluster, { host: id, nodeId }: Plan): Host => {
  const host = getReachableHost(deps, id);
  const swarm = host.report?.swarm;
  if (swarm?.localState === 'LOCKED')
    throw new Failure(
      'SWARM_LOCKED',
      `host ${host.name} needs its unlock key`,
      `run: skep swarm unlock --host ${host.name}`,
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
 * Docker would start the node without the key that its files are locked with, give up, and take the host for one in no
 * swarm: https://github.com/moby/moby/issues/36852
 */
const checkAutolock = (cluster: Cluster, host: Host, hosts: MembershipDeps['hosts']): void => {
  if (!isAutolocked(cluster.swarm?.spec)) return;
  const others = listManagers(cluster, hosts).filter(({ state }) => state !== 'UP');
  const names = others.map(({ name }) => name).join(', ');
  throw new Failure(
    'AUTOLOCK_ON',
    `autolock is on in ${cluster.name}; Docker cannot recover a locked swarm, and host ${host.name} would leave it`,
    `start the engines of the other managers (${names}), then run: skep swarm unlock. Restore a lost manager from a backup of its /var/lib/docker/swarm. Once a majority is up, you can turn autolock off: skep swarm update --autolock no`,
  );
};

/** Where the manager listened, as far as others were told: the engine does not say. */
const listenAddrOf = (cluster: Cluster, nodeId: string): string => {
  const port = /:(\d+)$/.exec(cluster.nodes.get(nodeId)?.managerStatus?.address ?? '')?.[1];
  return port === undefined ? defaultListenAddr : `0.0.0.0:${port}`;
};

export const recoverClusterAction = (deps: MembershipDeps) => {
  const { clusters, hosts, links, commands, read } = deps;

  /** A cluster that works, or may work again in a moment, is never forced. @throws Failure HAS_QUORUM, NO_LEADER */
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

  const majorityRecoverable = (cluster: Cluster): Guard[] => {
    const managers = listManagers(cluster, hosts);
    const able = managers.filter(isRecoverable);
    const { needed } = computeQuorum(managers.length, 0);
    if (able.length < needed) return [];
    const down = able.filter(({ state }) => state !== 'UP').map(({ name }) => name);
    return [
      {
        guard: 'MAJORITY_RECOVERABLE',
        message:
          down.length > 0
            ? `${down.join(', ')} have connected agents; if you start their engines, ${able.length} of ${managers.length} managers are up and nothing is lost`
            : `${able.length} of ${managers.length} managers are up; check the network between them first`,
      },
    ];
  };

  const warningsOf = (cluster: Cluster, nodeId: string): Warning[] => [
    {
      code: 'LATEST_CHANGES_LOST',
      message: 'the latest changes are lost if only the lost managers had them',
      target: cluster.id,
    },
    ...listManagers(cluster, hosts)
      .filter(({ node }) => node.id !== nodeId)
      .map(({ name, node }) => ({
        code: 'FORMER_MANAGER',
        message: `${name} will stay listed as a manager but no longer work as one; the cluster’s advice gives its next step`,
        target: node.id,
      })),
  ];

  const validate = async (plan: Plan): Promise<ValidationResult> => {
    const cluster = requireCluster(clusters, plan.cluster);
    checkWritable(cluster);
    checkConfirmed(cluster, plan.confirm);
    const host = managerToGoOn(deps, cluster, plan);
    await checkQuorumLost(cluster);
    checkAutolock(cluster, host, hosts);
    const managers = listManagers(cluster, hosts);
    const up = managers.filter(({ state }) => state === 'UP').length;
    return {
      guards: [...majorityRecoverable(cluster), ...checkAddressIsLocal(host, plan.advertiseAddr)],
      warnings: warningsOf(cluster, plan.nodeId),
      impact: impactOf(computeQuorum(managers.length, up), computeQuorum(1, 1)),
    };
  };

  /** What was seen of the old managers' log proves nothing any more: a lower version may be the newer truth. */
  const forgetVersions = (plan: Plan, operationId: string): Promise<void> =>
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

  const observe = (run: Run, plan: Plan, unknown: boolean) =>
    waitUntilObserved(
      run,
      async () => {
        const { nodes } = await read.through(plan.cluster, findHost(hosts, plan.host, null));
        const [only, ...others] = nodes.filter(({ managerStatus }) => managerStatus !== null);
        return only?.id === plan.nodeId && only.managerStatus?.leader && others.length === 0;
      },
      () =>
        unknown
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
    name: 'recoverCluster',
    permission: 'cluster:force',
    input,
    namedTargets: ({ host }) => [{ kind: 'HOST', name: host }],
    resolve: async (asked, requester) => {
      const cluster = findCluster(clusters, asked.cluster, deps.scopeOf, requester);
      const host = findHost(hosts, asked.host, deps.scopeOf(requester));
      const swarm = host.report?.swarm;
      const nodeId = swarm?.nodeId ?? host.membership?.nodeId ?? '';
      return {
        clusterId: cluster.id,
        plan: {
          ...asked,
          nodeId,
          // What it told the others before: the engine would not remember it.
          advertiseAddr: asked.advertiseAddr ?? swarm?.nodeAddress ?? '',
          listenAddr: asked.listenAddr ?? listenAddrOf(cluster, nodeId),
        },
        targets: [{ kind: 'HOST', id: host.id, name: host.name }],
        locks: [
          `host:${host.id}`,
          ...['role', 'spec', 'availability'].map((kind) => `${kind}:${cluster.id}`),
        ],
      };
    },
    isReachable: async ({ host }) => links.get(host) !== null,
    validate,
    execute: (run, plan) =>
      run.forEachTarget(async () => {
        const { nodeId, advertiseAddr, listenAddr, dataPathAddr } = plan;
        const cluster = clusters.find(plan.cluster);
        // Another count than the swarm's own would begin a rotation of its CA.
        const forceRotate = getRotationCount(cluster?.swarm?.spec ?? {});
        const managers = [...(cluster?.nodes.values() ?? [])]
          .filter(({ managerStatus }) => managerStatus !== null)
          .map(({ id }) => id);
        const unknown = await run.step('begin anew', plan.host, async () => {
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
        await forgetVersions(plan, run.operation.id);
        await run.step('observe', plan.host, () => observe(run, plan, unknown));
        run.changed(plan.cluster, [{ path: 'managers', old: managers, new: [nodeId] }]);
      }),
  });
};
