// Checks that a copy which is about to be deleted is neither the newest nor all that is left of the data.
import { formatBytes } from '../../../../shared/format-bytes.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Guard } from '../../../operations/operation.ts';
import { ignoreFailure } from '../../../platform/failure.ts';
import { withMessage } from '../../../platform/finding.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { measureVolumes } from '../../../swarm/services/data/check-copy.ts';
import type { DataRecord } from '../../../swarm/services/data/inventory/record.ts';
import {
  findCurrentCopy,
  isFromLaterMove,
  isStaleCopy,
} from '../../../swarm/services/data/inventory/stale-copies.ts';
import { listRecords } from './removable-copies.ts';
import type { VolumeDeps } from './volumes.ts';

/** Data can shrink for good reasons, such as a database that drops its old logs, but seldom by this much. */
const minSizeRatio = 0.5;

/** Returns null if the host cannot be read. */
const readVolumes = async ({ commands }: VolumeDeps, host: Host | null) => {
  if (host?.status !== 'CONNECTED' || !host.report?.allow.includes('ReadVolumes')) return null;
  const result = await commands.read(host.id, { kind: 'ReadVolumes' }).catch(ignoreFailure);
  return result?.volumes ?? null;
};

/** Returns why the current copy may not have the data, or null. */
const findDoubt = async (deps: VolumeDeps, host: Host, copy: DataRecord): Promise<string | null> => {
  const { clusterId, source: volume, hostname, stale } = copy;
  const records = listRecords(deps, { clusterId, volume });
  const current = isStaleCopy(copy)
    ? findCurrentCopy(records, copy)
    : records.find(({ role }) => role === 'HOME');
  const currentHost = deps.hosts.findByNode(current?.nodeId ?? '');
  const [own, others] = await Promise.all([readVolumes(deps, host), readVolumes(deps, currentHost)]);
  const copiedBy = own?.find(({ name }) => name === volume)?.copiedBy ?? undefined;
  if (isFromLaterMove({ ...copy, copiedBy }))
    return `a move copied ${volume} to ${hostname}, and Skep knows of no later move away from there, so it may be the current copy`;

  const conclusion = `so the copy on ${hostname} may be the last`;
  if (!current) return `Skep knows no current copy of ${volume}, ${conclusion}`;
  const unconfirmed = `Skep cannot confirm that ${current.hostname} still has the data of ${volume}`;
  if (!own || !others) return unconfirmed;
  const found = others.find(({ name }) => name === volume);
  if (!found) return `${current.hostname} no longer has ${volume}, ${conclusion}`;
  // Docker creates a missing volume again at the next start, and a database then fills it with a new, empty one.
  if ((found.copiedBy ?? '') < (stale?.currentCopiedBy ?? ''))
    return `${volume} on ${current.hostname} is not the volume that the move created, ${conclusion}`;

  const [sizes, currentSizes] = await Promise.all([
    measureVolumes(deps, host),
    measureVolumes(deps, currentHost),
  ]);
  const [bytes, currentBytes] = [sizes?.get(volume), currentSizes?.get(volume)];
  if (bytes === 0) return null;
  if (bytes == null || currentBytes == null) return unconfirmed;
  if (currentBytes >= bytes * minSizeRatio) return null;
  const size = currentBytes === 0 ? 'is empty' : `has only ${formatBytes(currentBytes)}`;
  return `${volume} on ${current.hostname} ${size}, so the ${formatBytes(bytes)} on ${hostname} may be the last copy`;
};

/** @param host the host with the copy, which may have left the swarm. */
export const checkLastCopy = async (deps: VolumeDeps, host: Host, copy: DataRecord): Promise<Guard[]> => {
  const title = await findDoubt(deps, host, copy);
  const step = nextStep('Keep both copies until you have compared them', skep.listVolumes(copy.source));
  return title === null ? [] : [withMessage({ guard: 'LOCAL_DATA', title, nextSteps: [step] })];
};
