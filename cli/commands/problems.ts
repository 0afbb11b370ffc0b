// `skep problems`: what is wrong, why, and what to do. Ends with 0 only when nothing is.
import type { Command } from 'commander';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { getSelectedClusterId } from '../find.ts';
import {
  ProblemChangedDocument,
  type ProblemFieldsFragment,
  ProblemsDocument,
} from '../generated/documents.ts';
import { formatTable, formatTimeAgo } from '../print.ts';
import { toSingleLine } from '../printable.ts';
import type { Session } from '../session.ts';

const sentence = (text: string): string => text.replace(/^./, (letter) => letter.toUpperCase());

/** A row for each, and below it the cause and the next step: the command has a line of its own, to be copied. */
const listed = (problems: readonly ProblemFieldsFragment[]): string => {
  const [head = '', ...rows] = formatTable(
    ['SEVERITY', 'PROBLEM', 'SINCE'],
    problems.map(({ severity, what, since }) => [severity.toLowerCase(), what, formatTimeAgo(since)]),
  ).split('\n');
  const below = problems.map(({ cause, nextStep: { text, command } }) =>
    [`${sentence(cause)}.`, `${text}${command ? ':' : '.'}`, ...(command ? [`  ${command}`] : [])].map(
      (line) => `           ${toSingleLine(line)}`,
    ),
  );
  return [head, ...rows.flatMap((row, at) => [row, ...(below[at] ?? [])])].join('\n');
};

const words = { ADDED: 'new', UPDATED: 'changed', REMOVED: 'over' } as const;

const watch = async (session: Session, cluster: string | undefined, after: string): Promise<void> => {
  for await (const { problemChanged: event } of session.subscribe(
    ProblemChangedDocument,
    { cluster },
    { after },
  )) {
    const { severity, what, cause, nextStep } = event.problem;
    const why =
      event.kind === 'REMOVED'
        ? ''
        : `: ${cause}. ${nextStep.text}${nextStep.command ? `: ${nextStep.command}` : ''}`;
    session.out(
      session.format === 'json'
        ? JSON.stringify(event)
        : toSingleLine(`${event.at} ${words[event.kind]} ${severity.toLowerCase()} ${what}${why}`),
    );
  }
};

export const addProblems = (setting: CliRuntime, program: Command): void => {
  addSubcommand<{ watch?: boolean }>(
    setting,
    program,
    'problems',
    {
      summary: 'List what is wrong, with the cause and the next step; exits with 0 if nothing is',
      examples: ['problems', 'problems --watch', 'problems --format json'],
    },
    (command) => command.option('--watch', 'also show changes, until Ctrl-C'),
    async (session, _, options) => {
      const cluster = await getSelectedClusterId(session);
      const { problems, eventCursor } = await session.request(ProblemsDocument, { cluster });
      if (session.quiet) for (const { id } of problems) session.out(toSingleLine(id));
      else if (session.format === 'json') session.out(JSON.stringify(problems, null, 2));
      else session.out(problems.length === 0 ? 'No problems.' : listed(problems));
      if (options.watch) await watch(session, cluster, eventCursor);
      return problems.some(({ severity }) => severity !== 'NOTE') ? 'differs' : 'succeeded';
    },
  );
};
