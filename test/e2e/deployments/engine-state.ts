// Reads a stack from the engine, without Skep, and changes it as `docker service` would.
import { isDeepStrictEqual } from 'node:util';
import { callDocker } from '../../support/docker.ts';
import { gracefulCommand } from '../../support/services.ts';
import { until } from '../../support/until.ts';
import type { DeploymentLab } from './lab.ts';
import type { Step } from './steps.ts';

type Json = Record<string, any>;
export type ServiceState = {
  id: string;
  version: number;
  spec: Json;
  updateState: string | null;
  tasks: Json[];
  /** The ids of the tasks whose containers run, according to their own hosts. */
  containers: string[];
};
/** Services by name, and the ids of secrets and configs by name. */
export type StackState = { services: Map<string, ServiceState>; files: Map<string, string> };

export const isJob = ({ spec }: ServiceState): boolean => spec.Mode.ReplicatedJob != null;

/** The model knows the kinds by name. Skep gets no label, and has to infer them. */
export const isOneShot = ({ spec }: ServiceState): boolean => /_(migrate|seed|backup)$/.test(spec.Name);
export const isScheduled = ({ spec }: ServiceState): boolean => spec.Name.endsWith('_backup');
const isPeriodic = ({ spec }: ServiceState): boolean => spec.Name.endsWith('_cleanup');

export const listRunningTasks = ({ tasks }: ServiceState): Json[] =>
  tasks.filter(({ DesiredState, Status }) => DesiredState === 'running' && Status.State === 'running');

/** The simulation stores the nulls that a real engine drops. A restart counter is no part of what runs. */
const withoutDefaults = (value: Json): Json =>
  JSON.parse(JSON.stringify(value), (key, item) =>
    item === null || key === 'ForceUpdate' ? undefined : item,
  );

const readStack = async ({ host, system }: DeploymentLab, stack: string): Promise<StackState> => {
  const list = async (path: string): Promise<Json[]> =>
    (await callDocker<Json[]>(host, 'GET', path)).filter(({ Spec }) => Spec.Name.startsWith(`${stack}_`));
  const services = new Map<string, ServiceState>();
  const configs = await list('/configs');
  const containers = (
    await Promise.all(
      system.members.map((member) => callDocker<Json[]>(member.host, 'GET', '/containers/json')),
    )
  ).flat();
  const allTasks = await callDocker<Json[]>(host, 'GET', '/tasks');
  for (const { ID, Version, Spec, UpdateStatus, JobStatus } of await list('/services')) {
    const tasks = allTasks.filter(
      ({ ServiceID, JobIteration }) =>
        ServiceID === ID && JobIteration?.Index === JobStatus?.JobIteration?.Index,
    );
    // A restored config can have another id and name, so its content is compared.
    for (const { ContainerSpec } of [Spec.TaskTemplate, ...tasks.map((task) => task.Spec)])
      ContainerSpec.Configs = ContainerSpec.Configs?.map(({ ConfigID }: Json) =>
        atob(configs.find((config) => config.ID === ConfigID)?.Spec.Data ?? ''),
      );
    services.set(Spec.Name, {
      id: ID,
      version: Version.Index,
      spec: withoutDefaults(Spec),
      updateState: UpdateStatus?.State ?? null,
      tasks,
      containers: containers
        .filter(({ Labels }) => Labels['com.docker.swarm.service.id'] === ID)
        .map(({ Labels }) => Labels['com.docker.swarm.task.id'])
        .sort(),
    });
  }
  return {
    services,
    files: new Map([...(await list('/secrets')), ...configs].map(({ ID, Spec }) => [Spec.Name, ID])),
  };
};

/** A busy engine reports such a task as running for seconds after it has ended. */
const willExit = ({ ContainerSpec }: Json): boolean => /exit \d+$/.test(ContainerSpec.Args.at(-1));

const isAtRest = (service: ServiceState, steadyBeforeMs: number): boolean =>
  (isJob(service) || !['updating', 'rollback_started'].includes(service.updateState ?? '')) &&
  (service.tasks.length > 0 || service.spec.Mode.Replicated?.Replicas === 0) &&
  isDeepStrictEqual(
    service.containers,
    listRunningTasks(service)
      .map(({ ID }) => ID)
      .sort(),
  ) &&
  service.tasks.every(({ DesiredState, Status, Spec }) =>
    Status.State === 'running'
      ? DesiredState === 'running' && !willExit(Spec) && Date.parse(Status.Timestamp) < steadyBeforeMs
      : (isPeriodic(service) && DesiredState === 'ready' && Status.State === 'ready') ||
        (['complete', 'shutdown', 'failed', 'rejected'].includes(Status.State) &&
          !['ready', 'running'].includes(DesiredState)),
  );

/** Waits until every task has ended or has been up for the monitor time, and two reads agree. */
export const readStackAtRest = (lab: DeploymentLab, stack: string): Promise<StackState> => {
  let previous = '';
  return until(
    async () => {
      const steadyBeforeMs = lab.system.now().getTime() - lab.monitorSeconds * 1_000;
      const state = await readStack(lab, stack);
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

export const getOtherReplicas = ({ spec }: ServiceState): number => (spec.Mode.Replicated.Replicas % 2) + 1;

/** Changes a service, if it exists. `tick` starts it as a scheduler does. */
export const changeWithDocker = async (
  lab: DeploymentLab,
  service: ServiceState | undefined,
  { change, value }: Extract<Step, { kind: 'docker' }>,
): Promise<void> => {
  if (!service) return;
  const path = `/services/${service.id}`;
  if (change === 'remove') return callDocker(lab.host, 'DELETE', path);
  const { Spec: spec, Version } = await callDocker<Json>(lab.host, 'GET', path);
  const template = spec.TaskTemplate;
  const isRelease = change === 'env' || change === 'crash';
  if (change === 'scale') spec.Mode.Replicated.Replicas = getOtherReplicas(service);
  if (change === 'label') spec.Labels = { ...spec.Labels, touched: String(value) };
  if (isRelease) {
    template.ContainerSpec.Env = [`VERSION=docker-${value}`];
    template.ContainerSpec.Args = change === 'crash' ? ['sh', '-c', 'exit 5'] : gracefulCommand;
  }
  if (change === 'tick') {
    spec.Mode.Replicated.Replicas = 1;
    template.ForceUpdate = (template.ForceUpdate ?? 0) + 1;
  }
  await callDocker(lab.host, 'POST', `${path}/update?version=${Version.Index}`, spec);
  await until(
    async () => {
      const current = (await readStack(lab, spec.Labels['com.docker.stack.namespace'])).services.get(
        spec.Name,
      );
      if (!current || ((isRelease || change === 'tick') && listNewTasks(service, current).length === 0))
        return false;
      return willExit(template) || runsItsSpec(current);
    },
    'the change by docker runs',
    60_000,
  );
};

export const listNewTasks = (before: ServiceState | undefined, after: ServiceState): Json[] =>
  after.tasks.filter(({ ID }) => !before?.tasks.some((task) => task.ID === ID));

const listHostPorts = (endpoint: Json | undefined): number[] => [
  ...new Set<number>(
    (endpoint?.Ports ?? [])
      .filter(({ PublishMode }: Json) => PublishMode === 'host')
      .map(({ TargetPort }: Json) => TargetPort),
  ),
];

/** Whether exactly the desired containers run, with the service's spec and ports. For other kinds: whether it completed. */
export const runsItsSpec = (service: ServiceState): boolean => {
  const { spec, tasks, containers } = service;
  const toKey = ({ Image, Command, Args, Env, Secrets, Configs, Healthcheck }: Json): unknown => [
    Image,
    Command,
    Args,
    Env,
    Secrets,
    Configs,
    Healthcheck,
  ];
  const isCurrent = ({ Spec }: Json): boolean =>
    isDeepStrictEqual(toKey(withoutDefaults(Spec).ContainerSpec), toKey(spec.TaskTemplate.ContainerSpec));
  const hasTask = (state: string): boolean =>
    tasks.some((task) => task.Status.State === state && isCurrent(task));
  const replicas = spec.Mode.Replicated?.Replicas;
  if (isPeriodic(service)) return hasTask('complete') && hasTask('ready');
  if (isOneShot(service) && replicas !== 0) return hasTask('complete');
  const running = listRunningTasks(service).filter(({ ID }) => containers.includes(ID));
  return (
    running.length === replicas &&
    running.every(
      (task) =>
        isCurrent(task) &&
        isDeepStrictEqual(listHostPorts(task.Status.PortStatus), listHostPorts(spec.EndpointSpec)),
    )
  );
};
