// Has an agent read a whole volume and summarize it. The contents stay on the host.
import { digestOutputSchema, type VolumeSummary } from '../../../../../protocol/volume-transfer.ts';
import type { StreamDeps } from './deps.ts';
import { openVolumeStream, requireHost } from './volume-stream.ts';

/**
 * Two volumes have the same digest if they are equal in everything that a copy keeps.
 * @throws Failure as `copyVolume` does for its source, or the reason of `signal`.
 */
export const digestVolume = async (
  deps: StreamDeps,
  {
    hostId,
    volume,
    signal,
    onProgress,
  }: { hostId: string; volume: string; signal: AbortSignal; onProgress?: (doneBytes: number) => void },
): Promise<VolumeSummary> => {
  const host = requireHost(deps, hostId);
  const { channel, getEndError } = openVolumeStream(deps, host, { kind: 'DigestVolume', volume }, signal);
  try {
    for await (const data of channel.read()) {
      const item = digestOutputSchema.parse(data);
      if ('summary' in item) return item.summary;
      onProgress?.(item.doneBytes);
    }
    throw getEndError();
  } finally {
    channel.end();
  }
};
