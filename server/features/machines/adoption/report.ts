// Reports what runs in a swarm, and what Skep still needs to manage all of it.

import { engineControlGrant } from '../../../../protocol/allow.ts';
import { fullAccessNotice } from '../../../../shared/allow-presets.ts';
import { formatSortedNames } from '../../../../shared/format-names.ts';
import { wholeCluster } from '../../../../shared/grants.ts';
import { groupBy } from '../../../../shared/group-by.ts';
import { classifyService, listSpecNetworks } from '../../../../shared/spec-policy/classify.ts';
import type { Actor } from '../../../audit/actor.ts';
import type { Host } from '../../../hosts/host.ts';
import { Failure } from '../../../platform/failure.ts';
import { type NextStep, nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import type { Cluster, ObservedNode } from '../../../swarm/clusters/cluster.ts';
import { type ManagerDeps, queryManager } from '../../../swarm/clusters/managers/query-manager.ts';
import {
  type AccessDeps,
  checkManagerAccess,
  mergeMissingAccess,
} from '../../../swarm/clusters/object-rules/access-refusal.ts';
import { type AccessDenial, findInvalidSetting } from '../../../swarm/clusters/object-rules/host-access.ts';
import { parseDeployedService } from '../../deploy/stacks/stack-state.ts';

export type AdoptionReport = {
  /** Null if the services could not be read. `readError` then has the reason. */
  serviceCount: number | null;
  readError: string | null;
  stacks: { name: string; serviceCount: number }[];
  nodesWithoutAgent: ObservedNode[];
  blockedServices: { id: string; name: string; message: string }[];
  hostStep: NextStep | null;
  permissionHint: string | null;
};

type AdoptionDeps = AccessDeps & ManagerDeps;
type CheckedService = {
  id: string;
  name: string;
  stack: string | null;
  denial: AccessDenial | null;
  /** Why an update would be refused, or null. */
  message: string | null;
};

const compareNames = (a: { name: string }, b: { name: string }): number => (a.name < b.name ? -1 : 1);

/** Checks each service as an update of its image would. */
const checkServices = async (
  deps: AdoptionDeps,
  clusterId: string,
  actor: Actor,
): Promise<CheckedService[]> => {
  const { services } = await queryManager(deps, clusterId, { kind: 'ReadServices', ofService: null });
  const hasPermission = (permission: string): boolean =>
    deps.authorize(actor, permission, wholeCluster(clusterId));
  return mapInSlices(services, (raw) => {
    const { id, name, stack, spec, isInHostNetwork } = parseDeployedService(raw);
    const findings = classifyService(spec, {
      hostNetworks: new Set(isInHostNetwork ? listSpecNetworks(spec) : []),
    });
    const { denial } = checkManagerAccess(deps, clusterId, hasPermission, {
      subject: name,
      needs: ['UpdateService'],
      permissions: ['service:write'],
      findings,
    });
    const invalid = findInvalidSetting(findings);
    const message = invalid ? `${name} with ${invalid.message}: ${invalid.hint}` : (denial?.message ?? null);
    return { id, name, stack, denial, message };
  });
};

/** One install command serves both the managers that allow too little and the nodes without an agent. */
const suggestInstall = (
  managers: readonly Host[],
  refusing: readonly Host[],
  nodesWithoutAgent: readonly ObservedNode[],
): NextStep | null => {
  const names = [...refusing.map(({ name }) => name), ...nodesWithoutAgent.map(({ hostname }) => hostname)];
  if (names.length === 0) return null;
  const text = `Run this command, and paste its output on ${formatSortedNames(names)}`;
  // If restricted hosts are enough for this swarm, the new ones get no more than that.
  return refusing.length > 0 || managers.some(({ report }) => report?.allow.includes(engineControlGrant))
    ? nextStep(`${fullAccessNotice} ${text}`, skep.addHosts({ allow: 'full', hosts: names.length }))
    : nextStep(text, skep.addHosts({ hosts: names.length }));
};

export const readAdoptionReport = async (
  deps: AdoptionDeps,
  cluster: Cluster,
  actor: Actor,
): Promise<AdoptionReport> => {
  let services: CheckedService[] = [];
  let failure: Failure | null = null;
  try {
    services = (await checkServices(deps, cluster.id, actor)).sort(compareNames);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    failure = error;
  }
  const { hostIds, permissions } = mergeMissingAccess(services.flatMap(({ denial }) => denial ?? []));
  const managers = deps.managers.listConnected(cluster);
  const refusing =
    failure?.code === 'NOT_ALLOWED' ? managers : managers.filter(({ id }) => hostIds.includes(id));
  const nodesWithoutAgent = [...cluster.nodes.values()].filter(({ id }) => !deps.hosts.findByMember(id));
  return {
    serviceCount: failure ? null : services.length,
    readError: failure?.message ?? null,
    stacks: [...groupBy(services, ({ stack }) => stack)]
      .flatMap(([name, members]) => (name === null ? [] : [{ name, serviceCount: members.length }]))
      .sort(compareNames),
    nodesWithoutAgent,
    blockedServices: services.flatMap(({ id, name, message }) =>
      message === null ? [] : [{ id, name, message }],
    ),
    // A node that is Down may be the old entry of a machine that has left or joined again.
    hostStep: suggestInstall(
      managers,
      refusing,
      nodesWithoutAgent.filter(({ status }) => status.state !== 'DOWN'),
    ),
    permissionHint:
      permissions.length > 0
        ? deps.principals.getPermissionHint(actor, permissions, wholeCluster(cluster.id))
        : null,
  };
};
