// Lists the ports at which a load balancer can reach a node: those of the routing mesh and of global services.
import type { PublishedPort } from '../../hosts/preflight/published-ports.ts';
import { getServiceKind } from './kinds/service-kind.ts';
import type { SwarmState } from './state.ts';
import type { Service } from './swarm-service.ts';

/** A service can publish a range of thousands of ports. */
const maxPortsPerService = 10;
const maxPortsPerNode = 500;

/** UDP has no connections to test, and a host-mode port without a number changes with each task. */
export const listPublishedPorts = (service: Service): PublishedPort[] =>
  (service.openPorts ?? service.ports).flatMap(({ published, protocol, mode }) =>
    published && protocol === 'tcp' && (mode === 'ingress' || service.mode === 'GLOBAL')
      ? { port: published, serviceName: service.name, isIngress: mode === 'ingress' }
      : [],
  );

/** Returns the published ports of a node that have a running task of a server behind them. */
export const listServedPorts = (state: SwarmState, clusterId: string, nodeId: string): PublishedPort[] =>
  state
    .services(clusterId)
    .flatMap((service) => {
      const ports = listPublishedPorts(service).slice(0, maxPortsPerService);
      if (ports.length === 0) return [];
      const tasks = state.tasks(clusterId, service.id);
      if (getServiceKind({ service, tasks }).kind !== 'server') return [];
      const running = tasks.filter((task) => task.state === 'RUNNING' && task.desiredState === 'RUNNING');
      return ports.filter(({ isIngress }) => running.some((task) => isIngress || task.nodeId === nodeId));
    })
    .slice(0, maxPortsPerNode);
