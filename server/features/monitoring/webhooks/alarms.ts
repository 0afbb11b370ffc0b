// The kinds of alarm, and the types of the messages that report them.

/** Each kind with the message types for its start and its end. */
export const alarms = {
  NODE_DOWN: {
    means: 'A node is Down.',
    begins: 'node.down',
    ends: 'node.up',
    waits: true,
  },
  AGENT_SILENT: {
    means: 'The agent of a host is not connected.',
    begins: 'agent.silent',
    ends: 'agent.back',
    waits: true,
  },
  QUORUM_AT_RISK: {
    means: 'A cluster would lose quorum with the next manager.',
    begins: 'quorum.at_risk',
    ends: 'quorum.safe',
    waits: true,
  },
  QUORUM_LOST: {
    means: 'A cluster has lost quorum and cannot be changed.',
    begins: 'quorum.lost',
    ends: 'quorum.recovered',
    waits: false,
  },
  CLUSTER_SPLIT: {
    means: 'Two running swarms have the same id.',
    begins: 'cluster.split',
    ends: 'cluster.whole',
    waits: false,
  },
  FLEET_DRIFT: {
    means: 'A cluster differs from its fleet document.',
    begins: 'fleet.drift',
    ends: 'fleet.in_sync',
    waits: false,
  },
  TOKEN_OVERDUE: {
    means: 'A join token is due for rotation.',
    begins: 'token.overdue',
    ends: 'token.rotated',
    waits: false,
  },
  OPERATION_FAILED: {
    means: 'An operation failed, or its result is unknown.',
    begins: 'operation.failed',
    ends: null,
    waits: false,
  },
  AUDIT_UNAVAILABLE: {
    means: 'The server cannot write its audit log, so it refuses changes.',
    begins: 'audit.unavailable',
    ends: 'audit.available',
    waits: false,
  },
} as const satisfies Record<
  string,
  {
    means: string;
    begins: string;
    ends: string | null;
    /**
     * Whether the condition must persist for a grace period before it is reported, because it often resolves
     * by itself.
     */
    waits: boolean;
  }
>;

export type AlarmKind = keyof typeof alarms;
export const isAlarmKind = (name: string): name is AlarmKind => name in alarms;
export const alarmKinds = Object.keys(alarms).filter(isAlarmKind);

/** Sent when the subject of an alarm no longer exists, so that the alarm has neither ended nor continues. */
export const withdrawnMessageType = 'alarm.withdrawn';
/** Sent only by testWebhook. */
export const testMessageType = 'webhook.test';
