// Detects followed stacks that no longer run what their last sync deployed.
import { formatNames } from '../../../../shared/format-names.ts';
import type { GitSource } from '../../deploy/git/follow/source.ts';
import { listDifferenceWarnings, type StateWarning } from '../../deploy/git/follow/state-warnings.ts';
import type { Repositories } from '../../deploy/git/repository/repository.ts';
import type { DetectedProblem, Severity } from './problem.ts';

type Deps = { repositories: Pick<Repositories, 'get'>; connectionGraceMs: number };

/** Scaling is an everyday operation, and no problem. */
const severitiesByCode: Readonly<Record<string, Severity>> = {
  SERVICES_MISSING: 'WARNING',
  SERVICES_CHANGED: 'WARNING',
  SERVICES_EXTRA: 'NOTE',
  MOUNTED_FILES_CHANGED: 'NOTE',
};

const describeWarning = ({ title, subjects = [] }: StateWarning): string => {
  const names = subjects.map(({ name }) => name);
  return names.length > 0 ? `${title}: ${formatNames(names, 3)}` : title;
};

/** A paused stack is expected to differ. */
export const detectSyncDrift = (deps: Deps, source: GitSource): DetectedProblem[] => {
  const { id, clusterId, stack, pause, status } = source;
  const warnings = listDifferenceWarnings(deps, source).filter(({ code }) => code in severitiesByCode);
  const [first] = warnings;
  const [next, alternative] = first?.nextSteps ?? [];
  if (pause || !first || !next) return [];
  const { isGone } = status;
  return [
    {
      kind: 'SYNC_DRIFT',
      severity: isGone ? 'ERROR' : (severitiesByCode[first.code] ?? 'NOTE'),
      clusterId,
      stack,
      subject: { kind: 'STACK', id, name: stack },
      what: isGone ? `${stack} follows git, but its services are gone` : `${stack} differs from git`,
      since: null,
      cause: warnings.map(describeWarning).join('; '),
      next,
      ...(alternative && { alternative }),
      // A stack that is removed to be deployed again is back by then.
      graceMs: deps.connectionGraceMs,
    },
  ];
};
