// Reports what shows the state of this host's pulls. The engine has no API for the progress of a task's pull.
import { statfs } from 'node:fs/promises';
import type { ResultOf } from '../../protocol/results.ts';
import { parseJson } from '../../shared/json.ts';
import type { Engine } from '../engine/engine.ts';
import { eventSchema } from '../engine/engine-schemas.ts';
import { readLines } from '../engine/read-lines.ts';
import { readImageDisks } from '../observe/usage-disks.ts';
import { toFamiliarName } from './local-resources.ts';

type PullEvent = { reference: string; atMs: number };

const eventsTimeoutMs = 5_000;

/** Whether a name that the engine lists is the image of a task. A digest makes the tag irrelevant. */
const isSameImage = (reference: string, image: string): boolean => {
  const [, digest] = image.split('@');
  return digest ? reference.endsWith(`@${digest}`) : [image, toFamiliarName(image)].includes(reference);
};

/** Swarm does not pull an image with a digest that the host already has, so that one has no event. */
async function readPullEvents(engine: Engine, until: Date): Promise<PullEvent[]> {
  const events: PullEvent[] = [];
  for await (const line of readLines(await engine.pastEvents(until, AbortSignal.timeout(eventsTimeoutMs)))) {
    const { data: event } = eventSchema.safeParse(parseJson(line));
    if (event?.Type === 'image' && event.Action === 'pull' && event.timeNano)
      events.push({ reference: event.Actor.ID, atMs: Math.round(event.timeNano / 1e6) });
  }
  return events;
}

/** @param hostRoot - the folder at which the agent sees the host's files */
export async function readImagePulls(
  engine: Engine,
  names: readonly string[],
  hostRoot: string,
  now: Date,
): Promise<NonNullable<ResultOf<'ReadLocalResources'>['pulls']>> {
  const [images, info, events] = await Promise.all([
    engine.imageNames(),
    engine.info(),
    readPullEvents(engine, now).catch((): PullEvent[] => []),
  ]);
  const references = images.flatMap(({ Id, RepoTags, RepoDigests }) => [Id, ...RepoTags, ...RepoDigests]);
  return {
    images: names.map((name) => ({
      name,
      isPresent: references.some((reference) => isSameImage(reference, name)),
      pulledAtMs: events.findLast(({ reference }) => isSameImage(reference, name))?.atMs ?? null,
    })),
    freeBytes: await readImageDisks(info, hostRoot, statfs),
  };
}
