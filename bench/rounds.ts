// Runs the two sides of a comparison in interleaved rounds and summarizes their samples.
import type { MeasureRow, Sample } from './measure.ts';

/** A row with its measured values, as stored in results.json. */
export type RowResult = {
  id: string;
  what: string;
  /** `ours` and `reference` are medians over all rounds. */
  ours: number;
  reference: number;
  /** The ratio of the medians, or 0 if there is no reference. */
  ratio: number;
  /**
   * The minimum and maximum of the compared value over all rounds, which shows how reliable the result is.
   */
  spread: readonly [number, number];
  rounds: number;
  goal: number | null;
  holds: boolean;
  unit: string;
  compare: MeasureRow['compare'];
  /** The time of its run, in ISO 8601, unless that is the last full run. */
  at?: string;
};

/**
 * Runs both sides in each round and alternates which one goes first: ours, reference, reference, ours, …
 * @param firstRound if it is odd, the reference begins.
 */
export const runAlternating = async <Ours, Reference>(
  rounds: number,
  { ours, reference }: { ours: () => Promise<Ours>; reference: () => Promise<Reference> },
  firstRound = 0,
): Promise<{ ours: Ours; reference: Reference }[]> => {
  const samples: { ours: Ours; reference: Reference }[] = [];
  for (let round = firstRound; round < firstRound + rounds; round += 1) {
    if (round % 2 === 0) {
      const first = await ours();
      samples.push({ ours: first, reference: await reference() });
    } else {
      const first = await reference();
      samples.push({ ours: await ours(), reference: first });
    }
  }
  return samples;
};

/** @throws RangeError if `values` is empty. */
export const median = (values: readonly number[]): number => {
  const sorted = [...values].sort((a, b) => a - b);
  const [low, high] = [sorted[(sorted.length - 1) >> 1], sorted[sorted.length >> 1]];
  if (low === undefined || high === undefined) throw new RangeError('no values');
  return (low + high) / 2;
};

const getComparedValue = ({ compare }: MeasureRow, { ours, reference }: Sample): number =>
  ({ ratio: ours / reference, difference: ours - reference, ours })[compare];

/** Four significant digits exceed the precision of any of these measurements. */
const roundValue = (value: number): number => (Number.isFinite(value) ? Number(value.toPrecision(4)) : 0);

/** @throws RangeError if there are no samples, or if a compared value is not finite. */
export const summarizeSamples = (row: MeasureRow, samples: readonly Sample[]): RowResult => {
  const comparedValues = samples.map((sample) => getComparedValue(row, sample));
  if (!comparedValues.every(Number.isFinite))
    throw new RangeError(`${row.id}: no numbers: ${JSON.stringify(samples)}`);
  const ours = median(samples.map((sample) => sample.ours));
  const reference = median(samples.map((sample) => sample.reference));
  return {
    id: row.id,
    what: row.what,
    ours: roundValue(ours),
    reference: roundValue(reference),
    ratio: roundValue(ours / reference),
    spread: [roundValue(Math.min(...comparedValues)), roundValue(Math.max(...comparedValues))],
    rounds: samples.length,
    goal: row.goal,
    holds: row.goal === null || getComparedValue(row, { ours, reference }) <= row.goal,
    unit: row.unit,
    compare: row.compare,
  };
};
