// The hosts: a row each, and in memory with what their agents report.

import { isDeepStrictEqual } from 'node:util';
import type { Host as Row } from '../../prisma/generated/client.ts';
import { type HostReport, reportSchema } from '../../protocol/report.ts';
import { hints } from '../../shared/hints.ts';
import { sh } from '../../shared/shell-word.ts';
import { diffValues } from '../platform/changes.ts';
import type { Transaction } from '../platform/database/database.ts';
import type { Emit } from '../platform/events/event.ts';
import { Failure, nameTaken } from '../platform/failure.ts';
import { createBatcher } from '../platform/gather.ts';
import type { Platform } from '../platform/platform.ts';
import { type Host, hostScalars, type Quarantine } from './host.ts';
import { createHostIndex } from './host-index.ts';

export type Hosts = Awaited<ReturnType<typeof createHosts>>;

const quarantineOf = (json: string): Quarantine => {
  const kept = JSON.parse(json);
  return { ...kept, at: new Date(kept.at) };
};

// Since Docker 23 the id is in engine-id, and is taken from the older key.json where that is missing (moby daemon/id.go).
const copiedEngineHint =
  'this machine is a copy, give its engine a new id: stop Docker, delete /var/lib/docker/engine-id and /etc/docker/key.json, then start Docker and the agent';

/** A host that is still connected is another machine. Otherwise its agent was probably reinstalled. */
const engineClaimedHint = ({ name, status }: Host): string =>
  status === 'CONNECTED'
    ? `if ${copiedEngineHint}`
    : `if you reinstalled its agent, run ${sh`skep host revoke ${name} && skep host forget ${name}`} to remove the earlier host and free its name. If ${copiedEngineHint}`;

const hostOf = ({ reportJson, quarantineJson, membershipId, clusterId, ...row }: Row): Host => ({
  ...row,
  status: row.revokedAt
    ? 'REVOKED'
    : quarantineJson
      ? 'QUARANTINED'
      : row.lastSeenAt
        ? 'DISCONNECTED'
        : 'ENROLLED',
  report: reportJson === null ? null : reportSchema.parse(JSON.parse(reportJson)),
  quarantine: quarantineJson === null ? null : quarantineOf(quarantineJson),
  membership: membershipId && clusterId ? { nodeId: membershipId, clusterId } : null,
});
const columnsOf = ({
  id: _,
  status: __,
  report,
  quarantine,
  membership,
  ...same
}: Host): Omit<Row, 'id'> => ({
  ...same,
  reportJson: report && JSON.stringify(report satisfies HostReport),
  membershipId: membership?.nodeId ?? null,
  clusterId: membership?.clusterId ?? null,
  quarantineJson: quarantine && JSON.stringify(quarantine),
});

/** Changes of one transaction, at most: each holds up whoever waits for the write queue by some 50 microseconds. */
const maxTogether = 200;
/** Between two such transactions: each is an fsync, which holds up the whole process, whether it is for one or for many. */
const apartMs = 20;

/** As after each reconnect: its agent has attached, which was stored, and says what it said before. */
const heardMs = 5_000;

type Asked = { id: string; change: Partial<Omit<Host, 'id'>>; operationId: string | null };
type Done = { before: Host; next: Host };

export const createHosts = async ({ db, events, clock, log }: Platform) => {
  const hosts = createHostIndex((await db.read.host.findMany()).map(hostOf));
  const listeners: ((host: Host, before: Host | null) => void)[] = [];
  const removed: ((hostId: string) => void)[] = [];
  const tell = (host: Host, before: Host | null): void => {
    for (const listener of listeners) {
      try {
        listener(host, before);
      } catch (error) {
        log.error({ err: error, host: host.id }, 'a listener of hosts failed');
      }
    }
  };

  const emitHost = (
    emit: Emit,
    kind: 'ADDED' | 'UPDATED' | 'REMOVED',
    host: Host,
    before: Host | null,
    operationId: string | null,
  ) => {
    const after = hostScalars(host);
    const old = before && hostScalars(before);
    const changes = kind === 'UPDATED' ? diffValues(old, after) : [];
    if (kind === 'UPDATED' && changes.length === 0) return Promise.resolve();
    return emit({
      topic: 'HOST',
      kind,
      // Who left its cluster is told to those who saw it there.
      clusterId: after.clusterId ?? old?.clusterId ?? null,
      subjectId: host.id,
      before: old,
      after,
      changes,
      operationId,
    });
  };

  const refuseClaimed = (engineId: string, hostId: string): void => {
    const holder = hosts.ofEngine(engineId);
    if (holder && holder.id !== hostId)
      throw new Failure(
        'ENGINE_CLAIMED',
        `engine ${engineId} already belongs to host ${holder.name}`,
        engineClaimedHint(holder),
      );
  };

  const judged = (before: Host | null, { id, change }: Asked): Host => {
    if (!before) throw new Failure('NOT_FOUND', `no host ${id}`, hints.listHosts.api);
    const next: Host = { ...before, ...change };
    // Said again, as after each reconnect: nothing to store, and no second copy to keep.
    if (isDeepStrictEqual(next.report, before.report)) next.report = before.report;
    // A connection that was just admitted, or just broke, takes neither away.
    if (next.revokedAt) next.status = 'REVOKED';
    else if (next.quarantine) next.status = 'QUARANTINED';
    if (change.engineId != null) refuseClaimed(change.engineId, id);
    const named = change.name === undefined ? null : hosts.ofName(change.name);
    if (named && named.id !== id) throw nameTaken(change.name, 'host');
    return next;
  };

  const store = async (tx: Transaction, emit: Emit, asked: Asked, before: Host | null): Promise<Done> => {
    const next = judged(before, asked);
    // A report is not put into words to find that it is the same.
    const columns = (host: Host) =>
      columnsOf(before?.report === next.report ? { ...host, report: null } : host);
    tx.$sql.update('Host', next.id, columns(next), columns(before as Host));
    await emitHost(emit, 'UPDATED', next, before, asked.operationId);
    return { before: before as Host, next };
  };

  /**
   * Changes that agents cause as they come and go, in one transaction for all that wait: a thousand that come back at
   * once would wait for a thousand commits. Inside the write queue, so that two changes at once cannot undo each other.
   */
  const changeTogether = createBatcher<Asked, Done>(
    maxTogether,
    (take) =>
      events.transact(
        async (tx, emit) => {
          const now = new Map<string, Host>();
          const done: (Done | Failure)[] = [];
          for (const asked of take()) {
            try {
              const stored = await store(tx, emit, asked, now.get(asked.id) ?? hosts.find(asked.id));
              now.set(asked.id, stored.next);
              done.push(stored);
            } catch (error) {
              // Refused before anything of it was written.
              if (!(error instanceof Failure)) throw error;
              done.push(error);
            }
          }
          return done;
        },
        (done) => {
          for (const stored of done) if (!(stored instanceof Failure)) hosts.keep(stored.next);
        },
      ),
    apartMs,
  );

  /** One that others may stand in the way of, or that brings more to be written, is a transaction of its own. */
  const changeAlone = (
    asked: Asked,
    also: (tx: Transaction, emit: Emit) => Promise<void> = async () => undefined,
  ): Promise<Done> =>
    events.transact(
      async (tx, emit) => {
        const stored = await store(tx, emit, asked, hosts.find(asked.id));
        await also(tx, emit);
        return stored;
      },
      ({ next }) => hosts.keep(next),
    );

  const changed = async (
    id: string,
    change: Partial<Omit<Host, 'id'>>,
    operationId: string | null = null,
    also?: (tx: Transaction, emit: Emit) => Promise<void>,
  ): Promise<Host> => {
    const asked = { id, change, operationId };
    const isAlone = also !== undefined || change.name !== undefined || change.engineId !== undefined;
    const { before, next } = await (isAlone ? changeAlone(asked, also) : changeTogether(asked));
    tell(next, before);
    return next;
  };

  return {
    /** The host that an engine belongs to; revoked ones have none. */
    ofEngine: hosts.ofEngine,
    ofName: hosts.ofName,
    find: hosts.find,
    list: hosts.list,
    /** All, by name. */
    sorted: hosts.sorted,
    /** The connected host whose engine is this node; matched by NodeID alone. */
    ofNode: hosts.ofNode,
    /** Also when its engine does not tell its node id now: by the membership that it was last known to have. */
    ofMember: (nodeId: string): Host | null => hosts.ofNode(nodeId) ?? hosts.ofMembership(nodeId),
    /** Those whose engines say that they are managers. */
    controllers: hosts.controllers,
    add: async (tx: Transaction, emit: Emit, host: Host): Promise<void> => {
      if (host.engineId !== null) refuseClaimed(host.engineId, host.id);
      const known = hosts.ofKey(host.publicKey);
      if (known)
        throw new Failure(
          'KEY_KNOWN',
          `this key already belongs to host ${known.name}, or did before it was revoked`,
          'start the agent with an empty state folder so that it creates a new key, or forget the host first',
        );
      await tx.host.create({ data: { id: host.id, ...columnsOf(host) } });
      await emitHost(emit, 'ADDED', host, null, null);
    },
    /** Makes an added host known; call it when its transaction is committed. */
    added: (host: Host): void => {
      hosts.keep(host);
      tell(host, null);
    },
    /** Its agent has told this of it. The same as before, by one that was heard of just now, is not stored again. */
    heard: async (id: string, report: HostReport, at: Date): Promise<Host> => {
      const host = hosts.find(id);
      const age = at.getTime() - (host?.lastSeenAt?.getTime() ?? 0);
      if (host && age >= 0 && age < heardMs && isDeepStrictEqual(host.report, report)) return host;
      return changed(id, { report, lastSeenAt: at });
    },
    /**
     * @param also written with it, or not at all.
     * @throws Failure NOT_FOUND, NAME_TAKEN, ENGINE_CLAIMED.
     */
    change: changed,
    remove: async (id: string): Promise<void> => {
      await events.transact(
        async (tx, emit) => {
          const host = hosts.find(id);
          if (!host) return;
          await tx.host.delete({ where: { id } });
          await emitHost(emit, 'REMOVED', host, host, null);
        },
        () => hosts.remove(id),
      );
      for (const listener of removed) listener(id);
      log.info({ host: id, at: clock.now() }, 'host forgotten');
    },
    /** Hears of each change, after it is stored. */
    onChange: (listener: (host: Host, before: Host | null) => void): void => void listeners.push(listener),
    /** Hears of each host that was forgotten. */
    onRemove: (listener: (hostId: string) => void): void => void removed.push(listener),
  };
};
