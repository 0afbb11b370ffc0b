// A service, network, secret or config as the watcher stores it and as events carry it. swarmkit calls these,
// and nodes, objects (api/objects.proto).
import { namespaceLabel } from '../../../stack-file/conversion.ts';

export const objectKinds = ['SERVICE', 'NETWORK', 'SECRET', 'CONFIG'] as const;
export type ObjectKind = (typeof objectKinds)[number];

/** The payload of an event: plain JSON, never with the value of an environment variable, secret or config. */
export type ObjectSnapshot = Readonly<Record<string, unknown>> & {
  clusterId: string;
  id: string;
  name: string;
  /** Docker's Version.Index, or 0 for networks, which are never updated. */
  version: number;
};

export const isObjectKind = (value: string): value is ObjectKind =>
  (objectKinds as readonly string[]).includes(value);

/** A service has its labels as a list, and the other kinds as a record. */
export const getSnapshotStack = ({ labels }: ObjectSnapshot): string | null =>
  (Array.isArray(labels)
    ? labels.find(({ key }) => key === namespaceLabel)?.value
    : (labels as Record<string, string> | undefined)?.[namespaceLabel]) ?? null;
