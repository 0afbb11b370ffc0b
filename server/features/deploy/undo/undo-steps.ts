// Describes an undo: the existing mutations that it runs, and what it leaves unchanged. These types are
// stored in the operation's plan.

import { isDeepStrictEqual } from 'node:util';
import type { Json } from '../../../../shared/json.ts';
import { isObject } from '../../../../shared/json.ts';
import type { MutationRequest } from '../../../operations/mutation.ts';
import type { Change } from '../../../platform/events/event.ts';

export type UndoStep = MutationRequest & {
  kind: 'NODE' | 'SERVICE' | 'NETWORK';
  /** The affected objects. One mutation may cover many nodes. */
  things: { id: string; name: string }[];
  /** Describes the result, for example `w-8 has the label disk=ssd again`. */
  text: string;
};

export type UndoSteps = {
  restores: UndoStep[];
  /** Messages about what is not restored, and why. */
  left: string[];
  /** Messages about what others have changed since, and who. Each trips the guard CHANGED_SINCE. */
  since: string[];
};

export const emptyUndo: UndoSteps = { restores: [], left: [], since: [] };

export const cannotUndo = (reason: string): UndoSteps => ({ restores: [], left: [reason], since: [] });

export const mergeUndoSteps = (all: readonly UndoSteps[]): UndoSteps => ({
  restores: all.flatMap(({ restores }) => restores),
  left: all.flatMap(({ left }) => left),
  since: all.flatMap(({ since }) => since),
});

/** Combines identical steps for several nodes into one mutation. */
export const groupNodeSteps = (restores: readonly UndoStep[]): UndoStep[] => {
  const groups = new Map<string, UndoStep>();
  for (const restore of restores) {
    const { nodes, ...input }: Json = restore.input;
    const key = JSON.stringify([restore.mutation, input, Array.isArray(nodes) ? '' : restore.things]);
    const group = groups.get(key);
    groups.set(
      key,
      group
        ? ({
            ...group,
            input: { ...input, nodes: [...group.things, ...restore.things].map(({ id }) => id) },
            things: [...group.things, ...restore.things],
            text: `${group.text}; ${restore.text}`,
          } as UndoStep)
        : restore,
    );
  }
  return [...groups.values()];
};

/** Returns a sentence about who changed an object's value after the operation. */
export type DescribeLaterChange = (
  topic: 'NODE' | 'SERVICE',
  id: string,
  path: string,
  after: Date,
) => Promise<string>;

/**
 * BACK: the value is already as before the operation. AS_MADE: it is as the operation left it. OTHER: it was
 * changed since.
 */
export const compareWithChange = (
  { old, new: changed }: Change,
  current: unknown,
): 'BACK' | 'AS_MADE' | 'OTHER' =>
  isDeepStrictEqual(current, old) ? 'BACK' : isDeepStrictEqual(current, changed) ? 'AS_MADE' : 'OTHER';

const isEmpty = (value: unknown): boolean =>
  value == null || value === '' || (typeof value === 'object' && Object.values(value).every(isEmpty));

/** Formats a field's value as text, such as `(name site-v2, fileName /etc/site)` for a reference to a config. */
export const formatUndoValue = (value: unknown): string => {
  if (isEmpty(value)) return 'none';
  if (Array.isArray(value)) return `[${value.map(formatUndoValue).join(', ')}]`;
  if (!isObject(value)) return String(value);
  const fields = Object.entries(value).filter(([, item]) => !isEmpty(item));
  return `(${fields.map(([key, item]) => `${key} ${formatUndoValue(item)}`).join(', ')})`;
};
