// Estimates how long a move stops its services.
import { formatBytes } from '../../../../shared/format-bytes.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import { formatTimeSpan } from '../../../../shared/time-span.ts';
import type { Warning } from '../../../operations/operation.ts';
import { formatSubject, serviceSubject, withMessage } from '../../../platform/finding.ts';
import { nextStep } from '../../../platform/next-step.ts';
import type { Group } from './find-group.ts';
import { type ImagePull, type Measurement, type PlannedMove, sumBytes } from './plan.ts';

/** The requested images that a host has. Undefined if its agent is too old to say. */
export type HostImages = readonly { name: string; bytes: number | null }[] | undefined;

/** Copying and checking together, on a gigabit network. Many small files take longer. */
const copyBytesPerSecond = 30 * 2 ** 20;
/** Downloading and unpacking together, by the unpacked size. */
const pullBytesPerSecond = 15 * 2 ** 20;
const stopAndStartSeconds = 20;
/** The time for the stop and the start has room for a measurement this short. */
const negligibleMeasureSeconds = 3;

/** Returns the images of the services that the move starts. */
export const listImages = (group: Group): string[] => [
  ...new Set(group.flatMap(({ spec, replicas }) => (replicas > 0 && spec.image) || [])),
];

export const listImagePulls = (group: Group, atSource: HostImages, atTarget: HostImages): ImagePull[] =>
  group
    .flatMap(({ id: serviceId, name, replicas, spec: { image } }): ImagePull[] => {
      if (replicas === 0 || image === null || atTarget?.some((other) => other.name === image)) return [];
      const original = atSource?.find((other) => other.name === image);
      // If even the host that runs the image does not list this name, the target's list proves nothing.
      if (atSource && !original) return [];
      return [{ serviceId, name, image, bytes: original?.bytes ?? null, isCertain: atTarget !== undefined }];
    })
    .filter(({ image }, index, all) => all.findIndex((other) => other.image === image) === index);

const estimatePullSeconds = ({ bytes }: ImagePull): number => Math.ceil((bytes ?? 0) / pullBytesPerSecond);

export const estimateDowntimeSeconds = (
  { volumes, measureSeconds = 0 }: Measurement,
  pulls: readonly ImagePull[],
): number =>
  Math.round(
    stopAndStartSeconds +
      sumBytes(volumes) / copyBytesPerSecond +
      (measureSeconds > negligibleMeasureSeconds ? measureSeconds : 0) +
      pulls.reduce((sum, pull) => sum + estimatePullSeconds(pull), 0),
  );

export const warnAboutPulls = ({ target: { hostname }, pulls = [] }: PlannedMove): Warning[] =>
  pulls.map((pull) => {
    const { serviceId, image, bytes, isCertain } = pull;
    const cost =
      bytes === null
        ? ', which the estimate does not include'
        : ` (${formatBytes(bytes, 3)}), which takes about ${formatTimeSpan(estimatePullSeconds(pull) * 1_000)} of the downtime`;
    const subject = serviceSubject(pull, `waits for the pull of ${image.replace(/@.*/, '')}${cost}`);
    const title = `${hostname} ${isCertain ? 'lacks' : 'may lack'} an image`;
    const nextSteps = [nextStep(`To avoid that, first run on ${hostname}`, sh`docker pull ${image}`)];
    return withMessage(
      { code: 'IMAGE_PULL', target: serviceId, title, subjects: [subject], nextSteps },
      `${title}: ${formatSubject(subject)}`,
    );
  });
