// Stores the last day of measurements in ring buffers of averages. They are held only in memory and must be
// small, because a thousand hosts have many.

const dayMs = 24 * 3_600_000;

export type Measurements<Name extends string> = { readonly [Key in Name]: number | null };
export type SeriesPoint<Name extends string> = Measurements<Name> & { readonly at: Date };

/**
 * The series of one task. `cells` holds an average per slot and name, followed by the sample
 * counts of the newest slot.
 */
export type RingBuffer = { newest: number; cells: Float32Array };

/** @param slotMs the time that one average covers. Each slot needs 4 bytes per name. */
export const createSeries = <Name extends string>(names: readonly Name[], slotMs: number) => {
  const length = Math.ceil(dayMs / slotMs);
  const width = names.length;
  const getSlot = (at: Date): number => Math.floor(at.getTime() / slotMs);
  const getOffset = (slot: number): number => (slot % length) * width;
  const createRing = (): RingBuffer => ({
    newest: Number.NEGATIVE_INFINITY,
    cells: new Float32Array((length + 1) * width).fill(Number.NaN),
  });

  return {
    /** @returns the same ring, or a new one if none was passed. */
    add: (ring: RingBuffer | undefined, values: Measurements<Name>, at: Date): RingBuffer => {
      const { newest, cells } = ring ?? createRing();
      const slot = getSlot(at);
      // The clock was set back. The newer slots stay until the clock reaches them again.
      if (slot < newest) return { newest, cells };
      for (let next = Math.max(newest + 1, slot - length + 1); next <= slot; next += 1)
        cells.fill(Number.NaN, getOffset(next), getOffset(next) + width);
      if (slot > newest) cells.fill(0, length * width);
      for (const [index, name] of names.entries()) {
        const value = values[name];
        if (value === null) continue;
        const count = (cells[length * width + index] ?? 0) + 1;
        cells[length * width + index] = count;
        const offset = getOffset(slot) + index;
        const before = count === 1 ? value : (cells[offset] ?? value);
        cells[offset] = before + (value - before) / count;
      }
      if (!ring) return { newest: slot, cells };
      ring.newest = slot;
      return ring;
    },
    /** Returns the points oldest first, omitting slots without data. */
    lastDay: (ring: RingBuffer | undefined, now: Date): SeriesPoint<Name>[] => {
      if (!ring) return [];
      const points: SeriesPoint<Name>[] = [];
      for (let slot = Math.max(getSlot(now), ring.newest) - length + 1; slot <= ring.newest; slot += 1) {
        const slotValues = ring.cells.subarray(getOffset(slot), getOffset(slot) + width);
        if (slotValues.every(Number.isNaN)) continue;
        const values = names.map((name, index) => {
          const average = slotValues[index] ?? Number.NaN;
          return [name, Number.isNaN(average) ? null : average];
        });
        points.push({ at: new Date(slot * slotMs), ...(Object.fromEntries(values) as Measurements<Name>) });
      }
      return points;
    },
  };
};
