// The reasons why a fetch fails, and how they are recognized in the output of git and ssh.
import { redactText } from '../../../../../shared/redact.ts';
import { Failure } from '../../../../platform/failure.ts';
import { type NextStep, nextStep } from '../../../../platform/next-step.ts';
import type { ProgramResult } from './run-program.ts';

/** The cause of each kind, worded like a message. */
export const fetchErrorKinds = {
  NOT_INSTALLED: 'the server lacks git or ssh',
  ACCOUNT_MISSING: 'the server runs with a user id that has no account, and ssh needs one',
  UNREACHABLE: 'the git server cannot be reached, or reports an error',
  TIMEOUT: 'the fetch took longer than SKEP_GIT_SECONDS',
  TOO_LARGE: 'the commit is larger than SKEP_GIT_MAX_MIB, or has too many files',
  ACCESS_DENIED: 'the git server refused the credentials, or has no such repository',
  CERTIFICATE_INVALID: 'the TLS certificate of the git server is not trusted',
  HOST_KEY_CHANGED: 'the SSH host key is not one of the trusted keys',
  REDIRECTED: 'the git server redirects to another URL',
  REF_MISSING: 'the branch or tag does not exist',
  OTHER: 'git reports an error',
} as const;
export type FetchErrorKind = keyof typeof fetchErrorKinds;

/** For those who may not see the repository. The message of a failure can have its URL, or any text of the git server. */
export const describeFetchErrorKind = (kind: FetchErrorKind): string => fetchErrorKinds[kind];

export class FetchError extends Failure {
  readonly kind: FetchErrorKind;

  constructor(kind: FetchErrorKind, message: string) {
    super('FETCH_FAILED', message);
    this.kind = kind;
  }
}

/** Leaves only the kind of a FetchError, for those who may not see the repository. */
export const withoutFetchDetails = (error: unknown, repositoryName: string): unknown =>
  error instanceof FetchError
    ? new FetchError(error.kind, `cannot fetch ${repositoryName}: ${describeFetchErrorKind(error.kind)}`)
    : error;

export const notInstalled = (program: 'git' | 'ssh'): FetchError =>
  new FetchError('NOT_INSTALLED', `${program} is not installed on the Skep server`);

/** The systemd unit of 0.3.0 and earlier has a dynamic user, whom only this package makes known. */
export const accountMissingStep: NextStep = nextStep(
  'In a container, leave out --user. Under systemd, install this on the Skep server',
  'apt-get install libnss-systemd',
);

export const refMissing = (ref: string): FetchError =>
  new FetchError(
    'REF_MISSING',
    ref === 'HEAD'
      ? 'the repository is empty, or has no default branch'
      : `${ref.replace(/^refs\/heads\//, 'the branch ').replace(/^refs\/tags\//, 'the tag ')} does not exist`,
  );

/** Replaces control characters, which could forge lines or terminal output. */
export const toPrintable = (text: string, maxLength: number): string =>
  Buffer.from(text.slice(0, maxLength))
    .toString()
    .replace(/[\p{Cc}\u202a-\u202e\u2066-\u2069]+/gu, ' ')
    .trim();

/** The first match counts. */
const knownErrors: readonly (readonly [pattern: RegExp, kind: FetchErrorKind, message: string])[] = [
  [/Host key verification failed/, 'HOST_KEY_CHANGED', 'the host key is not one of the trusted keys'],
  [/No user exists for uid/, 'ACCOUNT_MISSING', 'ssh finds no account for the user id of the Skep server'],
  [
    /Permission denied \(|Public key authentication failed/,
    'ACCESS_DENIED',
    'the git server refused the deploy key',
  ],
  [/Authentication failed|returned error: 40[13]/, 'ACCESS_DENIED', 'the git server refused access'],
  [/could not read (Username|Password)/, 'ACCESS_DENIED', 'the git server asks for a user name and token'],
  [
    /repository .*not found|does not appear to be a git repo|could not be found|cannot find repository|TF401019/i,
    'ACCESS_DENIED',
    'the repository does not exist, or the credentials may not read it',
  ],
  [/returned error: 30\d/, 'REDIRECTED', 'the git server redirects; use the URL that it shows for cloning'],
  [
    /certificate (verification|problem|subject name)|verification failed|no alternative certificate/i,
    'CERTIFICATE_INVALID',
    'the certificate of the git server is expired, for another name, or from an unknown CA',
  ],
];

const findErrorLine = (stderr: string): string => {
  const lines = stderr.split(/[\r\n]+/).filter((line) => line.trim() !== '');
  const index = lines.findIndex((text) => /^(fatal|error|ssh):/i.test(text));
  // Git ends each failure of ssh with this sentence. The cause is before it, and may be framed by lines of symbols.
  const cause = lines[index]?.includes('Could not read from remote')
    ? lines.slice(0, index).findLast((text) => /[a-z]/i.test(text.replace(/^remote:/, '')))
    : undefined;
  const line = cause ?? lines[index] ?? lines[0] ?? 'git failed';
  // A duration would make every attempt look like a new error.
  return line.replace(/^fatal: (unable to access '.*?': )?| after \d+ ms/g, '');
};

/** @param secrets are removed from the message, because a git server may repeat them. */
export const toFetchError = (
  { outcome, stderr }: ProgramResult,
  ref: string,
  secrets: readonly string[],
): FetchError => {
  if (outcome === 'notInstalled') return notInstalled('git');
  if (/\bssh: (command )?not found/.test(stderr)) return notInstalled('ssh');
  if (/couldn't find remote ref|not our ref|unadvertised object/i.test(stderr)) return refMissing(ref);
  const known = knownErrors.find(([pattern]) => pattern.test(stderr));
  if (known) return new FetchError(known[1], known[2]);
  const isRemote = /unable to access|Could not read from remote|RPC failed|remote error/.test(stderr);
  const message = toPrintable(findErrorLine(redactText(stderr, secrets)), 300);
  return new FetchError(isRemote ? 'UNREACHABLE' : 'OTHER', message);
};
