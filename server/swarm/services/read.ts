// Services, read live through a manager that knows all of their fields.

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
import type { ExplainKills } from '../nodes/out-of-memory.ts';
import { parseTasks, type Task } from '../nodes/tasks.ts';
import type { StoredSpec } from './privileged.ts';
import type { WritableSwarmState } from './state.ts';
import { engineServiceSchema, type Service } from './swarm-service.ts';

const json = z.record(z.string(), z.unknown());
const specs = z.object({ Spec: json, PreviousSpec: json.nullish() });

/** For checks only. The specs contain secrets, so they are neither cached nor stored. */
type StoredSpecs = StoredSpec & { previous: Json | null; isFromOlderAgent: boolean };

const storedSpecsOf = (
  { services, hostNetworks }: ResultOf<'ReadServices'>,
  { privileged }: Service,
): StoredSpecs => {
  const { Spec: spec, PreviousSpec } = specs.parse(services[0]);
  return {
    spec,
    previous: PreviousSpec ?? null,
    hostNetworks: hostNetworks ?? (privileged.includes(hostNetworkDescription) ? listSpecNetworks(spec) : []),
    isFromOlderAgent: hostNetworks === undefined,
  };
};

/** Without what the agent adds. */
const asInspected = (
  { Privileged: _, MissingToRollBack: __, ServiceStatus: ___, ...service }: AnnotatedService,
  withValues: boolean,
): Json => (withValues ? service : redactFields(service, ''));

/** `upToDate`: ids of the tasks that are as the present spec has them. `began`: when the read was begun. */
export type ServiceRead = {
  service: Service;
  stored: StoredSpecs;
  tasks: Task[];
  upToDate: ReadonlySet<string>;
  began: Date;
};

export type ReadServices = ReturnType<typeof createReadServices>;

export const createReadServices = ({
  explainKills,
  state,
  clock,
  ...parts
}: ManagerDeps & {
  explainKills: ExplainKills;
  /** Learns of what is read. */
  state: WritableSwarmState;
  clock: Clock;
}) => {
  const ask = async (clusterId: string, ofService: string | null): Promise<Service[]> => {
    const { services } = await queryManager(parts, clusterId, { kind: 'ReadServices', ofService });
    return mapInSlices(services, (service) => engineServiceSchema.parse(service));
  };
  const one = async (clusterId: string, ref: string): Promise<ServiceRead | null> => {
    const began = clock.now();
    const response = await queryManager(parts, clusterId, { kind: 'ReadServices', ofService: ref });
    const [service] = response.services.map((each) => engineServiceSchema.parse(each));
    const tasks = parseTasks(response.tasks);
    // Who sees what an operation did, and then asks for the list, finds it there.
    if (!service) {
      const gone = state.service(clusterId, ref);
      if (gone) state.keepServices(clusterId, { found: [], gone: [gone.id], at: began, isWhole: false });
      return null;
    }
    const explained = await explainKills(tasks);
    state.keepServices(clusterId, { found: [service], gone: [], at: began, isWhole: false });
    state.keepTasks(clusterId, {
      found: explained,
      of: new Map([[service.id, tasks.map(({ id }) => id)]]),
      at: began,
    });
    return {
      service,
      stored: storedSpecsOf(response, service),
      tasks: explained,
      upToDate: new Set(response.upToDate),
      began,
    };
  };
  return {
    /** All of a cluster, complete. @throws Failure of `suitableManagers`, or the engine's. */
    all: (clusterId: string): Promise<Service[]> => ask(clusterId, null),
    /** As the engine has it; null: it is gone. @param withValues of its environment */
    docker: async (clusterId: string, id: string, withValues: boolean): Promise<Json | null> => {
      const found = await queryManager(parts, clusterId, { kind: 'ReadServices', ofService: id });
      const [service] = found.services;
      return service ? asInspected(service, withValues) : null;
    },
    /** By id or exact name, with its tasks; null: there is none. @throws Failure as `all`. */
    one,
    /** Whether what is kept in memory follows the cluster: all was read, nothing failed since, and a manager can be asked. */
    isCurrent: (clusterId: string): boolean => {
      const cluster = requireCluster(parts.clusters, clusterId);
      if (!state.readAt(clusterId).services || state.hasFailed(clusterId) || cluster.readError) return false;
      try {
        return findSuitableManagers(parts.managers, cluster, ['ReadServices']).length > 0;
      } catch (error) {
        if (error instanceof Failure) return false;
        throw error;
      }
    },
    /** Whether they can be read now. */
    reachable: (clusterId: string): Promise<boolean> =>
      ask(clusterId, '').then(
        () => true,
        () => false,
      ),
  };
};
