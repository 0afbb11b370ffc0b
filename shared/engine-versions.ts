// Formats the versions of a node's engine in a maintenance, for `skep` and the console.

/** Older servers send neither field. */
export const formatEngineVersions = ({
  engineVersionBefore: before,
  engineVersionAfter: after,
}: {
  engineVersionBefore?: string | null;
  engineVersionAfter?: string | null;
}): string => {
  if (!before || !after) return before ?? after ?? '';
  return before === after ? `${after} (unchanged)` : `${before} to ${after}`;
};
