// Runs the next steps of warnings, refusals and problems as they are printed, with the real `skep`.
import { exitCodes } from '../../../cli/exit-codes.ts';
import { splitArgs } from '../../support/skep.ts';
import { dockerAuthor, recordChanges } from './changes.ts';
import {
  findCopiedNodeOfService,
  findNode,
  listCopiedNodes,
  listNodeEngines,
  readEngineStateAtRest,
} from './engine-state.ts';
import { isEphemeral } from './install-command-rules.ts';
import type { MachineLab } from './lab.ts';
import {
  findMachine,
  findNodeMachine,
  findRunningNode,
  isOrphan,
  listCopies,
  listRunningHosts,
  type Machine,
  type Model,
  mayMissRaftGroup,
  recordDecommission,
  recordReplacement,
} from './model.ts';
import type { Author } from './past.ts';
import { powerOn } from './power.ts';
import { listDemotionRefusals, listHoldRefusals, listRemovalRefusals, strandsService } from './requests.ts';
import type { NextStep, Outcome, Problem, Subject } from './skep-state.ts';
import { leaveWithDocker } from './with-docker.ts';

/** A next step that has a command, and the finding that printed it. */
export type Advice = {
  code: string;
  text: string;
  command: string;
  machine: Machine | undefined;
  /** The API key that runs the command. Without one, the admin runs it, as when the step says whom to ask. */
  key?: string;
  /** The problem that the step must end. */
  problem?: Problem;
};

const readOnlyPattern = /^(?:skep|docker) (?:problems|\S+ (?:ls|ps|df|inspect|show|advice|what-if))\b/;
const startPattern = /^(?:ping|docker start skep-agent) /;
/** It creates an install command, and changes nothing that the model knows. */
const harmlessPattern = /^skep host add\b/;
/**
 * These get only a dry run. A maintenance waits for a person, a longer heartbeat slows down every later step, and a
 * stopped or disposable service has no data left to check.
 */
const dryRunOnlyPattern = /^skep (?:maintenance roll|swarm update|service scale|service update --label-add)/;

/** The model does not know which hosts allow a move or can take the data, so Skep may refuse its dry run. */
const movePattern = /^skep (?:service move |decommission .*--move-data)/;

const givesUpDataPattern = /accept-move|--leave-data/;

/** The commands that make changes which the engines no longer show afterwards, or whose sentences name an occasion. */
const mutations: Readonly<Record<string, string>> = {
  'skep decommission': 'decommissionNodes',
  'skep host replace': 'replaceHost',
  'skep op undo': 'undoOperation',
  'skep swarm join': 'joinHosts',
  'skep swarm leave': 'leaveSwarm',
};

const findSubjectMachine = (model: Model, subject: Subject | undefined): Machine | undefined =>
  findMachine(model, subject?.subjectId ?? '') ?? findNodeMachine(model, subject?.subjectId ?? '');

const toAdvice = (
  model: Model,
  code: string,
  subject: Subject | undefined,
  step: NextStep | null,
  key?: string,
): Advice[] =>
  step?.command
    ? [
        {
          code,
          text: step.text,
          command: step.command,
          machine: findSubjectMachine(model, subject),
          ...(key && step.ask === null && { key }),
        },
      ]
    : [];

export const listOutcomeAdvice = (model: Model, { failure, warnings }: Outcome, key: string): Advice[] =>
  [...(failure ? [failure] : []), ...warnings].flatMap(({ code, subjects, nextSteps }) => [
    ...nextSteps.flatMap((step) => toAdvice(model, code, subjects[0], step, key)),
    ...subjects.flatMap((subject) => toAdvice(model, code, subject, subject.nextStep, key)),
  ]);

export const listProblemAdvice = (model: Model, problem: Problem): Advice[] =>
  [problem.nextStep, problem.alternativeStep]
    .flatMap((step) => toAdvice(model, problem.kind, problem.subject, step))
    .map((advice) => ({ ...advice, problem }));

/** Such a step is for the time when a machine that is off has started again. */
export const isForLater = ({ text }: Advice): boolean => text.startsWith('When ');

const isDue = (model: Model, { machine }: Advice): boolean =>
  machine?.isForgotten === false && isOrphan(model, machine);

/** Splits a chain of commands, and puts workers in place of NODE. It returns none if a placeholder remains. */
const listCommands = (model: Model, { command }: Advice): string[] => {
  const { state, machines } = model;
  const workers = machines
    .flatMap((machine) => findRunningNode(state, machine) ?? [])
    .filter(
      (node) =>
        node.role === 'WORKER' && !mayMissRaftGroup(model, node) && !listCopiedNodes(state).includes(node),
    );
  const filled = command.replace(/\bNODE\b/g, (placeholder) => workers.shift()?.id ?? placeholder);
  return /\b(?:NODE|HOST)\b/.test(filled) ? [] : filled.split(' && ');
};

/**
 * A pin without a host is refused once its service has left its data, because the user then has to choose a node. One
 * with a host still works then, unless a promotion has made that node violate the constraint of `archive`.
 */
const isLatePin = ({ state, homes, lastMachines }: Model, command: string): boolean => {
  const [, service, hostFlag] = /^skep service pin (\S+)( --host \S+)? --dry-run$/.exec(command) ?? [];
  if (service === undefined) return false;
  const home = homes.get(service);
  const homeNode = findNode(state, home?.nodes[0]?.id);
  if (!homeNode || findCopiedNodeOfService(state, service)) return true;
  return hostFlag ? service === 'archive' && homeNode.role === 'MANAGER' : lastMachines.get(service) !== home;
};

const runSkep = async ({ skep, model }: MachineLab, advice: Advice, command: string): Promise<void> => {
  const { code, out, err } = await skep(command.replace(/^skep /, ''), {
    env: advice.key ? { SKEP_KEY: advice.key } : {},
  });
  if (code === exitCodes.refused.code && (movePattern.test(command) || isLatePin(model, command))) return;
  // `skep problems` exits with 7 if there are any.
  if (code !== 0 && !(code === 7 && readOnlyPattern.test(command)))
    throw new Error(
      `the step "${advice.text}" of ${advice.code} does not work: ${command}\nexit code ${code}\n${out}${err}`,
    );
};

/** Whether the engines show a reason for a safety check to stop the command, which a person would have to override. */
const isUnsafe = (model: Model, { code }: Advice, command: string): boolean => {
  const { state } = model;
  if (
    listCopiedNodes(state).some(({ id }) =>
      [id, ...listNodeEngines(state, id).map(({ hostname }) => hostname)].some((name) =>
        splitArgs(command).includes(name),
      ),
    )
  )
    return code !== 'NODE_COPIED';
  const words = splitArgs(command);
  const machine = findMachine(model, words.at(-1));
  // A rejoin with the earlier settings is held back like the join that printed it.
  if (code === 'PREVIOUS_NODE' && machine?.nodes[0] && !findRunningNode(state, machine))
    return (
      listHoldRefusals(model, machine, { ...machine.nodes[0], hostname: machine.hostname, role: 'WORKER' })
        .length > 0
    );
  const node = findNode(state, words.at(-1));
  if (node?.state !== 'READY') return false;
  if (command.startsWith('skep node demote')) return listDemotionRefusals(state, node).length > 0;
  return (
    command.startsWith('skep decommission') &&
    (listRemovalRefusals(state, node).length > 0 || strandsService(state, node))
  );
};

const hasNoEffect = (command: string): boolean =>
  readOnlyPattern.test(command) || harmlessPattern.test(command);

/** Runs a step that has no effect on the swarm, and a dry run of any other. The later commands of a chain depend on the first. */
export const tryAdvice = async (lab: MachineLab, advice: Advice): Promise<void> => {
  const [command] = listCommands(lab.model, advice);
  if (!command?.startsWith('skep ') || isForLater(advice) || isUnsafe(lab.model, advice, command)) return;
  await runSkep(lab, advice, hasNoEffect(command) ? command : `${command} --dry-run`);
};

/** Whether the step changes something, and a person could take it now. */
export const canFollow = (model: Model, advice: Advice): boolean => {
  const [command] = listCommands(model, advice);
  if (!command || hasNoEffect(command) || dryRunOnlyPattern.test(command)) return false;
  // The model does not know the labels and constraints of pins.
  if (advice.command.includes('skep service pin ') || movePattern.test(command)) return false;
  // The model does not know whose data is given up, and so whether an install command may then remove that host.
  if (
    givesUpDataPattern.test(advice.command) &&
    model.machines.some((other) => isEphemeral(other) && other.hasData)
  )
    return false;
  if (isUnsafe(model, advice, command)) return false;
  // Nobody can tell where the data of such a service is until the copy has left.
  if (splitArgs(advice.command).some((word) => findCopiedNodeOfService(model.state, word))) return false;
  // A copy makes tasks fail at any time, so the problem of a service may have ended since it was read.
  if (advice.problem?.subject.kind === 'SERVICE' && listCopiedNodes(model.state).length > 0) return false;
  if (isForLater(advice)) return isDue(model, advice);
  // Skep offers a step for each answer to the question which machine is the original, and the model knows it.
  if (advice.code === 'NODE_COPIED')
    return listCopies(model).some(({ name, hostId }) =>
      [name, hostId].includes(splitArgs(command).at(-1) ?? ''),
    );
  return !startPattern.test(command) || advice.machine?.power === 'OFF';
};

/** Tells the model what a command that has succeeded means for hosts and data. */
const recordCommand = (model: Model, command: string): void => {
  const words = splitArgs(command);
  const [, first, second, third, fourth] = words.filter((word) => !word.startsWith('-'));
  const [machine, other] = [findMachine(model, third), findMachine(model, fourth)];
  if (first === 'decommission') {
    const node =
      findNode(model.state, second) ?? model.state.nodes.find(({ hostname }) => hostname === second);
    recordDecommission(model, node?.id ?? '', words.includes('--forget'));
  }
  if (second === 'forget' && machine) machine.isForgotten = true;
  if (second === 'replace' && machine && other) recordReplacement(machine, other);
  if (second === 'accept-move' && third) {
    // Without a move, the command gives up the data of a machine that is gone, and the next start makes a new home.
    const [last, home] = [model.lastMachines.get(third), model.homes.get(third)];
    if (last && last !== home) {
      // Only the source of an accepted copy becomes stale. Data that is given up was copied nowhere.
      const stale = [
        ...(model.staleHomes.get(third) ?? []),
        ...(home && words.includes('--to') ? [home] : []),
      ];
      model.staleHomes.set(
        third,
        stale.filter((machine) => machine !== last),
      );
      model.homes.set(third, last);
    } else model.homes.delete(third);
  }
};

const toAuthor = ({ system, createAuthor }: MachineLab, { key }: Advice, command: string): Author => {
  if (!command.startsWith('skep ')) return dockerAuthor;
  const words = splitArgs(command);
  const reason = words.includes('--reason') ? words[words.indexOf('--reason') + 1] : null;
  const [, mutation = null] = Object.entries(mutations).find(([start]) => command.startsWith(start)) ?? [];
  return createAuthor(key ?? system.server.adminKey, mutation, reason);
};

/** Answers the question before a risky change with yes. @throws Error if the step fails. */
export const followAdvice = async (lab: MachineLab, advice: Advice): Promise<void> => {
  for (const command of listCommands(lab.model, advice)) {
    if (command.startsWith('skep ')) await runSkep(lab, advice, `${command} --yes`);
    else if (startPattern.test(command) && advice.machine) await powerOn(advice.machine);
    else if (command === 'docker swarm leave --force' && advice.machine)
      await leaveWithDocker(advice.machine.host, true);
    else throw new Error(`the model cannot run the step "${advice.text}" of ${advice.code}: ${command}`);
    const state = await readEngineStateAtRest(listRunningHosts(lab.model), lab.model.changeList.state);
    recordChanges(lab.model, state, toAuthor(lab, advice, command));
    recordCommand(lab.model, command);
  }
};
