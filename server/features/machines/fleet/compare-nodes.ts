// Compares declared hosts with the nodes of the cluster: which hosts must join, and how existing nodes
// differ.

import { toLabelMap } from '../../../../shared/labels.ts';
import {
  getHostClusterId,
  getUnreachableFailure,
  type Host,
  isRetiredAndOffline,
} from '../../../hosts/host.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import type { DeclaredHost } from './declared-hosts.ts';
import type { Difference, SkippedLineHost, UndeclaredObject } from './fleet-plan.ts';
import type { FleetState } from './state.ts';

export type NodeComparison = DeclaredHost & {
  /** Null if the host is not a node of the cluster. */
  node: NodeObservation | null;
  differences: Difference[];
};

/**
 * Finds a host's node by NodeID only. A locked engine reports no NodeID but has not left the swarm, so the
 * stored membership is used.
 */
const findNodeForHost = (host: Host, nodes: readonly NodeObservation[]): NodeObservation | null => {
  const swarm = host.report?.swarm;
  if (swarm?.localState === 'INACTIVE') return null;
  const nodeId = swarm?.nodeId ?? host.membership?.nodeId;
  return nodes.find(({ id }) => id === nodeId) ?? null;
};

const compareLabels = ({ entry }: DeclaredHost, labels: Readonly<Record<string, string>>) => {
  const actual = (key: string): string | null => (Object.hasOwn(labels, key) ? (labels[key] ?? null) : null);
  return [
    ...entry.labels.map(({ key, value }) => ({ key, declared: value, actual: actual(key) })),
    ...entry.withoutLabels.map((key) => ({ key, declared: null, actual: actual(key) })),
  ]
    .filter(({ declared, actual: current }) => declared !== current)
    .map(({ key, ...values }) => ({ path: `labels.${key}`, ...values }));
};

const skipped = { isSkipped: true } as const;

const compareNode = (declared: DeclaredHost, node: NodeObservation, isCopied: boolean): Difference[] => {
  const { entry, host } = declared;
  const subject = { kind: 'NODE' as const, id: node.id, name: host.name, changeable: true };
  const isDown = node.status.state === 'DOWN';
  const isNamed = entry.host !== null;
  // Only a promotion needs the machine. The managers store all other changes.
  const skipsRole = isDown && !isNamed && entry.role === 'MANAGER';
  const status = isCopied ? 'COPIED' : isDown && isNamed ? 'DOWN' : null;
  return [
    ...(status ? [{ path: 'status', declared: 'READY', actual: status, ...skipped }] : []),
    ...(node.role === entry.role
      ? []
      : [{ path: 'role', declared: entry.role, actual: node.role, ...(skipsRole && skipped) }]),
    ...(node.availability === entry.availability
      ? []
      : [{ path: 'availability', declared: entry.availability, actual: node.availability }]),
    ...compareLabels(declared, node.labels),
  ].map((difference) => ({ ...subject, ...difference }));
};

const compareHost = ({ host, entry }: DeclaredHost): Difference => ({
  kind: 'HOST',
  id: host.id,
  name: host.name,
  path: '',
  declared: {
    role: entry.role,
    availability: entry.availability,
    labels: toLabelMap(entry.labels),
  },
  actual:
    getHostClusterId(host) === null || isRetiredAndOffline(host) ? null : { cluster: getHostClusterId(host) },
  changeable: true,
  ...(entry.host === null && getUnreachableFailure(host, host.status === 'CONNECTED') && skipped),
});

export const compareNodes = (
  declared: readonly DeclaredHost[],
  { nodes, copiedNodeIds }: FleetState,
): NodeComparison[] =>
  declared.map((declaredHost) => {
    const node = findNodeForHost(declaredHost.host, nodes);
    return {
      ...declaredHost,
      node,
      differences: node
        ? compareNode(declaredHost, node, copiedNodeIds.has(node.id))
        : [compareHost(declaredHost)],
    };
  });

/**
 * Lists the hosts that an entry would have changed, each once. A `host` entry that selects nothing is also a
 * difference, because the machine that the document means may be missing.
 */
export const compareSkippedHosts = (
  entries: readonly DeclaredHost[],
  state: FleetState,
): { hosts: SkippedLineHost[]; differences: Difference[] } => {
  const affected = compareNodes(entries, state).filter(
    ({ entry, differences }) => entry.host !== null || differences.some(({ isSkipped }) => !isSkipped),
  );
  const byId = new Map(affected.map(({ host: { id, name } }) => [id, { id, name }]));
  const namedIds = new Set(affected.flatMap(({ host, entry }) => (entry.host === null ? [] : host.id)));
  const values = { path: 'namedBy', declared: 'USER', actual: 'INSTALL_LINE', changeable: true, ...skipped };
  const hosts = [...byId.values()];
  return {
    hosts,
    differences: hosts
      .filter(({ id }) => namedIds.has(id))
      .map((host) => ({ kind: 'HOST', ...host, ...values })),
  };
};

/** Returns the nodes that no entry covers, and the undeclared hosts that are in no swarm and could join. */
export const findUndeclaredNodes = (
  comparisons: readonly NodeComparison[],
  { nodes, hosts }: FleetState,
): UndeclaredObject[] => {
  const declaredNodeIds = new Set(comparisons.flatMap(({ node }) => node?.id ?? []));
  const declaredHostIds = new Set(comparisons.map(({ host }) => host.id));
  return [
    ...nodes
      .filter(({ id }) => !declaredNodeIds.has(id))
      .map(({ id, hostname }) => ({ kind: 'NODE' as const, id, name: hostname })),
    ...hosts
      .filter(
        (host) =>
          !declaredHostIds.has(host.id) && getHostClusterId(host) === null && !isRetiredAndOffline(host),
      )
      .map(({ id, name }) => ({ kind: 'HOST' as const, id, name })),
  ];
};
