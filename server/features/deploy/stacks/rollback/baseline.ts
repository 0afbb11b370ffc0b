// The state of a stack before a change: whether it must be saved, and to which state a failure returns.

import type { Run } from '../../../../operations/action.ts';
import { ignoreFailure } from '../../../../platform/failure.ts';
import type { ManagerDeps } from '../../../../swarm/clusters/managers/query-manager.ts';
import type { ServiceRead } from '../../../../swarm/services/read.ts';
import { hasFailed, isPaused } from '../../../../swarm/services/rollout/rollout-status.ts';
import { hasConverged } from '../../../../swarm/services/rollout/verdict.ts';
import {
  emptyContent,
  isGoodVersion,
  type ObservedOutcome,
  type RecordedKinds,
  type Version,
  type VersionContent,
} from '../../../../swarm/versions/version.ts';
import { withConfigData } from '../config-data.ts';
import { type Drift, findLastGood, type StackHistory } from '../history.ts';
import type { StacksDeps } from '../plan/checks.ts';
import { diffServiceSpec } from '../plan/compare.ts';
import { hasUnprovenRelease } from '../releases/unproven.ts';
import { createNetworkNameResolver, isJobSpec, type StackState } from '../stack-state.ts';
import { toCurrentContent } from '../version-content.ts';
import { readCurrentKinds } from './restored-kinds.ts';

export type BaselineDeps = ManagerDeps &
  Pick<StacksDeps, 'clusters' | 'services' | 'state' | 'versions' | 'clock'>;

export type Baseline = {
  /** The current state, or null if Skep need not save it or mark it as good before the first write. */
  observed: { content: VersionContent; outcome: ObservedOutcome; isStored: boolean } | null;
  /** The state to return to. `number` is null if no version has it. */
  restore: { number: number | null; content: VersionContent };
  kinds: RecordedKinds;
  /** The target of the next default rollback, which the versions of this change must not push out. */
  retainedNumber?: number | undefined;
};

const isFailing = ({ service, tasks, upToDate }: ServiceRead): boolean =>
  isPaused(service) || tasks.some((task) => upToDate.has(task.id) && hasFailed(task));

/**
 * Whether the newest version is good, and others have since deployed tasks that fail. A change that replaces no
 * tasks, such as scaling, is not the cause of a failure.
 */
export const hasFailingDrift = async (
  { services, clock }: StacksDeps,
  { subject, versions: [newest] }: StackHistory,
  current: StackState,
  drift: Drift,
): Promise<boolean> => {
  if (!newest || !isGoodVersion(newest) || drift.newest === null) return false;
  const networkName = createNetworkNameResolver(current);
  const replaced = current.services.filter(({ name, spec }) => {
    if (!drift.services.has(name) || isJobSpec(spec)) return false;
    const stored = drift.services.get(name);
    return !stored || diffServiceSpec({ spec: stored }, spec, networkName).restartsTasks;
  });
  const reads = await Promise.all(replaced.map(({ id }) => services.one(subject.clusterId, id)));
  return reads.some((read) => read !== null && isFailing(read) && !hasConverged(clock, read));
};

/** @param verify whether to read the tasks of a state that is not known to be good. */
export const planBaseline = async (
  deps: BaselineDeps,
  history: StackHistory,
  current: StackState,
  drift: Drift,
  { isOverwritten, verify }: { isOverwritten: boolean; verify: boolean },
): Promise<Baseline> => {
  if (current.services.length === 0)
    return { observed: null, restore: { number: null, content: emptyContent }, kinds: {} };
  const { clusterId, name } = history.subject;
  const [newest] = history.versions;
  const isNewestGood = newest !== undefined && isGoodVersion(newest);
  const kinds = await readCurrentKinds(deps, clusterId, current);
  const content = { ...(await toCurrentContent(name, current, drift.newest)), kinds };
  if (isNewestGood && drift.isNewest)
    return { observed: null, restore: { number: newest.number, content }, kinds };

  // What a failed deployment wrote only in part is no state to return to, even if it runs.
  const isPartial = !drift.isNewest && drift.services.size === 0;
  const unverified = current.services.filter((service) => !isNewestGood || drift.services.has(service.name));
  const reads =
    verify && isOverwritten && !isPartial
      ? await Promise.all(unverified.map(({ id }) => deps.services.one(clusterId, id).catch(ignoreFailure)))
      : null;
  // A service that has changed since the stack was read, for example to 0 replicas, says nothing about this state.
  const isConfirmed = (read: ServiceRead | null, index: number): boolean =>
    read !== null && read.service.version === unverified[index]?.version && hasConverged(deps.clock, read);
  const isRunning =
    (reads?.every(isConfirmed) ?? false) &&
    !(await hasUnprovenRelease(history, unverified, kinds, createNetworkNameResolver(current)));
  const isBroken = reads?.some((read) => read !== null && isFailing(read)) ?? false;
  // A version that failed keeps its outcome. If it runs by now, the running state is a version of its own.
  const isStored = drift.isNewest && (!isRunning || newest?.outcome === 'UNVERIFIED');
  const isSaved = isOverwritten && !isPartial && (isRunning || !isStored);
  const outcome: ObservedOutcome = isRunning ? 'SUCCEEDED' : 'UNVERIFIED';
  const observed = isSaved ? { content, outcome, isStored } : null;

  // What docker changed in a good version is restored too, unless it fails. Its tasks may only be too young to tell.
  const lastGood = isRunning || (isNewestGood && !isBroken) ? null : findLastGood(history);
  const lastGoodContent = await history.read(lastGood);
  if (lastGood && lastGoodContent)
    return { observed, restore: { number: lastGood.number, content: lastGoodContent }, kinds };
  const nextNumber = isSaved && deps.versions.isEnabled ? (newest?.number ?? 0) + 1 : null;
  return { observed, restore: { number: isStored ? (newest?.number ?? null) : nextNumber, content }, kinds };
};

/** @param run null outside an operation. The stack is not locked then, so nothing is saved if it has a newer version. */
export const saveBaseline = async (
  deps: BaselineDeps,
  run: Run | null,
  { subject, versions: [newest] }: StackHistory,
  { observed, retainedNumber }: Baseline,
): Promise<Version | null> => {
  if (!observed) return null;
  const { outcome, isStored } = observed;
  const content = await withConfigData(deps, subject, observed.content);
  return deps.versions.saveObserved(subject, run?.operation ?? null, content, {
    outcome,
    matches: () => isStored,
    retainedNumber,
    ...(!run && { expectedNewest: newest?.number ?? 0 }),
  });
};
