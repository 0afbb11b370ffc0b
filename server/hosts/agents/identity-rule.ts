// Decides which agent may represent a host. A host's identity is its agent's key bound to its engine id, and
// a copy of either is detected.

import type { ParsedRequest } from '../../../protocol/messages.ts';
import type { HostReport } from '../../../protocol/report.ts';
import { systemActor } from '../../audit/actor.ts';
import { Failure, remedy } from '../../platform/failure.ts';
import { createKeyedMutex } from '../../platform/keyed-mutex.ts';
import { nextStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import { describeMachine, formatAgentCopyReset } from '../copies.ts';
import type { HostDeps } from '../deps.ts';
import type { Host, Quarantine } from '../host.ts';
import { toHostReference } from '../host-reference.ts';
import { readMachineNames } from '../renames.ts';
import type { AgentConnection } from './agent-connections.ts';

export type IdentityRule = {
  /**
   * Opens or rejects the connection of an agent that has proved the host's key. If the key is already
   * connected: with the same engine and boot id, the newest connection wins. With another boot id, the newer
   * one is admitted only if the older one does not respond, because otherwise the key is in use twice. With
   * another engine, only a swarm member without a responding connection is admitted. Its first report, which an
   * agent sends before it takes commands, then decides.
   * @throws Failure HOST_QUARANTINED, ENGINE_CLAIMED, or UNAUTHENTICATED if the host was revoked meanwhile.
   */
  admit(
    hostId: string,
    claim: Pick<ParsedRequest<'attach'>, 'bootId' | 'engineId' | 'hostname'> & {
      sourceAddress: string | null;
    },
    connection: AgentConnection,
  ): Promise<Host>;
  /**
   * Accepts a new engine id only from the swarm node that the host already is.
   * @throws Failure HOST_QUARANTINED or ENGINE_CLAIMED, and closes the connection.
   */
  checkReportedEngine(hostId: string, report: HostReport): Promise<void>;
};

const hostQuarantined = (host: Host, { message }: Quarantine, hosts: readonly Host[]): Failure =>
  new Failure(
    'HOST_QUARANTINED',
    `host ${host.name} is in quarantine: ${message}`,
    remedy(
      `${formatAgentCopyReset(host)}. Then run releaseHost. If the key may be stolen: revoke the host and enrol it again`,
      nextStep(`${formatAgentCopyReset(host)}. Then release the host`, skep.releaseHost(host)),
      nextStep(
        'If the key may be stolen, revoke the host and enrol it again',
        skep.revokeHost(toHostReference(host, hosts)),
      ),
    ),
  );

/**
 * A few reconnects can mean a bad network. Copies of a running machine replace each other immediately and
 * repeatedly.
 */
const maxReplacements = 3;
const replacementWindowMs = 30_000;

export const createIdentityRule = ({
  hosts,
  agentConnections,
  commands,
  audit,
  clock,
  log,
}: HostDeps): IdentityRule => {
  /**
   * Decisions are serialized per host, so that two new connections cannot both find the older one
   * unresponsive.
   */
  const runExclusive = createKeyedMutex();

  /** The times at which a live connection was replaced, by host. */
  const replacementTimes = new Map<string, number[]>();
  const isReplacedOften = (hostId: string): boolean => {
    const now = clock.monotonicMs();
    const times = [...(replacementTimes.get(hostId) ?? []), now].filter(
      (time) => now - time < replacementWindowMs,
    );
    replacementTimes.set(hostId, times);
    return times.length > maxReplacements;
  };

  const quarantine = async (
    host: Host,
    details: Omit<Quarantine, 'at'>,
    bootIds: readonly string[],
  ): Promise<Failure> => {
    const at = clock.now();
    const entry: Quarantine = { ...details, at };
    await hosts.change(host.id, { quarantine: entry }, null, async (tx, emit) => {
      await audit.append(tx, emit, {
        phase: 'OBSERVED',
        action: 'quarantineHost',
        actor: systemActor,
        targets: [{ kind: 'HOST', id: host.id, name: host.name }],
        input: { reason: details.reason, engine: details.engineId, bootIds },
      });
    });
    agentConnections.get(host.id)?.close(4403, 'quarantined');
    const failure = hostQuarantined({ ...host, quarantine: entry }, entry, hosts.list());
    commands.abandon(host.id, failure);
    log.error({ host: host.id, name: host.name, reason: details.reason }, 'a host is in quarantine');
    return failure;
  };

  const quarantineEngine = (
    host: Host,
    engineId: string,
    bootId: string,
    machine: string,
  ): Promise<Failure> => {
    const message = `its key came from engine ${engineId} instead of ${host.engineId}, on ${machine}; the key was copied, or Docker was reinstalled`;
    return quarantine(host, { reason: 'ENGINE_CHANGED', message, machine, engineId }, [bootId]);
  };

  /** Binds a host's first engine. The registry rejects one that belongs to another host. */
  const bindFirstEngine = async (host: Host, engineId: string | null): Promise<Host> =>
    host.engineId === null && engineId !== null ? hosts.change(host.id, { engineId }) : host;

  /** Reports without a node replace the stored one, and only the hosts of a known cluster have a membership. */
  const lastNodeIds = new Map<string, string>();
  hosts.onChange(({ id, report }, before) => {
    const nodeId = before?.report?.swarm?.nodeId;
    if (nodeId && !report?.swarm?.nodeId) lastNodeIds.set(id, nodeId);
  });
  hosts.onRemove((id) => {
    lastNodeIds.delete(id);
    replacementTimes.delete(id);
  });
  const getLastNodeId = ({ id, report, membership }: Host): string | undefined =>
    report?.swarm?.localState === 'INACTIVE'
      ? undefined
      : report?.swarm?.nodeId || lastNodeIds.get(id) || membership?.nodeId;

  /** An upgrade from Engine 20.10 changes the engine's id, but not the node's. */
  const checkEngine = async (host: Host, report: HostReport): Promise<void> => {
    const { engine, swarm, bootId, hostname } = report;
    if (!engine || engine.id === host.engineId) return;
    const nodeId = getLastNodeId(host);
    // An engine that is locked or still starting names its node in a later report.
    if (nodeId && !swarm?.nodeId && swarm?.localState !== 'INACTIVE') return;
    if (!nodeId || swarm?.nodeId !== nodeId)
      throw await quarantineEngine(
        host,
        engine.id,
        bootId,
        describeMachine(hostname, readMachineNames(report).address?.address),
      );
    await hosts.change(host.id, { engineId: engine.id }, null, async (tx, emit) => {
      await audit.append(tx, emit, {
        phase: 'OBSERVED',
        action: 'engineChanged',
        actor: systemActor,
        targets: [{ kind: 'HOST', id: host.id, name: host.name }],
        input: { previousEngine: host.engineId, engine: engine.id, version: engine.version, node: nodeId },
      });
    });
  };

  const requireActiveHost = (hostId: string): Host => {
    const host = hosts.find(hostId);
    if (!host || host.revokedAt)
      throw new Failure('UNAUTHENTICATED', 'the host is unknown or revoked', 'enrol it again');
    if (host.quarantine) throw hostQuarantined(host, host.quarantine, hosts.list());
    return host;
  };

  return {
    admit: (hostId, { bootId, engineId, hostname, sourceAddress }, connection) =>
      runExclusive(hostId, async () => {
        const host = await bindFirstEngine(requireActiveHost(hostId), engineId);
        const older = agentConnections.get(hostId);
        const machine = describeMachine(hostname, sourceAddress);
        if (
          engineId !== null &&
          engineId !== host.engineId &&
          (!getLastNodeId(host) || (await older?.probe()))
        )
          throw await quarantineEngine(host, engineId, bootId, machine);
        const isSameBoot = older?.bootId === bootId;
        if (older && (!isSameBoot || isReplacedOften(hostId)) && (await older.probe())) {
          replacementTimes.delete(hostId);
          const first = readMachineNames(host.report);
          const machines = `first ${describeMachine(first.hostname ?? host.name, first.address?.address)}, then ${machine}`;
          throw await quarantine(
            host,
            {
              reason: 'KEY_USED_TWICE',
              message: isSameBoot
                ? `two agents with its key keep replacing each other (${machines}); its machine was probably cloned while running`
                : `two agents use its key at the same time, from machines that started at different times (${machines})`,
              // Of two that keep replacing each other, either can be the last.
              ...(!isSameBoot && { machine }),
              engineId,
            },
            [older.bootId, bootId],
          );
        }
        // There is no await between the check and opening the connection, so either a revocation finds the
        // connection or this check finds the revocation.
        requireActiveHost(hostId);
        agentConnections.open(connection);
        return hosts.change(hostId, { status: 'CONNECTED', lastSeenAt: clock.now() });
      }),
    checkReportedEngine: (hostId, report) =>
      runExclusive(hostId, async () => {
        try {
          await checkEngine(
            await bindFirstEngine(requireActiveHost(hostId), report.engine?.id ?? null),
            report,
          );
        } catch (error) {
          if (error instanceof Failure) agentConnections.get(hostId)?.close(4403, error.code);
          throw error;
        }
      }),
  };
};
