// Reads the current state of a stack, whoever deployed it. Its objects are identified by Docker's namespace
// label.

import * as z from 'zod';
import type { Network } from '../../../../protocol/results/networks.ts';
import { serviceAnnotations } from '../../../../protocol/results/services.ts';
import type { Json } from '../../../../shared/json.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import { hostNetworkDescription } from '../../../../shared/spec-policy/classify.ts';
import { toUserSpec } from '../../../../shared/user-spec.ts';
import { isPredefinedNetwork, namespaceLabel } from '../../../../stack-file/conversion.ts';
import { type ManagerDeps, queryManager } from '../../../swarm/clusters/managers/query-manager.ts';
import { readNetworks } from '../../../swarm/networks/network.ts';
import { readSecretsOrConfigs, type SecretOrConfig } from '../../../swarm/secrets/secret-or-config.ts';

const serviceSchema = z
  .looseObject({
    ID: z.string(),
    Version: z.object({ Index: z.number() }),
    Spec: z.looseObject({ Name: z.string(), Labels: z.record(z.string(), z.string()).nullish() }),
    PreviousSpec: z.record(z.string(), z.unknown()).nullish(),
    UpdateStatus: z.object({ State: z.string().nullish() }).nullish(),
    ServiceStatus: z.object({ RunningTasks: z.number().nullish() }).nullish(),
    ...serviceAnnotations.shape,
  })
  .transform(({ ID, Version, Spec, PreviousSpec, UpdateStatus, ServiceStatus, Privileged }) => ({
    id: ID,
    version: Version.Index,
    name: Spec.Name,
    stack: Spec.Labels?.[namespaceLabel] ?? null,
    /** Without its pin, and the temporary constraints and replicas that Skep adds while it moves tasks. */
    spec: toUserSpec(Spec) as typeof Spec,
    engineSpec: Spec,
    previous: PreviousSpec ? toUserSpec(PreviousSpec) : null,
    updateState: UpdateStatus?.State ?? null,
    runningTasks: ServiceStatus?.RunningTasks ?? 0,
    isInHostNetwork: Privileged?.includes(hostNetworkDescription) ?? false,
  }));

/** A service as the engine stores it, including its environment. */
export type DeployedService = Omit<z.output<typeof serviceSchema>, 'spec'> & { spec: ServiceSpec };
export const parseDeployedService = (raw: unknown): DeployedService => serviceSchema.parse(raw);
export type StackState = {
  services: DeployedService[];
  /** The networks, secrets and configs are those of the whole cluster. */
  networks: Network[];
  secrets: SecretOrConfig[];
  configs: SecretOrConfig[];
};

/** Docker's name of the mode, such as `ReplicatedJob`. */
export const getSpecMode = ({ Mode }: Json): string => Object.keys(Object(Mode))[0] ?? '';
export const isJobSpec = (spec: ServiceSpec): boolean => getSpecMode(spec).endsWith('Job');

export const getStackLabel = ({ labels }: { labels: Readonly<Record<string, string>> }): string | null =>
  labels[namespaceLabel] ?? null;

/** Returns a function that resolves a network's id or name to its name. */
export const createNetworkNameResolver = ({
  networks,
  services,
}: Pick<StackState, 'networks' | 'services'>): ((target: string) => string) => {
  const names = new Map(networks.map(({ id, name }) => [id, name]));
  // The swarm's predefined host and bridge networks are not listed, but services reference them by id.
  for (const { spec, isInHostNetwork } of services)
    for (const { Target } of spec.TaskTemplate?.Networks ?? [])
      if (!names.has(String(Target)) && !isPredefinedNetwork(String(Target)))
        names.set(String(Target), isInHostNetwork ? 'host' : 'bridge');
  return (target) => names.get(target) ?? target;
};

/** @throws Failure as `queryManager` does. */
export const readStackServices = async (
  deps: ManagerDeps,
  clusterId: string,
  stack: string,
): Promise<DeployedService[]> => {
  const { services } = await queryManager(deps, clusterId, {
    kind: 'ReadServices',
    ofService: null,
    ofStack: stack,
  });
  // Older agents ignore the filter and return all services.
  return services.map(parseDeployedService).filter((item) => item.stack === stack);
};

/** @throws Failure as `queryManager` does. */
export const readStackState = async (
  deps: ManagerDeps,
  clusterId: string,
  stack: string,
): Promise<StackState> => {
  const [services, { networks }, { kept: secrets }, { kept: configs }] = await Promise.all([
    readStackServices(deps, clusterId, stack),
    readNetworks(deps, clusterId, true),
    readSecretsOrConfigs(deps, 'SECRET', clusterId, true),
    readSecretsOrConfigs(deps, 'CONFIG', clusterId, true),
  ]);
  return { services, networks, secrets, configs };
};
