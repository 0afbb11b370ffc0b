// Plans the settings, networks, secrets and configs of the new cluster.

import { isDeepStrictEqual } from 'node:util';
import type { Network } from '../../../../protocol/results/networks.ts';
import { formatNames } from '../../../../shared/format-names.ts';
import { getAtPath } from '../../../../shared/json.ts';
import { toLabelList } from '../../../../shared/labels.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import { Failure } from '../../../platform/failure.ts';
import { parseSwarmSettings } from '../../../swarm/clusters/settings.ts';
import { getReferencedIds } from '../../deploy/stacks/references.ts';
import { getFixedSettings } from '../recovery/fixed-settings.ts';
import type { LostFile, LostService } from '../recovery/lost-state.ts';
import type { RebuildContext } from './context.ts';
import { createPlanPart, notRestored, type PlanPart, type RebuildStep } from './step.ts';

const fixedSettings = {
  defaultAddrPool: 'the address pool',
  subnetSize: 'the subnet size',
  dataPathPort: 'the data path port',
} as const;
/** These need a key or a secret that Skep does not store. */
const manualSettings = {
  'EncryptionConfig.AutoLockManagers': 'autolock',
  'CAConfig.ExternalCAs': 'the external CA',
  'TaskDefaults.LogDriver': 'the default log driver',
} as const;

export const planSettings = ({ from, into, current }: RebuildContext): PlanPart => {
  const part = createPlanPart();
  const { swarm } = from;
  // Once services exist, a difference is a later decision of the user.
  if (!swarm || current.services.length > 0) return part;
  const { autolock: _, ...desired } = parseSwarmSettings(swarm.spec);
  const actual: Record<string, unknown> = parseSwarmSettings(current.swarm.spec);
  const changed = Object.entries(desired).filter(([name, value]) => actual[name] !== value);
  if (changed.length > 0)
    part.steps.push({
      stage: 'prepare',
      key: 'settings',
      kind: 'CLUSTER',
      name: 'restore the settings',
      mutation: 'updateCluster',
      input: { cluster: into.id, ...Object.fromEntries(changed) },
    });
  const [before, after] = [getFixedSettings(swarm), getFixedSettings(current.swarm)];
  for (const name of Object.keys(fixedSettings) as (keyof typeof fixedSettings)[])
    if (String(before[name]) !== String(after[name]))
      part.warnings.push({
        ...notRestored(`${fixedSettings[name]} was ${before[name]}; only initCluster can set it`),
        title: `${fixedSettings[name]} was ${before[name]}; only skep swarm init can set it`,
      });
  for (const [path, name] of Object.entries(manualSettings))
    if (getAtPath(swarm.spec, path) && !getAtPath(current.swarm.spec, path))
      part.warnings.push(notRestored(`${name} is not restored; set it again`));
  return part;
};

const toNetworkStep = (cluster: string, network: Network): RebuildStep => {
  const { name, attachable, encrypted, internal, ipv6, subnets, driver, driverOptions, ipamDriver } = network;
  const Config = subnets.map(({ subnet, gateway, ipRange }) => ({
    Subnet: subnet,
    ...(gateway && { Gateway: gateway }),
    ...(ipRange && { IPRange: ipRange }),
  }));
  const spec = {
    ...(driver !== '' && driver !== 'overlay' && { Driver: driver }),
    ...(Object.keys(driverOptions ?? {}).length > 0 && { Options: driverOptions }),
    ...(ipamDriver && ipamDriver !== 'default' && { IPAM: { Driver: ipamDriver, Config } }),
  };
  return {
    stage: 'prepare',
    key: `network:${name}`,
    kind: 'NETWORK',
    name: `create network ${name}`,
    mutation: 'createNetwork',
    input: {
      ...{ cluster, name, attachable, encrypted, internal, ipv6, subnets },
      labels: toLabelList(network.labels),
      spec: Object.keys(spec).length > 0 ? spec : null,
    },
  };
};

const isSameNetwork = (old: Network, current: Network): boolean =>
  (['subnets', 'attachable', 'encrypted', 'internal', 'driverOptions'] as const).every(
    (field) => old[field] === undefined || isDeepStrictEqual(old[field], current[field]),
  );

export const planNetworks = ({ into, lost, current }: RebuildContext): PlanPart => {
  const part = createPlanPart();
  for (const network of lost.networks) {
    const { name, driverOptions, optionNames } = network;
    const found = current.networks.find((other) => (network.ingress ? other.ingress : other.name === name));
    if (found || network.ingress) {
      const subnets = network.subnets.map(({ subnet }) => subnet).join(', ');
      if (!found || !isSameNetwork(network, found))
        part.warnings.push(
          notRestored(
            `the network ${name} had ${subnets} and the options ${formatNames(optionNames ?? []) || 'of Docker'}; the one in ${into.name} differs, and stays`,
          ),
        );
      continue;
    }
    part.steps.push(toNetworkStep(into.id, network));
    const unknown = optionNames?.filter((option) => driverOptions?.[option] === undefined) ?? [];
    if (unknown.length > 0)
      part.warnings.push(
        notRestored(`these options of the network ${name} are not stored: ${formatNames(unknown)}`),
      );
    else if (!driverOptions)
      part.warnings.push(notRestored(`if the network ${name} had driver options, they are not stored`));
  }
  return part;
};

const describeFile = ({ kind, name }: LostFile): string => `${kind.toLowerCase()} ${name}`;

/** @param services those that the rebuild creates. */
export const planFiles = (context: RebuildContext, services: readonly LostService[]): PlanPart => {
  const { from, into, lost, values, newIds } = context;
  const part = createPlanPart();
  for (const kind of ['SECRET', 'CONFIG'] as const)
    for (const name of values[kind].keys())
      if (!lost.files.some((file) => file.kind === kind && file.name === name))
        part.refusals.push(
          new Failure('NOT_FOUND', `${from.name} had no ${kind.toLowerCase()} ${name}`, 'check its name'),
        );
  const usedIds = new Set(services.flatMap(({ spec }) => getReferencedIds(spec)));
  const missing: LostFile[] = [];
  for (const file of lost.files.filter(({ id }) => !newIds.has(id))) {
    const { kind, name, labels, templateDriver } = file;
    const value = values[kind].get(name) ?? file.data;
    if (value === null) missing.push(file);
    else
      part.steps.push({
        stage: 'prepare',
        key: `${kind.toLowerCase()}:${name}`,
        kind,
        name: `create ${describeFile(file)}`,
        mutation: kind === 'SECRET' ? 'createSecret' : 'createConfig',
        input: {
          cluster: into.id,
          name,
          value,
          encoding: 'BASE64',
          labels: toLabelList(labels),
          templateDriver,
        },
      });
  }
  const [needed, unused] = [
    missing.filter(({ id }) => usedIds.has(id)),
    missing.filter(({ id }) => !usedIds.has(id)),
  ];
  if (unused.length > 0)
    part.warnings.push(
      notRestored(
        `these have no stored value, and no restored service needs them: ${formatNames(unused.map(describeFile), 50)}`,
      ),
    );
  if (needed.length > 0)
    part.refusals.push(
      new Failure(
        'NOT_FOUND',
        `Skep has no value for the ${formatNames(needed.map(describeFile), 50)}`,
        `add ${needed
          .slice(0, 50)
          .map(({ kind, name }) => sh`--${kind.toLowerCase()} ${name}=FILE`)
          .join(' ')}`,
      ),
    );
  return part;
};
