// Finds the secrets and configs that a branch changes, for callers who may not compare them with the cluster. Only
// values that are entirely in git are compared, so the result cannot confirm a guess of a stored one.
import type { DesiredSecretOrConfig, Stack } from '../../../../../stack-file/stack.ts';
import { toObjectKey } from '../../stacks/order.ts';
import { fileKinds } from '../../stacks/plan/file-versions.ts';
import type { ReadyInputs } from '../inputs/inputs.ts';

type ParsedInputs = { stack: Stack; inputs: ReadyInputs };

const valueFields = ['file', 'content', 'environment'];

/** Returns null if the value is not entirely in git. */
const getCommittedData = (
  { storedValues, localFiles }: ReadyInputs,
  section: string,
  file: DesiredSecretOrConfig,
): Buffer | null => {
  if (file.data === null) return null;
  const data = Buffer.from(file.data);
  const isStored =
    storedValues.some(
      ({ object, field }) => object === `${section}.${file.key}` && valueFields.includes(field),
    ) || localFiles.some(({ content }) => content !== null && data.equals(Buffer.from(content, 'base64')));
  return isStored ? null : data;
};

/** @returns whether each object changes, by `toObjectKey`. One whose value is stored on both sides is left out. */
export const compareFiles = (branch: ParsedInputs, head: ParsedInputs): Map<string, boolean> => {
  const changes = new Map<string, boolean>();
  for (const kind of ['SECRET', 'CONFIG'] as const) {
    const { listKey } = fileKinds[kind];
    const before = new Map(
      head.stack[listKey].map((file) => [file.name, getCommittedData(head.inputs, listKey, file)]),
    );
    for (const file of branch.stack[listKey]) {
      const [old, data] = [before.get(file.name), getCommittedData(branch.inputs, listKey, file)];
      // A value that moves into or out of git counts as changed, whatever it is.
      if (old !== undefined && (old ?? data) !== null)
        changes.set(toObjectKey({ kind, name: file.name }), !(old && data && old.equals(data)));
    }
  }
  return changes;
};
