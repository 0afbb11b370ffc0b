// The setNodeAvailability action sets nodes to active, pause or drain. It completes when a manager shows the
// change; drainNodes also waits for the tasks. An activation first waits for old tasks that write data.
// https://docs.docker.com/engine/swarm/manage-nodes/#change-node-availability
import * as z from 'zod';
import { defineAction, type Run } from '../../operations/action.ts';
import { defineMutation } from '../../operations/mutation.ts';
import type { Warning } from '../../operations/operation.ts';
import { skipTarget } from '../../operations/skip-targets.ts';
import { noEffect } from '../../operations/task-effect.ts';
import { markUnchanged, predictUnchanged } from '../../operations/unchanged.ts';
import { nodeSubject, withMessage } from '../../platform/finding.ts';
import { viewStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import type { Availability, NodeObservation } from '../clusters/observe/observation.ts';
import type { NodeChange, NodeUpdater } from './change.ts';
import { checkLastActiveNode, type DrainGuards } from './drain-guards.ts';
import { type NodeEffectDeps, predictNodeEffect } from './node-effect.ts';
import { nodesInputSchema, requireNodes, resolveNodes, toNamedNodeTargets } from './plan.ts';
import { previewDrain } from './preview.ts';
import type { FindNodes } from './reference.ts';
import { createResponseCheck, type RespondingDeps } from './responding-nodes.ts';

/** Checks nodes for old tasks that write to the same data as a task that their activation would start. */
export type OldWriterCheck = {
  /**
   * A node that is Down stops no task, so this does not wait for it.
   * @returns false if the operation was cancelled meanwhile.
   * @throws Failure TASKS_RUNNING if an old task outlasts its grace period, or CLUSTER_UNREACHABLE if the services
   * cannot be read in time.
   */
  waitUntilStopped(run: Run, clusterId: string, nodeId: string): Promise<boolean>;
  /** Warns of those nodes that are Down. */
  listWarnings(clusterId: string, nodes: readonly NodeObservation[]): Warning[];
};

const inputSchema = nodesInputSchema.extend({ availability: z.enum(['ACTIVE', 'PAUSE', 'DRAIN']) });

export const toEngineAvailability = (availability: Availability): 'active' | 'pause' | 'drain' =>
  availability === 'ACTIVE' ? 'active' : availability === 'PAUSE' ? 'pause' : 'drain';

/**
 * Requests the availability and waits until a manager shows it.
 * @returns false if the node already had it.
 */
export const setAvailability = (
  { change }: { change: NodeUpdater },
  run: Run,
  clusterId: string,
  nodeId: string,
  desired: Availability,
  options: Pick<NodeChange, 'stepKey' | 'details'> = {},
): Promise<boolean> =>
  change.apply(
    run,
    clusterId,
    nodeId,
    { availability: toEngineAvailability(desired), ...options },
    ({ availability }) => availability === desired,
  );

/** A script that activates a node before its reboot has ended goes on to drain the next one. */
const warnOfSilentNodes = async (
  deps: RespondingDeps,
  nodes: readonly NodeObservation[],
): Promise<Warning[]> => {
  const isResponding = createResponseCheck(deps);
  const isUp = await Promise.all(nodes.map((node) => node.status.state !== 'DOWN' && isResponding(node)));
  return nodes
    .filter((_, index) => !isUp[index])
    .map((node) =>
      withMessage({
        code: 'NODE_NOT_RESPONDING',
        target: node.id,
        title: `${node.hostname} does not respond, so it may not take tasks yet`,
        subjects: [nodeSubject(node)],
        nextSteps: [viewStep('Wait until it is healthy before you drain another node', skep.listNodes())],
      }),
    );
};

export const setNodeAvailabilityMutation = defineMutation(
  'setNodeAvailability',
  'node:availability',
  inputSchema,
);

export const setNodeAvailabilityAction = ({
  find,
  change,
  guards,
  oldWriters,
  ...deps
}: NodeEffectDeps &
  RespondingDeps & {
    find: FindNodes;
    change: NodeUpdater;
    guards: DrainGuards;
    oldWriters: OldWriterCheck;
  }) =>
  defineAction({
    ...setNodeAvailabilityMutation,
    traits: { stackAccess: 'none', outOfService: {}, waitsForTasks: 'never' },
    namedTargets: toNamedNodeTargets,
    // Operations that take nodes out of service are serialized. Otherwise each could count on the other's
    // node as the last active one.
    resolve: async ({ availability, ...nodes }, requester) =>
      resolveNodes(find, nodes, requester, { availability }, (cluster) =>
        availability === 'ACTIVE' ? [] : [`availability:${cluster}`],
      ),
    isReachable: ({ clusterId }) => change.isReachable(clusterId),
    writes: ({ availability }, { targets }) => ({ nodes: { targets, activates: availability === 'ACTIVE' } }),
    validate: async ({ clusterId, nodeIds, availability }, operation) => {
      const state = await change.readForChange(clusterId);
      const targets = requireNodes(state, nodeIds);
      predictUnchanged(
        operation,
        targets.filter((node) => node.availability === availability),
      );
      const changed = targets.map((node) => ({ ...node, availability }));
      const activated = targets.filter((node) => availability === 'ACTIVE' && node.availability !== 'ACTIVE');
      const holds = activated.flatMap((node) => deps.workload.checkHold(clusterId, node) ?? []);
      if (availability !== 'DRAIN')
        return {
          guards: [
            ...holds,
            ...checkLastActiveNode(state.nodes, targets, availability, guards.leaving(operation)),
          ],
          warnings: [
            ...(await warnOfSilentNodes(deps, activated)),
            ...oldWriters.listWarnings(clusterId, activated),
          ],
          effect:
            availability === 'ACTIVE'
              ? await predictNodeEffect(deps, clusterId, state.nodes, changed)
              : { ...noEffect, requested: { nodes: changed } },
        };
      const effect = await previewDrain(deps.workload, clusterId, state.nodes, targets);
      return { effect, guards: guards.validate(operation, state.nodes, targets) };
    },
    execute: (run, { clusterId, availability }) =>
      run.forEachTarget(
        async (target) => {
          if (target.id === null) return;
          if (availability === 'ACTIVE' && !(await oldWriters.waitUntilStopped(run, clusterId, target.id)))
            return skipTarget(target, 'cancelled while its old tasks were stopping');
          const isChanged = await setAvailability({ change }, run, clusterId, target.id, availability);
          if (!isChanged) markUnchanged(run, target);
        },
        { parallel: true },
      ),
  });
