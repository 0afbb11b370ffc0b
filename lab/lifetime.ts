// Tracks the resources that a program has started, and disposes of them in reverse order on request.

/** Thrown when a resource is started while the lifetime is ending. */
class LifetimeEndedError extends Error {}

/** The resources that must not outlive the program. */
export type Lifetime = {
  /**
   * Starts a resource and registers how to dispose of it. If the lifetime ends while the resource is
   * starting, it is awaited and then disposed of.
   * @throws LifetimeEndedError if `end` has been called.
   */
  manage<T>(start: () => Promise<T>, end: (resource: T) => Promise<void> | void): Promise<T>;
  isEnding(): boolean;
  /**
   * Disposes of all resources, newest first. Every call returns the same promise, which rejects with the
   * first error after all disposers have run.
   */
  end(): Promise<void>;
};

export const createLifetime = (): Lifetime => {
  const disposers: (() => Promise<void>)[] = [];
  let endPromise: Promise<void> | null = null;
  const disposeAll = async (): Promise<void> => {
    const failures: unknown[] = [];
    for (const dispose of disposers.reverse()) await dispose().catch((error) => failures.push(error));
    if (failures.length > 0) throw failures[0];
  };
  return {
    manage: async (start, dispose) => {
      if (endPromise) throw new LifetimeEndedError('this is ending');
      const starting = start();
      disposers.push(async () => {
        const started = await starting.then(
          (resource) => ({ resource }),
          () => null,
        );
        if (started) await dispose(started.resource);
      });
      const resource = await starting;
      if (endPromise) throw new LifetimeEndedError('this is ending');
      return resource;
    },
    isEnding: () => endPromise !== null,
    end: () => {
      endPromise ??= disposeAll();
      return endPromise;
    },
  };
};
