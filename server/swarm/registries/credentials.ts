// Which credentials an engine gets with a change of a service, for the nodes that pull its image.
import * as z from 'zod';
import type { CommandName } from '../../../protocol/commands.ts';
import { getAtPath, isObject, type Json } from '../../../shared/json.ts';
import { getImageRegistry, normalizeRegistryName } from '../../../stack-file/registry.ts';
import { optional } from '../../operations/input.ts';
import type { Registries } from './saved.ts';

const credential = z.object({ registry: z.string().min(1).max(255), auth: z.string().min(1).max(65_536) });
/** A secret of the caller: it leaves as one text. */
export const credentialsList = z
  .array(credential)
  .max(100)
  .transform((all) => JSON.stringify(all));

/** What a caller may say of the image of a service, beside its name. */
export const imageInputs = {
  credentials: optional(credentialsList),
  resolveImage: optional(z.boolean(), true),
};

/** Agents that know this command send credentials on; earlier ones would drop them without a word. */
export const neededFor = (credentials: string | null): CommandName[] =>
  credentials === null ? [] : ['CheckRegistryLogin'];

/** Of those that the caller sent, only the ones for the registry of the image. */
const givenFor = (image: string, credentials: string | null): string | null =>
  ((JSON.parse(credentials ?? 'null') ?? []) as z.output<typeof credential>[]).find(
    ({ registry }) => normalizeRegistryName(registry) === getImageRegistry(image),
  )?.auth ?? null;

/** With the value `false` a service uses no saved credentials. */
export const savedLabel = 'skep.saved-credentials';

/** An image and its service's labels. */
export type Pulled = { image: string; labels: Readonly<Record<string, unknown>> };

/** @param spec Docker's ServiceSpec */
export const pulledOf = (spec: Json): Pulled => ({
  image: String(getAtPath(spec, 'TaskTemplate.ContainerSpec.Image') ?? ''),
  labels: isObject(spec.Labels) ? spec.Labels : {},
});

/** Whether it uses what is saved for its registry. */
export const usesSaved = ({ labels }: Pulled): boolean => labels[savedLabel] !== 'false';

/** A login without a name: the only way to take credentials away, since an update without any keeps them. */
export const noLogin = 'e30=';

/**
 * Docker's header X-Registry-Auth. Null: the service keeps what it has.
 * @param before as the service is; null: it is new
 * @param given by the caller, as `credentialsList` leaves them
 */
export const registryAuthFor = (
  registries: Pick<Registries, 'authFor'>,
  clusterId: string,
  { after, before, given }: { after: Pulled; before: Pulled | null; given: string | null },
): string | null => {
  const found =
    givenFor(after.image, given) ?? (usesSaved(after) ? registries.authFor(clusterId, after.image) : null);
  if (found !== null || before === null) return found;
  // Docker would send the credentials of the old registry to the new one.
  const isOther = getImageRegistry(before.image) !== getImageRegistry(after.image);
  return isOther || (usesSaved(before) && !usesSaved(after)) ? noLogin : null;
};
