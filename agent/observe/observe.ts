// Builds the host report: the engine, its swarm membership and the network addresses.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { hostname as osHostname, release } from 'node:os';
import { capabilityNames } from '../../protocol/capabilities.ts';
import {
  type EngineReport,
  type EngineStartReport,
  type HostAddress,
  type HostReport,
  type KernelReport,
  localStates,
  type SwarmReport,
} from '../../protocol/report.ts';
import { CommandFailure } from '../commands/failure.ts';
import type { Engine } from '../engine/engine.ts';
import type { EngineInfo } from '../engine/engine-schemas.ts';
import type { ReadInfo } from './info-reader.ts';
import { readInterfaces } from './interfaces.ts';
import { readKernel } from './kernel.ts';
import type { ObserveOverlay } from './overlay.ts';

/** Reads the host's state. An unresponsive engine is part of the report rather than an error. */
export type ObserveHost = (options?: { isRoutine?: boolean }) => Promise<HostReport>;

/**
 * @param extraAddresses - addresses that no interface shows, for example behind NAT
 * @param interfaces - the interfaces to report, or null for all
 * @param hostname - overrides the engine's hostname
 */
export function createHostObserver({
  engine,
  readInfo,
  agentVersion,
  allow,
  servers,
  extraAddresses,
  interfaces,
  hostname,
  observeOverlay,
  observeEngineStart,
  getPinHoldNodeId = () => undefined,
  bootId = readBootId(),
}: {
  engine: Engine;
  readInfo: ReadInfo;
  agentVersion: string;
  allow: readonly string[];
  servers: readonly string[];
  extraAddresses: readonly HostAddress[];
  interfaces: ReadonlySet<string> | null;
  hostname: string | undefined;
  observeOverlay: ObserveOverlay;
  observeEngineStart: () => EngineStartReport | undefined;
  getPinHoldNodeId?: () => string | undefined;
  bootId?: string | undefined;
}): ObserveHost {
  let engineName: string | undefined;
  let lastVersion: { key: string; apiVersion: string; minApiVersion: string } | undefined;

  // Describes the agent's kernel. An engine in a virtual machine, for example, runs on a different one.
  let kernel: KernelReport | undefined;
  const getKernelReport = ({ KernelVersion }: EngineInfo): KernelReport | null => {
    if (KernelVersion !== release()) return null;
    kernel ??= readKernel({ release: release() });
    return kernel;
  };

  // /version cannot change while the engine's id and version stay.
  const getApiVersions = async (info: EngineInfo): Promise<{ apiVersion: string; minApiVersion: string }> => {
    const key = `${info.ID} ${info.ServerVersion}`;
    if (lastVersion?.key !== key) {
      const { ApiVersion: apiVersion, MinAPIVersion: minApiVersion } = await engine.version();
      lastVersion = { key, apiVersion, minApiVersion };
    }
    return lastVersion;
  };

  return async ({ isRoutine = false } = {}) => {
    const pinHoldNodeId = getPinHoldNodeId();
    const host = {
      agentVersion,
      runtimeVersion: process.versions.node,
      bootId,
      allow,
      capabilities: capabilityNames,
      servers,
      addresses: [...listLocalAddresses(interfaces), ...extraAddresses],
      ...(pinHoldNodeId && { pinHoldNodeId }),
    };
    try {
      const info = await readInfo(isRoutine);
      const versions = await getApiVersions(info);
      engineName = info.Name;
      const engineStart = observeEngineStart();
      const overlay = observeOverlay(info.Swarm, engineStart?.streamId);
      return {
        ...host,
        hostname: hostname ?? engineName,
        engine: toEngineReport(info, versions),
        engineFailure: null,
        swarm: toSwarmReport(info),
        kernel: getKernelReport(info),
        ...(overlay && { overlay }),
        ...(engineStart && { engineStart }),
      };
    } catch (error) {
      if (!(error instanceof CommandFailure)) throw error;
      return {
        ...host,
        hostname: hostname ?? engineName ?? osHostname(),
        engine: null,
        ...engineFailureFields(error),
        swarm: null,
        kernel: kernel ?? null,
      };
    }
  };
}

function toEngineReport(
  info: EngineInfo,
  versions: { apiVersion: string; minApiVersion: string },
): EngineReport {
  return {
    id: info.ID,
    version: info.ServerVersion,
    apiVersion: versions.apiVersion,
    minApiVersion: versions.minApiVersion,
    operatingSystem: info.OperatingSystem,
    kernelVersion: info.KernelVersion,
    osType: info.OSType,
    architecture: info.Architecture,
    cpus: info.NCPU,
    memoryBytes: info.MemTotal,
    storageDriver: info.Driver,
    ...(info.FirewallBackend?.Driver && { firewallBackend: info.FirewallBackend.Driver }),
    ...(info.SecurityOptions?.includes('name=rootless') && { isRootless: true }),
    labels: info.Labels ?? [],
  };
}

// An engine with this setting refuses a join, and does not start as a member (moby daemon/config, IsSwarmCompatible).
function findIncompatibility({ LiveRestoreEnabled: liveRestore }: EngineInfo): string | null {
  return liveRestore ? '--live-restore daemon configuration is incompatible with swarm mode' : null;
}

function toSwarmReport(info: EngineInfo): SwarmReport {
  const { Swarm: swarm } = info;
  const trustRoot = swarm.Cluster?.TLSInfo?.TrustRoot;
  return {
    localState: localStates.find((state) => state === swarm.LocalNodeState.toUpperCase()) ?? 'ERROR',
    nodeId: swarm.NodeID || null,
    nodeAddress: swarm.NodeAddr || null,
    controlAvailable: swarm.ControlAvailable,
    clusterId: swarm.Cluster?.ID || null,
    caDigest: trustRoot ? createHash('sha256').update(trustRoot).digest('hex') : null,
    // The engine returns these in varying order, so they are sorted to avoid false changes.
    remoteManagers: (swarm.RemoteManagers ?? [])
      .map(({ NodeID: nodeId, Addr: address }) => ({ nodeId, address }))
      .sort((left, right) => compare(left.nodeId + left.address, right.nodeId + right.address)),
    error: swarm.Error || findIncompatibility(info),
  };
}

// Loopback and link-local addresses are omitted: they reach no other host, and every container adds and
// removes a link-local one.
function listLocalAddresses(interfaces: ReadonlySet<string> | null): HostAddress[] {
  if (interfaces?.size === 0) return [];
  return Object.entries(readInterfaces())
    .filter(([name]) => interfaces === null || interfaces.has(name))
    .flatMap(([name, addresses = []]) =>
      addresses
        .filter(({ internal, address }) => !internal && !/^(?:fe[89ab]|169\.254\.)/i.test(address))
        .map(({ address, cidr }) => ({
          interface: name,
          address,
          prefixLength: Number(cidr?.split('/')[1] ?? 0),
        })),
    )
    .sort((left, right) => compare(left.interface + left.address, right.interface + right.address));
}

export function readBootId(): string {
  try {
    return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
  } catch {
    return 'unknown';
  }
}

function compare(left: string, right: string): number {
  return left < right ? -1 : left > right ? 1 : 0;
}

export function engineFailureFields({
  code,
  message,
}: {
  code: string;
  message: string;
}): Pick<HostReport, 'engineFailure' | 'engineError'> {
  return { engineFailure: `${code}: ${message}`, engineError: { code, message } };
}
