// A service, network, secret or config as the watcher stores it and as events carry it. swarmkit calls these,
// and nodes, objects (api/objects.proto).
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
