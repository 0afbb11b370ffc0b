// The phrase of each action, in any tense: `drain w-1`, `draining w-1`, `drained w-1`.

import type { MutationName } from '../generated/mutations.ts';
import { conjugate, type VerbTense } from './conjugate.ts';
import { fillTargets, type Phrase, type Request, type Target } from './phrase.ts';
import * as special from './special-phrases.ts';

export type { VerbTense };

const withRelated =
  (verb: string, fallback: (request: Request) => string): Phrase =>
  (request) =>
    request.related
      ? `${verb} the request to ${describeRequest(request.related, 'base')}`
      : fallback(request);

const mutationPhrases: Readonly<Record<MutationName, Phrase>> = {
  acceptDataMove: special.acceptDataMove,
  addRepository: 'add {the repository}',
  adoptCluster: special.withNewName('adopt {the cluster}', 'as'),
  applyFleet: special.applyFleet,
  approveStack: 'approve resources for {stack}',
  addSecondFactor: 'add a second factor',
  cancelOperation: withRelated('cancel', special.withOptionalNames('cancel an operation', 'on')),
  confirmEnrolments: special.withOptionalNames('confirm install commands', 'for'),
  createAccount: 'create {the account}',
  createApiKey: 'create {the API key}',
  createConfig: 'create {the config}',
  createEnrolment: special.withInstallCommand('create'),
  createNetwork: 'create {the network}',
  createNotificationChannel: 'add {the notification channel}',
  createSecret: 'create {the secret}',
  createService: 'create {service}',
  createSignInLink: 'create a sign-in link',
  createSilence: special.withSilence('silence', 'silence a problem'),
  createWebhook: 'add {the webhook}',
  decommissionNodes: special.decommission,
  deleteAccount: 'delete {the account}',
  deleteNotificationChannel: 'delete {the notification channel}',
  deleteSilence: special.withSilence('end the silence of', 'end a silence'),
  deleteWebhook: 'delete {the webhook}',
  demoteNodes: 'demote {node} to worker',
  deployStack: special.withStack('deploy {stack}'),
  dismissProblem: special.withOptionalNames('dismiss a problem', 'of'),
  dissolveCluster: special.dissolve,
  drainNodes: 'drain {node}',
  followStack: 'make {stack} follow git',
  forgetCluster: 'forget {the cluster}',
  forgetFleet: 'forget the fleet document of {cluster}',
  forgetHost: 'forget {the host}',
  initCluster: 'create a swarm on {host}',
  inviteAccount: 'create an invitation for {the account}',
  joinHosts: special.join,
  leaveSwarm: special.withForce('make {host} leave the swarm'),
  moveService: special.moveService,
  pauseMaintenance: special.controlMaintenance('pause'),
  pauseStack: 'pause the syncs of {stack}',
  preflight: 'check the ports of {host}',
  pinService: 'pin {service}',
  proceedMaintenance: special.proceedMaintenance,
  promoteNodes: 'promote {node} to manager',
  pruneHosts: 'prune {host}',
  rebalanceCluster: special.rebalance,
  rebuildCluster: special.rebuild,
  recoverCluster: special.recover,
  redeliver: special.redeliver,
  releaseHost: 'release {host} from quarantine',
  removeConfig: 'remove {the config}',
  removeNetwork: 'remove {the network}',
  removeNodes: special.withForce('remove {node} from the swarm'),
  removeRegistryCredentials: 'remove the credentials for {registry}',
  removeRepository: 'remove {the repository}',
  removeSecondFactor: special.withOptionalNames('remove the second factor', 'of'),
  removeSecret: 'remove {the secret}',
  removeService: 'remove {service}',
  removeStack: special.withStack('remove {the stack}'),
  removeStaleVolume: special.removeStaleVolume,
  renameCluster: special.withNewName('rename {the cluster}', 'to'),
  renameHost: special.withNewName('rename {the host}', 'to'),
  replaceHost: special.replaceHost,
  resumeMaintenance: special.controlMaintenance('resume'),
  resumeStack: 'resume the syncs of {stack}',
  revealJoinToken: special.withJoinToken('read'),
  revealUnlockKey: special.withUnlockKey('read'),
  revokeAccess: 'revoke the access of {user}',
  revokeApiKey: 'revoke {the API key}',
  revokeEnrolment: special.withInstallCommand('revoke'),
  revokeHost: 'revoke {the host}',
  revokeSession: special.withOptionalNames('end a session', 'of'),
  revokeStackApprovals: 'revoke approvals of {stack}',
  rollbackService: 'roll back {service}',
  rollbackStack: special.withStack('roll back {stack}'),
  rollMaintenance: special.withOptionalNames('run maintenance', 'on'),
  rotateCA: 'rotate the root certificate of {cluster}',
  rotateConfig: special.rotate('config'),
  rotateJoinToken: special.withJoinToken('rotate'),
  rotateSecret: special.rotate('secret'),
  rotateUnlockKey: special.withUnlockKey('rotate'),
  rotateWebhookSecret: 'replace the secret of {the webhook}',
  saveRegistryCredentials: 'save credentials for {registry}',
  scaleService: 'scale {service}',
  sealAudit: ({ targets }) => `archive ${targets[0] ? `the audit ${targets[0].name}` : 'old audit records'}`,
  setNodeAvailability: special.setAvailability,
  setPassword: special.withOptionalNames('change the password', 'of'),
  syncRepository: 'sync {stack}',
  testNotificationChannel: 'test {the notification channel}',
  testWebhook: 'test {the webhook}',
  undoOperation: withRelated('undo', special.withOptionalNames('undo an action', 'on')),
  unfollowStack: 'stop {stack} from following git',
  unlockHosts: 'unlock {host}',
  unpinService: 'unpin {service}',
  updateAccount: special.updateOrSwitch('account', 'account'),
  updateAgents: special.withOptionalNames('update the agents', 'on'),
  updateApiKey: 'change the grants of {the API key}',
  updateCluster: 'change the settings of {cluster}',
  updateNodeLabels: 'change the labels of {node}',
  updateNotificationChannel: special.updateOrSwitch('notification channel', 'id'),
  updateRepository: 'change {the repository}',
  updateService: 'update {service}',
  updateWebhook: special.updateOrSwitch('webhook', 'id'),
};

const observedObjectPhrases = ['service', 'network', 'secret', 'config'].flatMap((noun) => [
  [`${noun}Added`, `create {the ${noun}}`],
  [`${noun}Changed`, `change {the ${noun}}`],
  [`${noun}Removed`, `remove {the ${noun}}`],
]);

/** Audit records without a mutation: what Skep observed, denied, or did by itself. */
const eventPhrases: Readonly<Record<string, Phrase>> = {
  ...Object.fromEntries(observedObjectPhrases),
  addAutomaticPin: 'pin {service}',
  addressChanged: 'notice a new address of {host}',
  acceptInvitation: special.acceptInvitation,
  attachAgent: 'connect an agent',
  auditContradicted: 'find that {host} contradicts the audit log',
  auditSealed: 'move old audit records to a signed file',
  authenticate: 'connect',
  backup: 'back up the server',
  caRotated: 'finish rotating the root certificate of {cluster}',
  clusterDiscovered: 'find {the cluster}',
  commandsOfLostTime: 'find commands on {host} that the restored backup lacks',
  engineChanged: 'accept the new engine of {host}',
  enrolHost: 'connect for the first time',
  exec: 'run a command in a task',
  exportAudit: 'export the audit log',
  exportStack: 'export {the stack}',
  firstStart: 'start for the first time',
  generationBegan: 'begin a new generation of the audit log',
  holdPins: special.withPins('hold'),
  hostReturned: 'return after its removal',
  hostnameChanged: 'notice a new hostname of {host}',
  nodeAdded: 'add {node} to the swarm',
  nodeChanged: 'change {node}',
  nodeRemoved: 'remove {node} from the swarm',
  finishMove: 'finish the move of {service}',
  orderPinHolds: 'order {host} to hold the pins of Down nodes',
  otherServer: 'find that {host} knows a newer audit log',
  quarantineHost: 'quarantine {the host}',
  readConfig: 'read {the config}',
  readLogs: special.withOptionalNames('read the logs', 'of'),
  readMetrics: 'read the metrics',
  releasePins: special.withPins('release'),
  releaseHeldPin: 'release the held pin of {service}',
  removeAutomaticPin: 'unpin {service}',
  removeEphemeralHost: 'remove {the ephemeral host}',
  removeTemporaryChanges: 'remove temporary changes from {service}',
  restartAfterPinHold: 'restart {service} after the hold of its pin',
  restorePinLabel: 'restore the pin label of {service}',
  restored: 'restore the database from a backup',
  runInTask: 'run a command in {task}',
  serverKeyRotated: 'rotate the server’s key',
  signIn: 'sign in',
  signOut: 'sign out',
  swarmChanged: 'change the settings of {cluster}',
  updateRolledBack: 'roll back the failed update of {service}',
  various: 'do different things',
  versionContent: 'read a stored version of {stack}',
  versionDiff: 'compare versions of {stack}',
  webhookDisabled: 'switch off {the webhook}',
};

const phrases: ReadonlyMap<string, Phrase> = new Map(Object.entries({ ...mutationPhrases, ...eventPhrases }));

export const isMutation = (action: string): boolean => Object.hasOwn(mutationPhrases, action);

export const isRotation = (action: string): boolean => action === 'rotateConfig' || action === 'rotateSecret';

/** Whether the phrase needs more than the targets. Deployments have large inputs, and need none. */
export const usesInput = (action: string): boolean =>
  typeof phrases.get(action) === 'function' && !action.endsWith('Stack');

/** An unknown action, such as a denied query or one of a later version, is described by its name. */
export const describeRequest = (request: Request, tense: VerbTense): string => {
  const phrase = phrases.get(request.action) ?? special.withOptionalNames(`run ${request.action}`, 'on');
  return conjugate(typeof phrase === 'string' ? fillTargets(phrase, request) : phrase(request), tense);
};

/** Returns text such as `drained w-1`, for callers that know only the targets. */
export const describeAction = (action: string, targets: readonly Target[], tense: VerbTense): string =>
  describeRequest({ action, targets }, tense);
