// Recognizes the volume that a service had before its stack was removed and deployed under another name. All functions
// are pure.
import { type DataRecord, holdsLocalData } from './record.ts';

type StackVolume = { stack: string | null; serviceName: string; mount: string };

/** Returns the name of the old stack if the record has the same service and volume of its stack file. */
export const findOldStack = (
  { stack, serviceName, mount }: StackVolume,
  record: DataRecord,
): string | null => {
  if (!stack || ![serviceName, mount].every((name) => name.startsWith(`${stack}_`))) return null;
  const [serviceSuffix, volumeSuffix] = [serviceName.slice(stack.length), mount.slice(stack.length)];
  if (record.kind !== 'VOLUME' || !record.serviceName?.endsWith(serviceSuffix)) return null;
  const oldStack = record.serviceName.slice(0, -serviceSuffix.length);
  return oldStack !== stack && record.mount === `${oldStack}${volumeSuffix}` ? oldStack : null;
};

/**
 * Returns the newest match.
 * @param orphans the homes of removed services. Two stacks that run side by side are no rename.
 */
export const findPredecessor = (
  volume: StackVolume,
  orphans: readonly DataRecord[],
): DataRecord | undefined =>
  orphans.findLast(
    (record) => record.isShared === false && holdsLocalData(record) && findOldStack(volume, record) !== null,
  );
