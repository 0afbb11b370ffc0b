// Says how a followed stack differs from git, or why Skep cannot tell. The texts name only the stack's own objects.

import { formatNames } from '../../../../../shared/format-names.ts';
import { maxSubjects } from '../../../../../shared/max-subjects.ts';
import type { Warning } from '../../../../operations/operation.ts';
import type { WarningCode } from '../../../../operations/warning-codes.ts';
import { serviceSubject, withMessage } from '../../../../platform/finding.ts';
import { mutationStep, type NextStep, nextStep, type SkepCommand } from '../../../../platform/next-step.ts';
import { chain } from '../../../../platform/steps/command.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import { describeFetchErrorKind } from '../repository/fetch-error.ts';
import type { Repositories } from '../repository/repository.ts';
import { toFollowCommand, toSyncCommand } from './blockers.ts';
import type { GitSource, ServiceDifference } from './source.ts';
import { isComparable, listDifferences } from './sync-state.ts';

type Deps = { repositories: Pick<Repositories, 'get'> };
export type StateWarning = Warning & { title: string; nextSteps: readonly NextStep[] };

const toWarning = (
  code: WarningCode,
  stack: string,
  title: string,
  nextSteps: readonly NextStep[],
  services: readonly string[] = [],
): StateWarning => {
  const subjects = services.slice(0, maxSubjects).map((name) => serviceSubject({ serviceId: null, name }));
  const summary = services.length > 0 ? `${title}: ${formatNames(services, 5)}` : title;
  return withMessage({ code, target: stack, title, subjects, nextSteps }, summary);
};

/** A paused stack deploys nothing. */
const withResume = ({ stack, pause }: GitSource, command: SkepCommand): SkepCommand =>
  pause ? chain(skep.resumeStack(stack), command) : command;

const suggestFollow = (deps: Deps, source: GitSource, text: string, ...flags: string[]): NextStep =>
  nextStep(text, withResume(source, toFollowCommand(deps, source, ...flags)));

const suggestUnfollow = ({ stack }: GitSource): NextStep =>
  nextStep('If the stack was removed on purpose, unfollow it', skep.unfollowStack(stack));

const suggestSync = (deps: Deps, source: GitSource, text: string): NextStep =>
  mutationStep(text, withResume(source, toSyncCommand(deps, source)), source.clusterId);

const warnOfServices = (deps: Deps, source: GitSource): StateWarning[] => {
  const { stack, status, options } = source;
  if (status.isGone && !status.isOverridden && !isComparable(status))
    return [
      toWarning(
        'SERVICES_MISSING',
        stack,
        `${stack} has no services, and its newest commit is not deployed`,
        [suggestSync(deps, source, 'Fix what holds up the commit, then sync'), suggestUnfollow(source)],
      ),
    ];
  const differences = listDifferences(status);
  const warn = (
    kind: ServiceDifference['kind'],
    title: string,
    listSteps: (names: string[]) => NextStep[],
  ): StateWarning[] => {
    const names = differences.flatMap((difference) => (difference.kind === kind ? difference.service : []));
    return names.length > 0 ? [toWarning(`SERVICES_${kind}`, stack, title, listSteps(names), names)] : [];
  };
  const keepOrRevert = (): NextStep[] => [
    nextStep('To keep the change, commit it'),
    suggestSync(deps, source, 'To revert it, sync'),
  ];
  return [
    ...warn('MISSING', `${stack} lacks services that git has`, (names) => [
      suggestSync(deps, source, 'Deploy them again'),
      names.length === status.attempt?.services?.length
        ? suggestUnfollow(source)
        : nextStep('If they were removed on purpose, remove them from git too'),
    ]),
    ...warn('CHANGED', `${stack} has services that were changed outside git`, keepOrRevert),
    ...warn('SCALED', `${stack} has services that were scaled outside git`, keepOrRevert),
    ...warn('EXTRA', `${stack} runs services that git does not have`, () => [
      nextStep('To keep them, commit them'),
      options?.deploy.prune
        ? suggestSync(deps, source, 'To remove them, sync')
        : suggestFollow(deps, source, 'Remove them, now and in later syncs', '--prune'),
    ]),
  ];
};

const warnOfMountedFiles = (deps: Deps, source: GitSource): StateWarning[] => {
  const { stack, status } = source;
  const paths = status.mountedFiles?.changed ?? [];
  if (paths.length === 0) return [];
  const title = `a commit changed ${formatNames(paths, 3)}, but ${stack} mounts the copy on its nodes`;
  return [
    toWarning('MOUNTED_FILES_CHANGED', stack, title, [
      suggestFollow(deps, source, 'Update that copy, then confirm it'),
      suggestFollow(deps, source, 'Or deliver committed files as read-only configs', '--mounts-as-configs'),
    ]),
  ];
};

/** The most serious difference comes first. */
export const listDifferenceWarnings = (deps: Deps, source: GitSource): StateWarning[] => [
  ...warnOfServices(deps, source),
  ...warnOfMountedFiles(deps, source),
];

/** Stacks with the same cause get the same title, so that clients can show it once. */
export const listReadWarnings = ({ repositories }: Deps, source: GitSource): StateWarning[] => {
  const { stack, repositoryId, status } = source;
  const { fetchError = null, hasReadCluster = true } = status.reads ?? {};
  const name = repositories.get(repositoryId)?.name ?? repositoryId;
  const warnings: StateWarning[] = [];
  if (fetchError) {
    const title = `${name} cannot be fetched, so new commits are not deployed: ${describeFetchErrorKind(fetchError)}`;
    const step = nextStep('Check the repository', skep.showRepository(name));
    warnings.push(toWarning('FETCH_FAILED', stack, title, [step]));
  }
  if (!hasReadCluster) {
    const title = 'Skep could not read the services yet, so they may differ from git';
    warnings.push(toWarning('SERVICES_NOT_READ', stack, title, [nextStep('See why', skep.listProblems())]));
  }
  return warnings;
};
