// Explains why a shell ended and what the user can do about it.
import { labelMessage } from '../ui/label-message.ts';
import type { ShellOutcome } from './connection.ts';

export type OutcomeMessage = {
  is: 'off' | 'warn' | 'bad';
  title: string;
  text: string | null;
  /** The program never started, so there is no output to show. */
  isRefused?: boolean;
};

/** The engine writes these messages as output when it cannot start the program. */
const missingProgramPattern = /executable file not found|no such file or directory/;
const missingUserPattern = /unable to find (?:user|group) [^:\s]+/;

const toSentence = (text: string): string => labelMessage('Error', /[.!?]$/.test(text) ? text : `${text}.`);

/** The exit codes that the shell and the engine use for a program that could not be executed. */
const cannotExecuteCodes = [126, 127];

/**
 * @param output the start of the program's output.
 * @param hasTaskEnded whether the task has stopped as well.
 */
export const describeShellOutcome = (
  outcome: ShellOutcome,
  {
    program,
    task,
    output,
    hasTaskEnded,
  }: { program: string; task: string; output: string; hasTaskEnded: boolean },
): OutcomeMessage => {
  if (outcome === 'left') return { is: 'off', title: 'You ended the shell.', text: null };
  if (hasTaskEnded)
    return {
      is: 'warn',
      title: `${task} has stopped, and the shell with it.`,
      text: 'If Docker replaced the task, open a shell in the new one.',
    };
  if (outcome === 'lost')
    return {
      is: 'bad',
      title: 'The connection broke.',
      text: 'Skep ended the program. What it did until then stays.',
    };
  if ('error' in outcome) {
    const { message, hint } = outcome.error;
    return {
      is: 'bad',
      title: toSentence(message),
      text: hint && labelMessage('Hint', hint),
      isRefused: output === '',
    };
  }
  const { exitCode } = outcome;
  const [user] = missingUserPattern.exec(output) ?? [];
  if (cannotExecuteCodes.includes(exitCode) && user)
    return { is: 'warn', title: 'The container has no such user.', text: toSentence(user), isRefused: true };
  if (cannotExecuteCodes.includes(exitCode) && missingProgramPattern.test(output))
    return {
      is: 'warn',
      title: `The image of ${task} has no program ${program}.`,
      text: 'Try another one. Some images have no shell at all.',
      isRefused: true,
    };
  const code = exitCode === 0 ? '' : ` with code ${exitCode}`;
  return { is: 'off', title: `${program} has ended${code}.`, text: null };
};
