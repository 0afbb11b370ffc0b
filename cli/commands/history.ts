// `skep stack history` and `skep service history`: list the stored versions, print one, or compare two.

import type { Command } from 'commander';
import { shortenCommitId } from '../../shared/git-wording.ts';
import { sh } from '../../shared/shell-quote.ts';
import { shortenDigest } from '../../shared/short-digest.ts';
import { notFoundError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import {
  ServiceVersionsDocument,
  StacksDocument,
  type StacksQuery,
  StackVersionsDocument,
  VersionContentDocument,
  VersionDiffDocument,
  type VersionRowFragment,
} from '../generated/documents.ts';
import { assertStackGranted } from '../grants.ts';
import { printFailedDeployments } from '../output/failed-deployments.ts';
import { type Column, capitalize, formatTimeAgo, printList } from '../output/print.ts';
import { resolveCluster } from '../resolve-names.ts';
import type { Session } from '../session.ts';
import { parsePositiveCount } from '../values.ts';

type Noun = 'stack' | 'service';

/** Accepts `3` and `v3`. */
export const parseVersionNumber = (text: string): number => parsePositiveCount(text.replace(/^v(?=\d)/i, ''));

type Version = VersionRowFragment & { differingServices?: string[] | null; commit?: { id: string } | null };

const columns: Column<Version>[] = [
  ['VERSION', ({ number }) => String(number)],
  ['CREATED', ({ createdAt }) => formatTimeAgo(createdAt)],
  ['USER', ({ actor }) => actor.name],
  [
    'CHANGE',
    ({ cause, restoredFrom }) => `${capitalize(cause)}${restoredFrom === null ? '' : ` to ${restoredFrom}`}`,
  ],
  ['OUTCOME', ({ outcome }) => capitalize(outcome)],
  ['IMAGES', ({ images }) => [...new Set(images.map(({ image }) => shortenDigest(image)))].join(', ')],
  ['REASON', ({ reason }) => reason ?? ''],
];

/** The reason of a sync has the subject and the author of its commit. */
const withCommit = columns.toSpliced(3, 0, ['COMMIT', ({ commit }) => shortenCommitId(commit?.id ?? '')]);

const formatDriftWarning = (
  stack: string,
  { number, cause }: VersionRowFragment,
  services: string[],
  isNewest: boolean,
): string => {
  // Skep saves an outside change as a version a few seconds later. Only then is there a version to compare with.
  const compare = isNewest
    ? sh`rollback ${stack} --to ${number} --dry-run`
    : sh`history ${stack} --diff ${number}`;
  const command = cause === 'REMOVE' ? sh`services ${stack}` : compare;
  return `Warning: version ${number} is not what runs now. These services differ: ${services.join(', ')}. See: skep stack ${command}`;
};

export const fetchVersions = async (
  session: Session,
  noun: Noun,
  cluster: string,
  name: string,
): Promise<Version[]> => {
  const document = noun === 'stack' ? StackVersionsDocument : ServiceVersionsDocument;
  return (await session.request(document, { cluster, name })).versions ?? [];
};

/** Returns null if they cannot be read. */
const fetchStacks = async (session: Session, cluster: string): Promise<StacksQuery['stacks']> =>
  (await session.request(StacksDocument, { cluster }).catch(() => null))?.stacks ?? null;

/** @throws CliError FORBIDDEN, NOT_FOUND */
const assertStackExists = async (session: Session, cluster: string, name: string): Promise<void> => {
  await assertStackGranted(session, cluster, name, 'failed');
  const stacks = await fetchStacks(session, cluster);
  if (stacks?.every((stack) => stack.name !== name))
    throw notFoundError(`There is no stack ${name}.`, 'List stacks: skep stack ls');
};

export const addHistory = (runtime: CliRuntime, group: Command, noun: Noun): void => {
  const example = `${noun} history ${noun === 'stack' ? 'shop' : 'web'}`;
  addSubcommand<{ diff?: number }>(
    runtime,
    group,
    `history <${noun}> [version]`,
    {
      summary: `List the versions of a ${noun}, print one, or compare two`,
      examples: [example, `${example} 3`, `${example} 3 --diff 2`],
    },
    (command) =>
      command.option(
        '--diff <version>',
        'show what changed from this version to the given one, by default the newest',
        parseVersionNumber,
      ),
    async (session, [name = '', version], { diff: from }) => {
      const requested = version === undefined ? undefined : parseVersionNumber(version);
      const { id: cluster } = await resolveCluster(session);
      const versions = await fetchVersions(session, noun, cluster, name);
      const [newest] = versions;
      if (!newest && noun === 'stack') await assertStackExists(session, cluster, name);
      if (!newest)
        throw notFoundError(
          `Skep has no versions of the ${noun} ${name}. It stores one with each change that it makes.`,
          noun === 'stack'
            ? 'List stacks: skep stack ls'
            : 'For a service of a stack, see: skep stack history STACK',
        );
      if (requested === undefined && from === undefined) {
        printList(session, versions, versions.some(({ commit }) => commit) ? withCommit : columns);
        const drifted = versions.findLast(({ differingServices }) => differingServices?.length);
        if (drifted?.differingServices)
          session.err(formatDriftWarning(name, drifted, drifted.differingServices, drifted === newest));
        if (noun === 'stack')
          await printFailedDeployments(
            session,
            (await fetchStacks(session, cluster))?.filter(
              (stack) => stack.name === name && !stack.failedDeployment,
            ) ?? [],
          );
        return 'succeeded';
      }
      const number = requested ?? newest.number;
      const missing = [number, from ?? number].find(
        (candidate) => !versions.some((item) => item.number === candidate),
      );
      const notStored = notFoundError(
        `Version ${missing ?? number} of ${name} is not stored.`,
        sh`List its versions: skep ${noun} history ${name}`,
      );
      if (missing !== undefined) throw notStored;
      const subject = { cluster, kind: noun === 'stack' ? 'STACK' : 'SERVICE', name } as const;
      const { formatVersionContent, formatVersionDiff } = await import('../output/format-version.ts');
      const print = <Value>(value: Value | null | undefined, format: (value: Value) => string): void => {
        if (!value) throw notStored;
        session.out(session.format === 'json' ? JSON.stringify(value, null, 2) : format(value));
      };
      if (from === undefined) {
        const { versionContent } = await session.request(VersionContentDocument, { ...subject, number });
        print(
          versionContent,
          (content) => formatVersionContent(content) || `${name} was removed in this version.`,
        );
      } else {
        const { versionDiff } = await session.request(VersionDiffDocument, { ...subject, from, to: number });
        print(versionDiff, formatVersionDiff);
      }
      return 'succeeded';
    },
  );
};
