// The checks after each step. They compare what Skep said with the engine's state, and return the violations.
import { isDeepStrictEqual } from 'node:util';
import {
  describeService,
  isJob,
  isOneShot,
  isScheduled,
  listNewTasks,
  listRunningTasks,
  runsItsSpec,
  type StackState,
} from './engine-state.ts';
import type { ServiceDefinition } from './release.ts';

export type PlannedStep = { kind: string; name: string; writes: boolean; restarts: number };
export type Transition = { before: StackState; after: StackState };

/** A service's version grows with every write, also of the same spec. */
export const listWrites = ({ before, after }: Transition): string[] => {
  const getRevision = ({ services, files }: StackState, name: string): string | undefined =>
    services.has(name) ? `${services.get(name)?.id} ${services.get(name)?.version}` : files.get(name);
  const names = [before, after].flatMap(({ services, files }) => [...services.keys(), ...files.keys()]);
  return [...new Set(names)].filter((name) => getRevision(before, name) !== getRevision(after, name)).sort();
};

/**
 * Check 1: writes and restarts equal the dry run's.
 * @param isComplete false if the operation failed, and so may have done less.
 */
export const checkPlan = (
  plan: readonly PlannedStep[],
  transition: Transition,
  isComplete: boolean,
): string[] => {
  const { before, after } = transition;
  const planned = plan.filter(({ kind, writes }) => writes && kind !== 'NETWORK').map(({ name }) => name);
  const written = listWrites(transition);
  const violations = [
    ...written
      .filter((name) => !planned.includes(name))
      .map((name) => `${name} was written, but not in the plan`),
    ...planned
      .filter((name) => isComplete && !written.includes(name))
      .map((name) => `${name} is in the plan, but was not written`),
  ];
  for (const [name, service] of before.services) {
    const current = after.services.get(name);
    const survivors = new Set((current ? listRunningTasks(current) : []).map(({ ID }) => ID));
    const ended = listRunningTasks(service).filter(({ ID }) => !survivors.has(ID)).length;
    const restarts = plan.find((step) => step.kind === 'SERVICE' && step.name === name)?.restarts ?? 0;
    if (isComplete ? ended !== restarts : ended > restarts)
      violations.push(`${ended} tasks of ${name} ended, but the plan said ${restarts}`);
  }
  return violations;
};

/**
 * Check 2: the requested version runs.
 * @param definitions the services of the file, by their full names.
 * @param hasSecretValue whether the secret with this id has the file's value.
 */
export const checkRelease = (
  definitions: ReadonlyMap<string, ServiceDefinition>,
  { services }: StackState,
  { prune, config, hasSecretValue }: { prune: boolean; config: string; hasSecretValue(id: string): boolean },
): string[] => [
  ...[...services.keys()]
    .filter((name) => prune && !definitions.has(name))
    .map((name) => `${name} was not pruned`),
  ...[...definitions].flatMap(
    ([name, { image, command, environment, secrets = [], configs, ports, deploy }]) => {
      const service = services.get(name);
      if (!service) return [`${name} does not exist`];
      const { Image, Args, Env, Secrets, Configs } = service.spec.TaskTemplate.ContainerSpec;
      const actual = [
        Image.split('@')[0],
        Args,
        Env,
        service.spec.Mode.Replicated?.Replicas,
        (Secrets ?? []).map(({ SecretID }: { SecretID: string }) => hasSecretValue(SecretID)),
        Configs?.[0],
        service.spec.EndpointSpec?.Ports?.[0]?.TargetPort,
      ];
      const expected = [
        image,
        command,
        [`VERSION=${environment.VERSION}`],
        deploy.replicas,
        secrets.map(() => true),
        configs && config,
        ports?.[0]?.target,
      ];
      if (!isDeepStrictEqual(actual, expected))
        return [`${name} has ${JSON.stringify(actual)} instead of ${JSON.stringify(expected)}`];
      return runsItsSpec(service) ? [] : [`success, but it does not run: ${describeService(service)}`];
    },
  ),
];

/** Returns what a rollback must restore: the specs of all services but one-shots. */
const getRestorableSpecs = ({ services }: StackState): Record<string, unknown> =>
  Object.fromEntries(
    [...services].filter(([, service]) => !isOneShot(service)).map(([name, { spec }]) => [name, spec]),
  );

const listDifferences = (actual: any, expected: any, path = ''): string[] => {
  if (isDeepStrictEqual(actual, expected)) return [];
  if (!(actual instanceof Object && expected instanceof Object))
    return [
      `${path}: ${String(JSON.stringify(actual)).slice(0, 80)} instead of ${String(JSON.stringify(expected)).slice(0, 80)}`,
    ];
  return Object.keys({ ...actual, ...expected }).flatMap((key) =>
    listDifferences(actual[key], expected[key], `${path}.${key}`),
  );
};

/** Check 3: a rollback restored one of `targets` exactly, and it runs. */
export const checkRestored = (targets: readonly StackState[], state: StackState): string[] => {
  const differences = targets.map((target) =>
    listDifferences(getRestorableSpecs(state), getRestorableSpecs(target)),
  );
  const [closest = ['there is no version to return to']] = differences.sort((a, b) => a.length - b.length);
  if (closest.length > 0)
    return [`the last good version was not restored: ${closest.slice(0, 4).join('; ')}`];
  return [...state.services.values()]
    .filter((service) => !isOneShot(service) && !runsItsSpec(service))
    .map((service) => `restored, but it does not run: ${describeService(service)}`);
};

export const checkJobsUntouched = (transition: Transition): string[] =>
  listWrites(transition)
    .filter((name) =>
      [transition.before, transition.after].some(({ services }) => {
        const service = services.get(name);
        return service && isOneShot(service) && !isScheduled(service);
      }),
    )
    .map((name) => `the rollback wrote the job ${name}`);

/**
 * Check 4: no one-shot ran unasked.
 * @param deployment the options, if the step deployed. That runs a changed one-shot, and a job that has failed.
 */
export const checkNoUnaskedRun = (
  { before, after }: Transition,
  deployment: { rerunJobs: boolean } | null,
): string[] =>
  [...after.services].flatMap(([name, service]) => {
    if (!isOneShot(service)) return [];
    const earlier = before.services.get(name);
    const isRequested =
      deployment !== null &&
      !isScheduled(service) &&
      (!earlier ||
        !isDeepStrictEqual(earlier.spec, service.spec) ||
        (isJob(service) && (deployment.rerunJobs || !runsItsSpec(earlier))));
    const runs = listNewTasks(earlier, service).length;
    return runs > Number(isRequested) ? [`${name} ran unasked (${runs} new tasks)`] : [];
  });
