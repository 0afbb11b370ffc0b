// The registries that simulated engines ask: they know the digest of images whose name begins with `known`, and private.test
// lets only its user ci with the password right in.
import { ApiError } from './api-error.ts';
import { getString, type JsonObject } from './json-fields.ts';

const isPrivate = (image: string): boolean => image.startsWith('private.test/');
const isUser = (login: JsonObject): boolean =>
  getString(login, 'username') === 'ci' && getString(login, 'password') === 'right';

const loginOf = (registryAuth: string): JsonObject => {
  try {
    return JSON.parse(Buffer.from(registryAuth, 'base64url').toString());
  } catch {
    return {};
  }
};

/** @param registryAuth the header X-Registry-Auth; empty: none */
export const mayPull = (image: string, registryAuth: string): boolean =>
  !image.startsWith('nosuch') && (!isPrivate(image) || isUser(loginOf(registryAuth)));

const unreachable = (registry: string): ApiError =>
  new ApiError(500, `Get "https://${registry}/v2/": dial tcp ${registry}: connect: connection refused`);

/** GET /distribution/{name}/json. */
export const readDistribution = (image: string, registryAuth: string): JsonObject => {
  const [, registry] = /^([^/]*[.:][^/]*)\//.exec(image) ?? [];
  if (registry !== undefined && !isPrivate(image)) throw unreachable(registry);
  if (!mayPull(image, registryAuth) || !/^(?:private\.test\/)?known/.test(image))
    throw new ApiError(403, 'errors: denied: requested access to the resource is denied');
  return {
    Descriptor: { digest: `sha256:${'ab'.repeat(32)}` },
    Platforms: [{ architecture: 'amd64', os: 'linux' }],
  };
};

/** POST /auth. */
export const logIn = (login: JsonObject): JsonObject => {
  const server = getString(login, 'serveraddress');
  if (server !== 'private.test') throw unreachable(server);
  if (!isUser(login))
    throw new ApiError(401, 'Get "https://private.test/v2/": unauthorized: incorrect username or password');
  return { IdentityToken: '', Status: 'Login Succeeded' };
};
