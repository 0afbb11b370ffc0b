// Decides which notifications are due. An incident is one problem from its first message to its last. All
// functions are pure.
import { getDeliverySubjectId } from '../problems/detect-deliveries.ts';
import { isAtLeast, type Problem } from '../problems/problem.ts';
import type { Channel } from '../webhooks/webhook.ts';
import { toChannelView } from './channel-view.ts';
import type { ProblemNotification } from './notification.ts';

export type Incident = {
  id: string;
  /** The problem at the time of the last message. */
  problem: Problem;
  /** The last message to each channel, by channel id. Skep 0.6.0 and earlier did not store its kind. */
  sent: Readonly<Record<string, Pick<Problem, 'severity' | 'what'> & Partial<Pick<Problem, 'kind'>>>>;
  /** Since when the problem is no longer listed. */
  clearedAt: Date | null;
};

/** How long a problem has needed attention. Short interruptions do not reset it, so that flapping is reported. */
export type Exposure = {
  totalMs: number;
  /** The time during which the problem was an error. */
  errorMs: number;
  lastSeenMs: number;
  isCounting: boolean;
  isError: boolean;
};

export const startExposure = (totalMs: number, nowMs: number): Exposure => ({
  totalMs,
  errorMs: 0,
  lastSeenMs: nowMs,
  isCounting: false,
  isError: false,
});

export type DueMessage = Pick<ProblemNotification, 'type' | 'problem' | 'symptoms'> & { channel: Channel };

/** The time that services get to start again after their node is back, or its maintenance is over. */
const recoveryMs = 120_000;

/** @param isTransient whether the problem is expected to end by itself, so that this time does not count. */
export const updateExposure = (
  before: Exposure,
  problem: Problem,
  isTransient: boolean,
  nowMs: number,
): Exposure => {
  const isExplained =
    problem.causedBy !== undefined || problem.isPlanned === true || problem.isCovered === true;
  if (isExplained) return startExposure(problem.subject.kind === 'SERVICE' ? -recoveryMs : 0, nowMs);
  const elapsedMs = before.isCounting ? nowMs - before.lastSeenMs : 0;
  return {
    totalMs: before.totalMs + elapsedMs,
    errorMs: before.errorMs + (before.isError ? elapsedMs : 0),
    lastSeenMs: nowMs,
    isCounting: !isTransient,
    isError: problem.severity === 'ERROR',
  };
};

/**
 * Whether a problem has lasted long enough to be sent. If a service's warning becomes an error, the error must last
 * that long too, because the update that repairs the service can stop its last task for some seconds.
 */
export const hasLasted = (
  { totalMs, errorMs, isCounting, isError }: Exposure,
  { subject }: Problem,
  delayMs: number,
): boolean => {
  const isEscalation = subject.kind === 'SERVICE' && isError && totalMs - errorMs >= delayMs;
  return isCounting && (isEscalation ? errorMs : totalMs) >= delayMs;
};

/** Returns the first message for each channel, or a second one if a warning has become an error. */
export const listStartMessages = (
  problem: Problem,
  allSymptoms: readonly Problem[],
  sent: Incident['sent'],
  channels: readonly Channel[],
): DueMessage[] =>
  channels.flatMap((channel): DueMessage[] => {
    // A channel would get the news of its own failure only after it has recovered.
    if (problem.subject.id === getDeliverySubjectId(channel.id)) return [];
    const before = sent[channel.id];
    if (before && isAtLeast(before.severity, problem.severity)) return [];
    const view = isAtLeast(problem.severity, channel.channel.minSeverity) && toChannelView(channel, problem);
    if (!view) return [];
    const symptoms = allSymptoms.flatMap((symptom) => toChannelView(channel, symptom) ?? []);
    return [{ channel, type: before ? 'problem.escalated' : 'problem.started', problem: view, symptoms }];
  });

/** Only channels that received the start message get the resolved message, with the same title. */
export const listEndMessages = ({ problem, sent }: Incident, channels: readonly Channel[]): DueMessage[] =>
  channels.flatMap((channel): DueMessage[] => {
    const view = sent[channel.id] && toChannelView(channel, { ...problem, ...sent[channel.id] });
    return view ? [{ channel, type: 'problem.resolved', problem: view, symptoms: [] }] : [];
  });
