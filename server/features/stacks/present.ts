// What a cluster has of a stack, whoever made it: read live, by docker's label.

import * as z from 'zod';
import type { Network } from '../../../protocol/results/networks.ts';
import { serviceAnnotations } from '../../../protocol/results/services.ts';
import { hostNetworkDescription } from '../../../shared/spec-policy/classify.ts';
import { namespaceLabel } from '../../../stack-file/converting.ts';
import { type ManagerDeps, queryManager } from '../../swarm/clusters/managers/query-manager.ts';
import { readNetworks } from '../../swarm/networks/network.ts';
import { type Kept, readKept } from '../../swarm/secrets/secret-or-config.ts';

const service = z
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
    spec: Spec,
    previous: PreviousSpec ?? null,
    isPaused: /paused$/.test(UpdateStatus?.State ?? ''),
    runningTasks: ServiceStatus?.RunningTasks ?? 0,
    isInHostNetwork: Privileged?.includes(hostNetworkDescription) ?? false,
  }));

/** A service as the engine has it, its environment included. */
export type PresentService = z.output<typeof service>;
export type Present = {
  services: PresentService[];
  /** Of the whole cluster, as the next two. */
  networks: Network[];
  secrets: Kept[];
  configs: Kept[];
};

export const stackOf = ({ labels }: { labels: Readonly<Record<string, string>> }): string | null =>
  labels[namespaceLabel] ?? null;

/** @throws Failure as `askManager` */
export const readServicesOf = async (
  deps: ManagerDeps,
  clusterId: string,
  stack: string,
): Promise<PresentService[]> => {
  const { services } = await queryManager(deps, clusterId, {
    kind: 'ReadServices',
    ofService: null,
    ofStack: stack,
  });
  // Agents of earlier versions answer with all.
  return services.map((each) => service.parse(each)).filter((each) => each.stack === stack);
};

/** @throws Failure as `askManager` */
export const readPresent = async (deps: ManagerDeps, clusterId: string, stack: string): Promise<Present> => {
  const [services, { networks }, { kept: secrets }, { kept: configs }] = await Promise.all([
    readServicesOf(deps, clusterId, stack),
    readNetworks(deps, clusterId, true),
    readKept(deps, 'SECRET', clusterId, true),
    readKept(deps, 'CONFIG', clusterId, true),
  ]);
  return { services, networks, secrets, configs };
};
