// Results of the commands for a swarm's networks.
import * as z from 'zod/mini';
import { stringMap, strings } from './common.ts';

const subnet = z.object({
  subnet: z.string(),
  gateway: z.nullable(z.string()),
  ipRange: z.nullable(z.string()),
});
export type Subnet = z.infer<typeof subnet>;

const network = z.object({
  id: z.string(),
  name: z.string(),
  /** Empty until the swarm has allocated the network's addresses, which may never happen. */
  driver: z.string(),
  scope: z.string(),
  attachable: z.boolean(),
  encrypted: z.boolean(),
  ingress: z.boolean(),
  internal: z.boolean(),
  ipv6: z.boolean(),
  subnets: z.array(subnet),
  labels: stringMap,
  /** The options of its driver and IPAM driver, except `encrypted`. Omitted if there are none, and by older agents. */
  optionNames: z.optional(strings),
  /** Only with `withOptions`, and not from older agents. */
  driverOptions: z.optional(stringMap),
  ipamDriver: z.optional(z.string()),
});
export type Network = z.infer<typeof network>;

const attachedService = z.object({
  id: z.string(),
  name: z.string(),
  mode: z.string(),
  networks: z.array(z.object({ id: z.string(), aliases: strings, virtualIp: z.nullable(z.string()) })),
});
export type AttachedService = z.infer<typeof attachedService>;

export const readNetworksResult = z.object({
  networks: z.array(network),
  services: z.array(attachedService),
});

export const createNetworkResult = z.object({ networkId: z.string() });
