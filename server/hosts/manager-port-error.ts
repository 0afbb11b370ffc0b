// Recognizes the error of a promoted engine that the leader cannot connect to.
import { parseManagerPort } from './addresses.ts';
import type { Host } from './host.ts';

/**
 * The leader connects to a new manager before it adds it to the raft group (swarmkit, manager/state/raft/raft.go,
 * checkHealth). If that fails, the engine stops its node and retries, with pauses of up to 30 seconds.
 */
export const isManagerPortError = (error: string): boolean =>
  error.includes('could not connect to prospective new cluster member');

/** Returns the address of a connection that was refused or had no route. A timeout names none. */
export const parseDialedAddress = (error: string): string | null =>
  /dial tcp (\S+?): connect/.exec(error)?.[1] ?? null;

/** Returns the port that the leader cannot reach, such as `2377/tcp`, or null if the engine reports no such error. */
export const findBlockedManagerPort = ({ report }: Host): string | null => {
  const error = report?.swarm?.localState === 'ERROR' ? (report.swarm.error ?? '') : '';
  return isManagerPortError(error) ? `${parseManagerPort(parseDialedAddress(error))}/tcp` : null;
};
