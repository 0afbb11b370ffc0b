// Selects the registry credentials to send with a service change, which the nodes use to pull its image.
import * as z from 'zod';
import { capabilities } from '../../../protocol/capabilities.ts';
import type { ServiceSpec } from '../../../shared/service-spec.ts';
import { getImageRegistry, normalizeRegistryName } from '../../../stack-file/registry.ts';
import { optional } from '../../operations/input.ts';
import type { Registries } from './saved.ts';

const credentialSchema = z.object({
  registry: z.string().min(1).max(255),
  auth: z.string().min(1).max(65_536),
});
/** The caller's credentials are a secret, so they are serialized into a single string. */
export const credentialsListSchema = z
  .array(credentialSchema)
  .max(100)
  .transform((credentials) => JSON.stringify(credentials));

/** Input fields for a service's image, other than its name. */
export const imageInputFields = {
  credentials: optional(credentialsListSchema),
  resolveImage: optional(z.boolean(), true),
  requireDigest: z.boolean().nullish(),
};

/** The capabilities that an agent needs to forward the caller's credentials. */
export const getCredentialNeeds = (credentials: string | null): string[] =>
  credentials === null ? [] : [capabilities.registryAuth];

/** Returns the caller's credentials for the image's registry, and no others. */
const findCallerAuth = (image: string, credentials: string | null): string | null =>
  ((JSON.parse(credentials ?? 'null') ?? []) as z.output<typeof credentialSchema>[]).find(
    ({ registry }) => normalizeRegistryName(registry) === getImageRegistry(image),
  )?.auth ?? null;

/** With the value `false` a service uses no saved credentials. */
const savedCredentialsLabel = 'skep.saved-credentials';

/** An image and its service's labels. */
export type ServiceImage = { image: string; labels: Readonly<Record<string, unknown>> };

export const getServiceImage = (spec: ServiceSpec): ServiceImage => ({
  image: String(spec.TaskTemplate?.ContainerSpec?.Image ?? ''),
  labels: spec.Labels ?? {},
});

/** Whether the service uses the saved credentials for its registry. */
export const usesSavedCredentials = ({ labels }: ServiceImage): boolean =>
  labels[savedCredentialsLabel] !== 'false';

/**
 * An empty login. It is the only way to remove credentials, because an update without any keeps the existing
 * ones.
 */
export const emptyRegistryAuth = 'e30=';

/**
 * Returns Docker's X-Registry-Auth header, or null to keep the service's credentials. `before` is the current
 * service, or null if it is new. `credentials` holds the caller's credentials, as serialized by
 * `credentialsListSchema`.
 */
export const resolveRegistryAuth = (
  registries: Pick<Registries, 'authFor'>,
  clusterId: string,
  {
    after,
    before,
    credentials,
  }: { after: ServiceImage; before: ServiceImage | null; credentials: string | null },
): string | null => {
  const found =
    findCallerAuth(after.image, credentials) ??
    (usesSavedCredentials(after) ? registries.authFor(clusterId, after.image) : null);
  if (found !== null || before === null) return found;
  // Docker would send the credentials of the old registry to the new one.
  const isOtherRegistry = getImageRegistry(before.image) !== getImageRegistry(after.image);
  return isOtherRegistry || (usesSavedCredentials(before) && !usesSavedCredentials(after))
    ? emptyRegistryAuth
    : null;
};
