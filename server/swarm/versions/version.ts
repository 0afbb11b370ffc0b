// The types of a version, which records one state of a stack or service.
import type { Json } from '../../../shared/json.ts';
import type { ConfigSpec, NetworkSpec, ServiceSpec } from '../../../shared/service-spec.ts';
import type { Actor } from '../../audit/actor.ts';

/** A service is identified by its name, so that its versions outlive its removal. */
export type VersionSubject = { clusterId: string; kind: 'STACK' | 'SERVICE'; name: string };

/** OBSERVED is a state that Skep saved when it saw it run, or before overwriting it. */
export type VersionCause = 'DEPLOY' | 'CREATE' | 'UPDATE' | 'SCALE' | 'ROLLBACK' | 'REMOVE' | 'OBSERVED';

/** UNVERIFIED means that Skep did not check whether the tasks run, for example after a detached deployment. */
export type VersionOutcome = 'IN_PROGRESS' | 'SUCCEEDED' | 'FAILED' | 'CANCELLED' | 'UNVERIFIED';

export type ObservedOutcome = Extract<VersionOutcome, 'SUCCEEDED' | 'FAILED' | 'UNVERIFIED'>;

/** The git commit whose files were deployed. `committedAt` is in ISO 8601. */
export type DeployedCommit = { id: string; subject: string; author: string; committedAt: string };

/** The part of a version that is not encrypted. It contains nothing that a viewer may not read. */
export type Version = VersionSubject & {
  /** Counts from 1 for each subject. */
  number: number;
  /** The stack that the subject belongs to, which decides the access of keys limited to stacks. */
  stack: string | null;
  cause: VersionCause;
  outcome: VersionOutcome;
  actor: Actor;
  reason: string | null;
  /** The operation that made the version, or that saved it if it was OBSERVED. Empty if none did. */
  operationId: string;
  /** The number of the version that a rollback or undo deployed again. */
  restoredFrom: number | null;
  /** A rollback has the commit of the version that it restored. */
  commit: DeployedCommit | null;
  images: { service: string; image: string }[];
  createdAt: Date;
};

/** `spec` is a complete ServiceSpec, including its environment. An id is null until the object exists. */
export type VersionService = { name: string; id: string | null; spec: ServiceSpec };
/** `spec` is the request that creates the network, or null if the subject only uses it. */
type VersionNetwork = { name: string; id: string | null; spec: NetworkSpec | null };
/** `data` is in base64, and null if Skep never had it. `spec` is null if the subject only uses the config. */
export type VersionConfig = { name: string; id: string | null; spec: ConfigSpec | null; data: string | null };
export type VersionSecret = { name: string; id: string | null };

/** What the caller of a deployment sent, without the contents of secrets. */
export type VersionSource = {
  files: { name: string; content: string }[];
  /** `content` is in base64, and null for a secret. */
  attachments: { path: string; kind: 'CONFIG' | 'SECRET' | 'ENV_FILE'; content: string | null }[];
  /** `value` is null if it is the content of a secret. */
  variables: { name: string; value: string | null }[];
  folder: string | null;
};

export type RecordedKinds = Record<string, 'server' | 'periodic' | 'once'>;

/** The encrypted part of a version. */
export type VersionContent = {
  services: VersionService[];
  networks: VersionNetwork[];
  configs: VersionConfig[];
  secrets: VersionSecret[];
  source: VersionSource | null;
  /** The kinds that the services had before this version's writes, by name, as far as they were known. */
  kinds?: RecordedKinds;
  /** In the version of a service: the spec that `rollbackService` returns to after a housekeeping write. */
  previousSpec?: Json | null;
};

/** The content of a REMOVE version. */
export const emptyContent: VersionContent = {
  services: [],
  networks: [],
  configs: [],
  secrets: [],
  source: null,
};

/** Whether a rollback may choose this version by itself. */
export const isGoodVersion = ({ outcome, cause }: Pick<Version, 'outcome' | 'cause'>): boolean =>
  outcome === 'SUCCEEDED' && cause !== 'REMOVE';
