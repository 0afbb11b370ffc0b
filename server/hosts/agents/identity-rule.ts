// Who may speak for a host: its identity is its agent's key bound to its engine's id, and a copy of either is found out.

import type { ParsedRequest } from '../../../protocol/messages.ts';
import { system } from '../../audit/actor.ts';
import type { Audited } from '../../audit/audited.ts';
import { Failure } from '../../platform/failure.ts';
import type { Host, Quarantine } from '../host.ts';
import type { Hosts } from '../registry.ts';
import type { Link, Links } from './agent-connections.ts';
import type { Commands } from './commands.ts';

export type IdentityRule = {
  /**
   * An agent has proven the host's key: its link is opened, or it is refused. One key twice: on the same engine since
   * the same start of the machine the newest wins; since another start the newer one waits until the older does not
   * answer, and where it answers there are two; on another engine it is a copy, or the engine was installed anew.
   * @throws Failure HOST_QUARANTINED, ENGINE_CLAIMED, UNAUTHENTICATED (revoked meanwhile).
   */
  admit(
    hostId: string,
    claim: Pick<ParsedRequest<'attach'>, 'bootId' | 'engineId'>,
    link: Link,
  ): Promise<Host>;
  /** The same for an engine that is heard of later. @throws Failure HOST_QUARANTINED, ENGINE_CLAIMED: its link is ended. */
  reported(hostId: string, engineId: string | null): Promise<void>;
};

const quarantined = ({ name }: Host, { message }: Quarantine): Failure =>
  new Failure(
    'HOST_QUARANTINED',
    `host ${name} is in quarantine: ${message}`,
    'if a machine was copied: stop the copy’s agent, empty its state folder and enrol it again, then run releaseHost. If the key may be stolen: revoke the host and enrol it again',
  );

/** An agent that comes back often may have a bad line; copies of a running machine replace each other at once, again and again. */
const maxReplaced = 3;
const replacedWithinMs = 30_000;

export const createIdentityRule = ({
  hosts,
  links,
  commands,
  audit,
  clock,
  log,
}: Audited & {
  hosts: Hosts;
  links: Links;
  commands: Commands;
}): IdentityRule => {
  /** One decision at a time for each host: two newcomers must not both find the older one silent. */
  const turns = new Map<string, Promise<unknown>>();
  const inTurn = <T>(hostId: string, decide: () => Promise<T>): Promise<T> => {
    const turn = (turns.get(hostId) ?? Promise.resolve()).then(decide, decide);
    turns.set(hostId, turn);
    const done = (): void => {
      if (turns.get(hostId) === turn) turns.delete(hostId);
    };
    turn.then(done, done);
    return turn;
  };

  /** When a connection was replaced that had not ended, by host. */
  const replaced = new Map<string, number[]>();
  const isReplacedOften = (hostId: string): boolean => {
    const now = clock.monotonicMs();
    const times = [...(replaced.get(hostId) ?? []), now].filter((time) => now - time < replacedWithinMs);
    replaced.set(hostId, times);
    return times.length > maxReplaced;
  };

  const quarantine = async (
    host: Host,
    why: Omit<Quarantine, 'at'>,
    bootIds: readonly string[],
  ): Promise<Failure> => {
    const at = clock.now();
    const found: Quarantine = { ...why, at };
    await hosts.change(host.id, { quarantine: found }, null, async (tx, emit) => {
      await audit.append(tx, emit, {
        phase: 'OBSERVED',
        action: 'quarantineHost',
        actor: system,
        targets: [{ kind: 'HOST', id: host.id, name: host.name }],
        input: { reason: why.reason, engine: why.engineId, bootIds },
      });
    });
    links.of(host.id)?.close(4403, 'quarantined');
    const failure = quarantined(host, found);
    commands.abandon(host.id, failure);
    log.error({ host: host.id, name: host.name, reason: why.reason }, 'a host is in quarantine');
    return failure;
  };

  /** Of a host that is neither revoked nor in quarantine. */
  const checkEngine = async (host: Host, engineId: string | null, bootId: string): Promise<void> => {
    if (engineId === null || engineId === host.engineId) return;
    // Binding is the registry's: it refuses an engine that is another host's.
    if (host.engineId === null) return void (await hosts.change(host.id, { engineId }));
    throw await quarantine(
      host,
      {
        reason: 'ENGINE_CHANGED',
        message: `its key came from engine ${engineId} instead of ${host.engineId}; the key was copied, or Docker was reinstalled`,
        engineId,
      },
      [bootId],
    );
  };

  const current = (hostId: string): Host => {
    const host = hosts.find(hostId);
    if (!host || host.revokedAt)
      throw new Failure('UNAUTHENTICATED', 'the host is unknown or revoked', 'enrol it again');
    if (host.quarantine) throw quarantined(host, host.quarantine);
    return host;
  };

  return {
    admit: (hostId, { bootId, engineId }, link) =>
      inTurn(hostId, async () => {
        const host = current(hostId);
        await checkEngine(host, engineId, bootId);
        const older = links.of(hostId);
        const isSameStart = older?.bootId === bootId;
        if (older && (!isSameStart || isReplacedOften(hostId)) && (await older.probe())) {
          replaced.delete(hostId);
          throw await quarantine(
            host,
            {
              reason: 'KEY_USED_TWICE',
              message: isSameStart
                ? 'two agents with its key keep replacing each other; its machine was probably copied while running'
                : 'two agents use its key at the same time, from machines that started at different times',
              engineId,
            },
            [older.bootId, bootId],
          );
        }
        // Without a wait between the check and the link: a revocation finds the link, or this finds the revocation.
        current(hostId);
        links.open(link);
        return hosts.change(hostId, { status: 'CONNECTED', lastSeenAt: clock.now() });
      }),
    reported: (hostId, engineId) =>
      inTurn(hostId, async () => {
        try {
          await checkEngine(current(hostId), engineId, links.of(hostId)?.bootId ?? '');
        } catch (error) {
          if (error instanceof Failure) links.of(hostId)?.close(4403, error.code);
          throw error;
        }
      }),
  };
};
