// Decides from a host's UDP counter whether bursts of datagrams arrived. Other traffic raises the same counter,
// so windows with a burst are compared with windows without one. All functions are pure.

/** How much the receiver's counter rose during one window. */
export type CounterWindow = { hasBurst: boolean; received: number; durationMs: number };

/** NOISY means that more windows of this kind will not help, but a larger burst may. */
export type Delivery = 'ARRIVED' | 'LOST' | 'UNDECIDED' | 'NOISY';

const minBursts = 4;
/** The margin in standard errors. It is wide because few windows estimate the variance poorly. */
const marginErrors = 4;
/** The standard error, as a share of the burst, above which the windows count as NOISY. */
const maxError = 0.2;

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
const mean = (values: readonly number[]): number => sum(values) / values.length;
const varianceOfMean = (values: readonly number[]): number => {
  const center = mean(values);
  return sum(values.map((value) => (value - center) ** 2)) / (values.length - 1) / values.length;
};

/** @param burstCount the number of datagrams in each burst. */
export const estimateDelivery = (windows: readonly CounterWindow[], burstCount: number): Delivery => {
  const bursts = windows.filter(({ hasBurst }) => hasBurst);
  const idle = windows.filter(({ hasBurst }) => !hasBurst);
  if (Math.min(bursts.length, idle.length) < minBursts) return 'UNDECIDED';
  // Other traffic can only add to the counter, so this needs no estimate.
  if (bursts.every(({ received }) => received >= 0 && received < burstCount / 4)) return 'LOST';
  const idleRate = sum(idle.map(({ received }) => received)) / sum(idle.map(({ durationMs }) => durationMs));
  const toShare = ({ received, durationMs }: CounterWindow): number =>
    (received - idleRate * durationMs) / burstCount;
  const share = mean(bursts.map(toShare));
  const error = Math.sqrt(varianceOfMean(bursts.map(toShare)) + varianceOfMean(idle.map(toShare)));
  const margin = marginErrors * error;
  // A share far above 1 or below 0 shows that the other traffic changed in step with the bursts.
  if (share - margin > 0.5 && share + margin < 1.5) return 'ARRIVED';
  if (Math.abs(share) + margin < 0.35) return 'LOST';
  return error <= maxError ? 'UNDECIDED' : 'NOISY';
};
