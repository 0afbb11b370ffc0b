// Runs subscriptions. Identical ones, with the same document, variables and permissions, share one execution per event.
import {
  createSourceEventStream,
  type DocumentNode,
  type ExecutionArgs,
  type ExecutionResult,
  execute,
  getOperationAST,
  Kind,
  visit,
} from 'graphql';
import type { Principals } from '../../access/holders.ts';
import type { Context } from '../../graphql/context.ts';
import { createPermissionsKey } from '../permissions-key.ts';

/** `send`: sends the JSON of a result at once. False: the connection is busy. */
export type SubscribeArgs = ExecutionArgs & { send?: (payload: string) => boolean };
export type Subscribe = (args: SubscribeArgs) => Promise<AsyncIterable<ExecutionResult> | ExecutionResult>;

/** Variables that only say where a subscription starts: passed to `after` of its field and used nowhere else. */
const cursorVariables = (document: DocumentNode, operationName: string | null | undefined): Set<string> => {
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
const keyOf = ({ document, operationName, variableValues }: ExecutionArgs, permissions: string): string => {
  const cursors = cursorVariables(document, operationName);
  const variables = Object.entries(variableValues ?? {}).filter(([name]) => !cursors.has(name));
  return JSON.stringify([document.loc?.source.body, operationName, variables, permissions]);
};

type Shared = { result: Promise<ExecutionResult> | ExecutionResult; text: string | null };

/** @param mask what callers see of the errors in a result. */
export const createSubscribe = (
  principals: Pick<Principals, 'getPermissions'>,
  mask: (result: ExecutionResult) => ExecutionResult,
): Subscribe => {
  const permissionsKey = createPermissionsKey(principals);
  /** By event and key. They are kept for one turn of the event loop: fields may also show the current state. */
  const results = new Map<unknown, Map<string, Shared>>();

  const resultFor = (event: unknown, key: string, args: ExecutionArgs): Shared => {
    if (results.size === 0) setImmediate(() => results.clear());
    const ofEvent = results.get(event) ?? new Map<string, Shared>();
    results.set(event, ofEvent);
    const known = ofEvent.get(key);
    if (known) return known;
    const executed = execute({ ...args, rootValue: event });
    const result = executed instanceof Promise ? executed.then(mask) : mask(executed);
    const shared = { result, text: result instanceof Promise ? null : JSON.stringify(result) };
    ofEvent.set(key, shared);
    return shared;
  };

  return async ({ send, ...args }) => {
    const context = args.contextValue as Context;
    const key = keyOf(args, permissionsKey(context.viewer));
    if (send)
      context.sendNow = (event) => {
        const { text } = resultFor(event, key, args);
        return text !== null && send(text);
      };
    const events = await createSourceEventStream(args);
    if (!(Symbol.asyncIterator in events)) return mask(events);
    const source = events[Symbol.asyncIterator]();
    const answers: AsyncIterableIterator<ExecutionResult> = {
      next: async () => {
        const { value, done } = await source.next();
        return done
          ? { value: undefined, done }
          : { value: await resultFor(value, key, args).result, done: false };
      },
      return: async () => {
        await source.return?.();
        return { value: undefined, done: true };
      },
      [Symbol.asyncIterator]: () => answers,
    };
    return answers;
  };
};
