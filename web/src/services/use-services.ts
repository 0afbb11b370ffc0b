// Loads the services of a cluster or stack, each with its current problem.
import { useMemo } from 'react';
import { ServiceListDocument } from '../../generated/documents.ts';
import { useSituation } from '../frame/situation.tsx';
import { type LiveQueryResult, useLiveList } from '../live/live.tsx';
import { stackLabel } from '../session/grants.ts';
import { type ListedService, withProblems } from '../stacks/state.ts';
import { compareNames } from '../ui/columns.ts';
import { getServiceUrgency } from './columns.tsx';

/**
 * Sorts the services by urgency, then by name.
 * @param cluster undefined while the cluster is still loading.
 */
export const useServices = (
  cluster: string | undefined,
  stack?: string,
): Omit<LiveQueryResult<never>, 'data'> & { services: readonly ListedService[] | undefined } => {
  const { problems } = useSituation();
  const { items, ...rest } = useLiveList(
    ServiceListDocument,
    { cluster: cluster ?? '', ...(stack !== undefined && { label: { key: stackLabel, value: stack } }) },
    ({ services }) => services,
    { topics: ['service'], partialTopic: 'service', pollSeconds: 15, pause: cluster === undefined },
  );
  const services = useMemo(
    () =>
      items &&
      withProblems(items, problems).sort(
        (a, b) => getServiceUrgency(a) - getServiceUrgency(b) || compareNames(a.name, b.name),
      ),
    [items, problems],
  );
  return { services, ...rest };
};
