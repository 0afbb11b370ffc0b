// What a rebuild depends on.

import type { Accounts } from '../../../access/accounts.ts';
import type { ApiKeys } from '../../../access/api-keys.ts';
import type { Principals } from '../../../access/principals.ts';
import type { Users } from '../../../access/users.ts';
import type { JoinLines } from '../../../hosts/join-lines.ts';
import type { Operations } from '../../../operations/operations.ts';
import type { ApprovalStore } from '../../../swarm/approvals/store.ts';
import type { MembershipDeps } from '../../../swarm/membership/deps.ts';
import type { Registries } from '../../../swarm/registries/saved.ts';
import type { BoundVolumeStore } from '../../../swarm/services/bound-volumes.ts';
import type { DataTracker } from '../../../swarm/services/data/inventory/tracker.ts';
import type { PinStore } from '../../../swarm/services/data/pins/store.ts';
import type { GitSources } from '../../deploy/git/follow/store.ts';
import type { RepositoryService } from '../../deploy/git/repository/repositories.ts';
import type { LastKnownDeps } from '../../deploy/stacks/export/last-known.ts';
import type { Declarations } from '../../machines/fleet/declarations.ts';
import type { RebuildRecords } from '../recovery/rebuild-records.ts';

type ClusterFilter = { clusters: readonly string[] | null };

/** The part of the webhooks that a rebuild changes. Their own type is in a later group of features. */
type WebhookClusters = {
  list(): readonly (ClusterFilter & { id: string })[];
  change(id: string, update: (before: ClusterFilter) => { clusters: string[] } | null): Promise<unknown>;
};

export type RebuildDeps = MembershipDeps &
  LastKnownDeps & {
    /** A getter, because the operations are created from their actions, including this one. */
    operations: () => Operations;
    rebuilds: RebuildRecords;
    joinLines: JoinLines;
    principals: Principals;
    apiKeys: ApiKeys;
    accounts: Accounts;
    users: Users;
    registries: Registries;
    approvals: ApprovalStore;
    boundVolumes: BoundVolumeStore;
    pins: PinStore;
    dataTracker: DataTracker;
    declarations: Declarations;
    repositories: RepositoryService;
    gitSources: GitSources;
    webhooks: WebhookClusters;
  };
