// The steps that make hosts the nodes that they are declared to be.
import type { Availability, NodeRole } from '../../swarm/clusters/observe/observation.ts';
import type { NodeComparison } from './compare-nodes.ts';
import type { FleetDocument } from './document.ts';
import { type Difference, type FleetStep, stepStages } from './fleet-plan.ts';
import type { FleetState } from './state.ts';

type Joining = NodeComparison & { node: null };
const isJoining = (work: NodeComparison): work is Joining => work.node === null;

const addressesOf = ({ entry }: NodeComparison) => ({
  advertiseAddr: entry.advertiseAddr,
  listenAddr: entry.listenAddr,
  dataPathAddr: entry.dataPathAddr,
});

/** `initCluster` on the first manager of the document. */
export const initStep = (
  document: FleetDocument,
  founder: NodeComparison,
  cluster: Difference,
): FleetStep => ({
  key: `init:${founder.host.name}`,
  stage: stepStages.init,
  mutation: 'initCluster',
  permission: 'cluster:init',
  input: { host: founder.host.id, name: document.cluster, ...addressesOf(founder), ...document.init },
  kind: 'CLUSTER',
  id: null,
  name: document.cluster,
  ready: true,
  differences: [cluster, ...founder.differences],
});

const joinStep = (
  clusterId: string | null,
  joining: readonly NodeComparison[],
  role: NodeRole,
  availability: Availability,
): FleetStep[] => {
  const some = joining.filter(({ entry }) => entry.role === role && entry.availability === availability);
  if (some.length === 0) return [];
  const word = availability === 'ACTIVE' ? '' : `:${availability.toLowerCase()}`;
  return [
    {
      key: `join-${role.toLowerCase()}s${word}`,
      stage: role === 'MANAGER' ? stepStages.joinManagers : stepStages.joinWorkers,
      mutation: 'joinHosts',
      permission: 'host:join',
      input: {
        cluster: clusterId,
        role,
        availability,
        hosts: some.map((work) => ({
          host: work.host.id,
          ...addressesOf(work),
          labels: work.entry.labels,
        })),
      },
      kind: 'HOST',
      id: some.length === 1 ? (some[0]?.host.id ?? null) : null,
      name: some.map(({ host }) => host.name).join(', '),
      ready: clusterId !== null,
      differences: some.flatMap(({ differences }) => differences),
    },
  ];
};

/** A step for the nodes that differ at these paths; one that is not there yet is named by its host. */
const nodesStep = (
  { cluster }: FleetState,
  works: readonly NodeComparison[],
  isPath: (path: string) => boolean,
  step: Pick<FleetStep, 'key' | 'stage' | 'mutation' | 'permission'>,
  more: Record<string, unknown> = {},
): FleetStep[] => {
  const differencesOf = (work: NodeComparison): Difference[] =>
    work.differences.filter(({ kind, path }) => kind === 'NODE' && isPath(path));
  const some = works.filter((work) => differencesOf(work).length > 0);
  if (some.length === 0) return [];
  return [
    {
      ...step,
      input: {
        cluster: cluster?.id ?? null,
        nodes: some.map(({ node, host }) => node?.id ?? host.id),
        ...more,
      },
      kind: 'NODE',
      id: some.length === 1 ? (some[0]?.node?.id ?? null) : null,
      name: some.map(({ host }) => host.name).join(', '),
      ready: cluster !== null && some.every(({ node }) => node !== null),
      differences: some.flatMap(differencesOf),
    },
  ];
};

const labelSteps = (state: FleetState, works: readonly NodeComparison[]): FleetStep[] =>
  works.flatMap((work) => {
    const differs = (key: string): boolean =>
      work.differences.some(({ kind, path }) => kind === 'NODE' && path === `labels.${key}`);
    return nodesStep(
      state,
      [work],
      (path) => path.startsWith('labels.'),
      {
        key: `labels:${work.host.name}`,
        stage: stepStages.labels,
        mutation: 'updateNodeLabels',
        permission: 'node:label',
      },
      {
        set: work.entry.labels.filter(({ key }) => differs(key)),
        remove: work.entry.withoutLabels.filter(differs),
      },
    );
  });

const roleStep = (state: FleetState, works: readonly NodeComparison[], role: NodeRole): FleetStep[] => {
  const up = role === 'MANAGER';
  return nodesStep(
    state,
    works.filter(({ entry }) => entry.role === role),
    (path) => path === 'role',
    {
      key: up ? 'promote' : 'demote',
      stage: up ? stepStages.promote : stepStages.demote,
      mutation: up ? 'promoteNodes' : 'demoteNodes',
      permission: up ? 'node:promote' : 'node:demote',
    },
  );
};

/** Nodes are drained by drainNodes: one after the other, each until it is empty. */
const availabilityStep = (
  state: FleetState,
  works: readonly NodeComparison[],
  availability: Availability,
): FleetStep[] => {
  const word = availability.toLowerCase() as Lowercase<Availability>;
  const isDrain = availability === 'DRAIN';
  return nodesStep(
    state,
    works.filter(({ entry }) => entry.availability === availability),
    (path) => path === 'availability',
    {
      key: `availability:${word}`,
      stage: stepStages[word],
      mutation: isDrain ? 'drainNodes' : 'setNodeAvailability',
      permission: 'node:availability',
    },
    isDrain ? {} : { availability },
  );
};

/** @param founder the host on which the cluster is made; it is in `works`, too. */
export const nodeSteps = (
  state: FleetState,
  works: readonly NodeComparison[],
  founder: NodeComparison | null,
): FleetStep[] => {
  const clusterId = state.cluster?.id ?? null;
  const joining = works.filter((work) => isJoining(work) && work !== founder);
  const join = (role: NodeRole): FleetStep[] =>
    (['ACTIVE', 'PAUSE', 'DRAIN'] as const).flatMap((each) => joinStep(clusterId, joining, role, each));
  return [
    ...join('MANAGER'),
    ...join('WORKER'),
    ...labelSteps(state, works),
    ...availabilityStep(state, works, 'ACTIVE'),
    ...roleStep(state, works, 'MANAGER'),
    ...roleStep(state, works, 'WORKER'),
    ...availabilityStep(state, works, 'PAUSE'),
    ...availabilityStep(state, works, 'DRAIN'),
  ];
};
