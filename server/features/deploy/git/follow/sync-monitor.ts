// Checks whether each followed stack still runs what its last sync deployed, and whether Skep can know that. A stack is
// read again only after a write to one of its services, or a review of its versions. Differences are never reverted.
import { isDeepStrictEqual } from 'node:util';
import { groupBy } from '../../../../../shared/group-by.ts';
import { createConcurrencyLimit } from '../../../../platform/concurrency-limit.ts';
import { Failure } from '../../../../platform/failure.ts';
import { createLoop } from '../../../../platform/loop.ts';
import type { Platform } from '../../../../platform/platform.ts';
import { getStackName } from '../../../../swarm/clusters/object-rules/stack-scope.ts';
import { readNetworks } from '../../../../swarm/networks/network.ts';
import { readStackHistory } from '../../stacks/history.ts';
import { readStackServices } from '../../stacks/stack-state.ts';
import { compareServices } from './compare-services.ts';
import type { HeadInputsCache } from './head-inputs.ts';
import { findLateFailure } from './late-failure.ts';
import type { GitSource, LateFailure, ReadStatus, ServiceDifference } from './source.ts';
import type { GitSources } from './store.ts';
import { isComparable } from './sync-state.ts';
import { planHeadSpecs, readStoredSpecs, type SyncedSpecsDeps } from './synced-specs.ts';

export type SyncMonitorDeps = SyncedSpecsDeps & Pick<Platform, 'clock' | 'log'> & { gitSources: GitSources };
export type SyncMonitor = ReturnType<typeof createSyncMonitor>;

type Comparison = {
  /** The idempotency key of the sync with which the stack was compared. */
  attemptKey: string | undefined;
  revision: string;
  /** False if only the names of the services could be compared. */
  hasSpecs: boolean;
  differences: ServiceDifference[];
  lateFailure: LateFailure | null;
  /** How often the stack's versions had been reviewed when the comparison began. */
  reviewCount: number;
};

const intervalMs = 5_000;
const minIntervalMs = 500;
const maxConcurrentReads = 4;

const toRevision = (services: readonly { id: string; version: number }[]): string =>
  services
    .map(({ id, version }) => `${id} ${version}`)
    .sort()
    .join();

export const createSyncMonitor = (deps: SyncMonitorDeps, headInputs: HeadInputsCache) => {
  const { gitSources, repositories, clusters, services, state, clock, log } = deps;
  const comparisons = new Map<string, Comparison>();
  const reviewCounts = new Map<string, number>();
  const getReviewCount = ({ id }: GitSource): number => reviewCounts.get(id) ?? 0;
  const limitReads = createConcurrencyLimit(maxConcurrentReads);
  const loop = createLoop({
    intervalMs,
    minIntervalMs,
    onError: (err) => log.error({ err }, 'followed stacks were not compared with git'),
    clock,
  });

  const isReadable = (clusterId: string): boolean =>
    clusters.find(clusterId)?.dissolvedAt === null && services.isCurrent(clusterId);

  const getFetchError = ({ repositoryId }: GitSource): ReadStatus['fetchError'] =>
    repositories.get(repositoryId)?.fetchError ?? null;

  const hasSyncedFilesAtHead = (source: GitSource): boolean =>
    getFetchError(source) === null &&
    headInputs.hasReadHead(source) &&
    source.status.inputIssue === null &&
    source.status.inputHash === source.status.attempt?.inputHash;

  const findComparison = (source: GitSource): Comparison | null => {
    const comparison = comparisons.get(source.id);
    if (!comparison || comparison.attemptKey !== source.status.attempt?.idempotencyKey) return null;
    return comparison.hasSpecs || !hasSyncedFilesAtHead(source) ? comparison : null;
  };

  const readComparison = async (source: GitSource): Promise<Comparison> => {
    const { clusterId, stack, status } = source;
    const reviewCount = getReviewCount(source);
    const history = await readStackHistory(deps.versions, clusterId, stack);
    const specs =
      (await readStoredSpecs(history, source)) ??
      (hasSyncedFilesAtHead(source) ? await planHeadSpecs(deps, source) : null);
    const live = await readStackServices(deps, clusterId, stack);
    // A network exists before the service that uses it, so this later read has its name.
    const { networks } = await readNetworks(deps, clusterId, true);
    const declared = status.attempt?.services ?? [];
    return {
      attemptKey: status.attempt?.idempotencyKey,
      revision: toRevision(live),
      hasSpecs: specs !== null,
      differences: await compareServices(declared, specs ?? new Map(), { services: live, networks }),
      lateFailure: findLateFailure(deps, source, history, live),
      reviewCount,
    };
  };

  const compare = async (source: GitSource): Promise<void> => {
    if (source.status.attempt?.services === undefined) return;
    const comparison = await readComparison(source).catch((err: unknown) => {
      if (!(err instanceof Failure) && !loop.signal.aborted)
        log.error({ err, stack: source.stack }, 'a stack was not compared with git');
      return null;
    });
    // A sync that began meanwhile makes its own comparison.
    const attempt = gitSources.get(source.id)?.status.attempt;
    if (attempt?.idempotencyKey !== source.status.attempt?.idempotencyKey) return;
    if (comparison) comparisons.set(source.id, comparison);
    else comparisons.delete(source.id);
  };

  const checkIsGone = (
    { clusterId, stack, status }: GitSource,
    differences: readonly ServiceDifference[],
    isClusterReadable: boolean,
  ): boolean => {
    const declared = status.attempt?.services ?? [];
    if (!status.synced || status.isOverridden || declared.length === 0) return false;
    if (isComparable(status))
      return differences.filter(({ kind }) => kind === 'MISSING').length === declared.length;
    if (!isClusterReadable) return status.isGone ?? false;
    return !state.services(clusterId).some((service) => getStackName(service) === stack);
  };

  /** The differences that were known last stay while the cluster cannot be read. */
  const withObservations = (
    source: GitSource,
    isClusterReadable = isReadable(source.clusterId),
  ): GitSource => {
    const { status } = source;
    const comparison = findComparison(source);
    const reads: ReadStatus = {
      fetchError: getFetchError(source),
      hasReadBranch: headInputs.hasReadHead(source),
      hasReadCluster: isClusterReadable && (comparison !== null || !isComparable(status)),
    };
    const differences = isComparable(status) ? (comparison?.differences ?? status.differences ?? []) : [];
    const lateFailure = comparison ? comparison.lateFailure : (status.lateFailure ?? null);
    const isGone = checkIsGone(source, differences, isClusterReadable);
    return { ...source, status: { ...status, reads, differences, lateFailure, isGone } };
  };

  const checkCluster = async (clusterId: string, sources: readonly GitSource[]): Promise<void> => {
    if (isReadable(clusterId)) {
      const cachedByStack = groupBy(state.services(clusterId), (service) => getStackName(service) ?? '');
      const isOutdated = (source: GitSource): boolean => {
        if (!isComparable(source.status)) return false;
        const comparison = findComparison(source);
        return (
          comparison?.reviewCount !== getReviewCount(source) ||
          comparison.revision !== toRevision(cachedByStack.get(source.stack) ?? [])
        );
      };
      await Promise.all(
        sources
          .filter(isOutdated)
          .map((source) => limitReads(async () => (loop.signal.aborted ? undefined : compare(source)))),
      );
    } else for (const { id } of sources) comparisons.delete(id);
    if (loop.signal.aborted) return;
    // Storing them sends the events and updates the problems. A commit that is being read must cause neither.
    const listChanged = (): GitSource[] => {
      const isClusterReadable = isReadable(clusterId);
      return gitSources.list(clusterId).flatMap((source) => {
        const observed = withObservations(source, isClusterReadable);
        const isSame = isDeepStrictEqual(observed.status, source.status);
        return isSame || headInputs.isRefreshing(source.repositoryId) ? [] : [observed];
      });
    };
    if (listChanged().length > 0) await gitSources.save(listChanged);
  };

  const runPass = async (): Promise<void> => {
    for (const bySource of [comparisons, reviewCounts])
      for (const id of bySource.keys()) if (!gitSources.get(id)) bySource.delete(id);
    const sourcesByCluster = groupBy(gitSources.list(), ({ clusterId }) => clusterId);
    await Promise.all([...sourcesByCluster].map(([clusterId, sources]) => checkCluster(clusterId, sources)));
  };

  return {
    /** Returns the source with what is known now. Its stored status follows within a second. */
    observe: (source: GitSource): GitSource => withObservations(source),
    /** Call it before a successful attempt is closed, so that the end of the sync already has the right state. */
    compare,
    getLastChange: headInputs.getLastChange,
    wake: loop.wake,
    start: (): void => {
      gitSources.onChange(loop.wake);
      repositories.onChange(loop.wake);
      clusters.onChange(loop.wake);
      state.onChange(loop.wake);
      deps.versions.onReviewed(({ clusterId, kind, name }) => {
        const source = kind === 'STACK' && gitSources.find(clusterId, name);
        if (!source) return;
        reviewCounts.set(source.id, getReviewCount(source) + 1);
        loop.wake();
      });
      loop.start(runPass);
    },
    stop: loop.stop,
  };
};
