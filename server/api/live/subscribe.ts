// Runs subscriptions. Subscriptions with the same document, variables and permissions share one execution per
// event.
import {
  createSourceEventStream,
  type DocumentNode,
  type ExecutionArgs,
  type ExecutionResult,
  execute,
  getOperationAST,
  Kind,
  validateSubscriptionArgs,
  visit,
} from 'graphql';
import type { Principals } from '../../access/principals.ts';
import type { Context } from '../../graphql/context.ts';
import { createPermissionsKey } from '../permissions-key.ts';

export type SubscribeArgs = ExecutionArgs & {
  /** Sends the JSON of a result immediately, and returns false if the connection is busy. */
  send?: (payload: string) => boolean;
  /** Whether the client understands results that have only a cursor. Standard clients expect data in each. */
  wantsCursors?: boolean;
};
export type Subscribe = (args: SubscribeArgs) => Promise<AsyncIterable<ExecutionResult> | ExecutionResult>;

/**
 * Finds the variables that only set where a subscription starts: they are passed to `after` of its field and
 * used nowhere else.
 */
const findCursorVariables = (
  document: DocumentNode,
  operationName: string | null | undefined,
): Set<string> => {
  const uses = new Map<string, number>();
  visit(document, {
    VariableDefinition: () => false,
    Variable: ({ name }) => void uses.set(name.value, (uses.get(name.value) ?? 0) + 1),
  });
  const cursors = new Set<string>();
  for (const field of getOperationAST(document, operationName)?.selectionSet.selections ?? [])
    if (field.kind === Kind.FIELD)
      for (const { name, value } of field.arguments ?? [])
        if (name.value === 'after' && value.kind === Kind.VARIABLE && uses.get(value.name.value) === 1)
          cursors.add(value.name.value);
  return cursors;
};

/** Subscriptions with the same key get the same result for an event. */
const getSubscriptionKey = (
  { document, operationName, variableValues }: ExecutionArgs,
  permissions: string,
): string => {
  const cursors = findCursorVariables(document, operationName);
  const variables = Object.entries(variableValues ?? {}).filter(([name]) => !cursors.has(name));
  return JSON.stringify([document.loc?.source.body, operationName, variables, permissions]);
};

type SharedResult = { result: Promise<ExecutionResult> | ExecutionResult; text: string | null };

/** @param mask converts the errors in a result to what clients may see. */
export const createSubscribe = (
  principals: Pick<Principals, 'getGrants'>,
  mask: (result: ExecutionResult) => ExecutionResult,
): Subscribe => {
  const getPermissionsKey = createPermissionsKey(principals);
  /**
   * Caches results by event and key, for only one turn of the event loop, because fields may also return the
   * current state.
   */
  const results = new Map<unknown, Map<string, SharedResult>>();

  const getSharedResult = (event: unknown, key: string, args: ExecutionArgs): SharedResult => {
    if (results.size === 0) setImmediate(() => results.clear());
    const eventResults = results.get(event) ?? new Map<string, SharedResult>();
    results.set(event, eventResults);
    const cached = eventResults.get(key);
    if (cached) return cached;
    const executed = execute({ ...args, rootValue: event });
    const result = executed instanceof Promise ? executed.then(mask) : mask(executed);
    const shared = { result, text: result instanceof Promise ? null : JSON.stringify(result) };
    eventResults.set(key, shared);
    return shared;
  };

  return async ({ send, wantsCursors, ...args }) => {
    const context = args.contextValue as Context;
    const key = getSubscriptionKey(args, getPermissionsKey(context.requester.actor));
    if (send)
      context.sendNow = (event) => {
        const { text } = getSharedResult(event, key, args);
        return text !== null && send(text);
      };
    if (send && wantsCursors)
      context.sendCursor = (cursor) => send(JSON.stringify({ extensions: { cursor } }));
    const validated = validateSubscriptionArgs(args);
    if (!('schema' in validated)) return mask({ errors: validated });
    const events = await createSourceEventStream(validated);
    if (!(Symbol.asyncIterator in events)) return mask(events);
    const source = events[Symbol.asyncIterator]();
    const iterator: AsyncIterableIterator<ExecutionResult> = {
      next: async () => {
        const { value, done } = await source.next();
        return done
          ? { value: undefined, done }
          : { value: await getSharedResult(value, key, args).result, done: false };
      },
      return: async () => {
        await source.return?.();
        return { value: undefined, done: true };
      },
      [Symbol.asyncIterator]: () => iterator,
    };
    return iterator;
  };
};
