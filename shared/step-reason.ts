// The reason of a step of a larger operation, such as an undo: `undo ID: the reason of the undo`.

const parentNouns: Readonly<Record<string, string>> = {
  undoOperation: 'undo',
  rebuildCluster: 'rebuild',
  replaceHost: 'replacement',
  decommissionNodes: 'decommission',
};

const parentPattern =
  /^(?:fleet|undo|rebuild|replacement|decommission) ([\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})(?:: |$)/;

export const formatStepReason = (parent: { id: string; action: string; reason: string | null }): string => {
  const prefix = `${parentNouns[parent.action] ?? 'fleet'} ${parent.id}`;
  return parent.reason === null ? prefix : `${prefix}: ${parent.reason}`;
};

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
