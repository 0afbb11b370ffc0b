// The ports that services are open on: those that they name, and from 30000 on what the managers choose for the others.
import { getNumber, getObject, getString, type JsonObject } from './json-fields.ts';
import type { Cluster, Service } from './model.ts';

const firstPort = 30_000;
const chosenOf = new WeakMap<Cluster, Map<string, number>>();

/** `PortStatus` of a running task: of the ports of its node, those that nobody named begin at 32768. */
export const portStatusOf = (service: Service | undefined): JsonObject => {
  const { Ports } = getObject(service?.spec ?? {}, 'EndpointSpec');
  const own = (Array.isArray(Ports) ? Ports : []).filter((port) => getString(port, 'PublishMode') === 'host');
  return own.length === 0
    ? {}
    : {
        // For IPv4 and for IPv6.
        Ports: own.flatMap((port: JsonObject, index) => {
          const open = { PublishedPort: 32_768 + index, ...port };
          return [open, open];
        }),
      };
};

/** `Endpoint` of a service. */
export const endpointOf = (cluster: Cluster, { id, spec }: Service): JsonObject => {
  const { Ports } = getObject(spec, 'EndpointSpec');
  if (!Array.isArray(Ports)) return { Spec: {} };
  const chosen = chosenOf.get(cluster) ?? new Map<string, number>();
  chosenOf.set(cluster, chosen);
  const ports = Ports.map((port: JsonObject, index) => {
    if (getNumber(port, 'PublishedPort') !== 0 || getString(port, 'PublishMode') === 'host') return port;
    const key = `${id} ${index} ${getNumber(port, 'TargetPort')}`;
    const PublishedPort = chosen.get(key) ?? firstPort + chosen.size;
    chosen.set(key, PublishedPort);
    return { ...port, PublishedPort };
  });
  return { Spec: getObject(spec, 'EndpointSpec'), Ports: ports };
};
