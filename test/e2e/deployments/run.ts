// Plays random steps on several stacks side by side, and collects the violations.
import type { EngineKind } from '../../../lab/machines.ts';
import { callDocker } from '../../support/docker.ts';
import { createRandom } from '../../support/random.ts';
import { listTaskDetails } from './engine-state.ts';
import { type DeploymentLab, startDeploymentLab } from './lab.ts';
import { createPlayer, type StepResult } from './player.ts';
import { describeStep, generateSteps, isExclusive, killsServer, type Step } from './steps.ts';

export type DeploymentRunOptions = {
  engines: EngineKind;
  seed: number;
  steps: number;
  stepsPerStack: number;
  /** The share of deployments and rollbacks during which the server is killed. */
  killRatio: number;
  /** Plays only this stack, and of its steps only these, if any are given. */
  only?: { stack: number; steps: readonly number[] } | undefined;
  print(line: string): void;
};

/** `outcomes` counts the steps by their kind and outcome. */
export type DeploymentRunResult = { outcomes: Map<string, number>; violations: string[] };

const concurrentStacks = 4;

/** Shared work runs side by side. Exclusive work runs alone, in the order of arrival. */
const createScheduler = () => {
  let barrier: Promise<unknown> = Promise.resolve();
  let shared: Promise<unknown>[] = [];
  return <T>(exclusive: boolean, work: () => Promise<T>): Promise<T> => {
    const result = Promise.allSettled(exclusive ? [barrier, ...shared] : [barrier]).then(work);
    if (exclusive) [barrier, shared] = [result, []];
    else shared.push(result);
    return result;
  };
};

const removeStackServices = async ({ host }: DeploymentLab, stack: string): Promise<void> => {
  for (const { ID, Spec } of await callDocker<Record<string, any>[]>(host, 'GET', '/services'))
    if (Spec.Name.startsWith(`${stack}_`)) await callDocker(host, 'DELETE', `/services/${ID}`);
};

export const runDeployments = async (options: DeploymentRunOptions): Promise<DeploymentRunResult> => {
  const { engines, seed, steps, stepsPerStack, killRatio, only, print } = options;
  const result: DeploymentRunResult = { outcomes: new Map(), violations: [] };
  const schedule = createScheduler();
  const lab = await startDeploymentLab(engines);

  const record = (place: string, step: Step, { outcome, violations, transition }: StepResult): void => {
    const summary = outcome ? [outcome.state, outcome.failure?.code ?? ''].join(' ').trim() : 'done';
    const key = `${killsServer(step) ? 'killed server' : step.label}: ${summary}`;
    result.outcomes.set(key, (result.outcomes.get(key) ?? 0) + 1);
    const notes = [
      outcome?.failure,
      ...(outcome?.warnings.filter(({ code }) => code === 'NOT_RESTORED') ?? []),
    ];
    print(
      `${place} ${describeStep(step)} -> ${summary} ${notes.map((note) => note?.message ?? '').join(' | ')}`,
    );
    for (const violation of violations) {
      result.violations.push(`${place} ${step.label}: ${violation}`);
      print(`VIOLATION ${result.violations.at(-1)}`);
    }
    if (violations.length > 0)
      for (const [when, state] of Object.entries(transition ?? {}))
        for (const line of listTaskDetails(state)) print(`  ${when}: ${line}`);
  };

  const playStack = async (index: number): Promise<void> => {
    const name = `shop${index}`;
    const play = createPlayer(lab, name, 8_000 + index, await schedule(false, () => lab.createWeakKey(name)));
    const count = Math.min(stepsPerStack, steps - index * stepsPerStack);
    for (const [number, step] of generateSteps(
      createRandom(seed * 1_000 + index),
      count,
      killRatio,
    ).entries()) {
      if (only?.steps.length && !only.steps.includes(number)) continue;
      const played = await schedule(isExclusive(step), () => play(step)).catch((error: Error) => ({
        outcome: null,
        violations: [`${error.message} ${(error.cause as Error | undefined)?.message ?? ''}`],
      }));
      record(`${index}:${number}`, step, played);
    }
    await removeStackServices(lab, name);
  };

  const pending = only ? [only.stack] : [...Array(Math.ceil(steps / stepsPerStack)).keys()];
  const work = async (): Promise<void> => {
    for (let index = pending.shift(); index !== undefined; index = pending.shift()) await playStack(index);
  };
  try {
    await Promise.all(Array.from({ length: concurrentStacks }, work));
  } finally {
    await lab.stop();
  }
  return result;
};
