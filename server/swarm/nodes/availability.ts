// setNodeAvailability: active, pause or drain; done when the manager shows it (drainNodes waits for the tasks, too).
// https://docs.docker.com/engine/swarm/manage-nodes/#change-node-availability
import * as z from 'zod';
import { defineAction, type Run } from '../../operations/action.ts';
import type { Availability } from '../clusters/observe/observation.ts';
import type { ChangeNode } from './change.ts';
import { type DrainGuards, judgeAvailability } from './drain-guards.ts';
import { namedNodes, nodesInput, presentNodes, resolveNodes } from './plan.ts';
import { previewDrain } from './preview.ts';
import type { FindNodes } from './reference.ts';
import type { ReadWorkload } from './workload.ts';

const input = nodesInput.extend({ availability: z.enum(['ACTIVE', 'PAUSE', 'DRAIN']) });

export const engineAvailability = (availability: Availability): 'active' | 'pause' | 'drain' =>
  availability === 'ACTIVE' ? 'active' : availability === 'PAUSE' ? 'pause' : 'drain';

/** Asks for it, and waits until a manager shows it. */
export const setAvailability = (
  { change }: { change: ChangeNode },
  run: Run,
  clusterId: string,
  nodeId: string,
  wanted: Availability,
): Promise<void> =>
  change.apply(
    run,
    clusterId,
    nodeId,
    { availability: engineAvailability(wanted) },
    ({ availability }) => availability === wanted,
  );

export const setNodeAvailabilityAction = ({
  find,
  change,
  guards,
  workload,
}: {
  find: FindNodes;
  change: ChangeNode;
  guards: DrainGuards;
  workload: ReadWorkload;
}) =>
  defineAction({
    name: 'setNodeAvailability',
    permission: 'node:availability',
    input,
    namedTargets: namedNodes,
    // Two that take nodes away at once could each leave the other's as the last: those go one after the other.
    resolve: async ({ availability, ...nodes }, requester) =>
      resolveNodes(find, nodes, requester, { availability }, (cluster) =>
        availability === 'ACTIVE' ? [] : [`availability:${cluster}`],
      ),
    isReachable: ({ clusterId }) => change.reachable(clusterId),
    validate: async ({ clusterId, nodeIds, availability }, operation) => {
      const state = await change.readForChange(clusterId);
      const targets = presentNodes(state, nodeIds);
      if (availability !== 'DRAIN')
        return { guards: judgeAvailability(state.nodes, targets, availability, guards.leaving(operation)) };
      const preview = await previewDrain(workload, clusterId, state.nodes, targets);
      return { ...preview, guards: guards.validate(operation, state.nodes, targets) };
    },
    execute: (run, { clusterId, availability }) =>
      run.forEachTarget(
        async (target) => {
          if (target.id === null) return;
          await setAvailability({ change }, run, clusterId, target.id, availability);
        },
        { parallel: true },
      ),
  });
