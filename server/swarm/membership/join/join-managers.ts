// Chooses the manager through which an engine joins, and explains a join that this manager's version prevents.
import { alwaysOffersAlpn } from '../../../hosts/preflight/engine-faults.ts';
import { Failure, remedy } from '../../../platform/failure.ts';
import { nextStep } from '../../../platform/next-step.ts';
import type { NodeObservation } from '../../clusters/observe/observation.ts';

const getPriority = ({ engineVersion, managerStatus }: NodeObservation): number =>
  2 * Number(alwaysOffersAlpn(engineVersion)) + Number(managerStatus?.leader);

/** Returns the reachable managers, best first. An engine tries only the first one. */
export const listJoinManagers = (nodes: readonly NodeObservation[]): NodeObservation[] =>
  nodes
    .filter(({ managerStatus }) => managerStatus?.reachability === 'REACHABLE')
    .sort((a, b) => getPriority(b) - getPriority(a));

/** Returns any other error unchanged. */
export const explainJoinError = (error: unknown, manager: NodeObservation | undefined): unknown => {
  if (!manager || !(error instanceof Failure) || !error.message.includes('missing selected ALPN'))
    return error;
  const { hostname, engineVersion } = manager;
  return new Failure(
    error.code,
    `Engine 28 and later cannot join through ${hostname}, whose Engine ${engineVersion} has renewed its certificate since it started`,
    remedy(
      `restart or upgrade Docker on ${hostname}, then try again`,
      nextStep(`Restart or upgrade Docker on ${hostname}, then try again. That restarts its tasks`),
    ),
  );
};
