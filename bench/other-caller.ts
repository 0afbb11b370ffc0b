// Measures the longest wait of a caller that sends small queries while the server does other work.
import type { MeasureContext, Sample } from './measure.ts';
import { startPeer } from './peer.ts';
import type { BenchServer } from './server.ts';

/** The other caller runs in its own process, because this process is busy with the simulated engine. */
export const startOtherCaller = async (
  context: MeasureContext,
  { url, adminKey, pid }: Pick<BenchServer, 'url' | 'adminKey' | 'pid'>,
) => {
  const peer = await startPeer(context, 'waiting-caller', { url, key: adminKey, pid });
  const collect = async (): Promise<Sample> => {
    const response = await fetch(`http://127.0.0.1:${peer.port}/`);
    if (!response.ok) throw new Error(`the other caller failed: ${await response.text()}`);
    const { waitMs, cpuMs } = (await response.json()) as { waitMs: number; cpuMs: number };
    return { ours: waitMs, reference: cpuMs };
  };
  return async (work: () => Promise<unknown>): Promise<Sample> => {
    await collect();
    await work();
    return collect();
  };
};
