// Labels, availability and role of a node, as they were before.
import type { NodeObservation } from '../../swarm/clusters/observe/observation.ts';
import type { Recorded } from './recorded.ts';
import { type Describe, type Restore, type Restoring, shown, standingOf } from './restore.ts';

const valueAt = (node: NodeObservation, path: string): unknown => {
  if (path === 'role') return node.role;
  if (path === 'availability') return node.availability;
  const key = path.replace(/^labels\./, '');
  return Object.hasOwn(node.labels, key) ? node.labels[key] : null;
};

const labelled = (key: string, value: unknown): string =>
  value === '' ? `the label ${key}` : `the label ${key}=${value}`;

export const restoreNode = async (
  { id, name, clusterId, changes, operations }: Recorded,
  nodes: readonly NodeObservation[],
  describe: Describe,
): Promise<Restoring> => {
  const node = nodes.find((one) => one.id === id);
  const set = changes.filter(({ path }) => /^(?:role|availability|labels\..*)$/s.test(path));
  if (set.length === 0)
    return { restores: [], left: [`nothing is recorded that was changed of ${name}`], since: [] };
  if (!node) return { restores: [], left: [`${name} is no longer a node of the cluster`], since: [] };
  const after = operations.at(-1)?.endedAt ?? new Date(0);
  const since: string[] = [];
  const left: string[] = [];
  const due = [];
  for (const change of set) {
    const standing = standingOf(change, valueAt(node, change.path));
    if (standing === 'BACK') left.push(`${change.path} of ${name} is ${shown(change.old)} already`);
    else due.push(change);
    if (standing === 'OTHER')
      since.push(
        `${change.path} of ${name} is ${shown(valueAt(node, change.path))} now: ${await describe('NODE', id, change.path, after)}`,
      );
  }
  const restore = (mutation: string, input: object, text: string): Restore => ({
    mutation,
    input: { cluster: clusterId, nodes: [id], ...input },
    kind: 'NODE',
    things: [{ id, name }],
    text,
  });
  const labels = due.flatMap(({ path, old }) =>
    path.startsWith('labels.') ? [{ key: path.slice('labels.'.length), value: old }] : [],
  );
  const restores = due.flatMap(({ path, old }) => {
    if (path === 'role')
      return [
        restore(
          old === 'MANAGER' ? 'promoteNodes' : 'demoteNodes',
          {},
          `${name} is a ${String(old).toLowerCase()} again`,
        ),
      ];
    if (path === 'availability')
      return [
        restore(
          'setNodeAvailability',
          { availability: old },
          `${name} is ${String(old).toLowerCase()} again`,
        ),
      ];
    return [];
  });
  if (labels.length > 0)
    restores.push(
      restore(
        'updateNodeLabels',
        {
          set: labels.filter(({ value }) => value !== null),
          remove: labels.filter(({ value }) => value === null).map(({ key }) => key),
        },
        labels
          .map(({ key, value }) =>
            value === null ? `${name} loses the label ${key}` : `${name} has ${labelled(key, value)} again`,
          )
          .join('; '),
      ),
    );
  return { restores, left, since };
};
