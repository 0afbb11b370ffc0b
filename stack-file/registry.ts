// Docker's registry conventions: registry names, the registry of an image, and the auth header.
// https://github.com/distribution/reference/blob/main/normalize.go

const dockerHub = 'docker.io';

/**
 * Removes the scheme and path, and lowercases the name. `https://index.docker.io/v1/` becomes `docker.io`.
 */
export const normalizeRegistryName = (text: string): string => {
  const [host = ''] = text
    .trim()
    .replace(/^[a-z]+:\/\//i, '')
    .split('/');
  const name = host.toLowerCase();
  return name === 'index.docker.io' ? dockerHub : name;
};

/** `nginx` and `library/nginx` belong to docker.io. */
export const getImageRegistry = (image: string): string => {
  const [first = '', ...rest] = image.split('/');
  const isHost = /[.:]/.test(first) || first === 'localhost' || first !== first.toLowerCase();
  return rest.length > 0 && isHost ? normalizeRegistryName(first) : dockerHub;
};

/** Returns the registry's key in Docker's config.json, where Docker Hub has a legacy name. */
export const getDockerConfigKey = (registry: string): string =>
  registry === dockerHub ? 'https://index.docker.io/v1/' : registry;

export type RegistryLogin = { username?: string; password?: string; identitytoken?: string };

/** Returns the value of Docker's X-Registry-Auth header. */
export const encodeRegistryAuth = (registry: string, login: RegistryLogin): string => {
  const text = JSON.stringify({ ...login, serveraddress: getDockerConfigKey(registry) });
  // This is base64url with padding. The engine ignores a header without the padding.
  return Buffer.from(text).toString('base64').replaceAll('+', '-').replaceAll('/', '_');
};
