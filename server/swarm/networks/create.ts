// createNetwork: docker network create --driver overlay. https://docs.docker.com/engine/network/drivers/overlay/

import * as z from 'zod';
import type { Network } from '../../../protocol/results/networks.ts';
import type { Json } from '../../../shared/json.ts';
import { networkFields } from '../../../shared/spec-policy/fields.ts';
import type { Finding } from '../../../shared/spec-policy/finding.ts';
import { classifyUnknownFields } from '../../../shared/spec-policy/unknown-fields.ts';
import { getHostClusterId } from '../../hosts/host.ts';
import { describeHostsInSubnet } from '../../hosts/preflight/address-pool.ts';
import type { Hosts } from '../../hosts/registry.ts';
import { type Authorize, defineAction, type Run } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import type { Warning } from '../../operations/operation.ts';
import { waitUntilObserved } from '../../operations/wait.ts';
import { diffValues } from '../../platform/changes.ts';
import { Failure, nameTaken } from '../../platform/failure.ts';
import {
  isCidr,
  normalizeAddress,
  normalizeSubnet,
  subnetContains,
  subnetsOverlap,
} from '../../platform/subnet.ts';
import { findCluster, getWritableCluster } from '../clusters/find.ts';
import { changeThroughManager } from '../clusters/managers/change-through-manager.ts';
import { canQueryManager, type ObjectDeps } from '../clusters/managers/query-manager.ts';
import { findSuitableManagers } from '../clusters/managers/suitable-managers.ts';
import { authorizeHostAccess, requiredAllowances } from '../clusters/object-rules/host-access.ts';
import { objectNameRule } from '../clusters/object-rules/object-name.ts';
import { createSpecInputSchema } from '../clusters/object-rules/spec-input.ts';
import { labelsInput } from '../nodes/labels.ts';
import { judgeKernels } from './kernels.ts';
import { readNetworks } from './network.ts';

const flag = optional(z.boolean(), false);
const cidr = z
  .string()
  .trim()
  .refine(isCidr, 'must be a subnet as a CIDR, such as 10.20.0.0/24')
  // What the engine answers is compared with it.
  .transform(normalizeSubnet);
const address = z.union([z.ipv4(), z.ipv6()], 'must be an IP address').transform(normalizeAddress);

const subnetInput = z
  .object({ subnet: cidr, gateway: optional(address), ipRange: optional(cidr) })
  .refine(({ subnet, gateway }) => gateway === null || subnetContains(subnet, gateway), {
    message: 'is not in the subnet',
    path: ['gateway'],
  })
  .refine(({ subnet, ipRange }) => ipRange === null || subnetContains(subnet, ipRange), {
    message: 'is not in the subnet',
    path: ['ipRange'],
  });

/** All that a network is made of. */
export const createNetworkParts = z.object({
  // swarmkit manager/controlapi/common.go, isValidDNSName.
  name: z
    .string()
    .trim()
    .max(63, 'is longer than 63 characters')
    .regex(...objectNameRule),
  attachable: flag,
  encrypted: flag,
  internal: flag,
  ipv6: flag,
  subnets: optional(
    z
      .array(subnetInput)
      .max(20)
      .refine(
        (all) =>
          !all.some((one, at) => all.slice(at + 1).some((other) => subnetsOverlap(one.subnet, other.subnet))),
        {
          message: 'overlap each other',
        },
      ),
  ).transform((list) => list ?? []),
  labels: labelsInput,
});
const input = createNetworkParts.extend({
  cluster: z.string().min(1),
  spec: optional(createSpecInputSchema(networkFields)),
});
/** `spec`: absent in plans of earlier versions. */
type Plan = Omit<z.infer<typeof input>, 'spec'> & { spec?: Json | null; mayControlEngine?: boolean };

/** Each engine has networks of these names of its own, or takes them for a mode. */
const predefined: ReadonlySet<string> = new Set([
  'bridge',
  'host',
  'none',
  'default',
  'ingress',
  'docker_gwbridge',
]);

/** @throws Failure NAME_TAKEN, SUBNET_TAKEN: it cannot be made beside the networks that there are. */
const checkFree = ({ name, subnets, spec }: Plan, networks: readonly Network[]): void => {
  // An ingress network may have the name of the one before it.
  if ((predefined.has(name) && !spec?.Ingress) || networks.some((network) => network.name === name))
    throw nameTaken(name, 'network');
  for (const { subnet } of subnets)
    for (const network of networks) {
      const taken = network.subnets.find((other) => subnetsOverlap(other.subnet, subnet));
      if (taken)
        throw new Failure(
          'SUBNET_TAKEN',
          `${subnet} overlaps ${taken.subnet} of network ${network.name}`,
          'choose another subnet, or leave it out to let Docker choose',
        );
    }
};

/** The engine takes a subnet that hosts are in, and they lose traffic to each other. */
const ofHosts = ({ hosts }: Pick<NetworkDeps, 'hosts'>, { cluster, subnets }: Plan): Warning[] =>
  subnets.flatMap(({ subnet }) => {
    const within = describeHostsInSubnet(
      hosts.list().filter((host) => getHostClusterId(host) === cluster),
      subnet,
    );
    return within === null
      ? []
      : [
          {
            code: 'SUBNET_OF_HOSTS',
            message: `hosts of the cluster have addresses in ${subnet}: ${within}. Containers on this network could not reach them. Choose another subnet`,
            target: null,
          },
        ];
  });

/** Newer managers cannot allocate it, and the network never gets addresses: https://github.com/moby/moby/issues/52469 */
const ofIpv6 = ({ hosts }: Pick<NetworkDeps, 'hosts'>, { cluster, subnets }: Plan): Warning[] => {
  const subnet = subnets.find((each) => each.subnet.includes(':'))?.subnet;
  const isNew = hosts
    .list()
    .some(
      (host) =>
        getHostClusterId(host) === cluster && Number.parseInt(host.report?.engine?.version ?? '', 10) >= 28,
    );
  return subnet === undefined || !isNew
    ? []
    : [
        {
          code: 'IPV6_SUBNET_FAILS',
          message: `Docker 28 and later give overlay networks no IPv6 subnet, so this network would get no addresses. Leave ${subnet} out`,
          target: null,
        },
      ];
};

/** Has its addresses, and is what was asked for. */
const isAsWanted = (network: Network, wanted: Plan): boolean =>
  network.driver !== '' &&
  network.subnets.length > 0 &&
  (['attachable', 'encrypted', 'internal', 'ipv6'] as const).every(
    (each) => network[each] === wanted[each],
  ) &&
  wanted.subnets.every(({ subnet }) => network.subnets.some((other) => other.subnet === subnet));

/** As Docker's API takes it. */
const requestOf = (wanted: Omit<Plan, 'cluster' | 'spec'>): Json => ({
  Driver: 'overlay',
  Attachable: wanted.attachable,
  Internal: wanted.internal,
  EnableIPv6: wanted.ipv6,
  Labels: Object.fromEntries(wanted.labels.map(({ key, value }) => [key, value])),
  Options: wanted.encrypted ? { encrypted: '' } : {},
  IPAM: {
    Driver: 'default',
    Config: wanted.subnets.map(({ subnet, gateway, ipRange }) => ({
      Subnet: subnet,
      ...(gateway && { Gateway: gateway }),
      ...(ipRange && { IPRange: ipRange }),
    })),
  },
});

export type NetworkDeps = ObjectDeps & { hosts: Hosts; authorize: Authorize };

const unknownFieldsOf = ({ spec }: Plan): Finding[] => classifyUnknownFields(networkFields, spec ?? {});

export const createNetworkAction = (deps: NetworkDeps) => {
  const { clusters, scopeOf } = deps;

  const observe = async (run: Run, plan: Plan, networkId: string | null): Promise<Network> => {
    const seen = await waitUntilObserved(
      run,
      async () => {
        const { networks } = await readNetworks(deps, plan.cluster, true);
        const made = networks.find(({ id, name }) =>
          networkId === null ? name === plan.name : id === networkId,
        );
        return made && isAsWanted(made, plan) && made;
      },
      () =>
        networkId === null
          ? new Failure('OUTCOME_UNKNOWN', 'the network did not appear in time', 'list networks, then decide')
          : new Failure(
              'NOT_OBSERVED',
              `network ${plan.name} exists, but got no addresses in time; services that use it would wait forever`,
              `run: skep network rm ${plan.name}. Then choose another subnet or none`,
            ),
    );
    run.changed(seen.id, diffValues(null, { network: seen }));
    return seen;
  };

  return defineAction({
    name: 'createNetwork',
    permission: 'network:write',
    input,
    namedTargets: ({ name }) => [{ kind: 'NETWORK', name }],
    resolve: async (asked, requester) => {
      findCluster(clusters, asked.cluster, scopeOf, requester);
      return {
        clusterId: asked.cluster,
        plan: {
          ...asked,
          mayControlEngine: deps.authorize(requester.actor, 'service:engine', asked.cluster),
        },
        targets: [{ kind: 'NETWORK', id: null, name: asked.name }],
        // One after the other: of two with the same subnet the engine would take both.
        locks: [`networks:${asked.cluster}`],
      };
    },
    isReachable: ({ cluster }) => canQueryManager(deps, cluster),
    validate: async (plan) => {
      const cluster = getWritableCluster(deps, plan.cluster);
      const allowances = authorizeHostAccess(unknownFieldsOf(plan), { ...plan, mayPrivileged: false });
      if (plan.spec)
        findSuitableManagers(deps.managers, cluster, ['CreateNetwork', 'ReplaceService', ...allowances]);
      checkFree(plan, (await readNetworks(deps, plan.cluster, true)).networks);
      const { guards, warnings } = judgeKernels(deps, plan);
      return { guards, warnings: [...warnings, ...ofHosts(deps, plan), ...ofIpv6(deps, plan)] };
    },
    execute: (run, plan) =>
      run.forEachTarget(async (target) => {
        const { cluster, spec: more, mayControlEngine: _, ...wanted } = plan;
        const spec = more ? { ...requestOf(wanted), ...more } : null;
        const { outcome, result } = await run.step('create', null, (tell) =>
          changeThroughManager(
            deps,
            run,
            cluster,
            {
              step: 'create',
              body: { kind: 'CreateNetwork', ...wanted, spec },
              // Earlier agents would leave it out.
              needs: spec ? ['ReplaceService', ...requiredAllowances(unknownFieldsOf(plan))] : [],
            },
            tell,
          ),
        );
        const made = outcome === 'DONE' ? result.networkId : null;
        target.id = made;
        const seen = await run.step('observe', made, () => observe(run, plan, made));
        target.id = seen.id;
      }),
  });
};
