// Reads the timing of a service's health check. A check that only the image defines is not visible in the spec.
import * as z from 'zod';

const healthCheckSchema = z
  .object({
    Test: z.array(z.string()).nullish(),
    Interval: z.number().nullish(),
    Timeout: z.number().nullish(),
    StartPeriod: z.number().nullish(),
    Retries: z.number().nullish(),
  })
  .nullish()
  .catch(null);

/** Docker's defaults (moby daemon/health.go). */
const defaults = { intervalNs: 30e9, timeoutNs: 30e9, retries: 3 };

/** `maxStartMs` is the longest time until Docker finds a new container healthy or unhealthy. */
export type HealthCheck = { maxStartMs: number };

/** @param value the `Healthcheck` of a ContainerSpec. Returns null if it is missing, empty or disabled. */
export const parseHealthCheck = (value: unknown): HealthCheck | null => {
  const check = healthCheckSchema.parse(value);
  if (!check || check.Test?.[0] === 'NONE' || !Object.values(check).some(Boolean)) return null;
  const attemptNs = (check.Interval || defaults.intervalNs) + (check.Timeout || defaults.timeoutNs);
  return { maxStartMs: ((check.StartPeriod ?? 0) + (check.Retries || defaults.retries) * attemptNs) / 1e6 };
};
