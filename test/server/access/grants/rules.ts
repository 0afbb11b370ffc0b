// What each query and subscription refers to, and what it must show to a caller who is allowed to see it. The
// permissions are in matrix.ts, and the inputs of the mutations for whole clusters in mutation-inputs.ts.
import type { ClusterObjects } from '../mutation-inputs.ts';
import { type MarkerKind, type StackObjects, toDeployment } from './clusters.ts';

type Args = Record<string, unknown>;

export type Rule = {
  /** Whether a caller who has only stacks may use the field. */
  forStacks?: true;
  /** The markers that the response contains for each place that the request covers and the caller may read. */
  shows?: readonly MarkerKind[];
  /** Whether the result may be empty although the caller is allowed to see the object. */
  mayBeEmpty?: true;
  /** Permissions that the request needs in addition to that of the field. */
  alsoNeeds?: readonly string[];
} & (
  | { target: 'none'; args?: Args }
  /** The field needs a grant for all clusters. */
  | { target: 'server'; args?: Args }
  /** The field returns the objects of one cluster that the caller may see. */
  | { target: 'list'; args: (objects: ClusterObjects) => Args }
  | { target: 'cluster'; args: (objects: ClusterObjects) => Args; needsAllClusters?: true }
  /** `args` returns null where the request makes no sense. */
  | { target: 'stack'; args: (objects: StackObjects) => Args | null }
);

const unscoped: Rule = { target: 'none' };
const open: Rule = { target: 'none', forStacks: true };
const listOfAll: Rule = { ...open, shows: ['name'] };
const listOfCluster: Rule = {
  target: 'list',
  args: ({ cluster }) => ({ cluster }),
  forStacks: true,
  mayBeEmpty: true,
  shows: ['name'],
};
const inCluster = (args: (objects: ClusterObjects) => Args): Rule => ({ target: 'cluster', args });
const wholeCluster = inCluster(({ cluster }) => ({ cluster }));
const inStack = (args: (objects: StackObjects) => Args | null, ...shows: MarkerKind[]): Rule => ({
  target: 'stack',
  args,
  forStacks: true,
  shows,
});
const byService = ({ cluster, service }: StackObjects): Args => ({ cluster, service });
const byStack = ({ cluster, stack }: StackObjects): Args | null => (stack ? { cluster, stack } : null);
const byVersion = ({ cluster, stack, service }: StackObjects): Args =>
  stack ? { cluster, kind: 'STACK', name: stack } : { cluster, kind: 'SERVICE', name: service };
const toNextDeployment = (objects: StackObjects): Args | null =>
  objects.stack ? toDeployment(objects, 3) : null;

/** A field with several rules is requested once for each. */
type Rules = Record<string, Rule | readonly Rule[]>;

export const readRules: Record<'Query' | 'Subscription', Rules> = {
  Query: {
    viewer: open,
    serverVersion: open,
    permissions: open,
    eventCursor: open,
    clusters: open,
    sessions: open,
    nodes: unscoped,
    hosts: unscoped,
    rejectedAgents: unscoped,
    removedHosts: unscoped,
    outages: unscoped,
    observationGaps: unscoped,
    nodeHistory: unscoped,
    outageEvents: unscoped,
    registryCredentials: unscoped,
    repositories: unscoped,
    scanHostKeys: {
      ...inCluster(({ cluster }) => ({ cluster, url: 'https://127.0.0.1/x.git' })),
      mayBeEmpty: true,
    },
    maintenanceHooks: unscoped,
    backupStatus: unscoped,
    webhooks: unscoped,
    notificationChannels: unscoped,
    accounts: unscoped,
    apiKeys: unscoped,
    enrolments: unscoped,
    verifyAudit: unscoped,
    auditHead: unscoped,
    cluster: inCluster(({ cluster }) => ({ id: cluster })),
    node: inCluster(({ node }) => ({ ref: node })),
    host: inCluster(({ host }) => ({ id: host })),
    webhook: inCluster(({ webhook }) => ({ id: webhook })),
    notificationChannel: inCluster(({ channel }) => ({ id: channel })),
    remainingAccess: inCluster(({ key }) => ({ holder: key })),
    whatIf: inCluster(({ cluster, node }) => ({ cluster, nodes: [node] })),
    adoptionReport: wholeCluster,
    singleFailures: wholeCluster,
    planFleet: inCluster(({ cluster, host }) => ({
      document: `{skepFleet: 1, cluster: ${cluster}, nodes: [{host: ${host}, role: manager}]}`,
    })),
    problems: listOfAll,
    silences: listOfAll,
    operations: [
      open,
      { ...open, args: { filter: { actions: ['deployStack', 'createService'] } }, shows: ['name'] },
    ],
    operationByKey: { ...open, args: { action: 'deployStack', idempotencyKey: 'nosuch' } },
    auditLog: [
      open,
      { ...open, args: { filter: { actions: ['deployStack', 'createService'] } }, shows: ['name'] },
    ],
    stacks: { ...listOfCluster, shows: [] },
    services: { ...listOfCluster, shows: ['name', 'env'] },
    secrets: listOfCluster,
    configs: listOfCluster,
    networks: listOfCluster,
    volumes: listOfCluster,
    service: inStack(({ cluster, serviceId }) => ({ cluster, id: serviceId }), 'name', 'env'),
    network: inStack(({ cluster, networkId }) => ({ cluster, id: networkId }), 'name'),
    operation: inStack(({ operation }) => ({ id: operation }), 'name'),
    configContent: inStack(({ cluster, config }) => ({ cluster, config }), 'config'),
    logs: [inStack(byService, 'log'), inStack(byStack, 'log')],
    stackUsageChart: inStack((objects) => (objects.stack ? { ...byStack(objects), range: 'DAY' } : null)),
    stackVersions: inStack(byStack),
    serviceVersions: { ...inStack(byService), mayBeEmpty: true },
    gitSources: open,
    planRepository: {
      ...listOfCluster,
      target: 'list',
      args: ({ cluster }) => ({ cluster, repository: 'x' }),
      shows: [],
    },
    planFollow: inCluster(({ cluster }) => ({ input: { cluster, repository: 'x', paths: ['*'] } })),
    stackApprovals: [open, inStack(byStack, 'name')],
    stackRequirements: [
      { ...listOfCluster, target: 'list', args: ({ cluster }) => ({ input: { cluster } }), shows: [] },
      inStack((objects) => (objects.stack ? { input: byStack(objects) } : null), 'name'),
    ],
    versionContent: inStack((objects) => ({ ...byVersion(objects), number: 1 }), 'env'),
    versionDiff: inStack((objects) => ({ ...byVersion(objects), from: 1, to: 2 }), 'env'),
    exportStack: [
      inStack(byStack, 'env'),
      {
        ...inStack((objects) => (objects.stack ? { ...byStack(objects), withConfigs: true } : null)),
        alsoNeeds: ['config:reveal'],
      },
    ],
    planStack: inStack((objects) => (objects.stack ? { input: toNextDeployment(objects) } : null), 'name'),
  },
  Subscription: {
    nodeChanged: unscoped,
    hostChanged: unscoped,
    clusterChanged: unscoped,
    driftChanged: unscoped,
    gitSourceChanged: open,
    operationChanged: listOfAll,
    auditRecorded: listOfAll,
    serviceChanged: listOfAll,
    networkChanged: listOfAll,
    secretChanged: listOfAll,
    configChanged: listOfAll,
    problemChanged: listOfAll,
    logLines: inStack((objects) => ({ ...byService(objects), follow: false, tail: 10 }), 'log'),
  },
};

/** The mutations for whole clusters whose inputs need more than their permission in that cluster. */
export const clusterMutationRules: Record<string, Pick<Rule, 'alsoNeeds'> & { needsAllClusters?: true }> = {
  // The inputs refer to the session and the account of someone else.
  revokeSession: { alsoNeeds: ['key:admin'] },
  setPassword: { alsoNeeds: ['key:admin'] },
  removeSecondFactor: { alsoNeeds: ['key:admin'] },
  followStack: { alsoNeeds: ['repository:write'] },
  unfollowStack: { alsoNeeds: ['repository:write'] },
  // These prepare a swarm that does not exist yet.
  initCluster: { needsAllClusters: true },
  preflight: { needsAllClusters: true },
};

/** The mutations that a grant for stacks allows. Every other one needs a whole cluster. */
export const stackMutationRules: Rules = {
  deployStack: inStack(toNextDeployment),
  rollbackStack: inStack(byStack),
  pauseStack: inStack(byStack),
  resumeStack: inStack(byStack),
  syncRepository: inStack(({ cluster, stack }) =>
    stack ? { cluster, repository: 'x', stacks: [stack] } : null,
  ),
  removeStack: { ...inStack(byStack), alsoNeeds: ['secret:write', 'config:write', 'network:write'] },
  updateService: inStack((objects) => ({ ...byService(objects), user: 'other', resolveImage: false })),
  scaleService: inStack(({ cluster, service }) => ({ cluster, services: [{ service, replicas: 2 }] })),
  rollbackService: inStack(byService),
  removeService: inStack(byService),
  acceptDataMove: inStack(byService),
  pinService: inStack(byService),
  unpinService: inStack(byService),
  rotateSecret: inStack(({ cluster, secret }) => ({ cluster, secret, value: 'new', services: [] })),
  rotateConfig: inStack(({ cluster, config }) => ({ cluster, config, value: 'new', services: [] })),
  removeSecret: inStack(({ cluster, secret }) => ({ cluster, secret })),
  removeConfig: inStack(({ cluster, config }) => ({ cluster, config })),
  removeNetwork: inStack(({ cluster, network }) => ({ cluster, network })),
  cancelOperation: inStack(({ operation }) => ({ id: operation })),
  undoOperation: { ...inStack(({ operation }) => ({ id: operation })), alsoNeeds: ['service:write'] },
  createSilence: inStack(({ cluster, stack }) => ({ cluster, stack, seconds: 60 })),
  deleteSilence: inStack(({ silence }) => ({ id: silence })),
  dismissProblem: inStack(({ problem }) => ({ problem })),
  createSignInLink: { ...open, args: {} },
};
