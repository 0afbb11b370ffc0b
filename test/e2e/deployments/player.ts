// Plays steps on one stack, and keeps the model: which states were good, and to which a rollback must return.
import { isDeepStrictEqual } from 'node:util';
import { at } from '../../support/at.ts';
import {
  checkJobsUntouched,
  checkNoUnaskedRun,
  checkPlan,
  checkRelease,
  checkRestored,
  listWrites,
  type Transition,
} from './checks.ts';
import {
  changeWithDocker,
  getOtherReplicas,
  isOneShot,
  listRunningTasks,
  readStackAtRest,
  runsItsSpec,
  type StackState,
} from './engine-state.ts';
import type { DeploymentLab, Outcome } from './lab.ts';
import { isGoodRelease, listServiceDefinitions, type Release, toStackSource } from './release.ts';
import type { DeployStep, Step } from './steps.ts';

export type StepResult = { outcome: Outcome | null; violations: string[]; transition?: Transition };
type CallOptions = Pick<DeployStep, 'killAfterSteps' | 'usesWeakKey'>;

/** A bad release may wait for its deadline, so it gets a short one on every clock. */
const badReleaseDeadlineSeconds = 120;
const override = { override: ['CHANGED_SINCE'], reason: 'the changes made since are not needed' };
const emptyState: StackState = { services: new Map(), files: new Map() };

const listSpecs = ({ services }: StackState): unknown =>
  Object.fromEntries([...services].map(([name, { spec }]) => [name, spec]));
const hasChangedSpecs = ({ before, after }: Transition): boolean =>
  !isDeepStrictEqual(listSpecs(before), listSpecs(after));
/** Replica counts are no part of a release. */
const isSameRelease = (a: StackState, b: StackState): boolean => {
  const describe = ({ services }: StackState): unknown =>
    Object.fromEntries(
      [...services].map(([name, { spec }]) => [name, { ...spec, Mode: Object.keys(spec.Mode) }]),
    );
  return isDeepStrictEqual(describe(a), describe(b));
};
const isRunning = ({ services }: StackState): boolean =>
  services.size > 0 && [...services.values()].every((service) => isOneShot(service) || runsItsSpec(service));
const isTick = (step: Step): boolean => step.kind === 'docker' && step.change === 'tick';

/** A refusal changes nothing and says why, as its dry run did. */
const checkRefusal = (dryRun: Outcome, outcome: Outcome, transition: Transition): string[] => [
  ...((dryRun.state === 'REFUSED') === (outcome.state === 'REFUSED') ||
  outcome.failure?.code === 'INTERRUPTED'
    ? []
    : [`the dry run was ${dryRun.state}, the operation ${outcome.state}`]),
  ...(outcome.state === 'REFUSED'
    ? listWrites(transition).map((name) => `refused, but ${name} was written`)
    : []),
  ...(outcome.state !== 'SUCCEEDED' && (outcome.failure?.code ?? 'INTERNAL') === 'INTERNAL'
    ? ['no reason']
    : []),
];

export const createPlayer = (
  lab: DeploymentLab,
  name: string,
  port: number,
  weakKey: string,
): ((step: Step) => Promise<StepResult>) => {
  const { cluster, privateImage, monitorSeconds, deadlineSeconds } = lab;
  const stackOptions = { name, port, privateImage, monitorSeconds };
  let state = emptyState;
  /** The last good state. It has alternatives only where a state runs although no operation succeeded with it. */
  let lastGood: StackState[] = [];
  /** Where a rollback without `to` may lead. Empty if it must refuse. */
  let rollbackTargets: StackState[] = [];
  let hasEarlierRelease = false;
  /** The good states that docker has replaced since Skep's last successful write. */
  let replacedByDocker: StackState[] = [];
  let lastChange: { id: string; targets: StackState[] } | null = null;
  const goodVersions = new Map<number, StackState>();
  const secretValues = new Map<string, string>();

  const observe = async (): Promise<Transition> => {
    const before = state;
    state = await readStackAtRest(lab, name);
    return { before, after: state };
  };
  const perform = async (mutation: string, input: object, { killAfterSteps, usesWeakKey }: CallOptions) => {
    const key = usesWeakKey ? weakKey : undefined;
    const dryRun = await lab.run(mutation, { ...input, dryRun: true }, null, key);
    const outcome = await lab.run(mutation, input, killAfterSteps, key);
    const transition = await observe();
    const plan = dryRun.stackReport?.steps ?? [];
    return { outcome, transition, plan, violations: checkRefusal(dryRun, outcome, transition) };
  };
  const getCommonInput = (sendsCredentials: boolean): object => ({
    cluster,
    stack: name,
    deadlineSeconds,
    ...(sendsCredentials && { credentials: lab.credentials }),
  });
  const getReturnTargets = (): StackState[] => (lastGood.length > 0 ? lastGood : [state]);
  const recordSecrets = ({ secret }: Release): void => {
    for (const id of state.files.values()) if (!secretValues.has(id)) secretValues.set(id, secret);
  };
  const getFileValues = ({ services }: StackState): Partial<Release> => {
    const containers = [...services.values()].map(({ spec }) => spec.TaskTemplate.ContainerSpec);
    const secret = secretValues.get(containers.flatMap(({ Secrets }) => Secrets ?? [])[0]?.SecretID);
    const [config] = containers.flatMap(({ Configs }) => Configs ?? []);
    return { ...(secret && { secret }), ...(config && { config }) };
  };
  const checkDeployed = (release: Release, prune: boolean): string[] => {
    const definitions = Object.entries(listServiceDefinitions(release, stackOptions));
    return checkRelease(new Map(definitions.map(([key, value]) => [`${name}_${key}`, value])), state, {
      prune,
      config: release.config,
      hasSecretValue: (id) => secretValues.get(id) === release.secret,
    });
  };

  /** The two deployments differ only in the version of one service, which gives the state between them. */
  const deployTwice = async (release: Release): Promise<StepResult> => {
    const older = { ...release, webVersion: -release.webVersion };
    const outcomes = await lab.deployConcurrently(
      [older, release].map((next) => ({
        ...getCommonInput(true),
        ...toStackSource(next, stackOptions),
        prune: true,
      })),
    );
    await observe();
    recordSecrets(release);
    const between = structuredClone(state);
    const web = between.services.get(`${name}_${release.webName}`);
    if (web) web.spec.TaskTemplate.ContainerSpec.Env = [`VERSION=${older.webVersion}`];
    const outcome = at(outcomes, 1);
    [lastGood, replacedByDocker, rollbackTargets, hasEarlierRelease] = [[state], [], [between], true];
    lastChange = { id: outcome.id, targets: [between] };
    const failures = outcomes
      .filter((one) => one.state !== 'SUCCEEDED')
      .map((one) => `a queued release was ${one.state}: ${one.failure?.message}`);
    return { outcome, violations: [...failures, ...checkDeployed(release, true)] };
  };

  const deploy = async (step: DeployStep): Promise<StepResult> => {
    const { release, prune, rollbackOnFailure, rerunJobs, sendsCredentials, killAfterSteps } = step;
    const targets = getReturnTargets();
    const input = { ...getCommonInput(sendsCredentials), ...toStackSource(release, stackOptions) };
    const { outcome, transition, plan, violations } = await perform(
      'deployStack',
      {
        ...input,
        prune,
        rollbackOnFailure,
        rerunJobs,
        ...(!isGoodRelease(release) && { deadlineSeconds: badReleaseDeadlineSeconds }),
      },
      step,
    );
    recordSecrets(release);
    const hasSucceeded = outcome.state === 'SUCCEEDED';
    const canPull = release.imageTag === 0 || sendsCredentials || lab.hasSavedCredentials();
    const isForbidden =
      step.usesWeakKey && outcome.failure?.code === 'FORBIDDEN' && outcome.state === 'REFUSED';
    if (
      !hasSucceeded &&
      !isForbidden &&
      isGoodRelease(release) &&
      canPull &&
      prune &&
      killAfterSteps === null
    )
      violations.push('a good release was not deployed');
    if (outcome.state === 'REFUSED') return { outcome, violations };

    const isRolledBack = !hasSucceeded && rollbackOnFailure;
    if (!isRolledBack) violations.push(...checkPlan(plan, transition, hasSucceeded));
    // A key that may not write secrets and configs keeps their values, and must get a warning.
    const keepsFiles =
      step.usesWeakKey && outcome.warnings.some(({ message }) => /(secret|config):write/.test(message));
    if (step.usesWeakKey && !isDeepStrictEqual(transition.before.files, state.files))
      violations.push('a key without the permission wrote a secret or config');
    if (hasSucceeded)
      violations.push(
        ...checkDeployed({ ...release, ...(keepsFiles && getFileValues(transition.before)) }, prune),
      );
    const isRestored = isRolledBack && !outcome.warnings.some(({ code }) => code === 'NOT_RESTORED');
    if (isRestored) violations.push(...checkRestored(targets, state));

    // A deployment that Docker or Skep took back may have left no trace in the specs.
    if (!isSameRelease(transition.before, state)) rollbackTargets = targets;
    else if (!hasSucceeded) rollbackTargets = [...rollbackTargets, ...targets];
    if (!isSameRelease(transition.before, state)) hasEarlierRelease = lastGood.length > 0 && !isRolledBack;
    // Without an earlier release, a rollback returns to the earlier replica counts.
    else if (hasChangedSpecs(transition) && !hasEarlierRelease)
      rollbackTargets = [...rollbackTargets, ...targets];
    else if (isRolledBack) hasEarlierRelease = false;
    if (hasChangedSpecs(transition) && !isRolledBack) lastChange = { id: outcome.id, targets };
    if (hasSucceeded) [lastGood, replacedByDocker] = [[state], []];
    else if (isRunning(state) && (isRestored || killAfterSteps !== null || !canPull))
      lastGood = [...lastGood, state];
    const version = outcome.stackReport?.version;
    if (hasSucceeded && version) goodVersions.set(version, state);
    return { outcome, violations };
  };

  const restore = async (
    mutation: string,
    input: object,
    targets: StackState[],
    options: CallOptions,
  ): Promise<StepResult> => {
    const earlier = getReturnTargets();
    const { outcome, transition, plan, violations } = await perform(mutation, input, options);
    if (outcome.state === 'REFUSED') return { outcome, violations };
    const hasSucceeded = outcome.state === 'SUCCEEDED';
    violations.push(...checkJobsUntouched(transition));
    if (mutation === 'rollbackStack') violations.push(...checkPlan(plan, transition, hasSucceeded));
    if (hasSucceeded) violations.push(...checkRestored(targets, state));
    else if (options.killAfterSteps === null && listWrites(transition).length > 0)
      violations.push('the rollback changed the stack and then failed');
    if (hasSucceeded && listWrites(transition).length === 0) return { outcome, violations };
    rollbackTargets = hasSucceeded ? [] : [...rollbackTargets, ...targets];
    if (hasSucceeded) hasEarlierRelease = false;
    if (hasSucceeded) lastChange = { id: outcome.id, targets: earlier };
    if (hasSucceeded) [lastGood, replacedByDocker] = [[state], []];
    return { outcome, violations };
  };

  const play = async (step: Step): Promise<StepResult> => {
    switch (step.kind) {
      case 'deploy':
        return deploy(step);
      case 'rollback': {
        const input = { ...getCommonInput(step.sendsCredentials), ...(step.overrides && override) };
        const versions = [...goodVersions];
        const [to, target] =
          step.choice === null ? [] : (versions[Math.floor(step.choice * versions.length)] ?? []);
        return restore('rollbackStack', { ...input, to }, target ? [target] : rollbackTargets, step);
      }
      case 'undo':
        return lastChange
          ? restore(
              'undoOperation',
              { id: lastChange.id, ...(step.overrides && override) },
              lastChange.targets,
              { killAfterSteps: null, usesWeakKey: false },
            )
          : { outcome: null, violations: [] };
      case 'concurrent':
        return deployTwice(step.release);
      case 'scale':
      case 'docker': {
        const service = state.services.get(`${name}_${isTick(step) ? 'backup' : 'worker'}`);
        if (step.kind === 'docker') await changeWithDocker(lab, service, step);
        else if (service && runsItsSpec(service)) {
          const services = [{ service: service.id, replicas: getOtherReplicas(service) }];
          const { failure } = await lab.run('scaleService', { cluster, services });
          if (failure) throw new Error(`scale: ${failure.message}`);
        }
        const { before } = await observe();
        const wasGood = lastGood.some((good) => isDeepStrictEqual(listSpecs(good), listSpecs(before)));
        // Skep can verify a state only if its jobs have completed too.
        const isVerified =
          wasGood && lastGood.length === 1 && [...state.services.values()].every(runsItsSpec);
        // An outside release returns to the state before it. Skep has that only if it was deployed or ran long enough.
        if (!isSameRelease(before, state))
          rollbackTargets = [...(isVerified ? [] : rollbackTargets), ...lastGood, ...replacedByDocker];
        replacedByDocker = [...replacedByDocker, ...lastGood];
        if (isRunning(state)) lastGood = isVerified ? [state] : [...lastGood, state];
        return { outcome: null, violations: [] };
      }
      case 'toggleCredentials':
        await lab.toggleSavedCredentials();
        return { outcome: null, violations: [] };
    }
  };
  return async (step) => {
    // The drains of other stacks have moved the gateway meanwhile.
    const violations = checkNoUnaskedRun(await observe(), null);
    const gateway = state.services.get(`${name}_gateway`);
    if (step.kind === 'deploy' && step.drainsFirst && gateway) {
      await lab.moveTasksOff(at(listRunningTasks(gateway), 0).NodeID);
      violations.push(...checkNoUnaskedRun(await observe(), null));
    }
    const before = state;
    const result = await play(step);
    const transition = { before, after: state };
    const deployment = 'release' in step ? { rerunJobs: false, ...step } : null;
    if (!isTick(step)) violations.push(...checkNoUnaskedRun(transition, deployment));
    return { ...result, violations: [...violations, ...result.violations], transition };
  };
};
