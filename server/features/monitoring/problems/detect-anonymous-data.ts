// Detects tasks that keep data in an anonymous volume, such as one that their image declares.

import { formatNames } from '../../../../shared/format-names.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import { mutationStep, nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import {
  disposableLabel,
  formatAnonymousData,
  isSelectedByLabel,
} from '../../../swarm/nodes/impact/local-data.ts';
import type { DataRecord } from '../../../swarm/services/data/inventory/record.ts';
import type { CachedService } from '../../../swarm/services/state.ts';
import type { DetectedProblem } from './problem.ts';

export const detectAnonymousData = (
  service: CachedService | null,
  records: readonly DataRecord[],
): DetectedProblem[] => {
  const label = service?.labels.find(({ key }) => key === disposableLabel)?.value;
  const data = records.filter(
    ({ isEmpty, path }) => isEmpty === false && !isSelectedByLabel(label, { Target: path }),
  );
  const [first] = data;
  if (!service || !first) return [];
  const { id, name, clusterId } = service;
  const value = first.path
    ? [...new Set([label, ...data.map(({ path }) => path)])].filter(Boolean).join()
    : 'true';
  return [
    {
      kind: 'ANONYMOUS_DATA',
      severity: 'NOTE',
      clusterId,
      subject: { kind: 'SERVICE', id, name },
      what: `${name} has data in an anonymous volume`,
      summary: 'data in an anonymous volume',
      since: null,
      graceMs: 0,
      cause: `its next task starts without the ${formatNames([...new Set(data.map(formatAnonymousData))], 3)}`,
      next: nextStep(
        `Copy the data to a named volume, and mount that at the same path. Find it on ${first.hostname}`,
        sh`docker volume inspect ${first.source}`,
      ),
      alternative: mutationStep(
        'Mark the data as disposable',
        skep.labelService(name, disposableLabel, value, id),
        clusterId,
      ),
    },
  ];
};
