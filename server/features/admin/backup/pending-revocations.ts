// The revocations that a restore leaves for the next start of the server, which repeats them before it listens.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemActor } from '../../../audit/actor.ts';
import type { MutationRequest } from '../../../operations/mutation.ts';
import type { Operations } from '../../../operations/operations.ts';
import { uuidv7 } from '../../../platform/ids.ts';
import type { Log } from '../../../platform/log.ts';
import { pendingRevocationsFileName } from './data-folder.ts';

/** `description` completes "the server will". */
export type Revocation = MutationRequest & { description: string };

export type PendingRevocations = {
  revocations: Revocation[];
  /** The later changes that the server does not repeat, such as `the password of alice`. */
  changes: string[];
  /** False if it is unknown what else was revoked after the backup. */
  isComplete: boolean;
};

export const readPendingRevocations = (folder: string): PendingRevocations | null => {
  try {
    return JSON.parse(readFileSync(join(folder, pendingRevocationsFileName), 'utf8'));
  } catch {
    return null;
  }
};

export const writePendingRevocations = (folder: string, pending: PendingRevocations): void =>
  writeFileSync(join(folder, pendingRevocationsFileName), JSON.stringify(pending));

/** The file is valid for one start only, because it would disable an account that was enabled again. */
export const repeatRevocations = async (dataDir: string, operations: Operations, log: Log): Promise<void> => {
  for (const { mutation, input, description } of readPendingRevocations(dataDir)?.revocations ?? []) {
    const requester = { actor: systemActor, requestId: uuidv7(), sourceAddress: null };
    const reason = 'this was done after the backup, so the restore repeats it';
    const { operation } = await operations.perform(requester, mutation, { ...input, reason });
    const { state, failure } = operation;
    // The object is gone if an earlier start got this far.
    if (state !== 'SUCCEEDED' && failure?.code !== 'NOT_FOUND')
      log.error(
        { operation: operation.id, failure },
        `after the restore, the server could not ${description}`,
      );
  }
  rmSync(join(dataDir, pendingRevocationsFileName), { force: true });
};
