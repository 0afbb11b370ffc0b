// Removes the names of conflicting objects from Docker's error messages. A key that is limited to stacks must
// not learn those names.
import type { Context } from './context.ts';

/** The patterns come from SwarmKit's manager/controlapi and from libnetwork's error for active endpoints. */
const redactions: readonly [pattern: RegExp, replacement: string][] = [
  [/in use by service '[^']*' \(\w+\)/g, 'in use by another service'],
  [/in use by the following services?: [\w-]+(?:, [\w-]+)*/g, 'in use by a service'],
  [/in use by (service|task) [a-z0-9]{25}\b/g, 'in use by a $1'],
  [/has active endpoints \([^)]*\)/g, 'has active endpoints'],
];

/** Redacts a message that may quote the engine, if the caller is limited to stacks. */
export const filterEngineMessage = (
  { principals, requester }: Pick<Context, 'principals' | 'requester'>,
  message: string,
): string =>
  !principals.isLimitedToStacks(requester.actor)
    ? message
    : redactions.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), message);
