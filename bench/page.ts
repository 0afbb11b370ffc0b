// Selects the rows with which bench/README.md opens, and those that it merges into one.

/** The ids of the rows that a user feels, in the order of the first table. */
export const headlineIds: readonly string[] = [
  'idleServerMemory',
  'idleServerCpu',
  'serverStartCpu',
  'idleAgentMemory',
  'mutation1',
  'engineToSubscriber',
  'nodeChangeTaskLists',
  'fleetLabels',
  'nodeList',
  'servicesList',
  'patchDowntime',
  'stackDeploy',
  'pipelineWait',
  'serviceLogs',
  'volumeCopy',
];

/** The ids of the rows on the wait of another caller. The page shows only the longest, and results.json has all. */
export const waitIds: readonly string[] = [
  'gitSyncWait',
  'volumeWait',
  'healthWait',
  'healthReturnWait',
  'joinWait200',
  'wait5000',
  'auditWait',
  'usageWait5000',
  'whatIfOthers',
  'limitRefusalWait',
  'largeConfigsWait',
  'largeStackWait',
  'largeUpdateWait',
  'concurrentWait',
];
