// Builds the command with which a host joins again, so that advice never drops the settings of its node.

import { withoutPinLabels } from '../../shared/service-pins.ts';
import { sh } from '../../shared/shell-quote.ts';
import type { NodeSettings } from './host.ts';

type Settings = Pick<NodeSettings, 'labels' | 'availability'>;

/** Whether a new node would lack any of these settings. The labels of pins come from their records. */
export const hasSettingsToRestore = ({ labels, availability }: Settings): boolean =>
  Object.keys(withoutPinLabels(labels)).length > 0 || availability !== 'ACTIVE';

/** @param settings those of the node that the host has been, if they are known. */
export const formatRejoinCommand = (
  hostName: string,
  settings: Settings | null | undefined,
  role: NodeSettings['role'] = 'WORKER',
): string =>
  [
    sh`skep swarm join --host ${hostName}`,
    ...(role === 'MANAGER' ? ['--role manager'] : []),
    ...(settings && hasSettingsToRestore(settings) ? ['--restore'] : []),
  ].join(' ');
