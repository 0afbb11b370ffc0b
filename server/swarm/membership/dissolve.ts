// dissolveCluster: every host with an agent leaves, the workers first, the managers down to the last by force.
// https://docs.docker.com/reference/cli/docker/swarm/leave/
import * as z from 'zod';
import { clusterOf, type Host } from '../../hosts/host.ts';
import { defineAction, type Run, type ValidationResult } from '../../operations/action.ts';
import type { Guard, Warning } from '../../operations/operation.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import { toNodeScalars } from '../clusters/changes/publish.ts';
import type { Cluster } from '../clusters/cluster.ts';
import { checkConfirmed, checkWritable, findCluster, requireCluster } from '../clusters/find.ts';
import { computeQuorum, getCurrentQuorum } from '../clusters/health/quorum.ts';
import { impactOf } from '../nodes/role-rules.ts';
import type { MembershipDeps } from './join.ts';
import { leaveOne } from './leave.ts';

const input = z.object({ cluster: z.string().min(1), confirm: z.string() });
type Input = z.infer<typeof input>;
/** In the order of leaving; `nodeId`: the membership that is left and no other. */
type Plan = Input & { members: { hostId: string; nodeId: string; manager: boolean }[] };

/** Neither the swarm nor its leader needs to answer for these: each engine leaves by itself. */
const isMember = (host: Host, cluster: Cluster): boolean =>
  host.revokedAt === null &&
  clusterOf(host) === cluster.id &&
  host.report?.swarm != null &&
  host.report.swarm.localState !== 'INACTIVE';

export const dissolveClusterAction = (deps: MembershipDeps) => {
  const { clusters, hosts, links, read, clock } = deps;

  const connectedMembers = (cluster: Cluster): Host[] =>
    hosts.list().filter((host) => links.of(host.id) !== null && isMember(host, cluster));

  /** Nodes that no connected agent stands for; those that have left already are not among them. */
  const leftBehind = (cluster: Cluster) =>
    [...cluster.nodes.values()].filter(({ id }) => {
      const host = hosts.ofMember(id);
      const hasLeft = host?.report?.swarm != null && host.report.swarm.nodeId !== id;
      return !(host && links.of(host.id) && host.report?.swarm) && !hasLeft;
    });

  /** Workers before managers, the leader last: it answers for the longest. */
  const inOrder = (cluster: Cluster, members: readonly Host[]): Plan['members'] => {
    const nodeOf = ({ report }: Host) => cluster.nodes.get(report?.swarm?.nodeId ?? '');
    const rank = (host: Host): number => {
      const status = nodeOf(host)?.managerStatus;
      return status?.leader ? 2 : status || host.report?.swarm?.controlAvailable ? 1 : 0;
    };
    return [...members]
      .sort((a, b) => rank(a) - rank(b) || (a.name < b.name ? -1 : 1))
      .map((host) => ({
        hostId: host.id,
        nodeId: host.report?.swarm?.nodeId ?? '',
        manager: rank(host) > 0,
      }));
  };

  const validate = async ({ cluster: id, confirm, members }: Plan): Promise<ValidationResult> => {
    const known = requireCluster(clusters, id);
    checkWritable(known);
    checkConfirmed(known, confirm);
    // A cluster that nobody can read any more is dissolved all the same, by what was seen last.
    await read.fresh(id).catch(ignoreFailure);
    const cluster = clusters.find(id) ?? known;
    const away = members.find(({ hostId }) => links.of(hostId) === null);
    if (away)
      throw new Failure(
        'HOST_OFFLINE',
        `the agent of host ${hosts.find(away.hostId)?.name ?? away.hostId} is not connected`,
        'start the agent, or continue without this host',
      );
    if (members.length === 0)
      throw new Failure(
        'CLUSTER_UNREACHABLE',
        `no member of ${cluster.name} has a connected agent`,
        'start the agents, or run forgetCluster',
      );
    const behind = leftBehind(cluster);
    const alive = behind.filter(({ status }) => status.state !== 'DOWN').map(({ hostname }) => hostname);
    const guards: Guard[] =
      alive.length > 0
        ? [
            {
              guard: 'MEMBERS_LEFT_BEHIND',
              message: `${alive.join(', ')} would not leave, because they have no connected agent; managers among them keep the cluster running`,
            },
          ]
        : [];
    const warnings: Warning[] = behind.map(({ id: target, hostname, status }) => ({
      code: 'LEFT_BEHIND',
      message: `node ${hostname} (${status.state}) has no connected agent; run on it: docker swarm leave --force`,
      target,
    }));
    const before = getCurrentQuorum([...cluster.nodes.values()]);
    return { guards, warnings, impact: impactOf(before, computeQuorum(0, 0)) };
  };

  /** Its nodes are gone with it; the history keeps them. */
  const markDissolved = (run: Run, clusterId: string): Promise<void> =>
    clusters.change(
      clusterId,
      async (before, _, emit) => {
        if (before.dissolvedAt) return null;
        for (const node of before.nodes.values())
          await emit({
            topic: 'NODE',
            kind: 'REMOVED',
            clusterId,
            subjectId: node.id,
            before: toNodeScalars(node),
            after: toNodeScalars(node),
            changes: [],
            operationId: run.operation.id,
          });
        return { dissolvedAt: clock.now(), nodes: new Map(), formerManagers: [] };
      },
      run.operation.id,
    );

  return defineAction({
    name: 'dissolveCluster',
    permission: 'cluster:force',
    input,
    namedTargets: ({ cluster }) => [{ kind: 'CLUSTER', name: cluster }],
    resolve: async (asked, requester) => {
      const cluster = findCluster(clusters, asked.cluster, deps.scopeOf, requester);
      const members = inOrder(cluster, connectedMembers(cluster));
      return {
        clusterId: cluster.id,
        plan: { ...asked, members },
        targets: members.map(({ hostId }) => ({
          kind: 'HOST',
          id: hostId,
          name: hosts.find(hostId)?.name ?? hostId,
        })),
        locks: [
          ...members.map(({ hostId }) => `host:${hostId}`),
          ...['role', 'spec', 'availability'].map((kind) => `${kind}:${cluster.id}`),
        ],
      };
    },
    isReachable: async ({ members }) => members.every(({ hostId }) => links.of(hostId) !== null),
    validate,
    execute: async (run, { cluster, members }) => {
      await run.forEachTarget(async (target) => {
        const member = members.find(({ hostId }) => hostId === target.id);
        if (!member) return;
        await leaveOne(deps, run, member.hostId, member.nodeId, member.manager);
        run.observed(clock.now());
        run.progress({
          done: run.operation.targets.filter(({ state }) => state === 'SUCCEEDED').length + 1,
          total: members.length,
          unit: 'hosts',
        });
      });
      // With one manager left it lives on, and can be dissolved again.
      const managers = new Set(members.filter(({ manager }) => manager).map(({ hostId }) => hostId));
      const stays = run.operation.targets.some(
        ({ id, state }) => id !== null && managers.has(id) && state !== 'SUCCEEDED',
      );
      if (!stays) await run.step('mark dissolved', null, () => markDissolved(run, cluster));
    },
  });
};
