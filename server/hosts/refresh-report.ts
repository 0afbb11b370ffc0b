// Agents poll their engine once a second, so a report can miss a `docker swarm leave` or `join` that has just ended.
// An action that would do nothing because of the report refreshes the report first.

import { ignoreFailure } from '../platform/failure.ts';
import type { Commands } from './agents/commands.ts';
import type { Host } from './host.ts';

const timeoutMs = 5_000;

/** The earlier report stays if the agent is offline, does not allow the read, or is from 0.6.0 or earlier. */
export const refreshReport = async (
  commands: Pick<Commands, 'read'>,
  { id, report }: Host,
): Promise<void> => {
  if (!report?.allow.includes('ReadContainers')) return;
  await commands.read(id, { kind: 'ReadContainers', sendsReport: true }, timeoutMs).catch(ignoreFailure);
};
