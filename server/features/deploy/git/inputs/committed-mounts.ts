// Finds the bind mounts that start in the host folder although git has their files. No commit changes what they mount.
import { Failure } from '../../../../platform/failure.ts';
import type { CommitReader } from '../repository/commit.ts';
import type { Fingerprint, HostMount, ReadyInputs } from './inputs.ts';
import { placeholderPattern } from './mounts.ts';

/** The files are not read, so they count against no limit. Returns no ids for a path that git cannot have. */
const lookUp = async (reader: CommitReader, path: string) => {
  try {
    const [id, files] = [await reader.getObjectId(path), await reader.listFiles(path)];
    const isEmpty = files.length > 0 && files.every((file) => placeholderPattern.test(file));
    return { id, isCommitted: id !== null && !isEmpty };
  } catch (error) {
    if (error instanceof Failure && error.code === 'FILE_UNSUPPORTED') return null;
    throw error;
  }
};

/** Adds `mountedFiles` and their warnings. The fingerprint gets the mounted paths, so that a change is noticed. */
export const withCommittedMounts = async (
  reader: CommitReader,
  { hostMounts, ...inputs }: Omit<ReadyInputs, 'mountedFiles'> & { hostMounts: HostMount[] },
  fingerprint: Fingerprint,
): Promise<ReadyInputs & { fingerprint: Fingerprint }> => {
  const objectIds = new Map(fingerprint.objectIds);
  const mounted = new Map<string, string>();
  const warnings = [...inputs.warnings];
  for (const { path, warning } of hostMounts) {
    const found = await lookUp(reader, path);
    if (found) objectIds.set(path, found.id);
    if (!found?.isCommitted || found.id === null) continue;
    mounted.set(path, found.id);
    warnings.push(warning);
  }
  return {
    ...inputs,
    warnings,
    mountedFiles: [...mounted].map(([path, objectId]) => ({ path, objectId })),
    fingerprint: { ...fingerprint, objectIds: [...objectIds] },
  };
};
