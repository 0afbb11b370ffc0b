// Detects what is left to do after a rebuild, and a rebuild that has stopped halfway.
import type { Operation } from '../../operations/operation.ts';
import type { Log } from '../../platform/log.ts';
import { pruneFollowUps } from '../recovery/open-follow-ups.ts';
import { describeRemainingWork, type RemainingWorkDeps } from '../recovery/remaining-work.ts';
import type { Finding } from './problem.ts';

export const detectUnfinishedRebuilds = async (
  deps: RemainingWorkDeps & { log: Log },
  operations: readonly Operation[],
): Promise<Finding[]> => {
  const { rebuilds, clusters, log } = deps;
  // The list of problems must also work while the database does not.
  for (const record of rebuilds.list())
    await pruneFollowUps(deps, record).catch((err) =>
      log.warn({ err }, 'the steps after a rebuild were not checked'),
    );
  return rebuilds.list().flatMap((record) => {
    const { from, into, isTakenOver, followUps = [] } = record;
    const isRunning = operations.some(
      ({ action, clusterId }) => action === 'rebuildCluster' && clusterId === into,
    );
    if (isRunning && !isTakenOver) return [];
    return describeRemainingWork(deps, record, followUps).map(
      ({ kind, name, ...work }): Finding => ({
        ...work,
        kind: 'REBUILD_UNFINISHED',
        severity: !isTakenOver ? 'ERROR' : kind === 'forget' ? 'NOTE' : 'WARNING',
        clusterId: into,
        ...(kind === 'stack' && name
          ? { stack: name, subject: { kind: 'STACK', id: `${into}/${name}`, name } }
          : {
              // A missing service has no id and no page, so its cluster is the subject.
              topic: ['rebuild', kind, name ?? from].join('-'),
              subject: { kind: 'CLUSTER', id: into, name: clusters.find(into)?.name ?? into },
            }),
        since: null,
        graceMs: 0,
      }),
    );
  });
};
