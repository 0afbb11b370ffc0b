// Predicts the node that a host becomes by joining, as far as placement constraints can see it.

import { toLabelMap } from '../../../../shared/labels.ts';
import { findOnlyAddress } from '../../../hosts/addresses.ts';
import type { Host } from '../../../hosts/host.ts';
import type { NodeObservation, NodeRole } from '../../clusters/observe/observation.ts';

type Label = { key: string; value: string };

const parseEngineLabel = (text: string): [key: string, value: string] => {
  const [key = '', ...value] = text.split('=');
  return [key, value.join('=')];
};

/** The node is Ready and active, and has the host's id. */
export const predictNode = (
  { id, name, report }: Pick<Host, 'id' | 'name' | 'report'>,
  { role, labels }: { role: NodeRole; labels: readonly Label[] },
): NodeObservation => ({
  id,
  hostname: report?.hostname ?? name,
  role,
  observedRole: role,
  managerStatus: null,
  availability: 'ACTIVE',
  status: { state: 'READY', message: '', address: (report && findOnlyAddress(report)) ?? '' },
  labels: toLabelMap(labels),
  engineLabels: Object.fromEntries((report?.engine?.labels ?? []).map(parseEngineLabel)),
  platform: { os: report?.engine?.osType ?? '', architecture: report?.engine?.architecture ?? '' },
  resources: { cpus: report?.engine?.cpus ?? 0, memoryBytes: report?.engine?.memoryBytes ?? 0 },
  engineVersion: report?.engine?.version ?? '',
  plugins: [],
  tlsInfo: null,
  joinedAt: '',
  updatedAt: '',
  version: 0,
});
