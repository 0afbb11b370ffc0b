// Opens a volume stream to an agent, and turns its end into a failure that names the host and the volume.
import type { ServerChannel, StreamBody } from '../../../../../protocol/streams.ts';
import { sh } from '../../../../../shared/shell-quote.ts';
import { getChannelFailure } from '../../../../hosts/agents/channels.ts';
import type { Host } from '../../../../hosts/host.ts';
import { Failure, type FailureCode } from '../../../../platform/failure.ts';
import { hostSubject } from '../../../../platform/finding.ts';
import type { StreamDeps } from './deps.ts';

type VolumeStreamName = 'ExportVolume' | 'ImportVolume' | 'DigestVolume';

/** This is the most that the server buffers for one copy. It allows 80 MB/s at a round trip of 50 ms. */
const windowBytes = 4 * 2 ** 20;

const getHint = (code: FailureCode, { name }: Host): string | null => {
  if (code === 'DISK_FULL') return `free some space, then try again: skep host prune ${sh`${name}`}`;
  if (code === 'VOLUME_CHANGED') return `stop what writes to the volume on ${name}, then try again`;
  if (code === 'FLUSH_FAILED')
    return `check that ${name} has the program sync. If its agent runs in a container, run this command and paste its output there: skep host add`;
  return code === 'COPY_DAMAGED' ? `check the disk and Docker’s log on ${name}, then try again` : null;
};

export const requireHost = ({ hosts }: StreamDeps, hostId: string): Host => {
  const host = hosts.find(hostId);
  if (!host) throw new Failure('NOT_FOUND', `host ${hostId} does not exist`);
  return host;
};

export const createVolumeFailure = (host: Host, volume: string, code: FailureCode, reason: string): Failure =>
  new Failure(code, `volume ${volume} on ${host.name}: ${reason}`, getHint(code, host), {
    title: `volume ${volume} could not be copied`,
    subjects: [hostSubject(host, `reports: ${reason}`)],
  });

export type VolumeStream<Name extends VolumeStreamName> = {
  channel: ServerChannel<Name>;
  /** Returns what to throw when the channel has ended without its last item. */
  getEndError(): unknown;
};

/**
 * The channel ends when `signal` aborts, which the caller must ensure.
 * @throws Failure HOST_OFFLINE, NOT_ALLOWED, or the reason of `signal`.
 */
export const openVolumeStream = <Name extends VolumeStreamName>(
  { channels }: StreamDeps,
  host: Host,
  body: StreamBody & { kind: Name; volume: string },
  signal: AbortSignal,
): VolumeStream<Name> => {
  signal.throwIfAborted();
  const channel = channels.open<Name>(host, body, windowBytes);
  signal.addEventListener('abort', () => channel.end(), { once: true, signal: channel.ended });
  return {
    channel,
    getEndError: () => {
      if (signal.aborted) return signal.reason;
      const { code, message } =
        getChannelFailure(channel) ?? new Failure('INTERRUPTED', 'the agent stopped before it had finished');
      return createVolumeFailure(host, body.volume, code, message);
    },
  };
};

/** Runs `work` with a signal that also aborts when the work has ended, so that none of its channels stays open. */
export const withStreams = async <T>(
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> => {
  const finished = new AbortController();
  try {
    return await work(AbortSignal.any([signal, finished.signal]));
  } finally {
    finished.abort();
  }
};
