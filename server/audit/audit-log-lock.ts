// Keeps full reads of the audit log and the deletion of sealed records apart, so that no record disappears
// during a read.

export type AuditLogLock = ReturnType<typeof createAuditLogLock>;

export const createAuditLogLock = () => {
  let readers = 0;
  let removing: Promise<void> = Promise.resolve();
  const listeners: (() => void)[] = [];
  return {
    /** Waits for a running deletion, and blocks new ones until the read ends. */
    withReadLock: async <T>(read: () => Promise<T>): Promise<T> => {
      readers += 1;
      try {
        await removing;
        return await read();
      } finally {
        readers -= 1;
        if (readers === 0) for (const listener of listeners) listener();
      }
    },
    /**
     * Runs a short deletion unless a read is in progress.
     * @returns whether it ran.
     */
    tryDelete: async (remove: () => Promise<void>): Promise<boolean> => {
      if (readers > 0) return false;
      const running = remove();
      removing = running.catch(() => undefined);
      await running;
      return true;
    },
    /** The listener is called when the last reader finishes. */
    onFree: (listener: () => void): void => void listeners.push(listener),
  };
};
