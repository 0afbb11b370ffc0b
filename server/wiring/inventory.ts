// Wires the inventory: the known hosts, and the signed audit heads that their agents store.

import type { Clock } from '../../shared/clock.ts';
import { createWitnesses } from '../hosts/agents/audit-witnesses.ts';
import { openDataPathFaults } from '../hosts/preflight/data-path-faults.ts';
import { createHosts } from '../hosts/registry.ts';
import type { Log } from '../platform/log.ts';
import { createLeaveRecorder } from '../swarm/clusters/changes/host-leaves.ts';
import { withLeaveTime } from '../swarm/clusters/changes/leave-time.ts';
import { backfillMemberships } from '../swarm/membership/backfill-memberships.ts';
import type { AuditLog } from './audit.ts';
import type { Storage } from './storage.ts';

export type Inventory = Awaited<ReturnType<typeof wireInventory>>;

export const wireInventory = async ({
  storage: { db, events, identity, generation, keyFile },
  auditLog: { audit, heads },
  clock,
  log,
}: {
  storage: Storage;
  auditLog: AuditLog;
  clock: Clock;
  log: Log;
}) => {
  await backfillMemberships(db, clock.now());
  const recordUpdate = withLeaveTime(createLeaveRecorder(clock));
  const hosts = await createHosts({ db, events, recordUpdate, clock, log });
  if (identity.isNew && hosts.list().length > 0)
    log.error(
      `${keyFile} was missing, so the server made a new key, and enrolled agents refuse it. Stop the server, put the old file back from a backup, and start it again. Without a backup, enrol all agents again`,
    );
  const witnesses = await createWitnesses({
    db,
    events,
    audit,
    heads,
    hosts,
    identity,
    generation,
    clock,
    log,
  });
  return { hosts, witnesses, dataPathFaults: await openDataPathFaults({ db, hosts }) };
};
