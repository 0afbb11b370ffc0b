// updateNodeLabels: sets and removes labels of nodes, and leaves all others as they are.
// https://docs.docker.com/engine/swarm/manage-nodes/#add-or-remove-label-metadata

import * as z from 'zod';
import { defineAction } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import type { NodeUpdater } from './change.ts';
import {
  type CachedServices,
  emptyWorkload,
  isUnusedByConstraints,
  tryReadWorkload,
  warnAboutTaskMoves,
} from './label-moves.ts';
import { type NodesPlan, namedNodes, nodesInput, presentNodes, resolveNodes } from './plan.ts';
import type { FindNodes } from './reference.ts';
import type { ReadWorkload } from './workload.ts';

/** Docker takes any key; one with `=`, white space or control characters can be set but never asked for. */
export const labelKey = z
  .string()
  .min(1, 'must not be empty')
  .max(255)
  .refine((key) => !/[=\s\p{Cc}]/u.test(key), 'must have no =, white space or control characters');

export const labelInput = z.object({
  key: labelKey,
  value: optional(z.string().max(4_096), ''),
});

/** The last one of a key counts, as with --label-add given twice. */
export const lastOfEach = (
  labels: readonly { key: string; value: string }[],
): { key: string; value: string }[] => [...new Map(labels.map((label) => [label.key, label])).values()];

/** None where left out. */
export const labelsInput = z
  .array(labelInput)
  .max(1_000)
  .nullish()
  .transform((list) => lastOfEach(list ?? []));

const input = nodesInput
  .extend({
    set: labelsInput,
    remove: z
      .array(
        z.string().max(255), // Docker's own commands set labels without a key, too.
      )
      .max(1_000)
      .nullish()
      .transform((list) => [...new Set(list ?? [])]),
  })
  .refine(({ set, remove }) => set.length + remove.length > 0, {
    message: 'must have labels to set or remove',
    path: ['set'],
  })
  .refine(({ set, remove }) => !set.some(({ key }) => remove.includes(key)), {
    message: 'sets and removes the same key',
    path: ['remove'],
  });
type Plan = NodesPlan & { set: { key: string; value: string }[]; remove: string[] };

export const hasLabels = (
  labels: Record<string, string>,
  { set, remove }: Pick<Plan, 'set' | 'remove'>,
): boolean =>
  set.every(({ key, value }) => labels[key] === value) && remove.every((key) => !Object.hasOwn(labels, key));

export const updateNodeLabelsAction = ({
  find,
  change,
  workload,
  state: known,
}: {
  find: FindNodes;
  change: NodeUpdater;
  workload: ReadWorkload;
  state: CachedServices;
}) =>
  defineAction({
    name: 'updateNodeLabels',
    permission: 'node:label',
    input,
    namedTargets: namedNodes,
    resolve: async ({ set, remove, ...nodes }, requester) =>
      resolveNodes(find, nodes, requester, { set, remove }),
    isReachable: ({ clusterId }) => change.isReachable(clusterId),
    validate: async ({ clusterId, nodeIds, set, remove }, { dryRun }) => {
      // Nothing here refuses, so only a dry run reads the cluster again.
      const [state, running] = await Promise.all([
        dryRun ? change.readForChange(clusterId) : change.readRecentForChange(clusterId),
        !dryRun && isUnusedByConstraints(known, clusterId, { set, remove })
          ? emptyWorkload
          : tryReadWorkload(workload, clusterId),
      ]);
      const nodes = presentNodes(state, nodeIds);
      const warnings = nodes.flatMap((node) =>
        remove
          .filter((key) => !Object.hasOwn(node.labels, key))
          .map((key) => ({
            code: 'LABEL_NOT_SET',
            message: `${node.hostname} has no label ${key}`,
            target: node.id,
          })),
      );
      return { warnings: [...warnings, ...warnAboutTaskMoves(running, nodes, { set, remove })] };
    },
    onlyCommands: true,
    execute: (run, { clusterId, set, remove }) =>
      run.forEachTarget(
        async (target) => {
          if (target.id === null) return;
          await change.apply(run, clusterId, target.id, { setLabels: set, removeLabels: remove }, (node) =>
            hasLabels(node.labels, { set, remove }),
          );
        },
        { parallel: true },
      ),
  });
