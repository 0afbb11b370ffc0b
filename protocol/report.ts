// An agent's report about its host. It is sent after connecting and whenever it changes.
import * as z from 'zod/mini';
import type { DeepReadonly } from './deep-readonly.ts';

const stringSchema = z.string();
/** Makes a field default to null, because reports of earlier versions omit it. */
const nullByDefault = <T extends z.core.SomeType>(schema: T) => z._default(z.nullable(schema), null);

export const localStates = ['INACTIVE', 'PENDING', 'ACTIVE', 'ERROR', 'LOCKED'] as const;

/**
 * Whether an engine in the state `error` runs its node. It keeps that state after it has restarted the
 * node by itself, as after a promotion that first dialled a lost manager, and clears only the message (moby
 * daemon/cluster/noderunner.go, State and handleReadyEvent).
 */
export const hasRecoveredFromError = (
  nodeId: string | null | undefined,
  controlAvailable: boolean,
  error: string | null | undefined,
): boolean => Boolean(nodeId) && (controlAvailable || !error);

const addressSchema = z.object({ interface: stringSchema, address: stringSchema, prefixLength: z.number() });

const engineSchema = z.object({
  id: stringSchema,
  version: stringSchema,
  apiVersion: stringSchema,
  minApiVersion: stringSchema,
  operatingSystem: stringSchema,
  kernelVersion: stringSchema,
  osType: stringSchema,
  architecture: stringSchema,
  cpus: z.number(),
  memoryBytes: z.number(),
  storageDriver: stringSchema,
  /** Such as `iptables` or `nftables`. Engines before 28.0 and earlier agents leave it out. */
  firewallBackend: z.optional(stringSchema),
  /** Absent if the engine runs as root, and from agents of earlier versions. */
  isRootless: z.optional(z.boolean()),
  /** The labels from daemon.json, each as `key=value`. */
  labels: z.array(stringSchema),
});

/** The `Swarm` part of GET /info. */
const swarmSchema = z.object({
  localState: z.enum(localStates),
  nodeId: nullByDefault(stringSchema),
  nodeAddress: nullByDefault(stringSchema),
  controlAvailable: z.boolean(),
  /** Only managers know the cluster id and the digest (SHA-256, hex) of the root certificate. */
  clusterId: nullByDefault(stringSchema),
  caDigest: nullByDefault(stringSchema),
  remoteManagers: z.array(z.object({ nodeId: stringSchema, address: stringSchema })),
  error: nullByDefault(stringSchema),
});

/** The kernel features that swarm networks need. True means loaded or loadable, and null means unknown. */
const kernelSchema = z.object({
  /** CONFIG_IP_VS: virtual IPs and the ingress network. */
  ipvs: nullByDefault(z.boolean()),
  /** CONFIG_INET_ESP: encrypted networks. */
  esp: nullByDefault(z.boolean()),
  /** CONFIG_VXLAN: overlay networks. */
  vxlan: nullByDefault(z.boolean()),
});

/** A longer list is not reported, because every agent would send it whenever any node restarts. */
export const maxGossipPeers = 100;

/**
 * - WORKING: the host has the node's address, and the engine listens for gossip.
 * - MISSING: the host lacks the address, which is normal behind NAT.
 * - NOT_LISTENING: the host has the address, but the engine has not opened the gossip port.
 * - PENDING: the agent or the engine has just started, and one of these two faults has not lasted yet.
 */
const addressStateSchema = z.enum(['WORKING', 'MISSING', 'NOT_LISTENING', 'PENDING']);

/** What a swarm member knows about its overlay networks. */
const overlaySchema = z.object({
  /** The MTU of the interface that has the node's address. */
  mtu: z.optional(z.number()),
  /**
   * The addresses of the nodes with which the engine gossips about the ingress network, including its own.
   * Null if there are more than `maxGossipPeers`, and absent if they are unknown.
   */
  gossipPeers: z.optional(z.nullable(z.array(stringSchema).check(z.maxLength(maxGossipPeers)))),
  /** Absent if the agent does not share the network of its engine, and from agents of earlier versions. */
  addressState: z.optional(addressStateSchema),
});

/** Identifies one start of the engine. */
const engineStartSchema = z.object({
  /** A different marker proves a restart. */
  marker: stringSchema.check(z.maxLength(100)),
  /** Whether every restart changes the marker. */
  isReliable: z.boolean(),
  /** Identifies the agent's event stream. While that stays open, the engine has not restarted. */
  streamId: stringSchema.check(z.maxLength(100)),
});

export const reportSchema = z.object({
  agentVersion: stringSchema.check(z.maxLength(50)),
  /** The version of Node.js that runs the agent. Agents of earlier versions leave it out. */
  runtimeVersion: z.optional(stringSchema.check(z.maxLength(50))),
  hostname: stringSchema.check(z.maxLength(255)),
  /** Changes when the machine reboots. */
  bootId: stringSchema.check(z.maxLength(100)),
  /** The commands that this agent executes, plus `services:privileged` if that is allowed. */
  allow: z.array(stringSchema).check(z.maxLength(100)),
  /** See capabilities.ts. Agents up to 0.2.0 leave it out. */
  capabilities: z.optional(z.array(stringSchema).check(z.maxLength(100))),
  /** The server URLs that the agent tries. Agents of earlier versions leave it out. */
  servers: z.optional(z.array(stringSchema)),
  addresses: z.array(addressSchema).check(z.maxLength(1_000)),
  /** Null while the engine does not respond. `engineFailure` then has the reason. */
  engine: nullByDefault(engineSchema),
  /** Absent until the agent has read it, and from agents of earlier versions. */
  engineStart: z.optional(engineStartSchema),
  engineFailure: nullByDefault(stringSchema.check(z.maxLength(1_000))),
  /** The parts of `engineFailure`. Agents of earlier versions leave it out. */
  engineError: z.optional(
    z.object({ code: stringSchema.check(z.maxLength(100)), message: stringSchema.check(z.maxLength(1_000)) }),
  ),
  swarm: nullByDefault(swarmSchema),
  kernel: nullByDefault(kernelSchema),
  /** Absent outside a swarm, and from agents of earlier versions. */
  overlay: z.optional(overlaySchema),
  /** The node for which the agent has stored the command HoldPins. Absent without that order. */
  pinHoldNodeId: z.optional(stringSchema.check(z.maxLength(100))),
});

export type HostReport = DeepReadonly<z.infer<typeof reportSchema>>;
export type EngineReport = NonNullable<HostReport['engine']>;
export type EngineStartReport = NonNullable<HostReport['engineStart']>;
export type SwarmReport = NonNullable<HostReport['swarm']>;
export type KernelReport = NonNullable<HostReport['kernel']>;
export type OverlayReport = NonNullable<HostReport['overlay']>;
export type AddressState = z.infer<typeof addressStateSchema>;
export type HostAddress = HostReport['addresses'][number];
