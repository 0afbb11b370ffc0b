// Detects restores from what agents remember. A database that is older than an agent remembers was restored.
// A generation that an agent knows and this server does not belongs to another server with the same key.

import { setImmediate } from 'node:timers/promises';
import type { CommandOutcome, SignedHead } from '../../../protocol/messages.ts';
import { sh } from '../../../shared/shell-quote.ts';
import { systemActor } from '../../audit/actor.ts';
import { readRecordHashes } from '../../audit/compare-heads.ts';
import type { AuditDeps } from '../../audit/deps.ts';
import type { HeadSigner } from '../../audit/heads.ts';
import { createBatcher } from '../../platform/batcher.ts';
import type { Generation } from '../../platform/database/generation.ts';
import { readPastEvents } from '../../platform/events/past-events.ts';
import { Failure } from '../../platform/failure.ts';
import type { Host } from '../host.ts';
import type { Hosts } from '../registry.ts';
import { createIsOurHead } from './head-verifier.ts';
import type { ServerIdentity } from './server-identity.ts';

/** A command from an agent's journal. */
export type JournalCommand = {
  id: string;
  kind: string;
  /** When it was accepted. */
  at: Date;
  /** Null if it has no result yet. */
  outcome: CommandOutcome | null;
  args: unknown;
};

export type RestoreDetector = ReturnType<typeof createRestoreDetector>;

const maxHashesPerQuery = 200;

/** @param onOlder is called when the database turns out to be older than an agent remembers. */
export const createRestoreDetector = ({
  db,
  events,
  audit,
  heads,
  hosts,
  identity,
  dataGeneration,
  onOlder,
  log,
}: AuditDeps & {
  heads: HeadSigner;
  hosts: Hosts;
  identity: ServerIdentity;
  dataGeneration: Generation;
  onOlder: () => void;
}) => {
  const reportedGenerations = new Set<string>();
  // Heads must be signed with this server's current key, so that neither an agent nor the thief of a retired
  // key can forge one.
  const isOurs = createIsOurHead({ ...identity, retiredKeys: [] });

  /**
   * Every attaching agent needs this, so one query serves an entire event loop iteration. Returns null if
   * there is no such record.
   */
  const readHash = createBatcher<number, string | null>(maxHashesPerQuery, async (take) => {
    await setImmediate();
    const seqs = take();
    const hashes = await readRecordHashes(db.sql, seqs);
    return seqs.map((seq) => hashes.get(seq) ?? null);
  });

  /** A record that retention has removed does not count as missing. */
  const isMissing = async ({ seq, hash }: SignedHead): Promise<boolean> => {
    const found = await readHash(seq);
    return found === null ? seq > (heads.newest()?.seq ?? 0) : found !== hash;
  };

  /**
   * A record's event outlives it. If the event exists, the audit log was edited or truncated, which
   * audit-witnesses.ts reports.
   */
  const hasAuditEvent = async ({ seq, hash }: SignedHead): Promise<boolean> => {
    const found = await readPastEvents(db.sql, { topic: 'AUDIT', subjectId: String(seq), first: 100 });
    return found.some(({ after }) => (after as { hash: string }).hash === hash);
  };

  const reportOutdatedDatabase = (host: Host, { seq }: SignedHead): Failure => {
    const message = `the agent of ${host.name} has seen record ${seq} of the audit log, but the database does not have it`;
    log.error({ host: host.id, seq }, 'the database is older than an agent knows: it was restored');
    dataGeneration.doubt(message);
    onOlder();
    return new Failure('RESTORED', message, 'the server is starting a new generation; connect again');
  };

  const reportOtherServer = async (host: Host, head: SignedHead): Promise<Failure> => {
    const failure = new Failure(
      'OTHER_SERVER',
      `the agent of ${host.name} knows generation ${head.generation}, but this server does not. Either a second server runs with the same key, or this server is an old copy`,
      sh`stop one of the two servers. To continue with this one, start it with SKEP_TAKE_OVER=${head.generation}`,
    );
    log.error({ host: host.id, generation: head.generation }, failure.message);
    if (reportedGenerations.has(head.generation)) return failure;
    reportedGenerations.add(head.generation);
    await events.transact(async (tx, emit) => {
      await audit.append(tx, emit, {
        phase: 'OBSERVED',
        action: 'otherServer',
        actor: systemActor,
        targets: [{ kind: 'HOST', id: host.id, name: host.name }],
        input: { generation: head.generation, seq: head.seq, at: head.at },
      });
    });
    return failure;
  };

  return {
    /**
     * @param head the newest head that the agent holds, or null.
     * @returns whether the agent last saw a generation that a restore has ended, and should send its journal.
     * @throws Failure RESTORED, after which the server restarts; OTHER_SERVER.
     */
    compare: async (host: Host, head: SignedHead | null): Promise<boolean> => {
      if (head === null || !isOurs(head)) return false;
      if (head.generation === dataGeneration.id) {
        if ((await isMissing(head)) && !(await hasAuditEvent(head))) throw reportOutdatedDatabase(host, head);
        return false;
      }
      if (!dataGeneration.former.includes(head.generation)) throw await reportOtherServer(host, head);
      // The agent's newest head may be slightly older than its last command, so only its journal shows what
      // was lost.
      return true;
    },
    /** Records the commands that an agent executed but that are missing from the restored database. */
    recordLostCommands: async (hostId: string, commands: readonly JournalCommand[]): Promise<void> => {
      const host = hosts.find(hostId);
      const ids = commands.map(({ id }) => id);
      const stored = await db.read.command.findMany({ where: { id: { in: ids } }, select: { id: true } });
      const storedIds = new Set(stored.map(({ id }) => id));
      const lost = commands.filter(({ id }) => !storedIds.has(id));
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
