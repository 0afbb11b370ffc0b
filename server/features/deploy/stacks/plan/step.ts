// A step of a stack's plan. It holds everything that the executor sends for one object.

import type { Json } from '../../../../../shared/json.ts';
import type { AccessFinding } from '../../../../../shared/spec-policy/finding.ts';
import type { SourceLocation } from '../../../../../stack-file/value.ts';
import type { Change } from '../../../../platform/events/event.ts';
import type { ApprovedAccess } from '../../../../swarm/approvals/approved-findings.ts';

export type StackStepKind = 'NETWORK' | 'SECRET' | 'CONFIG' | 'SERVICE';

/**
 * Why a step writes although nothing differs, why a service that ends by itself runs or does not, and why a pruned
 * service is not removed last.
 */
export const stepReasons = {
  RENEW_CREDENTIALS: 'renews the registry credentials',
  KEEP_CREDENTIALS: 'keeps its registry credentials, because its update has not ended',
  KEEP_CREDENTIALS_FOR_DATA:
    'keeps its registry credentials, because new ones would restart a task with local data',
  RESUME_UPDATE: 'resumes the paused update',
  JOB_NEW: 'the job runs: it is new',
  JOB_CHANGED: 'the job runs: it has changed',
  JOB_FAILED: 'the job runs: its last run failed',
  JOB_RERUN: 'the job runs again, as requested',
  JOB_COMPLETED: 'the job does not run: it has completed',
  JOB_RUNNING: 'the job is still running',
  JOB_LEFT_ALONE: 'the job stays as it is and does not run',
  SCHEDULED_NOT_STARTED: 'gets 0 replicas, and runs when its scheduler starts it',
  PERIODIC_RUNS: 'the periodic service runs now',
  HOLDS_DATA: 'is removed first, because another service needs its data',
  HOLDS_PORT: 'is removed first, because another service needs its port',
  HOLDS_NAME: 'is removed first, because another service needs its name',
  HOLDS_RESOURCES: 'is removed first, because another service needs what it reserves',
} as const;
export type StepReason = keyof typeof stepReasons;

/** The part of a step that callers see. It contains no sensitive values. */
export type StepSummary = {
  kind: StackStepKind;
  name: string;
  /** Null if the object does not exist yet. */
  id: string | null;
  does: 'CREATE' | 'UPDATE' | 'KEEP' | 'REMOVE';
  reason: StepReason | null;
  /** The location in the stack file, or null if no file has the object. */
  place: SourceLocation | null;
  /** The image that a service has afterwards. */
  image: string | null;
  changes: Change[];
  /** The changes that were made outside the stack file, and that this step reverts. */
  overwrites: Change[];
  /** How many running tasks are replaced or stopped. */
  restarts: number;
  /** How many of `restarts` are stopped without a replacement. */
  stops: number;
  /** The reasons why the step would fail. */
  problems: string[];
  /** Why some of the service's tasks would stay pending, or null. */
  waits: string | null;
  /** The names of the hosts to which the service is pinned afterwards. */
  pinnedHosts?: string[];
};

/** The arguments of a command that creates or replaces an object. They exist only in memory. */
export type StepWrite = {
  spec: Json;
  /** The value of a secret or config. */
  data?: Uint8Array | null;
  registryAuth?: string;
  /** Takes the credentials from the service's previous spec, provided that it has this image. */
  previousAuthImage?: string;
  /** What the agent must allow in addition to the command. */
  needs?: readonly string[];
  /** The host access that approvals add to the caller's permissions. */
  approvedAccess?: ApprovedAccess;
};

export type StackStep = StepSummary & {
  /** The spec that a declared object has afterwards. Null if the stack does not declare the object. */
  desired: Json | null;
  write: StepWrite | null;
  /** The host access of a service that is written. */
  findings?: readonly AccessFinding[];
  /** The command that approves the findings. */
  approveCommand?: string;
  /** One of its problems is that neither the registry nor a node has its image. */
  isImageMissing?: true;
};

export const createStep = (kind: StackStepKind, name: string, place: SourceLocation | null): StackStep => ({
  kind,
  name,
  id: null,
  does: 'CREATE',
  reason: null,
  place,
  image: null,
  changes: [],
  overwrites: [],
  restarts: 0,
  stops: 0,
  problems: [],
  waits: null,
  desired: null,
  write: null,
});

export const createRemoveStep = (
  kind: StackStepKind,
  { id, name }: { id: string; name: string },
): StackStep => ({ ...createStep(kind, name, null), id, does: 'REMOVE' });

export const isServiceStep = ({ kind }: { kind: string }): boolean => kind === 'SERVICE';

export const isWriting = ({ does, reason }: StepSummary): boolean =>
  does !== 'KEEP' || reason === 'RENEW_CREDENTIALS';

/** Whether the step adds or removes a service, or gives it another spec. */
export const changesService = (step: StepSummary): boolean =>
  isServiceStep(step) && (step.does === 'CREATE' || step.does === 'REMOVE' || step.changes.length > 0);

/** Networks, secrets and configs are removed last, once all services run without them. */
export const isCleanupStep = (step: StepSummary): boolean => step.does === 'REMOVE' && !isServiceStep(step);

/** Prefixes a message with the file and line. */
export const withLocation = (place: SourceLocation | null, message: string): string =>
  place === null ? message : `${place.file}:${place.line}: ${message}`;
