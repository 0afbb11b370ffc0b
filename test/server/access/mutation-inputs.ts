// An input for each mutation, which refers to the objects of one cluster.

/** The ids of a cluster and of objects that belong to it. */
export type ClusterObjects = {
  cluster: string;
  host: string;
  node: string;
  operation: string;
  key: string;
  webhook: string;
  channel: string;
  silence: string;
  delivery: string;
  session: string;
  account: string;
};

/** Null if a mutation refers to nothing that could be out of scope. */
export const mutationInputs: Record<string, ((objects: ClusterObjects) => Record<string, unknown>) | null> = {
  adoptCluster: ({ cluster }) => ({ cluster }),
  applyFleet: ({ cluster, host }) => ({
    document: `{skepFleet: 1, cluster: ${cluster}, nodes: [{host: ${host}, role: manager}]}`,
  }),
  followStack: ({ cluster }) => ({ cluster, repository: 'x', stacks: [{ stack: 'shop', paths: ['x'] }] }),
  syncRepository: ({ cluster }) => ({ cluster, repository: 'x' }),
  pauseStack: ({ cluster }) => ({ cluster, stack: 'shop' }),
  resumeStack: ({ cluster }) => ({ cluster, stack: 'shop' }),
  unfollowStack: ({ cluster }) => ({ cluster, stack: 'shop' }),
  approveStack: ({ cluster }) => ({ cluster, stack: 'shop', resources: [{ kind: 'VOLUME', name: 'media' }] }),
  revokeStackApprovals: ({ cluster }) => ({ cluster, stack: 'shop', ids: ['nosuch'] }),
  forgetFleet: ({ cluster }) => ({ cluster }),
  cancelOperation: ({ operation }) => ({ id: operation }),
  // Beyond the maker's own is FORBIDDEN, whether it is there or not: keys.test.ts.
  createApiKey: null,
  createAccount: null,
  updateAccount: ({ account }) => ({ account, disabled: true }),
  deleteAccount: ({ account }) => ({ account }),
  setPassword: ({ account }) => ({ account, password: 'another long password' }),
  inviteAccount: ({ account }) => ({ name: account }),
  addSecondFactor: null,
  removeSecondFactor: ({ account }) => ({ account }),
  createEnrolment: null,
  createWebhook: ({ cluster }) => ({
    name: 'new',
    url: 'https://receiver.example/',
    alarms: ['NODE_DOWN'],
    clusters: [cluster],
  }),
  updateWebhook: ({ webhook }) => ({ id: webhook, enabled: false }),
  rotateWebhookSecret: ({ webhook }) => ({ id: webhook }),
  deleteWebhook: ({ webhook }) => ({ id: webhook }),
  testWebhook: ({ webhook }) => ({ id: webhook }),
  createNotificationChannel: ({ cluster }) => ({
    name: 'new',
    type: 'SLACK',
    url: 'https://127.0.0.1:1',
    clusters: [cluster],
  }),
  updateNotificationChannel: ({ channel }) => ({ id: channel, enabled: false }),
  testNotificationChannel: ({ channel }) => ({ id: channel }),
  deleteNotificationChannel: ({ channel }) => ({ id: channel }),
  createSilence: ({ cluster }) => ({ cluster, seconds: 60, reason: 'why not' }),
  deleteSilence: ({ silence }) => ({ id: silence }),
  dismissProblem: ({ node }) => ({ problem: `node:${node}` }),
  redeliver: ({ delivery }) => ({ delivery }),
  // Names nothing but its maker.
  createSignInLink: null,
  createConfig: ({ cluster }) => ({ cluster, name: 'new', value: 'v' }),
  removeConfig: ({ cluster }) => ({ cluster, config: 'new' }),
  createSecret: ({ cluster }) => ({ cluster, name: 'new', value: 'v' }),
  removeSecret: ({ cluster }) => ({ cluster, secret: 'new' }),
  rotateConfig: ({ cluster }) => ({ cluster, config: 'theirs', value: 'v' }),
  rotateSecret: ({ cluster }) => ({ cluster, secret: 'theirs', value: 'v' }),
  createNetwork: ({ cluster }) => ({ cluster, name: 'new' }),
  removeNetwork: ({ cluster }) => ({ cluster, network: 'ingress' }),
  saveRegistryCredentials: ({ cluster }) => ({ cluster, registry: 'x', username: 'x', password: 'x' }),
  removeRegistryCredentials: ({ cluster }) => ({ cluster, registry: 'x.test' }),
  addRepository: ({ cluster }) => ({ cluster, name: 'x', url: 'https://127.0.0.1/x.git' }),
  updateRepository: ({ cluster }) => ({ cluster, repository: 'x' }),
  removeRepository: ({ cluster }) => ({ cluster, repository: 'x' }),
  createService: ({ cluster }) => ({ cluster, name: 'x', image: 'x' }),
  removeService: ({ cluster }) => ({ cluster, service: 'x' }),
  acceptDataMove: ({ cluster }) => ({ cluster, service: 'x' }),
  pinService: ({ cluster }) => ({ cluster, service: 'x' }),
  unpinService: ({ cluster }) => ({ cluster, service: 'x' }),
  rollbackService: ({ cluster }) => ({ cluster, service: 'x' }),
  moveService: ({ cluster }) => ({ cluster, service: 'x' }),
  rebalanceCluster: ({ cluster }) => ({ cluster }),
  scaleService: ({ cluster }) => ({ cluster, services: [{ service: 'x', replicas: 1 }] }),
  updateService: ({ cluster }) => ({ cluster, service: 'x', image: 'x' }),
  deployStack: ({ cluster }) => ({
    cluster,
    stack: 'shop',
    files: [{ name: 'a.yml', content: 'services: {web: {image: x}}' }],
  }),
  removeStack: ({ cluster }) => ({ cluster, stack: 'shop' }),
  rollbackStack: ({ cluster }) => ({ cluster, stack: 'shop' }),
  undoOperation: ({ operation }) => ({ id: operation }),
  removeStaleVolume: ({ cluster }) => ({ cluster, volume: 'x' }),
  pruneHosts: ({ host }) => ({ hosts: [host] }),
  decommissionNodes: ({ node }) => ({ nodes: [node] }),
  demoteNodes: ({ node }) => ({ nodes: [node] }),
  rebuildCluster: ({ cluster }) => ({ cluster, into: cluster, confirm: 'of-theirs' }),
  dissolveCluster: ({ cluster }) => ({ cluster, confirm: 'of-theirs' }),
  drainNodes: ({ node }) => ({ nodes: [node] }),
  forgetCluster: ({ cluster }) => ({ cluster }),
  forgetHost: ({ host }) => ({ id: host }),
  initCluster: ({ host }) => ({ host }),
  joinHosts: ({ cluster, host }) => ({ cluster, hosts: [{ host }] }),
  leaveSwarm: ({ host }) => ({ hosts: [host] }),
  pauseMaintenance: ({ operation }) => ({ operation }),
  proceedMaintenance: ({ operation }) => ({ operation }),
  preflight: ({ host }) => ({ hosts: [{ host }] }),
  promoteNodes: ({ node }) => ({ nodes: [node] }),
  recoverCluster: ({ cluster, host }) => ({ cluster, host, confirm: 'of-theirs' }),
  releaseHost: ({ host }) => ({ id: host }),
  removeNodes: ({ node }) => ({ nodes: [node], force: true }),
  renameCluster: ({ cluster }) => ({ cluster, name: 'new' }),
  renameHost: ({ host }) => ({ id: host, name: 'new' }),
  replaceHost: ({ host }) => ({ hostId: host, replacementId: host }),
  resumeMaintenance: ({ operation }) => ({ operation }),
  revealJoinToken: ({ cluster }) => ({ cluster, role: 'WORKER' }),
  revealUnlockKey: ({ cluster }) => ({ cluster }),
  updateApiKey: ({ key, cluster }) => ({ id: key, grants: [{ role: 'VIEWER', clusters: [cluster] }] }),
  revokeAccess: ({ key }) => ({ holder: key }),
  revokeApiKey: ({ key }) => ({ id: key }),
  // An enrolment belongs to no cluster: hosts/revoke-enrolment.test.ts.
  revokeEnrolment: null,
  // The same: features/machines/auto-join/restore.slow.test.ts.
  confirmEnrolments: null,
  revokeSession: ({ session }) => ({ id: session }),
  revokeHost: ({ host }) => ({ id: host }),
  rollMaintenance: ({ cluster }) => ({ cluster, selector: { all: true } }),
  rotateCA: ({ cluster }) => ({ cluster }),
  rotateJoinToken: ({ cluster }) => ({ cluster, role: 'WORKER' }),
  rotateUnlockKey: ({ cluster }) => ({ cluster }),
  // This applies to the whole audit log, not to one cluster.
  sealAudit: null,
  setNodeAvailability: ({ node }) => ({ nodes: [node], availability: 'DRAIN' }),
  unlockHosts: ({ host }) => ({ hosts: [host] }),
  updateAgents: ({ host }) => ({ hosts: [host] }),
  updateCluster: ({ cluster }) => ({ cluster, autolock: true }),
  updateNodeLabels: ({ node }) => ({ nodes: [node], set: [{ key: 'k' }] }),
};
