// The updateNodeLabels action sets and removes node labels, or replaces those with a prefix or all but those of pins.
// https://docs.docker.com/engine/swarm/manage-nodes/#add-or-remove-label-metadata

import * as z from 'zod';
import { formatNames } from '../../../shared/format-names.ts';
import { isPinLabel } from '../../../shared/service-pins.ts';
import { defineAction, type Run } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { defineMutation } from '../../operations/mutation.ts';
import type { Warning } from '../../operations/operation.ts';
import { noEffect } from '../../operations/task-effect.ts';
import { markUnchanged, predictUnchanged } from '../../operations/unchanged.ts';
import { writesTargetNodes } from '../../operations/writes.ts';
import { withMessage } from '../../platform/finding.ts';
import { protectsData } from '../clusters/cluster.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import type { Clusters } from '../clusters/registry.ts';
import type { NodeUpdater } from './change.ts';
import { assertExpectedValues } from './expected-values.ts';
import { type CachedServices, isUnusedByConstraints, type LabelChange, withLabels } from './label-moves.ts';
import { type NodeEffectDeps, predictNodeEffect } from './node-effect.ts';
import { conditionalNodesInputSchema, requireNodes, resolveNodes, toNamedNodeTargets } from './plan.ts';
import type { FindNodes } from './reference.ts';

/**
 * Docker accepts any key, but one with `=`, whitespace or control characters can never be matched afterwards.
 */
export const labelKeySchema = z
  .string()
  .min(1, 'must not be empty')
  .max(255)
  .refine((key) => !/[=\s\p{Cc}]/u.test(key), 'must have no =, white space or control characters');

export const pinLabelIssue =
  'must have no label that starts with skep.pin., which only skep service pin and unpin change';

export const labelInputSchema = z.object({
  key: labelKeySchema,
  value: optional(z.string().max(4_096), ''),
});

/** The last value of a key wins, as with a repeated --label-add. */
export const dedupeLabels = (
  labels: readonly { key: string; value: string }[],
): { key: string; value: string }[] => [...new Map(labels.map((label) => [label.key, label])).values()];

/** Defaults to an empty list. */
export const labelsInputSchema = z
  .array(labelInputSchema)
  // Docker accepts this key, but Skep could not read it back.
  .refine((labels) => labels.every(({ key }) => key !== '__proto__'), 'must have no label named __proto__')
  .max(1_000)
  .nullish()
  .transform((list) => dedupeLabels(list ?? []));

export const nodeLabelsInputSchema = labelsInputSchema.refine(
  (labels) => !labels.some(({ key }) => isPinLabel(key)),
  pinLabelIssue,
);

const inputSchema = conditionalNodesInputSchema
  .extend({
    set: nodeLabelsInputSchema,
    remove: z
      .array(
        z.string().max(255), // Allows an empty key, because Docker's own commands can set such a label.
      )
      .max(1_000)
      .nullish()
      .transform((list) => [...new Set(list ?? [])])
      .refine((keys) => !keys.some(isPinLabel), pinLabelIssue),
    replace: optional(z.boolean(), false),
    prefix: optional(labelKeySchema),
  })
  .refine(({ replace, prefix }) => replace || prefix === null, {
    message: 'can only be used with replace',
    path: ['prefix'],
  })
  .refine(({ set, prefix }) => set.every(({ key }) => key.startsWith(prefix ?? '')), {
    message: 'must have only keys that start with the prefix',
    path: ['set'],
  })
  .refine(({ set, remove, replace }) => replace || set.length + remove.length > 0, {
    message: 'must have labels to set or remove',
    path: ['set'],
  })
  .refine(({ remove, replace }) => !replace || remove.length === 0, {
    message: 'cannot be used with replace, which removes every label that is not in set',
    path: ['remove'],
  })
  .refine(({ set, remove }) => !set.some(({ key }) => remove.includes(key)), {
    message: 'sets and removes the same key',
    path: ['remove'],
  });

const maxNamedLabels = 100;

/** `replaced` has the keys that `replace` removes from each node. Validation reads them. */
type LabelsPlan = LabelChange & { replace?: boolean; prefix?: string; replaced?: Record<string, string[]> };

const getNodeChange = ({ set, remove, replaced }: LabelsPlan, nodeId: string): LabelChange => ({
  set,
  remove: replaced?.[nodeId] ?? remove,
});

const listReplacedKeys = ({ labels }: NodeObservation, { set, prefix = '' }: LabelsPlan): string[] => {
  const kept = new Set(set.map(({ key }) => key));
  return Object.keys(labels).filter((key) => key.startsWith(prefix) && !kept.has(key) && !isPinLabel(key));
};

const warnOfReplacedLabels = (node: NodeObservation, keys: readonly string[]): Warning[] => {
  const labels = keys.toSorted().map((key) => (node.labels[key] ? `${key}=${node.labels[key]}` : key));
  const title = `${node.hostname} would lose the ${keys.length === 1 ? 'label' : 'labels'} ${formatNames(labels, maxNamedLabels)}`;
  return keys.length === 0 ? [] : [withMessage({ code: 'LABELS_REMOVED', target: node.id, title })];
};

export const hasLabels = (labels: Record<string, string>, { set, remove }: LabelChange): boolean =>
  set.every(({ key, value }) => labels[key] === value) && remove.every((key) => !Object.hasOwn(labels, key));

/** @returns false if the node already had these labels. */
export const updateLabels = (
  { change }: { change: NodeUpdater },
  run: Run,
  clusterId: string,
  nodeId: string,
  { set, remove }: LabelChange,
): Promise<boolean> =>
  change.apply(run, clusterId, nodeId, { setLabels: set, removeLabels: remove }, (node) =>
    hasLabels(node.labels, { set, remove }),
  );

export const updateNodeLabelsMutation = defineMutation('updateNodeLabels', 'node:label', inputSchema);

export const updateNodeLabelsAction = ({
  find,
  change,
  ...deps
}: NodeEffectDeps & { find: FindNodes; change: NodeUpdater; state: CachedServices; clusters: Clusters }) =>
  defineAction({
    ...updateNodeLabelsMutation,
    traits: { stackAccess: 'none', outOfService: null, waitsForTasks: 'never' },
    namedTargets: toNamedNodeTargets,
    resolve: async ({ set, remove, replace, prefix, ...nodes }, requester) =>
      resolveNodes<LabelsPlan>(find, nodes, requester, {
        set,
        remove,
        ...(replace && { replace }),
        ...(prefix !== null && { prefix }),
      }),
    isReachable: ({ clusterId }) => change.isReachable(clusterId),
    writes: writesTargetNodes,
    validate: async (plan, operation) => {
      const { clusterId, nodeIds, set, remove, replace } = plan;
      const { dryRun } = operation;
      // Only expected values and the protection of a cluster can refuse the change. Otherwise a recent read is enough.
      const needsFreshRead =
        dryRun || replace || plan.expectedValues || protectsData(deps.clusters.find(clusterId));
      const state = await (needsFreshRead
        ? change.readForChange(clusterId)
        : change.readRecentForChange(clusterId));
      const nodes = requireNodes(state, nodeIds);
      assertExpectedValues(operation, nodes);
      if (replace)
        plan.replaced = Object.fromEntries(nodes.map((node) => [node.id, listReplacedKeys(node, plan)]));
      predictUnchanged(
        operation,
        nodes.filter(({ id, labels }) => hasLabels(labels, getNodeChange(plan, id))),
      );
      const warnings: Warning[] = nodes.flatMap((node) =>
        remove
          .filter((key) => !Object.hasOwn(node.labels, key))
          .map((key) => ({
            code: 'LABEL_NOT_SET' as const,
            message: `${node.hostname} has no label ${key}`,
            target: node.id,
          })),
      );
      if (dryRun)
        warnings.push(...nodes.flatMap((node) => warnOfReplacedLabels(node, plan.replaced?.[node.id] ?? [])));
      const relabelled = nodes.map((node) => withLabels(node, getNodeChange(plan, node.id)));
      const removed = [...new Set([...remove, ...Object.values(plan.replaced ?? {}).flat()])];
      if (!dryRun && isUnusedByConstraints(deps.state, clusterId, { set, remove: removed }))
        return { warnings, effect: { ...noEffect, requested: { nodes: relabelled } } };
      const effect = await predictNodeEffect(deps, clusterId, state.nodes, relabelled);
      return { warnings, effect };
    },
    onlyCommands: true,
    execute: (run, plan) =>
      run.forEachTarget(
        async (target) => {
          if (target.id === null) return;
          const labels = getNodeChange(plan, target.id);
          const isChanged =
            labels.set.length + labels.remove.length > 0 &&
            (await updateLabels({ change }, run, plan.clusterId, target.id, labels));
          if (!isChanged) markUnchanged(run, target);
        },
        { parallel: true },
      ),
  });
