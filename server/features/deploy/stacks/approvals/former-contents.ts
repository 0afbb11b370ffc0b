// What a stack used before, which keys with `mayUseFormerObjects` may use again without an approval.
import { ignoreFailure } from '../../../../platform/failure.ts';
import type { VersionContent } from '../../../../swarm/versions/version.ts';
import type { StackHistory } from '../history.ts';
import { findDefaultTarget } from '../rollback/rollback-target.ts';

/** Reads the stack's last state, also if it was removed since, and the state to which such a key could roll it back. */
export const readFormerContents = async (history: StackHistory): Promise<VersionContent[]> => {
  const last = history.versions.find(({ cause }) => cause !== 'REMOVE');
  const target = await findDefaultTarget(history, null).catch(ignoreFailure);
  const contents = await Promise.all([history.read(last), history.read(target)]);
  return contents.filter((content) => content !== null);
};
