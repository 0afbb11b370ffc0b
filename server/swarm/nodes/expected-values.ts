// Refuses a change of a node whose availability, role or labels differ from what the caller expects.
import * as z from 'zod';
import { formatNames } from '../../../shared/format-names.ts';
import { optional } from '../../operations/input.ts';
import type { Operation } from '../../operations/operation.ts';
import { Failure, invalidInput } from '../../platform/failure.ts';
import { viewStep } from '../../platform/next-step.ts';
import { referenceSchema } from '../../platform/reference-schema.ts';
import { skep } from '../../platform/steps/skep.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';

const maxEntries = 1_000;
const maxLabels = 10_000;

export const expectedValuesSchema = z
  .array(
    z.object({
      node: optional(referenceSchema),
      availability: optional(z.enum(['ACTIVE', 'PAUSE', 'DRAIN'])),
      role: optional(z.enum(['MANAGER', 'WORKER'])),
      labels: optional(
        z.array(z.object({ key: z.string().max(255), value: optional(z.string().max(4_096)) })),
        [],
      ),
    }),
  )
  .max(maxEntries)
  .refine(
    (entries) => entries.flatMap(({ labels }) => labels).length <= maxLabels,
    `must have at most ${maxLabels} labels`,
  );
export type ExpectedValuesInput = z.infer<typeof expectedValuesSchema>;

/** `path` is `availability`, `role` or `labels.KEY`. A null `nodeId` means every node, and a null `value` no label. */
type ExpectedValue = { nodeId: string | null; path: string; value: string | null };
export type ExpectedValuesPlan = { expectedValues?: ExpectedValue[] };

/** @throws Failure BAD_USER_INPUT if an entry names a node that the mutation does not change. */
export const resolveExpectedValues = (
  entries: ExpectedValuesInput,
  nodeIds: readonly string[],
  findNodeId: (reference: string) => string | undefined,
): ExpectedValue[] =>
  entries.flatMap(({ node, availability, role, labels }, index) => {
    const nodeId = node === null || nodeIds.includes(node) ? node : findNodeId(node);
    if (nodeId === undefined || (nodeId !== null && !nodeIds.includes(nodeId)))
      throw invalidInput(
        ['input', 'expected', index, 'node'],
        `input.expected.${index}.node: must be one of input.nodes`,
      );
    return [
      ...(availability ? [{ nodeId, path: 'availability', value: availability }] : []),
      ...(role ? [{ nodeId, path: 'role', value: role }] : []),
      ...labels.map(({ key, value }) => ({ nodeId, path: `labels.${key}`, value })),
    ];
  });

export const listExpectedValues = ({ plan }: Pick<Operation, 'plan'>, id: string): ExpectedValue[] =>
  (plan as ExpectedValuesPlan | null)?.expectedValues?.filter(({ nodeId }) => (nodeId ?? id) === id) ?? [];

type NodeValues = Pick<NodeObservation, 'id' | 'hostname' | 'availability' | 'role' | 'labels'>;

/** Returns null for a label that the node does not have. */
export const getNodeValue = (node: NodeValues, path: string): string | null => {
  if (path === 'role' || path === 'availability') return node[path];
  const key = path.slice('labels.'.length);
  return Object.hasOwn(node.labels, key) ? (node.labels[key] ?? null) : null;
};

const describeDifference = (node: NodeValues, { path, value }: ExpectedValue): string => {
  const current = getNodeValue(node, path);
  if (!path.startsWith('labels.'))
    return `the ${path} ${current?.toLowerCase()} instead of ${value?.toLowerCase()}`;
  const key = path.slice('labels.'.length);
  const formatLabel = (text: string | null): string => (text === null ? 'none' : `${key}=${text || '""'}`);
  return `${current === null ? `no label ${key}` : `the label ${formatLabel(current)}`} instead of ${formatLabel(value)}`;
};

/**
 * @param ownPaths are not compared, because the operation has written them itself.
 * @throws Failure PRECONDITION_FAILED
 */
export const assertExpectedValues = (
  operation: Pick<Operation, 'plan'>,
  nodes: readonly NodeValues[],
  ownPaths: readonly string[] = [],
): void => {
  const mismatches = nodes.flatMap((node) => {
    const differences = listExpectedValues(operation, node.id)
      .filter(({ path, value }) => !ownPaths.includes(path) && getNodeValue(node, path) !== value)
      .map((expected) => describeDifference(node, expected));
    return differences.length === 0
      ? []
      : [{ id: node.id, text: `${node.hostname} has ${formatNames(differences, 3)}` }];
  });
  const [first] = mismatches;
  if (!first) return;
  const message = formatNames(
    mismatches.map(({ text }) => text),
    3,
  );
  throw new Failure('PRECONDITION_FAILED', message, 'read the node again, then decide', {
    nextSteps: [viewStep('Look at the node again, then decide', skep.inspectNode(first.id))],
  });
};
