// What a running step reports. A wait that a user can end has a code, so that each client words its own advice.
import type { FindingDetails } from '../platform/finding.ts';

export const awaitedActions = {
  PROCEED: 'Work on the node, then send `proceedMaintenance`.',
  SKIP_REBOOT: 'The node continues after its reboot. If it needs none, send `proceedMaintenance`.',
  SKIP_RESTART: 'The node continues after a restart of its engine, or after `proceedMaintenance`.',
  SKIP_COMMAND: 'The node’s command has failed. Repeat the command, or skip it with `proceedMaintenance`.',
  RELEASE_HOST: 'The host is in quarantine. If it is the right machine, send `releaseHost`.',
  UNLOCK_HOST: 'The manager is locked. Send `unlockHosts`.',
  RUN_COMMAND: 'Run the command that `detail` names.',
} as const;
export type AwaitedAction = keyof typeof awaitedActions;

export type StepStatus = {
  /** The whole text, with any advice for the command line. */
  detail: string;
  /** A shorter form for clients that word the advice for `awaitedAction` themselves. */
  summary?: string | undefined;
  awaitedAction?: AwaitedAction | undefined;
};

/** A string is a status that has only a detail. */
export type StepReport = string | StepStatus;

export const toStepStatus = (report: StepReport): StepStatus =>
  typeof report === 'string' ? { detail: report } : report;

/** @param advice continues the summary in the detail, so it starts with punctuation. */
export const awaitUser = (awaitedAction: AwaitedAction, summary: string, advice: string): StepStatus => ({
  detail: `${summary}${advice}`,
  summary,
  awaitedAction,
});

/** Reports a wait for a finding. Its user can end the wait if one of its steps has a command. */
export const awaitRemedy = (detail: string, { nextSteps = [] }: FindingDetails): StepStatus => ({
  detail,
  ...(nextSteps.some(({ command }) => command) && { awaitedAction: 'RUN_COMMAND' }),
});
