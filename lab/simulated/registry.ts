// The registries of the simulated engines. They resolve the digest of images whose name starts with `known`,
// except for the tag `missing` until a test pushes it.
// It also has every tag that ends with `-alpine`, so that the manual can name real images.
// After `publishAllImages`, they have every public image except those named `nosuch` or tagged `missing`.
// The registry private.test accepts only the user `ci` with the password `right`.
import { ApiError } from './api-error.ts';
import { toImageId } from './disk-routes.ts';
import { getString, type JsonObject } from './json-fields.ts';
import type { World } from './model.ts';

const isPrivate = (image: string): boolean => image.startsWith('private.test/');
const isValidLogin = (login: JsonObject): boolean =>
  getString(login, 'username') === 'ci' && getString(login, 'password') === 'right';

const parseRegistryAuth = (registryAuth: string): JsonObject => {
  try {
    return JSON.parse(Buffer.from(registryAuth, 'base64url').toString());
  } catch {
    return {};
  }
};

/** @param registryAuth the X-Registry-Auth header, or an empty string if there is none. */
export const canPull = (image: string, registryAuth: string): boolean =>
  !/(?:^|\/)nosuch/.test(image) && (!isPrivate(image) || isValidLogin(parseRegistryAuth(registryAuth)));

const createUnreachableError = (registry: string): ApiError =>
  new ApiError(500, `Get "https://${registry}/v2/": dial tcp ${registry}: connect: connection refused`);

/** GET /distribution/{name}/json. */
export const readDistribution = (
  image: string,
  registryAuth: string,
  { pushedImages, hasPublicImages = false }: Pick<World, 'pushedImages' | 'hasPublicImages'>,
): JsonObject => {
  const [, registry] = /^([^/]*[.:][^/]*)\//.exec(image) ?? [];
  if (registry !== undefined && !isPrivate(image) && !hasPublicImages) throw createUnreachableError(registry);
  const isKnown = hasPublicImages || /^(?:private\.test\/)?known|-alpine$/.test(image);
  if (!canPull(image, registryAuth) || !isKnown)
    throw new ApiError(403, 'errors: denied: requested access to the resource is denied');
  if (image.endsWith(':missing') && !pushedImages.has(image))
    throw new ApiError(404, 'manifest unknown: manifest unknown');
  return {
    Descriptor: { digest: hasPublicImages ? toImageId(image) : `sha256:${'ab'.repeat(32)}` },
    Platforms: [{ architecture: 'amd64', os: 'linux' }],
  };
};

/** POST /auth. */
export const logIn = (login: JsonObject): JsonObject => {
  const server = getString(login, 'serveraddress');
  if (server !== 'private.test') throw createUnreachableError(server);
  if (!isValidLogin(login))
    throw new ApiError(401, 'Get "https://private.test/v2/": unauthorized: incorrect username or password');
  return { IdentityToken: '', Status: 'Login Succeeded' };
};
