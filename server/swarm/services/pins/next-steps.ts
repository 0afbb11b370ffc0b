// The next steps that pin or unpin a service.
import { quoteForShell, sh } from '../../../../shared/shell-quote.ts';
import { inOwnCluster, type NextStep, nextStep } from '../../../platform/next-step.ts';

/**
 * @param hosts their names, or those of their nodes. The default is the hosts with the service's data.
 * @param cluster needed in a problem. A warning, guard or failure supplies its own.
 */
export const suggestPin = (
  text: string,
  service: string,
  hosts: readonly string[] = [],
  cluster: string | null = null,
): NextStep =>
  nextStep(
    text,
    [sh`skep service pin ${service}`, ...hosts.map((host) => `--host ${quoteForShell(host)}`)].join(' '),
    inOwnCluster('pinService', { cluster, service, ...(hosts.length > 0 && { hosts: [...hosts] }) }),
  );

export const suggestUnpin = (text: string, service: string, cluster: string | null = null): NextStep =>
  nextStep(text, sh`skep service unpin ${service}`, inOwnCluster('unpinService', { cluster, service }));

/** The user has to choose, so the step has no mutation. */
export const suggestPinToAnyHost = (text: string, service: string): NextStep =>
  nextStep(text, sh`skep service pin ${service} --host HOST`);
