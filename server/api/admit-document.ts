// Checks the limits that apply before a GraphQL operation runs: its fields, its cost, and the caller's mutation rate.
import {
  type DocumentNode,
  type GraphQLSchema,
  getOperationAST,
  Kind,
  type OperationDefinitionNode,
  OperationTypeNode,
} from 'graphql';
import { createRateLimiter } from '../access/rate-limits.ts';
import { secondFactorRequired } from '../access/second-factors.ts';
import type { Caller, Deps } from '../graphql/context.ts';
import { Failure } from '../platform/failure.ts';
import { estimateCost, maxCost } from './document-cost.ts';
import { isSecondFactorSetup } from './second-factor-fields.ts';
import { checkStackFields } from './stack-fields.ts';

export type RateLimits = { mutationsPerMinute: number; revealsPerHour: number };

/**
 * @returns undefined if there is nothing to await.
 * @throws Failure BAD_USER_INPUT, SECOND_FACTOR_REQUIRED or RATE_LIMITED, synchronously or through the promise
 */
export type AdmitRequest = (request: GraphQLOperationRequest, caller: Caller) => Promise<void> | undefined;

export type GraphQLOperationRequest = {
  document: DocumentNode;
  operationName: string | null | undefined;
  variables: Readonly<Record<string, unknown>> | null | undefined;
};

export const createAdmit = (
  schema: GraphQLSchema,
  {
    denials,
    counts,
    requests,
    principals,
    secondFactors,
    consoleUrl,
  }: Pick<Deps, 'denials' | 'counts' | 'requests' | 'principals' | 'secondFactors' | 'consoleUrl'>,
  { mutationsPerMinute, revealsPerHour }: RateLimits,
): AdmitRequest => {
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

  /** Keyed by the variables object, which the response cache retains. */
  const costs = new WeakMap<object, { operation: OperationDefinitionNode; cost: number }>();
  const getCachedCost = (
    document: DocumentNode,
    operation: OperationDefinitionNode,
    variables: Readonly<Record<string, unknown>>,
  ): number => {
    const cached = costs.get(variables);
    if (cached?.operation === operation) return cached.cost;
    const cost = estimateCost(schema, document, operation, variables);
    costs.set(variables, { operation, cost });
    return cost;
  };

  const applyRateLimits = async (action: string, requester: Caller['requester']): Promise<void> => {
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
    if (secondFactors.isMissingFor(viewer) && !isSecondFactorSetup(schema, document))
      throw secondFactorRequired(consoleUrl());
    const operation = getOperationAST(document, operationName);
    // graphql-js reports this error itself.
    if (!operation) return;
    if (principals.isLimitedToStacks(requester.actor)) {
      const fragments = document.definitions.filter(({ kind }) => kind === Kind.FRAGMENT_DEFINITION);
      checkStackFields(schema, { operation, fragments }, principals.getGrants(requester.actor));
    }
    const cost = getCachedCost(document, operation, variables ?? {});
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
    if (kind === OperationTypeNode.MUTATION)
      return applyRateLimits(field, requester).then(() => counts.request(kind));
    counts.request(kind);
  };
};
