// The types for one thing that a user or key leaves behind, and for the functions that find such things.
import type { Clock } from '../../../../shared/clock.ts';
import type { Actor } from '../../../audit/actor.ts';
import type { Enrolments } from '../../../hosts/enrolments.ts';
import type { MutationRequest } from '../../../operations/mutation.ts';
import type { Database } from '../../../platform/database/database.ts';
import type { NextStep } from '../../../platform/next-step.ts';
import type { Swarm } from '../../../swarm/open.ts';
import type { GitSources } from '../../deploy/git/follow/store.ts';
import type { RepositoryService } from '../../deploy/git/repository/repositories.ts';
import type { Silences } from '../../monitoring/problems/silences.ts';
import type { Webhooks } from '../../monitoring/webhooks/registry.ts';
import type { Holder, HolderDeps } from './holder.ts';

export const accessKinds = [
  'API_KEY',
  'INVITATION',
  'ENROLMENT',
  'JOIN_TOKEN',
  'UNLOCK_KEY',
  'ACCOUNT',
  'WEBHOOK',
  'NOTIFICATION_CHANNEL',
  'REPOSITORY',
  'GIT_SOURCE',
  'APPROVAL',
  'SILENCE',
  'HOST',
] as const;

export type AccessItem = {
  kind: (typeof accessKinds)[number];
  id: string;
  name: string;
  /** Continues a sentence that starts with the name. */
  detail: string;
  /** Only a key has one. */
  lastUsedAt?: Date | null;
  /** The clusters that it belongs to, or null for all or none. */
  clusters: readonly string[] | null;
  /** Whether the caller may see it. */
  isVisible: boolean;
  /** The step that ends it. */
  nextStep: NextStep;
  /** What `revokeAccess` sends. It is absent if ending the item could break something that others rely on. */
  revocation?: MutationRequest;
  /** Why the caller cannot send the revocation. */
  obstacle?: string | undefined;
};

export type OffboardingDeps = HolderDeps &
  Pick<Swarm, 'clusters' | 'approvals'> & {
    db: Database;
    clock: Clock;
    enrolments: Enrolments;
    webhooks: Webhooks;
    repositories: RepositoryService;
    gitSources: GitSources;
    silences: Silences;
  };

/** `creators` has, by id, the holder and every key that descends from it. */
export type AccessSearch = { caller: Actor; creators: ReadonlyMap<string, Holder> };
