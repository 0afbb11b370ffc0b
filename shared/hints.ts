// Hints that the API and the command line word differently. The server sends `api`, and `skep` prints `cli` for it.
// Stored operations contain the `api` texts and older versions of `skep` rewrite them, so add a hint instead of changing one.

export const hints = {
  listClusters: { api: 'list clusters', cli: 'List clusters: skep cluster ls' },
  listHosts: { api: 'list hosts', cli: 'List hosts: skep host ls' },
  listEnrolments: { api: 'list enrolments', cli: 'List install lines: skep enrolment ls --all' },
  listNodes: { api: 'list nodes', cli: 'List nodes: skep node ls' },
  listNetworks: { api: 'list networks', cli: 'List networks: skep network ls' },
  listSecrets: { api: 'list secrets', cli: 'List secrets: skep secret ls' },
  listConfigs: { api: 'list configs', cli: 'List configs: skep config ls' },
  listAccounts: { api: 'list accounts', cli: 'List accounts: skep account ls' },
  listApiKeys: { api: 'list apiKeys', cli: 'List keys: skep key ls' },
  listOperations: { api: 'list operations', cli: 'List operations: skep op ls' },
  listWebhooks: { api: 'list webhooks', cli: 'List webhooks: skep webhook ls' },
  nameCluster: {
    api: 'name the cluster, or use the full id',
    cli: 'Choose one with --cluster NAME, or use the full id',
  },
  nameOwnClusters: { api: 'name those in input.clusters', cli: 'Name them with --for-cluster CLUSTER' },
  giveUnlockKey: {
    api: 'give unlockKey, from where you saved it',
    cli: 'give it with --unlock-key-file, from where you saved it',
  },
  leaveOrForce: {
    api: 'let its host leave first (leaveSwarm), or use force',
    cli: 'let its host leave first (skep swarm leave), or use --force',
  },
  startHostOrForce: {
    api: 'start the host’s agent and engine, wait until the node is Down, or use force',
    cli: 'start the host’s agent and engine, wait until the node is Down, or use --force',
  },
  oneNodeAtATime: {
    api: 'start the maintenance again for the remaining nodes, with maxUnavailable: 1',
    cli: 'start the maintenance again for the remaining nodes, with --max-unavailable 1',
  },
} as const;
