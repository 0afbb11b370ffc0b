// What an agent tells of its host: sent after each connection, then when it changes.
import * as z from 'zod/mini';
import type { DeepReadonly } from './fixed.ts';

const text = z.string();
/** Null where it is left out, as in reports of earlier versions. */
const maybe = <T extends z.core.SomeType>(shape: T) => z._default(z.nullable(shape), null);

export const localStates = ['INACTIVE', 'PENDING', 'ACTIVE', 'ERROR', 'LOCKED'] as const;

const address = z.object({ interface: text, address: text, prefixLength: z.number() });

const engine = z.object({
  id: text,
  version: text,
  apiVersion: text,
  minApiVersion: text,
  operatingSystem: text,
  kernelVersion: text,
  osType: text,
  architecture: text,
  cpus: z.number(),
  memoryBytes: z.number(),
  storageDriver: text,
  /** Such as `iptables` or `nftables`. Engines before 28.0 and earlier agents leave it out. */
  firewallBackend: z.optional(text),
  /** Of daemon.json, each `key=value`. */
  labels: z.array(text),
});

/** The `Swarm` part of GET /info. */
const swarm = z.object({
  localState: z.enum(localStates),
  nodeId: maybe(text),
  nodeAddress: maybe(text),
  controlAvailable: z.boolean(),
  /** Only managers know it, and the digest (SHA-256, hex) of its root certificate. */
  clusterId: maybe(text),
  caDigest: maybe(text),
  remoteManagers: z.array(z.object({ nodeId: text, address: text })),
  error: maybe(text),
});

/** What swarm networks need of the kernel, loaded or loadable. Null: it cannot be told. */
const kernel = z.object({
  /** CONFIG_IP_VS: virtual IPs and the ingress network. */
  ipvs: maybe(z.boolean()),
  /** CONFIG_INET_ESP: encrypted networks. */
  esp: maybe(z.boolean()),
  /** CONFIG_VXLAN: overlay networks. */
  vxlan: maybe(z.boolean()),
});

export const report = z.object({
  agentVersion: text.check(z.maxLength(50)),
  hostname: text.check(z.maxLength(255)),
  /** Changes when the machine is started anew. */
  bootId: text.check(z.maxLength(100)),
  /** Commands that this agent carries out, and `services:privileged`. */
  allow: z.array(text).check(z.maxLength(100)),
  /** The server URLs that the agent tries. Agents of earlier versions leave it out. */
  servers: z.optional(z.array(text)),
  addresses: z.array(address).check(z.maxLength(1_000)),
  /** Null while the engine does not answer, with the reason beside it. */
  engine: maybe(engine),
  engineFailure: maybe(text.check(z.maxLength(1_000))),
  /** The parts of `engineFailure`. Agents of earlier versions leave it out. */
  engineError: z.optional(
    z.object({ code: text.check(z.maxLength(100)), message: text.check(z.maxLength(1_000)) }),
  ),
  swarm: maybe(swarm),
  kernel: maybe(kernel),
});

export type Report = DeepReadonly<z.infer<typeof report>>;
export type EngineReport = NonNullable<Report['engine']>;
export type SwarmReport = NonNullable<Report['swarm']>;
export type KernelReport = NonNullable<Report['kernel']>;
export type Address = Report['addresses'][number];
