// The types of a git source, which makes a stack follow files of a repository.
import type { Permission } from '../../../../../shared/permissions.ts';
import type { FailureInfo } from '../../../../platform/failure.ts';
import type { DeployedCommit } from '../../../../swarm/versions/version.ts';
import type { ObjectName } from '../../stacks/order.ts';
import type { CollectedInputs, MountedPath, ReadyInputs } from '../inputs/inputs.ts';
import type { SourceOptions } from '../inputs/source-options.ts';
import type { Commit } from '../repository/commit.ts';
import type { FetchErrorKind } from '../repository/fetch-error.ts';

export type SyncIssueKind =
  'FAILED' | 'RETRYING' | 'NEEDS_APPROVAL' | 'NEEDS_INPUT' | 'NEEDS_OBJECT' | 'CANNOT_RUN';

/** Why the files of a commit do not run. Times in the status are in ISO 8601, because it is stored as JSON. */
export type SyncIssue = {
  kind: SyncIssueKind;
  failure: FailureInfo;
  commit: DeployedCommit;
  since: string;
  /** A command that ends the wait. */
  command?: string;
  isRolledBack?: boolean;
  /** The services that the failed deployment left as it wrote them. */
  services?: string[];
  missingObjects?: ObjectName[];
};

/** The release of a sync crashed after its operation had succeeded. */
export type LateFailure = SyncIssue & { operationId: string };

/** One deployment. It is stored before it is requested, so that a restarted server finds its operation. */
export type SyncAttempt = {
  idempotencyKey: string;
  /** Null until the operation is recorded. */
  operationId: string | null;
  inputHash: string;
  /** The last commit that changed the stack's files, or the head that a user has synced. */
  commit: DeployedCommit;
  /** The names of the services in its files. An attempt of 0.3.0 gets them when those files are read again. */
  services?: string[];
  /** Whether the tags of unchanged images are resolved again. */
  pull: boolean;
  /** A user asked for it without `waitOnDataRisk`, and so accepts its warnings about data and nodes. */
  isRequested: boolean;
  /** That user has overridden PROTECTED_DATA for this commit. */
  overridesProtection?: boolean;
  /** An earlier attempt with the same inputs may have run jobs. */
  isRepeated: boolean;
  /** How many attempts with the same inputs ended in a transient failure before this one. */
  retries: number;
  /** Identifies the approvals with which it started. */
  approvalsHash: string;
  /** Whether it has the source's `unsentFiles`. Newer ones reset this. */
  hasUnsentFiles: boolean;
  isOpen: boolean;
  /** An open attempt has the issue of the one before it, so that a problem lasts until a sync succeeds. */
  issue: SyncIssue | null;
  /** Set after a transient failure. */
  retryAt: string | null;
  /** Its operation passed validation. */
  hasBegun?: boolean;
  /** It was cancelled in favour of newer inputs. */
  isSuperseded?: boolean;
};

/** A sync that a user asked for. It deploys even if the inputs are unchanged. */
export type SyncRequest = {
  operationId: string;
  /** A manual source deploys no other commit. */
  commitId: string;
  pull: boolean;
  /** It waits where an automatic sync would. */
  waitOnDataRisk?: boolean;
  /** The override of PROTECTED_DATA applies only to `commitId`. */
  overridesProtection?: boolean;
  isPending: boolean;
  /** Why it ended without an attempt. */
  failure?: FailureInfo;
};

/** How a service differs from the last sync. EXTRA: the files do not have it. */
export type ServiceDifference = { service: string; kind: 'MISSING' | 'CHANGED' | 'SCALED' | 'EXTRA' };

/** Whether this server process knows the current state of both sides. */
export type ReadStatus = {
  fetchError: FetchErrorKind | null;
  hasReadBranch: boolean;
  hasReadCluster: boolean;
};

export type SyncStatus = {
  /** The hash of the inputs at the head of the branch. Null until they could be collected. */
  inputHash: string | null;
  /** Why the inputs at the head of the branch cannot be collected. */
  inputIssue: SyncIssue | null;
  attempt: SyncAttempt | null;
  /** The last successful attempt. */
  synced: { commit: DeployedCommit; at: string } | null;
  /** A user deployed the stack, rolled it back or removed it after that attempt. */
  isOverridden: boolean;
  /** Set by a restore of the database, until a user requests a sync or the inputs turn out to be unchanged. */
  isRestored?: boolean;
  request: SyncRequest | null;
  /** The local files that are held only in memory until a sync succeeds. */
  unsentFiles: string[];
  /** These four are written by the monitor. */
  differences?: ServiceDifference[];
  reads?: ReadStatus;
  lateFailure?: LateFailure | null;
  /** It was deployed before, and has no services now. Unlike `differences`, this is known while a commit fails or waits. */
  isGone?: boolean;
  /** The committed paths that the stack mounts from its host folder: as they were when it was followed, and those that differ now. */
  mountedFiles?: { confirmed: MountedPath[]; changed: string[] } | null;
};

/** Of inputs that run already, only what shows a change stays in memory. */
export type SourceInputs =
  | CollectedInputs
  | ({ status: 'DEPLOYED' } & Pick<CollectedInputs, 'hash' | 'fingerprint'> &
      Pick<ReadyInputs, 'services' | 'mountedFiles'>);

export type SourcePause = {
  by: string;
  reason: string | null;
  at: string;
  operationId: string;
  /** The action of that operation. The pauses that 0.5.0 and earlier stored lack it. */
  action?: string;
};

export type GitSource = {
  /** Also the id of its actor. */
  id: string;
  clusterId: string;
  stack: string;
  repositoryId: string;
  /** Null if they were encrypted with another server key. */
  options: SourceOptions | null;
  isManual: boolean;
  /** What its actor may write in the stack: those of `sourcePermissions` that its creator had. */
  permissions: readonly Permission[];
  followedBy: string;
  followedAt: Date;
  pause: SourcePause | null;
  status: SyncStatus;
};

export const initialStatus: SyncStatus = {
  inputHash: null,
  inputIssue: null,
  attempt: null,
  synced: null,
  isOverridden: false,
  request: null,
  unsentFiles: [],
};

export const dropRequest = ({ request }: SyncStatus, failure: FailureInfo): Partial<SyncStatus> =>
  request?.isPending ? { request: { ...request, isPending: false, failure } } : {};

export const toDeployedCommit = ({ id, subject, author, committedAt }: Commit): DeployedCommit => ({
  id,
  subject,
  author,
  committedAt: committedAt.toISOString(),
});

export const fromDeployedCommit = (commit: DeployedCommit): Commit => ({
  ...commit,
  committedAt: new Date(commit.committedAt),
});
