// Compares declared services with those of the swarm. Fields that the document does not set are ignored.

import { isDeepStrictEqual } from 'node:util';
import type { Network } from '../../../../protocol/results/networks.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import type { ServiceEntry } from './document.ts';
import type { Difference } from './fleet-plan.ts';
import { type ComparedField, compareServiceFields } from './service-fields.ts';
import { rolloutPath, type UnfinishedRollout } from './unfinished-rollouts.ts';

export type ServiceComparison = { entry: ServiceEntry; service: Service | null; differences: Difference[] };

const findDifferingFields = (
  { desired }: ServiceEntry,
  service: Service,
  networks: readonly Network[],
): ComparedField[] => {
  const { mode, ...fields } = desired;
  return [
    ...(mode === null ? [] : [{ path: 'mode', declared: mode, actual: service.mode }]),
    ...compareServiceFields(fields, service, networks),
  ].filter(({ declared, actual }) => !isDeepStrictEqual(declared, actual));
};

/** Docker cannot change the mode of a service, and a global service has no replica count. */
const isChangeable = (path: string, service: Service): boolean =>
  path !== 'mode' && (path !== 'replicas' || service.mode === 'REPLICATED');

export const compareServices = (
  entries: readonly ServiceEntry[],
  services: readonly Service[],
  networks: readonly Network[],
  rollouts: readonly UnfinishedRollout[] = [],
): ServiceComparison[] =>
  entries.map((entry) => {
    const { name, input } = entry;
    const service = services.find((item) => item.name === name) ?? null;
    const subject = { kind: 'SERVICE' as const, id: service?.id ?? null, name };
    const differences: Difference[] = service
      ? findDifferingFields(entry, service, networks).map((item) => ({
          ...subject,
          ...item,
          changeable: isChangeable(item.path, service),
        }))
      : [{ ...subject, path: '', declared: input, actual: null, changeable: true }];
    const rollout = rollouts.find(({ id }) => id === service?.id);
    if (rollout && differences.length === 0)
      differences.push({
        ...subject,
        path: rolloutPath,
        declared: 'complete',
        actual: rollout.state,
        changeable: true,
      });
    return { entry, service, differences };
  });
