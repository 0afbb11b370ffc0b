// Loads where a service has its local data.
import { ServiceDataDocument, type ServiceDataQuery } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import type { ServiceSummary } from '../services/service-actions.ts';

export type ServiceDataRow = NonNullable<ServiceDataQuery['service']>['data'][number];
export type DataDialogProps = { service: ServiceSummary; onClose: () => void };

/** Leaves out shared storage and anonymous volumes, which neither a fingerprint nor a move keeps. */
export const useServiceData = ({ clusterId, id }: ServiceSummary): readonly ServiceDataRow[] => {
  const { data } = useLiveQuery(ServiceDataDocument, { cluster: clusterId, id }, { topics: [] });
  return data?.service?.data.filter(({ isShared, anonymousPath }) => !isShared && !anonymousPath) ?? [];
};
