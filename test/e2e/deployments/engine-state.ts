// Reads a stack from the engine, without Skep, and changes it as `docker service` would.
import { isDeepStrictEqual } from 'node:util';
import type { LabHost } from '../../../lab/host.ts';
import { callDocker } from '../../support/docker.ts';
import { until } from '../../support/until.ts';
import type { Step } from './steps.ts';

type Json = Record<string, any>;
export type ServiceState = {
  id: string;
  version: number;
  spec: Json;
  updateState: string | null;
  tasks: Json[];
};
/** Services by name, and the ids of secrets by name. */
export type StackState = { services: Map<string, ServiceState>; secrets: Map<string, string> };

export const isJob = ({ spec }: ServiceState): boolean => spec.Mode.ReplicatedJob != null;

export const listRunningTasks = ({ tasks }: ServiceState): Json[] =>
  tasks.filter(({ DesiredState, Status }) => DesiredState === 'running' && Status.State === 'running');

/** A real engine stores these the same way whether they were sent or not. The simulation stores what it gets. */
const withoutDefaults = (value: Json): Json =>
  JSON.parse(JSON.stringify(value), (key, item) =>
    item === null || (key === 'ForceUpdate' && item === 0) ? undefined : item,
  );

const readStack = async (host: LabHost, stack: string): Promise<StackState> => {
  const list = async (path: string): Promise<Json[]> =>
    (await callDocker<Json[]>(host, 'GET', path)).filter(({ Spec }) => Spec.Name.startsWith(`${stack}_`));
  const services = new Map<string, ServiceState>();
  for (const { ID, Version, Spec, UpdateStatus, JobStatus } of await list('/services')) {
    const filters = encodeURIComponent(JSON.stringify({ service: [ID] }));
    const tasks = (await callDocker<Json[]>(host, 'GET', `/tasks?filters=${filters}`)).filter(
      ({ JobIteration }) => JobIteration?.Index === JobStatus?.JobIteration?.Index,
    );
    services.set(Spec.Name, {
      id: ID,
      version: Version.Index,
      spec: withoutDefaults(Spec),
      updateState: UpdateStatus?.State ?? null,
      tasks,
    });
  }
  return { services, secrets: new Map((await list('/secrets')).map(({ ID, Spec }) => [Spec.Name, ID])) };
};

/** A busy engine reports such a task as running for seconds after it has ended. */
const willExit = ({ ContainerSpec }: Json): boolean => /exit \d+$/.test(ContainerSpec.Args.at(-1));

const isAtRest = (service: ServiceState, steadyBeforeMs: number): boolean =>
  (isJob(service) || !['updating', 'rollback_started'].includes(service.updateState ?? '')) &&
  service.tasks.length > 0 &&
  service.tasks.every(({ DesiredState, Status, Spec }) =>
    Status.State === 'running'
      ? DesiredState === 'running' && !willExit(Spec) && Date.parse(Status.Timestamp) < steadyBeforeMs
      : ['complete', 'shutdown', 'failed', 'rejected'].includes(Status.State) &&
        !['ready', 'running'].includes(DesiredState),
  );

/** Waits until every task has ended or has been up for the monitor time, and two reads agree. */
export const readStackAtRest = (
  host: LabHost,
  stack: string,
  now: () => Date,
  monitorSeconds: number,
): Promise<StackState> => {
  let previous = '';
  return until(
    async () => {
      const steadyBeforeMs = now().getTime() - monitorSeconds * 1_000;
      const state = await readStack(host, stack);
      const text = JSON.stringify([...state.services]);
      const isUnchanged = text === previous;
      previous = text;
      const restless = [...state.services.values()].find((service) => !isAtRest(service, steadyBeforeMs));
      if (restless) throw new Error(describeService(restless));
      return isUnchanged ? state : null;
    },
    `${stack} comes to rest`,
    60_000,
  );
};

export const describeService = ({ spec, updateState, tasks }: ServiceState): string =>
  `${spec.Name} ${spec.TaskTemplate.ContainerSpec.Env} (${updateState}): ${tasks
    .filter(({ Status }) => Status.State !== 'shutdown')
    .map(
      ({ Slot, Spec, DesiredState, Status }) =>
        `${Slot ?? 0} ${Spec.ContainerSpec.Env} ${DesiredState}/${Status.State}`,
    )
    .join(', ')}`;

/** Lists every task with its times, as the evidence for a violation. */
export const listTaskDetails = ({ services }: StackState): string[] =>
  [...services].flatMap(([name, { version, updateState, tasks }]) => [
    `${name} at index ${version} (${updateState})`,
    ...tasks.map(
      ({ ID, Slot, Spec, CreatedAt, DesiredState, Status }) =>
        `  ${ID.slice(0, 6)} slot ${Slot} ${Spec.ContainerSpec.Env} created ${CreatedAt}, ${DesiredState}/${Status.State} since ${Status.Timestamp} ${Status.Err ?? ''}`,
    ),
  ]);

/** Changes the stack's worker, if it exists. */
export const changeWithDocker = async (
  host: LabHost,
  worker: ServiceState | undefined,
  { change, value }: Extract<Step, { kind: 'docker' }>,
): Promise<void> => {
  if (!worker) return;
  if (change === 'remove') return callDocker(host, 'DELETE', `/services/${worker.id}`);
  const spec = structuredClone(worker.spec);
  if (change === 'scale') spec.Mode.Replicated.Replicas = (spec.Mode.Replicated.Replicas % 2) + 1;
  if (change === 'env') spec.TaskTemplate.ContainerSpec.Env = [`VERSION=docker-${value}`];
  if (change === 'label') spec.Labels = { ...spec.Labels, touched: String(value) };
  await callDocker(host, 'POST', `/services/${worker.id}/update?version=${worker.version}`, spec);
  await until(async () => {
    const current = (await readStack(host, spec.Labels['com.docker.stack.namespace'])).services.get(
      spec.Name,
    );
    return current && runsItsSpec(current);
  }, 'the change by docker runs');
};

/** Whether exactly the desired tasks run, all with the service's container spec. For a job: whether it completed. */
export const runsItsSpec = (service: ServiceState): boolean => {
  if (isJob(service)) return service.tasks.some(({ Status }) => Status.State === 'complete');
  const toKey = ({ Image, Command, Args, Env, Secrets, Healthcheck }: Json): unknown => [
    Image,
    Command,
    Args,
    Env,
    Secrets,
    Healthcheck,
  ];
  const running = listRunningTasks(service);
  return (
    running.length === service.spec.Mode.Replicated.Replicas &&
    running.every(({ Spec }) =>
      isDeepStrictEqual(
        toKey(withoutDefaults(Spec).ContainerSpec),
        toKey(service.spec.TaskTemplate.ContainerSpec),
      ),
    )
  );
};
