// Formats what a change means for each service.
import type { ServiceFate } from '../generated/documents.ts';
import { formatTable } from './print.ts';

type ServiceImpact = { name: string; fate: ServiceFate; isCertain: boolean; summary: string };

const fateLabels: Record<ServiceFate, [certain: string, possible?: string]> = {
  UNAFFECTED: ['unaffected'],
  DEGRADED: ['degraded'],
  INTERRUPTED: ['interrupted'],
  UNPLACEABLE: ['cannot be placed', 'may not be placed'],
  LEAVES_DATA: ['leaves local data', 'may leave local data'],
};

const formatFate = ({ fate, isCertain }: ServiceImpact): string => {
  const [certain, possible = certain] = fateLabels[fate] ?? [fate];
  return isCertain ? certain : possible;
};

export const formatServiceImpacts = (services: readonly ServiceImpact[]): string =>
  formatTable(
    ['SERVICE', 'IMPACT', 'DETAILS'],
    services.map((service) => [service.name, formatFate(service), service.summary]),
  );
