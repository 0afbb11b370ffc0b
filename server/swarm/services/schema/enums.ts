// GraphQL enums for services. Their values are Docker's, in upper case.
import { builder } from '../../../graphql/builder.ts';

export const ServiceModeEnum = builder.enumType('ServiceMode', {
  description: 'REPLICATED or GLOBAL. Jobs made with Docker’s CLI are also shown.',
  values: {
    REPLICATED: { description: 'Runs a fixed number of tasks.' },
    GLOBAL: { description: 'Runs one task on each suitable node.' },
    REPLICATED_JOB: {},
    GLOBAL_JOB: {},
  } as const,
});
export const MountTypeEnum = builder.enumType('MountType', {
  description: 'What is mounted, as in `docker service create --mount type=`.',
  values: {
    BIND: { description: 'A folder of the host. Requires the permission service:privileged.' },
    VOLUME: { description: 'A named or anonymous volume on the node.' },
    TMPFS: {},
  } as const,
});
export const EndpointModeEnum = builder.enumType('EndpointMode', {
  description:
    'How the name of a service resolves (https://docs.docker.com/engine/swarm/networking/#configure-service-discovery).',
  values: {
    VIP: { description: 'One virtual IP address. Needs IPVS in the nodes’ kernels.' },
    DNSRR: { description: 'DNS returns the addresses of all tasks.' },
  } as const,
});
export const PortModeEnum = builder.enumType('PortMode', {
  description: 'Whether a port is published on every node, or only where a task runs.',
  values: {
    INGRESS: { description: 'On every node, through the routing mesh. Needs IPVS.' },
    HOST: { description: 'Only on the nodes that run a task.' },
  } as const,
});
export const PortProtocolEnum = builder.enumType('PortProtocol', {
  description: 'The transport protocol of a port.',
  values: { TCP: {}, UDP: {}, SCTP: {} } as const,
});
export const RestartConditionEnum = builder.enumType('RestartCondition', {
  description: 'When Swarm replaces a task that has ended.',
  values: {
    NONE: {},
    ON_FAILURE: {},
    ANY: {},
  } as const,
});
export const UpdateFailureActionEnum = builder.enumType('UpdateFailureAction', {
  description: 'What Docker does when too many new tasks fail.',
  values: {
    PAUSE: {},
    CONTINUE: {},
    ROLLBACK: {},
  } as const,
});
export const UpdateOrderEnum = builder.enumType('UpdateOrder', {
  description: 'Whether an update stops the old task or starts the new one first.',
  values: { STOP_FIRST: {}, START_FIRST: {} } as const,
});
