// Counts the bytes that owners hold of a limited total.

export const createBytePool = ({ maxBytes, maxOwnerBytes }: { maxBytes: number; maxOwnerBytes: number }) => {
  const bytesByOwner = new Map<string, number>();
  let totalBytes = 0;
  const add = (owner: string, bytes: number): void => {
    const ownerBytes = (bytesByOwner.get(owner) ?? 0) + bytes;
    if (ownerBytes === 0) bytesByOwner.delete(owner);
    else bytesByOwner.set(owner, ownerBytes);
    totalBytes += bytes;
  };
  return {
    /**
     * An amount above a limit is granted alone, because it would otherwise never fit.
     * @returns a function that releases the bytes, or null if they do not fit.
     */
    tryAcquire: (owner: string, bytes: number): (() => void) | null => {
      const fits = (used: number, limit: number): boolean => used === 0 || used + bytes <= limit;
      if (!fits(totalBytes, maxBytes) || !fits(bytesByOwner.get(owner) ?? 0, maxOwnerBytes)) return null;
      add(owner, bytes);
      return () => add(owner, -bytes);
    },
  };
};
