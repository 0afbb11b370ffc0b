// Compares declared networks with those of the swarm. Docker cannot modify an existing network.

import type { Network } from '../../../../protocol/results/networks.ts';
import type { Json } from '../../../../shared/json.ts';
import { satisfiesSubnet } from '../../../platform/subnet.ts';
import type { NetworkEntry } from './document.ts';
import type { Difference } from './fleet-plan.ts';

export type NetworkComparison = { entry: NetworkEntry; network: Network | null; differences: Difference[] };

const sortedLabels = (labels: readonly (readonly [string, string])[]): Record<string, string> =>
  Object.fromEntries([...labels].sort(([a], [b]) => (a < b ? -1 : 1)));

const isDeclared = ({ input }: NetworkEntry, field: string): boolean => (input as Json)[field] != null;

/** Returns the network's subnets, with null for the fields that the document leaves unset. */
const toComparableSubnets = ({ desired }: NetworkEntry, network: Network): unknown[] =>
  network.subnets.map((actual) => {
    const declared = desired.subnets.find(({ subnet }) => satisfiesSubnet(subnet, actual.subnet));
    return {
      subnet: declared?.subnet ?? actual.subnet,
      gateway: declared && declared.gateway === null ? null : actual.gateway,
      ipRange: declared && declared.ipRange === null ? null : actual.ipRange,
    };
  });

const serializeUnordered = (list: readonly unknown[]): string =>
  JSON.stringify(list.map((item) => JSON.stringify(item)).sort());

const findDifferingFields = (entry: NetworkEntry, network: Network) => {
  const { desired } = entry;
  const differing = (['attachable', 'encrypted', 'internal', 'ipv6'] as const)
    .filter((flag) => isDeclared(entry, flag) && network[flag] !== desired[flag])
    .map((flag) => ({
      path: flag as string,
      declared: desired[flag] as unknown,
      actual: network[flag] as unknown,
    }));
  const actual = toComparableSubnets(entry, network);
  if (desired.subnets.length > 0 && serializeUnordered(actual) !== serializeUnordered(desired.subnets))
    differing.push({ path: 'subnets', declared: desired.subnets, actual: network.subnets });
  const labels = sortedLabels(desired.labels.map(({ key, value }) => [key, value]));
  const actualLabels = sortedLabels(Object.entries(network.labels));
  if (isDeclared(entry, 'labels') && JSON.stringify(labels) !== JSON.stringify(actualLabels))
    differing.push({ path: 'labels', declared: labels, actual: actualLabels });
  return differing;
};

export const compareNetworks = (
  entries: readonly NetworkEntry[],
  networks: readonly Network[],
): NetworkComparison[] =>
  entries.map((entry) => {
    const { name, input } = entry;
    const network = networks.find((item) => item.name === name) ?? null;
    const subject = { kind: 'NETWORK' as const, id: network?.id ?? null, name };
    const differences: Difference[] = network
      ? findDifferingFields(entry, network).map((item) => ({ ...subject, ...item, changeable: false }))
      : [{ ...subject, path: '', declared: input, actual: null, changeable: true }];
    return { entry, network, differences };
  });
