// Saves edited stack files in the browser tab, so that they survive a reload. Variables and attachments are not
// saved, because they may be secret.
import type { StackFile } from './source.ts';

export type Draft = {
  name: string;
  files: readonly StackFile[];
  /** The newest version when the edit began. */
  baseVersion: number;
  /** The operation that deploys the draft. Until a version has it, it may still be refused. */
  operationId?: string;
};

/**
 * @param stack is empty for a stack that does not exist yet.
 * @param from what the edit started from, as for `openStack`.
 */
export const openDraftStorage = (cluster: string, stack: string, from: string) => {
  const key = `skep-stack-draft-${cluster}/${stack}/${from}`;
  const clear = (): void => sessionStorage.removeItem(key);
  return {
    read: (): Draft | null => JSON.parse(sessionStorage.getItem(key) ?? 'null'),
    save: (draft: Draft): void => {
      try {
        sessionStorage.setItem(key, JSON.stringify(draft));
      } catch {
        // The storage is full. An older draft must not come back in place of this one.
        clear();
      }
    },
    clear,
  };
};
