// Combines the steps that make the same change of labels, so that one mutation serves all their nodes. A plan still
// shows one step for each node.

import { formatNames } from '../../../../shared/format-names.ts';
import { groupBy } from '../../../../shared/group-by.ts';
import { maxNodesPerMutation } from '../../../swarm/nodes/plan.ts';
import type { FleetStep } from './fleet-plan.ts';

export type LabelStep = Extract<FleetStep, { mutation: 'updateNodeLabels' }>;

const isLabelStep = (step: FleetStep): step is LabelStep => step.mutation === 'updateNodeLabels';

/** Returns the groups of two or more steps with the same change. Steps whose node does not exist yet are left out. */
export const groupLabelSteps = (steps: readonly FleetStep[]): [LabelStep, ...LabelStep[]][] => {
  const byChange = groupBy(
    steps.filter(isLabelStep).filter(({ ready }) => ready),
    ({ input: { set, remove } }) => JSON.stringify([set, remove]),
  );
  return [...byChange.values()].flatMap((equal) => {
    const groups: [LabelStep, ...LabelStep[]][] = [];
    for (let start = 0; start < equal.length; start += maxNodesPerMutation) {
      const [first, ...others] = equal.slice(start, start + maxNodesPerMutation);
      if (first && others.length > 0) groups.push([first, ...others]);
    }
    return groups;
  });
};

export const mergeLabelSteps = (group: readonly [LabelStep, ...LabelStep[]]): LabelStep => ({
  ...group[0],
  input: { ...group[0].input, nodes: group.flatMap(({ input }) => input.nodes) },
  id: null,
  name: formatNames(
    group.map(({ name }) => name),
    3,
  ),
  differences: group.flatMap(({ differences }) => differences),
});

/** Replaces each group with one step, in the place of its first. */
export const withMergedLabelSteps = (steps: readonly FleetStep[]): FleetStep[] => {
  const groups = groupLabelSteps(steps);
  const merged = new Map(groups.map((group) => [group[0].key, mergeLabelSteps(group)]));
  const groupedKeys = new Set(groups.flat().map(({ key }) => key));
  return steps.flatMap((step) => merged.get(step.key) ?? (groupedKeys.has(step.key) ? [] : step));
};
