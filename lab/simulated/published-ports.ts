// The published ports of services. The managers assign ports from 30000 up where the spec has none.
import { getNumber, getObject, getString, type JsonObject } from './json-fields.ts';
import type { Cluster, Service, Task } from './model.ts';

const firstDynamicPort = 30_000;
const assignedPortsByCluster = new WeakMap<Cluster, Map<string, number>>();

/**
 * Returns the `PortStatus` of a running task. Host-mode ports without a published port are assigned from
 * 32768 up.
 */
export const getPortStatus = ({ endpointSpec: { Ports } }: Task): JsonObject => {
  const hostPorts = (Array.isArray(Ports) ? Ports : []).filter(
    (port) => getString(port, 'PublishMode') === 'host',
  );
  return hostPorts.length === 0
    ? {}
    : {
        // Each port is listed twice, for IPv4 and IPv6.
        Ports: hostPorts.flatMap((port: JsonObject, index) => {
          const published = { PublishedPort: 32_768 + index, ...port };
          return [published, published];
        }),
      };
};

/** Returns the `Endpoint` of a service. */
export const getServiceEndpoint = (cluster: Cluster, { id, spec }: Service): JsonObject => {
  const { Ports } = getObject(spec, 'EndpointSpec');
  if (!Array.isArray(Ports)) return { Spec: {} };
  const assignedPorts = assignedPortsByCluster.get(cluster) ?? new Map<string, number>();
  assignedPortsByCluster.set(cluster, assignedPorts);
  const ports = Ports.map((port: JsonObject, index) => {
    if (getNumber(port, 'PublishedPort') !== 0 || getString(port, 'PublishMode') === 'host') return port;
    const key = `${id} ${index} ${getNumber(port, 'TargetPort')}`;
    const PublishedPort = assignedPorts.get(key) ?? firstDynamicPort + assignedPorts.size;
    assignedPorts.set(key, PublishedPort);
    return { ...port, PublishedPort };
  });
  return { Spec: getObject(spec, 'EndpointSpec'), Ports: ports };
};
