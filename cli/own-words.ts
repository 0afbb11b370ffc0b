// The server speaks of mutations and their inputs; whoever types `skep` is told its commands and flags.
import { hints } from '../shared/hints.ts';
import { rewriteOlderServerHint } from './older-server.ts';

/** The command of each mutation; null: there is none. */
export const commandsOfMutations: Readonly<Record<string, string | null>> = {
  adoptCluster: 'cluster adopt',
  applyFleet: 'fleet apply',
  cancelOperation: 'op cancel',
  createAccount: 'account create',
  createApiKey: 'key create',
  createConfig: 'config create',
  createEnrolment: 'host enrol',
  createNetwork: 'network create',
  createSecret: 'secret create',
  createService: 'service create',
  createSignInLink: null,
  createWebhook: 'webhook create',
  decommissionNodes: 'decommission',
  deleteAccount: 'account rm',
  deleteWebhook: 'webhook rm',
  demoteNodes: 'node demote',
  deployStack: 'stack deploy',
  dissolveCluster: 'cluster dissolve',
  drainNodes: 'drain',
  forgetCluster: 'cluster forget',
  forgetFleet: 'fleet forget',
  forgetHost: 'host forget',
  initCluster: 'swarm init',
  joinHosts: 'swarm join',
  leaveSwarm: 'swarm leave',
  pauseMaintenance: 'maintenance pause',
  preflight: 'preflight',
  proceedMaintenance: 'maintenance proceed',
  promoteNodes: 'node promote',
  pruneHosts: 'host prune',
  recoverCluster: 'cluster recover',
  redeliver: 'webhook redeliver',
  releaseHost: 'host release',
  removeConfig: 'config rm',
  removeNetwork: 'network rm',
  removeNodes: 'node rm',
  removeRegistryCredentials: 'registry rm',
  removeSecret: 'secret rm',
  removeService: 'service rm',
  removeStack: 'stack rm',
  renameCluster: 'cluster rename',
  renameHost: 'host rename',
  resumeMaintenance: 'maintenance resume',
  revealJoinToken: 'swarm join-token',
  revealUnlockKey: 'swarm unlock-key',
  revokeApiKey: 'key revoke',
  revokeHost: 'host revoke',
  revokeSession: null,
  rollbackService: 'service rollback',
  rollbackStack: 'stack rollback',
  rollMaintenance: 'maintenance roll',
  rotateCA: 'swarm ca --rotate',
  rotateConfig: null,
  rotateJoinToken: 'swarm join-token --rotate',
  rotateSecret: null,
  rotateUnlockKey: 'swarm unlock-key --rotate',
  rotateWebhookSecret: 'webhook rotate',
  saveRegistryCredentials: 'registry add',
  scaleService: 'service scale',
  sealAudit: null,
  setPassword: 'account passwd',
  setNodeAvailability: 'node update --availability',
  testWebhook: 'webhook test',
  undoOperation: 'op undo',
  unlockHosts: 'swarm unlock',
  updateAccount: 'account update',
  updateAgents: 'host update',
  updateCluster: 'swarm update',
  updateNodeLabels: 'node update',
  updateService: 'service update',
  updateWebhook: 'webhook update',
};

/** `role: WORKER` is an argument here, `hosts: ["x"]` is `--host x`, `enabled: true` is `--enable`. */
const flagOf = (text: string): string => {
  const [key = '', value = ''] = text.split(/:\s*/);
  const plain = value.replace(/[["\]]/g, '');
  if (key === 'role') return plain.toLowerCase();
  const flag = { hosts: 'host', enabled: 'enable' }[key] ?? key;
  return plain === 'true' ? `--${flag}` : `--${flag} ${plain}`;
};

/** Input fields that messages name, with their flags. */
const flagsOfInputs: Readonly<Record<string, string>> = {
  waitSeconds: '--wait',
  updateServices: '--update-services',
};

/** A name from the schema, with the input that may follow a mutation: `updateWebhook(enabled: true)`. */
const apiName = new RegExp(
  `\\b(${Object.keys({ ...commandsOfMutations, ...flagsOfInputs }).join('|')})\\b(?:\\((\\w+: [^)]*)\\))?`,
  'g',
);

/** Names in the schema never change, so this works with any wording around them. */
const replaceApiNames = (text: string): string =>
  text.replace(apiName, (whole, name: string, input?: string) => {
    const command = commandsOfMutations[name];
    // `preflight` is also an English word.
    if (!command || command === name) return flagsOfInputs[name] ?? whole;
    return ['skep', command, ...(input ? [flagOf(input)] : [])].join(' ');
  });

const cliHints = new Map<string, string>(Object.values(hints).map(({ api, cli }) => [api, cli]));

/** Translates a text of the server into the commands and flags of `skep`. */
export const inOwnWords = (text: string): string =>
  cliHints.get(text) ?? replaceApiNames(rewriteOlderServerHint(text));

/** What a step of a fleet document does, before the name of what it does it to. */
const stepsInWords: Readonly<Record<string, string>> = {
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
};

/** Those of an operation in a column: a stack has many. */
export const targetsInWords = (targets: readonly { name: string }[]): string => {
  const names = targets.map(({ name }) => targetInWords(name));
  return names.length > 5 ? `${names.slice(0, 3).join(',')} and ${names.length - 3} more` : names.join(',');
};

/** @param name of a target: of `fleet apply` it begins with a mutation, `drainNodes web-2`. @returns `drain web-2` */
export const targetInWords = (name: string): string =>
  name.replace(/^(\w+)(?= )/, (word) => stepsInWords[word] ?? word);
