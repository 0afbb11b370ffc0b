// The sentences of 0.3.0 and earlier that name a mutation or an input. `skep` translates such names only in these.
// Do not add to this file: give a new failure or warning a `title` and `nextSteps`.

/**
 * `*` stands for any text, such as a user's name for something, and is never changed. `ACTION` is the name of a
 * mutation, `OVERRIDE` is `override: […]`, and `ID` is an id or an enum value.
 */
export const legacySentences: readonly string[] = [
  'ACTION requires the permission *',
  'ACTION also requires the permission *',
  'ACTION in this cluster requires the permission *',
  'ACTION in the stack * requires the permission *',
  'ACTION also in the stack * requires the permission *',
  'ACTION of * is still running: operation *',
  'ACTION * needs the result of earlier steps, which is not there',
  'a key for stacks cannot run ACTION',
  'operation * (ACTION) is draining other nodes of this cluster*',
  'to do it anyway, use OVERRIDE with a reason',
  'to remove it anyway, use OVERRIDE with a reason*',
  'use secrets or configs, or set env with updateService; applyFleet does not change it',
  'correct it, or use skipCheck',
  '* and continues after a restart of its engine, or after proceedMaintenance*',
  'paused by *; to continue, run resumeMaintenance',
  '* was *; only initCluster can set it*',
  'create a new cluster with initCluster',
  'create a new one with createEnrolment',
  'run updateNotificationChannel(enabled: true)',
  'run updateWebhook(enabled: true)',
  '*empty its state folder and enrol it again, then run releaseHost. *',
  'find out who else rotated it; adoptCluster accepts it',
  'managers now need the new unlock key after a restart; run revealUnlockKey and save the key outside the swarm',
  '*If the others cannot come back, run recoverCluster on *',
  'start the agents, or run forgetCluster',
  'run leaveSwarm without force; it demotes a manager first',
  'keep one to recover the cluster, or run dissolveCluster',
  'bring the unreachable managers back, and Docker demotes it; to undo the demotion, run promoteNodes',
  '*until you update them. To do that now, use updateServices',

  // Only 0.1.0 sent these.
  'adoptCluster first',
  'demoteNodes first',
  'revokeHost first',
  'unlockHosts first',
  'leaveSwarm first',
  'leaveSwarm there first',
  'leaveSwarm without force: a manager is demoted first',
  '*: leaveSwarm by force (host *), removeNodes*',
  '*let its hosts leave by force (leaveSwarm with force)*',
  'unlockHosts(hosts: ["ID"])',
  'unlockHosts with the key',
  'give unlockKey, from where it is kept',
  'rotateJoinToken(role: ID); members are not touched',
  'turn it on with updateCluster(autolock: true)',
  'start the agent and engine of its host, or wait until it is Down, or use force',
  'name the cluster, or give the full id',
  'if it is meant, repeat with OVERRIDE and a reason',
  'wait for it, or give a longer waitSeconds',
  'update it again, or rollbackService',
  'take another name, or updateService',
];

/** Hints that are replaced as a whole. */
export const legacyHints: ReadonlyMap<string, string> = new Map([
  ['list clusters', 'List clusters: skep cluster ls'],
  ['list hosts', 'List hosts: skep host ls'],
  ['list enrolments', 'List install commands: skep enrolment ls --all'],
  ['list nodes', 'List nodes: skep node ls'],
  ['list networks', 'List networks: skep network ls'],
  ['list secrets', 'List secrets: skep secret ls'],
  ['list configs', 'List configs: skep config ls'],
  ['list accounts', 'List accounts: skep account ls'],
  ['list apiKeys', 'List keys: skep key ls'],
  ['list operations', 'List operations: skep op ls'],
  ['list webhooks', 'List webhooks: skep webhook ls'],
  ['name the cluster, or use the full id', 'Choose one with --cluster NAME, or use the full id'],
  ['name those in input.clusters', 'Name them with --for-cluster CLUSTER'],
  ['give unlockKey, from where you saved it', 'give it with --unlock-key-file, from where you saved it'],
  [
    'let its host leave first (leaveSwarm), or use force',
    'let its host leave first (skep swarm leave), or use --force',
  ],
  [
    'start the host’s agent and engine, wait until the node is Down, or use force',
    'start the host’s agent and engine, wait until the node is Down, or use --force',
  ],
  [
    'start the maintenance again for the remaining nodes, with maxUnavailable: 1',
    'start the maintenance again for the remaining nodes, with --max-unavailable 1',
  ],
]);
