// The steps of the model test of protection, and the checks after each.
import { expect } from 'vitest';
import { at } from '../../../support/at.ts';
import type { Member } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { writeRow } from '../lab.ts';
import { getHostname } from '../model.ts';
import {
  type EngineState,
  getNode,
  isEligible,
  isSettled,
  listRunningTasks,
  listTasksWithoutData,
  readEngineState,
} from './engine-state.ts';
import { freeRoom } from './free-room.ts';
import { addLabel, pickRequest, type Request, removeLabel, setReplicas } from './requests.ts';
import { type DataService, powerOff, powerOn, type Round, scanForVolume } from './round.ts';

/** `excused` is the service that an outside event may have moved. */
type StepResult = { text: string; excused?: DataService | undefined };

type Step = (round: Round, service: DataService) => Promise<StepResult>;

/** Whether no service can run away from its first node, whichever of the requests are applied. */
const isHarmless = ({ services }: Round, before: EngineState, requests: readonly Request[]): boolean => {
  const state = structuredClone(before);
  for (const { widen } of requests) widen?.(state);
  const staysHome = (service: DataService): boolean =>
    service.workersWithRows.size > 0 &&
    state.nodes.every((node) => node === getNode(state, service.home) || !isEligible(state, service, node));
  return services.every(staysHome) && !requests.some(({ mayBeRefused }) => mayBeRefused);
};

/** Sends the requests at once. */
const send = async (round: Round, pick: (state: EngineState) => Request[]): Promise<StepResult> => {
  const before = await readEngineState(round);
  const requests = pick(before);
  const outcomes = await Promise.all(
    requests.map(({ mutation, input }) => round.lab.perform(mutation, input)),
  );
  const text = requests.map((request, index) => `${request.text}: ${outcomes[index]?.state}`).join(' | ');
  for (const { state, failure } of outcomes) {
    expect(['SUCCEEDED', 'REFUSED'], `${text}: ${failure?.message}`).toContain(state);
    if (isHarmless(round, before, requests)) expect.soft(failure, `a needless refusal: ${text}`).toBeNull();
  }
  return { text };
};

const pickOtherWorker = ({ lab, random }: Round, { home }: DataService) =>
  random.pick(lab.workers.filter((worker) => worker !== home));

export const steps = {
  single: (round, service) => send(round, (state) => [pickRequest(round, state, service)]),
  pair: (round, service) =>
    send(round, (state) => [pickRequest(round, state, service), pickRequest(round, state, service)]),
  /** The second request does not wait for the engines to act on the first. */
  sequence: async (round, service): Promise<StepResult> => {
    const first = await send(round, (state) => [pickRequest(round, state, service)]);
    const second = await send(round, (state) => [pickRequest(round, state, service)]);
    return { text: `${first.text}, then ${second.text}` };
  },
  moveLabel: (round, service) =>
    send(round, () => [
      removeLabel(service, service.home),
      addLabel(service, pickOtherWorker(round, service)),
    ]),
  /** The service then waits for its home, and the other node may take it when it returns. */
  labelDownNode: async (round, service) => {
    const failed = round.failed ?? pickOtherWorker(round, service);
    const outage = round.failed ? null : await failWorker(round, failed);
    if (outage?.excused) return outage;
    const unlabelled = await send(round, () => [removeLabel(service, service.home)]);
    const labelled = await send(round, () => [addLabel(service, failed)]);
    await powerOn(round);
    return { text: `while ${getHostname(failed)} is Down, ${unlabelled.text}, then ${labelled.text}` };
  },
  /** No later request of the round may give the replicated service a task. */
  deleteVolume: async (round): Promise<StepResult> => {
    const service = at(round.services, 0);
    await powerOn(round);
    const stopped = await send(round, () => [setReplicas(service, 0)]);
    await round.lab.eraseVolume(service.home, service.name);
    service.workersWithRows.clear();
    const started = await send(round, () => [setReplicas(service, 1)]);
    const labelled = await send(round, () => [addLabel(service, service.home)]);
    // Skep could not learn of the deletion if a later step powered the host off first.
    await scanForVolume(round.lab, service.name);
    return { text: `${stopped.text}, delete its volume, ${started.text}, then ${labelled.text}` };
  },
  freeRoom: async (round, service): Promise<StepResult> => {
    const text = await freeRoom(round, at(round.services, 0));
    return text === null ? steps.single(round, service) : { text };
  },
  togglePower: async (round) => {
    if (!round.failed) return failWorker(round, round.random.pick(round.lab.workers));
    const text = `power on ${getHostname(round.failed)}`;
    await powerOn(round);
    return { text };
  },
} satisfies Record<string, Step>;

/** Without a pin, nothing keeps Swarm from replacing the task of a lost node on a node that was allowed before. */
async function failWorker(round: Round, worker: Member): Promise<StepResult> {
  const state = await readEngineState(round);
  const home = getNode(state, worker);
  const mayFailOver = (service: DataService): boolean =>
    service.kind === 'replicated' &&
    listRunningTasks(state, service).some(({ NodeID }) => NodeID === home.ID) &&
    state.nodes.some(
      (node) => node !== home && node.Spec.Availability === 'active' && isEligible(state, service, node),
    );
  await powerOff(round, worker);
  const excused = round.level === 'DATA' ? round.services.find(mayFailOver) : undefined;
  return { text: `power off ${getHostname(worker)}`, excused };
}

const expectSkepToSeeTasks = async (
  { lab }: Round,
  state: EngineState,
  service: DataService,
): Promise<void> => {
  const seen = await lab.system.graphql(
    `{ service(id: "${service.id}") { tasks { id state desiredState } } }`,
  );
  const ids = seen.service.tasks
    .filter((task: Record<string, string>) => task.state === 'RUNNING' && task.desiredState === 'RUNNING')
    .map(({ id }: { id: string }) => id);
  expect(ids.sort()).toEqual(
    listRunningTasks(state, service)
      .map(({ ID }) => ID)
      .sort(),
  );
};

/** Waits until the engines have settled, and fails if any task got no data. Each task of a global service then writes. */
export const checkEngines = async (round: Round, excused?: DataService): Promise<void> => {
  const services = round.services.filter((service) => service !== excused);
  const { state, faults } = await until(
    async () => {
      const state = await readEngineState(round);
      const faults = services.flatMap((service) => listTasksWithoutData(round, state, service));
      if (faults.length > 0) return { state, faults };
      for (const service of services.filter(({ kind }) => kind !== 'periodic')) {
        expect(isSettled(state, service), `${service.name} has settled`).toBe(true);
        await expectSkepToSeeTasks(round, state, service);
      }
      return { state, faults };
    },
    'the engines have settled, and Skep has seen their tasks',
    90_000,
    50,
  );
  expect(faults).toEqual([]);
  for (const { ID, NodeID } of state.tasks) if (NodeID) round.checkedTaskIds.add(ID);
  for (const service of services.filter(({ kind }) => kind === 'global'))
    for (const worker of round.lab.workers)
      if (listRunningTasks(state, service).some(({ NodeID }) => NodeID === getNode(state, worker).ID)) {
        writeRow(worker, 'next', service.name);
        service.workersWithRows.add(worker);
      }
};
