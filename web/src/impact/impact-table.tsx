// Shows what a change means for each service, the worst first.
import { useState } from 'react';
import type { ServiceFate } from '../../generated/documents.ts';
import { Button } from '../ui/button.tsx';
import { State, type StateName } from '../ui/state.tsx';

type ServiceImpact = {
  serviceId: string;
  name: string;
  fate: ServiceFate;
  isCertain: boolean;
  summary: string;
  likelyNodes: readonly string[];
};

const fates: Record<ServiceFate, { state: StateName; label: string; uncertainLabel?: string }> = {
  UNAFFECTED: { state: 'ok', label: 'Unaffected' },
  DEGRADED: { state: 'warn', label: 'Degraded' },
  INTERRUPTED: { state: 'warn', label: 'Interrupted' },
  UNPLACEABLE: { state: 'bad', label: 'Cannot be placed', uncertainLabel: 'May not be placed' },
  LEAVES_DATA: { state: 'bad', label: 'Leaves local data', uncertainLabel: 'May leave local data' },
};

const collapsedRows = 8;

const ServiceRow = ({ service }: { service: ServiceImpact }) => {
  const { state, label, uncertainLabel = label } = fates[service.fate];
  return (
    <tr data-fate={service.fate}>
      <td>
        <b>{service.name}</b>
      </td>
      <td className="m">{service.likelyNodes.join(', ') || <span className="quiet">–</span>}</td>
      <td>
        <State is={state}>{service.isCertain ? label : uncertainLabel}</State>
        <div className="small quiet">{service.summary}</div>
      </td>
    </tr>
  );
};

export const ImpactTable = ({ impact }: { impact: { services: readonly ServiceImpact[] | null } | null }) => {
  const [isExpanded, setExpanded] = useState(false);
  const services = impact?.services ?? [];
  if (services.length === 0) return null;
  const shown = isExpanded ? services : services.slice(0, collapsedRows);
  return (
    <div>
      <table className="t impact" aria-label="Impact on services">
        <thead>
          <tr>
            <th>Service</th>
            <th className="m">Expected node</th>
            <th>Impact</th>
          </tr>
        </thead>
        <tbody>
          {shown.map((service) => (
            <ServiceRow key={service.serviceId} service={service} />
          ))}
        </tbody>
      </table>
      {shown.length < services.length && (
        <Button onClick={() => setExpanded(true)}>Show all {services.length} services</Button>
      )}
    </div>
  );
};
