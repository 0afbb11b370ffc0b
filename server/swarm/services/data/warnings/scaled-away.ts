// Names the data of replicas that were scaled away, which neither a fingerprint nor a move includes.

import { formatNames } from '../../../../../shared/format-names.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { formatLocalData } from '../../../nodes/impact/local-data.ts';
import type { DataPlace } from '../locate-data.ts';

/** @param nodeIds the nodes whose data the change does include. */
export const warnOfScaledAwayData = (
  { id, name }: { id: string; name: string },
  places: readonly DataPlace[],
  nodeIds: readonly string[],
): Warning[] => {
  const unused = places.filter(
    ({ use, content, nodeId }) => use === 'SCALED_AWAY' && content === 'DATA' && !nodeIds.includes(nodeId),
  );
  if (unused.length === 0) return [];
  const message = `${name} also has the ${formatNames(unused.map(formatLocalData), 3)} from before it was scaled down. That data stays there, and ${name} will not use it`;
  return [{ code: 'UNUSED_DATA', message, target: id }];
};
