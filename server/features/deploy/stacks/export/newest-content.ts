// Reads the newest version of a stack, which has what Docker does not report.
import { Failure } from '../../../../platform/failure.ts';
import type { VersionStore } from '../../../../swarm/versions/store.ts';
import { emptyContent, type VersionContent } from '../../../../swarm/versions/version.ts';

/** Each version carries over the config contents and network options that the one before had. */
export const readNewestContent = async (
  versions: VersionStore,
  clusterId: string,
  name: string,
): Promise<VersionContent> => {
  const [newest] = await versions.list({ clusterId, kind: 'STACK', name });
  if (!newest) return emptyContent;
  return versions.readContent(newest).catch((error: unknown) => {
    if (error instanceof Failure) return emptyContent;
    throw error;
  });
};
