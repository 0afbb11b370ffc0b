// Recognizes the error of a task whose image could not be pulled. Up to Engine 29.5 that is always "No such image"; later
// engines report the error of the pull itself (moby daemon/cluster/executor/container/controller.go, Prepare).

/**
 * The prefixes of pull errors. Only the start is compared, because the output of a health check can contain
 * any text.
 */
const prefixes = [
  // The containerd image store: moby daemon/containerd/image_pull.go and registry_errors.go.
  'failed to resolve reference ',
  'error from registry: ',
  'failed to copy: ',
  'failed to extract layer ',
  // The classic image store: moby daemon/internal/distribution.
  '(?:manifest for|repository) \\S+ not found',
  '(?:Get|Head) "?https?://',
  '(?:unauthorized|denied|toomanyrequests|manifest unknown)(?::|$)',
  'received unexpected HTTP status',
  'error pulling image configuration',
  'download failed after attempts',
  'failed to register layer',
  // Both stores.
  'pull access denied',
  'no matching manifest for ',
];
const pullError = new RegExp(`^(?:unknown: )?(?:${prefixes.join('|')})`);

export const isPullError = (error: string): boolean =>
  error.includes('No such image') || pullError.test(error);
