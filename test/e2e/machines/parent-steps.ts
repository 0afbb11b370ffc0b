// The steps whose operation makes its changes through other operations: a fleet document and an undo.
import type { Permission } from '../../../shared/permissions.ts';
import { startOperation } from '../../support/operations.ts';
import { findEngine, type NodeSettings, type SwarmNode } from './engine-state.ts';
import { listMembers, type Machine, type Model } from './model.ts';
import type { NodeChange } from './past.ts';
import { type Request, toActivationRequest, toDrainRequest } from './requests.ts';
import type { Step, StepKind } from './step.ts';
import { compare, requireNone } from './violation.ts';

const undoableMutations = [
  'updateNodeLabels',
  'drainNodes',
  'setNodeAvailability',
  'applyFleet',
  'undoOperation',
];

const isAllowed = (model: Model, node: SwarmNode, availability: string): boolean =>
  availability === node.availability ||
  (availability === 'ACTIVE' ? toActivationRequest : toDrainRequest)(model, node).refusals.length === 0;

/** @param labels null removes a label. */
const toParentRequest = (
  request: Pick<Request, 'mutation' | 'input' | 'cleanUp'> & { permission: Permission },
  node: SwarmNode,
  availability: string,
  labels: Record<string, string | null>,
): Request => {
  const entries = Object.entries({ ...node.labels, ...labels });
  const settings: Partial<NodeSettings> = {
    availability,
    labels: Object.fromEntries(entries.flatMap(([key, value]) => (value === null ? [] : [[key, value]]))),
  };
  const permissions = [request.permission];
  if (availability !== node.availability) permissions.push('node:availability');
  if (entries.some(([key, value]) => value !== (node.labels[key] ?? null))) permissions.push('node:label');
  return { ...request, permissions, refusals: [], effect: { nodes: { [node.id]: settings } } };
};

/** The host of an install command can choose its name, so a document names it by its id. */
const toFleetHost = ({ installCommand, hostId, name }: Machine): string => (installCommand ? hostId : name);

const getValue = (node: SwarmNode, { labelKey }: NodeChange): string | null =>
  labelKey === null ? node.availability : (node.labels[labelKey] ?? null);

/** Returns a step for an operation whose changes all still hold, unless Skep would refuse it. */
const toUndoStep = (model: Model, id: string): Step[] => {
  const changes = model.changeList.changes.filter(({ author }) => author.operationId === id);
  const node = listMembers(model).find((member) => member.node.id === changes[0]?.nodeId)?.node;
  if (!node || changes.some((change) => getValue(node, change) !== change.new)) return [];
  const availability = changes.find(({ kind }) => kind === 'AVAILABILITY')?.old ?? node.availability;
  if (!isAllowed(model, node, availability)) return [];
  const labels = Object.fromEntries(
    changes.flatMap(({ labelKey, old }) => (labelKey ? [[labelKey, old]] : [])),
  );
  const request = { mutation: 'undoOperation', input: { id }, permission: 'operation:undo' } as const;
  return [
    {
      description: `${changes[0]?.author.mutation} of ${node.hostname}`,
      request: toParentRequest(request, node, availability, labels),
    },
  ];
};

export const parentStepKinds: Readonly<Record<string, StepKind>> = {
  fleet: {
    weight: 2,
    mutation: 'applyFleet',
    choose: ({ model, system }, random) => {
      if (listMembers(model).length === 0) return undefined;
      const { machine, node } = random.pick(listMembers(model));
      // An undo would not move a task back.
      const isEmpty = findEngine(model.state, machine.host)?.services.length === 0;
      const desired = random.next() < 0.5 && isEmpty ? 'DRAIN' : 'ACTIVE';
      const availability = isAllowed(model, node, desired) ? desired : node.availability;
      const labels = { rack: node.labels.rack === '1' ? '2' : '1', disk: null };
      const entry = { role: node.role.toLowerCase(), availability: availability.toLowerCase(), labels };
      // A document must name a manager.
      const otherManagers = listMembers(model)
        .filter((member) => member.node !== node && member.node.role === 'MANAGER')
        .map((member) => ({
          host: toFleetHost(member.machine),
          role: 'manager',
          availability: member.node.availability.toLowerCase(),
        }));
      const nodes = [{ host: toFleetHost(machine), ...entry }, ...otherManagers];
      const document = JSON.stringify({ skepFleet: 1, cluster: 'test', nodes });
      // Later steps would be drift.
      const cleanUp = async (): Promise<void> => {
        const outcome = await startOperation(system.graphql, 'forgetFleet', { waitSeconds: 120 });
        requireNone(compare('forgetFleet', outcome, { state: 'SUCCEEDED' }));
      };
      const request = {
        mutation: 'applyFleet',
        input: { document },
        permission: 'fleet:apply',
        cleanUp,
      } as const;
      return {
        description: `${machine.name} ${JSON.stringify(entry)}`,
        machine,
        request: toParentRequest(request, node, availability, labels),
      };
    },
  },

  undo: {
    weight: 2,
    mutation: 'undoOperation',
    choose: ({ model }) => {
      const ids = model.changeList.changes.flatMap(({ author: { mutation, operationId } }) =>
        operationId && undoableMutations.includes(mutation ?? '') ? operationId : [],
      );
      return [...new Set(ids)].flatMap((id) => toUndoStep(model, id)).at(-1);
    },
  },
};
