// Formats git repositories for `skep repo`.
import { shortenCommitId } from '../../shared/git-wording.ts';
import type { RepositoryFieldsFragment as Repository } from '../generated/documents.ts';
import { type Column, formatTimeAgo } from './print.ts';

export const formatHead = ({ head }: Pick<Repository, 'head'>): string =>
  head ? `${shortenCommitId(head.id)} ${head.subject} (${head.author})` : 'none';

export const formatHostKey = ({ type, fingerprint }: { type: string; fingerprint: string }): string =>
  `${fingerprint} (${type})`;

const formatStatus = ({ fetchFailure, fetchedAt }: Repository): string => {
  if (fetchFailure) return `Failing: ${fetchFailure.message}`;
  return fetchedAt ? 'OK' : 'Fetching';
};

export const repositoryColumns: Column<Repository>[] = [
  ['NAME', ({ name }) => name],
  ['URL', ({ url }) => url],
  ['BRANCH', ({ branch }) => branch ?? 'default'],
  ['COMMIT', ({ head }) => shortenCommitId(head?.id ?? '')],
  ['FETCHED', ({ fetchedAt }) => formatTimeAgo(fetchedAt) || 'never'],
  ['STATUS', formatStatus],
];

export const formatRepository = (repository: Repository, stacks: readonly string[]): string => {
  const { username, hasPassword, deployKey, hostKeys, variableNames } = repository;
  const facts: [label: string, values: string[]][] = [
    ['Name', [repository.name]],
    ['URL', [repository.url]],
    ['Branch', [repository.branch ?? 'default']],
    ['Commit', [formatHead(repository)]],
    ['Fetched', [formatTimeAgo(repository.fetchedAt) || 'never']],
    ['Status', [formatStatus(repository)]],
    ['Interval', [`${repository.intervalSeconds}s`]],
    ['Token', hasPassword ? [username ? `saved for ${username}` : 'saved'] : []],
    ['Own CA', repository.hasCaCertificate ? ['saved'] : []],
    ['Deploy key', deployKey ? [deployKey] : []],
    ['Host keys', hostKeys.map(formatHostKey)],
    ['Variables', [variableNames.join(', ') || 'none']],
    ['Stacks', [stacks.join(', ') || 'none']],
    ['Webhook URL', [repository.webhookUrl]],
  ];
  return facts
    .flatMap(([label, values]) => values.map((value, index) => (index ? '' : `${label}:`).padEnd(14) + value))
    .join('\n');
};
