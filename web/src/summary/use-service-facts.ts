// Loads what the summary of a stack or service shows: labels, ports, data and tasks.
import {
  ServiceFactsDocument,
  type ServiceFactsQuery,
  type ServiceFactsQueryVariables,
} from '../../generated/documents.ts';
import { type LiveQueryResult, useLiveList } from '../live/live.tsx';

export type ServiceFacts = NonNullable<ServiceFactsQuery['services']>['edges'][number]['node'];

/** It polls, because the inventory of data has no events. */
export const useServiceFacts = (
  variables: Pick<ServiceFactsQueryVariables, 'cluster' | 'label'> & { ids?: string[] },
): Omit<LiveQueryResult<never>, 'data'> & { items: readonly ServiceFacts[] | undefined } =>
  useLiveList(ServiceFactsDocument, variables, ({ services }) => services, {
    topics: ['service'],
    onlyIds: variables.ids,
    pollSeconds: 10,
  });
