// Plans the undo of changes to a node's labels, availability and role.

import { isPinLabel } from '../../../../shared/service-pins.ts';
import type { Actor } from '../../../audit/actor.ts';
import type { AvailabilityRequest } from '../../../hosts/host.ts';
import type { MutationRequest } from '../../../operations/mutation.ts';
import { getStrictestAvailability } from '../../../swarm/clusters/availability-requests.ts';
import type { Availability, NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { getNodeValue } from '../../../swarm/nodes/expected-values.ts';
import type { ChangedObject } from './changed-objects.ts';
import {
  compareWithChange,
  type DescribeLaterChange,
  formatUndoValue,
  type UndoStep,
  type UndoSteps,
} from './undo-steps.ts';

const formatLabel = (key: string, value: unknown): string =>
  value === '' ? `the label ${key}` : `the label ${key}=${value}`;

/**
 * Whether a withdrawal gives the node its earlier availability. Unlike a write of that availability, it adds no request
 * and ends none that arrives meanwhile. A maintenance takes its own request back before the undo can run.
 */
const canWithdraw = (
  requests: readonly AvailabilityRequest[],
  { id }: Actor,
  earlier: Availability,
): boolean => {
  const lasting = requests.filter(({ action }) => action !== 'rollMaintenance');
  const others = lasting.filter(({ actor }) => actor.id !== id);
  return others.length < lasting.length && getStrictestAvailability(others) === earlier;
};

export const planNodeUndo = async (
  { id, name, clusterId, changes, operations }: ChangedObject,
  nodes: readonly NodeObservation[],
  describe: DescribeLaterChange,
  { actor, requests }: { actor: Actor; requests: readonly AvailabilityRequest[] },
): Promise<UndoSteps> => {
  const node = nodes.find((candidate) => candidate.id === id);
  const relevantChanges = changes.filter(
    ({ path }) =>
      /^(?:role|availability|labels\..*)$/s.test(path) && !isPinLabel(path.slice('labels.'.length)),
  );
  if (relevantChanges.length === 0) return { restores: [], left: [`it did not change ${name}`], since: [] };
  if (!node) return { restores: [], left: [`${name} is no longer a node of the cluster`], since: [] };
  const after = operations.at(-1)?.endedAt ?? new Date(0);
  const conflicts: string[] = [];
  const notRestored: string[] = [];
  const toRestore = [];
  for (const change of relevantChanges) {
    const status = compareWithChange(change, getNodeValue(node, change.path));
    if (status === 'BACK')
      notRestored.push(`${change.path} of ${name} is ${formatUndoValue(change.old)} already`);
    else toRestore.push(change);
    if (status === 'OTHER')
      conflicts.push(
        `${change.path} of ${name} is ${formatUndoValue(getNodeValue(node, change.path))} now: ${await describe('NODE', id, change.path, after)}`,
      );
  }
  const hasEndedRequests = operations.some(({ warnings }) =>
    warnings.some(({ code, target }) => code === 'ENDS_OTHER_REQUEST' && target === id),
  );
  if (hasEndedRequests && toRestore.some(({ path }) => path === 'availability'))
    notRestored.push(
      `the requests of other callers for ${name} do not return, so it becomes active when you withdraw yours. Ask them to repeat their requests`,
    );
  const input = { cluster: clusterId, nodes: [id] };
  const createStep = (request: MutationRequest, text: string): UndoStep => ({
    ...request,
    kind: 'NODE',
    things: [{ id, name }],
    text,
  });
  const labels = toRestore.flatMap(({ path, old }) =>
    path.startsWith('labels.') ? [{ key: path.slice('labels.'.length), value: old as string | null }] : [],
  );
  const restores = toRestore.flatMap(({ path, old }) => {
    if (path === 'role')
      return [
        createStep(
          { mutation: old === 'MANAGER' ? 'promoteNodes' : 'demoteNodes', input },
          `${name} is a ${String(old).toLowerCase()} again`,
        ),
      ];
    if (path === 'availability')
      return [
        createStep(
          {
            mutation: 'setNodeAvailability',
            input: canWithdraw(requests, actor, old as Availability)
              ? { ...input, availability: 'ACTIVE', withdraw: true }
              : { ...input, availability: old as Availability },
          },
          `${name} is ${String(old).toLowerCase()} again${node.availability === 'DRAIN' ? '; tasks that left it do not move back' : ''}`,
        ),
      ];
    return [];
  });
  const set = labels.filter(({ value }) => value !== null);
  const remove = labels.filter(({ value }) => value === null).map(({ key }) => key);
  if (labels.length > 0)
    restores.push(
      createStep(
        { mutation: 'updateNodeLabels', input: { ...input, set, remove } },
        labels
          .map(({ key, value }) =>
            value === null
              ? `${name} loses the label ${key}`
              : `${name} has ${formatLabel(key, value)} again`,
          )
          .join('; '),
      ),
    );
  return { restores, left: notRestored, since: conflicts };
};
