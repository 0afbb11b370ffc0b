// Lists what is lost when a source is removed. The warnings have names, and never the values of variables or files.

import { formatNames } from '../../../../../shared/format-names.ts';
import { maxSubjects } from '../../../../../shared/max-subjects.ts';
import { sh } from '../../../../../shared/shell-quote.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { stackSubject, withMessage } from '../../../../platform/finding.ts';
import type { NextStep } from '../../../../platform/next-step.ts';
import { describeResource } from '../../../../swarm/approvals/approval.ts';
import type { SourceOptions } from '../inputs/source-options.ts';
import { type RightsDeps, toSourceActor } from './rights.ts';
import type { GitSource } from './source.ts';

const code = 'SOURCE_FORGOTTEN';

/** Returns the flags of `skep stack follow` for the options that differ from their defaults. */
const listOptionFlags = ({
  paths,
  readsDotEnv,
  mountsAsConfigs,
  hostFolder,
  deploy,
}: SourceOptions): string[] =>
  [
    ...paths.map((path) => sh`-c ${path}`),
    !readsDotEnv && '--dot-env=false',
    mountsAsConfigs && '--mounts-as-configs',
    hostFolder && sh`--host-folder ${hostFolder}`,
    deploy.prune && '--prune',
    deploy.resolveImage !== 'CHANGED' &&
      sh`--resolve-image ${(deploy.resolveImage ?? 'ALWAYS').toLowerCase()}`,
    deploy.requireDigest && '--require-digest',
    deploy.rerunJobs && '--rerun-jobs',
    !deploy.rollbackOnFailure && '--rollback-on-failure=false',
    deploy.deadlineSeconds !== undefined && sh`--deadline ${deploy.deadlineSeconds}s`,
  ].flatMap((flag) => flag || []);

const formatOptions = (
  { repositories }: RightsDeps,
  { repositoryId, options, isManual }: GitSource,
): string =>
  [
    sh`--repo ${repositories.get(repositoryId)?.name ?? repositoryId}`,
    ...(options ? listOptionFlags(options) : []),
    ...(isManual ? ['--manual'] : []),
  ].join(' ');

/** An approval that amounts to root names the source's actor, and so does not pass to a later source. */
const listOwnApprovals = (deps: RightsDeps, source: GitSource): string[] =>
  deps.approvals
    .listUsable(toSourceActor(deps, source), source.clusterId, source.stack)
    .filter(({ grantees }) => grantees !== null)
    .map(describeResource);

/** Returns one warning for each kind of setting. The last one has the steps. */
export const warnAboutForgottenSource = (
  deps: RightsDeps,
  source: GitSource,
  nextSteps: readonly NextStep[],
): Warning[] => {
  const { stack, options } = source;
  const losses = Object.entries({
    'its variables': Object.keys(options?.variables ?? {}).sort(),
    'its local files': options?.localFiles.map(({ path }) => path) ?? [],
    'which variables of the repository it may use': options?.confirmedVariables ?? [],
    'its approvals that amount to root': listOwnApprovals(deps, source),
    'its options': [formatOptions(deps, source)],
  }).filter(([, names]) => names.length > 0);
  return losses.map(([noun, names], index) =>
    withMessage({
      code,
      target: stack,
      title: `unfollowing ${stack} forgets ${noun}: ${formatNames(names, maxSubjects)}`,
      subjects: [stackSubject(stack)],
      nextSteps: index === losses.length - 1 ? nextSteps : [],
    }),
  );
};

/** Returns the warning for a cluster that is forgotten with these sources. */
export const warnAboutForgottenSources = (sources: readonly GitSource[]): Warning[] => {
  if (sources.length === 0) return [];
  const stacks = formatNames(sources.map(({ stack }) => stack));
  return [
    withMessage({
      code,
      target: null,
      title: `this also forgets the cluster’s git repositories, and the variables, local files and options of ${stacks}`,
      subjects: sources.slice(0, maxSubjects).map(({ stack }) => stackSubject(stack)),
    }),
  ];
};
