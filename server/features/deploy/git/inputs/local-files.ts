// Finds out what the local files of a stack are used for, and so which of them may be stored.
import type { CollectedStack } from '../../../../../stack-file/collect.ts';
import type { LocalFile } from './source-options.ts';

/**
 * @param used the local files by their location.
 * @returns the files to store, and the paths of the attachments that are local secrets.
 */
export const classifyLocalFiles = (
  { stack, attachments }: CollectedStack,
  used: ReadonlyMap<string, LocalFile>,
): { localFiles: LocalFile[]; secretPaths: Set<string> } => {
  const classify = (location: string, file: LocalFile): LocalFile => {
    const { content, kind } = file;
    if (kind !== undefined || content === null) return { ...file, kind: kind ?? 'SECRET' };
    const bytes = Buffer.from(content, 'base64');
    if (stack.secrets.some(({ data }) => data !== null && bytes.equals(data)))
      return { ...file, content: null, kind: 'SECRET' };
    if (stack.envFiles?.includes(location)) return { ...file, kind: 'ENV_FILE' };
    const isAttached = attachments.some((attachment) => attachment.location === location);
    return { ...file, kind: isAttached ? 'CONFIG' : 'VARIABLES' };
  };
  const classified = new Map([...used].map(([location, file]) => [location, classify(location, file)]));
  const secrets = attachments.filter(({ location }) => classified.get(location)?.kind === 'SECRET');
  return {
    localFiles: [...new Set(classified.values())],
    secretPaths: new Set(secrets.map(({ path }) => path)),
  };
};
