// The actions of audit records that are not mutations.

const describeObjectActions = (noun: string): Record<string, string> => ({
  [`${noun}Added`]: `A ${noun} was added without Skep.`,
  [`${noun}Changed`]: `A ${noun} was changed without Skep.`,
  [`${noun}Removed`]: `A ${noun} was removed without Skep.`,
});

/** Descriptions by action. A test checks that every action in the server's code is listed. */
export const recordedActions: Readonly<Record<string, string>> = {
  ...Object.assign({}, ...['node', 'service', 'network', 'secret', 'config'].map(describeObjectActions)),
  swarmChanged: 'The settings or tokens of a swarm were changed without Skep.',
  updateRolledBack: 'Swarm rolled back a failed update of a service that no operation waited for.',
  clusterDiscovered: 'An agent reported a swarm that Skep did not know.',
  caRotated: 'A root CA rotation completed after its operation had ended.',
  enrolHost: 'An agent connected for the first time.',
  attachAgent: 'An agent was refused.',
  quarantineHost: 'A host’s agent was rejected as a possible copy.',
  engineChanged: 'A host’s engine got a new id and stayed the same swarm node, as in an upgrade.',
  hostnameChanged: 'A machine got another hostname.',
  addressChanged: 'A machine’s main address changed.',
  firstStart: 'The server created its first key.',
  backup: 'A backup of the server was made.',
  signIn: 'A user signed in, or failed to.',
  signOut: 'A user signed out.',
  authenticate: 'A request had no valid key.',
  readLogs: 'Logs were read.',
  readConfig: 'The content of a config was read.',
  exportStack: 'A running stack was exported.',
  runInTask: 'A program was run in a task.',
  exec: 'A request to run a program in a task was denied.',
  readMetrics: 'A request for metrics was denied.',
  exportAudit: 'The audit log was exported.',
  various: 'Denied requests from too many sources, combined.',
  webhookDisabled: 'The server disabled a failing webhook.',
  auditSealed: 'Old audit records were moved to a file.',
  auditContradicted: 'An agent holds a signed head that contradicts the audit log.',
  generationBegan: 'The audit log continues in a new generation of the database.',
  serverKeyRotated: 'The server’s key was replaced with `skep-server rotate-key`.',
  restored: 'The database was restored from a backup.',
  otherServer: 'An agent knows a newer audit log than this server.',
  commandsOfLostTime: 'An agent reported commands that a restored database does not have.',
};
