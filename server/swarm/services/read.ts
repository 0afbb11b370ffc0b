// Reads services live through a manager that supports all of their fields.

import * as z from 'zod';
import type { AnnotatedService } from '../../../protocol/results/services.ts';
import type { ResultOf } from '../../../protocol/results.ts';
import type { Clock } from '../../../shared/clock.ts';
import type { Json } from '../../../shared/json.ts';
import { redactFields } from '../../../shared/redact.ts';
import { hostNetworkDescription, listSpecNetworks } from '../../../shared/spec-policy/classify.ts';
import { Failure } from '../../platform/failure.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import { requireCluster } from '../clusters/find.ts';
import { type ManagerDeps, queryManager } from '../clusters/managers/query-manager.ts';
import { findSuitableManagers } from '../clusters/managers/suitable-managers.ts';
import type { ExplainKills } from '../tasks/out-of-memory.ts';
import { parseTasks, type Task } from '../tasks/tasks.ts';
import { findHoldWait, type HoldWait } from './data/pins/hold-wait.ts';
import { createAddressUsageCache, explainFullSubnet } from './full-subnet.ts';
import { withObservedTimes } from './kinds/run-times.ts';
import type { StoredSpec } from './privileged.ts';
import type { OnServiceRead, ReadChanges } from './read-changes.ts';
import type { WritableSwarmState } from './state.ts';
import { engineServiceSchema, type Service } from './swarm-service.ts';
import { createUnchangedCheck } from './unchanged-check.ts';

const jsonObjectSchema = z.record(z.string(), z.unknown());
const specsSchema = z.object({ Spec: jsonObjectSchema, PreviousSpec: jsonObjectSchema.nullish() });

/** For checks only. The specs contain secrets, so they are neither cached nor stored. */
type StoredSpecs = StoredSpec & { previous: Json | null; isFromOlderAgent: boolean };

const toStoredSpecs = (
  { services, hostNetworks }: ResultOf<'ReadServices'>,
  { privileged }: Service,
): StoredSpecs => {
  const { Spec: spec, PreviousSpec } = specsSchema.parse(services[0]);
  return {
    spec,
    previous: PreviousSpec ?? null,
    hostNetworks: hostNetworks ?? (privileged.includes(hostNetworkDescription) ? listSpecNetworks(spec) : []),
    isFromOlderAgent: hostNetworks === undefined,
  };
};

const jobStatusSchema = z.object({ LastExecution: z.string() }).nullish();

/**
 * Every write runs a job again, also with the same spec, so only the tasks of its last run are current. Agents
 * do not pass on a task's `JobIteration`, but both times come from the leader's clock.
 */
const listUpToDateTasks = (
  { services, upToDate }: ResultOf<'ReadServices'>,
  tasks: readonly Task[],
): readonly string[] => {
  const jobStatus = jobStatusSchema.parse(services[0]?.JobStatus);
  if (!jobStatus) return upToDate;
  const startedAtMs = Date.parse(jobStatus.LastExecution);
  return tasks.filter(({ createdAt }) => Date.parse(createdAt) >= startedAtMs).map(({ id }) => id);
};

/** Removes the fields that the agent adds. */
export const toInspectOutput = (
  { Privileged: _, MissingToRollBack: __, ServiceStatus: ___, ...service }: AnnotatedService,
  withValues: boolean,
): Json => (withValues ? service : redactFields(service, ''));

/**
 * `upToDate` holds the ids of the tasks that match the current spec, or that belong to a job's last run.
 * `startedAt` is when the read started.
 */
export type ServiceRead = {
  service: Service;
  stored: StoredSpecs;
  tasks: Task[];
  upToDate: ReadonlySet<string>;
  startedAt: Date;
};

export type ReadServices = ReturnType<typeof createReadServices>;

export const createReadServices = ({
  explainKills,
  state,
  changes,
  onRead,
  clock,
  ...deps
}: ManagerDeps & {
  explainKills: ExplainKills;
  /** The in-memory state, which each read of a single service updates. */
  state: WritableSwarmState;
  changes: ReadChanges;
  onRead: OnServiceRead;
  clock: Clock;
}) => {
  const getAddressUsage = createAddressUsageCache(state, deps.clusters);
  const queryServices = async (clusterId: string, ofService: string | null): Promise<Service[]> => {
    const { services } = await queryManager(deps, clusterId, { kind: 'ReadServices', ofService });
    return mapInSlices(services, (service) => engineServiceSchema.parse(service));
  };
  const one = async (clusterId: string, ref: string): Promise<ServiceRead | null> => {
    const began = clock.now();
    const response = await queryManager(deps, clusterId, { kind: 'ReadServices', ofService: ref });
    const [service] = response.services.map((raw) => engineServiceSchema.parse(raw));
    const tasks = parseTasks(response.tasks);
    // The state is updated here, so that a caller who sees an operation's result also finds it in the next
    // list query.
    if (!service) {
      const removed = state.service(clusterId, ref);
      if (removed)
        state.keepServices(clusterId, { found: [], gone: [removed.id], at: began, isWhole: false });
      return null;
    }
    const explained = await explainKills(tasks);
    state.keepServices(clusterId, { found: [service], gone: [], at: began, isWhole: false });
    for (const raw of response.services) onRead(clusterId, service, raw);
    state.keepTasks(clusterId, {
      found: explained,
      of: new Map([[service.id, tasks.map(({ id }) => id)]]),
      at: began,
    });
    const cached = new Map(state.tasks(clusterId, service.id).map((task) => [task.id, task]));
    return {
      service,
      stored: toStoredSpecs(response, service),
      tasks: explained.map((task) => withObservedTimes(task, cached.get(task.id))),
      upToDate: new Set(listUpToDateTasks(response, tasks)),
      startedAt: began,
    };
  };
  return {
    /**
     * Reads all services of a cluster.
     * @throws Failure from `findSuitableManagers` or from the engine
     */
    all: (clusterId: string): Promise<Service[]> => queryServices(clusterId, null),
    /**
     * Returns the engine's JSON, or null if the service does not exist.
     * @param withValues whether to include environment values
     */
    docker: async (clusterId: string, id: string, withValues: boolean): Promise<Json | null> => {
      const response = await queryManager(deps, clusterId, { kind: 'ReadServices', ofService: id });
      const [service] = response.services;
      return service ? toInspectOutput(service, withValues) : null;
    },
    /**
     * Reads a service and its tasks by id or exact name, or returns null if it does not exist.
     * @throws Failure like `all`
     */
    one,
    confirmUnchanged: createUnchangedCheck({ state, changes, clock }),
    /** Names the service's network that has no free address, from the in-memory state. Returns null if none is known. */
    describeFullSubnet: (clusterId: string, serviceId: string): string | null => {
      const cluster = deps.clusters.find(clusterId);
      return (
        (cluster && explainFullSubnet(getAddressUsage(cluster), cluster, serviceId, false)?.text) ?? null
      );
    },
    /** Uses the in-memory state. */
    isNodeDown: (clusterId: string, nodeId: string | null): boolean =>
      deps.clusters.find(clusterId)?.nodes.get(nodeId ?? '')?.status.state === 'DOWN',
    /** Says what the service waits for because its pin is held, from the in-memory state. */
    findHoldWait: (clusterId: string, service: Service): HoldWait | null =>
      findHoldWait(deps.clusters.find(clusterId)?.nodes ?? new Map(), service),
    /**
     * Whether the in-memory state is current: everything was read, no read has failed since, and a manager is
     * available.
     */
    isCurrent: (clusterId: string): boolean => {
      const cluster = requireCluster(deps.clusters, clusterId);
      if (!state.readAt(clusterId).services || state.hasFailed(clusterId) || cluster.readError) return false;
      try {
        return findSuitableManagers(deps.managers, cluster, ['ReadServices']).length > 0;
      } catch (error) {
        if (error instanceof Failure) return false;
        throw error;
      }
    },
    /** Whether the cluster's services can be read now. */
    reachable: (clusterId: string): Promise<boolean> =>
      queryServices(clusterId, '').then(
        () => true,
        () => false,
      ),
  };
};
