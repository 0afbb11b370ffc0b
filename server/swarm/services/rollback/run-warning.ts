// Warns when the rollback of a single service starts one that ends by itself.
import { isDeepStrictEqual } from 'node:util';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import type { Warning } from '../../../operations/operation.ts';
import { getSpecKind } from '../kinds/service-kind.ts';
import type { ServiceRead } from '../read.ts';
import { isJob } from '../rollout/rollout-status.ts';

const pickTaskFields = ({ TaskTemplate, Mode }: ServiceSpec): unknown => [TaskTemplate, Mode];

export const warnOfRun = (name: string, current: ServiceRead | null, target: ServiceSpec): Warning[] => {
  const { kind } = getSpecKind(target, current?.tasks);
  const keepsTasks =
    current &&
    !isJob(current.service) &&
    isDeepStrictEqual(pickTaskFields(current.stored.spec), pickTaskFields(target));
  if (kind === 'server' || keepsTasks || target.Mode?.Replicated?.Replicas === 0) return [];
  const message = `${name} ${kind === 'once' ? 'is meant to run once' : 'is periodic'}, and restoring it runs it now`;
  return [{ code: 'RUNS_AGAIN', message, target: current?.service.id ?? null }];
};
