// The steps that addRepository and updateRepository share: check the access, store the settings, and fetch.
import { isDeepStrictEqual } from 'node:util';
import type { Run } from '../../../../operations/action.ts';
import { catchFailure, Failure, type Remedy, remedy } from '../../../../platform/failure.ts';
import { repeatStep } from '../../../../platform/next-step.ts';
import { listChanges } from './apply-update.ts';
import { accountMissingStep, FetchError, type FetchErrorKind } from './fetch-error.ts';
import type { RepositoryService } from './repositories.ts';
import { type StoredRepository, toConnection } from './store.ts';

/** The webhook secret is null unless it is new. */
export type SavedRepository = { id: string; webhookSecret: string | null };

type PendingSave = { before: StoredRepository | null; after: StoredRepository; skipCheck: boolean };

const transientKinds: ReadonlySet<FetchErrorKind> = new Set(['UNREACHABLE', 'TIMEOUT', 'OTHER']);

/** The response has the only copy of the webhook secret, so it does not wait for a slow download. */
const maxFetchWaitMs = 15_000;

const fetchOrWarn = async (repositories: RepositoryService, run: Run, id: string, target: string) => {
  const finished = new AbortController();
  const timeoutMs = run.clock.workTimeoutMs(maxFetchWaitMs, maxFetchWaitMs);
  const message = await Promise.race([
    repositories.fetch(id).then(
      () => null,
      (error: unknown) => catchFailure(error).message,
    ),
    run.clock.delay(timeoutMs, finished.signal).then(() => `the fetch of ${target} is still running`),
  ]).finally(() => finished.abort());
  if (message !== null)
    run.warn({ code: 'REPOSITORY_NOT_FETCHED', message: `saved, but ${message}`, target });
};

/**
 * GitLab redirects a URL without `.git`. Skep follows no redirect, but tries a new URL again with that suffix.
 * @returns the repository with the URL that can be read.
 */
const checkWithSuffix = async (
  repositories: RepositoryService,
  repository: StoredRepository,
  isNewUrl: boolean,
): Promise<StoredRepository> => {
  try {
    await repositories.checkAccess(repository);
    return repository;
  } catch (error) {
    const url = repository.url.replace(/(\.git)?\/*$/, '.git');
    const isRedirected = error instanceof FetchError && error.kind === 'REDIRECTED';
    if (!isNewUrl || !isRedirected || url === repository.url) throw error;
    await repositories.checkAccess({ ...repository, url }).catch((cause: unknown) => {
      if (!(cause instanceof FetchError) || cause.kind === 'REDIRECTED') throw cause;
      throw new FetchError(cause.kind, `the URL redirects, and with ${url} ${cause.message}`);
    });
    return { ...repository, url };
  }
};

const getCheckHint = ({ kind }: FetchError): string | Remedy => {
  if (kind === 'NOT_INSTALLED') return 'install it there';
  if (kind === 'ACCOUNT_MISSING')
    return remedy(
      'under systemd, install libnss-systemd there; in a container, leave out --user',
      accountMissingStep,
    );
  return remedy(
    'correct it, or use skipCheck',
    repeatStep('Correct it, or save it without the check on the command line', '--skip-check'),
  );
};

const needsCheck = ({ before, after, skipCheck }: PendingSave): boolean =>
  !skipCheck &&
  !(before?.branch === after.branch && isDeepStrictEqual(toConnection(before), toConnection(after)));

const addsDeployKey = ({ before, after: { secrets } }: PendingSave): boolean =>
  secrets?.deployKey != null && secrets.deployKey !== before?.secrets?.deployKey;

const checkSettings = (
  repositories: RepositoryService,
  pending: PendingSave,
  outcome: string,
): Promise<StoredRepository> => {
  const { before, after } = pending;
  return checkWithSuffix(repositories, after, before?.url !== after.url).catch((error: unknown) => {
    if (!(error instanceof FetchError)) throw error;
    // The git server learns a new deploy key only after this operation has returned it.
    if (addsDeployKey(pending) && error.kind === 'ACCESS_DENIED') return after;
    throw new Failure('FETCH_FAILED', `${after.name} ${outcome}: ${error.message}`, getCheckHint(error), {
      isRetryable: transientKinds.has(error.kind),
    });
  });
};

/**
 * Runs the check of `saveRepository` for a dry run.
 * @returns the repository as it would be saved.
 * @throws Failure FETCH_FAILED
 */
export const predictSave = async (
  repositories: RepositoryService,
  pending: PendingSave,
): Promise<StoredRepository> =>
  needsCheck(pending) ? checkSettings(repositories, pending, 'would not be saved') : pending.after;

/** @throws Failure FETCH_FAILED if new settings cannot read the branch. Nothing is saved then. */
export const saveRepository = async (
  repositories: RepositoryService,
  run: Run,
  pending: PendingSave,
): Promise<SavedRepository> => {
  const { before, after } = pending;
  const { id, name, secrets } = after;
  const [isChecked, hasNewKey] = [needsCheck(pending), addsDeployKey(pending)];
  const checked = isChecked
    ? await run.step('check', name, () => checkSettings(repositories, pending, 'was not saved'))
    : after;
  await repositories.save(checked);
  run.changed(id, listChanges(before, checked));
  if (!isChecked || hasNewKey) repositories.fetchInBackground(id);
  else await fetchOrWarn(repositories, run, id, name);
  if (hasNewKey)
    run.warn({
      code: 'DEPLOY_KEY_NEEDED',
      message: `${name} can be fetched once you add its deploy key on the git server, with read access`,
      target: name,
    });
  const isSameSecret = secrets?.webhookSecret === before?.secrets?.webhookSecret;
  return { id, webhookSecret: isSameSecret ? null : (secrets?.webhookSecret ?? null) };
};
