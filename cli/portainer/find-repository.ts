// Finds or adds the repository in Skep that a git stack of Portainer deploys from.
import { unescape as decodePercents } from 'node:querystring';
import { sh } from '../../shared/shell-quote.ts';
import { AddRepositoryDocument, RepositoriesDocument } from '../generated/documents.ts';
import { performAction } from '../run-action.ts';
import type { PortainerGitSource } from './api.ts';
import { describeOutcome, type ImportContext } from './result.ts';

/** `isMissing`: a dry run would add it. */
export type RepositoryResult = { name: string; isMissing: boolean } | { problem: string };

/** Identifies a repository regardless of the protocol, so that one added with a deploy key is found too. */
const toLocation = (url: string): string => {
  const address = url.includes('://') ? url : `ssh://${url.replace(':', '/')}`;
  const { hostname = '', pathname = url } = URL.canParse(address) ? new URL(address) : {};
  return `${hostname}${pathname}`.replace(/(\.git)?\/*$/, '').toLowerCase();
};

const toBranch = (ref: string | null): string => (ref ?? '').replace(/^refs\/heads\//, '');

const chooseName = (url: string, branch: string, taken: readonly string[]): string => {
  const toName = (text: string): string =>
    text
      .replace(/[^\w.-]+/g, '-')
      .replace(/^[_.-]+/, '')
      .slice(0, 50);
  const base = toName(toLocation(url).split('/').at(-1) ?? '') || 'portainer';
  const candidates = [
    base,
    ...(branch ? [toName(`${base}-${branch}`)] : []),
    ...taken.map((_, index) => `${base}-${index + 2}`),
  ];
  return candidates.find((name) => !taken.includes(name)) ?? base;
};

/** Portainer returns a password only if it is part of the URL. It must not be printed or stored there. */
const splitCredentials = (text: string): { url: string; username?: string; password?: string } => {
  const [, scheme, userInfo = '', rest] = /^(https?:\/\/)([^/]*)@(.*)$/is.exec(text) ?? [];
  if (scheme === undefined) return { url: text };
  const [user = '', ...secret] = userInfo.split(':').map((part) => decodePercents(part));
  const url = `${scheme}${rest}`;
  // GitHub takes a token in place of the user.
  return secret.length > 0 ? { url, username: user, password: secret.join(':') } : { url, password: user };
};

export const findOrAddRepository = async (
  { session, cluster, options }: ImportContext,
  git: PortainerGitSource,
): Promise<RepositoryResult> => {
  const { url, ...credentials } = splitCredentials(git.url);
  const branch = toBranch(git.ref);
  const { repositories } = await session.request(RepositoriesDocument, { cluster });
  const matches = repositories.filter(
    (item) => toLocation(item.url) === toLocation(url) && toBranch(item.branch) === branch,
  );
  const existing = matches.find((item) => item.url === url) ?? matches[0];
  if (existing) return { name: existing.name, isMissing: false };

  const name = chooseName(
    url,
    branch,
    repositories.map((item) => item.name.toLowerCase()),
  );
  const command = `${sh`skep repo add ${name} ${url}`}${branch && sh` --branch ${branch}`}`;
  if (git.username !== null)
    return {
      problem: `Portainer does not return its git password; run: ${command}${sh` -u ${git.username} --password-stdin`}`,
    };
  const input = { cluster, name, url, branch: branch || undefined, ...credentials };
  const { operation } = await performAction(session, AddRepositoryDocument, input, options, {
    secret: true,
    reviewed: new Set(),
  });
  if (operation.state === 'SUCCEEDED') return { name, isMissing: options.dryRun === true };
  return { problem: `${describeOutcome(operation)}; add it yourself: ${command}` };
};
