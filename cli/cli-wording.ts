// Rewrites server messages, which name mutations and their inputs, to name CLI commands and flags instead.
import { hints } from '../shared/hints.ts';
import type { MutationName } from '../shared/mutation-names.ts';
import { rewriteOlderServerHint } from './older-server.ts';
import { serverSentences } from './server-sentences.ts';

/** The CLI command for each mutation, or null if it has none. */
export const commandByMutation: Readonly<Record<string, string | null>> = {
  addRepository: 'repo add',
  adoptCluster: 'cluster adopt',
  applyFleet: 'fleet apply',
  approveStack: 'stack approve',
  cancelOperation: 'op cancel',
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
  dissolveCluster: 'cluster dissolve',
  drainNodes: 'drain',
  followStack: 'stack follow',
  forgetCluster: 'cluster forget',
  forgetFleet: 'fleet forget',
  forgetHost: 'host forget',
  initCluster: 'swarm init',
  joinHosts: 'swarm join',
  leaveSwarm: 'swarm leave',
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
  removeSecret: 'secret rm',
  removeService: 'service rm',
  removeStack: 'stack rm',
  renameCluster: 'cluster rename',
  renameHost: 'host rename',
  resumeMaintenance: 'maintenance resume',
  resumeStack: 'stack resume',
  revealJoinToken: 'swarm join-token',
  revealUnlockKey: 'swarm unlock-key',
  revokeApiKey: 'key revoke',
  revokeEnrolment: 'enrolment revoke',
  revokeHost: 'host revoke',
  revokeSession: null,
  revokeStackApprovals: 'stack revoke',
  acceptDataMove: 'service accept-move',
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

/**
 * Converts an input to its CLI form: `role: WORKER` is `worker`, `hosts: ["x"]` is `--host x`, `enabled:
 * true` is `--enable`.
 */
const toCliArgument = (text: string): string => {
  const [key = '', value = ''] = text.split(/:\s*/);
  const unquoted = value.replace(/[["\]]/g, '');
  if (key === 'role') return unquoted.toLowerCase();
  const flag = { hosts: 'host', enabled: 'enable' }[key] ?? key;
  return unquoted === 'true' ? `--${flag}` : `--${flag} ${unquoted}`;
};

/** Input fields that messages name, with their flags. */
const flagByInputField: Readonly<Record<string, string>> = {
  waitSeconds: '--wait',
  updateServices: '--update-services',
  skipCheck: '--skip-check',
};

/** Matches a name from the schema and the optional input after a mutation: `updateWebhook(enabled: true)`. */
const apiNamePattern = new RegExp(
  `\\b(${Object.keys({ ...commandByMutation, ...flagByInputField }).join('|')})\\b(?:\\((\\w+: [^)]*)\\))?`,
  'g',
);

const replaceApiNames = (text: string): string =>
  text.replace(apiNamePattern, (match, name: string, input?: string) => {
    const command = commandByMutation[name];
    // `preflight` is also an English word.
    if (!command || command === name) return flagByInputField[name] ?? match;
    return ['skep', command, ...(input ? [toCliArgument(input)] : [])].join(' ');
  });

const cliHints = new Map<string, string>(Object.values(hints).map(({ api, cli }) => [api, cli]));

/** `override: [LOCAL_DATA, HOSTS_SKEP]` is `--override local-data,hosts-skep`. */
const replaceOverrides = (text: string): string =>
  text.replace(
    /\boverride: \[([A-Z_, ]+)\]/g,
    (_, names: string) => `--override ${names.toLowerCase().replaceAll('_', '-').replaceAll(' ', '')}`,
  );

/** `drainNodes` is `skep drain`. */
export const formatAction = (action: string): string => replaceApiNames(action);

/** The groups alternate between the server's own words and the text of a `*`. */
const toSentencePattern = (sentence: string): RegExp => {
  const parts = sentence.split('*').map((part) =>
    part
      .replace(/[.+?^${}()|[\]\\]/g, '\\$&')
      .replace('ACTION', '\\w+')
      .replace(/\bID\b/, '[\\w-]+')
      .replace('OVERRIDE', 'override: \\[[A-Z_, ]+\\]'),
  );
  return new RegExp(`^(${parts.join(')(.*?)(')})$`, 's');
};

/** Translates a known sentence of the server to the commands and flags of `skep`, and returns any other text as it is. */
export const toCliWording = (text: string): string => {
  for (const sentence of serverSentences) {
    const parts = toSentencePattern(sentence).exec(text)?.slice(1);
    if (parts)
      return parts
        .map((part, index) =>
          index % 2 === 1 ? part : replaceOverrides(replaceApiNames(rewriteOlderServerHint(part))),
        )
        .join('');
  }
  return cliHints.get(text) ?? text;
};

/** The refusal of a fleet document starts with the step that was refused: `drainNodes web-2: …`. */
export const formatFailureMessage = (message: string, action: string): string => {
  const [, mutation = '', name, cause = ''] = /^([a-z]+[A-Z]\w+) (\S+): (.*)$/s.exec(message) ?? [];
  return action === 'applyFleet' && name
    ? `${formatAction(mutation)} ${name}: ${toCliWording(cause)}`
    : toCliWording(message);
};

/** A hint has one line for each thing to do. */
export const formatHint = (hint: string): string[] =>
  hint.split('\n').map((line) => `Hint: ${toCliWording(line)}`);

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
