// The createNetwork action runs `docker network create --driver overlay`.
// https://docs.docker.com/engine/network/drivers/overlay/

import * as z from 'zod';
import { capabilities } from '../../../protocol/capabilities.ts';
import type { Network } from '../../../protocol/results/networks.ts';
import { wholeCluster } from '../../../shared/grants.ts';
import type { Json } from '../../../shared/json.ts';
import { toLabelMap } from '../../../shared/labels.ts';
import { quoteForShell, sh } from '../../../shared/shell-quote.ts';
import { networkFields } from '../../../shared/spec-policy/fields.ts';
import type { AccessFinding } from '../../../shared/spec-policy/finding.ts';
import { classifyUnknownFields } from '../../../shared/spec-policy/unknown-fields.ts';
import { mtuOption } from '../../hosts/preflight/overlay-mtu.ts';
import { defineAction, type Run } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { defineMutation } from '../../operations/mutation.ts';
import { waitUntilObserved } from '../../operations/wait.ts';
import { diffValues } from '../../platform/changes.ts';
import { Failure, nameTaken } from '../../platform/failure.ts';
import { referenceSchema } from '../../platform/reference-schema.ts';
import {
  isCidr,
  normalizeAddress,
  normalizeSubnet,
  satisfiesSubnet,
  subnetContains,
  subnetsOverlap,
} from '../../platform/subnet.ts';
import { findCluster, getWritableCluster } from '../clusters/find.ts';
import { changeThroughManager } from '../clusters/managers/change-through-manager.ts';
import { canQueryManager, type ObjectDeps } from '../clusters/managers/query-manager.ts';
import { type AccessDeps, authorizeChange } from '../clusters/object-rules/access-refusal.ts';
import { requiredAllowances } from '../clusters/object-rules/host-access.ts';
import { objectNameRule } from '../clusters/object-rules/object-name.ts';
import { createSpecInputSchema } from '../clusters/object-rules/spec-input.ts';
import { labelsInputSchema } from '../nodes/labels.ts';
import { checkNewNetwork, describeSubnetOverlaps } from './check-network.ts';
import { readNetworks } from './network.ts';

const flagSchema = optional(z.boolean(), false);
const cidrSchema = z
  .string()
  .trim()
  .refine(isCidr, 'must be a subnet as a CIDR, such as 10.20.0.0/24')
  // Normalized, because it is compared with the engine's response.
  .transform(normalizeSubnet);
const addressSchema = z.union([z.ipv4(), z.ipv6()], 'must be an IP address').transform(normalizeAddress);

const subnetInputSchema = z
  .object({ subnet: cidrSchema, gateway: optional(addressSchema), ipRange: optional(cidrSchema) })
  .refine(({ subnet, gateway }) => gateway === null || subnetContains(subnet, gateway), {
    message: 'is not in the subnet',
    path: ['gateway'],
  })
  .refine(({ subnet, ipRange }) => ipRange === null || subnetContains(subnet, ipRange), {
    message: 'is not in the subnet',
    path: ['ipRange'],
  });

/** The options that define a network. */
export const networkOptionsSchema = z.object({
  // swarmkit manager/controlapi/common.go, isValidDNSName.
  name: z
    .string()
    .trim()
    .max(63, 'is longer than 63 characters')
    .regex(...objectNameRule),
  attachable: flagSchema,
  encrypted: flagSchema,
  internal: flagSchema,
  ipv6: flagSchema,
  subnets: optional(
    z
      .array(subnetInputSchema)
      .max(20)
      .refine(
        (subnets) =>
          !subnets.some((entry, index) =>
            subnets.slice(index + 1).some((other) => subnetsOverlap(entry.subnet, other.subnet)),
          ),
        {
          message: 'overlap each other',
        },
      ),
  ).transform((list) => list ?? []),
  labels: labelsInputSchema,
});
const inputSchema = networkOptionsSchema.extend({
  cluster: referenceSchema,
  spec: optional(createSpecInputSchema(networkFields)),
});
/** `spec` is absent in plans from earlier versions. */
type Plan = Omit<z.infer<typeof inputSchema>, 'spec'> & { spec?: Json | null; mayControlEngine?: boolean };

/** Every engine has built-in networks with these names, or treats the name as a network mode. */
const predefinedNames: ReadonlySet<string> = new Set([
  'bridge',
  'host',
  'none',
  'default',
  'ingress',
  'docker_gwbridge',
]);

/** @throws Failure NAME_TAKEN, SUBNET_TAKEN if the network conflicts with an existing one. */
const checkNoConflict = ({ name, subnets, spec }: Plan, networks: readonly Network[]): void => {
  // An ingress network may reuse the name of the previous one.
  if ((predefinedNames.has(name) && !spec?.Ingress) || networks.some((network) => network.name === name))
    throw nameTaken(name, 'network');
  const [overlap] = describeSubnetOverlaps(
    subnets.map(({ subnet }) => subnet),
    networks,
  );
  if (overlap)
    throw new Failure('SUBNET_TAKEN', overlap, 'choose another subnet, or leave it out to let Docker choose');
};

/** Whether the network has its addresses and matches the plan. */
const matchesPlan = (network: Network, desired: Plan): boolean =>
  network.driver !== '' &&
  network.subnets.length > 0 &&
  (['attachable', 'encrypted', 'internal', 'ipv6'] as const).every(
    (flag) => network[flag] === desired[flag],
  ) &&
  desired.subnets.every(({ subnet }) =>
    network.subnets.some((other) => satisfiesSubnet(subnet, other.subnet)),
  );

/** Builds the request body for Docker's API. */
const toCreateRequest = (desired: Omit<Plan, 'cluster' | 'spec'>): Json => ({
  Driver: 'overlay',
  Attachable: desired.attachable,
  Internal: desired.internal,
  EnableIPv6: desired.ipv6,
  Labels: toLabelMap(desired.labels),
  Options: desired.encrypted ? { encrypted: '' } : {},
  IPAM: {
    Driver: 'default',
    Config: desired.subnets.map(({ subnet, gateway, ipRange }) => ({
      Subnet: subnet,
      ...(gateway && { Gateway: gateway }),
      ...(ipRange && { IPRange: ipRange }),
    })),
  },
});

export type NetworkDeps = ObjectDeps & AccessDeps;

const findUnknownFields = ({ spec }: Plan): AccessFinding[] =>
  classifyUnknownFields(networkFields, spec ?? {});

export const createNetworkMutation = defineMutation('createNetwork', 'network:write', inputSchema);

export const createNetworkAction = (deps: NetworkDeps) => {
  const { clusters, scopeOf } = deps;

  const observe = async (run: Run, plan: Plan, networkId: string | null): Promise<Network> => {
    const observed = await waitUntilObserved(
      run,
      async () => {
        const { networks } = await readNetworks(deps, plan.cluster, true);
        const created = networks.find(({ id, name }) =>
          networkId === null ? name === plan.name : id === networkId,
        );
        return created && matchesPlan(created, plan) && created;
      },
      () =>
        networkId === null
          ? new Failure('OUTCOME_UNKNOWN', 'the network did not appear in time', 'list networks, then decide')
          : new Failure(
              'NOT_OBSERVED',
              `network ${plan.name} exists, but got no addresses in time; services that use it would wait forever`,
              sh`run: skep network rm ${plan.name}. Then choose another subnet or none`,
            ),
    );
    run.changed(observed.id, diffValues(null, { network: observed }));
    return observed;
  };

  return defineAction({
    ...createNetworkMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    namedTargets: ({ name }) => [{ kind: 'NETWORK', name }],
    resolve: async (requested, requester) => {
      findCluster(clusters, requested.cluster, scopeOf, requester);
      return {
        clusterId: requested.cluster,
        plan: {
          ...requested,
          mayControlEngine: deps.authorize(
            requester.actor,
            'service:engine',
            wholeCluster(requested.cluster),
          ),
        },
        targets: [{ kind: 'NETWORK', id: null, name: requested.name }],
        // Creations are serialized, because the engine would accept two networks with the same subnet.
        locks: [`networks:${requested.cluster}`],
      };
    },
    isReachable: ({ cluster }) => canQueryManager(deps, cluster),
    validate: async (plan, { actor }) => {
      getWritableCluster(deps, plan.cluster);
      authorizeChange(deps, actor, wholeCluster(plan.cluster), {
        subject: plan.name,
        needs: ['CreateNetwork', ...(plan.spec ? [capabilities.objectSpecs] : [])],
        findings: findUnknownFields(plan),
      });
      checkNoConflict(plan, (await readNetworks(deps, plan.cluster, true)).networks);
      return checkNewNetwork(deps, plan.cluster, {
        encrypted: plan.encrypted,
        subnets: plan.subnets.map(({ subnet }) => subnet),
        driverOptions: plan.spec?.Options,
        formatMtuRemedy: (mtu) => `Create it with --opt ${mtuOption}=${quoteForShell(mtu)}`,
      });
    },
    execute: (run, plan) =>
      run.forEachTarget(async (target) => {
        const { cluster, spec: extraSpec, mayControlEngine: _, ...desired } = plan;
        const spec = extraSpec ? { ...toCreateRequest(desired), ...extraSpec } : null;
        const { outcome, result } = await run.step('create', null, (setDetail) =>
          changeThroughManager(
            deps,
            run,
            cluster,
            {
              step: 'create',
              body: { kind: 'CreateNetwork', ...desired, spec },
              needs: spec ? [capabilities.objectSpecs, ...requiredAllowances(findUnknownFields(plan))] : [],
            },
            setDetail,
          ),
        );
        const createdId = outcome === 'DONE' ? result.networkId : null;
        target.id = createdId;
        const observed = await run.step('observe', createdId, () => observe(run, plan, createdId));
        target.id = observed.id;
      }),
  });
};
