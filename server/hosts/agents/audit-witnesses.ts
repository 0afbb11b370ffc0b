// Agents act as witnesses of the audit log: each receives signed heads, stores them, and reports which ones
// it holds. A head that contradicts the audit log proves that the log was modified.

import { setImmediate } from 'node:timers/promises';
import type { SignedHead } from '../../../protocol/messages.ts';
import type { Actor } from '../../audit/actor.ts';
import { type ComparedHead, compareHeads } from '../../audit/compare-heads.ts';
import type { AuditDeps } from '../../audit/deps.ts';
import type { HeadSigner } from '../../audit/heads.ts';
import type { Testimony } from '../../audit/verify.ts';
import { createBatcher } from '../../platform/batcher.ts';
import { uuidv7 } from '../../platform/ids.ts';
import { createSlicer, mapInSlices } from '../../platform/time-slices.ts';
import { createWakeSignal, type WakeSignal } from '../../platform/wake-signal.ts';
import type { Hosts } from '../registry.ts';
import type { AgentConnection } from './agent-connections.ts';
import { createIsOurHead } from './head-verifier.ts';
import type { ServerIdentity } from './server-identity.ts';

/**
 * `head` is a head for the agent to store. `ask` is a request id, under which the agent must report all its
 * stored heads.
 */
export type HeadNotice = { head: SignedHead | null; ask: string | null };
/**
 * An agent's report: the heads that it holds, newest last, and a head that it rejected because the last of
 * them contradicts it.
 */
export type WitnessStatement = {
  ask: string | null;
  heads: readonly SignedHead[];
  refused: SignedHead | null;
};
export type Contradiction = { held: SignedHead; hash: string | null; at: Date };
/**
 * The newest head that an agent has reported since the server started, and the oldest one that contradicts
 * the audit log.
 */
export type Witness = { newest: SignedHead | null; contradiction: Contradiction | null };

export type Witnesses = Awaited<ReturnType<typeof createWitnesses>>;

/** An agent writes each head to disk, so under load it receives only one every two seconds. */
const pushIntervalMs = 2_000;
/**
 * Each head costs the server a message and a reply per agent, so the other hosts of a large fleet wait longer than its
 * managers: one minute with 1,000 agents.
 */
const pushIntervalMsPerAgent = 60;
const idleMs = 60_000;

/** `isPausing` is set while a head waits for the end of the agent's interval. */
type Stream = { asks: string[]; wakeSignal: WakeSignal; isPausing: boolean };
/**
 * The number of statements per comparison, and of heads per batched statement. A longer statement is compared
 * separately, so that it cannot make the others fail.
 */
const maxBatchSize = 50;
const maxBatchedHeads = 100;
const responseTimeoutMs = 5_000;

export const createWitnesses = async ({
  db,
  events,
  audit,
  heads,
  hosts,
  identity,
  generation,
  clock,
  log,
}: AuditDeps & {
  heads: HeadSigner;
  hosts: Hosts;
  identity: ServerIdentity;
  generation: string;
}) => {
  const streams = new Map<string, Stream>();
  const pendingRequests = new Map<string, (heads: readonly SignedHead[]) => void>();
  const newest = new Map<string, SignedHead>();
  const contradictions = new Map<string, Contradiction>();
  for (const row of await db.read.auditContradiction.findMany({ orderBy: { seq: 'desc' } }))
    contradictions.set(row.hostId, { held: JSON.parse(row.heldJson), hash: row.hash, at: row.at });

  hosts.onRemove((hostId) => {
    newest.delete(hostId);
    contradictions.delete(hostId);
  });

  const isManager = (hostId: string): boolean => hosts.find(hostId)?.report?.swarm?.controlAvailable === true;
  const getPushIntervalMs = (hostId: string): number =>
    isManager(hostId)
      ? pushIntervalMs
      : Math.max(pushIntervalMs, Math.min(idleMs, streams.size * pushIntervalMsPerAgent));

  // Sending a head to thousands of agents at once would block all other callers.
  heads.onSigned(
    () =>
      void mapInSlices([...streams], ([hostId, { wakeSignal, isPausing }]) => {
        // A host may have become a manager during its pause.
        if (!isPausing || isManager(hostId)) wakeSignal.wake();
      }),
  );

  const isOurs = createIsOurHead(identity);

  /**
   * Many agents report at once, mostly the same heads, so one comparison serves an entire event loop
   * iteration.
   */
  const compareBatched = createBatcher<readonly SignedHead[], readonly ComparedHead[]>(
    maxBatchSize,
    async (take) => {
      await setImmediate();
      const statements = take();
      const compared = await compareHeads(db.sql, generation, statements.flat());
      let end = 0;
      return statements.map(({ length }) => {
        end += length;
        return compared.slice(end - length, end);
      });
    },
  );

  const recordContradiction = async (
    hostId: string,
    held: SignedHead,
    hash: string | null,
  ): Promise<void> => {
    const host = hosts.find(hostId);
    if (!host) return;
    const key = { hostId, generation: held.generation, seq: held.seq };
    const contradiction = { held, hash, at: clock.now() };
    await events.transact(
      async (tx, emit) => {
        const existing = await tx.auditContradiction.findUnique({ where: { hostId_generation_seq: key } });
        if (existing) return;
        await tx.auditContradiction.create({
          data: { ...key, heldJson: JSON.stringify(held), hash, at: contradiction.at },
        });
        const actor: Actor = { kind: 'AGENT', id: host.id, name: host.name };
        await audit.append(tx, emit, {
          phase: 'OBSERVED',
          action: 'auditContradicted',
          actor,
          targets: [{ kind: 'HOST', id: host.id, name: host.name }],
          input: { held, hash },
        });
        log.error({ host: hostId, seq: held.seq }, 'the history was changed: an agent holds another head');
      },
      () => {
        const existing = contradictions.get(hostId);
        if (!existing || existing.held.seq > held.seq) contradictions.set(hostId, contradiction);
      },
    );
  };

  const handleStatement = async (
    hostId: string,
    { ask, heads: reported, refused }: WitnessStatement,
  ): Promise<void> => {
    const last = reported.at(-1);
    // Do not retain a head that this server never signed, because it could be of any size.
    if (last && isOurs(last)) newest.set(hostId, last);
    if (ask !== null) pendingRequests.get(ask)?.(reported);
    const isLong = reported.length > maxBatchedHeads;
    const compared = await (isLong ? compareHeads(db.sql, generation, reported) : compareBatched(reported));
    // The oldest contradiction is the most informative: the log was modified at or before it.
    const contradicted = compared.find(({ verdict, head }) => verdict === 'CONTRADICTS' && isOurs(head));
    if (contradicted) await recordContradiction(hostId, contradicted.head, contradicted.hash);
    else if (last && refused && isOurs(last) && isOurs(refused))
      await recordContradiction(hostId, last, refused.hash);
  };

  async function* notices(connection: AgentConnection): AsyncGenerator<HeadNotice> {
    const stream: Stream = { asks: [], wakeSignal: createWakeSignal(clock), isPausing: false };
    streams.set(connection.hostId, stream);
    let lastPushedSeq = 0;
    let pushedAtMs = Number.NEGATIVE_INFINITY;
    try {
      while (!connection.ended.aborted) {
        const head = heads.newest();
        const isNew = head !== null && head.seq > lastPushedSeq;
        const remainingMs = pushedAtMs + getPushIntervalMs(connection.hostId) - clock.monotonicMs();
        stream.isPausing = isNew && remainingMs > 0;
        const ask = stream.asks.shift() ?? null;
        if (isNew && remainingMs <= 0) {
          lastPushedSeq = head.seq;
          pushedAtMs = clock.monotonicMs();
          yield { head, ask };
        } else if (ask !== null) yield { head: null, ask };
        else await stream.wakeSignal.wait(isNew ? remainingMs : idleMs, connection.ended);
      }
    } finally {
      if (streams.get(connection.hostId) === stream) streams.delete(connection.hostId);
    }
  }

  const requestTestimony = (hostId: string, stream: Stream): Promise<Testimony | null> => {
    const id = uuidv7();
    return new Promise<Testimony | null>((resolve) => {
      const timer = setTimeout(() => resolve(null), responseTimeoutMs);
      pendingRequests.set(id, (held) => {
        clearTimeout(timer);
        resolve({ host: { id: hostId, name: hosts.find(hostId)?.name ?? hostId }, heads: held });
      });
      stream.asks.push(id);
      stream.wakeSignal.wake();
    }).finally(() => {
      pendingRequests.delete(id);
      stream.asks = stream.asks.filter((other) => other !== id);
    });
  };

  return {
    /** Yields the notices for an attached agent until its connection ends. */
    notices,
    handleStatement,
    get: (hostId: string): Witness => ({
      newest: newest.get(hostId) ?? null,
      contradiction: contradictions.get(hostId) ?? null,
    }),
    /**
     * Collects the heads of all connected agents. An agent that does not respond within five seconds is
     * omitted.
     */
    collectTestimonies: async (): Promise<Testimony[]> => {
      const testimonies = await Promise.all(
        [...streams].map(([hostId, stream]) => requestTestimony(hostId, stream)),
      );
      const checked: Testimony[] = [];
      const pause = createSlicer();
      for (const { host, heads: held } of testimonies.filter((testimony) => testimony !== null)) {
        const ours: SignedHead[] = [];
        for (const head of held) {
          if (isOurs(head)) ours.push(head);
          await pause();
        }
        checked.push({ host, heads: ours });
      }
      return checked;
    },
  };
};
