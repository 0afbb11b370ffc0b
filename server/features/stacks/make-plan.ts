// The plan of a deployment with all that is known against it: for the query, and before each deployment.
import type { Stack } from '../../../stack-file/stack.ts';
import { Failure } from '../../platform/failure.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import { seenOf } from '../../swarm/services/options.ts';
import type { Rights } from '../../swarm/services/privileged.ts';
import { byName } from './by-name.ts';
import {
  createClassifier,
  displacedBy,
  normalizeStack,
  type StacksDeps,
  whyDenied,
  whyNotStarting,
  whyRefused,
  whyStuck,
} from './checks.ts';
import { createVolumeCheck } from './foreign-volume.ts';
import { leftOver, planSteps, type Step, step } from './plan.ts';
import { type Present, readPresent } from './present.ts';
import { createForeignPrefixTest, ownedObjects, refuseForeignNames, usableObjects } from './stack-scope.ts';
import { surprisesOf } from './surprises.ts';
import { type Comparing, unusedVersions, warnOfUncomparedValues, withVersions } from './versions.ts';

export type StackPlan = {
  /** With the names that its secrets and configs have in the cluster. */
  stack: Stack;
  steps: Step[];
  /** The first that the cluster would refuse. */
  refusal: { step: Step; failure: Failure } | null;
  /** What it was compared with. */
  present: Present;
};

export type May = { prune: boolean } & Rights &
  Pick<Comparing, 'mayWrite'> & {
    /** Stacks that the caller is limited to; null: no limit. */
    within: readonly string[] | null;
  };

/** @param given as the files have it. @throws Failure of the reads */
export const planStack = async (
  deps: StacksDeps,
  clusterId: string,
  given: Stack,
  may: May,
): Promise<StackPlan> => {
  const [all, known] = await Promise.all([
    readPresent(deps, clusterId, given.name),
    deps.services.all(clusterId),
  ]);
  const present = usableObjects(all, may.within);
  // Comparing a value with another stack's secret would let the caller guess it.
  const stack = await withVersions(
    { parts: deps, clusterId, ...may },
    await normalizeStack(given),
    ownedObjects(all, may.within),
  );
  const classify = createClassifier(stack, present);
  const steps = await planSteps(stack, present, may.prune);
  if (may.within) refuseForeignNames(steps, all, may.within, createForeignPrefixTest(may.within, known));
  const findForeignVolume = may.within && createVolumeCheck(given.name, may.within, known);
  const idsOf = (does: Step['does']): Set<string | null> =>
    new Set(steps.filter((each) => each.kind === 'SERVICE' && each.does === does).map(({ id }) => id));
  const [removed, updated] = [idsOf('REMOVE'), idsOf('UPDATE')];
  const staying = known.filter(({ id }) => !removed.has(id));
  // Each service is compared with the ports of all others, as this stack leaves them.
  const desired = byName(stack.services);
  const ownIds = new Set(present.services.map(({ id }) => id));
  const leaving = await mapInSlices(staying, (service) => {
    const wanted = ownIds.has(service.id) ? desired.get(service.name) : undefined;
    return wanted ? { ...service, ...seenOf(wanted.spec, 'ports') } : service;
  });
  const read = { ...deps, services: { ...deps.services, all: async () => leaving } };
  const serviceSteps = byName(steps.filter(({ kind }) => kind === 'SERVICE'));
  const knownById = new Map(known.map((service) => [service.id, service]));
  const leftOvers = leftOver(stack, present);
  let refusal: StackPlan['refusal'] = null;
  await mapInSlices(stack.services, async (service) => {
    const planned = serviceSteps.get(service.name);
    if (!planned || planned.does === 'KEEP') return;
    const before = knownById.get(planned.id ?? '') ?? null;
    const failure =
      whyDenied(deps, clusterId, classify(service), before !== null, may) ??
      (await whyRefused(read, clusterId, service, before, may.within)) ??
      (planned.id && planned.restarts > 0 ? await whyStuck(deps, clusterId, service, planned.id) : null);
    if (failure) {
      const left = leftOvers.find(({ name }) => name === failure.details.conflictingService);
      const message = `${failure.message}${left ? ', which the files no longer have; remove it with --prune' : ''}`;
      planned.problems.push(message);
      refusal ??= { step: planned, failure: new Failure(failure.code, message, failure.hint) };
    }
    const foreign = findForeignVolume?.(service);
    if (foreign)
      planned.problems.push(
        `a key for stacks cannot use the volume ${foreign}; give it a name that starts with ${given.name}_ and that no other stack can have`,
      );
    if (planned.id) planned.restarts ||= displacedBy(deps, clusterId, service, planned.id);
    const why = whyNotStarting(deps, clusterId, service, planned.id, may.within);
    if (why) planned.waits = why;
  });
  // What an updated service has now is its previous specification then.
  const afterwards = staying.map((service) =>
    updated.has(service.id) ? { ...service, previous: service } : service,
  );
  const old = unusedVersions(given, stack, present, afterwards).filter(({ kind }) => may.mayWrite[kind]);
  steps.push(...old.map(({ kind, id, name }): Step => ({ ...step(kind, name, null), id, does: 'REMOVE' })));
  const warnings = [
    ...stack.warnings,
    ...warnOfUncomparedValues(stack, present, may.mayWrite),
    ...(await surprisesOf(stack, present)),
  ];
  return { stack: { ...stack, warnings }, steps, refusal, present };
};
