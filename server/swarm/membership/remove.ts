// removeNodes: docker node rm. A manager is never removed; a Ready node only with force. A host that can leave leaves first.
// https://docs.docker.com/reference/cli/docker/node/rm/

import * as z from 'zod';
import { hints } from '../../../shared/hints.ts';
import type { Host } from '../../hosts/host.ts';
import { defineAction, type Run, type ValidationResult } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import type { Warning } from '../../operations/operation.ts';
import { checkGuards } from '../../operations/verdict.ts';
import { waitUntilObserved } from '../../operations/wait.ts';
import { Failure } from '../../platform/failure.ts';
import { isFormerManager } from '../clusters/cluster.ts';
import { changeThroughManager } from '../clusters/managers/change-through-manager.ts';
import { findLeftNodeIds } from '../clusters/observe/host-membership.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import { judgeAvailability } from '../nodes/drain-guards.ts';
import { namedNodes, nodesInput, presentNodes, resolveNodes } from '../nodes/plan.ts';
import type { FindNodes } from '../nodes/reference.ts';
import { hasLeft } from './cleanup.ts';
import type { MembershipDeps } from './join.ts';
import { awaitDown, leaveOne } from './leave.ts';

const input = nodesInput.extend({
  force: optional(z.boolean(), false),
});

/** The node's host, when its agent is connected. */
const connectedHost = ({ hosts, links }: MembershipDeps, nodeId: string): Host | null => {
  const host = hosts.findByMember(nodeId);
  return host && links.get(host.id) ? host : null;
};

/**
 * The host whose engine still runs as this node and can leave now, or null. That the managers report a node Down does not
 * mean that its engine is: they may just not reach each other. A locked or failed engine does not report its node id.
 */
export const hostToLeave = (deps: MembershipDeps, nodeId: string): Host | null => {
  const host = connectedHost(deps, nodeId);
  const swarm = host?.report?.swarm;
  if (!swarm || swarm.localState === 'INACTIVE') return null;
  const isThisNode =
    swarm.nodeId === null ? ['LOCKED', 'ERROR'].includes(swarm.localState) : swarm.nodeId === nodeId;
  return isThisNode ? host : null;
};

/** Lets such a host leave after the managers have let go of its node: its own engine may still act as a manager. */
export const leaveCutOff = (deps: MembershipDeps, run: Run, host: Host): Promise<void> =>
  leaveOne(deps, run, host.id, host.report?.swarm?.nodeId ?? '', true);

/** Of a Down node whose engine cannot be reached: nobody knows whether it runs. */
export const mayStillRun = ({ id, hostname }: NodeObservation): Warning => ({
  code: 'ENGINE_NOT_TOLD',
  message: `${hostname} is Down and its engine cannot be reached. If the machine is on, its containers may still run while the swarm starts them elsewhere too. Make sure that it is off. When it is back, run: skep swarm leave --force --host ${hostname}`,
  target: id,
});

/** Removes one node, and waits until no manager lists it. */
export const removeOne = async (
  deps: MembershipDeps,
  run: Run,
  clusterId: string,
  nodeId: string,
  force: boolean,
): Promise<void> => {
  await run.step('remove', nodeId, (tell) =>
    changeThroughManager(
      deps,
      run,
      clusterId,
      {
        step: `remove:${nodeId}`,
        body: { kind: 'RemoveNode', node: nodeId, force },
        expectations: [{ clusterId, subjectId: nodeId, path: 'removed', value: true }],
      },
      tell,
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

export const removeNodesAction = (deps: MembershipDeps & { find: FindNodes }) => {
  const { hosts, clusters, change } = deps;

  const checkNode = (node: NodeObservation, force: boolean): void => {
    const cluster = clusters.findByNode(node.id);
    // Who was a manager before the cluster was begun anew is in no raft group, and cannot be demoted.
    const former = cluster !== null && isFormerManager(cluster, node);
    if (!former && (node.role === 'MANAGER' || node.managerStatus !== null))
      throw new Failure(
        'NODE_IS_MANAGER',
        `node ${node.hostname} is a manager`,
        `run: skep node demote ${node.hostname}`,
      );
    if (node.status.state !== 'DOWN' && !force && !findLeftNodeIds(hosts).has(node.id))
      throw new Failure(
        'NODE_NOT_DOWN',
        `node ${node.hostname} is ${node.status.state}, not DOWN`,
        hints.leaveOrForce.api,
      );
  };

  const judgeRemoval = (
    nodes: readonly NodeObservation[],
    targets: readonly NodeObservation[],
  ): ValidationResult => ({
    warnings: targets
      .filter(
        ({ id, status }) => status.state === 'DOWN' && !hasLeft(deps, id) && hostToLeave(deps, id) === null,
      )
      .map(mayStillRun),
    guards: judgeAvailability(
      nodes,
      targets.filter(({ id, status }) => status.state === 'READY' && !findLeftNodeIds(hosts).has(id)),
      'DRAIN',
      findLeftNodeIds(hosts),
    ),
  });

  return defineAction({
    name: 'removeNodes',
    permission: 'node:remove',
    input,
    namedTargets: namedNodes,
    resolve: async ({ force, ...nodes }, requester) =>
      resolveNodes(
        deps.find,
        nodes,
        requester,
        { force },
        (cluster) => [`role:${cluster}`, `availability:${cluster}`],
        { allowPrefix: false },
      ),
    isReachable: ({ clusterId }) => change.reachable(clusterId),
    validate: async ({ clusterId, nodeIds, force }) => {
      const state = await change.readForChange(clusterId);
      const targets = presentNodes(state, nodeIds);
      for (const node of targets) checkNode(node, force);
      return judgeRemoval(state.nodes, targets);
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
        checkGuards(judgeRemoval(state.nodes, [node]), run.operation);
        const host = hostToLeave(deps, node.id);
        if (host && node.status.state === 'DOWN') await leaveCutOff(deps, run, host);
        else if (host && force && host.report?.swarm?.localState === 'ACTIVE')
          await leaveOne(deps, run, host.id, node.id);
        if (!force && node.status.state !== 'DOWN') await awaitDown(deps, run, clusterId, node.id);
        await removeOne(deps, run, clusterId, node.id, force);
      }),
  });
};
