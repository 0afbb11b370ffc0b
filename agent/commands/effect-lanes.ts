// Schedules effects in lanes. Effects in different lanes, such as on different nodes, run in parallel, and
// effects without a lane run exclusively.

export function createLanes() {
  const lanes = new Map<string, Promise<void>>();
  let exclusive: Promise<void> | undefined;

  const listBlockers = (lane: string | null): Promise<void>[] => {
    const laneTails = lane === null ? [...lanes.values()] : [lanes.get(lane)];
    return [...laneTails, exclusive].filter((work) => work !== undefined);
  };

  return {
    /**
     * Runs `work` after all earlier work in its lane.
     *
     * @param lane - the object that it changes. Null means anything on the host, so it waits for all earlier
     * work and blocks all later work.
     * @param work - must not reject
     */
    run: (lane: string | null, work: () => Promise<void>): Promise<void> => {
      const blockers = listBlockers(lane);
      const done = blockers.length === 0 ? work() : Promise.all(blockers).then(work);
      if (lane === null) exclusive = done;
      else lanes.set(lane, done);
      return done.finally(() => {
        if (exclusive === done) exclusive = undefined;
        if (lane !== null && lanes.get(lane) === done) lanes.delete(lane);
      });
    },
    /** Resolves when all work queued so far has ended. */
    idle: async (): Promise<void> => {
      await Promise.all(listBlockers(null));
    },
  };
}
