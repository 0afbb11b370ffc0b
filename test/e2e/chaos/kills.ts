// Kills the server and agents with SIGKILL during mutations: half at random moments, half at a failpoint.
import { setTimeout as delay } from 'node:timers/promises';
import { failpointNames as agentFailpoints } from '../../../agent/failpoints.ts';
import { failpointNames as serverFailpoints } from '../../../server/platform/failpoints.ts';
import type { Member } from '../../support/system.ts';
import type { Arena } from './arena.ts';
import type { Clients } from './clients.ts';

/**
 * Mutations do not reach these failpoints, which belong to migration, joins by install commands, enrolment
 * (test/e2e/restart/enrolment-killed.long.test.ts), syncs (sync-killed.long.test.ts), holds of pins and alarm delivery
 * (test/server/features/monitoring/webhooks/killed.long.test.ts).
 */
const excludedFailpoints =
  /^(migration|enrolment|autoJoin|webhook|sync|pins)\.|^link\.(beforeEnrol|enrolled|identityKept)/;
export const serverKillpoints = serverFailpoints.filter((name) => !excludedFailpoints.test(name));
export const agentKillpoints = agentFailpoints.filter((name) => !excludedFailpoints.test(name));
/** How long to wait for a process to hit its failpoint before it is killed anyway. */
export const failpointTimeoutMs = 5_000;

export type Kill = { who: 'server' | 'agent'; where: string; inFlight: number };

/**
 * Waits until another call has completed and one is pending, which shows that mutations are running again.
 */
export const waitForTraffic = async (clients: Clients): Promise<void> => {
  const completedBefore = clients.completed();
  const hasTraffic = (): boolean => clients.completed() > completedBefore && clients.inFlight() > 0;
  for (let attempt = 0; attempt < failpointTimeoutMs / 20 && !hasTraffic(); attempt += 1) await delay(20);
};

export const waitForProcessExit = (arena: Arena, who: 'server' | Member): Promise<'died'> =>
  (who === 'server' ? arena.system.server : who.agent).whenEnded().then(() => 'died' as const);

/**
 * Kills a process once and restarts it.
 * @param failpoint where to kill it, or null for a random moment.
 */
export const killOnce = async (
  arena: Arena,
  clients: Clients,
  who: 'server' | Member,
  failpoint: string | null,
): Promise<Kill> => {
  const { random, serverEnv, agentEnv } = arena;
  const env = who === 'server' ? serverEnv : agentEnv(who.host);
  const variable = who === 'server' ? 'SKEP_FAILPOINTS' : 'SKEP_AGENT_FAILPOINTS';
  let where = 'random';
  if (failpoint === null) {
    await waitForTraffic(clients);
    // The delay varies the moment of the kill.
    await delay(random.below(300));
  } else {
    // A failpoint is armed at startup, so the process is killed and restarted first.
    env[variable] = `${failpoint}=kill@${1 + random.below(3)}`;
    await arena.kill(who, 'kill9');
    await arena.start(who, true).catch(() => undefined);
    const outcome = await Promise.race([waitForProcessExit(arena, who), delay(failpointTimeoutMs)]);
    where = outcome === 'died' ? failpoint : `${failpoint} (not passed)`;
  }
  const inFlight = clients.inFlight();
  await arena.kill(who, 'kill9');
  delete env[variable];
  await arena.start(who);
  const kill: Kill = { who: who === 'server' ? 'server' : 'agent', where, inFlight };
  arena.appendHistory('faults', kill);
  return kill;
};
