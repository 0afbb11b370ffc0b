// Describes actions in prose: `Draining w-1`, `Drained w-1`, `platform drained w-1`.

import type { MutationName } from '../mutation-names.ts';
import { formatEnum, formatNames } from '../wording.ts';

/**
 * The infinitive, present participle and past tense, then an optional object in which `{}` stands for the
 * target names.
 */
type Verb = readonly [base: string, doing: string, done: string, what?: string];

const mutationVerbs: Readonly<Record<MutationName, Verb>> = {
  addRepository: ['add', 'adding', 'added', 'the repository {}'],
  adoptCluster: ['adopt', 'adopting', 'adopted'],
  applyFleet: ['apply', 'applying', 'applied', 'a fleet document'],
  cancelOperation: ['cancel', 'cancelling', 'cancelled', 'an operation'],
  approveStack: ['approve', 'approving', 'approved', 'resources for {}'],
  createAccount: ['create', 'creating', 'created', 'the account {}'],
  createApiKey: ['create', 'creating', 'created', 'the API key {}'],
  createConfig: ['create', 'creating', 'created', 'the config {}'],
  createEnrolment: ['create', 'creating', 'created', 'an install line'],
  createNetwork: ['create', 'creating', 'created', 'the network {}'],
  createNotificationChannel: ['add', 'adding', 'added', 'the notification channel {}'],
  createSecret: ['create', 'creating', 'created', 'the secret {}'],
  createService: ['create', 'creating', 'created'],
  createSignInLink: ['create', 'creating', 'created', 'a sign-in link'],
  createSilence: ['silence', 'silencing', 'silenced', '“{}”'],
  createWebhook: ['add', 'adding', 'added', 'the webhook {}'],
  decommissionNodes: ['decommission', 'decommissioning', 'decommissioned'],
  deleteAccount: ['delete', 'deleting', 'deleted', 'the account {}'],
  deleteNotificationChannel: ['delete', 'deleting', 'deleted', 'the notification channel {}'],
  deleteSilence: ['end', 'ending', 'ended', 'the silence of “{}”'],
  deleteWebhook: ['delete', 'deleting', 'deleted', 'the webhook {}'],
  demoteNodes: ['demote', 'demoting', 'demoted', '{} to worker'],
  deployStack: ['deploy', 'deploying', 'deployed'],
  dissolveCluster: ['shut down', 'shutting down', 'shut down', 'the swarm of {}'],
  drainNodes: ['drain', 'draining', 'drained'],
  followStack: ['make', 'making', 'made', '{} follow git'],
  forgetCluster: ['forget', 'forgetting', 'forgot'],
  forgetFleet: ['forget', 'forgetting', 'forgot', 'the fleet document of {}'],
  forgetHost: ['forget', 'forgetting', 'forgot', 'the host {}'],
  initCluster: ['create', 'creating', 'created', 'a swarm on {}'],
  joinHosts: ['join', 'joining', 'joined', '{} to the swarm'],
  leaveSwarm: ['remove', 'removing', 'removed', '{} from the swarm'],
  pauseMaintenance: ['pause', 'pausing', 'paused', 'the maintenance'],
  pauseStack: ['pause', 'pausing', 'paused', 'the syncs of {}'],
  preflight: ['check', 'checking', 'checked', 'the ports of {}'],
  proceedMaintenance: ['continue', 'continuing', 'continued', 'the maintenance'],
  promoteNodes: ['promote', 'promoting', 'promoted', '{} to manager'],
  pruneHosts: ['prune', 'pruning', 'pruned'],
  rebalanceCluster: ['rebalance', 'rebalancing', 'rebalanced'],
  rebuildCluster: ['rebuild', 'rebuilding', 'rebuilt', 'the cluster'],
  recoverCluster: ['recover', 'recovering', 'recovered'],
  redeliver: ['resend', 'resending', 'resent', 'a webhook message'],
  releaseHost: ['release', 'releasing', 'released', '{} from quarantine'],
  removeConfig: ['remove', 'removing', 'removed', 'the config {}'],
  removeNetwork: ['remove', 'removing', 'removed', 'the network {}'],
  removeNodes: ['remove', 'removing', 'removed'],
  removeRegistryCredentials: ['remove', 'removing', 'removed', 'the credentials for {}'],
  removeRepository: ['remove', 'removing', 'removed', 'the repository {}'],
  removeSecret: ['remove', 'removing', 'removed', 'the secret {}'],
  removeService: ['remove', 'removing', 'removed'],
  removeStack: ['remove', 'removing', 'removed', 'the stack {}'],
  renameCluster: ['rename', 'renaming', 'renamed', 'the cluster {}'],
  renameHost: ['rename', 'renaming', 'renamed', 'the host {}'],
  replaceHost: ['replace', 'replacing', 'replaced', 'the host {}'],
  resumeMaintenance: ['resume', 'resuming', 'resumed', 'the maintenance'],
  resumeStack: ['resume', 'resuming', 'resumed', 'the syncs of {}'],
  revealJoinToken: ['read', 'reading', 'read', 'a join token'],
  revealUnlockKey: ['read', 'reading', 'read', 'the unlock key of {}'],
  revokeApiKey: ['revoke', 'revoking', 'revoked', 'the API key {}'],
  revokeEnrolment: ['revoke', 'revoking', 'revoked', 'the install line {}'],
  revokeHost: ['revoke', 'revoking', 'revoked', 'the host {}'],
  revokeSession: ['end', 'ending', 'ended', 'the session of {}'],
  revokeStackApprovals: ['revoke', 'revoking', 'revoked', 'approvals of {}'],
  rollMaintenance: ['maintain', 'maintaining', 'maintained'],
  acceptDataMove: ['accept', 'accepting', 'accepted', 'the move of {}'],
  rollbackService: ['roll back', 'rolling back', 'rolled back'],
  rollbackStack: ['roll back', 'rolling back', 'rolled back'],
  rotateCA: ['rotate', 'rotating', 'rotated', 'the root certificate of {}'],
  rotateConfig: ['replace', 'replacing', 'replaced', 'the config {}'],
  rotateJoinToken: ['rotate', 'rotating', 'rotated', 'a join token'],
  rotateSecret: ['replace', 'replacing', 'replaced', 'the secret {}'],
  rotateUnlockKey: ['rotate', 'rotating', 'rotated', 'the unlock key of {}'],
  rotateWebhookSecret: ['replace', 'replacing', 'replaced', 'the secret of the webhook {}'],
  saveRegistryCredentials: ['save', 'saving', 'saved', 'credentials for {}'],
  scaleService: ['scale', 'scaling', 'scaled'],
  sealAudit: ['sign', 'signing', 'signed', 'the audit log'],
  setNodeAvailability: ['change', 'changing', 'changed', 'the availability of {}'],
  setPassword: ['change', 'changing', 'changed', 'a password'],
  syncRepository: ['sync', 'syncing', 'synced'],
  testNotificationChannel: ['test', 'testing', 'tested', 'the notification channel {}'],
  testWebhook: ['test', 'testing', 'tested', 'the webhook {}'],
  undoOperation: ['undo', 'undoing', 'undid', 'an action on {}'],
  unfollowStack: ['stop', 'stopping', 'stopped', '{} from following git'],
  unlockHosts: ['unlock', 'unlocking', 'unlocked'],
  updateAccount: ['change', 'changing', 'changed', 'the account {}'],
  updateAgents: ['update', 'updating', 'updated', 'the agents on {}'],
  updateApiKey: ['change', 'changing', 'changed', 'the grants of the API key {}'],
  updateCluster: ['change', 'changing', 'changed', 'the settings of {}'],
  updateNodeLabels: ['change', 'changing', 'changed', 'the labels of {}'],
  updateNotificationChannel: ['change', 'changing', 'changed', 'the notification channel {}'],
  updateRepository: ['change', 'changing', 'changed', 'the repository {}'],
  updateService: ['update', 'updating', 'updated'],
  updateWebhook: ['change', 'changing', 'changed', 'the webhook {}'],
};

/** Audit records without a mutation: what Skep observed, or did by itself. */
const eventVerbs: Readonly<Record<string, Verb>> = {
  attachAgent: ['connect', 'connecting', 'connected', 'an agent'],
  exec: ['run', 'running', 'ran', 'a command in a task'],
  readMetrics: ['read', 'reading', 'read', 'the metrics'],
  auditContradicted: ['contradict', 'contradicting', 'contradicted', 'the audit log'],
  auditSealed: ['sign', 'signing', 'signed', 'old parts of the audit log'],
  authenticate: ['connect', 'connecting', 'connected', ''],
  caRotated: ['rotate', 'rotating', 'rotated', 'the root certificate of {}'],
  engineChanged: ['accept', 'accepting', 'accepted', 'the new engine of {}'],
  hostnameChanged: ['notice', 'noticing', 'noticed', 'a new hostname of {}'],
  addressChanged: ['notice', 'noticing', 'noticed', 'a new address of {}'],
  clusterDiscovered: ['find', 'finding', 'found', 'the cluster {}'],
  backup: ['back up', 'backing up', 'backed up', 'the server'],
  commandsOfLostTime: ['report', 'reporting', 'reported', 'commands from before the restored backup'],
  enrolHost: ['connect', 'connecting', 'connected', 'for the first time'],
  exportAudit: ['export', 'exporting', 'exported', 'the audit log'],
  versionContent: ['read', 'reading', 'read', 'a stored version of {}'],
  versionDiff: ['compare', 'comparing', 'compared', 'versions of {}'],
  exportStack: ['export', 'exporting', 'exported', 'the stack {}'],
  firstStart: ['start', 'starting', 'started', 'for the first time'],
  generationBegan: ['begin', 'beginning', 'began', 'a new generation of the audit log'],
  serverKeyRotated: ['rotate', 'rotating', 'rotated', 'the server’s key'],
  nodeAdded: ['add', 'adding', 'added', '{} to the swarm'],
  nodeChanged: ['change', 'changing', 'changed'],
  nodeRemoved: ['remove', 'removing', 'removed', '{} from the swarm'],
  otherServer: ['find', 'finding', 'found', 'an agent that knows a newer audit log'],
  quarantineHost: ['quarantine', 'quarantining', 'quarantined', 'the host {}'],
  readConfig: ['read', 'reading', 'read', 'the config {}'],
  readLogs: ['read', 'reading', 'read', 'the logs of {}'],
  removeTemporaryChanges: ['remove', 'removing', 'removed', 'temporary changes from {}'],
  restored: ['restore', 'restoring', 'restored', 'the database from a backup'],
  runInTask: ['run', 'running', 'ran', 'a command in {}'],
  signIn: ['sign in', 'signing in', 'signed in', ''],
  signOut: ['sign out', 'signing out', 'signed out', ''],
  swarmChanged: ['change', 'changing', 'changed', 'the settings of {}'],
  updateRolledBack: ['roll back', 'rolling back', 'rolled back', 'the failed update of {}'],
  various: ['do', 'doing', 'did', 'different things'],
  webhookDisabled: ['switch off', 'switching off', 'switched off', 'the webhook {}'],
};

const verbs: Readonly<Record<string, Verb>> = { ...mutationVerbs, ...eventVerbs };

/** Verbs for observed changes such as `networkAdded` and `serviceChanged`. */
const observedVerbs = { Added: 'created', Changed: 'changed', Removed: 'removed' } as const;
const objectChangePattern = /^(service|network|secret|config)(Added|Changed|Removed)$/;

/** The noun used to count targets of a kind, where it differs from the kind's name. */
const kindLabels: Readonly<Record<string, string>> = { API_KEY: 'key', JOIN_TOKEN: 'join token' };

type Target = { kind: string; name: string };

/** Lists the targets' names, or their count if there are many. */
export const formatTargetNames = (targets: readonly Target[]): string => {
  // Targets of other kinds, such as a host's enrolment, only add context to the first.
  const kind = targets[0]?.kind ?? 'NODE';
  return formatNames(
    targets.filter((target) => target.kind === kind).map(({ name }) => name),
    kindLabels[kind] ?? formatEnum(kind),
  );
};

export const isStackAction = (action: string): boolean => /^(deploy|rollback|remove)Stack$/.test(action);

/** Returns the stack target's name, or else the common prefix: `shop` for `shop_web` and `shop_default`. */
export const inferStackName = (targets: readonly Target[]): string => {
  const [first, ...others] = targets.map(({ name }) => name);
  const stack = targets.find(({ kind }) => kind === 'STACK')?.name;
  if (stack !== undefined || first === undefined) return stack ?? 'a stack';
  let length = first.length;
  for (const name of others) while (!name.startsWith(first.slice(0, length))) length -= 1;
  return first.slice(0, Math.max(0, first.lastIndexOf('_', length - 1))) || formatTargetNames(targets);
};

export const isRotation = (action: string): boolean => action === 'rotateConfig' || action === 'rotateSecret';

export type VerbTense = 'base' | 'doing' | 'done';

const uuidPattern = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/;

const switchVerbs = { base: 'switch', doing: 'switching', done: 'switched' } as const;

/** Returns text such as `drained w-1`. An unknown action is described by its name. */
export const describeAction = (action: string, targets: readonly Target[], tense: VerbTense): string => {
  const [, object, change] = objectChangePattern.exec(action) ?? [];
  if (object !== undefined)
    return `${observedVerbs[change as keyof typeof observedVerbs]} the ${object} ${formatTargetNames(targets)}`;
  const [version, ...others] = isRotation(action) ? targets : [];
  const services = others.filter(({ kind }) => kind === 'SERVICE');
  // The first target of a rotation that has begun is the new version.
  if (version && services.length > 0)
    return `${switchVerbs[tense]} ${formatTargetNames(services)} to the new ${formatEnum(version.kind)} ${version.name}`;
  const [base, doing, done, template = '{}'] = verbs[action] ?? ['run', 'running', 'ran', `${action} on {}`];
  const verb = { base, doing, done }[tense];
  if (action === 'replaceHost' && targets.length === 2)
    return `${verb} the host ${targets.map(({ name }) => name).join(' with ')}`;
  const names = isStackAction(action) ? inferStackName(targets) : formatTargetNames(targets);
  // A denied request has no targets, and a refused one may have only the id of an object that is gone.
  if (names === '' || (template !== '{}' && uuidPattern.test(names)))
    return `${verb} ${template.replace(/(?: (?:of|on|for|from|in))? ?“?\{\}”?/, '').trim()}`.trim();
  return `${verb} ${template.replace('{}', () => names)}`.trim();
};
