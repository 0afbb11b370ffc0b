// Finds the folder in which Portainer resolved the relative bind mounts of a stack, which depends on its version.
import { posix } from 'node:path';
import type { StackStepFieldsFragment } from '../generated/documents.ts';
import type { PortainerStack } from './api.ts';
import { addNote, type ImportResult } from './result.ts';

type Step = Pick<StackStepFieldsFragment, 'changes'>;
type MovedBind = { running: string; planned: string };

const listBinds = (mounts: unknown): { Source: string; Target: string }[] =>
  (Array.isArray(mounts) ? mounts : []).filter(({ Type, Source }) => Type === 'bind' && Source);

const listMovedBinds = (steps: readonly Step[]): MovedBind[] =>
  steps
    .flatMap(({ changes }) => changes.filter(({ path }) => path === 'Mounts'))
    .flatMap((change) =>
      listBinds(change.new).flatMap(({ Source: planned, Target }) => {
        const running = listBinds(change.old).find((mount) => mount.Target === Target)?.Source ?? planned;
        return running === planned ? [] : [{ running, planned }];
      }),
    );

/** Returns the folder that explains the most mounts. The source of another may have changed in the file. */
const deriveFolder = (
  { folder, projectFolder }: PortainerStack,
  moved: readonly MovedBind[],
): string | undefined => {
  const binds = moved.map(({ running, planned }) => ({ running, path: posix.relative(folder, planned) }));
  const countMatches = (candidate: string): number =>
    binds.filter(({ running, path }) => posix.resolve(candidate, path) === posix.resolve('/', running))
      .length;
  const derived = binds
    .filter(({ path }) => !path.startsWith('..'))
    .map(({ running, path }) => posix.resolve('/', running, posix.relative(posix.join('/', path), '/')));
  return [projectFolder, ...derived]
    .filter((candidate) => countMatches(candidate) > 0)
    .sort((a, b) => countMatches(b) - countMatches(a))[0];
};

/**
 * Plans the stack. If that would move bind mounts, plans it again with the folder of the running ones.
 * @returns the plan that moves fewer mounts, and the stack with the folder of that plan.
 */
export const planInRunningFolder = async <Plan extends { steps: readonly Step[] }>(
  stack: PortainerStack,
  plan: (stack: PortainerStack) => Promise<Plan>,
): Promise<Plan & { stack: PortainerStack }> => {
  const first = { ...(await plan(stack)), stack };
  const moved = listMovedBinds(first.steps);
  const folder = deriveFolder(stack, moved);
  if (folder === undefined) return first;
  const second = { ...(await plan({ ...stack, folder })), stack: { ...stack, folder } };
  const remaining = listMovedBinds(second.steps);
  // A mount that was right before must stay right.
  const isBetter =
    remaining.length < moved.length &&
    remaining.every(({ running }) => moved.some((bind) => bind.running === running));
  return isBetter ? second : first;
};

/** Names the folder if it is not that of the entry file, because a deployment by hand needs it. */
export const withFolderNote = (
  result: ImportResult,
  listed: PortainerStack,
  { folder }: PortainerStack,
): ImportResult => (folder === listed.folder ? result : addNote(result, `its host folder is ${folder}`));
