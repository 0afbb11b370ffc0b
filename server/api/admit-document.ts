// Checks the limits that apply before a GraphQL operation runs: its fields, its cost, and the caller's mutation rate.
import {
  type DocumentNode,
  GraphQLError,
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
import { countListSizes } from './list-sizes.ts';
import { listRootFields } from './root-fields.ts';
import { isSecondFactorSetup } from './second-factor-fields.ts';
import { checkStackFields } from './stack-fields.ts';

export type RateLimits = { mutationsPerMinute: number; revealsPerHour: number };

/**
 * @returns undefined if there is nothing to await.
 * @throws GraphQLError for the cost, or Failure FORBIDDEN, SECOND_FACTOR_REQUIRED or RATE_LIMITED, synchronously or
 * through the promise
 */
export type AdmitRequest = (request: GraphQLOperationRequest, caller: Caller) => Promise<void> | undefined;

export type GraphQLOperationRequest = {
  document: DocumentNode;
  operationName: string | null | undefined;
  variables: Readonly<Record<string, unknown>> | null | undefined;
};

/** @param field names the operation in traces and denials. */
type OperationSummary = { operation: OperationDefinitionNode; cost: number; field: string };

const createCostError = (cost: number): GraphQLError =>
  new GraphQLError(`the query could cost ${cost}, but the limit is ${maxCost}; lists inside lists multiply`, {
    extensions: {
      code: 'BAD_USER_INPUT',
      reason: 'COST_LIMIT',
      hint: 'request smaller pages (first) or fewer fields',
      retryable: false,
    },
  });

export const createAdmit = (
  schema: GraphQLSchema,
  {
    denials,
    counts,
    requests,
    principals,
    secondFactors,
    consoleUrl,
    clusters,
    hosts,
  }: Pick<
    Deps,
    'denials' | 'counts' | 'requests' | 'principals' | 'secondFactors' | 'consoleUrl' | 'clusters' | 'hosts'
  >,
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
  const summaries = new WeakMap<object, OperationSummary>();
  const summarize = (
    document: DocumentNode,
    operation: OperationDefinitionNode,
    variables: Readonly<Record<string, unknown>>,
  ): OperationSummary => {
    const cached = summaries.get(variables);
    if (cached?.operation === operation) return cached;
    const cost = estimateCost(schema, document, operation, variables);
    const field = listRootFields(document.definitions, operation)[0]?.name.value ?? '__typename';
    const summary = { operation, cost, field };
    summaries.set(variables, summary);
    return summary;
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
    const { operation: kind } = operation;
    const { cost, field } = summarize(document, operation, variables ?? {});
    if (cost > maxCost) {
      // Subscriptions and mutations produce their results later, when the swarm may have grown.
      if (kind !== OperationTypeNode.QUERY) throw createCostError(cost);
      // This estimate is never cached, for the same reason.
      const listSizes = countListSizes({ clusters, hosts, principals }, requester.actor);
      const currentCost = estimateCost(schema, document, operation, variables ?? {}, listSizes);
      if (currentCost > maxCost) throw createCostError(currentCost);
    }
    requests.setOperation(kind, field, requester.requestId);
    if (kind === OperationTypeNode.MUTATION)
      return applyRateLimits(field, requester).then(() => counts.request(kind));
    counts.request(kind);
  };
};
