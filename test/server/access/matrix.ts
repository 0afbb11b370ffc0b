// The permission matrix: every root field of the API with the permission that it requires, and every caller
// with its permissions. It is written by hand, so that any change to permissions must also change this table.

export type MatrixEntry = {
  /** Null if any valid key is enough. */
  permission: string | null;
  /**
   * The selection that the test sends. Mutations are dry runs and refer only to objects that do not exist.
   */
  selection: string;
};

const dryRun = 'dryRun: true';
/** An unknown id matches nothing, whereas an unknown name is an error. */
const unknownId = '0'.repeat(25);
const nodes = 'nodes: ["nosuch"], cluster: "nosuch"';
const operation = '{ state failure { code } }';
const stackFiles = 'files: [{ name: "a.yml", content: "services: {web: {image: x}}" }]';
const payload = `{ operation ${operation} }`;

export const matrix: Record<'Query' | 'Mutation' | 'Subscription', Record<string, MatrixEntry>> = {
  Query: {
    viewer: { permission: null, selection: 'viewer { id role permissions clusters }' },
    serverVersion: { permission: null, selection: 'serverVersion' },
    permissions: { permission: null, selection: 'permissions { name description roles }' },
    clusters: { permission: 'cluster:read', selection: 'clusters { id }' },
    cluster: { permission: 'cluster:read', selection: 'cluster(id: "nosuch") { id }' },
    nodes: { permission: 'cluster:read', selection: 'nodes { totalCount }' },
    node: { permission: 'cluster:read', selection: 'node(ref: "nosuch") { id }' },
    hosts: { permission: 'host:read', selection: 'hosts { totalCount }' },
    host: { permission: 'host:read', selection: 'host(id: "nosuch") { id }' },
    rejectedAgents: { permission: 'host:read', selection: 'rejectedAgents { hostname }' },
    removedHosts: { permission: 'host:read', selection: 'removedHosts { hostId }' },
    secrets: { permission: 'cluster:read', selection: `secrets(cluster: "${unknownId}") { totalCount }` },
    configs: { permission: 'cluster:read', selection: `configs(cluster: "${unknownId}") { totalCount }` },
    configContent: {
      permission: 'config:reveal',
      selection: `configContent(cluster: "${unknownId}", config: "x") { text }`,
    },
    volumes: { permission: 'cluster:read', selection: `volumes(cluster: "${unknownId}") { omitted }` },
    outages: { permission: 'cluster:read', selection: 'outages { edges { cursor } }' },
    observationGaps: { permission: 'cluster:read', selection: 'observationGaps { edges { cursor } }' },
    outageEvents: { permission: 'cluster:read', selection: 'outageEvents { edges { cursor } }' },
    networks: { permission: 'cluster:read', selection: `networks(cluster: "${unknownId}") { totalCount }` },
    network: { permission: 'cluster:read', selection: 'network(id: "nosuch", cluster: "nosuch") { id }' },
    registryCredentials: { permission: 'cluster:read', selection: 'registryCredentials { registry }' },
    repositories: { permission: 'cluster:read', selection: 'repositories { name }' },
    scanHostKeys: {
      permission: 'repository:write',
      selection: 'scanHostKeys(cluster: "nosuchnosuchnosuchnosuch0", url: "x") { key }',
    },
    nodeHistory: { permission: 'operation:read', selection: 'nodeHistory(first: 1) { edges { cursor } }' },
    operations: { permission: 'operation:read', selection: 'operations { edges { node { id } } }' },
    operation: { permission: 'operation:read', selection: 'operation(id: "nosuch") { id }' },
    operationByKey: {
      permission: 'operation:read',
      selection: 'operationByKey(action: "deployStack", idempotencyKey: "nosuch") { id }',
    },
    auditLog: { permission: 'audit:read', selection: 'auditLog(first: 1) { edges { node { seq } } }' },
    verifyAudit: { permission: 'audit:read', selection: 'verifyAudit { ok }' },
    auditHead: { permission: 'audit:read', selection: 'auditHead { seq }' },
    services: { permission: 'cluster:read', selection: `services(cluster: "${unknownId}") { totalCount }` },
    service: { permission: 'cluster:read', selection: 'service(id: "nosuch", cluster: "nosuch") { id }' },
    logs: { permission: 'log:read', selection: `logs(cluster: "${unknownId}", service: "x") { before }` },
    problems: { permission: 'cluster:read', selection: 'problems { id }' },
    stacks: { permission: 'cluster:read', selection: `stacks(cluster: "${unknownId}") { name }` },
    whatIf: {
      permission: 'cluster:read',
      selection: `whatIf(cluster: "${unknownId}", nodes: ["x"]) { unchecked }`,
    },
    adoptionReport: {
      permission: 'cluster:read',
      selection: `adoptionReport(cluster: "${unknownId}") { serviceCount }`,
    },
    singleFailures: {
      permission: 'cluster:read',
      selection: `singleFailures(cluster: "${unknownId}") { totalCount }`,
    },
    stackUsageChart: {
      permission: 'cluster:read',
      selection: `stackUsageChart(cluster: "${unknownId}", stack: "x", range: HOUR) { times }`,
    },
    stackVersions: {
      permission: 'cluster:read',
      selection: `stackVersions(cluster: "${unknownId}", stack: "x") { number }`,
    },
    serviceVersions: {
      permission: 'cluster:read',
      selection: `serviceVersions(cluster: "${unknownId}", service: "x") { number }`,
    },
    versionContent: {
      permission: 'service:write',
      selection: `versionContent(cluster: "${unknownId}", kind: STACK, name: "x", number: 1) { folder }`,
    },
    versionDiff: {
      permission: 'service:write',
      selection: `versionDiff(cluster: "${unknownId}", kind: STACK, name: "x", from: 1, to: 2) { name }`,
    },
    exportStack: {
      permission: 'service:write',
      selection: `exportStack(cluster: "${unknownId}", stack: "x") { content }`,
    },
    planStack: {
      permission: 'service:write',
      selection: `planStack(input: { cluster: "${unknownId}", stack: "x", ${stackFiles} }) { steps { name } }`,
    },
    planRepository: {
      permission: 'service:write',
      selection: `planRepository(cluster: "${unknownId}", repository: "x") { commit { id } }`,
    },
    planFollow: {
      permission: 'repository:write',
      selection: `planFollow(input: { cluster: "${unknownId}", repository: "x", paths: ["*"] }) { commit { id } }`,
    },
    planFleet: {
      permission: 'cluster:read',
      selection:
        'planFleet(document: "{skepFleet: 1, cluster: nosuch, nodes: [{match: {name: nosuch}, role: manager}]}") { inSync }',
    },
    eventCursor: { permission: 'operation:read', selection: 'eventCursor' },
    maintenanceHooks: { permission: 'maintenance:run', selection: 'maintenanceHooks' },
    webhooks: { permission: 'webhook:read', selection: 'webhooks { id }' },
    webhook: { permission: 'webhook:read', selection: 'webhook(id: "nosuch") { id }' },
    notificationChannels: { permission: 'webhook:read', selection: 'notificationChannels { id }' },
    notificationChannel: {
      permission: 'webhook:read',
      selection: 'notificationChannel(id: "nosuch") { id }',
    },
    gitSources: { permission: 'cluster:read', selection: 'gitSources { id }' },
    stackApprovals: { permission: 'cluster:read', selection: 'stackApprovals { id }' },
    stackRequirements: {
      permission: 'cluster:read',
      selection: `stackRequirements(input: { cluster: "${unknownId}" }) { name }`,
    },
    backupStatus: { permission: 'cluster:read', selection: 'backupStatus { folder }' },
    silences: { permission: 'cluster:read', selection: 'silences { id }' },
    accounts: { permission: 'key:admin', selection: 'accounts { id }' },
    apiKeys: { permission: 'key:admin', selection: 'apiKeys { id }' },
    remainingAccess: {
      permission: 'key:admin',
      selection: 'remainingAccess(holder: "nosuch") { isComplete }',
    },
    sessions: { permission: null, selection: 'sessions { id }' },
    enrolments: { permission: 'host:enrol', selection: 'enrolments { id }' },
  },
  Mutation: {
    createWebhook: {
      permission: 'webhook:write',
      selection: `createWebhook(input: { name: "x", url: "https://receiver.example", alarms: [NODE_DOWN], clusters: ["nosuch"], ${dryRun} }) ${payload}`,
    },
    updateWebhook: {
      permission: 'webhook:write',
      selection: `updateWebhook(input: { id: "nosuch", enabled: true, ${dryRun} }) ${operation}`,
    },
    rotateWebhookSecret: {
      permission: 'webhook:write',
      selection: `rotateWebhookSecret(input: { id: "nosuch", ${dryRun} }) ${payload}`,
    },
    deleteWebhook: {
      permission: 'webhook:write',
      selection: `deleteWebhook(input: { id: "nosuch", ${dryRun} }) ${operation}`,
    },
    testWebhook: {
      permission: 'webhook:write',
      selection: `testWebhook(input: { id: "nosuch", ${dryRun} }) ${payload}`,
    },
    createNotificationChannel: {
      permission: 'webhook:write',
      selection: `createNotificationChannel(input: { name: "x", type: SLACK, url: "https://127.0.0.1:1", clusters: ["nosuch"], ${dryRun} }) ${payload}`,
    },
    updateNotificationChannel: {
      permission: 'webhook:write',
      selection: `updateNotificationChannel(input: { id: "nosuch", enabled: true, ${dryRun} }) ${operation}`,
    },
    testNotificationChannel: {
      permission: 'webhook:write',
      selection: `testNotificationChannel(input: { id: "nosuch", ${dryRun} }) ${operation}`,
    },
    deleteNotificationChannel: {
      permission: 'webhook:write',
      selection: `deleteNotificationChannel(input: { id: "nosuch", ${dryRun} }) ${operation}`,
    },
    followStack: {
      permission: 'service:write',
      selection: `followStack(input: { cluster: "nosuch", repository: "x", stacks: [{ stack: "shop", paths: ["x"] }], ${dryRun} }) ${operation}`,
    },
    syncRepository: {
      permission: 'service:write',
      selection: `syncRepository(input: { cluster: "nosuch", repository: "x", ${dryRun} }) ${operation}`,
    },
    pauseStack: {
      permission: 'service:write',
      selection: `pauseStack(input: { cluster: "nosuch", stack: "shop", ${dryRun} }) ${operation}`,
    },
    resumeStack: {
      permission: 'service:write',
      selection: `resumeStack(input: { cluster: "nosuch", stack: "shop", ${dryRun} }) ${operation}`,
    },
    unfollowStack: {
      permission: 'service:write',
      selection: `unfollowStack(input: { cluster: "nosuch", stack: "shop", ${dryRun} }) ${operation}`,
    },
    approveStack: {
      permission: 'service:write',
      selection: `approveStack(input: { cluster: "nosuch", stack: "shop", resources: [{ kind: VOLUME, name: "media" }], ${dryRun} }) ${operation}`,
    },
    revokeStackApprovals: {
      permission: 'service:write',
      selection: `revokeStackApprovals(input: { cluster: "nosuch", stack: "shop", ids: ["nosuch"], ${dryRun} }) ${operation}`,
    },
    createSilence: {
      permission: 'problem:silence',
      selection: `createSilence(input: { problem: "nosuch", seconds: 60, ${dryRun} }) ${payload}`,
    },
    deleteSilence: {
      permission: 'problem:silence',
      selection: `deleteSilence(input: { id: "nosuch", ${dryRun} }) ${operation}`,
    },
    dismissProblem: {
      permission: 'problem:silence',
      selection: `dismissProblem(input: { problem: "nosuch", ${dryRun} }) ${operation}`,
    },
    redeliver: {
      permission: 'webhook:write',
      selection: `redeliver(input: { delivery: "nosuch", ${dryRun} }) ${operation}`,
    },
    adoptCluster: {
      permission: 'cluster:update',
      selection: `adoptCluster(input: { cluster: "nosuch", ${dryRun} }) ${operation}`,
    },
    cancelOperation: {
      permission: 'operation:cancel',
      selection: `cancelOperation(input: { id: "nosuch", ${dryRun} }) ${operation}`,
    },
    undoOperation: {
      permission: 'operation:undo',
      selection: `undoOperation(input: { id: "nosuch", ${dryRun} }) ${payload}`,
    },
    pruneHosts: {
      permission: 'host:prune',
      selection: `pruneHosts(input: { hosts: ["nosuch"], ${dryRun} }) ${payload}`,
    },
    removeStaleVolume: {
      permission: 'host:prune',
      selection: `removeStaleVolume(input: { cluster: "nosuch", volume: "x", ${dryRun} }) ${operation}`,
    },
    createAccount: {
      permission: 'key:admin',
      selection: `createAccount(input: { name: "x", password: "a long password", role: VIEWER, ${dryRun} }) ${operation}`,
    },
    updateAccount: {
      permission: 'key:admin',
      selection: `updateAccount(input: { account: "nosuch", disabled: true, ${dryRun} }) ${operation}`,
    },
    deleteAccount: {
      permission: 'key:admin',
      selection: `deleteAccount(input: { account: "nosuch", ${dryRun} }) ${operation}`,
    },
    inviteAccount: {
      permission: 'key:admin',
      selection: `inviteAccount(input: { name: "nosuch", ${dryRun} }) ${payload}`,
    },
    addSecondFactor: {
      permission: 'session:create',
      selection: `addSecondFactor(input: { secret: "${'A'.repeat(32)}", code: "123456", currentPassword: "x", ${dryRun} }) ${operation}`,
    },
    removeSecondFactor: {
      permission: 'session:create',
      selection: `removeSecondFactor(input: { account: "nosuch", ${dryRun} }) ${operation}`,
    },
    setPassword: {
      permission: 'session:create',
      selection: `setPassword(input: { account: "nosuch", password: "a long password", ${dryRun} }) ${operation}`,
    },
    createApiKey: {
      permission: 'key:admin',
      selection: `createApiKey(input: { name: "x", role: VIEWER, ${dryRun} }) ${payload}`,
    },
    createService: {
      permission: 'service:write',
      selection: `createService(input: { cluster: "nosuch", name: "x", image: "x", ${dryRun} }) ${operation}`,
    },
    deployStack: {
      permission: 'service:write',
      selection: `deployStack(input: { cluster: "nosuch", stack: "x", ${stackFiles}, ${dryRun} }) ${operation}`,
    },
    rollbackStack: {
      permission: 'service:write',
      selection: `rollbackStack(input: { cluster: "nosuch", stack: "x", ${dryRun} }) ${operation}`,
    },
    removeStack: {
      permission: 'service:write',
      selection: `removeStack(input: { cluster: "nosuch", stack: "x", ${dryRun} }) ${operation}`,
    },
    removeService: {
      permission: 'service:write',
      selection: `removeService(input: { cluster: "nosuch", service: "x", ${dryRun} }) ${operation}`,
    },
    acceptDataMove: {
      permission: 'service:write',
      selection: `acceptDataMove(input: { cluster: "nosuch", service: "x", ${dryRun} }) ${operation}`,
    },
    pinService: {
      permission: 'service:write',
      selection: `pinService(input: { cluster: "nosuch", service: "x", ${dryRun} }) ${operation}`,
    },
    unpinService: {
      permission: 'service:write',
      selection: `unpinService(input: { cluster: "nosuch", service: "x", ${dryRun} }) ${operation}`,
    },
    rollbackService: {
      permission: 'service:write',
      selection: `rollbackService(input: { cluster: "nosuch", service: "x", ${dryRun} }) ${operation}`,
    },
    moveService: {
      permission: 'volume:move',
      selection: `moveService(input: { cluster: "nosuch", service: "x", ${dryRun} }) ${operation}`,
    },
    rebalanceCluster: {
      permission: 'service:write',
      selection: `rebalanceCluster(input: { cluster: "nosuch", ${dryRun} }) ${operation}`,
    },
    scaleService: {
      permission: 'service:write',
      selection: `scaleService(input: { cluster: "nosuch", services: [{ service: "x", replicas: 1 }], ${dryRun} }) ${operation}`,
    },
    updateService: {
      permission: 'service:write',
      selection: `updateService(input: { cluster: "nosuch", service: "x", image: "x", ${dryRun} }) ${operation}`,
    },
    createSignInLink: {
      permission: 'session:create',
      selection: `createSignInLink(input: { ${dryRun} }) ${payload}`,
    },
    createEnrolment: {
      permission: 'host:enrol',
      selection: `createEnrolment(input: { ${dryRun} }) ${payload}`,
    },
    createConfig: {
      permission: 'config:write',
      selection: `createConfig(input: { cluster: "nosuch", name: "x", value: "v", ${dryRun} }) ${operation}`,
    },
    removeConfig: {
      permission: 'config:write',
      selection: `removeConfig(input: { cluster: "nosuch", config: "x", ${dryRun} }) ${operation}`,
    },
    createSecret: {
      permission: 'secret:write',
      selection: `createSecret(input: { cluster: "nosuch", name: "x", value: "v", ${dryRun} }) ${operation}`,
    },
    removeSecret: {
      permission: 'secret:write',
      selection: `removeSecret(input: { cluster: "nosuch", secret: "x", ${dryRun} }) ${operation}`,
    },
    rotateConfig: {
      permission: 'config:write',
      selection: `rotateConfig(input: { cluster: "nosuch", config: "x", value: "v", ${dryRun} }) ${operation}`,
    },
    rotateSecret: {
      permission: 'secret:write',
      selection: `rotateSecret(input: { cluster: "nosuch", secret: "x", value: "v", ${dryRun} }) ${operation}`,
    },
    applyFleet: {
      permission: 'fleet:apply',
      selection: `applyFleet(input: { document: "{skepFleet: 1, cluster: nosuch, nodes: [{host: nosuch, role: manager}]}", ${dryRun} }) ${operation}`,
    },
    forgetFleet: {
      permission: 'fleet:apply',
      selection: `forgetFleet(input: { cluster: "nosuch", ${dryRun} }) ${operation}`,
    },
    createNetwork: {
      permission: 'network:write',
      selection: `createNetwork(input: { cluster: "nosuch", name: "x", ${dryRun} }) ${operation}`,
    },
    removeNetwork: {
      permission: 'network:write',
      selection: `removeNetwork(input: { cluster: "nosuch", network: "x", ${dryRun} }) ${operation}`,
    },
    saveRegistryCredentials: {
      permission: 'registry:write',
      selection: `saveRegistryCredentials(input: { cluster: "nosuch", registry: "r.test", username: "x", password: "x", ${dryRun} }) ${operation}`,
    },
    removeRegistryCredentials: {
      permission: 'registry:write',
      selection: `removeRegistryCredentials(input: { cluster: "nosuch", registry: "r.test", ${dryRun} }) ${operation}`,
    },
    addRepository: {
      permission: 'repository:write',
      selection: `addRepository(input: { cluster: "nosuch", name: "x", url: "https://127.0.0.1/x.git", ${dryRun} }) { operation ${operation} }`,
    },
    updateRepository: {
      permission: 'repository:write',
      selection: `updateRepository(input: { cluster: "nosuch", repository: "x", ${dryRun} }) { operation ${operation} }`,
    },
    removeRepository: {
      permission: 'repository:write',
      selection: `removeRepository(input: { cluster: "nosuch", repository: "x", ${dryRun} }) ${operation}`,
    },
    decommissionNodes: {
      permission: 'node:remove',
      selection: `decommissionNodes(input: { ${nodes}, ${dryRun} }) ${operation}`,
    },
    demoteNodes: {
      permission: 'node:demote',
      selection: `demoteNodes(input: { ${nodes}, ${dryRun} }) ${operation}`,
    },
    drainNodes: {
      permission: 'node:availability',
      selection: `drainNodes(input: { ${nodes}, ${dryRun} }) ${operation}`,
    },
    forgetCluster: {
      permission: 'cluster:update',
      selection: `forgetCluster(input: { cluster: "nosuch", ${dryRun} }) ${operation}`,
    },
    forgetHost: {
      permission: 'host:update',
      selection: `forgetHost(input: { id: "nosuch", ${dryRun} }) ${operation}`,
    },
    initCluster: {
      permission: 'cluster:init',
      selection: `initCluster(input: { host: "nosuch", ${dryRun} }) ${operation}`,
    },
    joinHosts: {
      permission: 'host:join',
      selection: `joinHosts(input: { cluster: "nosuch", hosts: [{ host: "nosuch" }], ${dryRun} }) ${operation}`,
    },
    leaveSwarm: {
      permission: 'host:leave',
      selection: `leaveSwarm(input: { hosts: ["nosuch"], ${dryRun} }) ${operation}`,
    },
    pauseMaintenance: {
      permission: 'maintenance:run',
      selection: `pauseMaintenance(input: { operation: "nosuch", ${dryRun} }) ${operation}`,
    },
    proceedMaintenance: {
      permission: 'maintenance:run',
      selection: `proceedMaintenance(input: { operation: "nosuch", ${dryRun} }) ${operation}`,
    },
    preflight: {
      permission: 'host:preflight',
      selection: `preflight(input: { hosts: [{ host: "nosuch" }], ${dryRun} }) ${payload}`,
    },
    promoteNodes: {
      permission: 'node:promote',
      selection: `promoteNodes(input: { ${nodes}, ${dryRun} }) ${operation}`,
    },
    dissolveCluster: {
      permission: 'cluster:force',
      selection: `dissolveCluster(input: { cluster: "nosuch", confirm: "x", ${dryRun} }) ${operation}`,
    },
    rebuildCluster: {
      permission: 'cluster:force',
      selection: `rebuildCluster(input: { cluster: "nosuch", into: "other", confirm: "x", ${dryRun} }) ${operation}`,
    },
    recoverCluster: {
      permission: 'cluster:force',
      selection: `recoverCluster(input: { cluster: "nosuch", host: "nosuch", confirm: "x", ${dryRun} }) ${operation}`,
    },
    releaseHost: {
      permission: 'host:enrol',
      selection: `releaseHost(input: { id: "nosuch", ${dryRun} }) ${operation}`,
    },
    removeNodes: {
      permission: 'node:remove',
      selection: `removeNodes(input: { ${nodes}, ${dryRun} }) ${operation}`,
    },
    renameCluster: {
      permission: 'cluster:update',
      selection: `renameCluster(input: { cluster: "nosuch", name: "x", ${dryRun} }) ${operation}`,
    },
    replaceHost: {
      permission: 'host:update',
      selection: `replaceHost(input: { hostId: "nosuch", replacementId: "other", ${dryRun} }) ${operation}`,
    },
    renameHost: {
      permission: 'host:update',
      selection: `renameHost(input: { id: "nosuch", name: "x", ${dryRun} }) ${operation}`,
    },
    resumeMaintenance: {
      permission: 'maintenance:run',
      selection: `resumeMaintenance(input: { operation: "nosuch", ${dryRun} }) ${operation}`,
    },
    revealJoinToken: {
      permission: 'secret:reveal',
      selection: `revealJoinToken(input: { cluster: "nosuch", role: WORKER, ${dryRun} }) ${payload}`,
    },
    revealUnlockKey: {
      permission: 'secret:reveal',
      selection: `revealUnlockKey(input: { cluster: "nosuch", ${dryRun} }) ${payload}`,
    },
    revokeSession: {
      permission: 'session:create',
      selection: `revokeSession(input: { id: "nosuch", ${dryRun} }) ${operation}`,
    },
    updateApiKey: {
      permission: 'key:admin',
      selection: `updateApiKey(input: { id: "nosuch", grants: [{ role: VIEWER }], ${dryRun} }) ${operation}`,
    },
    revokeAccess: {
      permission: 'key:admin',
      selection: `revokeAccess(input: { holder: "nosuch", ${dryRun} }) ${operation}`,
    },
    revokeApiKey: {
      permission: 'key:admin',
      selection: `revokeApiKey(input: { id: "nosuch", ${dryRun} }) ${operation}`,
    },
    confirmEnrolments: {
      permission: 'host:enrol',
      selection: `confirmEnrolments(input: { ids: ["nosuch"], ${dryRun} }) ${operation}`,
    },
    revokeEnrolment: {
      permission: 'host:enrol',
      selection: `revokeEnrolment(input: { id: "nosuch", ${dryRun} }) ${operation}`,
    },
    revokeHost: {
      permission: 'host:update',
      selection: `revokeHost(input: { id: "nosuch", ${dryRun} }) ${operation}`,
    },
    rollMaintenance: {
      permission: 'maintenance:run',
      selection: `rollMaintenance(input: { ${nodes}, ${dryRun} }) ${operation}`,
    },
    rotateCA: {
      permission: 'secret:rotate',
      selection: `rotateCA(input: { cluster: "nosuch", ${dryRun} }) ${operation}`,
    },
    rotateJoinToken: {
      permission: 'secret:rotate',
      selection: `rotateJoinToken(input: { cluster: "nosuch", role: WORKER, ${dryRun} }) ${operation}`,
    },
    rotateUnlockKey: {
      permission: 'secret:rotate',
      selection: `rotateUnlockKey(input: { cluster: "nosuch", ${dryRun} }) ${operation}`,
    },
    sealAudit: {
      permission: 'audit:seal',
      selection: `sealAudit(input: { before: "2000-01-01T00:00:00Z", ${dryRun} }) ${operation}`,
    },
    setNodeAvailability: {
      permission: 'node:availability',
      selection: `setNodeAvailability(input: { ${nodes}, availability: PAUSE, ${dryRun} }) ${operation}`,
    },
    unlockHosts: {
      permission: 'cluster:update',
      selection: `unlockHosts(input: { hosts: ["nosuch"], ${dryRun} }) ${operation}`,
    },
    updateAgents: {
      permission: 'host:update',
      selection: `updateAgents(input: { hosts: ["nosuch"], ${dryRun} }) ${operation}`,
    },
    updateCluster: {
      permission: 'cluster:update',
      selection: `updateCluster(input: { cluster: "nosuch", autolock: true, ${dryRun} }) ${operation}`,
    },
    updateNodeLabels: {
      permission: 'node:label',
      selection: `updateNodeLabels(input: { ${nodes}, remove: ["x"], ${dryRun} }) ${operation}`,
    },
  },
  Subscription: {
    nodeChanged: { permission: 'cluster:read', selection: 'nodeChanged(after: $after) { cursor }' },
    hostChanged: { permission: 'host:read', selection: 'hostChanged(after: $after) { cursor }' },
    clusterChanged: { permission: 'cluster:read', selection: 'clusterChanged(after: $after) { cursor }' },
    operationChanged: {
      permission: 'operation:read',
      selection: 'operationChanged(after: $after) { cursor }',
    },
    serviceChanged: { permission: 'cluster:read', selection: 'serviceChanged(after: $after) { cursor }' },
    networkChanged: { permission: 'cluster:read', selection: 'networkChanged(after: $after) { cursor }' },
    secretChanged: { permission: 'cluster:read', selection: 'secretChanged(after: $after) { cursor }' },
    configChanged: { permission: 'cluster:read', selection: 'configChanged(after: $after) { cursor }' },
    logLines: {
      permission: 'log:read',
      selection: `logLines(cluster: "${unknownId}", service: "x", after: $after) { cursor }`,
    },
    problemChanged: { permission: 'cluster:read', selection: 'problemChanged(after: $after) { cursor }' },
    gitSourceChanged: { permission: 'cluster:read', selection: 'gitSourceChanged(after: $after) { cursor }' },
    driftChanged: { permission: 'cluster:read', selection: 'driftChanged(after: $after) { cursor }' },
    auditRecorded: { permission: 'audit:read', selection: 'auditRecorded(after: $after) { cursor }' },
  },
};

const viewerPermissions = [
  'cluster:read',
  'host:read',
  'operation:read',
  'audit:read',
  'metrics:read',
  'session:create',
];
const operatorPermissions = [
  ...viewerPermissions,
  'node:availability',
  'node:label',
  'node:promote',
  'operation:cancel',
  'operation:undo',
  'network:write',
  'config:write',
  'service:write',
  'log:read',
  'maintenance:run',
  'host:preflight',
  'problem:silence',
];
const adminPermissions = [
  ...operatorPermissions,
  'audit:export',
  'audit:seal',
  'fleet:apply',
  'node:demote',
  'node:remove',
  'host:join',
  'host:leave',
  'host:enrol',
  'host:update',
  'host:prune',
  'cluster:init',
  'cluster:update',
  'secret:rotate',
  'secret:write',
  'key:admin',
  'webhook:read',
  'webhook:write',
  'registry:write',
];

export const rolePermissions = {
  VIEWER: viewerPermissions,
  OPERATOR: operatorPermissions,
  ADMIN: adminPermissions,
};

export type TestCaller = {
  caller: string;
  /** The input for `createApiKey`. `scoped` limits the key to one cluster or to none. */
  key: { role: string; permissions?: string[]; scoped?: 'ONE' | 'NONE' };
  effectivePermissions: readonly string[];
};

export const callers: readonly TestCaller[] = [
  { caller: 'viewer', key: { role: 'VIEWER' }, effectivePermissions: viewerPermissions },
  {
    caller: 'viewer with node:demote',
    key: { role: 'VIEWER', permissions: ['node:demote'] },
    effectivePermissions: [...viewerPermissions, 'node:demote'],
  },
  { caller: 'operator', key: { role: 'OPERATOR' }, effectivePermissions: operatorPermissions },
  { caller: 'admin', key: { role: 'ADMIN' }, effectivePermissions: adminPermissions },
  {
    caller: 'admin with secret:reveal',
    key: { role: 'ADMIN', permissions: ['secret:reveal'] },
    effectivePermissions: [...adminPermissions, 'secret:reveal'],
  },
  {
    caller: 'admin with cluster:force and repository:write',
    key: { role: 'ADMIN', permissions: ['cluster:force', 'repository:write'] },
    effectivePermissions: [...adminPermissions, 'cluster:force', 'repository:write'],
  },
  {
    caller: 'admin of one cluster',
    key: { role: 'ADMIN', scoped: 'ONE' },
    effectivePermissions: adminPermissions,
  },
  {
    caller: 'operator of one cluster',
    key: { role: 'OPERATOR', scoped: 'ONE' },
    effectivePermissions: operatorPermissions,
  },
  // A permission that applies to no cluster counts as missing.
  {
    caller: 'admin of no cluster',
    key: { role: 'ADMIN', permissions: ['secret:reveal', 'cluster:force'], scoped: 'NONE' },
    effectivePermissions: [],
  },
];
