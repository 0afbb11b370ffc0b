// What the managers refuse of a service: a name and published ports that another one has.
// swarmkit manager/controlapi/service.go.
import { grpcError } from './api-error.ts';
import { getNumber, getObject, getString, type JsonObject } from './json-fields.ts';
import type { Cluster } from './model.ts';

type Port = { port: number; protocol: string; isIngress: boolean };

const portsOf = (spec: JsonObject): Port[] => {
  const { Ports } = getObject(spec, 'EndpointSpec');
  return (Array.isArray(Ports) ? Ports : [])
    .map((port: JsonObject) => ({
      port: getNumber(port, 'PublishedPort'),
      protocol: getString(port, 'Protocol') || 'tcp',
      isIngress: getString(port, 'PublishMode') !== 'host',
    }))
    .filter(({ port }) => port !== 0);
};

/** @param id - of the service that is updated. @throws ApiError */
export const assertAcceptable = (cluster: Cluster, spec: JsonObject, id?: string): void => {
  const name = getString(spec, 'Name');
  const others = [...cluster.services.values()].filter((service) => service.id !== id);
  const ports = portsOf(spec);
  if (new Set(ports.map(({ port, protocol }) => `${port}/${protocol}`)).size < ports.length)
    throw grpcError('InvalidArgument', 'EndpointSpec: duplicate published ports provided');
  for (const other of others)
    for (const taken of portsOf(other.spec)) {
      const isSame = ({ port, protocol, isIngress }: Port): boolean =>
        port === taken.port && protocol === taken.protocol && (isIngress || taken.isIngress);
      if (ports.some(isSame))
        throw grpcError(
          'InvalidArgument',
          `port '${taken.port}' is already in use by service '${getString(other.spec, 'Name')}' (${other.id}) as ${taken.isIngress ? 'an ingress' : 'a host-published'} port`,
        );
    }
  if (others.some((other) => getString(other.spec, 'Name').toLowerCase() === name.toLowerCase()))
    throw grpcError(
      'AlreadyExists',
      `name conflicts with an existing object: service ${name} already exists`,
    );
};
