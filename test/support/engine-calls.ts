// Records the requests that a simulated engine answers.
import type { CallRecord } from '../../lab/simulated/http-server.ts';
import type { SimulatedEngine } from '../../lab/simulated/world.ts';

/** Returns the requests that the engine has answered during `work`. The engine remembers the latest 1,000. */
export const recordEngineCalls = async (
  engine: SimulatedEngine,
  work: () => Promise<unknown>,
): Promise<CallRecord[]> => {
  const earlier = new Set(engine.calls());
  await work();
  return engine.calls().filter((call) => !earlier.has(call));
};

export const sumMegabytes = (calls: readonly CallRecord[]): number =>
  calls.reduce((sum, { bytes }) => sum + bytes, 0) / 1e6;
