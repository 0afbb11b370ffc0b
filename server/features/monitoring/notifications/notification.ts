// The content of a notification, independent of the service that receives it.

import { formatTime } from '../../../../shared/format-time.ts';
import { formatNextStep, type NextStep } from '../../../platform/next-step.ts';
import type { Problem, Symptom } from '../problems/problem.ts';

export type ProblemNotification = {
  type: 'problem.started' | 'problem.escalated' | 'problem.resolved';
  /** The same in all messages from the start of a problem to its end. */
  incidentId: string;
  problem: Problem;
  symptoms: readonly Symptom[];
  cluster: { id: string; name: string } | null;
  endedAt: Date | null;
  /** The problem ended because its node, host, service or cluster no longer exists. */
  isSubjectRemoved: boolean;
};
export type Notification = ProblemNotification | { type: 'webhook.test' };

/** Plain text. Only `details` has line breaks. */
export type MessageText = {
  level: 'ERROR' | 'WARNING' | 'OK';
  title: string;
  details: string;
  steps: readonly Pick<NextStep, 'text' | 'command'>[];
  url: string;
};

const maxListedSymptoms = 10;

/** Line breaks could forge a part of the message, and bidirectional controls could reorder it. */
const toSingleLine = (text: string): string =>
  text.replace(/[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}\p{Cs}]+/gu, ' ');

/** Cuts text between two characters, so that `measure` of it, summed by character, is at most `max`. */
export const truncate = (
  text: string,
  max: number,
  measure = (part: string): number => part.length,
): string => {
  if (measure(text) <= max) return text;
  let [result, size] = ['', measure('…')];
  for (const character of text) {
    size += measure(character);
    if (size > max) break;
    result += character;
  }
  return `${result}…`;
};

export const getConsoleLink = (notification: Notification, consoleUrl: string): string => {
  if (notification.type === 'webhook.test') return `${consoleUrl}/settings/notifications`;
  const { subject, clusterId, kind } = notification.problem;
  const overview =
    clusterId === null ? `${consoleUrl}/` : `${consoleUrl}/?cluster=${encodeURIComponent(clusterId)}`;
  if (notification.isSubjectRemoved || kind === 'HOST_REJECTED') return overview;
  if (subject.kind === 'REPOSITORY') return `${consoleUrl}/settings/repositories`;
  if (subject.kind === 'STACK')
    return `${consoleUrl}/stacks/${clusterId}/${encodeURIComponent(subject.name)}`;
  const id = encodeURIComponent(subject.id);
  if (subject.kind === 'NODE' || subject.kind === 'HOST') return `${consoleUrl}/nodes/${id}`;
  return subject.kind === 'SERVICE' ? `${consoleUrl}/services/${clusterId}/${id}` : overview;
};

const formatSymptoms = (symptoms: readonly Symptom[]): string[] => {
  const worstFirst = symptoms.toSorted(
    (a, b) => Number(b.severity === 'ERROR') - Number(a.severity === 'ERROR'),
  );
  const lines = worstFirst
    .slice(0, maxListedSymptoms)
    .map(({ what, summary }) => truncate(`• ${what}${summary ? `: ${summary}` : ''}`, 150));
  const more = symptoms.length - lines.length;
  return lines.length === 0 ? [] : ['As a result:', ...lines, ...(more > 0 ? [`• and ${more} more`] : [])];
};

export const toMessageText = (notification: Notification, consoleUrl: string): MessageText => {
  const url = getConsoleLink(notification, consoleUrl);
  if (notification.type === 'webhook.test')
    return { level: 'OK', title: 'Test message from Skep', details: 'This channel works.', steps: [], url };
  const { problem, symptoms, cluster, endedAt, isSubjectRemoved } = notification;
  const { severity, what, cause, since, next, alternative, subject } = problem;
  const place = cluster && subject.kind !== 'CLUSTER' ? ` (${cluster.name})` : '';
  if (endedAt) {
    const period = `It lasted from ${formatTime(since)} to ${formatTime(endedAt)}.`;
    return {
      level: 'OK',
      title: toSingleLine(`${isSubjectRemoved ? 'Closed' : 'Resolved'}: ${what}${place}`),
      details: toSingleLine(isSubjectRemoved ? `${subject.name} was removed. ${period}` : period),
      steps: [],
      url,
    };
  }
  const level = severity === 'ERROR' ? 'ERROR' : 'WARNING';
  const toStep = (label: string, { text, command, ask }: NextStep) => ({
    text: truncate(toSingleLine(`${label}: ${text}${ask ? `. Ask ${ask}` : ''}`), 300),
    // A command that was cut or changed could do something else, so it is left to the console.
    command: command && command.length <= 400 && command === toSingleLine(command) ? command : null,
  });
  return {
    level,
    title: toSingleLine(`${level === 'ERROR' ? 'Error' : 'Warning'}: ${what}${place}`),
    details: [truncate(`Cause: ${cause}`, 800), `Since: ${formatTime(since)}`, ...formatSymptoms(symptoms)]
      .map(toSingleLine)
      .join('\n'),
    steps: [toStep('Next step', next), ...(alternative ? [toStep('Alternative', alternative)] : [])],
    url,
  };
};

export const formatSteps = ({ steps }: MessageText): string[] =>
  steps.map((step) => formatNextStep({ ...step, mutation: null }));
