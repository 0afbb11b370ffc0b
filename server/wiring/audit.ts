// Wires the audit log. Its archive is wired separately, because verification needs the hosts.
import { join } from 'node:path';
import type { Clock } from '../../shared/clock.ts';
import { toSourceKey } from '../access/rate-limits.ts';
import { createAuditLogLock } from '../audit/audit-log-lock.ts';
import { startAuditBackfill } from '../audit/backfill.ts';
import { createDenials } from '../audit/denials.ts';
import { createHeadSigner, type HeadSigner } from '../audit/heads.ts';
import { createNameIndexer } from '../audit/names.ts';
import { createAudit } from '../audit/record.ts';
import { indexTags } from '../audit/record-tags.ts';
import { createAuditSealer } from '../audit/sealer.ts';
import { fetchSharedFiles } from '../audit/shared-files.ts';
import { createVerifyAudit } from '../audit/verify.ts';
import type { Config } from '../config/config.ts';
import type { Witnesses } from '../hosts/agents/audit-witnesses.ts';
import type { Log } from '../platform/log.ts';
import { markEarlierJoinTokensUnknown } from '../swarm/clusters/changes/history-entry.ts';
import { nodeChangeIndexer } from '../swarm/clusters/changes/past-changes.ts';
import type { Storage } from './storage.ts';
import type { Telemetry } from './telemetry.ts';

/** What the subsystems that start after the audit log have in common. */
export type CoreDeps = Storage &
  Awaited<ReturnType<typeof wireAuditLog>> & { config: Config; telemetry: Telemetry; clock: Clock; log: Log };

export const wireAuditLog = async ({
  storage: { db, events, identity, generation },
  telemetry,
  clock,
  log,
}: {
  storage: Storage;
  telemetry: Telemetry;
  clock: Clock;
  log: Log;
}) => {
  // This comes first, so that everything that this version writes is newer than what the backfill covers.
  const backfill = await startAuditBackfill({
    db,
    positionKey: 'auditBackfillPosition',
    subject: 'the audit log',
    createIndexers: () => [createNameIndexer(), nodeChangeIndexer],
    clock,
    log,
  });
  const tagBackfill = await startAuditBackfill({
    db,
    positionKey: 'auditTagBackfillPosition',
    subject: 'the history of refusals and token rotations',
    createIndexers: () => [
      { initialize: markEarlierJoinTokensUnknown, index: async (sql, record) => indexTags(sql, record) },
    ],
    clock,
    log,
  });
  // Circular dependency: the signer observes audit records and also appends its own.
  let heads: HeadSigner | null = null;
  const audit = createAudit({ clock, onAppend: (phase) => heads?.appended(phase) });
  events.reader.onCommitted(telemetry.onEventsCommitted);
  heads = await createHeadSigner({
    db,
    events,
    audit,
    sign: identity.sign,
    server: identity.id,
    generation,
    clock,
    log,
  });
  const denials = createDenials({ events, audit, sourceKey: toSourceKey, clock, log });
  return { audit, heads, denials, backfill, tagBackfill };
};

export type AuditArchive = Awaited<ReturnType<typeof wireAuditArchive>>;

/** Moves old records to sealed files, and verifies the log across those files and the database. */
export const wireAuditArchive = async (deps: CoreDeps & { witnesses: Witnesses }) => {
  const { config, db, identity, generation, installation, isShared, witnesses } = deps;
  const folder = join(config.dataDir, 'sealed');
  if (isShared) await fetchSharedFiles(db.read, folder);
  const auditLogLock = createAuditLogLock();
  const verify = createVerifyAudit({
    read: db.read,
    sql: db.sql,
    server: identity.id,
    keys: installation,
    generation,
    sealedFolder: folder,
    collectTestimonies: witnesses.collectTestimonies,
  });
  const sealHistory = createAuditSealer({ ...deps, folder, sign: identity.sign, auditLogLock });
  return { auditLogLock, sealHistory, verifyAudit: () => auditLogLock.withReadLock(verify) };
};
