// Limits that are checked before an operation runs: its cost, and how often its caller changes something.
import {
  type DocumentNode,
  type GraphQLSchema,
  getOperationAST,
  Kind,
  type OperationDefinitionNode,
  OperationTypeNode,
} from 'graphql';
import { createRateLimiter } from '../access/attempts.ts';
import type { Asker, Deps } from '../graphql/context.ts';
import { Failure } from '../platform/failure.ts';
import { costOf, maxCost } from './document-cost.ts';
import { checkStackFields } from './stack-fields.ts';

export type RateLimits = { mutationsPerMinute: number; revealsPerHour: number };

/** @returns undefined when there is nothing to wait for. @throws Failure BAD_USER_INPUT, RATE_LIMITED, also by the promise */
export type Admit = (asked: Operation, asker: Asker) => Promise<void> | undefined;

export type Operation = {
  document: DocumentNode;
  operationName: string | null | undefined;
  variables: Readonly<Record<string, unknown>> | null | undefined;
};

export const createAdmit = (
  schema: GraphQLSchema,
  { denials, counts, requests }: Pick<Deps, 'denials' | 'counts' | 'requests'>,
  { mutationsPerMinute, revealsPerHour }: RateLimits,
): Admit => {
  const takeMutation = createRateLimiter({
    max: mutationsPerMinute,
    seconds: 60,
    message: 'too many mutations',
  });
  const takeReveal = createRateLimiter({
    max: revealsPerHour,
    seconds: 3_600,
    message: 'too many secrets were read',
  });

  /** By the object of the variables, which the answer cache keeps. */
  const costs = new WeakMap<object, { operation: OperationDefinitionNode; cost: number }>();
  const knownCostOf = (
    document: DocumentNode,
    operation: OperationDefinitionNode,
    variables: Readonly<Record<string, unknown>>,
  ): number => {
    const known = costs.get(variables);
    if (known?.operation === operation) return known.cost;
    const cost = costOf(schema, document, operation, variables);
    costs.set(variables, { operation, cost });
    return cost;
  };

  const count = async (action: string, requester: Asker['requester']): Promise<void> => {
    const { id } = requester.actor;
    try {
      await takeMutation(id);
      if (action.startsWith('reveal')) await takeReveal(id);
    } catch (error) {
      if (error instanceof Failure) denials.note({ ...requester, action, failure: error });
      throw error;
    }
  };

  return ({ document, operationName, variables }, { requester, viewer }) => {
    const operation = getOperationAST(document, operationName);
    // graphql reports that itself.
    if (!operation) return;
    if (viewer.stacks) checkStackFields(schema, document);
    const cost = knownCostOf(document, operation, variables ?? {});
    if (cost > maxCost)
      throw new Failure(
        'BAD_USER_INPUT',
        `the query could cost ${cost}, but the limit is ${maxCost}; lists inside lists multiply`,
        'request smaller pages (first) or fewer fields',
      );
    const { operation: kind } = operation;
    const [root] = operation.selectionSet.selections;
    const field = root?.kind === Kind.FIELD ? root.name.value : kind;
    requests.setOperation(kind, field, requester.requestId);
    if (kind === OperationTypeNode.MUTATION) return count(field, requester).then(() => counts.request(kind));
    counts.request(kind);
  };
};
