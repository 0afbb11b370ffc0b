// Resolves an image name in its registry through a manager's engine, or explains why that failed.

import type { ResultOf } from '../../../protocol/results.ts';
import { sh } from '../../../shared/shell-quote.ts';
import { shortenDigest } from '../../../shared/short-digest.ts';
import { getImageRegistry } from '../../../stack-file/registry.ts';
import { Failure } from '../../platform/failure.ts';
import type { FindingDetails } from '../../platform/finding.ts';
import { type NextStep, repeatStep, viewStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import { type ManagerDeps, queryManager } from '../clusters/managers/query-manager.ts';
import { emptyRegistryAuth } from './credentials.ts';

export type RegistryImage = ResultOf<'ReadImage'>;

const missingImagePattern = /manifest unknown|name unknown|manifest for .* not found/i;

const rateLimitPattern = /toomanyrequests|rate limit/i;
const deniedPattern = /unauthorized|denied|authentication required|no basic auth|forbidden/i;
const noHttpsPattern = /HTTP response to HTTPS client/i;
const untrustedPattern = /x509|certificate/i;
const unreachablePattern = /no such host|dial tcp|timeout|connection re|no route|deadline|EOF/i;

/** UNREACHABLE means that the engine got no response that it accepts. */
export const classifyRegistryError = (message: string): 'UNREACHABLE' | 'DENIED' | 'OTHER' => {
  if (missingImagePattern.test(message)) return 'OTHER';
  // A firewall on the host can fail the connection itself with "permission denied".
  if (deniedPattern.test(message) && !message.includes('dial tcp')) return 'DENIED';
  const patterns = [noHttpsPattern, untrustedPattern, unreachablePattern];
  return patterns.some((pattern) => pattern.test(message)) ? 'UNREACHABLE' : 'OTHER';
};

type FormatCause = (registry: string) => string;
const describeUnreachable: FormatCause = (registry) =>
  `the managers cannot reach ${registry}. Check its name and the network`;
/** The patterns match errors of engines 20.10 to 28.5 and of registries. The first match wins. */
const causes: readonly (readonly [RegExp, FormatCause])[] = [
  [missingImagePattern, (registry) => `${registry} has no such image. Check its name and tag`],
  [
    deniedPattern,
    (registry) =>
      `${registry} refused the login, or it may not read this image. Check the user name and password`,
  ],
  [
    noHttpsPattern,
    (registry) => `${registry} has no HTTPS. Add it to insecure-registries in daemon.json on each node`,
  ],
  [
    untrustedPattern,
    (registry) =>
      `the engine does not trust the certificate of ${registry}. Add its CA on each node: /etc/docker/certs.d/${registry}/ca.crt`,
  ],
  [unreachablePattern, describeUnreachable],
];

/** `message` includes the advice. If a login would help, `title` leaves the advice to `nextSteps`. */
export type RegistryFinding = Pick<FindingDetails, 'title' | 'nextSteps'> & { message: string };

const saveLoginStep = (registry: string): NextStep =>
  viewStep(`Save a login for ${registry}`, skep.saveRegistryLogin(registry));

/** Explains a registry error and suggests the next step. */
export const explainRegistryError = (
  registry: string,
  error: Failure,
  hasLogin: boolean,
): RegistryFinding => {
  const { code, message } = error;
  if (code === 'ENGINE_TIMEOUT') return { message: describeUnreachable(registry) };
  if (code !== 'ENGINE_ERROR') return { message };
  if (rateLimitPattern.test(message))
    return {
      message: `${registry} limits pulls. Save a login: ${sh`skep registry add ${registry}`}`,
      title: `${registry} limits pulls`,
      nextSteps: [saveLoginStep(registry)],
    };
  const [pattern, format] = causes.find(([candidate]) => candidate.test(message)) ?? [];
  if (pattern === deniedPattern && !hasLogin)
    return {
      message: `${registry} has no such image, or requires a login. Save one: ${sh`skep registry add ${registry}`}; or send yours: --with-registry-auth`,
      title: `${registry} has no such image, or requires a login`,
      nextSteps: [
        saveLoginStep(registry),
        repeatStep('On the command line, you can send your own login instead', '--with-registry-auth'),
      ],
    };
  return { message: format?.(registry) ?? `${registry} answered: ${message}` };
};

export const hasDigest = (image: string): boolean => image.includes('@');

/** The image with the digest that the registry reported, unless the caller chose one. */
export const withDigest = (image: string, { digest }: RegistryImage): string =>
  hasDigest(image) ? image : `${image}@${digest}`;

/** The warning for an image that could not be resolved in its registry. */
export const unresolvedWarning = (image: string, reason: RegistryFinding): RegistryFinding => {
  const effect = hasDigest(image)
    ? `the platforms of ${image} are unknown, so its tasks may start on nodes that cannot run it`
    : `no digest of ${image}, so nodes may run different versions`;
  return {
    ...reason,
    message: `${effect}: ${reason.message}`,
    title: `${effect}: ${reason.title ?? reason.message}`,
  };
};

/** The warning for a service that stays on the digest that its unresolved tag had earlier. */
export const oldImageWarning = (
  service: string,
  currentImage: string,
  reason: RegistryFinding,
): RegistryFinding => {
  const effect = `${service} keeps its current image ${shortenDigest(currentImage)}, even if the tag has moved`;
  return {
    message: `${effect} (--require-digest fails instead): ${reason.message}`,
    title: `${effect}: ${reason.title ?? reason.message}`,
    nextSteps: [
      ...(reason.nextSteps ?? []),
      repeatStep('On the command line, you can require a current digest', '--require-digest'),
    ],
  };
};

/**
 * Enforces `requireDigest` for an image that was not resolved.
 * @throws Failure IMAGE_NOT_RESOLVED
 */
export const assertHasDigest = (
  image: string,
  reason = 'the registry was not asked',
  isMissing = false,
): void => {
  if (!hasDigest(image))
    throw new Failure(
      'IMAGE_NOT_RESOLVED',
      `the current digest of ${image} is unknown: ${reason}`,
      'let the registry resolve the tag, or name the image with its digest',
      isMissing ? { isImageMissing: true } : {},
    );
};

/** `reason` has the next step. `isMissing` means that the registry responded that it has no such image. */
export type UnresolvedImage = { reason: RegistryFinding; isMissing: boolean };

/** Returns an image's digest and platforms, or why they are unknown. */
export const lookUpImage = async (
  deps: ManagerDeps,
  clusterId: string,
  image: string,
  registryAuth: string | null,
): Promise<RegistryImage | UnresolvedImage> => {
  try {
    return await queryManager(deps, clusterId, { kind: 'ReadImage', image, registryAuth });
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    const hasLogin = registryAuth !== null && registryAuth !== emptyRegistryAuth;
    return {
      reason: explainRegistryError(getImageRegistry(image), error, hasLogin),
      isMissing: missingImagePattern.test(error.message),
    };
  }
};
