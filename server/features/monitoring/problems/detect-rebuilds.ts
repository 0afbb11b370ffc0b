// Detects what is left to do during and after a rebuild, and withdraws the advice that would harm one.

import type { MutationName } from '../../../../shared/generated/mutations.ts';
import type { Operation } from '../../../operations/operation.ts';
import type { Log } from '../../../platform/log.ts';
import { type NextStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { isReplacedCluster, listLostHosts } from '../../disaster-recovery/recovery/lost-hosts.ts';
import { pruneFollowUps } from '../../disaster-recovery/recovery/open-follow-ups.ts';
import type { RebuildRecord } from '../../disaster-recovery/recovery/rebuild-records.ts';
import {
  describeRemainingWork,
  type RemainingWork,
  type RemainingWorkDeps,
} from '../../disaster-recovery/recovery/remaining-work.ts';
import { type DetectedProblem, getProblemId, type Severity } from './problem.ts';

const severityByWork: Partial<Record<RemainingWork['kind'], Severity>> = {
  stop: 'ERROR',
  continue: 'ERROR',
  host: 'NOTE',
  forget: 'NOTE',
};

const findRebuild = (operations: readonly Operation[], into: string | null): Operation | undefined =>
  operations.find(({ traits, clusterId }) => traits?.wholeCluster === 'rebuilds' && clusterId === into);

const suggestWaiting = ({ id }: Operation, text = 'Wait for the rebuild'): NextStep =>
  viewStep(text, skep.waitForOperation(id));

const toFinding = (
  { clusters }: RemainingWorkDeps,
  { from, into }: RebuildRecord,
  { kind, name = from, hostId, ...work }: RemainingWork,
): DetectedProblem => ({
  ...work,
  kind: kind === 'stop' ? 'OLD_SWARM_RUNNING' : 'REBUILD_UNFINISHED',
  severity: severityByWork[kind] ?? 'WARNING',
  clusterId: into,
  ...(kind === 'stack'
    ? { stack: name, subject: { kind: 'STACK', id: `${into}/${name}`, name } }
    : hostId
      ? { subject: { kind: 'HOST', id: hostId, name } }
      : {
          // A missing service has no id and no page, so its cluster is the subject.
          topic: ['rebuild', kind, name].join('-'),
          subject: { kind: 'CLUSTER', id: into, name: clusters.find(into)?.name ?? into },
        }),
  since: null,
  graceMs: 0,
});

/** Until the takeover, the grants and channels of teams name only the lost cluster. */
const toLostClusterFinding = ({ from, name }: RebuildRecord, finding: DetectedProblem): DetectedProblem => ({
  ...finding,
  clusterId: from,
  subject: { kind: 'CLUSTER', id: from, name },
  what: `services of ${name} may be down until its rebuild has finished`,
  causedBy: getProblemId(finding),
});

export const detectUnfinishedRebuilds = async (
  deps: RemainingWorkDeps & { log: Log },
  operations: readonly Operation[],
): Promise<DetectedProblem[]> => {
  const { rebuilds, log } = deps;
  // The list of problems must also work while the database does not.
  for (const record of rebuilds.list())
    await pruneFollowUps(deps, record).catch((err) =>
      log.warn({ err }, 'the steps after a rebuild were not checked'),
    );
  return rebuilds.list().flatMap((record) =>
    describeRemainingWork(deps, record, record.followUps ?? []).flatMap((work) => {
      if (work.kind !== 'continue') return toFinding(deps, record, work);
      const running = findRebuild(operations, record.into);
      const finding = toFinding(deps, record, {
        ...work,
        ...(running && {
          cause: 'it is running, and the hosts have left the old swarm',
          next: suggestWaiting(running),
        }),
      });
      return [finding, toLostClusterFinding(record, finding)];
    }),
  );
};

const serviceChanges: ReadonlySet<unknown> = new Set<MutationName>([
  'updateService',
  'scaleService',
  'rollbackService',
  'rollbackStack',
]);

const changesService = ({ calls = [], view }: NextStep): boolean =>
  view?.kind === 'SERVICE_EDITOR' || calls.some(({ mutation }) => serviceChanges.has(mutation));

/** A change of a service fails the rebuild that still waits for it. */
const deferToRebuild = (finding: DetectedProblem, rebuild: Operation): DetectedProblem => {
  const text = `Wait for the rebuild. To change ${finding.subject.name} now, cancel it and run it again afterwards`;
  const next = suggestWaiting(rebuild, text);
  const { alternative: _, stackExplanation, ...rest } = finding;
  return {
    ...rest,
    next,
    ...(stackExplanation && { stackExplanation: { cause: stackExplanation.cause, next } }),
  };
};

/** Drops the findings whose steps would revive a replaced swarm, unless a user has adopted it again. */
export const refineForRebuilds = (
  deps: RemainingWorkDeps,
  operations: readonly Operation[],
  findings: DetectedProblem[],
): DetectedProblem[] => {
  const records = deps.rebuilds.list();
  if (records.length === 0) return findings;
  const lostHostIds = new Set(records.flatMap((record) => listLostHosts(deps, record)).map(({ id }) => id));
  const isAbandoned = ({ clusterId, subject }: DetectedProblem): boolean =>
    subject.kind === 'HOST'
      ? lostHostIds.has(subject.id)
      : isReplacedCluster(deps, clusterId) && deps.clusters.find(clusterId ?? '')?.adoptedAt === null;
  return findings.flatMap((finding) => {
    const { kind, subject, clusterId, next } = finding;
    if (kind === 'REBUILD_UNFINISHED' || kind === 'OLD_SWARM_RUNNING') return finding;
    if (isAbandoned(finding)) return [];
    const rebuild = subject.kind === 'SERVICE' && changesService(next) && findRebuild(operations, clusterId);
    return rebuild ? deferToRebuild(finding, rebuild) : finding;
  });
};
