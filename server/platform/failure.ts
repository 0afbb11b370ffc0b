// The server's error type. Its code determines what the caller sees, what is recorded and whether a retry can
// help.

import { toPrintableLines, toSingleLine } from '../../shared/printable.ts';
import { redact, redactText } from '../../shared/redact.ts';
import { describeDamage } from './database/damage.ts';
import { type FindingDetails, pickFindingDetails } from './finding.ts';
import { formatNextStep, type NextStep } from './next-step.ts';

/**
 * Every value of an operation's `failure.code` or an error's `extensions.code`, with its meaning. Guard names
 * are codes too: an operation that guards refuse gets the name of the first guard.
 */
export const failureCodes = {
  // Requests
  BAD_USER_INPUT: 'The input is invalid; `extensions.inputPath` says where. Nothing was changed or recorded.',
  UNAUTHENTICATED: 'The API key or session is missing or no longer valid.',
  RATE_LIMITED: 'Too many requests. Wait `extensions.retryAfter` seconds.',
  OVERLOADED:
    'Too many large requests are in progress. Nothing was started; wait `extensions.retryAfter` seconds.',
  STANDBY: 'This server waits to take over. Use the active one, which the hint names.',
  FORBIDDEN: 'The key or user lacks the permission, or another website sent the console’s cookie.',
  CODE_REQUIRED: 'The password is right, and the account has a second factor. Send its code too.',
  CODE_INVALID: 'The code of the second factor is wrong, or was already used.',
  SECOND_FACTOR_REQUIRED:
    'The server requires a second factor, and the account has none. Add one in the console.',
  INVITATION_INVALID: 'The invitation is unknown, used, expired or void. Ask an admin for a new link.',
  SIGN_IN_EXPIRED: 'The sign-in took over ten minutes or began in another browser. Sign in again.',
  SIGN_IN_REFUSED: 'The OpenID provider refused the user.',
  SIGN_IN_INVALID: 'The OpenID provider sent an invalid answer. See the server’s log.',
  NO_GROUP_FITS:
    'None of the user’s groups has rights here. Check `SKEP_OIDC_GROUPS` and `SKEP_OIDC_SCOPES`.',
  PROVIDER_UNREACHABLE: 'The OpenID provider does not answer correctly.',
  NOT_FOUND: 'The object does not exist, or you may not see it.',
  AMBIGUOUS_REFERENCE: 'The name fits several objects. Use an id from the message.',
  IDEMPOTENCY_CONFLICT: 'This idempotency key was used with other input in the last 24 hours.',
  STILL_RUNNING:
    'With `requireSuccess`: the operation has not ended yet. Send the request again with its idempotency key.',
  CURSOR_TOO_OLD: 'The events after this cursor are gone. Read the current state, then subscribe again.',
  NAME_TAKEN: 'Another object has this name.',
  TOO_MANY: 'The limit in the message is reached.',
  INVALID_ARGUMENT: 'The engine rejects this value.',
  // The state of clusters and hosts
  BUSY: 'Another operation uses the same objects. Wait for it: `skep op wait ID`.',
  NOT_ADOPTED: 'The cluster is read-only until you adopt it: `skep cluster adopt`.',
  CLUSTER_UNREACHABLE: 'No manager of the cluster has a connected agent that answers.',
  CLUSTER_CHANGED: 'The root CA is not the one you adopted. If that is intended, adopt the cluster again.',
  HOST_OFFLINE: 'The host’s agent is not connected.',
  HOST_REVOKED: 'The host’s agent was revoked.',
  RESTORED: 'The server was restored during the operation. Check the result yourself.',
  OTHER_SERVER: 'The agent knows another server with the same key. Stop one of the two.',
  HOST_QUARANTINED: 'The host’s key or engine may be copied. Release the host or enrol it again.',
  HOST_NOT_QUARANTINED: 'The host is not in quarantine.',
  KEY_KNOWN: 'The agent’s key was enrolled before. Empty its state folder and enrol again.',
  ENGINE_CLAIMED: 'Another host has the same engine id.',
  HOST_CONNECTED: 'The host is in use. Let it leave its swarm or revoke it first.',
  NO_LEADER: 'The managers have no leader: an election runs, or quorum is lost.',
  CLUSTER_SPLIT: 'Two running swarms have the same id. Stop the wrong one.',
  TASKS_RUNNING:
    'A host still runs old tasks, such as those of a node that has left its swarm. Follow the hint to stop them.',
  STALE_NETWORK: 'A host still has a network of a swarm that it has left. Restart Docker there.',
  CLUSTER_NOT_EMPTY: 'The cluster to rebuild into already has services or repositories.',
  HAS_QUORUM: 'The cluster has a leader and a quorum, so it needs no recovery.',
  FORCE_NEEDLESS: 'The cluster works, so the host can leave without force.',
  NOT_CONFIRMED: 'The confirmation is missing, or is not the cluster’s name.',
  SWARM_LOCKED: 'The manager needs its unlock key: `skep swarm unlock`.',
  NODE_NOT_READY: 'The node must be Ready to become a manager, or for a repeated join or init.',
  NODE_IS_MANAGER: 'Demote the manager before you remove it.',
  NODE_NOT_DOWN: 'The node is still up. Let its host leave the swarm, or use force.',
  NODE_COPIED: 'Several hosts report this node. Take the clone out first: `skep swarm leave --host CLONE`.',
  NODE_NOT_FOUND: 'The cluster no longer has this node.',
  SERVICE_NOT_FOUND: 'The cluster no longer has this service.',
  NO_PREVIOUS_SPEC: 'There is no earlier version to roll back to, or something it needs is gone.',
  OUTDATED_VERSION: 'The stack has a newer version than `baseVersion`. Apply your changes to that one.',
  NO_SUITABLE_MANAGER: 'No connected manager has the leader’s engine version. Others would drop new fields.',
  IN_OTHER_SWARM: 'The host is in another swarm.',
  ALREADY_IN_SWARM: 'The host is already in a swarm, in another way than requested.',
  ENGINE_UNSUPPORTED: 'A setting of the engine, named in the message, rules out a swarm.',
  NOT_IN_SWARM: 'The host is not in a swarm.',
  NOT_MANAGER: 'The host is not a manager.',
  JOIN_PENDING: 'The engine still tries an earlier join. Let it leave first.',
  MANAGER_REMAINS: 'The cluster has no quorum, but a manager is left from which it can be recovered.',
  PRECONDITION_FAILED: 'The availability, the role or a label of a node is not what you expected.',
  LAST_MANAGER: 'This is the only manager.',
  AUTOLOCK_ON: 'Docker cannot recover a locked swarm. Start the other managers, or rebuild the cluster.',
  AUTOLOCK_OFF: 'Autolock is off, so there is no unlock key.',
  UNLOCK_KEY_NEEDED:
    'No unlocked manager can provide the unlock key, or the host is not a listed manager. Enter the key.',
  UNLOCK_KEY_INVALID: 'The unlock key is wrong. The manager may need the one from before a rotation.',
  NO_OTHER_AGENT: 'No other manager has a connected agent that could check the result.',
  WOULD_LOSE_QUORUM:
    'The remaining managers would have no quorum. A maintenance allows that with `--override manager-outage`.',
  IN_USE: 'Something still uses the object. See the message.',
  SUBNET_TAKEN: 'The subnet overlaps that of another network.',
  NETWORK_NEEDED: 'The swarm itself needs this network.',
  NOT_CANCELLABLE: 'The operation has ended.',
  FLEET_UNCHANGEABLE: 'The fleet document changes something that Docker cannot change in place.',
  NOT_UNDOABLE: 'Nothing that this operation changed can be restored. See the message.',
  NOT_MOVABLE: 'Skep cannot move the data of this service. See the message.',
  NO_TARGET: 'The node cannot take the service and its data, or no node can. See the message.',
  WEBHOOK_DISABLED: 'Enable the webhook first.',
  NOT_WAITING: 'The node does not wait for a go-ahead.',
  SYNC_PAUSED: 'The stack follows git, and its syncs are paused: `skep stack resume`.',
  CANNOT_RUN:
    'A sync waits, because no node fits a service, its port is taken or its image is missing. It continues by itself.',
  // Guards
  NO_FAULT_TOLERANCE: 'Afterwards the cluster could not lose a manager.',
  LAST_ACTIVE_NODE: 'No active node would be left to run tasks.',
  CONCURRENT_DRAIN: 'Another operation drains nodes of this cluster.',
  HOSTS_SKEP: 'The Skep server runs on this host.',
  UNREACHABLE_MANAGER: 'A manager is already unreachable, and you would remove a reachable one.',
  JOIN_ADDRESS_GONE: 'The host joined through a former manager and would go Down. Restart its engine first.',
  MANAGER_ADDRESS_TAKEN: 'A listed manager has the address of the new one. Replace or remove it first.',
  ADDRESS_NOT_LOCAL: 'The host does not have this address.',
  KERNEL_LACKS_ESP: 'A host’s kernel lacks ESP and would drop the packets of encrypted networks.',
  CHANGED_SINCE: 'Others changed the same values after the operation that you undo.',
  LOCAL_DATA: 'A service would move away from its local volume or folder.',
  PROTECTED_DATA: 'The cluster protects its data, and the change would put the data of a service at risk.',
  PROTECTED_SERVICE:
    'The cluster has full protection, and a change of nodes would stop a service or risk the quorum.',
  COMMAND_RUNNING: 'The command of a maintenance was started for the node, and has not reported its end.',
  WORKLOAD_INCOMPLETE: 'The services of a drained node have fewer running tasks than before, or would have.',
  SERVICE_NOT_STORED: 'The rollback cannot restore a service that the deployment removed.',
  MANAGER_ADDRESS_CHANGED: 'The only manager no longer has the address that other nodes use.',
  PORT_BLOCKED: 'A swarm port is closed between the host and a manager.',
  CLOCK_DIFFERENCE:
    'The host’s clock is over an hour behind or 90 days ahead, which makes its certificate invalid.',
  ADDRESS_FAMILY: 'The host and the managers mix IPv4 and IPv6, which breaks overlay networks.',
  MEMBERS_LEFT_BEHIND: 'Some members have no connected agent and would not leave.',
  MAJORITY_RECOVERABLE: 'Enough managers can come back. Start or unlock their engines instead.',
  // Results
  PARTIAL: 'The change failed for some of its objects.',
  CANCELLED: 'The operation was cancelled.',
  OUT_OF_SEQUENCE: 'Others kept changing the object.',
  JOIN_TOKEN_INVALID: 'The cluster rejected the join token.',
  CA_MISMATCH: 'The join token belongs to another cluster.',
  CERTIFICATES_EXPIRED: 'The host’s swarm certificate expired. `skep problems` shows how it joins again.',
  SWARM_UNSUPPORTED: 'A setting in the engine’s `daemon.json`, named in the message, rules out a swarm.',
  MANAGER_UNREACHABLE: 'The host cannot reach the manager’s address.',
  CA_ROTATION_BLOCKED: 'Some nodes have no new certificate yet. Bring them back or remove them.',
  LEAVE_NEEDS_DEMOTION: 'The host is still a manager.',
  NOT_IN_RAFT_YET: 'The new manager has not joined the raft group yet.',
  NOT_ALLOWED: 'The agent does not allow this. See `SKEP_AGENT_ALLOW`.',
  EXPIRED: 'The command reached the agent too late and did not run.',
  INTERRUPTED: 'The agent or the server stopped before there was a result.',
  JOURNAL_FAILED: 'The agent cannot write to its state folder, so it did nothing.',
  NOT_OBSERVED: 'The engine accepted the change, but the result did not appear in time.',
  DRAIN_DEADLINE: 'Tasks were left at the deadline. The node stays in drain.',
  MOVE_DEADLINE: 'The copy was not complete at the deadline, so Skep put everything back.',
  NOT_CONVERGED:
    'The tasks did not stay up, or the job did not complete in time. Docker keeps trying; see `skep service ps`.',
  JOB_FAILED: 'A task of the job failed and is not restarted.',
  CHANGED_BY_OTHERS: 'The service was given another spec before the change had ended.',
  REPLACEMENT_FAILED: 'New tasks did not start on other nodes, so Skep restored the services.',
  ROLLED_BACK: 'The update failed, and Docker rolled the service back.',
  IMAGE_NOT_RESOLVED: 'You required a digest, and the registry did not resolve the tag of an image.',
  UPDATE_PAUSED: 'The update or rollback failed, and Docker paused it.',
  DEMOTION_PUT_OFF: 'Docker delays the demotion until a quorum would remain.',
  PROMOTION_STUCK: 'The promoted engine cannot enter the raft group, as when a firewall blocks its 2377/tcp.',
  HOOK_FAILED:
    'The maintenance hook failed or timed out. The node stays in drain, unless it was the return hook.',
  COMMAND_FAILED: 'The command of a maintenance failed, or no reboot followed it. The node stays in drain.',
  DELIVERY_FAILED: 'The webhook’s receiver did not accept the message.',
  PUBLISHED_PORT_UNREACHABLE:
    'A published port of the node connected before its maintenance, but not afterwards.',
  FETCH_FAILED: 'The git repository could not be fetched. See the message.',
  FILE_UNSUPPORTED: 'A needed file is in a submodule, in Git LFS or outside the repository, or is too large.',
  VOLUME_UNSUPPORTED: 'Skep cannot copy or remove this volume. The message says why.',
  VOLUME_CHANGED: 'Something wrote to the volume while it was copied. The copy was discarded.',
  COPY_DAMAGED: 'The copy of a volume was incomplete or differed from its source, and was discarded.',
  DISK_FULL: 'The host’s disk has no room for the copy of a volume.',
  FLUSH_FAILED: 'The agent could not run `sync`, so the copy of a volume may not be on disk.',
  NOT_BACK: 'The host did not come back in time. The node stays in drain.',
  NOT_BEGUN: 'The change of an earlier object failed or time ran out, so this one did not begin.',
  OUTCOME_UNKNOWN: 'The change may have happened. Check before you repeat it.',
  ENGINE_UNREACHABLE: 'The host’s engine does not answer.',
  ENGINE_TIMEOUT: 'The engine did not answer in time.',
  ENGINE_BAD_ANSWER: 'The engine’s answer does not follow the Docker API.',
  ENGINE_ERROR: 'The engine refused. See the message.',
  DATABASE_UNAVAILABLE: 'The database is damaged, or the server cannot write to it. Check its disk.',
  AUDIT_UNAVAILABLE: 'The server could not record the change and did nothing. Check its disk.',
  INTERNAL: 'An error in Skep. Look for the request id in the server’s log.',
} as const;

export type FailureCode = keyof typeof failureCodes;

/** The codes for which the same call may succeed a little later without any intervention. */
const retryableCodes: ReadonlySet<FailureCode> = new Set<FailureCode>([
  'PROVIDER_UNREACHABLE',
  'RATE_LIMITED',
  'OVERLOADED',
  'STANDBY',
  'BUSY',
  'STILL_RUNNING',
  'CONCURRENT_DRAIN',
  'NODE_NOT_READY',
  'NO_OTHER_AGENT',
  'CLUSTER_UNREACHABLE',
  'HOST_OFFLINE',
  'NO_LEADER',
  'OUT_OF_SEQUENCE',
  'DRAIN_DEADLINE',
  'NO_SUITABLE_MANAGER',
  'NOT_IN_RAFT_YET',
  'MANAGER_UNREACHABLE',
  'ENGINE_UNREACHABLE',
  'ENGINE_TIMEOUT',
  'FETCH_FAILED',
  'DATABASE_UNAVAILABLE',
  'AUDIT_UNAVAILABLE',
]);

/** A failure as it appears in audit records, responses and events. */
export type FailureInfo = FindingDetails & {
  code: FailureCode;
  message: string;
  hint: string | null;
  retryable: boolean;
  task?: FailedTask;
  missingAccess?: MissingAccess;
};

/** What the caller lacks, and what the agents of these hosts need. An operation merges this from its steps. */
export type MissingAccess = {
  /** The command whose approval would replace the permissions for host access. */
  approveCommand?: string;

  permissions: readonly string[];
  hostIds: readonly string[];
  needs: readonly string[];
};

/** The task that made a change fail. `exitCode` is null if its program never started. */
export type FailedTask = { id: string; serviceId: string; serviceName: string; exitCode: number | null };

/** An argument of a field, followed by input fields and list indexes, such as `['input', 'set', 0, 'key']`. */
export type InputPath = readonly (string | number)[];

/**
 * Facts of a failure that other code needs, so that it does not have to read them from the message. Only the finding,
 * `task` and `missingAccess` are stored.
 */
export type FailureDetails = FindingDetails & {
  task?: FailedTask;
  missingAccess?: MissingAccess;
  /** The name of the service that has the same port or name, if the caller may see it. */
  conflictingService?: string;
  /** Another service publishes the port. */
  isPortTaken?: true;
  /** The conflicting service belongs to the same stack, whose files no longer have it. */
  orphanedService?: string;
  /** The registry says that it has no such image. */
  isImageMissing?: true;
  /** In the refusal of an enrolment secret: the secret will never work again. */
  isSecretRevoked?: boolean;
  /** Whether a retry can help. By default, the code decides. */
  isRetryable?: boolean;
  /** For a mutation with `requireSuccess`: the operation that did not succeed. A dry run has no id to look up. */
  operation?: { id: string | null; state: string };
  /** For BAD_USER_INPUT: the value that is invalid. */
  inputPath?: InputPath;
  /** For BAD_USER_INPUT: the message without its subject, such as `has no valid host`. */
  inputProblem?: string;
  /** The errors in stack files, one for each line of the message. */
  stackErrors?: readonly { file: string; line: number; path: string; message: string }[];
};

/** What to do about a failure: in the words of the API, and as steps for clients that lay them out. */
export type Remedy = { hint: string; nextSteps: readonly NextStep[] };

export const remedy = (hint: string, ...nextSteps: readonly NextStep[]): Remedy => ({
  hint: toSingleLine(hint),
  nextSteps,
});

/** A remedy whose hint has a line for each step. */
export const remedyFromSteps = (nextSteps: readonly NextStep[]): Remedy => ({
  hint: nextSteps.map(formatNextStep).join('\n'),
  nextSteps,
});

/** An expected error. Any error that is not a Failure is a bug and is masked. */
export class Failure extends Error {
  readonly code: FailureCode;
  readonly hint: string | null;
  /** For RATE_LIMITED and OVERLOADED: how long to wait before retrying. */
  readonly retryAfterSeconds: number | null;
  readonly details: FailureDetails;

  /**
   * @param message what is wrong, and with which object. It must not contain a secret.
   * @param hint what to do about it. A hint that names a mutation or an input must be a `Remedy`.
   */
  constructor(
    code: FailureCode,
    message: string,
    hint: string | Remedy | null = null,
    { retryAfterSeconds = null, ...details }: FailureDetails & { retryAfterSeconds?: number | null } = {},
  ) {
    super(message);
    this.name = 'Failure';
    this.code = code;
    const isRemedy = hint !== null && typeof hint === 'object';
    this.hint = isRemedy ? hint.hint : hint;
    this.retryAfterSeconds = retryAfterSeconds;
    this.details = isRemedy ? { ...details, nextSteps: hint.nextSteps } : details;
  }
}

/** @param text such as `input.set[0].key` */
export const parseInputPath = (text: string): InputPath =>
  (text.match(/\w+/g) ?? []).map((step) => (/^\d+$/.test(step) ? Number(step) : step));

/** @param path the invalid value of a GraphQL request, as a list or as text such as `input.nodes`. */
export const invalidInput = (
  path: string | readonly PropertyKey[],
  message: string,
  hint: string | Remedy | null = null,
  details: FailureDetails = {},
): Failure =>
  new Failure('BAD_USER_INPUT', message, hint, {
    ...details,
    inputPath:
      typeof path === 'string' ? parseInputPath(path) : path.filter((step) => typeof step !== 'symbol'),
  });

/** @param subject what could not be recorded, and the consequence: `the export, so it sent nothing`. */
export const auditUnavailable = (subject: string, cause?: unknown): Failure =>
  new Failure(
    'AUDIT_UNAVAILABLE',
    `the server could not record ${subject}`,
    describeDamage(cause)?.hint ?? 'check the server’s disk, then try again',
  );

/** @param message explains what was lost because the server stopped or restarted. */
export const interrupted = (message: string): Failure =>
  new Failure('INTERRUPTED', message, 'run the command again');

export const optionsLost = (): Failure =>
  interrupted('the server restarted before it made this change, and does not store values of driver options');

export const isFailureCode = (code: string): code is FailureCode => code in failureCodes;

/** @param subject the kind of object whose names must be unique. */
export const nameTaken = (name: string | null | undefined, subject: string): Failure =>
  new Failure('NAME_TAKEN', `the name ${name} is taken by another ${subject}`, 'choose another name');

/** A `catch` handler that returns a Failure as a value and rethrows any other error. */
export const catchFailure = (error: unknown): Failure => {
  if (error instanceof Failure) return error;
  throw error;
};

/**
 * A `catch` handler for reads that are retried later. It returns null for a Failure and rethrows any other
 * error.
 */
export const ignoreFailure = (error: unknown): null => {
  if (error instanceof Failure) return null;
  throw error;
};

/**
 * Converts an error to its reported form. An unexpected error becomes INTERNAL and loses its message. Control characters
 * are escaped after the redaction, whose patterns match the original text.
 */
export const toFailureInfo = (error: unknown): FailureInfo => {
  const defect = { code: 'INTERNAL', message: 'a defect of Skep', hint: 'the log has it' } as const;
  if (!(error instanceof Failure)) return { ...(describeDamage(error) ?? defect), retryable: false };
  const { code, message, hint, details } = error;
  const finding = redact(pickFindingDetails(details));
  const escapeText = details.isMultiline ? toPrintableLines : toSingleLine;
  // A hint that repeats the steps has a line for each of them.
  const escapeHint = finding.nextSteps ? toPrintableLines : escapeText;
  return {
    code,
    message: escapeText(redactText(message)),
    hint: hint && escapeHint(hint),
    retryable: details.isRetryable ?? retryableCodes.has(code),
    ...finding,
    ...(finding.title !== undefined && { title: escapeText(finding.title) }),
    ...(details.task && { task: details.task }),
    ...(details.missingAccess && { missingAccess: details.missingAccess }),
  };
};

/** Passes a failure on with its subjects and steps. `extend` adds context to its message and to its title. */
export const extendFailure = (
  { code, message, hint, title, ...details }: FailureInfo,
  extend: (text: string) => string,
): Failure =>
  new Failure(code, extend(message), hint, {
    ...pickFindingDetails(details),
    ...(title !== undefined && { title: extend(title) }),
  });
