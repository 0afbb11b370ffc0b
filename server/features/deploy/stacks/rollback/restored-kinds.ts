// Determines the kinds of the services that a rollback restores. Docker deletes the tasks that show a kind when a
// service is removed or scaled to 0, so each version records the kinds from before its writes.
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { ignoreFailure } from '../../../../platform/failure.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import { getSpecKind } from '../../../../swarm/services/kinds/service-kind.ts';
import type { Task } from '../../../../swarm/tasks/tasks.ts';
import type { RecordedKinds, VersionContent } from '../../../../swarm/versions/version.ts';
import { indexByName } from '../by-name.ts';
import type { StackHistory } from '../history.ts';
import type { StacksDeps } from '../plan/checks.ts';
import { hasNoReplicas, isScheduledSpec } from '../releases/release.ts';
import { isJobSpec, type StackState } from '../stack-state.ts';

type KindDeps = Pick<StacksDeps, 'services' | 'state'>;

/** `scheduled` is a `once` service that rests at 0 replicas. `unknown` is a removed one that may be `once`. */
export type RestoredKind = RecordedKinds[string] | 'scheduled' | 'unknown';

/** Returns the tasks by service name. They are read live only where the cached ones leave the kind uncertain. */
export const readKindTasks = async (
  { services, state }: KindDeps,
  clusterId: string,
  current: StackState,
): Promise<Map<string, readonly Task[]>> => {
  const tasks = new Map(current.services.map(({ id, name }) => [name, state.tasks(clusterId, id)]));
  const uncertain = await mapInSlices(current.services, (service) =>
    getSpecKind(service.spec, tasks.get(service.name)).isCertain ? [] : [service],
  );
  const reads = await Promise.all(
    uncertain.flat().map(({ id }) => services.one(clusterId, id).catch(ignoreFailure)),
  );
  for (const read of reads) if (read) tasks.set(read.service.name, read.tasks);
  return tasks;
};

/** Leaves out a guess that no task supports. */
export const readCurrentKinds = async (
  deps: KindDeps,
  clusterId: string,
  current: StackState,
): Promise<RecordedKinds> => {
  const tasksByName = await readKindTasks(deps, clusterId, current);
  const entries = await mapInSlices(current.services, ({ name, spec }) => {
    const tasks = tasksByName.get(name) ?? [];
    const { kind, isCertain } = getSpecKind(spec, tasks);
    const isSupported = tasks.some(({ state }) => state === (kind === 'server' ? 'RUNNING' : 'COMPLETE'));
    return isCertain || isSupported ? [[name, kind] as const] : [];
  });
  return Object.fromEntries(entries.flat());
};

/** A saved state has its own kinds. Those of a deployment are in the versions after it, of which the nearest counts. */
const readRecordedKinds = async (
  { versions, read }: StackHistory,
  number: number,
): Promise<RecordedKinds> => {
  const kinds: RecordedKinds = {};
  for (const version of versions)
    if (version.number > number || (version.number === number && version.cause === 'OBSERVED'))
      Object.assign(kinds, (await read(version))?.kinds);
  return kinds;
};

/** Returns the kind of each service of the target, by name. */
export const classifyTarget = async (
  history: StackHistory,
  { number, content }: { number: number | null; content: VersionContent },
  current: StackState,
  tasks: ReadonlyMap<string, readonly Task[]>,
): Promise<Map<string, RestoredKind>> => {
  const recorded = new Map(
    Object.entries(number === null ? (content.kinds ?? {}) : await readRecordedKinds(history, number)),
  );
  const deployment = history.versions.find(
    (version) => version.cause === 'DEPLOY' && version.number <= (number ?? 0),
  );
  const declared = indexByName((await history.read(deployment))?.services ?? []);
  const lastDeployment = history.versions.find(({ cause }) => cause === 'DEPLOY');
  const lastDeclared = indexByName((await history.read(lastDeployment))?.services ?? []);
  const live = indexByName(current.services);

  const classify = (name: string, spec: ServiceSpec): RestoredKind => {
    const liveSpec = live.get(name)?.spec;
    if (isJobSpec(spec) || (liveSpec && isJobSpec(liveSpec))) return 'once';
    const bySpec = getSpecKind(spec);
    const mayBeScheduled = !bySpec.isCertain || bySpec.kind === 'once';
    // The target may have been saved with a scheduler's replica count.
    if (mayBeScheduled && [spec, declared.get(name)?.spec ?? liveSpec].some(isScheduledSpec))
      return 'scheduled';
    const kind =
      (bySpec.isCertain && bySpec.kind !== 'server' ? bySpec.kind : recorded.get(name)) ??
      (liveSpec || bySpec.isCertain
        ? getSpecKind(spec, tasks.get(name)).kind
        : (content.kinds?.[name] ?? 'unknown'));
    const restsAtZero = [spec, liveSpec, lastDeclared.get(name)?.spec].some(hasNoReplicas);
    return kind === 'once' && spec.Mode?.Replicated && restsAtZero ? 'scheduled' : kind;
  };
  return new Map(
    await mapInSlices(content.services, ({ name, spec }) => [name, classify(name, spec)] as const),
  );
};
