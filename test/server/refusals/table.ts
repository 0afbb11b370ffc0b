// A table of every refusal of every mutation, with its situation, input and code, so that none goes untested.

/** The objects that the rows refer to. Hosts, clusters and nodes are ids unless noted otherwise. */
export type RefusalFixtures = {
  /** A cluster named `test` that Skep created. */
  cluster: string;
  /** A cluster that was discovered but not adopted. */
  other: { cluster: string; name: string; node: string };
  /** `returned` left the swarm manually and rejoined. `stranger` belongs to the other cluster. */
  hosts: { manager: string; worker: string; returned: string; free: string; stranger: string };
  nodes: { manager: string; worker: string; returned: string; gone: string };
  /** The hostname that the node `returned` shares with the Down node of another host. */
  ambiguous: string;
  workerName: string;
  endedOperation: string;
};

export type Situation =
  | 'all is well'
  | 'a node is Down'
  | 'agents are stopped'
  | 'the agent of the only manager is stopped'
  | 'a join is pending'
  | 'an engine is dead'
  | 'a host is revoked';

export type Refusal = {
  mutation: string;
  code: string;
  /** Describes what is refused. Test titles print it as `$of`. */
  of: string;
  input: (fixtures: RefusalFixtures) => Record<string, unknown>;
  /** The input fields that the audit log has in another form. */
  recorded?: Record<string, unknown>;
};

const unknownId = 'nosuch';
const nodeMutations: Record<string, Record<string, unknown>> = {
  promoteNodes: {},
  demoteNodes: {},
  setNodeAvailability: { availability: 'DRAIN' },
  drainNodes: {},
  updateNodeLabels: { set: [{ key: 'zone', value: 'a' }] },
  removeNodes: {},
  decommissionNodes: {},
};

const forNodeMutations = (
  code: string,
  description: string,
  getInput: (fixtures: RefusalFixtures) => object,
): Refusal[] =>
  Object.entries(nodeMutations).map(([mutation, extra]) => ({
    mutation,
    code,
    of: description,
    input: (fixtures) => ({ ...extra, ...getInput(fixtures) }),
  }));

const forMutations = (
  mutations: readonly string[],
  code: string,
  description: string,
  input: Refusal['input'],
): Refusal[] => mutations.map((mutation) => ({ mutation, code, of: description, input }));

/** The mutations that change the swarm's own spec. */
const specMutations: Record<string, Record<string, unknown>> = {
  updateCluster: { taskHistoryLimit: 7 },
  rotateUnlockKey: {},
  rotateCA: {},
};
const forSpecMutations = (
  code: string,
  description: string,
  getInput: (fixtures: RefusalFixtures) => object,
): Refusal[] =>
  Object.entries(specMutations).map(([mutation, extra]) => ({
    mutation,
    code,
    of: description,
    input: (fixtures) => ({ ...extra, ...getInput(fixtures) }),
  }));

/** The mutations of networks, secrets and configs. */
const objectMutations: Record<string, Record<string, unknown>> = {
  createNetwork: { name: 'app' },
  removeNetwork: { network: 'ingress' },
  createSecret: { name: 'password', value: 'v' },
  createConfig: { name: 'motd', value: 'v' },
  removeSecret: { secret: 'password' },
  removeConfig: { config: 'motd' },
  rotateSecret: { secret: 'password', value: 'v' },
  rotateConfig: { config: 'motd', value: 'v' },
};
const forObjectMutations = (
  code: string,
  description: string,
  getInput: (fixtures: RefusalFixtures) => object,
  mutations = objectMutations,
): Refusal[] =>
  Object.entries(mutations).map(([mutation, extra]) => ({
    mutation,
    code,
    of: description,
    input: (fixtures) => ({ ...extra, ...getInput(fixtures) }),
  }));
/** The mutations that change an existing service. */
const serviceMutations: Record<string, Record<string, unknown>> = {
  updateService: { service: unknownId, image: 'x' },
  scaleService: { services: [{ service: unknownId, replicas: 1 }] },
  acceptDataMove: { service: unknownId },
  pinService: { service: unknownId },
  unpinService: { service: unknownId },
  rollbackService: { service: unknownId },
  removeService: { service: unknownId },
};
const forServiceMutations = (
  code: string,
  description: string,
  getInput: (fixtures: RefusalFixtures) => object,
): Refusal[] =>
  Object.entries({ createService: { name: 'web', image: 'x' }, ...serviceMutations }).map(
    ([mutation, extra]) => ({
      mutation,
      code,
      of: description,
      input: (fixtures) => ({ ...extra, ...getInput(fixtures) }),
    }),
  );
const forBindMount = (source: string): Refusal => ({
  mutation: 'createService',
  code: 'NOT_ALLOWED',
  of: `a mount of ${source}`,
  input: ({ cluster }) => ({
    cluster,
    name: 'web',
    image: 'x',
    mounts: [{ type: 'BIND', source, target: '/mnt' }],
  }),
});

const tokenMutations = ['revealJoinToken', 'revealUnlockKey', 'rotateJoinToken'];
const toTokenInput = (mutation: string, cluster: string) => ({
  cluster,
  ...(mutation === 'revealUnlockKey' ? {} : { role: 'WORKER' }),
});

/** Rows for the mutations that take a free host: creating a cluster and joining one. */
const forFreeHostMutations = (code: string, description: string): Refusal[] => [
  { mutation: 'initCluster', code, of: description, input: ({ hosts }) => ({ host: hosts.free }) },
  {
    mutation: 'joinHosts',
    code,
    of: description,
    input: ({ hosts, cluster }) => ({ cluster, hosts: [{ host: hosts.free }] }),
  },
];

/** Rows for a preflight of a host that cannot be reached. */
const forPreflight = (code: string, description: string): Refusal[] => [
  { mutation: 'preflight', code, of: description, input: ({ hosts }) => ({ hosts: [{ host: hosts.free }] }) },
];

const forRecovery = (
  code: string,
  description: string,
  getInput: (fixtures: RefusalFixtures) => object,
): Refusal[] => [
  {
    mutation: 'recoverCluster',
    code,
    of: description,
    input: (fixtures) => ({
      cluster: fixtures.cluster,
      host: fixtures.hosts.manager,
      confirm: 'test',
      ...getInput(fixtures),
    }),
  },
];

const forMaintenance = (
  code: string,
  description: string,
  getInput: (fixtures: RefusalFixtures) => object,
): Refusal[] => [
  {
    mutation: 'rollMaintenance',
    code,
    of: description,
    input: (fixtures) => ({ cluster: fixtures.cluster, ...getInput(fixtures) }),
  },
];

export const refusals: Record<Situation, readonly Refusal[]> = {
  'all is well': [
    {
      mutation: 'preflight',
      code: 'NOT_FOUND',
      of: 'a host that is not there',
      input: () => ({ hosts: [{ host: unknownId }] }),
    },
    {
      mutation: 'preflight',
      code: 'NOT_FOUND',
      of: 'a cluster that is not there',
      input: ({ hosts }) => ({ cluster: unknownId, hosts: [{ host: hosts.free }] }),
    },
    ...forNodeMutations('NOT_FOUND', 'a node that is not there', ({ cluster }) => ({
      nodes: [unknownId],
      cluster,
    })),
    ...forNodeMutations('NOT_FOUND', 'a cluster that is not there', ({ nodes }) => ({
      nodes: [nodes.worker],
      cluster: unknownId,
    })),
    ...forNodeMutations(
      'NOT_FOUND',
      'a hostname without its cluster where there are several',
      (fixtures) => ({
        nodes: [fixtures.workerName],
      }),
    ),
    ...forNodeMutations('AMBIGUOUS_REFERENCE', 'a hostname of two nodes', ({ cluster, ambiguous }) => ({
      nodes: [ambiguous],
      cluster,
    })),
    ...forObjectMutations('NOT_FOUND', 'a cluster that is not there', () => ({ cluster: unknownId })),
    ...forObjectMutations('NOT_ADOPTED', 'a cluster that Skep did not make', ({ other }) => ({
      cluster: other.cluster,
    })),
    {
      mutation: 'removeSecret',
      code: 'NOT_FOUND',
      of: 'a secret that is not there',
      input: ({ cluster }) => ({ cluster, secret: unknownId }),
    },
    {
      mutation: 'removeConfig',
      code: 'NOT_FOUND',
      of: 'a config that is not there',
      input: ({ cluster }) => ({ cluster, config: unknownId }),
    },
    {
      mutation: 'createNetwork',
      code: 'NAME_TAKEN',
      of: 'a name of another network',
      input: ({ cluster }) => ({ cluster, name: 'ingress' }),
    },
    {
      mutation: 'createNetwork',
      code: 'SUBNET_TAKEN',
      of: 'a subnet that overlaps another network’s',
      input: ({ cluster }) => ({ cluster, name: 'app', subnets: [{ subnet: '10.0.0.0/8' }] }),
    },
    {
      mutation: 'removeNetwork',
      code: 'NETWORK_NEEDED',
      of: 'the ingress network',
      input: ({ cluster }) => ({ cluster, network: 'ingress' }),
    },
    {
      mutation: 'removeNetwork',
      code: 'NOT_FOUND',
      of: 'a network that is not there',
      input: ({ cluster }) => ({ cluster, network: unknownId }),
    },
    ...forNodeMutations('NOT_ADOPTED', 'a cluster that Skep did not make', ({ other }) => ({
      nodes: [other.node],
    })),
    ...forMaintenance('NOT_FOUND', 'a cluster that is not there', ({ nodes }) => ({
      cluster: unknownId,
      nodes: [nodes.worker],
    })),
    ...forMaintenance('NOT_FOUND', 'a node that is not there', () => ({ nodes: [unknownId] })),
    ...forMaintenance('NOT_FOUND', 'a selector that fits nothing', () => ({
      selector: { labels: [{ key: unknownId, value: 'x' }] },
    })),
    ...forMaintenance('NOT_FOUND', 'a hook that the server does not have', ({ nodes }) => ({
      nodes: [nodes.worker],
      proceed: 'HOOK',
      hook: unknownId,
    })),
    ...forMaintenance('AMBIGUOUS_REFERENCE', 'a hostname of two nodes', ({ ambiguous }) => ({
      nodes: [ambiguous],
    })),
    ...forMaintenance('NOT_ADOPTED', 'a cluster that Skep did not make', ({ other }) => ({
      cluster: other.cluster,
      selector: { all: true },
    })),
    ...forMaintenance('WOULD_LOSE_QUORUM', 'the only manager', ({ nodes }) => ({ nodes: [nodes.manager] })),
    ...forMutations(
      ['proceedMaintenance', 'pauseMaintenance', 'resumeMaintenance'],
      'NOT_FOUND',
      'an operation that is no maintenance',
      ({ endedOperation }) => ({ operation: endedOperation }),
    ),
    {
      mutation: 'demoteNodes',
      code: 'LAST_MANAGER',
      of: 'the only manager',
      input: ({ nodes }) => ({ nodes: [nodes.manager] }),
    },
    {
      mutation: 'removeNodes',
      code: 'NODE_IS_MANAGER',
      of: 'a manager',
      input: ({ nodes }) => ({ nodes: [nodes.manager] }),
    },
    {
      mutation: 'removeNodes',
      code: 'NODE_IS_MANAGER',
      of: 'a manager, by force',
      input: ({ nodes }) => ({ nodes: [nodes.manager], force: true }),
    },
    {
      mutation: 'removeNodes',
      code: 'NODE_NOT_DOWN',
      of: 'a Ready node',
      input: ({ nodes }) => ({ nodes: [nodes.worker] }),
    },
    {
      mutation: 'removeNodes',
      code: 'NOT_FOUND',
      of: 'a prefix of an id',
      input: ({ nodes, cluster }) => ({ nodes: [nodes.worker.slice(0, 20)], cluster }),
    },
    {
      mutation: 'initCluster',
      code: 'NOT_FOUND',
      of: 'a host that is not there',
      input: () => ({ host: unknownId }),
    },
    {
      mutation: 'initCluster',
      code: 'ALREADY_IN_SWARM',
      of: 'a member',
      input: ({ hosts }) => ({ host: hosts.worker }),
    },
    {
      mutation: 'initCluster',
      code: 'ADDRESS_NOT_LOCAL',
      of: 'an address of elsewhere',
      input: ({ hosts }) => ({ host: hosts.free, advertiseAddr: '203.0.113.5' }),
    },
    {
      mutation: 'initCluster',
      code: 'NAME_TAKEN',
      of: 'a name of another cluster',
      input: ({ hosts }) => ({ host: hosts.free, name: 'test' }),
    },
    {
      mutation: 'joinHosts',
      code: 'NOT_FOUND',
      of: 'a cluster that is not there',
      input: ({ hosts }) => ({ cluster: unknownId, hosts: [{ host: hosts.free }] }),
    },
    {
      mutation: 'joinHosts',
      code: 'NOT_FOUND',
      of: 'a host that is not there, beside one that is',
      input: ({ cluster, hosts }) => ({ cluster, hosts: [{ host: hosts.free }, { host: unknownId }] }),
    },
    {
      mutation: 'joinHosts',
      code: 'NOT_ADOPTED',
      of: 'a cluster that Skep did not make',
      input: ({ other, hosts }) => ({ cluster: other.cluster, hosts: [{ host: hosts.free }] }),
    },
    {
      mutation: 'joinHosts',
      code: 'IN_OTHER_SWARM',
      of: 'a member of another swarm, beside a free host',
      input: ({ cluster, hosts }) => ({ cluster, hosts: [{ host: hosts.free }, { host: hosts.stranger }] }),
    },
    {
      mutation: 'joinHosts',
      code: 'ADDRESS_NOT_LOCAL',
      of: 'an address of elsewhere, with a port',
      input: ({ cluster, hosts }) => ({
        cluster,
        hosts: [{ host: hosts.free, advertiseAddr: '203.0.113.5:2377' }],
      }),
    },
    {
      mutation: 'createWebhook',
      code: 'NOT_FOUND',
      of: 'a cluster that is not there',
      input: () => ({
        name: 'x',
        url: 'https://receiver.example',
        alarms: ['NODE_DOWN'],
        clusters: [unknownId],
      }),
    },
    ...forMutations(
      ['updateWebhook', 'rotateWebhookSecret', 'deleteWebhook', 'testWebhook'],
      'NOT_FOUND',
      'a webhook that is not there',
      () => ({ id: unknownId }),
    ).map((row) =>
      row.mutation === 'updateWebhook' ? { ...row, input: () => ({ id: unknownId, enabled: false }) } : row,
    ),
    ...forMutations(
      ['testNotificationChannel', 'deleteNotificationChannel', 'deleteSilence'],
      'NOT_FOUND',
      'an id that is not there',
      () => ({ id: unknownId }),
    ),
    {
      mutation: 'createSilence',
      code: 'NOT_FOUND',
      of: 'a problem that is not there',
      input: () => ({ problem: unknownId, seconds: 60 }),
    },
    {
      mutation: 'dismissProblem',
      code: 'NOT_FOUND',
      of: 'a problem that is not there',
      input: () => ({ problem: unknownId }),
    },
    {
      mutation: 'redeliver',
      code: 'NOT_FOUND',
      of: 'a delivery that is not there',
      input: () => ({ delivery: unknownId }),
    },
    {
      mutation: 'leaveSwarm',
      code: 'NOT_FOUND',
      of: 'a host that is not there',
      input: () => ({ hosts: [unknownId] }),
    },
    {
      mutation: 'leaveSwarm',
      code: 'FORCE_NEEDLESS',
      of: 'a member of a cluster that works, by force',
      input: ({ hosts }) => ({ hosts: [hosts.worker], force: true }),
    },
    {
      mutation: 'leaveSwarm',
      code: 'LAST_MANAGER',
      of: 'the only manager',
      input: ({ hosts }) => ({ hosts: [hosts.manager] }),
    },
    {
      mutation: 'leaveSwarm',
      code: 'NOT_ADOPTED',
      of: 'a cluster that Skep did not make',
      input: ({ hosts }) => ({ hosts: [hosts.stranger] }),
    },
    ...forMutations(['adoptCluster', 'forgetCluster'], 'NOT_FOUND', 'a cluster that is not there', () => ({
      cluster: unknownId,
    })),
    {
      mutation: 'adoptCluster',
      code: 'CLUSTER_CHANGED',
      of: 'another CA digest',
      input: ({ other }) => ({ cluster: other.cluster, caDigest: 'ab'.repeat(32) }),
    },
    {
      mutation: 'adoptCluster',
      code: 'NAME_TAKEN',
      of: 'a name of another cluster',
      input: ({ other }) => ({ cluster: other.cluster, name: 'test' }),
    },
    {
      mutation: 'renameCluster',
      code: 'NOT_FOUND',
      of: 'a cluster that is not there',
      input: () => ({ cluster: unknownId, name: 'x' }),
    },
    {
      mutation: 'renameCluster',
      code: 'NAME_TAKEN',
      of: 'a name of another cluster',
      input: ({ cluster, other }) => ({ cluster, name: other.name }),
    },
    {
      mutation: 'forgetCluster',
      code: 'HOST_CONNECTED',
      of: 'a cluster whose managers’ agents are connected',
      input: ({ cluster }) => ({ cluster }),
    },
    {
      mutation: 'dissolveCluster',
      code: 'NOT_FOUND',
      of: 'a cluster that is not there',
      input: () => ({ cluster: unknownId, confirm: unknownId }),
    },
    {
      mutation: 'dissolveCluster',
      code: 'NOT_CONFIRMED',
      of: 'another name than the cluster’s',
      input: ({ cluster }) => ({ cluster, confirm: 'tests' }),
    },
    {
      mutation: 'dissolveCluster',
      code: 'NOT_ADOPTED',
      of: 'a cluster that Skep did not make',
      input: ({ other }) => ({ cluster: other.cluster, confirm: other.name }),
    },
    {
      mutation: 'rebuildCluster',
      code: 'NOT_FOUND',
      of: 'a new cluster that is not there',
      input: ({ cluster }) => ({ cluster, into: unknownId, confirm: 'test' }),
    },
    {
      mutation: 'rebuildCluster',
      code: 'NOT_CONFIRMED',
      of: 'another name than the cluster’s',
      input: ({ cluster, other }) => ({ cluster, into: other.cluster, confirm: 'tests' }),
    },
    {
      mutation: 'rebuildCluster',
      code: 'HAS_QUORUM',
      of: 'a cluster that works',
      input: ({ cluster, other }) => ({ cluster, into: other.cluster, confirm: 'test' }),
    },
    ...forRecovery('NOT_FOUND', 'a cluster that is not there', () => ({ cluster: unknownId })),
    ...forRecovery('NOT_FOUND', 'a host that is not there', () => ({ host: unknownId })),
    ...forRecovery('NOT_CONFIRMED', 'another name than the cluster’s', () => ({ confirm: 'Test' })),
    ...forRecovery('NOT_MANAGER', 'a worker', ({ hosts }) => ({ host: hosts.worker })),
    ...forRecovery('NOT_MANAGER', 'a manager of another cluster', ({ hosts }) => ({ host: hosts.stranger })),
    ...forRecovery('NOT_ADOPTED', 'a cluster that Skep did not make', ({ other, hosts }) => ({
      cluster: other.cluster,
      host: hosts.stranger,
      confirm: other.name,
    })),
    ...forRecovery('HAS_QUORUM', 'a cluster that works', () => ({})),
    ...tokenMutations.map((mutation) => ({
      mutation,
      code: 'NOT_FOUND',
      of: 'a cluster that is not there',
      input: () => toTokenInput(mutation, unknownId),
    })),
    {
      mutation: 'unlockHosts',
      code: 'NOT_FOUND',
      of: 'a host that is not there',
      input: () => ({ hosts: [unknownId] }),
    },
    {
      mutation: 'unlockHosts',
      code: 'NOT_IN_SWARM',
      of: 'a host in no swarm',
      input: ({ hosts }) => ({ hosts: [hosts.free] }),
    },
    {
      mutation: 'unlockHosts',
      code: 'NOT_ADOPTED',
      of: 'a cluster that Skep did not make',
      input: ({ hosts }) => ({ hosts: [hosts.stranger] }),
    },
    ...forSpecMutations('NOT_FOUND', 'a cluster that is not there', () => ({ cluster: unknownId })),
    ...forSpecMutations('NOT_ADOPTED', 'a cluster that Skep did not make', ({ other }) => ({
      cluster: other.cluster,
    })),
    {
      mutation: 'rotateUnlockKey',
      code: 'AUTOLOCK_OFF',
      of: 'a cluster without autolock',
      input: ({ cluster }) => ({ cluster }),
    },
    {
      mutation: 'rotateJoinToken',
      code: 'NOT_ADOPTED',
      of: 'a cluster that Skep did not make',
      input: ({ other }) => ({ cluster: other.cluster, role: 'MANAGER' }),
    },
    {
      mutation: 'renameHost',
      code: 'NOT_FOUND',
      of: 'a host that is not there',
      input: () => ({ id: unknownId, name: 'x' }),
    },
    {
      mutation: 'renameHost',
      code: 'NAME_TAKEN',
      of: 'a name of another host',
      input: ({ hosts, workerName }) => ({ id: hosts.free, name: workerName }),
    },
    ...forMutations(
      ['revokeHost', 'releaseHost', 'forgetHost'],
      'NOT_FOUND',
      'a host that is not there',
      () => ({
        id: unknownId,
      }),
    ),
    {
      mutation: 'confirmEnrolments',
      code: 'NOT_FOUND',
      of: 'an enrolment that is not there',
      input: () => ({ ids: [unknownId] }),
    },
    {
      mutation: 'revokeEnrolment',
      code: 'NOT_FOUND',
      of: 'an enrolment that is not there',
      input: () => ({ id: unknownId }),
    },
    {
      mutation: 'updateAgents',
      code: 'NOT_ALLOWED',
      of: 'a host that does not allow it',
      input: ({ hosts }) => ({ hosts: [hosts.free] }),
    },
    {
      mutation: 'releaseHost',
      code: 'HOST_NOT_QUARANTINED',
      of: 'a host that nobody doubts',
      input: ({ hosts }) => ({ id: hosts.free }),
    },
    {
      mutation: 'replaceHost',
      code: 'NOT_FOUND',
      of: 'a host that is not there',
      input: ({ hosts }) => ({ hostId: unknownId, replacementId: hosts.free }),
    },
    {
      mutation: 'replaceHost',
      code: 'HOST_CONNECTED',
      of: 'a host whose agent is connected',
      input: ({ hosts }) => ({ hostId: hosts.worker, replacementId: hosts.free }),
    },
    {
      mutation: 'forgetHost',
      code: 'HOST_CONNECTED',
      of: 'a host whose agent is connected',
      input: ({ hosts }) => ({ id: hosts.free }),
    },
    {
      mutation: 'cancelOperation',
      code: 'NOT_FOUND',
      of: 'an operation that is not there',
      input: () => ({ id: unknownId }),
    },
    {
      mutation: 'cancelOperation',
      code: 'NOT_CANCELLABLE',
      of: 'an operation that has ended',
      input: ({ endedOperation }) => ({ id: endedOperation }),
    },
    {
      mutation: 'updateApiKey',
      code: 'NOT_FOUND',
      of: 'a key that is not there',
      input: () => ({ id: unknownId, grants: [{ role: 'VIEWER' }] }),
      recorded: { grants: [{ role: 'viewer' }] },
    },
    {
      mutation: 'revokeAccess',
      code: 'NOT_FOUND',
      of: 'a user or key that is not there',
      input: () => ({ holder: unknownId }),
    },
    {
      mutation: 'revokeApiKey',
      code: 'NOT_FOUND',
      of: 'a key that is not there',
      input: () => ({ id: unknownId }),
    },
    {
      mutation: 'inviteAccount',
      code: 'NOT_FOUND',
      of: 'an account that is not there, without grants to create it',
      input: () => ({ name: 'nosuch' }),
    },
    {
      mutation: 'addSecondFactor',
      code: 'NOT_FOUND',
      of: 'a key, which has no account',
      input: () => ({ secret: 'A'.repeat(32), code: '123456', currentPassword: 'a long password' }),
      recorded: { secret: '[redacted]', code: '[redacted]', currentPassword: '[redacted]' },
    },
    ...['updateAccount', 'deleteAccount', 'setPassword', 'removeSecondFactor'].map((mutation) => ({
      mutation,
      code: 'NOT_FOUND',
      of: 'an account that is not there',
      input: () => ({
        account: unknownId,
        ...(mutation === 'setPassword' ? { password: 'a long password' } : {}),
      }),
    })),
    {
      mutation: 'revokeSession',
      code: 'NOT_FOUND',
      of: 'a session that is not there',
      input: () => ({ id: unknownId }),
    },
    ...forServiceMutations('NOT_FOUND', 'a cluster that is not there', () => ({ cluster: unknownId })),
    ...forServiceMutations('NOT_ADOPTED', 'a cluster that Skep did not make', ({ other }) => ({
      cluster: other.cluster,
    })),
    ...forMutations(
      Object.keys(serviceMutations),
      'NOT_FOUND',
      'a service that is not there',
      ({ cluster }) => ({
        cluster,
      }),
    ).map((row) => ({
      ...row,
      input: (fixtures: RefusalFixtures) => ({ ...serviceMutations[row.mutation], ...row.input(fixtures) }),
    })),
    // The cluster's agents do not allow services:privileged. The other mounts are refused regardless of what
    // is allowed.
    ...['/srv/data', '/', '/run/../var//run/docker.sock/', '/var/lib', '/proc/1/root'].map(forBindMount),
    {
      mutation: 'createService',
      code: 'NOT_ALLOWED',
      of: 'the host’s network',
      input: ({ cluster }) => ({ cluster, name: 'web', image: 'x', networks: ['host'] }),
    },
    {
      mutation: 'sealAudit',
      code: 'NOT_FOUND',
      of: 'a moment before the first record',
      input: () => ({ before: '2000-01-01T00:00:00.000Z' }),
    },
  ],
  // Until a node is Down, the managers assume that it runs tasks.
  'a node is Down': [
    {
      mutation: 'setNodeAvailability',
      code: 'LAST_ACTIVE_NODE',
      of: 'all nodes that take tasks',
      input: ({ nodes }) => ({ nodes: [nodes.worker, nodes.returned], availability: 'PAUSE' }),
    },
    {
      mutation: 'removeNodes',
      code: 'LAST_ACTIVE_NODE',
      of: 'all nodes that take tasks, by force',
      input: ({ nodes }) => ({ nodes: [nodes.worker, nodes.returned], force: true }),
    },
    {
      mutation: 'leaveSwarm',
      code: 'LAST_ACTIVE_NODE',
      of: 'all nodes that take tasks',
      input: ({ hosts }) => ({ hosts: [hosts.worker, hosts.returned] }),
    },
    {
      mutation: 'promoteNodes',
      code: 'NODE_NOT_READY',
      of: 'it, beside a Ready one',
      input: ({ nodes }) => ({ nodes: [nodes.worker, nodes.gone] }),
    },
  ],
  'agents are stopped': [
    {
      mutation: 'dissolveCluster',
      code: 'MEMBERS_LEFT_BEHIND',
      of: 'a cluster with a member whose agent is not connected',
      input: ({ cluster }) => ({ cluster, confirm: 'test' }),
    },
    ...forFreeHostMutations('HOST_OFFLINE', 'a host whose agent is not connected'),
    ...forPreflight('HOST_OFFLINE', 'a host whose agent is not connected'),
    {
      mutation: 'unlockHosts',
      code: 'HOST_OFFLINE',
      of: 'a member whose agent is not connected',
      input: ({ hosts }) => ({ hosts: [hosts.worker] }),
    },
    {
      mutation: 'leaveSwarm',
      code: 'HOST_OFFLINE',
      of: 'a member whose agent is not connected',
      input: ({ hosts }) => ({ hosts: [hosts.worker] }),
    },
    {
      mutation: 'adoptCluster',
      code: 'CLUSTER_UNREACHABLE',
      of: 'a cluster whose managers’ agents are not connected',
      input: ({ other }) => ({ cluster: other.cluster }),
    },
  ],
  'the agent of the only manager is stopped': [
    ...forRecovery('HOST_OFFLINE', 'a manager whose agent is not connected', () => ({})),
    ...forNodeMutations('CLUSTER_UNREACHABLE', 'a node', ({ nodes }) => ({ nodes: [nodes.returned] })),
    ...forSpecMutations('CLUSTER_UNREACHABLE', 'the cluster', ({ cluster }) => ({ cluster })),
    ...forObjectMutations('CLUSTER_UNREACHABLE', 'the cluster', ({ cluster }) => ({ cluster })),
    ...forServiceMutations('CLUSTER_UNREACHABLE', 'the cluster', ({ cluster }) => ({ cluster })),
    ...forMaintenance('CLUSTER_UNREACHABLE', 'a node', ({ nodes }) => ({ nodes: [nodes.returned] })),
    ...tokenMutations.map((mutation) => ({
      mutation,
      code: 'CLUSTER_UNREACHABLE',
      of: 'the cluster',
      input: ({ cluster }: RefusalFixtures) => toTokenInput(mutation, cluster),
    })),
    {
      mutation: 'joinHosts',
      code: 'CLUSTER_UNREACHABLE',
      of: 'a free host',
      input: ({ cluster, hosts }) => ({ cluster, hosts: [{ host: hosts.free }] }),
    },
    {
      mutation: 'leaveSwarm',
      code: 'CLUSTER_UNREACHABLE',
      of: 'a member',
      input: ({ hosts }) => ({ hosts: [hosts.returned] }),
    },
  ],
  'a join is pending': forFreeHostMutations('JOIN_PENDING', 'its host'),
  'an engine is dead': [
    ...forFreeHostMutations('ENGINE_UNREACHABLE', 'its host'),
    ...forPreflight('ENGINE_UNREACHABLE', 'its host'),
  ],
  'a host is revoked': [...forFreeHostMutations('HOST_REVOKED', 'it'), ...forPreflight('HOST_REVOKED', 'it')],
};

/** The codes that other files test, such as quorum.test.ts, operations/ and access/. */
export const codesTestedElsewhere: Record<string, readonly string[]> = {
  // test/server/features/machines/replacement/; the last four are warnings.
  replaceHost: ['NODE_NOT_DOWN', 'HOST_OFFLINE', 'LOCAL_DATA', 'DATA_STAYS', 'MEMBER_RENAMED', 'WAS_MANAGER'],
  // test/server/features/disaster-recovery/rebuild/
  rebuildCluster: ['CLUSTER_NOT_EMPTY', 'LOCAL_DATA', 'STALE_NETWORK'],
  // stacks/deploy.slow.test.ts; STACK_FILE is a warning.
  deployStack: [
    'BAD_USER_INPUT',
    'INVALID_ARGUMENT',
    'NOT_BEGUN',
    'INTERRUPTED',
    'STACK_FILE',
    'CHANGED_BY_OTHERS',
    'ROLLED_BACK',
    'NOT_RESTORED',
    'OUTDATED_VERSION',
    'OVERWRITES_CHANGES',
    'ROTATION_REVERTED',
    'LOCAL_DATA',
    'NAME_TAKEN',
  ],
  // In test/server/features/deploy/stacks/approvals.slow.test.ts.
  // features/deploy/git/follow*.test.ts
  followStack: [
    'INVALID_ARGUMENT',
    'NOT_FOUND',
    'FETCH_FAILED',
    'TOO_MANY',
    'MISSING_VARIABLES',
    'UNCONFIRMED_VARIABLES',
  ],
  syncRepository: ['NOT_FOUND', 'FETCH_FAILED', 'SYNC_PAUSED'],
  pauseStack: ['NOT_FOUND', 'SYNC_IN_PROGRESS'],
  resumeStack: ['NOT_FOUND', 'OUT_OF_SYNC', 'SYNC_STARTS'],
  unfollowStack: ['NOT_FOUND', 'SOURCE_FORGOTTEN'],
  forgetCluster: ['SOURCE_FORGOTTEN'],
  approveStack: ['INVALID_ARGUMENT', 'NOT_FOUND'],
  revokeStackApprovals: ['NOT_FOUND'],
  removeStack: ['NOT_FOUND', 'SECRETS_NOT_STORED'],
  rollbackStack: [
    'NO_PREVIOUS_SPEC',
    'CHANGED_SINCE',
    'NOT_RESTORED',
    'SERVICE_NOT_STORED',
    'ROTATION_REVERTED',
    'JOB_NOT_ROLLED_BACK',
    'RUNS_AGAIN',
    'RELEASE_SKIPPED',
    'VERSION_NOT_GOOD',
    'NOTHING_CHANGED',
    'LOCAL_DATA',
  ],
  // fleet/apply.long.test.ts
  applyFleet: [
    'FORBIDDEN',
    'NOT_FOUND',
    'FLEET_UNCHANGEABLE',
    'NOT_BEGUN',
    'NOT_OBSERVED',
    'BAD_USER_INPUT',
    // membership/identity.slow.test.ts
    'HOST_SKIPPED',
    'NODE_DOWN',
  ],
  forgetFleet: ['NOT_FOUND'],
  // networks/networks.test.ts
  removeNetwork: ['IN_USE'],
  // secrets/secrets.test.ts
  createSecret: ['NAME_TAKEN'],
  createConfig: ['NAME_TAKEN'],
  removeSecret: ['IN_USE'],
  removeConfig: ['IN_USE'],
  // secrets/rotation.long.test.ts; STILL_USED is a warning.
  ...Object.fromEntries(
    ['rotateSecret', 'rotateConfig'].map((mutation) => [
      mutation,
      [
        'FORBIDDEN',
        'NAME_TAKEN',
        'IN_USE',
        'STILL_USED',
        'ROLLED_BACK',
        'UPDATE_PAUSED',
        'NOT_CONVERGED',
        'NOT_BEGUN',
        'INTERRUPTED',
        'MIXED_ENGINES',
        'NO_SUITABLE_MANAGER',
      ],
    ]),
  ),
  // registries/credentials.test.ts; two are warnings.
  saveRegistryCredentials: ['INVALID_ARGUMENT', 'REGISTRY_NOT_CHECKED', 'NOT_FOUND'],
  removeRegistryCredentials: ['NOT_FOUND', 'SERVICES_KEEP_CREDENTIALS'],
  // features/deploy/git/repositories.test.ts and repository-transports.long.test.ts; the last two are warnings.
  addRepository: [
    'NAME_TAKEN',
    'TOO_MANY',
    'FORBIDDEN',
    'FETCH_FAILED',
    'DEPLOY_KEY_NEEDED',
    'REPOSITORY_NOT_FETCHED',
  ],
  updateRepository: [
    'NOT_FOUND',
    'TOO_MANY',
    'FETCH_FAILED',
    'DEPLOY_KEY_NEEDED',
    'STACKS_AFFECTED',
    'PREVIEW_INCOMPLETE',
  ],
  removeRepository: ['NOT_FOUND', 'IN_USE'],
  // services/kernels.test.ts; two are warnings. The warning MTU_LOW: e2e/outages/overlay.long.real.test.ts.
  createNetwork: [
    'KERNEL_LACKS_ESP',
    'KERNEL_ESP_UNKNOWN',
    'KERNEL_LACKS_VXLAN',
    'SUBNET_OF_HOSTS',
    'MTU_LOW',
  ],
  // membership/recover.long.test.ts
  recoverCluster: ['NO_LEADER', 'MAJORITY_RECOVERABLE', 'AUTOLOCK_ON'],
  // The first two: nodes/promotion-port.real.test.ts. Then nodes/promotion-stuck.long.test.ts. The last two:
  // membership/reused-address.ts. NOT_PROBED and MANAGERS_MISSING are warnings.
  promoteNodes: [
    'PORT_BLOCKED',
    'NOT_PROBED',
    'PROMOTION_STUCK',
    'JOIN_ADDRESS_GONE',
    'NO_LEADER',
    'MANAGER_ADDRESS_TAKEN',
    'MANAGERS_MISSING',
  ],
  // The last three: nodes/roles-steps.long.test.ts, nodes/quorum-rule.test.ts.
  demoteNodes: [
    'NO_FAULT_TOLERANCE',
    'UNREACHABLE_MANAGER',
    'WOULD_LOSE_QUORUM',
    'NO_LEADER',
    'NO_OTHER_AGENT',
    'DEMOTION_PUT_OFF',
  ],
  // agent/install.long.test.ts
  updateAgents: ['HOST_OFFLINE'],
  // undo/undo.test.ts
  undoOperation: ['CHANGED_SINCE', 'NOT_FOUND', 'NOT_UNDOABLE'],
  // usage/prune.long.test.ts
  pruneHosts: ['NOT_FOUND', 'HOST_OFFLINE', 'NOT_ALLOWED'],
  // volumes/stale-copies.long.test.ts
  removeStaleVolume: ['NOT_FOUND', 'AMBIGUOUS_REFERENCE', 'IN_USE', 'LOCAL_DATA', 'HOST_OFFLINE'],
  // agent/identity.slow.test.ts
  releaseHost: ['ENGINE_CLAIMED', 'ENGINE_NOT_SEEN'],
  // This mutation has no rules of its own: only the permission and the input can be wrong.
  createEnrolment: [],
  // hosts/revoke-enrolment.test.ts; the last three are warnings.
  revokeEnrolment: ['AMBIGUOUS_REFERENCE', 'HOSTS_REMAIN', 'JOIN_TOKEN_KNOWN', 'NOTHING_CHANGED'],
  // auto-join/restore.slow.test.ts; the last is a warning.
  confirmEnrolments: ['AMBIGUOUS_REFERENCE', 'FORBIDDEN', 'NOTHING_CHANGED'],
  // offboarding/offboarding.slow.test.ts
  revokeAccess: ['AMBIGUOUS_REFERENCE'],
  // Warnings: hosts/revoke-enrolment.test.ts
  revokeHost: ['OPEN_ENROLMENTS', 'JOIN_TOKEN_KNOWN'],
  // webhooks/
  createWebhook: ['NAME_TAKEN', 'TOO_MANY', 'FORBIDDEN'],
  updateWebhook: ['NAME_TAKEN', 'FORBIDDEN'],
  testWebhook: ['DELIVERY_FAILED'],
  redeliver: ['WEBHOOK_DISABLED'],
  // notifications/ and access/cluster-scope.slow.test.ts. The limit of channels is that of webhooks.
  createNotificationChannel: ['NAME_TAKEN', 'TOO_MANY', 'NOT_FOUND', 'FORBIDDEN'],
  updateNotificationChannel: ['NAME_TAKEN', 'NOT_FOUND', 'FORBIDDEN'],
  testNotificationChannel: ['DELIVERY_FAILED'],
  // access/accounts.slow.test.ts
  createAccount: ['NAME_TAKEN'],
  // access/credentials.slow.test.ts; KEYS_NEED_NO_CODE is a warning.
  inviteAccount: ['NAME_TAKEN'],
  addSecondFactor: ['CODE_INVALID', 'IN_USE', 'KEYS_NEED_NO_CODE'],
  removeSecondFactor: ['CODE_REQUIRED', 'CODE_INVALID'],
  // FORBIDDEN: access/keys.test.ts.
  createApiKey: [],
  // Like createEnrolment.
  createSignInLink: [],
  // clusters/unlock.long.test.ts; NOT_LOCKED is a warning.
  unlockHosts: ['UNLOCK_KEY_NEEDED', 'UNLOCK_KEY_INVALID', 'NOT_LOCKED'],
  // clusters/stored-unlock-key.slow.test.ts; it is a warning.
  revealUnlockKey: ['UNLOCK_KEY_NOT_CONFIRMED'],
  // clusters/rotate-ca.slow.test.ts
  rotateCA: ['CA_ROTATION_BLOCKED'],
  // Warnings; the last two: services/services.test.ts.
  updateNodeLabels: ['LABEL_NOT_SET', 'LOCAL_DATA', 'PREVIEW_INCOMPLETE', 'TASKS_MOVE', 'WORKLOAD_UNKNOWN'],
  // services/; MIXED_ENGINES is a warning.
  createService: [
    'NAME_TAKEN',
    'IMAGE_NOT_RESOLVED',
    'JOB_FAILED',
    'NOT_CONVERGED',
    'MIXED_ENGINES',
    'NO_SUITABLE_MANAGER',
  ],
  updateService: [
    'ROLLED_BACK',
    'UPDATE_PAUSED',
    'NOT_ALLOWED',
    'JOB_FAILED',
    'NOT_CONVERGED',
    'REMOVES_FROM_LIST',
    'MIXED_ENGINES',
    'NO_SUITABLE_MANAGER',
  ],
  // features/storage/move/*.test.ts
  moveService: [
    'UNUSED_DATA',
    'NOT_MOVABLE',
    'NO_TARGET',
    'NOT_ALLOWED',
    'HOST_OFFLINE',
    'IN_USE',
    'CHANGED_BY_OTHERS',
    'MOVE_DEADLINE',
    'NOT_CONVERGED',
    'MOVE_DOWNTIME',
    'IMAGE_PULL',
    'COPY_LOSES_METADATA',
    'CONSTRAINTS_REPLACED',
    'RESTART_BLOCKED',
    'LOCAL_DATA',
    'STRAY_TASK',
    'MOVE_UNFINISHED',
  ],
  rebalanceCluster: ['EXTRA_REPLICA', 'NOT_REBALANCED', 'REPLACEMENT_FAILED'],
  // The last three are warnings: features/monitoring/problems/network.test.ts and services/scale-to-zero.long.test.ts.
  scaleService: [
    'NOT_CONVERGED',
    'MIXED_ENGINES',
    'NO_SUITABLE_MANAGER',
    'SUBNET_FULL',
    'SUBNET_NEARLY_FULL',
    'STOP_NOT_CONFIRMED',
  ],
  // features/monitoring/problems/local-data.long.test.ts and volumes/stale-copies.long.test.ts; the last two are warnings.
  acceptDataMove: ['NOT_FOUND', 'IN_USE', 'LOCAL_DATA', 'COPY_NOT_COMPARED', 'NOT_PINNED'],
  // swarm/services/data/pins/; the last three are warnings.
  pinService: [
    'REPLICAS_MAY_SWAP',
    'UNUSED_DATA',
    'LOCAL_DATA',
    'INVALID_ARGUMENT',
    'BUSY',
    'WAITS_FOR_UPDATE',
    'UPDATE_INTERRUPTED',
    'PREVIOUS_SPEC_REPLACED',
  ],
  unpinService: ['LOCAL_DATA'],
  rollbackService: [
    'NO_PREVIOUS_SPEC',
    'ROLLBACK_CHANGES',
    'RUNS_AGAIN',
    'UPDATE_PAUSED',
    'JOB_FAILED',
    'NOT_CONVERGED',
    'MIXED_ENGINES',
    'NO_SUITABLE_MANAGER',
  ],
  removeService: ['NOT_CONVERGED', 'MIXED_ENGINES', 'NO_SUITABLE_MANAGER'],
  // The first is a warning, tested in membership/membership.test.ts. The others are in
  // preflight/join.test.ts and membership/repeat.slow.test.ts.
  joinHosts: [
    'ALREADY_MEMBER',
    'MEMBER_DIFFERS',
    'NODE_NOT_READY',
    'MANAGER_ADDRESS_CHANGED',
    'PORT_BLOCKED',
    'NOT_PROBED',
    'ADDRESS_FAMILY',
    'CLOCK_DIFFERENCE',
    'PREVIOUS_NODE',
    'LOCAL_DATA',
    // A warning: nodes/stalled-writes.test.ts
    'UNFINISHED_JOIN',
    // membership/reused-address.ts; the second is a warning.
    'MANAGER_ADDRESS_TAKEN',
    'MANAGERS_MISSING',
    // membership/leftover-tasks.test.ts, as is that of leaveSwarm.
    'TASKS_RUNNING',
  ],
  leaveSwarm: ['TASKS_RUNNING'],
  // nodes/drain.slow.test.ts, features/machines/replacement/, nodes/old-writers.slow.test.ts; the last is a
  // warning in nodes/shared-nodes.slow.test.ts.
  setNodeAvailability: [
    'CONCURRENT_DRAIN',
    'HOSTS_SKEP',
    'LOCAL_DATA',
    'TASKS_RUNNING',
    'ENDS_OTHER_REQUEST',
  ],
  // maintenance/roll.slow.test.ts; NOT_BEGUN is a target's failure, and the last is a warning.
  // Those of a graceful drain and of the wait for services: drain/graceful.slow.test.ts, maintenance/workload.long.test.ts.
  rollMaintenance: [
    'MANAGER_OUTAGE',
    'LOCAL_DATA',
    'REPLACEMENT_FAILED',
    'WORKLOAD_INCOMPLETE',
    'NO_FAULT_TOLERANCE',
    'LAST_ACTIVE_NODE',
    'CONCURRENT_DRAIN',
    'HOSTS_SKEP',
    'DRAIN_DEADLINE',
    'HOOK_FAILED',
    'NOT_BACK',
    'NOT_BEGUN',
    'NOT_PINNED',
    'ALREADY_UNAVAILABLE',
  ],
  proceedMaintenance: [
    'NOT_WAITING',
    'NOT_CANCELLABLE',
    'WORKLOAD_INCOMPLETE',
    'COMMAND_FAILED',
    'COMMAND_RUNNING',
  ],
  pauseMaintenance: ['NOT_CANCELLABLE'],
  resumeMaintenance: ['NOT_CANCELLABLE'],
  // membership/decommission.long.test.ts; the first: features/machines/decommission/move-data.slow.test.ts.
  decommissionNodes: [
    'NOT_MOVABLE',
    'NODE_NOT_DOWN',
    'WOULD_LOSE_QUORUM',
    'LAST_MANAGER',
    'DRAIN_DEADLINE',
    'FORBIDDEN',
    'WORKLOAD_INCOMPLETE',
  ],
  drainNodes: [
    'LAST_ACTIVE_NODE',
    'CONCURRENT_DRAIN',
    'HOSTS_SKEP',
    'DRAIN_DEADLINE',
    'ALREADY_DRAINED',
    'JOB_RUNNING',
    'REPLACEMENTS_PENDING',
    'LOCAL_DATA',
    'WORKLOAD_INCOMPLETE',
    'NOT_GRACEFUL',
    'REPLACEMENT_FAILED',
    'UPDATE_PAUSED',
    'NOT_ALLOWED',
  ],
};
