// Knows since when the displayed state is unconfirmed, and renders states accordingly: what Skep cannot confirm is
// never green.
import { createContext, type ReactNode, useContext, useEffect, useMemo } from 'react';
import { Banner } from '../ui/notice.tsx';
import { Mark, State, type StateName } from '../ui/state.tsx';
import { formatTimeOrDate, formatTimeWithDay, TimeSpan } from '../ui/time.tsx';
import { useConnection } from './connection.tsx';
import { type ClusterSummary, useSituation } from './situation.tsx';

/** The services of a cluster can be unreadable while its nodes are current. They include stacks and tasks. */
type Subject = 'nodes' | 'services';
type Staleness = Record<Subject, string | null> & { cluster?: ClusterSummary | undefined };

const StalenessContext = createContext<Staleness>({ nodes: null, services: null });

/** A state is stale while its cluster cannot be read, or the console has lost the server. */
export const StalenessProvider = ({
  clusterId,
  children,
}: {
  clusterId: string | undefined;
  children: ReactNode;
}) => {
  const cluster = useSituation().clusters.find(({ id }) => id === clusterId);
  const { isStale, since } = useConnection();
  const lostAt = isStale ? new Date(since).toISOString() : null;
  const staleness = useMemo(
    () => ({
      cluster,
      nodes: cluster?.staleSince ?? lostAt,
      services: cluster?.servicesStaleSince ?? lostAt,
    }),
    [cluster, lostAt],
  );
  return <StalenessContext.Provider value={staleness}>{children}</StalenessContext.Provider>;
};

/** Returns the time of the last known state, or null while the state is current. */
export const useStaleSince = (subject: Subject): string | null => useContext(StalenessContext)[subject];

/** A fault keeps its colour, because its problem stays listed until Skep has seen it end. */
const useAsOfText = (is: StateName, subject: Subject): string | null => {
  const staleSince = useStaleSince(subject);
  // A node that was drained or paused stays so, but a scheduler may have started a service.
  const mayHaveChanged = is === 'ok' || is === 'busy' || (is === 'off' && subject === 'services');
  return staleSince !== null && mayHaveChanged ? `as of ${formatTimeOrDate(staleSince)}` : null;
};

/** The state of a node, stack, service or task. Use `State` for records, such as the outcome of an operation. */
export const ObservedState = ({
  is,
  of = 'services',
  children,
}: {
  is: StateName;
  of?: Subject;
  children: ReactNode;
}) => {
  const asOf = useAsOfText(is, of);
  if (asOf === null) return <State is={is}>{children}</State>;
  return (
    <State is="off">
      <span className="quiet">
        {children} <span className="as-of">{asOf}</span>
      </span>
    </State>
  );
};

export const ObservedMark = ({ is, label }: { is: StateName; label: string }) => {
  const asOf = useAsOfText(is, 'services');
  return asOf === null ? <Mark is={is} label={label} /> : <Mark is="off" label={`${label} ${asOf}`} />;
};

const describeCause = ({ name, state, staleSince, isUnrecorded }: ClusterSummary): string => {
  if (isUnrecorded) return 'The server cannot write to its database';
  if (staleSince === null) return `The services of ${name} cannot be read`;
  return state === 'QUORUM_LOST' || state === 'NO_LEADER'
    ? `The managers of ${name} have no leader`
    : `No manager of ${name} answers`;
};

/** @param services the services that the page shows, if any. */
export const StaleBanner = ({ services }: { services?: readonly { stale: boolean }[] | undefined }) => {
  const { cluster } = useContext(StalenessContext);
  const { reload } = useSituation();
  // No event reports that services cannot be read, and teams receive no events about clusters.
  const isOutdated = services?.some(({ stale }) => stale !== Boolean(cluster?.servicesStaleSince)) ?? false;
  // biome-ignore lint/correctness/useExhaustiveDependencies: `reload` can be a new function in each render
  useEffect(() => {
    if (isOutdated) reload();
  }, [isOutdated]);
  const since = services ? cluster?.servicesStaleSince : cluster?.staleSince;
  if (!cluster || !since) return null;
  return (
    <Banner is="warn" title={describeCause(cluster)}>
      Grey states are from {formatTimeWithDay(since)}, <TimeSpan at={since} /> ago. Logs and usage of
      connected hosts are current.
    </Banner>
  );
};
