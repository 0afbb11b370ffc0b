// Reads the prefix in the reason of a child operation: `undo ID: the reason of the undo`. The format is frozen, because
// stored records and older servers have it. The parent of a new operation is its `parentId`.

const parentPattern =
  /^(?:fleet|undo|rebuild|replacement|decommission|revocation) ([\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})(?:: |$)/;

/** A caller can imitate such a reason, so only the parent itself can confirm its steps. */
export const parseParentId = (reason: string | null): string | undefined =>
  parentPattern.exec(reason ?? '')?.[1];

/** Whether 0.3.0 returned this prefix in the changes of a node, so that programs may rely on it. */
export const hasReleasedPrefix = (reason: string | null): boolean =>
  /^(?:fleet|undo|rebuild) /.test(reason ?? '');

/** Returns the reason as the user gave it. */
export const withoutParentId = (reason: string | null): string | null =>
  reason?.replace(parentPattern, '') || null;

/** Keeps the whole reason if the server says that it is no step. Servers up to 0.3.0 do not say. */
export const getOwnReason = (record: {
  reason: string | null;
  parentOperationId?: string | null;
}): string | null => (record.parentOperationId === null ? record.reason : withoutParentId(record.reason));
