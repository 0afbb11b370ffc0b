// The dissolveCluster action makes every host with an agent leave: workers first, then all managers by force.
// https://docs.docker.com/reference/cli/docker/swarm/leave/

import * as z from 'zod';
import { maxSubjects } from '../../../shared/max-subjects.ts';
import { getHostClusterId, type Host } from '../../hosts/host.ts';
import { defineAction, type Run, type ValidationWithEffect } from '../../operations/action.ts';
import { defineMutation } from '../../operations/mutation.ts';
import type { Guard, Warning } from '../../operations/operation.ts';
import { Failure, ignoreFailure, remedy } from '../../platform/failure.ts';
import { nodeSubject } from '../../platform/finding.ts';
import { nextStep } from '../../platform/next-step.ts';
import { maxReferenceLength, referenceSchema } from '../../platform/reference-schema.ts';
import { skep } from '../../platform/steps/skep.ts';
import { toCause } from '../clusters/changes/history-entry.ts';
import { recordNodeChanges } from '../clusters/changes/node-changes.ts';
import { toNodeScalars } from '../clusters/changes/record-differences.ts';
import type { Cluster } from '../clusters/cluster.ts';
import { checkConfirmed, checkWritable, findCluster, requireCluster } from '../clusters/find.ts';
import { computeQuorum, getCurrentQuorum } from '../clusters/health/quorum.ts';
import { isSuperseded } from '../clusters/superseded.ts';
import { assessDissolution } from '../nodes/impact/rollouts.ts';
import type { NodeEffectDeps } from '../nodes/node-effect.ts';
import { toQuorumImpact } from '../nodes/role-rules.ts';
import type { MembershipDeps } from './deps.ts';
import { leaveHost } from './leave/send-leave.ts';

const inputSchema = z.object({ cluster: referenceSchema, confirm: z.string().max(maxReferenceLength) });
type Input = z.infer<typeof inputSchema>;
/** `members` is in leaving order. A host leaves only if it is still the node `nodeId`. */
type Plan = Input & { members: { hostId: string; nodeId: string; manager: boolean }[] };

/** Members leave through their own engines, so neither the swarm nor its leader needs to respond. */
const isMember = (host: Host, cluster: Cluster): boolean =>
  host.revokedAt === null &&
  getHostClusterId(host) === cluster.id &&
  host.report?.swarm != null &&
  host.report.swarm.localState !== 'INACTIVE';

/** Also removes the cluster's nodes. They remain in the audit log. */
export const markDissolved = (
  { clusters, hosts, clock }: Pick<MembershipDeps, 'clusters' | 'hosts' | 'clock'>,
  run: Run,
  clusterId: string,
): Promise<void> =>
  clusters.change(
    clusterId,
    async (before, tx, emit) => {
      if (before.dissolvedAt) return null;
      for (const node of before.nodes.values()) {
        recordNodeChanges(
          tx.$sql,
          hosts,
          { clusterId, node, at: clock.now(), isSuperseded: isSuperseded(node, before.nodes) },
          [{ change: 'REMOVED', cause: toCause(run.operation) }],
        );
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
      }
      return { dissolvedAt: clock.now(), nodes: new Map(), formerManagers: [] };
    },
    run.operation.id,
  );

export const dissolveClusterMutation = defineMutation('dissolveCluster', 'cluster:force', inputSchema, [
  'node:demote',
  'host:leave',
]);

export const dissolveClusterAction = (
  deps: MembershipDeps & NodeEffectDeps,
  warnAboutData: (cluster: Cluster) => Warning[],
) => {
  const { clusters, hosts, agentConnections, read, clock } = deps;

  const listConnectedMembers = (cluster: Cluster): Host[] =>
    hosts.list().filter((host) => agentConnections.get(host.id) !== null && isMember(host, cluster));

  /** Returns the nodes without a connected agent, except those that have already left. */
  const findNodesLeftBehind = (cluster: Cluster) =>
    [...cluster.nodes.values()].filter(({ id }) => {
      const host = hosts.findByMember(id);
      const hasLeft = host?.report?.swarm != null && host.report.swarm.nodeId !== id;
      return !(host && agentConnections.get(host.id) && host.report?.swarm) && !hasLeft;
    });

  /** Workers come before managers, and the leader is last so that it can respond for as long as possible. */
  const sortForLeaving = (cluster: Cluster, members: readonly Host[]): Plan['members'] => {
    const findNode = ({ report }: Host) => cluster.nodes.get(report?.swarm?.nodeId ?? '');
    const rank = (host: Host): number => {
      const status = findNode(host)?.managerStatus;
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

  const validate = async ({ cluster: id, confirm, members }: Plan): Promise<ValidationWithEffect> => {
    const cached = requireCluster(clusters, id);
    checkWritable(cached);
    checkConfirmed(cached, confirm);
    // A cluster that can no longer be read is still dissolved, based on its last observed state.
    await read.fresh(id).catch(ignoreFailure);
    const cluster = clusters.find(id) ?? cached;
    const offline = members.find(({ hostId }) => agentConnections.get(hostId) === null);
    if (offline)
      throw new Failure(
        'HOST_OFFLINE',
        `the agent of host ${hosts.find(offline.hostId)?.name ?? offline.hostId} is not connected`,
        'start the agent, or continue without this host',
      );
    if (members.length === 0)
      throw new Failure(
        'CLUSTER_UNREACHABLE',
        `no member of ${cluster.name} has a connected agent`,
        remedy(
          'start the agents, or run forgetCluster',
          nextStep('Start the agents'),
          nextStep('Or remove the cluster from the list', skep.forgetCluster(cluster)),
        ),
      );
    const behind = findNodesLeftBehind(cluster);
    const alive = behind.filter(({ status }) => status.state !== 'DOWN');
    const guards: Guard[] =
      alive.length > 0
        ? [
            {
              guard: 'MEMBERS_LEFT_BEHIND',
              message: `${alive.map(({ hostname }) => hostname).join(', ')} would not leave, because they have no connected agent; managers among them keep the cluster running`,
              title: 'some members would not leave, and managers among them keep the cluster running',
              subjects: alive
                .slice(0, maxSubjects)
                .map((node) => nodeSubject(node, 'has no connected agent')),
              nextSteps: [nextStep('Start their agents first')],
            },
          ]
        : [];
    const warnings: Warning[] = behind.map(({ id: target, hostname, status }) => ({
      code: 'LEFT_BEHIND',
      message: `node ${hostname} (${status.state}) has no connected agent; run on it: docker swarm leave --force`,
      target,
      title: `node ${hostname} (${status.state}) would not leave`,
      subjects: [nodeSubject({ id: target, hostname }, 'has no connected agent')],
      nextSteps: [nextStep(`Run on ${hostname}`, 'docker swarm leave --force')],
    }));
    const services = assessDissolution(await deps.workload.getLastObserved(cluster));
    const before = getCurrentQuorum([...cluster.nodes.values()]);
    return {
      guards,
      warnings,
      impact: toQuorumImpact(before, computeQuorum(0, 0)),
      effect: { analysis: { services, unchecked: [] }, warnings: warnAboutData(cluster) },
    };
  };

  return defineAction({
    ...dissolveClusterMutation,
    traits: { stackAccess: 'none', outOfService: null, waitsForTasks: 'never', wholeCluster: 'dissolves' },
    namedTargets: ({ cluster }) => [{ kind: 'CLUSTER', name: cluster }],
    resolve: async (input, requester) => {
      const cluster = findCluster(clusters, input.cluster, deps.scopeOf, requester);
      const members = sortForLeaving(cluster, listConnectedMembers(cluster));
      return {
        clusterId: cluster.id,
        plan: { ...input, members },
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
    isReachable: async ({ members }) => members.every(({ hostId }) => agentConnections.get(hostId) !== null),
    // Every host leaves, so it does not matter which one is the original.
    writes: (_, { targets }) => ({ nodes: { targets, allowsClones: true } }),
    validate,
    execute: async (run, { cluster, members }) => {
      await run.forEachTarget(async (target) => {
        const member = members.find(({ hostId }) => hostId === target.id);
        if (!member) return;
        await leaveHost(deps, run, member.hostId, member.nodeId, member.manager);
        run.observed(clock.now());
        run.progress({
          done: run.operation.targets.filter(({ state }) => state === 'SUCCEEDED').length + 1,
          total: members.length,
          unit: 'hosts',
        });
      });
      // If a manager remains, the cluster still exists and can be dissolved again.
      const managers = new Set(members.filter(({ manager }) => manager).map(({ hostId }) => hostId));
      const hasRemainingManager = run.operation.targets.some(
        ({ id, state }) => id !== null && managers.has(id) && state !== 'SUCCEEDED',
      );
      if (!hasRemainingManager)
        await run.step('mark dissolved', null, () => markDissolved(deps, run, cluster));
    },
  });
};
