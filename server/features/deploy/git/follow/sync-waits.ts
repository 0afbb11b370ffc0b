// Predicts whether an automatic sync would wait. It runs unattended, so it waits where a user would get a warning.

import { formatNames } from '../../../../../shared/format-names.ts';
import type { Warning } from '../../../../operations/operation.ts';

const dataWarningCodes: ReadonlySet<string> = new Set(['LOCAL_DATA', 'ANONYMOUS_DATA', 'TWO_WRITERS']);

export const isDataRisk = ({ code }: Warning): boolean => dataWarningCodes.has(code);

/** Returns why the sync of this plan would wait, or null if it would not. */
export const describeWait = ({
  clusterWarnings,
  servicesWithoutNode,
}: {
  clusterWarnings: readonly Warning[];
  servicesWithoutNode: readonly string[];
}): string | null =>
  [
    ...(servicesWithoutNode.length > 0
      ? [`no node fits some or all tasks of ${formatNames(servicesWithoutNode, 3)}`]
      : []),
    ...clusterWarnings.filter(isDataRisk).map(({ title, message }) => title ?? message),
  ].join('; ') || null;
