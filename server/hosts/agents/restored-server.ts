// What agents know of the server's past: a database that is older than an agent remembers was restored, and a generation
// that it has seen and this server has not is of another server with the same key.

import { setImmediate } from 'node:timers/promises';
import type { CommandOutcome, SignedHead } from '../../../protocol/messages.ts';
import { system } from '../../audit/actor.ts';
import type { Audited } from '../../audit/audited.ts';
import { hashesOf } from '../../audit/compare-heads.ts';
import type { Heads } from '../../audit/heads.ts';
import type { Generation } from '../../platform/database/generation.ts';
import { Failure } from '../../platform/failure.ts';
import { createBatcher } from '../../platform/gather.ts';
import type { Host } from '../host.ts';
import type { Hosts } from '../registry.ts';
import { createIsOurHead } from './our-heads.ts';
import type { ServerIdentity } from './server-identity.ts';

/** A command of an agent's journal. */
export type Recalled = {
  id: string;
  kind: string;
  /** When it was accepted. */
  at: Date;
  /** Null: it has no result yet. */
  outcome: CommandOutcome | null;
  args: unknown;
};

export type Branches = ReturnType<typeof createBranches>;

/** Of one query. */
const maxHashes = 200;

/** @param onOlder the database was found to be older than an agent knows. */
export const createBranches = ({
  db,
  events,
  audit,
  heads,
  hosts,
  identity,
  dataGeneration,
  onOlder,
  log,
}: Audited & {
  heads: Heads;
  hosts: Hosts;
  identity: ServerIdentity;
  dataGeneration: Generation;
  onOlder: () => void;
}) => {
  const others = new Set<string>();
  // Signed by this server’s key, so that no agent can make one up.
  const isOurs = createIsOurHead(identity);

  /** Asked by each agent that attaches: one query for all of one turn of the loop. Null: there is no such record. */
  const hashAt = createBatcher<number, string | null>(maxHashes, async (take) => {
    await setImmediate();
    const asked = take();
    const hashes = await hashesOf(db.sql, asked);
    return asked.map((seq) => hashes.get(seq) ?? null);
  });

  /** A record that retention has taken out is not missing. */
  const isMissing = async ({ seq, hash }: SignedHead): Promise<boolean> => {
    const found = await hashAt(seq);
    return found === null ? seq > (heads.newest()?.seq ?? 0) : found !== hash;
  };

  /** The event of a record outlives it: then somebody has edited or cut the history, which history-witness.ts tells. */
  const wasHere = async ({ seq, hash }: SignedHead): Promise<boolean> => {
    const found = await db.read.event.findMany({
      where: { topic: 'AUDIT', subjectId: String(seq) },
      select: { afterJson: true },
    });
    return found.some(({ afterJson }) => JSON.parse(afterJson).hash === hash);
  };

  const older = (host: Host, { seq }: SignedHead): Failure => {
    const why = `the agent of ${host.name} has seen record ${seq} of the audit log, but the database does not have it`;
    log.error({ host: host.id, seq }, 'the database is older than an agent knows: it was restored');
    dataGeneration.doubt(why);
    onOlder();
    return new Failure('RESTORED', why, 'the server is starting a new generation; connect again');
  };

  const otherServer = async (host: Host, head: SignedHead): Promise<Failure> => {
    const failure = new Failure(
      'OTHER_SERVER',
      `the agent of ${host.name} knows generation ${head.generation}, but this server does not. Either a second server runs with the same key, or this server is an old copy`,
      `stop one of the two servers. To continue with this one, start it with SKEP_TAKE_OVER=${head.generation}`,
    );
    log.error({ host: host.id, generation: head.generation }, failure.message);
    if (others.has(head.generation)) return failure;
    others.add(head.generation);
    await events.transact(async (tx, emit) => {
      await audit.append(tx, emit, {
        phase: 'OBSERVED',
        action: 'otherServer',
        actor: system,
        targets: [{ kind: 'HOST', id: host.id, name: host.name }],
        input: { generation: head.generation, seq: head.seq, at: head.at },
      });
    });
    return failure;
  };

  return {
    /**
     * @param head the newest that the agent keeps; null: none.
     * @returns whether it was last with a generation that a restore has ended, and is to tell its journal.
     * @throws Failure RESTORED: the server starts anew; OTHER_SERVER.
     */
    compare: async (host: Host, head: SignedHead | null): Promise<boolean> => {
      if (head === null || !isOurs(head)) return false;
      if (head.generation === dataGeneration.id) {
        if ((await isMissing(head)) && !(await wasHere(head))) throw older(host, head);
        return false;
      }
      if (!dataGeneration.former.includes(head.generation)) throw await otherServer(host, head);
      // Its newest head may be a little older than what it was told to do last: the journal says what is lost.
      return true;
    },
    /** Puts on record what was carried out in the lost time: commands that this database does not know. */
    recalled: async (hostId: string, commands: readonly Recalled[]): Promise<void> => {
      const host = hosts.find(hostId);
      const ids = commands.map(({ id }) => id);
      const known = await db.read.command.findMany({ where: { id: { in: ids } }, select: { id: true } });
      const knownIds = new Set(known.map(({ id }) => id));
      const lost = commands.filter(({ id }) => !knownIds.has(id));
      if (!host || lost.length === 0) return;
      log.warn({ host: hostId, commands: lost.length }, 'commands of the lost time are on record now');
      await events.transact(async (tx, emit) => {
        await audit.append(tx, emit, {
          phase: 'OBSERVED',
          action: 'commandsOfLostTime',
          actor: { kind: 'AGENT', id: host.id, name: host.name },
          targets: [{ kind: 'HOST', id: host.id, name: host.name }],
          input: { commands: lost.map((command) => ({ ...command, at: command.at.toISOString() })) },
        });
      });
    },
  };
};
