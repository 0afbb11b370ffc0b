// Checks that Skep's hosts, memberships, names and nodes agree with the engines.
import { findEngine, listNodeEngines, type NodeSettings } from './engine-state.ts';
import { findNodeMachine, findRunningNode, listKnownMachines, type Machine, type Model } from './model.ts';
import type { SkepState } from './skep-state.ts';
import { compare } from './violation.ts';

type Json = Record<string, any>;

const toSettings = ({ role, availability, labels }: Json): NodeSettings => ({
  role,
  availability,
  labels: Array.isArray(labels) ? Object.fromEntries(labels.map(({ key, value }) => [key, value])) : labels,
});

const checkRunningHost = ({ state }: Model, machine: Machine, host: Json): string[] => {
  const node = findRunningNode(state, machine);
  const open = host.memberships
    .filter(({ leftAt }: Json) => leftAt === null)
    .map(({ nodeId }: Json) => nodeId);
  return compare(
    `host ${machine.name}`,
    { ...host.swarm, node: host.node?.id, open },
    {
      open: node ? [node.id] : [],
      ...(node && { nodeId: node.id, node: node.id, membership: 'MEMBER' }),
      ...(!findEngine(state, machine.host)?.isInSwarm && { membership: 'NONE' }),
    },
  );
};

const checkHost = (model: Model, machine: Machine, host: Json | undefined): string[] => {
  const { name, hostname, power, isRetired, replacedIds, nodes, copiedNodeIds } = machine;
  if (!host) return [`host ${name} is not listed`];
  const actual = {
    ...host,
    isRetired: host.retiredAt !== null,
    replacedIds: host.replaces.map(({ id }: Json) => id),
    nodeIds: host.memberships.map(({ nodeId }: Json) => nodeId),
  };
  return [
    ...compare(`host ${name}`, actual, {
      name,
      hostname,
      status: power === 'ON' ? 'CONNECTED' : 'DISCONNECTED',
      isRetired,
      isEphemeral: machine.installCommand?.isEphemeral === true,
      replacedIds,
      nodeIds: nodes.map(({ id }) => id),
    }),
    ...nodes.flatMap(({ id, labels, availability }) => {
      const membership = host.memberships.find(({ nodeId }: Json) => nodeId === id);
      return membership && !copiedNodeIds.has(id)
        ? compare(`membership ${id} of ${name}`, toSettings(membership), { labels, availability })
        : [];
    }),
    ...(power === 'ON' ? checkRunningHost(model, machine, host) : []),
  ];
};

export const checkHosts = (model: Model, { hosts, removedHosts }: SkepState): string[] => {
  const machines = listKnownMachines(model);
  return [
    ...machines.flatMap((machine) =>
      checkHost(
        model,
        machine,
        hosts.find(({ id }) => id === machine.hostId),
      ),
    ),
    ...hosts.flatMap(({ id, name }) =>
      machines.some(({ hostId }) => hostId === id) ? [] : `host ${name} (${id}) is still listed`,
    ),
    ...compare(
      'Skep',
      { removedHosts: removedHosts.map(({ hostId }) => hostId).sort() },
      { removedHosts: model.machines.flatMap(({ removal, hostId }) => (removal ? hostId : [])).sort() },
    ),
  ];
};

export const checkNodes = (model: Model, { nodes }: SkepState): string[] => [
  ...(nodes.length > model.state.nodes.length ? ['Skep lists a node that the swarm does not'] : []),
  ...model.state.nodes.flatMap((expected) => {
    const node = nodes.find(({ id }) => id === expected.id);
    if (!node) return `node ${expected.id} is not listed`;
    const engineCount = listNodeEngines(model.state, expected.id).length;
    const hostId = findNodeMachine(model, expected.id)?.hostId;
    return compare(
      `node ${expected.id}`,
      { ...toSettings(node), hostname: node.hostname, state: node.status.state, hostId: node.host?.id },
      {
        ...toSettings(expected),
        // An original and its copy take turns as the node.
        ...(engineCount < 2 && { hostname: expected.hostname, state: expected.state }),
        // A node that is Down may have lost its host, but never belongs to another machine.
        ...((engineCount === 1 || (engineCount === 0 && node.host)) && { hostId }),
      },
    );
  }),
];
