// Docker's errors name whatever is in the way. A key limited to stacks must not learn those names.
import type { Context } from './context.ts';

/** The phrases come from SwarmKit's manager/controlapi and from libnetwork's error for active endpoints. */
const phrases: readonly [pattern: RegExp, replacement: string][] = [
  [/in use by service '[^']*' \(\w+\)/g, 'in use by another service'],
  [/in use by the following services?: [\w-]+(?:, [\w-]+)*/g, 'in use by a service'],
  [/in use by (service|task) [a-z0-9]{25}\b/g, 'in use by a $1'],
  [/has active endpoints \([^)]*\)/g, 'has active endpoints'],
];

/** Returns a message that may quote the engine, as this caller may see it. */
export const filterEngineMessage = (
  { principals, requester }: Pick<Context, 'principals' | 'requester'>,
  message: string,
): string =>
  principals.getStackScope(requester.actor) === null
    ? message
    : phrases.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), message);
