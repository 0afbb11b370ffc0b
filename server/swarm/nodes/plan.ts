// Shared by the mutations that take several nodes: resolves node references within one cluster, once.

import * as z from 'zod';
import type { Requester } from '../../audit/actor.ts';
import type { ResolvedAction } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { Failure } from '../../platform/failure.ts';
import { referenceSchema } from '../../platform/reference-schema.ts';
import { remedies } from '../../platform/remedies.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import type { FreshRead } from '../clusters/observe/read.ts';
import { isSuperseded } from '../clusters/superseded.ts';
import {
  type ExpectedValuesInput,
  type ExpectedValuesPlan,
  expectedValuesSchema,
  resolveExpectedValues,
} from './expected-values.ts';
import type { FindNodes } from './reference.ts';

export const maxNodesPerMutation = 1_000;

export const nodesInputSchema = z.object({
  nodes: z.array(referenceSchema).min(1, 'must name at least one node').max(maxNodesPerMutation),
  cluster: optional(referenceSchema),
});
/** For the mutations that can compare a node with what the caller expects. */
export const conditionalNodesInputSchema = nodesInputSchema.extend({
  expected: optional(expectedValuesSchema, []),
});
export type NodesInput = z.infer<typeof nodesInputSchema>;
export type NodesPlan = ExpectedValuesPlan & { clusterId: string; nodeIds: string[] };

/** Returns the targets as the input names them, before they are resolved. */
export const toNamedNodeTargets = ({ nodes }: { nodes: readonly string[] }) =>
  nodes.map((name) => ({ kind: 'NODE', name }));

/** @param locks returns the locks that are needed in addition to one per node. */
export const resolveNodes = <Extra extends object>(
  find: FindNodes,
  { nodes: refs, cluster, expected = [] }: NodesInput & { expected?: ExpectedValuesInput },
  requester: Requester,
  extra: Extra,
  locks: (clusterId: string) => readonly string[] = () => [],
  options: { isRemoval?: boolean } = {},
): ResolvedAction<NodesPlan & Extra> => {
  const found = find.all(refs, cluster, requester, options);
  const nodeIds = found.nodes.map(({ id }) => id);
  const expectedValues = resolveExpectedValues(
    expected,
    nodeIds,
    (reference) => find.all([reference], found.cluster.id, requester).nodes[0]?.id,
  );
  return {
    clusterId: found.cluster.id,
    plan: {
      clusterId: found.cluster.id,
      nodeIds,
      ...(expectedValues.length > 0 && { expectedValues }),
      ...extra,
    },
    targets: found.nodes.map((node) => ({
      kind: 'NODE',
      id: node.id,
      name: node.hostname || node.id,
      ...(isSuperseded(node, found.cluster.nodes) && { isSuperseded: true }),
    })),
    locks: [...locks(found.cluster.id), ...found.nodes.map(({ id }) => `node:${id}`)],
  };
};

/** @throws Failure NODE_NOT_FOUND if the node has since been removed. */
export const requireNode = (state: Pick<FreshRead, 'nodes'>, id: string): NodeObservation => {
  const node = state.nodes.find((other) => other.id === id);
  if (!node) throw new Failure('NODE_NOT_FOUND', `the cluster no longer has node ${id}`, remedies.listNodes);
  return node;
};

/** @throws Failure NODE_NOT_FOUND if one of the nodes has since been removed. */
export const requireNodes = (state: Pick<FreshRead, 'nodes'>, ids: readonly string[]): NodeObservation[] =>
  ids.map((id) => requireNode(state, id));

/** Returns the nodes that still exist in the caller's order, which is preserved where possible. */
export const inRequestOrder = (
  nodes: readonly NodeObservation[],
  ids: readonly string[],
): NodeObservation[] => ids.flatMap((nodeId) => nodes.find(({ id }) => id === nodeId) ?? []);
