// The steps that addRepository and updateRepository share: check the access, store the settings, and fetch.
import { isDeepStrictEqual } from 'node:util';
import type { Run } from '../../../operations/action.ts';
import { catchFailure, Failure, remedy } from '../../../platform/failure.ts';
import { repeatStep } from '../../../platform/next-step.ts';
import { listChanges } from './apply-update.ts';
import { FetchError } from './fetch-error.ts';
import type { RepositoryService } from './repositories.ts';
import { type StoredRepository, toConnection } from './store.ts';

/** The webhook secret is null unless it is new. */
export type SavedRepository = { id: string; webhookSecret: string | null };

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

/** @throws Failure FETCH_FAILED if new settings cannot read the branch. Nothing is saved then. */
export const saveRepository = async (
  repositories: RepositoryService,
  run: Run,
  {
    before,
    after,
    skipCheck,
  }: { before: StoredRepository | null; after: StoredRepository; skipCheck: boolean },
): Promise<SavedRepository> => {
  const { id, name, secrets } = after;
  const isSameAccess =
    before?.branch === after.branch && isDeepStrictEqual(toConnection(before), toConnection(after));
  const hasNewKey = secrets?.deployKey != null && secrets.deployKey !== before?.secrets?.deployKey;
  if (!skipCheck && !isSameAccess)
    await run.step('check', name, () =>
      repositories.checkAccess(after).catch((error: unknown) => {
        if (!(error instanceof FetchError)) throw error;
        // The git server learns a new deploy key only after this operation has returned it.
        if (hasNewKey && error.kind === 'ACCESS_DENIED') return;
        const hint =
          error.kind === 'NOT_INSTALLED'
            ? 'install it there'
            : remedy(
                'correct it, or use skipCheck',
                repeatStep('Correct it, or save it without the check on the command line', '--skip-check'),
              );
        throw new Failure('FETCH_FAILED', `${name} was not saved: ${error.message}`, hint);
      }),
    );
  await repositories.save(after);
  run.changed(id, listChanges(before, after));
  if (isSameAccess || skipCheck || hasNewKey) repositories.fetchInBackground(id);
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
