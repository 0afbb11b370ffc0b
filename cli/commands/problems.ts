// `skep problems`: lists each problem with its cause and next step. Exits with 0 only if there is nothing
// worse than a note.
import type { Command } from 'commander';
import { toSingleLine } from '../../shared/printable.ts';
import { capitalizeUnlessName } from '../../shared/wording.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import type { ExitStatus } from '../exit-codes.ts';
import {
  ClusterNamesDocument,
  ProblemChangedDocument,
  type ProblemFieldsFragment,
  ProblemsDocument,
} from '../generated/documents.ts';
import { formatStep, formatStepText, type Step } from '../output/format-finding.ts';
import { formatJson } from '../output/format-json.ts';
import { formatStyledTable, formatTimeAgo, formatTimeFor } from '../output/print.ts';
import { joinLines, type StyledText } from '../output/style.ts';
import { getSelectedClusterId } from '../resolve-names.ts';
import type { Session } from '../session.ts';

/**
 * Formats one row per problem, followed by its cause and next step. The command is on its own line so that it
 * is easy to copy.
 */
const formatProblems = (
  all: readonly ProblemFieldsFragment[],
  clusterNames: ReadonlyMap<string | null, string>,
  isPretty: boolean,
): StyledText => {
  const problems = all.filter(({ causedById }) => !causedById);
  const [header = '', ...rows] = formatStyledTable(
    ['SEVERITY', 'PROBLEM', 'SINCE', ...(clusterNames.size > 0 ? ['CLUSTER'] : [])],
    problems.map(({ severity, isPlanned, what, since, clusterId }) => [
      isPlanned ? 'planned' : severity.toLowerCase(),
      what,
      formatTimeAgo(since),
      clusterNames.get(clusterId) ?? '',
    ]),
  );
  const formatStepLines = (step: Step): string[] =>
    step.command ? [`${formatStepText(step)}:`, `  ${step.command}`] : [`${formatStepText(step)}.`];
  const details = problems.map(
    ({ cause, subject, nextStep, alternativeStep: other, symptoms = [], isPlanned, silencedUntil }) =>
      [
        `${capitalizeUnlessName(cause, [subject.name])}.`,
        ...(isPlanned ? ['This is part of a running maintenance.'] : []),
        ...(silencedUntil ? [`Silenced until ${formatTimeFor(isPretty, silencedUntil)}.`] : []),
        ...(symptoms.length > 0 ? ['As a result:'] : []),
        ...symptoms.map(({ what, summary }) => `  ${what}${summary ? `: ${summary}` : ''}`),
        ...formatStepLines(nextStep),
        ...(other
          ? formatStepLines({
              ...other,
              text: `Or ${other.text.charAt(0).toLowerCase()}${other.text.slice(1)}`,
            })
          : []),
      ].map((line) => `           ${toSingleLine(line)}`),
  );
  return joinLines([header, ...rows.flatMap((row, index) => [row, ...(details[index] ?? [])])]);
};

/** Returns no names unless the list mixes several clusters. */
const fetchClusterNames = async (
  session: Session,
  problems: readonly ProblemFieldsFragment[],
): Promise<Map<string, string>> => {
  const ids = new Set(problems.flatMap(({ clusterId, causedById }) => (causedById ? [] : (clusterId ?? []))));
  const clusters = ids.size > 1 ? (await session.request(ClusterNamesDocument, {})).clusters : [];
  return new Map(clusters.map(({ id, name }) => [id, name]));
};

const labelByChangeKind = { ADDED: 'new', UPDATED: 'changed', REMOVED: 'over' } as const;

/** Problems of the server concern every cluster. */
export const isProblemOfCluster = (
  { clusterId, subject }: ProblemFieldsFragment,
  cluster: string | undefined,
): boolean => cluster === undefined || clusterId === cluster || subject.kind === 'SERVER';

const watchProblems = async (session: Session, cluster: string | undefined, after: string): Promise<void> => {
  for await (const { problemChanged: event } of session.subscribe(ProblemChangedDocument, {}, { after })) {
    if (!isProblemOfCluster(event.problem, cluster)) continue;
    const { severity, what, cause, nextStep } = event.problem;
    const detail = event.kind === 'REMOVED' ? '' : `: ${cause}. ${formatStep(nextStep)}`;
    session.out(
      session.format === 'json'
        ? formatJson(event, 0)
        : toSingleLine(
            `${event.at} ${labelByChangeKind[event.kind]} ${severity.toLowerCase()} ${what}${detail}`,
          ),
    );
  }
};

export const printProblems = async (
  session: Session,
  problems: readonly ProblemFieldsFragment[],
): Promise<void> => {
  if (session.quiet) for (const { id } of problems) session.out(toSingleLine(id));
  else if (session.format === 'json') session.out(formatJson(problems));
  else if (problems.length === 0) session.out('No problems.');
  else
    session.out(formatProblems(problems, await fetchClusterNames(session, problems), session.isPretty.out));
};

export const getProblemsStatus = (problems: readonly ProblemFieldsFragment[]): ExitStatus =>
  problems.some(({ severity }) => severity !== 'NOTE') ? 'differs' : 'succeeded';

export const addProblems = (runtime: CliRuntime, program: Command): void => {
  addSubcommand<{ watch?: boolean }>(
    runtime,
    program,
    'problems',
    {
      summary: 'List what is wrong, with the cause and the next step; exits with 0 if nothing is',
      examples: ['problems', 'problems --watch', 'problems --format json'],
    },
    (command) => command.option('--watch', 'also show changes, until Ctrl-C'),
    async (session, _, options) => {
      const cluster = await getSelectedClusterId(session);
      const { problems: all, eventCursor } = await session.request(ProblemsDocument, {});
      const problems = all.filter((problem) => isProblemOfCluster(problem, cluster));
      await printProblems(session, problems);
      if (options.watch) await watchProblems(session, cluster, eventCursor);
      return getProblemsStatus(problems);
    },
  );
};
