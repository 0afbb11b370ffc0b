import type { Run } from '../../../operations/action.ts';
import type { Operation, Target } from '../../../operations/operation.ts';
import { skipPendingTargets } from '../../../operations/skip-targets.ts';
import { type ConcurrencyLimit, createConcurrencyLimit } from '../../../platform/concurrency-limit.ts';
import { Failure, interrupted } from '../../../platform/failure.ts';
import { setProtection } from '../../../swarm/clusters/actions/protection.ts';
import { readContext } from './context.ts';
import type { RebuildDeps } from './deps.ts';
import { parseFileValues, type RebuildOptions } from './input.ts';
import { checkOldTasksEnded, waitForOldNetworksRemoved } from './leftovers.ts';
import { applyPin } from './pins.ts';
import { joinRefusals, planRebuild, type RebuildPlan } from './plan.ts';
import { listServicesToCreate } from './service-steps.ts';
import { type RebuildStep, type Stage, stages } from './step.ts';
import { takeOver } from './take-over.ts';

/** A step without its input, which may have secrets. */
type StoredStep = Pick<RebuildStep, 'stage' | 'key'>;
/** `steps` is in the order of the targets. The last target, the takeover, has no step. */
export type StoredPlan = { options: RebuildOptions; steps: StoredStep[]; lostNodeIds?: string[] };

const maxConcurrentStarts = 4;

const planStage = async (
  deps: RebuildDeps,
  run: Run,
  { options }: StoredPlan,
  stage: Stage,
): Promise<RebuildPlan> => {
  const plan = await planRebuild(deps, options, parseFileValues(run.secrets));
  const refusal = joinRefusals(plan.refusals);
  if (refusal) throw refusal;
  if (stage !== 'services') return plan;
  if (plan.steps.some((step) => step.stage === 'leave' || step.stage === 'join'))
    throw interrupted('a host of the old swarm came back during the rebuild');
  await checkOldTasksEnded(deps, plan.context);
  await waitForOldNetworksRemoved(deps, run, plan.context);
  return plan;
};

/** A child that lost its secret input in a restart is started again, under the next key. */
const executeStep = async (
  deps: RebuildDeps,
  run: Run,
  { key }: StoredStep,
  { getPlan, limit }: { getPlan: () => Promise<RebuildPlan>; limit: ConcurrencyLimit },
): Promise<void> => {
  for (let attempt = 1; ; attempt += 1) {
    let isNew = false;
    const planStep = async (): Promise<RebuildStep | undefined> => {
      isNew = true;
      const step = (await getPlan()).steps.find((candidate) => candidate.key === key);
      if (step?.pin) await applyPin(deps, run, step.pin);
      return step;
    };
    const tolerates = ({ state, failure }: Operation): boolean =>
      !isNew && state !== 'UNRESOLVED' && failure?.code === 'INTERRUPTED';
    const child = await run.child(`${key}:${attempt}`, planStep, { name: key, limit, tolerates });
    if (!child) return run.skip(key, null, 'nothing to do');
    if (child.state === 'SUCCEEDED') return;
  }
};

/** Services need their registry credentials, and the record lets a second run accept them. */
const begin = async (
  { rebuilds, clusters, registries, declarations, clock }: RebuildDeps,
  run: Run,
  { options: { cluster, into, poweredOff, skip, startEmpty, placements }, lostNodeIds = [] }: StoredPlan,
): Promise<void> => {
  const level = clusters.find(cluster)?.protection ?? 'NONE';
  // The new cluster keeps a stronger level of its own.
  if (level !== 'NONE' && rebuilds.find(cluster)?.into !== into)
    await setProtection(
      clusters,
      run,
      into,
      level === 'FULL' ? { protection: level } : { protectData: true },
    );
  await rebuilds.update(cluster, (before) => ({
    from: cluster,
    into,
    name: clusters.find(cluster)?.name ?? '',
    isTakenOver: false,
    startedAt: clock.now().toISOString(),
    // Dissolving the cluster deletes its fleet document.
    followUps: declarations.find(cluster) ? [{ kind: 'FLEET' }] : [],
    ...(before?.into === into && before),
    options: { poweredOff, skip, startEmpty, placements },
    lostNodeIds: [...new Set([...(before?.lostNodeIds ?? []), ...lostNodeIds])],
  }));
  const existing = new Set(registries.list(into).map(({ registry }) => registry));
  for (const { registry } of registries.list(cluster))
    if (!existing.has(registry)) await registries.copy(cluster, into, registry);
};

export const executeRebuild = async (deps: RebuildDeps, run: Run, plan: StoredPlan): Promise<void> => {
  const { targets } = run.operation;
  const canContinue = (): boolean =>
    !run.cancel.aborted && !targets.some(({ state }) => state === 'FAILED' || state === 'UNKNOWN');
  const runTarget = async (target: Target | undefined, work: () => Promise<void>): Promise<void> => {
    if (target) await run.runTarget(target, work);
    run.progress({
      done: targets.filter(({ state }) => state === 'SUCCEEDED').length,
      total: targets.length,
      unit: 'steps',
    });
  };
  await run.persist();
  await begin(deps, run, plan);
  for (const stage of stages) {
    const indexes = plan.steps.flatMap((step, index) => (step.stage === stage ? [index] : []));
    // A stage that began before a restart is finished, because its children exist.
    if (!canContinue() && !indexes.some((index) => targets[index]?.state === 'RUNNING')) continue;
    let planned: Promise<RebuildPlan> | undefined;
    const getPlan = (): Promise<RebuildPlan> => {
      planned ??= planStage(deps, run, plan, stage);
      return planned;
    };
    const shared = { getPlan, limit: createConcurrencyLimit(maxConcurrentStarts) };
    const runStep = (index: number) =>
      runTarget(targets[index], () => executeStep(deps, run, plan.steps[index] as StoredStep, shared));
    // Services wait for each other, so all of them start before the first one runs.
    if (stage === 'services') await Promise.all(indexes.map(runStep));
    else for (const index of indexes) await runStep(index);
  }
  if (canContinue())
    await runTarget(targets.at(-1), () =>
      run.step('take over', plan.options.into, async () => {
        const startedAt = deps.clock.now();
        const context = await readContext(deps, plan.options, parseFileValues({}));
        const [missing] = listServicesToCreate(context);
        if (missing)
          throw new Failure(
            'NOT_OBSERVED',
            `${context.into.name} has no service ${missing.name}`,
            'run the command again',
          );
        await takeOver(deps, run, context);
        run.observed(startedAt);
      }),
    );
  skipPendingTargets(run);
};
