// Fetches and prints the state of the stacks that follow git.
import { describeSyncIssue, shortenCommitId } from '../../shared/git-wording.ts';
import { toPrintable, toSingleLine } from '../../shared/printable.ts';
import type { ExitStatus } from '../exit-codes.ts';
import {
  type GitSourceFieldsFragment,
  GitSourcesDocument,
  type OperationFieldsFragment,
} from '../generated/documents.ts';
import { isUnknownQueryError } from '../older-server.ts';
import { formatSteps, formatSubjects, getCause } from '../output/format-finding.ts';
import { type Column, capitalize } from '../output/print.ts';
import { printWarnings } from '../output/warnings.ts';
import { type ActionResult, reportResult } from '../run-action.ts';
import type { Session } from '../session.ts';

export type GitSource = GitSourceFieldsFragment;

/** An older server has none, and a key for stacks of an older release may not list them. */
export const fetchGitSources = async (session: Session, cluster: string): Promise<GitSource[]> => {
  try {
    return (await session.request(GitSourcesDocument, { cluster })).gitSources;
  } catch (error) {
    if (isUnknownQueryError(error) || Object(error).code === 'FORBIDDEN') return [];
    throw error;
  }
};

const formatSyncState = ({ state, pause, isManual }: GitSource): string =>
  [capitalize(state), ...(isManual ? ['manual'] : []), ...(pause ? [`paused by ${pause.by}`] : [])].join(
    ', ',
  );

export const gitSourceColumns: Column<{ gitSource?: GitSource | undefined }>[] = [
  ['REPOSITORY', ({ gitSource }) => gitSource?.repositoryName ?? ''],
  ['COMMIT', ({ gitSource }) => shortenCommitId(gitSource?.runningCommit?.id ?? '')],
  ['SYNC', ({ gitSource }) => (gitSource ? formatSyncState(gitSource) : '')],
];

/** Says for each stack which commit does not run and why, and how it differs from git. */
export const printSyncIssues = (session: Session, sources: readonly GitSource[]): void => {
  if (session.format === 'json' || session.template !== undefined) return;
  for (const { stack, issue } of sources) {
    if (!issue) continue;
    const lines = [
      `Warning: ${stack}: ${describeSyncIssue(issue)}: ${getCause(issue.failure)}`,
      ...formatSubjects(issue.failure),
      ...formatSteps(issue.failure),
    ];
    session.err(toPrintable(lines.join('\n')));
  }
  // Servers up to 0.3.0 have none.
  printWarnings(
    session,
    sources.flatMap(({ syncWarnings = [] }) => syncWarnings),
  );
};

/** Prints the commit of each stack that a follow or sync deployed, also if other stacks failed. */
export const reportSyncs = async (
  session: Session,
  cluster: string,
  result: ActionResult<OperationFieldsFragment>,
): Promise<ExitStatus> => {
  const { dryRun, targets } = result.operation;
  const synced = targets.filter(({ state }) => state === 'SUCCEEDED').map(({ name }) => name);
  if (!dryRun && synced.length > 0 && session.format !== 'json')
    for (const { stack, runningCommit: commit } of await fetchGitSources(session, cluster)) {
      if (!synced.includes(stack)) continue;
      const subject = commit?.subject ? `: ${commit.subject}` : '';
      const line = commit && !session.quiet ? `${stack} runs ${shortenCommitId(commit.id)}${subject}` : stack;
      session.out(toSingleLine(line));
    }
  return reportResult(session, result);
};
