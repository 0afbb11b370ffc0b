// Rejects a service whose name or published ports are already in use, like swarmkit
// manager/controlapi/service.go.
import { grpcError } from './api-error.ts';
import { getNumber, getObject, getString, type JsonObject } from './json-fields.ts';
import type { Cluster } from './model.ts';

type Port = { port: number; protocol: string; isIngress: boolean };

const getPublishedPorts = (spec: JsonObject): Port[] => {
  const { Ports } = getObject(spec, 'EndpointSpec');
  return (Array.isArray(Ports) ? Ports : [])
    .map((port: JsonObject) => ({
      port: getNumber(port, 'PublishedPort'),
      protocol: getString(port, 'Protocol') || 'tcp',
      isIngress: getString(port, 'PublishMode') !== 'host',
    }))
    .filter(({ port }) => port !== 0);
};

/**
 * @param id the id of the service that is being updated.
 * @throws ApiError if there is a conflict.
 */
export const assertNoServiceConflicts = (cluster: Cluster, spec: JsonObject, id?: string): void => {
  const name = getString(spec, 'Name');
  const others = [...cluster.services.values()].filter((service) => service.id !== id);
  const ports = getPublishedPorts(spec);
  if (new Set(ports.map(({ port, protocol }) => `${port}/${protocol}`)).size < ports.length)
    throw grpcError('InvalidArgument', 'EndpointSpec: duplicate published ports provided');
  for (const other of others)
    for (const usedPort of getPublishedPorts(other.spec)) {
      const conflicts = ({ port, protocol, isIngress }: Port): boolean =>
        port === usedPort.port && protocol === usedPort.protocol && (isIngress || usedPort.isIngress);
      if (ports.some(conflicts))
        throw grpcError(
          'InvalidArgument',
          `port '${usedPort.port}' is already in use by service '${getString(other.spec, 'Name')}' (${other.id}) as ${usedPort.isIngress ? 'an ingress' : 'a host-published'} port`,
        );
    }
  if (others.some((other) => getString(other.spec, 'Name').toLowerCase() === name.toLowerCase()))
    throw grpcError(
      'AlreadyExists',
      `name conflicts with an existing object: service ${name} already exists`,
    );
};
