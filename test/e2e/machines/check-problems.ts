// Checks that Skep reports each fault that the engines show, and no other. So a healthy swarm has no problem.
import {
  countFailedTasks,
  countTolerated,
  findNode,
  listCopiedNodes,
  listManagers,
  listNodeEngines,
  listServiceEngines,
} from './engine-state.ts';
import {
  findMachine,
  findNodeMachine,
  isOrphan,
  listKnownMachines,
  listMachinesWithoutData,
  listRunning,
  type Model,
  wouldStartEmpty,
} from './model.ts';
import { formatProblem, type Problem, type SkepState } from './skep-state.ts';

/** These describe the machine on which the test runs. */
const environmentKinds = ['DISK_FULL', 'MEMORY_FULL', 'NO_BACKUP'];

const hasCopy = ({ state }: Model): boolean => listCopiedNodes(state).length > 0;
const isDown = ({ state }: Model, id: string): boolean => findNode(state, id)?.state === 'DOWN';

const ranOnStaleCopy = ({ staleHomes, lastMachines }: Model, service: string): boolean =>
  staleHomes.get(service)?.some((machine) => machine === lastMachines.get(service)) === true;

/** Whether the machine of this node has been another one since. */
const isSuperseded = (model: Model, id: string): boolean =>
  (findNodeMachine(model, id)?.nodes[0]?.id ?? id) !== id;

/** Returns the hosts that are gone and whose hostname a running host has, together with that host. */
const listReplacements = (model: Model) =>
  listKnownMachines(model).flatMap((machine) =>
    listKnownMachines(model)
      .filter((old) => machine.power === 'ON' && old.power !== 'ON' && old.hostname === machine.hostname)
      .map((old) => ({ old, machine })),
  );

/** When the engines justify each kind of problem. Any other kind is a false alarm. */
const justifications: Record<string, (model: Model, subject: { id: string; name: string }) => boolean> = {
  NODE_DOWN: (model, { id }) => isDown(model, id),
  NODE_STALE: (model, { id }) => isDown(model, id) && isSuperseded(model, id),
  NODE_FLAPPING: ({ outageCounts }, { id }) => (outageCounts.get(id) ?? 0) > 1,
  AGENT_SILENT: (model, { id }) => {
    const machine = findMachine(model, id);
    return machine !== undefined && machine.power !== 'ON' && !machine.isRetired;
  },
  QUORUM_AT_RISK: ({ state }) => listManagers(state).length > 2 && countTolerated(listManagers(state)) < 1,
  TASKS_MISSING: (model, { name }) => listServiceEngines(model.state, name).length === 0 || hasCopy(model),
  // A copy reports the tasks whose containers it lacks as failed.
  CRASH_LOOP: ({ state }, { name }) => countFailedTasks(state, name) > 1,
  // What a service has written elsewhere is still there while it waits for a node.
  DATA_LEFT_BEHIND: (model, { name }) =>
    model.lastMachines.get(name) !== model.homes.get(name) || hasCopy(model),
  STALE_DATA: (model, { name }) => ranOnStaleCopy(model, name),
  NODE_COPIED: hasCopy,
  HOST_ORPHANED: (model, { id }) => {
    const machine = findMachine(model, id);
    return machine !== undefined && isOrphan(model, machine);
  },
  REPLACEMENT_WITHOUT_DATA: (model, { id }) => {
    const [node, machine] = [findNode(model.state, id), findNodeMachine(model, id)];
    return (
      node !== undefined &&
      machine !== undefined &&
      node.availability !== 'ACTIVE' &&
      wouldStartEmpty(model, machine, node)
    );
  },
  JOIN_HELD: (model, { id }) => findNodeMachine(model, id)?.hold !== undefined,
  HOST_REPLACED: (model) => listReplacements(model).length > 0,
};

const listSubjectIds = ({ subject, symptoms }: Problem): (string | null)[] =>
  [subject, ...symptoms.map((symptom) => symptom.subject)].map(({ kind, subjectId, name }) =>
    kind === 'SERVICE' ? name : subjectId,
  );

const listUnreported = (model: Model, problems: readonly Problem[]): string[] => {
  const { state } = model;
  const isReported = (...ids: (string | undefined)[]): boolean =>
    problems.some((problem) => ids.some((id) => id !== undefined && listSubjectIds(problem).includes(id)));
  const hasError = (kind: string, names: readonly string[]): boolean =>
    problems.some(
      (problem) =>
        problem.kind === kind &&
        problem.severity === 'ERROR' &&
        names.every((name) => `${problem.what} ${problem.cause}`.includes(name)),
    );
  const replacements = listReplacements(model);
  return [
    ...state.nodes.flatMap(({ id, hostname }) => {
      const old = findNodeMachine(model, id);
      const successorId = replacements.find((pair) => pair.old === old)?.machine.hostId;
      return isDown(model, id) && !isReported(id, old?.hostId, successorId)
        ? `${hostname} (${id}) is Down`
        : [];
    }),
    ...replacements.flatMap(({ old, machine }) =>
      isDown(model, old.nodes[0]?.id ?? '') &&
      machine.nodes.length === 0 &&
      // Machines that have run side by side only share a name.
      !machine.namesakes.has(old) &&
      replacements.filter((pair) => pair.machine === machine).length === 1 &&
      !hasError('HOST_REPLACED', [old.name, machine.name])
        ? `${machine.name} seems to replace ${old.name}`
        : [],
    ),
    ...listRunning(model).flatMap(({ name, hold, autoJoinedNodeId }) =>
      hold &&
      !problems.some(({ kind, subject }) => kind === 'JOIN_HELD' && subject.subjectId === autoJoinedNodeId)
        ? `the install command keeps ${name} drained`
        : [],
    ),
    ...listCopiedNodes(state).flatMap(({ id }) => {
      const names = listKnownMachines(model)
        .filter(
          ({ host, power }) =>
            power === 'ON' && listNodeEngines(state, id).some((engine) => engine.host === host),
        )
        .map(({ name }) => name);
      return hasError('NODE_COPIED', names) ? [] : `${names.join(' and ')} run the same node`;
    }),
    ...state.services.flatMap(({ name }) => {
      const kind = ranOnStaleCopy(model, name) ? 'STALE_DATA' : 'DATA_LEFT_BEHIND';
      if (listMachinesWithoutData(model, name).length > 0)
        return hasError(kind, [name]) ? [] : `${name} runs without its data`;
      return listServiceEngines(state, name).length === 0 && !hasCopy(model) && !isReported(name)
        ? `${name} has no task`
        : [];
    }),
  ];
};

export const listAlarms = ({ problems }: Pick<SkepState, 'problems'>): Problem[] =>
  problems.filter(({ severity, kind }) => severity !== 'NOTE' && !environmentKinds.includes(kind));

export const checkProblems = (model: Model, skepState: SkepState): string[] => [
  ...listAlarms(skepState)
    .filter(
      ({ kind, subject }) =>
        !justifications[kind]?.(model, { id: subject.subjectId ?? '', name: subject.name }),
    )
    .map((problem) => `a false alarm: ${formatProblem(problem)}`),
  ...listUnreported(model, listAlarms(skepState)).map((fault) => `no problem says that ${fault}`),
];
