// Detects git repositories that cannot be fetched.

import { type NextStep, nextStep, type SkepCommand, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { GitSource } from '../../deploy/git/follow/source.ts';
import {
  accountMissingStep,
  describeFetchErrorKind,
  type FetchErrorKind,
} from '../../deploy/git/repository/fetch-error.ts';
import { requiresRsaKey } from '../../deploy/git/repository/providers.ts';
import { getDeployKeyType } from '../../deploy/git/repository/ssh-keys.ts';
import type { StoredRepository } from '../../deploy/git/repository/store.ts';
import { parseRepositoryUrl } from '../../deploy/git/repository/url.ts';
import type { DetectedProblem } from './problem.ts';

/** These do not end by themselves, so they get no grace period. */
const permanentKinds: readonly FetchErrorKind[] = [
  'NOT_INSTALLED',
  'ACCOUNT_MISSING',
  'TOO_LARGE',
  'HOST_KEY_CHANGED',
  'REF_MISSING',
];

const getNextStep = ({ name, url, secrets }: StoredRepository, kind: FetchErrorKind): NextStep => {
  const update = (flags: Record<string, string | true>): SkepCommand => skep.updateRepository(name, flags);
  const show = skep.showRepository(name);
  switch (kind) {
    case 'NOT_INSTALLED':
      return nextStep('Install git and ssh on the Skep server', 'apt-get install git openssh-client');
    case 'ACCOUNT_MISSING':
      return accountMissingStep;
    case 'TOO_LARGE':
      return viewStep('Remove large files from the branch, or raise SKEP_GIT_MAX_MIB', show);
    case 'TIMEOUT':
      return viewStep('Check the git server, or raise SKEP_GIT_SECONDS', show);
    case 'HOST_KEY_CHANGED':
      return viewStep('Verify the new host keys, then trust them', update({ 'scan-host-keys': true }));
    case 'REF_MISSING':
      return viewStep('Push the branch, or follow another', update({ branch: 'BRANCH' }));
    case 'REDIRECTED':
      return viewStep('Save the new URL', update({ url: 'URL' }));
    case 'CERTIFICATE_INVALID':
      return viewStep('Renew the certificate, or save its CA', update({ 'ca-file': 'FILE' }));
    case 'ACCESS_DENIED':
      if (!secrets?.deployKey) return viewStep('Save a new token', update({ 'password-stdin': true }));
      return requiresRsaKey(parseRepositoryUrl(url).host) && getDeployKeyType(secrets.deployKey) !== 'RSA'
        ? viewStep('Create an RSA key, which Azure DevOps needs', update({ 'deploy-key-type': 'rsa' }))
        : viewStep('Add the deploy key on the git server', show);
    default:
      return viewStep('Check the URL and the git server', show);
  }
};

/** @param connectionGraceMs a git server gets four times as long, so that one failed poll is no problem. */
export const detectOverdueFetches = (
  repositories: readonly StoredRepository[],
  sources: readonly GitSource[],
  connectionGraceMs: number,
): DetectedProblem[] =>
  repositories.flatMap((repository): DetectedProblem[] => {
    const { id, clusterId, name, status } = repository;
    if (!status.failure) return [];
    const { kind, message, since } = status.failure;
    return [
      {
        kind: 'FETCH_OVERDUE',
        severity: 'WARNING',
        clusterId,
        subject: { kind: 'REPOSITORY', id, name },
        what: `${name} cannot be fetched, so new commits are not deployed`,
        since,
        cause: message,
        next: getNextStep(repository, kind),
        followers: sources.flatMap(({ repositoryId, stack }) => (repositoryId === id ? stack : [])),
        stackExplanation: {
          cause: describeFetchErrorKind(kind),
          next: viewStep('Check the repository', skep.showRepository(name)),
        },
        graceMs: permanentKinds.includes(kind) ? 0 : 4 * connectionGraceMs,
      },
    ];
  });
