// What a registry has under the name of an image now, as the engine of a manager reads it, or why that is not known.

import type { ResultOf } from '../../../protocol/results.ts';
import { sh } from '../../../shared/shell-word.ts';
import { getImageRegistry } from '../../../stack-file/registry.ts';
import { Failure } from '../../platform/failure.ts';
import { type ManagerDeps, queryManager } from '../clusters/managers/query-manager.ts';
import { noLogin } from './credentials.ts';

export type RegistryImage = ResultOf<'ReadImage'>;

type Say = (registry: string, hasLogin: boolean) => string;
/** The texts are those of engines 20.10 to 28.5 and of registries; the first that matches counts. */
const causes: readonly (readonly [RegExp, Say])[] = [
  [
    /toomanyrequests|rate limit/i,
    (registry) => `${registry} limits pulls. Save a login: ${sh`skep registry add ${registry}`}`,
  ],
  [
    /manifest unknown|name unknown|manifest for .* not found/i,
    (registry) => `${registry} has no such image. Check its name and tag`,
  ],
  [
    /unauthorized|denied|authentication required|no basic auth|forbidden/i,
    (registry, hasLogin) =>
      hasLogin
        ? `${registry} refused the login, or it may not read this image. Check the user name and password`
        : `${registry} has no such image, or requires a login. Save one: ${sh`skep registry add ${registry}`}; or send yours: --with-registry-auth`,
  ],
  [
    /HTTP response to HTTPS client/i,
    (registry) => `${registry} has no HTTPS. Add it to insecure-registries in daemon.json on each node`,
  ],
  [
    /x509|certificate/i,
    (registry) =>
      `the engine does not trust the certificate of ${registry}. Add its CA on each node: /etc/docker/certs.d/${registry}/ca.crt`,
  ],
  [
    /no such host|dial tcp|timeout|connection re|no route|deadline|EOF|did not answer/i,
    (registry) => `the managers cannot reach ${registry}. Check its name and the network`,
  ],
];

/** In words, with the next step. */
export const whyNoAnswer = (registry: string, error: Failure, hasLogin: boolean): string => {
  const [, say] = causes.find(([text]) => text.test(error.message)) ?? [];
  if (error.code !== 'ENGINE_ERROR' && error.code !== 'ENGINE_TIMEOUT') return error.message;
  return say?.(registry, hasLogin) ?? `${registry} answered: ${error.message}`;
};

export const hasDigest = (image: string): boolean => image.includes('@');

/** The image with the digest that the registry reported, unless the caller chose one. */
export const withDigest = (image: string, { digest }: RegistryImage): string =>
  hasDigest(image) ? image : `${image}@${digest}`;

/** The warning for an image whose registry gave no answer. */
export const unresolvedWarning = (image: string, why: string): string =>
  hasDigest(image)
    ? `the platforms of ${image} are unknown, so its tasks may start on nodes that cannot run it: ${why}`
    : `no digest of ${image}, so nodes may run different versions: ${why}`;

/** The digest of an image, and what it runs on. A text: why there is none, and the next step. */
export const readImage = async (
  deps: ManagerDeps,
  clusterId: string,
  image: string,
  registryAuth: string | null,
): Promise<RegistryImage | string> => {
  try {
    return await queryManager(deps, clusterId, { kind: 'ReadImage', image, registryAuth });
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return whyNoAnswer(getImageRegistry(image), error, registryAuth !== null && registryAuth !== noLogin);
  }
};
