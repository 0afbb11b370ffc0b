// The server's failpoints, which SKEP_FAILPOINTS arms for tests.
import { createFailpoints } from '../../shared/failpoints.ts';

/**
 * The failpoints of a running server, in the order in which a change passes them. A test checks that each
 * appears in the code exactly once.
 */
export const failpointNames = [
  'migration.before',
  'migration.beforeCommit',
  'migration.after',
  'recovery.begun',
  'enrolment.beforeSpend',
  'enrolment.spent',
  'enrolment.beforeAnswer',
  'agent.attached',
  'audit.beforeIntent',
  'audit.intentWritten',
  'audit.afterIntent',
  'operation.lockTaken',
  'operation.judged',
  'operation.beforeSave',
  'secret.recorded',
  'command.beforeRow',
  'command.rowWritten',
  'command.beforeSend',
  'command.afterSend',
  'command.beforeResult',
  'command.resultWritten',
  'command.afterResult',
  'event.emitted',
  'event.committed',
  'operation.observed',
  'audit.beforeOutcome',
  'audit.outcomeWritten',
  'audit.afterOutcome',
  'problems.detected',
  'webhook.eventsRead',
  'webhook.changesRead',
  'webhook.beforeAlarm',
  'webhook.alarmWritten',
  'webhook.beforeSend',
  'webhook.answered',
  'sync.collected',
  'sync.beforeAttempt',
  'sync.attemptWritten',
  'sync.requested',
  'sync.beforeResult',
  'autoJoin.beforeToken',
  'autoJoin.joined',
  'autoJoin.claimed',
  'autoJoin.configured',
  'seal.fileWritten',
  'seal.sealed',
  'seal.someDeleted',
] as const;

/** The failpoints of a move until its switch, after it, and while it is reverted. */
export const moveFailpointNames = {
  copying: [
    'move.recorded',
    'move.stopped',
    'move.paused',
    'move.unused',
    'move.volumeCopied',
    'move.copied',
    'move.confirmed',
  ],
  switched: ['move.switched', 'move.labelled', 'move.pinned', 'move.started'],
  reverting: ['move.reverting', 'move.restarted', 'move.copyRemoved'],
} as const;

/** The failpoints of the subcommands, which run in their own process. */
const commandFailpointNames = [
  'backup.keysCopied',
  'backup.staged',
  'backup.packed',
  'restore.unpacked',
  'restore.whole',
  'restore.oldMoved',
  'rotateKey.staged',
  'rotateKey.tableRewritten',
  'rotateKey.beforeCommit',
  'rotateKey.committed',
  'rotateKey.beforeRename',
] as const;

export const { armFailpoints, failpoint } = createFailpoints('SKEP_FAILPOINTS', [
  ...failpointNames,
  ...Object.values(moveFailpointNames).flat(),
  ...commandFailpointNames,
]);
