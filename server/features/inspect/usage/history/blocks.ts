// The resolutions of the usage history, and the format of its blocks. A block has a cell for each metric and
// slot, with the average, the peak and the number of values as little-endian floats.

export const minuteMs = 60_000;
export const toMinute = (at: Date): number => Math.floor(at.getTime() / minuteMs);

export type Resolution = { stepMinutes: number; slots: number };
export const resolutions = {
  HOUR: { stepMinutes: 1, slots: 60 },
  DAY: { stepMinutes: 10, slots: 144 },
  WEEK: { stepMinutes: 60, slots: 168 },
} as const satisfies Record<string, Resolution>;
export type UsageRange = keyof typeof resolutions;

/** The block of a host stays below the 2 kB from which PostgreSQL compresses a row. */
const slotsPerBlock = 12;
const cellBytes = 12;

export type Aggregate = { average: number; peak: number; count: number };
/**
 * The samples of one minute: the average, peak and count of each of the subject's metrics. With an object for each
 * metric, the unwritten minutes of thousands of hosts would prolong every garbage collection.
 */
export type MinuteSummary = { minute: number; values: number[] };
const valuesPerMetric = 3;

const addToAggregate = (before: Aggregate | undefined, value: number, peak: number): Aggregate => {
  if (!before) return { average: value, peak, count: 1 };
  before.count += 1;
  before.average += (value - before.average) / before.count;
  before.peak = Math.max(before.peak, peak);
  return before;
};

export const createMinuteSummary = (minute: number, metricCount: number): MinuteSummary => ({
  minute,
  values: new Array<number>(metricCount * valuesPerMetric).fill(0),
});

const readAggregate = ({ values }: MinuteSummary, metric: number): Aggregate | undefined => {
  const start = metric * valuesPerMetric;
  const [average = 0, peak = 0, count = 0] = values.slice(start, start + valuesPerMetric);
  return count === 0 ? undefined : { average, peak, count };
};

export const addSample = (summary: MinuteSummary, metric: number, value: number): void => {
  const { average, peak, count } = addToAggregate(readAggregate(summary, metric), value, value);
  summary.values.splice(metric * valuesPerMetric, valuesPerMetric, average, peak, count);
};

/** Returns the start of the oldest slot of a range whose newest slot contains `minute`. */
export const getRangeStart = ({ stepMinutes, slots }: Resolution, minute: number): number =>
  (Math.floor(minute / stepMinutes) - slots + 1) * stepMinutes;

export const getBlockStart = (stepMinutes: number, minute: number): number =>
  minute - (minute % (stepMinutes * slotsPerBlock));

export type Block = { stepMinutes: number; cells: Buffer };

/** Cells that `content` lacks are empty. */
export const decodeBlock = (stepMinutes: number, metricCount: number, content = ''): Block => {
  const cells = Buffer.alloc(metricCount * slotsPerBlock * cellBytes);
  cells.write(content, 'base64');
  return { stepMinutes, cells };
};

export const encodeBlock = ({ cells }: Block): string => cells.toString('base64');

const getOffset = ({ stepMinutes }: Block, metric: number, minute: number): number =>
  (metric * slotsPerBlock + (Math.floor(minute / stepMinutes) % slotsPerBlock)) * cellBytes;

export const readCell = (block: Block, metric: number, minute: number): Aggregate | undefined => {
  const offset = getOffset(block, metric, minute);
  const count = block.cells.readFloatLE(offset + 8);
  if (count === 0) return undefined;
  return { average: block.cells.readFloatLE(offset), peak: block.cells.readFloatLE(offset + 4), count };
};

/** Every minute has the same weight, although agents report more often while someone looks. */
export const addMinute = (block: Block, summary: MinuteSummary): void => {
  const { minute, values } = summary;
  for (let metric = 0; metric < values.length / valuesPerMetric; metric += 1) {
    const added = readAggregate(summary, metric);
    if (!added) continue;
    const cell = addToAggregate(readCell(block, metric, minute), added.average, added.peak);
    const offset = getOffset(block, metric, minute);
    block.cells.writeFloatLE(cell.average, offset);
    block.cells.writeFloatLE(cell.peak, offset + 4);
    block.cells.writeFloatLE(cell.count, offset + 8);
  }
};
