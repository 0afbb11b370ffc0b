// Names mutations and their targets in the words of the command line.
import type { MutationName } from '../shared/generated/mutations.ts';

/** The CLI command for each mutation, or null if it has none. */
export const commandByMutation: Readonly<Record<string, string | null>> = {
  addRepository: 'repo add',
  adoptCluster: 'cluster adopt',
  applyFleet: 'fleet apply',
  approveStack: 'stack approve',
  addSecondFactor: null,
  cancelOperation: 'op cancel',
  confirmEnrolments: 'enrolment confirm',
  createAccount: 'account create',
  createApiKey: 'key create',
  createConfig: 'config create',
  createEnrolment: 'host enrol',
  createNetwork: 'network create',
  createNotificationChannel: 'notify create',
  createSecret: 'secret create',
  createService: 'service create',
  createSignInLink: null,
  createSilence: 'silence create',
  createWebhook: 'webhook create',
  decommissionNodes: 'decommission',
  deleteAccount: 'account rm',
  deleteNotificationChannel: 'notify rm',
  deleteSilence: 'silence rm',
  deleteWebhook: 'webhook rm',
  demoteNodes: 'node demote',
  deployStack: 'stack deploy',
  dismissProblem: 'dismiss',
  dissolveCluster: 'cluster dissolve',
  drainNodes: 'drain',
  followStack: 'stack follow',
  forgetCluster: 'cluster forget',
  forgetFleet: 'fleet forget',
  forgetHost: 'host forget',
  initCluster: 'swarm init',
  inviteAccount: 'account invite',
  joinHosts: 'swarm join',
  leaveSwarm: 'swarm leave',
  moveService: 'service move',
  pauseMaintenance: 'maintenance pause',
  pauseStack: 'stack pause',
  preflight: 'preflight',
  proceedMaintenance: 'maintenance proceed',
  promoteNodes: 'node promote',
  pruneHosts: 'host prune',
  rebalanceCluster: 'cluster rebalance',
  rebuildCluster: 'cluster rebuild',
  recoverCluster: 'cluster recover',
  redeliver: 'webhook redeliver',
  releaseHost: 'host release',
  removeConfig: 'config rm',
  removeNetwork: 'network rm',
  removeNodes: 'node rm',
  removeRegistryCredentials: 'registry rm',
  removeRepository: 'repo rm',
  removeSecondFactor: 'account remove-second-factor',
  removeSecret: 'secret rm',
  removeService: 'service rm',
  removeStack: 'stack rm',
  removeStaleVolume: 'volume rm',
  renameCluster: 'cluster rename',
  renameHost: 'host rename',
  replaceHost: 'host replace',
  resumeMaintenance: 'maintenance resume',
  resumeStack: 'stack resume',
  revealJoinToken: 'swarm join-token',
  revealUnlockKey: 'swarm unlock-key',
  revokeAccess: null,
  revokeApiKey: 'key revoke',
  revokeEnrolment: 'enrolment revoke',
  revokeHost: 'host revoke',
  revokeSession: null,
  revokeStackApprovals: 'stack revoke',
  acceptDataMove: 'service accept-move',
  pinService: 'service pin',
  unpinService: 'service unpin',
  rollbackService: 'service rollback',
  rollbackStack: 'stack rollback',
  rollMaintenance: 'maintenance roll',
  rotateCA: 'swarm ca --rotate',
  rotateConfig: 'config rotate',
  rotateJoinToken: 'swarm join-token --rotate',
  rotateSecret: 'secret rotate',
  rotateUnlockKey: 'swarm unlock-key --rotate',
  rotateWebhookSecret: 'webhook rotate',
  saveRegistryCredentials: 'registry add',
  scaleService: 'service scale',
  sealAudit: null,
  setPassword: 'account passwd',
  setNodeAvailability: 'node update --availability',
  syncRepository: 'repo sync',
  testNotificationChannel: 'notify test',
  testWebhook: 'webhook test',
  undoOperation: 'op undo',
  unfollowStack: 'stack unfollow',
  unlockHosts: 'swarm unlock',
  updateAccount: 'account update',
  updateAgents: 'host update',
  updateApiKey: 'key update',
  updateCluster: 'swarm update',
  updateNodeLabels: 'node update',
  updateNotificationChannel: 'notify update',
  updateRepository: 'repo update',
  updateService: 'service update',
  updateWebhook: 'webhook update',
} satisfies Record<MutationName, string | null>;

/** `drainNodes` is `skep drain`. An action without a command keeps its name. */
export const formatAction = (action: string): string => {
  const command = commandByMutation[action];
  return command && command !== action ? `skep ${command}` : action;
};

/** The label for each kind of fleet step, printed before the name of its target. */
const stepLabels: Readonly<Record<string, string>> = {
  initCluster: 'create swarm',
  joinHosts: 'join',
  updateNodeLabels: 'set labels of',
  setNodeAvailability: 'set availability of',
  promoteNodes: 'promote',
  demoteNodes: 'demote',
  drainNodes: 'drain',
  createNetwork: 'create network',
  createService: 'create service',
  updateService: 'update service',
  scaleService: 'scale service',
} satisfies Partial<Record<MutationName, string>>;

const mutationsWithStepTargets: readonly MutationName[] = ['applyFleet', 'undoOperation', 'replaceHost'];

/** Whether each target of the action is a step. A step has no id if its object does not exist yet. */
export const hasStepsAsTargets = (action: string): boolean =>
  mutationsWithStepTargets.some((name) => name === action);

/** Formats an operation's targets for a table cell. Long lists, such as those of a stack, are abbreviated. */
export const formatTargets = (targets: readonly { name: string }[], action: string): string => {
  const names = targets.map(({ name }) => formatTargetName(name, action));
  return names.length > 5 ? `${names.slice(0, 3).join(',')} and ${names.length - 3} more` : names.join(',');
};

/**
 * @param name a target name. For `fleet apply` it starts with a mutation, as in `drainNodes web-2`.
 * @returns `drain web-2`
 */
export const formatTargetName = (name: string, action: string): string =>
  action === 'applyFleet' ? name.replace(/^(\w+)(?= )/, (word) => stepLabels[word] ?? word) : name;
