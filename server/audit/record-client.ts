// Stores the OAuth client of an audit record. It is the first key of `inputJson`, so that the hash and exports cover
// it; a new column would break the chain of every existing log.
import type { Actor } from './actor.ts';

export const addClientToInput = (input: unknown, { client }: Actor): unknown =>
  client === undefined ? input : { oauthClient: client, ...(input as object | undefined) };

/** An input can have megabytes, so it is not parsed. */
export const readRecordedClient = (inputJson: string | null): Pick<Actor, 'client'> => {
  const quoted = /^\{"oauthClient":("(?:[^"\\]|\\.)*")/.exec(inputJson ?? '')?.[1];
  return quoted === undefined ? {} : { client: JSON.parse(quoted) };
};
