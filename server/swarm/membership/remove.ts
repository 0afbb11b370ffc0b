// The removeNodes action runs `docker node rm`. It never removes a manager, and removes a Ready node only
// with force. A host that can leave does so first. https://docs.docker.com/reference/cli/docker/node/rm/

import * as z from 'zod';
import { sh } from '../../../shared/shell-quote.ts';
import type { Host } from '../../hosts/host.ts';
import { toHostReference } from '../../hosts/host-reference.ts';
import { defineAction, type Run, type ValidationResult } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { defineMutation } from '../../operations/mutation.ts';
import { checkGuards } from '../../operations/validation.ts';
import { waitUntilObserved } from '../../operations/wait.ts';
import { writesTargetNodes } from '../../operations/writes.ts';
import { Failure, remedy } from '../../platform/failure.ts';
import { nextStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import type { ExpectationDetails } from '../clusters/changes/attribution.ts';
import { isFormerManager, isUnfinishedJoin } from '../clusters/cluster.ts';
import { changeThroughManager } from '../clusters/managers/change-through-manager.ts';
import { findLeftNodeIds } from '../clusters/observe/host-membership.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import { assertNotCopied } from '../nodes/copied-nodes.ts';
import { checkLastActiveNode } from '../nodes/drain-guards.ts';
import {
  asRemoved,
  type NodeEffectDeps,
  predictNodeEffect,
  type WarnAboutRemoval,
} from '../nodes/node-effect.ts';
import { toNodeReference } from '../nodes/node-reference.ts';
import { nodesInputSchema, requireNodes, resolveNodes, toNamedNodeTargets } from '../nodes/plan.ts';
import type { FindNodes } from '../nodes/reference.ts';
import { hasLeft } from './cleanup.ts';
import type { MembershipDeps } from './deps.ts';
import { assertNoFormerNamesake } from './former-namesakes.ts';
import { awaitDown, leaveHost } from './leave/send-leave.ts';
import { finishLeave } from './leave/stop-leftover-tasks.ts';
import { warnAboutDownEngine } from './unreachable-engine-warnings.ts';

const inputSchema = nodesInputSchema.extend({
  force: optional(z.boolean(), false),
});

/** Returns the node's host if its agent is connected. */
const findConnectedHost = ({ hosts, agentConnections }: MembershipDeps, nodeId: string): Host | null => {
  const host = hosts.findByMember(nodeId);
  return host && agentConnections.get(host.id) ? host : null;
};

/**
 * Returns the host whose engine still runs as this node and can leave now, or null. The engine of a Down node
 * may be running but unable to reach the managers. A locked or failed engine does not report its node id.
 * @throws Failure NODE_COPIED
 */
export const findHostToLeave = (deps: MembershipDeps, nodeId: string): Host | null => {
  assertNotCopied(deps, nodeId);
  const host = findConnectedHost(deps, nodeId);
  const swarm = host?.report?.swarm;
  if (!swarm || swarm.localState === 'INACTIVE') return null;
  const isThisNode =
    swarm.nodeId === null ? ['LOCKED', 'ERROR'].includes(swarm.localState) : swarm.nodeId === nodeId;
  return isThisNode ? host : null;
};

/**
 * Makes such a host leave after the managers have released its node. This needs force, because its engine may
 * still consider itself a manager.
 */
export const leavePartitionedHost = (deps: MembershipDeps, run: Run, host: Host): Promise<void> =>
  leaveHost(deps, run, host.id, host.report?.swarm?.nodeId ?? '', true);

/**
 * Removes one node, and waits until no manager lists it.
 * @param isForced whether the history says so.
 */
export const removeNode = async (
  deps: MembershipDeps,
  run: Run,
  clusterId: string,
  nodeId: string,
  force: boolean,
  isForced = force,
): Promise<void> => {
  const details: ExpectationDetails = { isForced };
  await run.step('remove', nodeId, (setDetail) =>
    changeThroughManager(
      deps,
      run,
      clusterId,
      {
        step: `remove:${nodeId}`,
        body: { kind: 'RemoveNode', node: nodeId, force },
        expectations: [{ clusterId, subjectId: nodeId, path: 'removed', value: true, details }],
      },
      setDetail,
    ),
  );
  await run.step('observe', nodeId, async () => {
    await waitUntilObserved(
      run,
      async () => !(await deps.read.fresh(clusterId)).nodes.some(({ id }) => id === nodeId),
      () =>
        new Failure('OUTCOME_UNKNOWN', `node ${nodeId} is still listed`, 'check the cluster: skep node ls'),
      { intervalMs: 50 },
    );
  });
};

export const removeNodesMutation = defineMutation('removeNodes', 'node:remove', inputSchema, ['host:leave']);

export const removeNodesAction = (
  deps: MembershipDeps & NodeEffectDeps & { find: FindNodes },
  warnAboutRemoval: WarnAboutRemoval,
) => {
  const { hosts, clusters, change } = deps;

  /** Docker lists a node that has never connected as Unknown, and it does not become Down by itself. */
  const isUp = (node: NodeObservation): boolean =>
    node.status.state !== 'DOWN' && !(isUnfinishedJoin(node) && !hosts.findByMember(node.id));

  const checkNode = (node: NodeObservation, force: boolean): void => {
    const cluster = clusters.findByNode(node.id);
    // A manager from before a recovery is in no raft group and cannot be demoted.
    const isFormer = cluster !== null && isFormerManager(cluster, node);
    if (!isFormer && (node.role === 'MANAGER' || node.managerStatus !== null))
      throw new Failure(
        'NODE_IS_MANAGER',
        `node ${node.hostname} is a manager`,
        sh`run: skep node demote ${toNodeReference(node, cluster?.nodes ?? [])}`,
      );
    const host = hosts.findByMember(node.id);
    if (isUp(node) && !force && !findLeftNodeIds(hosts).has(node.id))
      throw new Failure(
        'NODE_NOT_DOWN',
        `node ${node.hostname} is ${node.status.state}, not DOWN`,
        remedy(
          'let its host leave first (leaveSwarm), or use force',
          nextStep(
            'Let its host leave first',
            skep.leaveSwarm([host ? toHostReference(host, hosts.list()) : 'HOST']),
          ),
          nextStep('Or remove it by force', skep.removeNodes([node.id], { force: true })),
        ),
      );
  };

  const validateRemoval = (
    nodes: readonly NodeObservation[],
    targets: readonly NodeObservation[],
  ): ValidationResult => ({
    warnings: targets
      .filter(
        ({ id, status }) =>
          status.state === 'DOWN' && !hasLeft(deps, id) && findHostToLeave(deps, id) === null,
      )
      .filter((node) => !isUnfinishedJoin(node))
      .map((node) => warnAboutDownEngine(hosts, nodes, node)),
    guards: checkLastActiveNode(
      nodes,
      targets.filter(({ id, status }) => status.state === 'READY' && !findLeftNodeIds(hosts).has(id)),
      'DRAIN',
      findLeftNodeIds(hosts),
    ),
  });

  return defineAction({
    ...removeNodesMutation,
    traits: { stackAccess: 'none', outOfService: { isRemoval: true }, waitsForTasks: 'never' },
    namedTargets: toNamedNodeTargets,
    resolve: async ({ force, ...nodes }, requester) => {
      const resolved = resolveNodes(
        deps.find,
        nodes,
        requester,
        { force },
        (cluster) => [`role:${cluster}`, `availability:${cluster}`],
        { isRemoval: true },
      );
      await assertNoFormerNamesake(deps, nodes.nodes, resolved.plan);
      return resolved;
    },
    isReachable: ({ clusterId }) => change.isReachable(clusterId),
    writes: writesTargetNodes,
    validate: async ({ clusterId, nodeIds, force }) => {
      const state = await change.readForChange(clusterId);
      const targets = requireNodes(state, nodeIds);
      for (const node of targets) checkNode(node, force);
      const effect = await predictNodeEffect(deps, clusterId, state.nodes, targets.map(asRemoved));
      const { warnings = [], ...result } = validateRemoval(state.nodes, targets);
      const removalWarnings = await warnAboutRemoval(clusterId, targets);
      return { ...result, effect, warnings: [...removalWarnings, ...warnings] };
    },
    execute: (run, { clusterId, force }) =>
      run.forEachTarget(async (target) => {
        if (target.id === null) return;
        const state = await change.readForChange(clusterId);
        const node = state.nodes.find(({ id }) => id === target.id);
        if (!node) {
          run.observed(state.began);
          return;
        }
        checkNode(node, force);
        checkGuards(validateRemoval(state.nodes, [node]), run.operation);
        const host = findHostToLeave(deps, node.id);
        if (host && node.status.state === 'DOWN') await leavePartitionedHost(deps, run, host);
        else if (host && force && host.report?.swarm?.localState === 'ACTIVE')
          await leaveHost(deps, run, host.id, node.id);
        else if (run.resumed) await finishLeave(deps, run, hosts.findByMember(node.id)?.id ?? '');
        if (!force && isUp(node)) await awaitDown(deps, run, clusterId, node.id);
        await removeNode(deps, run, clusterId, node.id, force);
      }),
  });
};
