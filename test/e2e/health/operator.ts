// An operator who does only what Skep prints, and takes no step twice.
import { expect } from 'vitest';
import type { LabHost } from '../../../lab/host.ts';
import { until } from '../../support/until.ts';
import type { Fault, HealthLab } from './lab.ts';

type Step = { text: string; command: string | null };
export type Problem = {
  kind: string;
  severity: string;
  subject: { id: string; name: string };
  what: string;
  cause: string;
  causedById: string | null;
  nextStep: Step;
  alternativeStep: Step | null;
};

/** These describe the machine on which the test runs. */
const environmentKinds = ['DISK_FULL', 'MEMORY_FULL'];
const minFlappingOutages = 3;
/** A person needs this long to read a step, during which the last one takes effect. */
const readingMs = 15_000;
const stepFields = '{ text command }';

/** The faults that each command for a host's shell ends. */
const shellCommands: [RegExp, Fault[]][] = [
  [/^ping /, ['powered off', 'cut off']],
  [/^systemctl restart docker$/, ['without engine']],
  [/start skep-agent$/, ['without agent', 'powered off']],
];

export const listProblems = async ({ system }: HealthLab): Promise<Problem[]> => {
  const { problems } = await system.graphql(
    `{ problems { kind severity subject { id name } what cause causedById nextStep ${stepFields} alternativeStep ${stepFields} } }`,
  );
  return problems.filter(({ severity }: Problem) => severity !== 'NOTE');
};

/** Whether this is the warning about a repaired node that the test broke repeatedly. No step ends it, only time. */
const isExpectedFlapping = ({ outageCounts }: HealthLab, { kind, subject, what }: Problem): boolean =>
  kind === 'NODE_FLAPPING' &&
  what === `${subject.name} keeps dropping out` &&
  (outageCounts.get(subject.id) ?? 0) >= minFlappingOutages;

export const listOwnProblems = async (lab: HealthLab): Promise<Problem[]> =>
  (await listProblems(lab)).filter(
    (problem) => !environmentKinds.includes(problem.kind) && !isExpectedFlapping(lab, problem),
  );

/** Returns the steps that `skep cluster advice` prints. A rebuild is one step with several commands. */
const readAdvice = async ({ system }: HealthLab, name: string): Promise<Step[][]> => {
  const { cluster } = await system.graphql(
    `query($name: ID!) { cluster(id: $name) {
      quorum { adviceSteps ${stepFields} adviceAlternatives ${stepFields} }
      recoveryPlan { rebuildSteps ${stepFields} }
    } }`,
    { name },
  );
  const { adviceSteps, adviceAlternatives } = cluster.quorum;
  return [...adviceSteps, ...adviceAlternatives].map((step: Step) =>
    /rebuild the cluster/.test(step.text) ? (cluster.recoveryPlan?.rebuildSteps ?? []) : [step],
  );
};

const listOptions = async (
  lab: HealthLab,
  { kind, nextStep, alternativeStep }: Problem,
): Promise<Step[][]> => {
  const [, cluster] = /^skep cluster advice (\S+)$/.exec(nextStep.command ?? '') ?? [];
  if (cluster) return readAdvice(lab, cluster);
  // The alternative for a flapping node prevents later outages, but does not end this one.
  return alternativeStep && kind !== 'NODE_FLAPPING' ? [[nextStep], [alternativeStep]] : [[nextStep]];
};

const findNamedHosts = ({ system }: HealthLab, text: string): LabHost[] =>
  system.machines.hosts.filter(({ hostname }) => new RegExp(`${hostname}\\b`).test(text));

/** A destroyed machine cannot be started, and one that can is not given up. */
const isApplicable = (lab: HealthLab, [step]: Step[]): boolean => {
  if (!step) return false;
  const faults = findNamedHosts(lab, step.text).map((host) => lab.faults.get(host));
  // The problem changes once the wait is over.
  if (/wait until the old node is Down/.test(step.text)) return false;
  if (/^Start /.test(step.text)) return !faults.includes('replaced');
  const givesUp = /(?:not|no manager) comes? back|^Make sure that the lost/.test(step.text);
  return !givesUp || [...lab.faults.values()].includes('replaced');
};

const runSkep = async (lab: HealthLab, command: string): Promise<void> => {
  const line = command.slice('skep '.length).replace(/\bFILE\b/, lab.keyFile);
  if (line.startsWith('host add')) {
    // The test's agent takes the place of the install command.
    const blank = lab.system.machines.hosts.filter((host) => !lab.findMember(host));
    for (const host of blank) await lab.enrol(host);
    return;
  }
  const isPreflight = line.startsWith('preflight');
  const isRead = isPreflight || /^\S+ (?:ps|ls|inspect) /.test(line);
  const { code, out, err } = await lab.skep(isRead ? line : `${line} --yes`);
  if (isPreflight) return repairNetwork(lab);
  expect(code, `${command}\n${out}${err}`).toBe(0);
};

const repairNetwork = async (lab: HealthLab): Promise<void> => {
  for (const [host, fault] of lab.faults) if (fault === 'cut off') await lab.repair(host);
};

const takeStep = async (lab: HealthLab, { text, command }: Step): Promise<void> => {
  if (command === null) return /^Repair the network/.test(text) ? repairNetwork(lab) : undefined;
  if (command.startsWith('skep ')) {
    for (const part of command.split(' && ')) await runSkep(lab, part);
    return;
  }
  if (/docker swarm leave --force.*skep-agent/.test(command)) return lab.retireReturned();
  const [, faults] =
    shellCommands.find(([pattern]) => pattern.test(command)) ?? expect.fail(`unknown: ${command}`);
  for (const host of findNamedHosts(lab, text))
    if (faults.some((fault) => lab.faults.get(host) === fault)) await lab.repair(host);
};

/**
 * Follows the steps of the first problem until none is left. A step that leads back to an earlier one ends in a timeout.
 * @returns the steps that were taken.
 */
export const followPrintedSteps = async (lab: HealthLab): Promise<string[]> => {
  const taken: string[] = [];
  let reading = { key: '', sinceMs: 0 };
  const toKey = (steps: Step[]): string => steps.map(({ text, command }) => `${text}: ${command}`).join('\n');
  let failure: unknown;
  await until(
    async () => {
      const problems = await listOwnProblems(lab);
      const first = problems.find(({ causedById }) => causedById === null);
      const steps = first ? (await listOptions(lab, first)).find((option) => isApplicable(lab, option)) : [];
      const [key, nowMs] = [toKey(steps ?? []), lab.system.now().getTime()];
      if (key !== reading.key) reading = { key, sinceMs: nowMs };
      const isRead = nowMs - reading.sinceMs >= readingMs;
      if (!first && isRead) return true;
      if (steps && isRead && !taken.includes(key)) {
        taken.push(key);
        try {
          for (const step of steps) await takeStep(lab, step);
        } catch (error) {
          failure = error;
          return true;
        }
      }
      throw new Error(
        `taken:\n${taken.join('\n')}\nnext: ${key}\nproblems: ${JSON.stringify(problems, null, 1)}`,
      );
    },
    'the printed steps end all problems',
    lab.system.machines.world ? 40_000 : 400_000,
    250,
  );
  if (failure) throw failure;
  return taken;
};
