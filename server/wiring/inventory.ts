// Wires the inventory: the known hosts, and the signed audit heads that their agents store.

import { createWitnesses } from '../hosts/agents/audit-witnesses.ts';
import { openDataPathFaults } from '../hosts/preflight/data-path-faults.ts';
import { createHosts } from '../hosts/registry.ts';
import { createLeaveRecorder } from '../swarm/clusters/changes/host-leaves.ts';
import { withLeaveTime } from '../swarm/clusters/changes/leave-time.ts';
import { backfillMemberships } from '../swarm/membership/backfill-memberships.ts';
import type { CoreDeps } from './audit.ts';

export type Inventory = Awaited<ReturnType<typeof wireInventory>>;

export const wireInventory = async (deps: CoreDeps) => {
  const { db, events, clock, log } = deps;
  await backfillMemberships(db, clock.now());
  const recordUpdate = withLeaveTime(createLeaveRecorder(clock));
  const hosts = await createHosts({ db, events, recordUpdate, clock, log });
  const witnesses = await createWitnesses({ ...deps, hosts });
  return { hosts, witnesses, dataPathFaults: await openDataPathFaults({ db, hosts }) };
};
