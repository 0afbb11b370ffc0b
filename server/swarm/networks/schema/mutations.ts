// Mutations of networks.
import { builder } from '../../../graphql/builder.ts';
import { operationMutation } from '../../../operations/schema/operation-mutation.ts';
import { LabelInput } from '../../nodes/schema/inputs.ts';
import { createNetworkMutation } from '../create.ts';
import { removeNetworkMutation } from '../remove.ts';

const NetworkSubnetInput = builder.inputType('NetworkSubnetInput', {
  description: 'An address range for a new network.',
  fields: (t) => ({
    subnet: t.string({ required: true, description: 'As a CIDR, such as 10.20.0.0/24.' }),
    gateway: t.string({ description: 'An address in the subnet. Default: the first.' }),
    ipRange: t.string({ description: 'Part of the subnet to take addresses from. Default: all of it.' }),
  }),
});

operationMutation(createNetworkMutation, {
  description:
    'Creates an overlay network and waits until the swarm has assigned its subnets. Safety check: KERNEL_LACKS_ESP. Warnings: KERNEL_ESP_UNKNOWN (encryption may not work on every host), KERNEL_LACKS_VXLAN, SUBNET_OF_HOSTS (hosts have addresses in the subnet), IPV6_SUBNET_FAILS (Docker 28 and later do not allocate it), MTU_LOW (its packets are too large for some hosts). Codes: NAME_TAKEN, SUBNET_TAKEN.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    name: t.string({
      required: true,
      description: 'At most 63 letters and digits, with `-` and `_` between them.',
    }),
    attachable: t.boolean({
      description: 'Containers without a service can join. Default false.',
    }),
    encrypted: t.boolean({
      description:
        'Encrypt traffic between hosts with IPsec. Every host’s kernel needs ESP, see Host.kernel. Default false.',
    }),
    internal: t.boolean({ description: 'No access to outside networks. Default false.' }),
    ipv6: t.boolean({ description: 'Requires an IPv6 subnet. Default false.' }),
    subnets: t.field({
      type: [NetworkSubnetInput],
      description: 'At most 20. Default: one from the swarm’s address pool.',
    }),
    labels: t.field({ type: [LabelInput], description: 'If a key appears twice, the last one counts.' }),
    spec: t.field({
      type: 'JSON',
      description:
        'Fields of Docker’s own request that have none here, such as `Options` and `IPAM`. They replace what the other fields say. See https://docs.docker.com/reference/api/engine/version/v1.51/#tag/Network/operation/NetworkCreate',
    }),
  }),
});
operationMutation(removeNetworkMutation, {
  description:
    'Removes an unused network and waits until a manager no longer lists it. Codes: IN_USE (names the services), NETWORK_NEEDED (the ingress network).',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    network: t.string({ required: true, description: 'Full id or exact name.' }),
  }),
});
