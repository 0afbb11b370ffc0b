// Plans a fleet document: computes every difference and the ordered mutations that resolve them.
import { LRUCache } from 'lru-cache';
import { namespaceLabel } from '../../../../stack-file/conversion.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import { compareNetworks } from './compare-networks.ts';
import {
  compareNodes,
  compareSkippedHosts,
  findUndeclaredNodes,
  type NodeComparison,
} from './compare-nodes.ts';
import { compareServices } from './compare-services.ts';
import { type DeclaredHost, resolveDeclaredHosts } from './declared-hosts.ts';
import type { FleetDocument } from './document.ts';
import type { Difference, FleetPlan, FleetPlanner, FleetStep, UndeclaredObject } from './fleet-plan.ts';
import { buildInitStep, buildNodeSteps } from './node-steps.ts';
import { buildNetworkSteps, buildServiceSteps, buildStackSteps } from './object-steps.ts';
import { type FleetDeps, type FleetState, findFleetCluster, readFleetState } from './state.ts';

/**
 * initCluster accepts neither labels nor an availability, so these remain as differences of the first node.
 */
const getFounderDifferences = ({ host, entry }: DeclaredHost): Difference[] => {
  const subject = { kind: 'NODE' as const, id: null, name: host.name, actual: null, changeable: true };
  return [
    ...(entry.availability === 'ACTIVE'
      ? []
      : [{ ...subject, path: 'availability', declared: entry.availability }]),
    ...entry.labels.map(({ key, value }) => ({ ...subject, path: `labels.${key}`, declared: value })),
  ];
};

/**
 * Finds the founder, the host on which the cluster is created. Returns null if no host that answers matches a
 * manager entry.
 */
const findFounder = (nodeComparisons: readonly NodeComparison[]): NodeComparison | null =>
  nodeComparisons.find(
    ({ entry, differences }) => entry.role === 'MANAGER' && !differences.some(({ isSkipped }) => isSkipped),
  ) ?? null;

const findUndeclaredObjects = (
  kind: 'NETWORK' | 'SERVICE',
  existing: readonly { id: string; name: string }[],
  declared: readonly { name: string }[],
): UndeclaredObject[] => {
  const names = new Set(declared.map(({ name }) => name));
  return existing.filter(({ name }) => !names.has(name)).map(({ id, name }) => ({ kind, id, name }));
};

/**
 * A pure function: the same document and state give the same plan.
 * @throws Failure NOT_FOUND, BAD_USER_INPUT
 */
const compareFleet = (document: FleetDocument, state: FleetState): FleetPlan => {
  const { cluster, networks, services, stacks } = state;
  const selection = resolveDeclaredHosts(document, state.hosts);
  const nodeComparisons = compareNodes(selection.declared, state);
  const skipped = compareSkippedHosts(selection.skipped, state);
  const founder = cluster ? null : findFounder(nodeComparisons);
  const missingCluster: Difference = {
    kind: 'CLUSTER',
    id: null,
    name: document.cluster,
    path: '',
    declared: document.cluster,
    actual: null,
    changeable: founder !== null,
  };
  const firstStep = founder && buildInitStep(document, founder, missingCluster);
  const completed = nodeComparisons.map((comparison) =>
    comparison === founder
      ? { ...comparison, differences: [...comparison.differences, ...getFounderDifferences(comparison)] }
      : comparison,
  );
  const completedFounder = founder && (completed[nodeComparisons.indexOf(founder)] ?? null);
  const networkComparisons = compareNetworks(document.networks, networks ?? []);
  const serviceComparisons = compareServices(
    document.services,
    services ?? [],
    networks ?? [],
    state.rollouts,
  );
  const differences = [
    ...(cluster ? [] : [missingCluster]),
    ...[...completed, skipped, ...networkComparisons, ...serviceComparisons, ...stacks].flatMap(
      (comparison) => comparison.differences,
    ),
  ];
  const clusterId = cluster?.id ?? null;
  const steps: FleetStep[] =
    cluster || firstStep
      ? [
          ...(firstStep ? [firstStep] : []),
          ...buildNodeSteps(state, completed, completedFounder),
          ...buildNetworkSteps(clusterId, networkComparisons),
          ...buildServiceSteps(clusterId, serviceComparisons),
          ...buildStackSteps(clusterId, stacks),
        ].sort((a, b) => a.stage - b.stage)
      : [];
  const isDeclaredStack = (name: string | null | undefined): boolean =>
    document.stacks.some((declared) => declared.name === name);
  return {
    clusterId,
    differences,
    steps,
    undeclared: [
      ...findUndeclaredNodes(nodeComparisons, state),
      ...findUndeclaredObjects(
        'NETWORK',
        (networks ?? []).filter(
          ({ ingress, labels }) => !ingress && !isDeclaredStack(labels[namespaceLabel]),
        ),
        document.networks,
      ),
      ...findUndeclaredObjects(
        'SERVICE',
        (services ?? []).filter((service) => !isDeclaredStack(getStackName(service))),
        document.services,
      ),
    ],
    skippedLineHosts: skipped.hosts,
    unchangeable: differences.filter(({ changeable }) => !changeable),
  };
};

/**
 * Documents are cached, because each apply step and drift check needs one, and parsing a long one is slow.
 */
const maxCachedDocuments = 50;

/** @param parseFleet parses a document off the main thread. */
export const createFleetPlanner = (deps: FleetDeps, parseFleet: FleetPlanner['parse']): FleetPlanner => {
  const documents = new LRUCache<string, FleetDocument>({ max: maxCachedDocuments });
  return {
    parse: async (text) => {
      const document = documents.get(text) ?? (await parseFleet(text));
      documents.set(text, document);
      return document;
    },
    getCached: (text) => documents.get(text) ?? null,
    canResolveCluster: ({ cluster }, requester) => findFleetCluster(deps, cluster, requester) !== undefined,
    plan: async (document, requester, files = null, options = {}) =>
      compareFleet(document, await readFleetState(deps, document, requester, files, options)),
  };
};
