// The commands for a cluster as a whole, and for its networks, volumes, secrets and configs.
import type { MutationInputs } from '../../../shared/generated/mutations.ts';
import { stepView } from '../next-step.ts';
import { defineCommands, type FlagValue } from './command.ts';

const { read, change } = defineCommands({ needsCluster: true });
/** These commands name their cluster themselves, or concern none. */
const named = defineCommands({});

const protectionFlags = {
  NONE: { 'no-protect': true },
  DATA: { 'no-protect': true, 'protect-data': true },
  FULL: { protect: true },
} as const;

export const clusterCommands = {
  listClusters: () => named.read(['skep cluster ls']),
  showAdvice: (name: string) =>
    named.read(['skep cluster advice', name], { view: stepView('CLUSTER_RECOVERY') }),
  initCluster: (host: string, name: string) =>
    named.change('initCluster', ['skep swarm init', { host, name }]),
  adoptCluster: (name: string) => named.change('adoptCluster', ['skep cluster adopt', name]),
  renameCluster: (cluster: { id: string; name: string }, name: string) =>
    named.change('renameCluster', ['skep cluster rename', cluster.name, name], {
      input: { cluster: cluster.id, name },
    }),
  forgetCluster: ({ id, name }: { id: string; name: string }) =>
    named.change('forgetCluster', ['skep cluster forget', name], { input: { cluster: id } }),
  dissolveCluster: (name: string, flags: { override?: string; reason?: string } = {}) =>
    named.change('dissolveCluster', ['skep cluster dissolve', name, { confirm: name, ...flags }]),
  recoverCluster: (name: string, host: string) =>
    named.change(
      'recoverCluster',
      ['skep cluster recover', name, { host, confirm: name, reason: 'managers are lost' }],
      { view: stepView('CLUSTER_RECOVERY') },
    ),
  rebuildCluster: (from: string, into: string, flags: readonly Record<string, FlagValue>[]) =>
    named.change('rebuildCluster', ['skep cluster rebuild', from, { into, confirm: from }, ...flags]),
  updateCluster: (
    cluster: string | null,
    flags: Record<string, FlagValue>,
    input?: MutationInputs['updateCluster'],
  ) =>
    change('updateCluster', ['skep swarm update', { cluster, ...flags }], { input, needsCluster: !cluster }),
  setProtection: ({ id, name }: { id: string; name: string }, protection: keyof typeof protectionFlags) =>
    named.change('updateCluster', ['skep swarm update', { cluster: name, ...protectionFlags[protection] }], {
      input: { cluster: id, protection },
    }),
  preflight: (hosts: readonly string[], cluster?: string) =>
    change('preflight', ['skep preflight', { cluster }, ...hosts], {
      needsCluster: !cluster,
      view: stepView('PREFLIGHT'),
    }),
  whatIf: (node: string, id: string) =>
    read(['skep cluster what-if --lose', node], { view: stepView('NODE_WHAT_IF', id) }),
  rebalanceCluster: () => change('rebalanceCluster', ['skep cluster rebalance'], { input: {} }),
  rotateJoinToken: (role: 'WORKER' | 'MANAGER') =>
    change('rotateJoinToken', ['skep swarm join-token --rotate', role.toLowerCase()], { input: { role } }),
  rotateCA: () => change('rotateCA', ['skep swarm ca --rotate'], { input: {} }),
  showUnlockKey: () => change('revealUnlockKey', ['skep swarm unlock-key'], { view: stepView('UNLOCK_KEY') }),
  rotateUnlockKey: () => change('rotateUnlockKey', ['skep swarm unlock-key --rotate']),
  showFleet: () => read(['skep fleet show'], { view: stepView('FLEET') }),
  planFleet: () => named.read(['skep fleet plan FILE']),
  applyFleet: () => named.change('applyFleet', ['skep fleet apply FILE'], { view: stepView('FLEET') }),
  listObjects: (kind: 'network' | 'secret' | 'config') => read(['skep', kind, 'ls'], { inStack: true }),
  createNetwork: (name: string, flags: string) =>
    change('createNetwork', [`skep network create ${flags}`, name]),
  listVolumes: (name?: string) =>
    read(['skep volume ls', { filter: name && `name=${name}` }], { inStack: true }),
  removeVolume: (name: string, node: string) =>
    change('removeStaleVolume', ['skep volume rm', name, { node }]),
  saveRegistryLogin: (registry: string, username?: string) =>
    change(
      'saveRegistryCredentials',
      ['skep registry add', { username, 'update-services': true }, registry],
      {
        view: stepView('REGISTRIES'),
      },
    ),
};
