// Formats the command that tests the network of a maintained node.
import { sh } from '../../../../shared/shell-quote.ts';
import type { MaintenanceDeps } from './deps.ts';

/** `skep preflight` takes the name of a host, which can differ from the hostname of its node. */
export const formatPreflightCommand = (
  { hosts }: MaintenanceDeps,
  nodeId: string,
  hostname: string,
): string => sh`skep preflight ${hosts.findByMember(nodeId)?.name ?? hostname}`;
