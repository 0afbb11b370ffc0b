// What the server remembers between two attempts to change an automatic pin. None of it is stored.

import { hash } from 'node:crypto';
import type { Hosts } from '../../../hosts/registry.ts';
import { createKeyedMutex } from '../../../platform/keyed-mutex.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import { hasPinLabel, listNodeIdsOfHosts } from '../../../swarm/services/data/pins/labels.ts';
import type { PinStore } from '../../../swarm/services/data/pins/store.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { getUserSetFields } from '../../../swarm/services/swarm-service.ts';

/** Why the last attempt made no change. The next one comes at `retryAtMs`, or when the service changes. */
export type PinDelay = { reason: string; serviceVersion: number; retryAtMs: number; failureCount: number };

export type AutomaticPinState = ReturnType<typeof createAutomaticPinState>;

export const toPinKey = (clusterId: string, serviceName: string): string =>
  `${clusterId} ${serviceName.toLowerCase()}`;

/** Only a cached service has `clusterId`. */
const hashSpec = (service: Service): string =>
  hash('sha256', JSON.stringify({ ...getUserSetFields(service), env: service.env, clusterId: undefined }));

export const createAutomaticPinState = ({
  clusters,
  hosts,
  pins,
}: {
  clusters: Clusters;
  hosts: Hosts;
  pins: PinStore;
}) => {
  /** By service id. */
  const requestedSpecs = new Map<string, string>();
  /** Each entry is a node id and the name of a service. */
  let seenLabels = new Set<string>();

  const hasSeenLabel = (nodeId: string, serviceName: string): boolean =>
    seenLabels.has(`${nodeId} ${serviceName.toLowerCase()}`);
  const observeLabels = (): void => {
    const labels = clusters.list().flatMap(({ id, nodes }) =>
      pins.list(id).flatMap(({ serviceName, hostIds }) =>
        listNodeIdsOfHosts(hosts, hostIds)
          .flatMap((nodeId) => nodes.get(nodeId) ?? [])
          .filter((node) => hasPinLabel(node, serviceName) || hasSeenLabel(node.id, serviceName))
          .map((node) => `${node.id} ${serviceName}`),
      ),
    );
    seenLabels = new Set(labels);
  };
  // The stored nodes show the labels from before the server was stopped.
  observeLabels();
  clusters.onChange(observeLabels);
  pins.onChange(observeLabels);

  return {
    /** Both by `toPinKey`. */
    delays: new Map<string, PinDelay>(),
    runExclusive: createKeyedMutex(),
    /** Whether this node has had the label of the pin since the pin names its host. */
    hasSeenLabel,
    /** Notes that a user of Skep has written this spec, or has asked for its pin. */
    markAsRequested: (service: Service): void => void requestedSpecs.set(service.id, hashSpec(service)),
    isRequested: (service: Service): boolean => requestedSpecs.get(service.id) === hashSpec(service),
    retainServices: (exists: (serviceId: string) => boolean): void => {
      for (const id of requestedSpecs.keys()) if (!exists(id)) requestedSpecs.delete(id);
    },
  };
};
