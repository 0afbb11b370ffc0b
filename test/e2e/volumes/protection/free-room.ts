// The step of the model test of protection in which a service waits for the memory that another one has reserved.
import { expect } from 'vitest';
import { callDocker } from '../../../support/docker.ts';
import { createService } from '../../../support/services.ts';
import type { Member } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { getHostname } from '../model.ts';
import { getNode, getSpec, listRunningTasks, readEngineState } from './engine-state.ts';
import { listReleases } from './requests.ts';
import { type DataService, type Round, toLabelConstraint } from './round.ts';

const hog = 'hog';

/** Moves the label with Docker, because Skep would refuse to leave the service without a task. */
const moveLabel = async (round: Round, { name }: DataService, from: Member, to: Member): Promise<void> => {
  for (const worker of [from, to]) {
    const { ID, Version, Spec } = getNode(await readEngineState(round), worker);
    const Labels = { ...Spec.Labels, [name]: worker === to ? 'y' : undefined };
    await callDocker(round.lab.manager, 'POST', `/nodes/${ID}/update?version=${Version.Index}`, {
      ...Spec,
      Labels,
    });
  }
};

const waitForTask = ({ lab }: Round, service: string, state: string) =>
  until(async () => {
    const seen = await lab.system.graphql(`{ service(id: "${service}") { tasks { state } } }`);
    return seen.service.tasks.some((task: { state: string }) => task.state === state);
  }, `${service} has a ${state} task`);

/** Returns null unless the service runs, only its home is eligible, and another worker takes tasks. */
export const freeRoom = async (round: Round, service: DataService): Promise<string | null> => {
  const { lab, random, level, reservation } = round;
  const state = await readEngineState(round);
  const others = lab.workers.filter((worker) => worker !== service.home);
  const other = others.find(
    (worker) => worker !== round.failed && getNode(state, worker).Spec.Availability === 'active',
  );
  const isConfined = others.every((worker) => !getNode(state, worker).Spec.Labels?.[service.name]);
  const isAtHome =
    listRunningTasks(state, service).length > 0 &&
    getNode(state, service.home).Spec.Availability === 'active';
  const requiresLabel = getSpec(state, service).TaskTemplate.Placement.Constraints.includes(
    toLabelConstraint(service.name),
  );
  if (!other || !isConfined || !isAtHome || !requiresLabel) return null;

  const Placement = { Constraints: [`node.hostname==${getHostname(other)}`] };
  const id = await createService(lab.manager, { name: hog, template: { Placement, Resources: reservation } });
  await waitForTask(round, id, 'RUNNING');
  await moveLabel(round, service, service.home, other);
  await waitForTask(round, service.id, 'PENDING');
  const { text, mutation, input } = random.pick(listReleases(hog));
  const outcome = await lab.perform(mutation, input);
  // The pin of the level FULL keeps the service off the other node, so the request is harmless.
  expect(
    outcome.guards.map(({ guard }) => guard),
    text,
  ).toEqual(level === 'DATA' ? ['PROTECTED_DATA'] : []);
  await moveLabel(round, service, other, service.home);
  if (mutation !== 'removeService' || outcome.state === 'REFUSED')
    await callDocker(lab.manager, 'DELETE', `/services/${id}`);
  return `while ${service.name} waits for memory, ${text}: ${outcome.state}`;
};
