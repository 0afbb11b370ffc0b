// Runs many kills in sequence. Each restart arms the failpoint of the next kill, so that no restart is spent
// only on arming.
import { setTimeout as delay } from 'node:timers/promises';
import type { Member } from '../../support/system.ts';
import type { Arena } from './arena.ts';
import type { Clients } from './clients.ts';
import {
  agentKillpoints,
  failpointTimeoutMs,
  type Kill,
  serverKillpoints,
  waitForProcessExit,
  waitForTraffic,
} from './kills.ts';

type KillListener = (kill: Kill) => void;

/** Half of the kills happen at a failpoint, on its first, second or third hit. */
const pickFailpoint = ({ random }: Arena, failpoints: readonly string[]): string | null =>
  random.below(2) === 0 ? random.pick(failpoints) : null;

const armFailpoint = (
  env: NodeJS.ProcessEnv,
  variable: string,
  failpoint: string | null,
  nth: number,
): void => {
  if (failpoint === null) delete env[variable];
  else env[variable] = `${failpoint}=kill@${nth}`;
};

/**
 * Kills the server `count` times: at the failpoint that it was started with, or once mutations are running
 * again.
 */
export const killServers = async (
  arena: Arena,
  clients: Clients,
  count: number,
  onKill: KillListener,
): Promise<void> => {
  const { random, serverEnv } = arena;
  let failpoint: string | null = null;
  for (let i = 0; i < count; i += 1) {
    const died = waitForProcessExit(arena, 'server');
    const killMoment =
      failpoint === null
        ? waitForTraffic(clients).then(() => delay(random.below(300)))
        : delay(failpointTimeoutMs);
    const diedAtFailpoint = (await Promise.race([died, killMoment])) === 'died';
    const kill: Kill = {
      who: 'server',
      where: diedAtFailpoint && failpoint !== null ? failpoint : 'random',
      inFlight: clients.inFlight(),
    };
    await arena.kill('server', 'kill9');
    failpoint = i === count - 1 ? null : pickFailpoint(arena, serverKillpoints);
    armFailpoint(serverEnv, 'SKEP_FAILPOINTS', failpoint, 1 + random.below(3));
    // A failpoint during startup kills the server before it listens.
    await arena.start('server', failpoint !== null).catch(() => undefined);
    arena.appendHistory('faults', kill);
    onKill(kill);
  }
  // The last server may have been killed during its own startup.
  armFailpoint(serverEnv, 'SKEP_FAILPOINTS', null, 1);
};

/** Mostly picks a leader's agent, because those execute the commands, and sometimes another one. */
const pickLikelyAgent = ({ system, random }: Arena): Member => {
  const leaders = (system.machines.world?.clusters() ?? []).map(
    ({ leader, nodes }) => nodes.find(({ id }) => id === leader)?.hostname,
  );
  const busy = system.members.filter(({ host }) => leaders.includes(host.hostname));
  return random.pick(busy.length > 0 && random.below(4) > 0 ? busy : system.members);
};

/**
 * Kills agents `count` times: whichever hits the failpoint that it was started with, or a likely one after a
 * moment.
 */
export const killAgents = async (
  arena: Arena,
  clients: Clients,
  count: number,
  onKill: KillListener,
): Promise<void> => {
  const { random, agentEnv } = arena;
  const armed = new Map<Member, { point: string; died: Promise<Member> }>();
  const restart = async (member: Member, failpoint: string | null): Promise<void> => {
    await arena.kill(member, 'kill9');
    armed.delete(member);
    armFailpoint(agentEnv(member.host), 'SKEP_AGENT_FAILPOINTS', failpoint, 1 + random.below(2));
    await arena.start(member, failpoint !== null);
    if (failpoint !== null)
      armed.set(member, { point: failpoint, died: waitForProcessExit(arena, member).then(() => member) });
  };
  for (let i = 0; i < count; i += 1) {
    const moment = waitForTraffic(clients).then(() => delay(random.below(1_000)));
    const died = await Promise.race([...[...armed.values()].map(({ died: end }) => end), moment]);
    const member = died ?? pickLikelyAgent(arena);
    const kill: Kill = {
      who: 'agent',
      where: (died && armed.get(died)?.point) ?? 'random',
      inFlight: clients.inFlight(),
    };
    await restart(member, pickFailpoint(arena, agentKillpoints));
    arena.appendHistory('faults', kill);
    onKill(kill);
  }
  // No agent may die while the system settles, so all failpoints are disarmed.
  for (const member of [...armed.keys()]) await restart(member, null);
};
