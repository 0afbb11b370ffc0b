// Validates the URL of a repository and the names of its refs, before any of them reaches git.
import { isLoopbackHost } from '../../../../../shared/loopback.ts';
import { type Failure, invalidInput } from '../../../../platform/failure.ts';
import { isLinkLocal } from '../../../../platform/outbound-url.ts';

export type RepositoryUrl = {
  /** The URL that is stored and passed to git. */
  href: string;
  protocol: 'https' | 'http' | 'ssh';
  /** An IPv6 address has no brackets. */
  host: string;
  port: number;
};

const defaultPorts = { https: 443, http: 80, ssh: 22 };
/** `git@example.org:team/infra.git` */
const scpPattern = /^((?:[^@/:]+@)?(?:\[[\da-f:.]+\]|[^@/:[\]]+)):(?![:]|\/\/)(.+)$/i;

/** The URL may contain a token, so the message does not repeat it. */
const invalidUrl = (problem: string, hint: string | null = null): Failure =>
  invalidInput('input.url', `the URL ${problem}`, hint, { inputProblem: problem });

const parseHost = (url: URL): string => {
  // Only the parser for HTTP normalizes the other notations of an IP address.
  const host = URL.parse(`http://${url.hostname}`)?.hostname.replace(/^\[(.*)\]$/, '$1') ?? '';
  if (!/^[\w:][\w.:-]*$/.test(host) || url.hostname.includes('%')) throw invalidUrl('has no valid host');
  if (isLinkLocal(host)) throw invalidUrl('has a link-local address, where clouds serve credentials');
  return host;
};

/**
 * Accepts HTTPS, SSH in both notations, and plain HTTP to this machine.
 * @throws Failure BAD_USER_INPUT
 */
export const parseRepositoryUrl = (input: string): RepositoryUrl => {
  const text = input.trim();
  const [, authority, scpPath] = scpPattern.exec(text) ?? [];
  const url = URL.parse(authority ? `ssh://${authority}/${scpPath}` : text);
  const protocol = url?.protocol.slice(0, -1);
  const isSupported = protocol === 'https' || protocol === 'http' || protocol === 'ssh';
  if (!url || !isSupported || /[\s\p{Cc}\\]/u.test(text) || /^(file|https?|ssh)$/i.test(authority ?? ''))
    throw invalidUrl(
      'is not an HTTPS or SSH URL',
      'use https://example.org/team/infra.git or git@example.org:team/infra.git',
    );
  if (url.password !== '' || (protocol !== 'ssh' && url.username !== ''))
    throw invalidUrl('contains a user name or token', 'remove it from the URL, and pass it separately');
  if (!/^(\w[\w.+-]*)?$/.test(url.username)) throw invalidUrl('has an invalid user name');
  if (/[?#]/.test(text) || url.pathname.length < 2 || url.pathname.startsWith('/-'))
    throw invalidUrl('must end with the path of the repository');
  const host = parseHost(url);
  if (protocol === 'http' && !isLoopbackHost(url.hostname))
    throw invalidUrl('uses plain HTTP, which is allowed only for this machine', 'use HTTPS or SSH');
  const port = url.port === '' ? defaultPorts[protocol] : Number(url.port);
  return { href: authority ? text : url.href, protocol, host, port };
};

/** Credentials and host keys belong to one origin. */
export const isSameOrigin = (a: RepositoryUrl, b: RepositoryUrl): boolean =>
  a.protocol === b.protocol && a.host === b.host && a.port === b.port;

/** Follows https://git-scm.com/docs/git-check-ref-format, and also refuses what git could read as an option. */
export const isValidRef = (ref: string): boolean =>
  ref.length <= 255 &&
  !/[\s\p{Cc}~^:?*[\\]|\.\.|@\{|^[-+]|^@$|\.$/u.test(ref) &&
  ref.split('/').every((part) => part !== '' && !part.startsWith('.') && !part.endsWith('.lock'));

/** Whether it is a full hash, of SHA-1 or SHA-256. */
export const isCommitId = (ref: string): boolean => /^([\da-f]{40}|[\da-f]{64})$/i.test(ref);

/** A short name is always a branch. Git would prefer a tag, with which a branch's protection can be bypassed. */
export const toFullRef = (branch: string | null): string => {
  if (branch === null || branch === 'HEAD') return 'HEAD';
  return branch.startsWith('refs/') ? branch : `refs/heads/${branch}`;
};
