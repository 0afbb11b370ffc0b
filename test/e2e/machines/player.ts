// Takes one step, in one of the execution modes, and then runs all checks.
import type { Random } from '../../support/random.ts';
import { until } from '../../support/until.ts';
import { awaitInstallCommands } from './await-install-commands.ts';
import { recordPauseInGap } from './changes.ts';
import { checkEmptyStarts, listEmptyPlacements, listUnstableServices } from './check-data.ts';
import { checkHosts, checkNodes } from './check-hosts.ts';
import { createPastCheck } from './check-past.ts';
import { checkProblems, listAlarms } from './check-problems.ts';
import { pollPauseMs } from './engine-state.ts';
import { recordPowerFailures } from './faults.ts';
import type { MachineLab } from './lab.ts';
import { findNodeMachine, listNodes } from './model.ts';
import {
  type Advice,
  canFollow,
  followAdvice,
  isForLater,
  listOutcomeAdvice,
  listProblemAdvice,
  tryAdvice,
} from './next-steps.ts';
import { sendRequest } from './send-request.ts';
import { formatProblem, listRecentOutcomes, type Problem, readSkepState } from './skep-state.ts';
import type { Step } from './step.ts';
import { requireNone } from './violation.ts';
import { updateWithDocker } from './with-docker.ts';

export const executionModes = [
  'with Skep',
  'with a weak key',
  'server killed during it',
  'server killed before it',
  'without Skep',
  'while the server is down',
] as const;
export type ExecutionMode = (typeof executionModes)[number];

/** `play` and `follow` throw an Error at a violation, and otherwise return the result in a few words. */
export type Player = {
  play(step: Step, mode: ExecutionMode, random: Random): Promise<string>;
  follow(advice: Advice): Promise<string>;
  /** Returns the next steps that a person could take now. */
  listAdvice(): Advice[];
  isHealthy(): boolean;
};

/** After a restart, the server presumes for 30 seconds that the problems of hosts persist. */
const agreementTimeoutMs = 60_000;

export const restartsServer = (mode: ExecutionMode): boolean => mode.includes('server');

export const isWithoutSkep = (mode: ExecutionMode): boolean =>
  mode === 'without Skep' || mode === 'while the server is down';

/** The order of problems depends on times and ids, which a seed does not repeat. */
const toSortKey = ({ code, machine, text, command }: Advice): string =>
  [code, machine?.name, text, command].join(' ');

/** Makes a change of which only the events of an engine know afterwards. A pause moves no task. */
const pauseBriefly = async ({ model, system }: MachineLab): Promise<void> => {
  // Whether a held node counts as drained by a user would depend on whether Skep recovers these events.
  const nodes = listNodes(model).filter(
    ({ id, availability }) => availability !== 'PAUSE' && !findNodeMachine(model, id)?.hold,
  );
  const node = nodes[model.blindMoments.length % nodes.length];
  if (!node) return;
  recordPauseInGap(model, node, system.now());
  for (const availability of ['PAUSE', node.availability])
    await updateWithDocker(model.state, node.id, { availability });
};

export const createPlayer = async (lab: MachineLab): Promise<Player> => {
  const { model, system } = lab;
  const checkPast = await createPastCheck(lab);
  let problems: Problem[] = [];
  let lastAdvice: Advice[] = [];
  let laterAdvice: Advice[] = [];
  const knownOperationIds = new Set<string>();

  const tryAll = async (all: readonly Advice[]): Promise<void> => {
    for (const advice of new Map(all.map((item) => [item.command, item])).values())
      await tryAdvice(lab, advice);
  };
  const listAllProblemAdvice = (all: readonly Problem[]): Advice[] =>
    all.flatMap((problem) => listProblemAdvice(model, problem));

  /** Skep may need a moment to see what the engines show. */
  const waitForAgreement = (ended: Problem | undefined): Promise<Problem[]> =>
    until(
      async () => {
        await lab.settle();
        const skepState = await readSkepState(system.graphql);
        requireNone([
          ...checkHosts(model, skepState),
          ...checkNodes(model, skepState),
          ...checkProblems(model, skepState),
          ...listAlarms(skepState)
            .filter(({ id, kind, cause }) => id === ended?.id && kind === ended.kind && cause === ended.cause)
            .map((problem) => `the step has not ended its problem: ${formatProblem(problem)}`),
        ]);
        return skepState.problems;
      },
      'Skep agrees with the engines',
      agreementTimeoutMs,
      pollPauseMs,
    );

  /** A problem may still describe the middle of the last step. Its command must work unless Skep withdraws it. */
  const tryProblemAdvice = async (advice: Advice): Promise<void> => {
    try {
      await tryAdvice(lab, advice);
    } catch (error) {
      const isWithdrawn = async (): Promise<boolean> => {
        ({ problems } = await readSkepState(system.graphql));
        return listAllProblemAdvice(problems).every(({ command }) => command !== advice.command);
      };
      await until(isWithdrawn, 'the step is withdrawn', 5_000, pollPauseMs).catch(() =>
        Promise.reject(error),
      );
    }
  };

  const runAndCheck = async (
    isBySkep: boolean,
    action: () => Promise<string>,
    ended?: Problem,
  ): Promise<string> => {
    const placements = listEmptyPlacements(model);
    const unstableServices = listUnstableServices(model);
    const triedCommands = listAllProblemAdvice(problems).map(({ command }) => command);
    lastAdvice = [];
    const startedAt = system.now();
    const result = await action();
    await lab.settle();
    await awaitInstallCommands(lab);
    problems = await waitForAgreement(ended);
    recordPowerFailures(model, startedAt);
    await checkPast(lab.settle);
    const outcomes = (await listRecentOutcomes(system.graphql)).filter(
      ({ id }) => !knownOperationIds.has(id),
    );
    for (const { id } of outcomes) knownOperationIds.add(id);
    if (isBySkep)
      requireNone(checkEmptyStarts(placements, listEmptyPlacements(model), unstableServices, outcomes));
    await tryAll(lastAdvice);
    // A problem can last for many steps, so its commands are tried only when it prints them first.
    for (const advice of listAllProblemAdvice(problems)) {
      if (!triedCommands.includes(advice.command)) await tryProblemAdvice(advice);
      triedCommands.push(advice.command);
    }
    return result;
  };

  const take = async (
    { request, withoutSkep, withServer, script }: Step,
    mode: ExecutionMode,
    random: Random,
  ): Promise<string> => {
    if (script) return script(restartsServer(mode));
    if (!request || isWithoutSkep(mode)) {
      await (mode === 'while the server is down'
        ? lab.withoutServer(() => pauseBriefly(lab).then(withoutSkep))
        : withoutSkep?.());
      await withServer?.();
      return 'done';
    }
    if (mode === 'server killed before it') await lab.withoutServer();
    const { outcome, key } = await sendRequest(lab, request, random, {
      usesWeakKey: mode === 'with a weak key',
      killsServer: mode === 'server killed during it',
      // The steps of a replacement are about the new node, so they are tried only afterwards.
      onDryRun: async (dryRun, dryRunKey) => {
        if (request.mutation !== 'replaceHost' || dryRun.failure)
          await tryAll(listOutcomeAdvice(model, dryRun, dryRunKey));
      },
    });
    const advice = listOutcomeAdvice(model, outcome, key);
    lastAdvice = advice.filter((item) => !isForLater(item));
    laterAdvice.push(...advice.filter(isForLater));
    const codes = [outcome.failure ?? [], outcome.warnings].flat().map(({ code }) => code);
    return [outcome.state, ...new Set(codes)].join(' ');
  };

  return {
    play: (step, mode, random) => runAndCheck(!isWithoutSkep(mode), () => take(step, mode, random)),
    follow: (advice) => {
      laterAdvice = laterAdvice.filter((other) => other !== advice);
      const follow = (): Promise<string> => followAdvice(lab, advice).then(() => 'done');
      return runAndCheck(advice.command.startsWith('skep '), follow, advice.problem);
    },
    listAdvice: () =>
      [...lastAdvice, ...laterAdvice, ...listAllProblemAdvice(listAlarms({ problems }))]
        .filter((advice) => canFollow(model, advice))
        .sort((a, b) => toSortKey(a).localeCompare(toSortKey(b))),
    isHealthy: () => listAlarms({ problems }).length === 0,
  };
};
