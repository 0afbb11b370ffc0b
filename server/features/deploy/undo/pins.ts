// Plans the undo of a pin or an unpin.
import { formatList } from '../../../../shared/wording.ts';
import { listHostNames } from '../../../swarm/services/data/pins/labels.ts';
import type { PinDeps } from '../../../swarm/services/data/pins/resolve.ts';
import type { ChangedObject } from './changed-objects.ts';
import { compareWithChange, emptyUndo, type UndoSteps } from './undo-steps.ts';

export type PinUndoDeps = Pick<PinDeps, 'pins' | 'hosts'>;

const describePin = (hostNames: readonly string[]): string =>
  hostNames.length > 0 ? `pinned to ${formatList(hostNames)}` : 'not pinned';

const pinActions: readonly string[] = ['pinService', 'unpinService', 'addAutomaticPin', 'removeAutomaticPin'];

export const isPinOperation = ({ operations }: ChangedObject): boolean =>
  operations.every(({ action }) => pinActions.includes(action));

export const planPinUndo = (
  deps: PinUndoDeps,
  { id, name, clusterId, changes }: ChangedObject,
): UndoSteps => {
  const change = changes.find(({ path }) => path === 'pin');
  if (!change) return { ...emptyUndo, left: [`the pin of ${name} was not changed`] };
  const current = listHostNames(deps, deps.pins.find(clusterId, name)?.hostIds ?? []);
  const status = compareWithChange(change, current);
  if (status === 'BACK') return { ...emptyUndo, left: [`${name} is ${describePin(current)} already`] };
  const hosts = Array.isArray(change.old) ? change.old.map(String) : [];
  const input = { cluster: clusterId, service: name };
  return {
    restores: [
      {
        kind: 'SERVICE',
        things: [{ id, name }],
        ...(hosts.length > 0
          ? { mutation: 'pinService', input: { ...input, hosts } }
          : { mutation: 'unpinService', input }),
        text: hosts.length > 0 ? `${name} is ${describePin(hosts)} again` : `${name} loses its pin`,
      },
    ],
    left: [],
    since: status === 'OTHER' ? [`${name} is ${describePin(current)} now`] : [],
  };
};
