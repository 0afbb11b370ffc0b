// The first tab of a service: its tasks, usage, latest logs, addresses and volumes.

import type { ReactNode } from 'react';
import { DataButtons } from '../local-data/data-actions.tsx';
import type { ServiceSummary } from '../services/service-actions.ts';
import { ServiceTasks } from '../services/service-tasks.tsx';
import { ErrorList } from '../ui/notice.tsx';
import { ServiceUsageCharts } from '../usage/usage-charts.tsx';
import { AddressesCard } from './addresses-card.tsx';
import { LatestLogs } from './latest-logs.tsx';
import { useServiceFacts } from './use-service-facts.ts';
import { VolumesCard } from './volumes-card.tsx';

export const ServiceSummaryTab = ({ service }: { service: ServiceSummary }): ReactNode => {
  const { items: facts, errors, reload } = useServiceFacts({ cluster: service.clusterId, ids: [service.id] });
  return (
    <>
      <ServiceTasks service={service} />
      <ServiceUsageCharts cluster={service.clusterId} serviceId={service.id} />
      <div className="split">
        <LatestLogs service={service} />
        <div className="summary-cards">
          <ErrorList errors={errors} onRetry={reload} />
          {facts && <AddressesCard services={facts} />}
          {facts && (
            <VolumesCard services={facts}>
              {(service.pin ||
                facts[0]?.data.some(({ isShared, anonymousPath }) => !isShared && !anonymousPath)) &&
                service.mode !== 'GLOBAL' && <DataButtons service={service} />}
            </VolumesCard>
          )}
        </div>
      </div>
    </>
  );
};
