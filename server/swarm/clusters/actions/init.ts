// The initCluster action runs `docker swarm init` on a host.
// https://docs.docker.com/reference/cli/docker/swarm/init/

import * as z from 'zod';
import { sh } from '../../../../shared/shell-quote.ts';
import { findHost, getReachableHost } from '../../../hosts/actions.ts';
import { findOnlyAddress, stripPort } from '../../../hosts/addresses.ts';
import type { AgentConnections } from '../../../hosts/agents/agent-connections.ts';
import { changeHost } from '../../../hosts/agents/commands.ts';
import { insertExpectations } from '../../../hosts/agents/expectations.ts';
import type { Host } from '../../../hosts/host.ts';
import { toHostReference } from '../../../hosts/host-reference.ts';
import { checkAddressPool } from '../../../hosts/preflight/address-pool.ts';
import { checkFirewallBackends, checkRootless } from '../../../hosts/preflight/check-hosts.ts';
import { formatSettingRemedy, getSwarmIncompatibility } from '../../../hosts/preflight/engine-faults.ts';
import { refreshReport } from '../../../hosts/refresh-report.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { defineAction, type ResolvedAction } from '../../../operations/action.ts';
import { optional } from '../../../operations/input.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import type { Guard, Operation, Warning } from '../../../operations/operation.ts';
import { markUnchanged, predictUnchanged } from '../../../operations/unchanged.ts';
import { waitUntilObserved } from '../../../operations/wait.ts';
import type { Database } from '../../../platform/database/database.ts';
import { Failure, nameTaken } from '../../../platform/failure.ts';
import { hostSubject } from '../../../platform/finding.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { anyValue, joinedPath } from '../changes/attribution.ts';
import type { Cluster } from '../cluster.ts';
import { findEngineFault } from '../health/host-faults.ts';
import { type ClusterDiscovery, defaultClusterName } from '../observe/discover.ts';
import type { Clusters } from '../registry.ts';
import { isConsistentProtection, protectionFields, protectionIssue, setProtection } from './protection.ts';
import { type InitSettings, validateRepeatedInit } from './repeated-init.ts';
import {
  canRevealUnlockKey,
  newUnlockKeyWarning,
  storeNewUnlockKey,
  type UnlockKeyDeps,
} from './store-unlock-key.ts';

export const clusterNameSchema = z.string().trim().min(1).max(100);
const addressSchema = z.string().trim().min(1).max(255);

/** Input fields that select the addresses a host uses in the swarm. */
export const joinAddressFields = {
  advertiseAddr: optional(addressSchema),
  listenAddr: optional(addressSchema),
  dataPathAddr: optional(addressSchema),
};

/** Input fields for settings that can be set only when a swarm is created. */
export const swarmInitFields = {
  dataPathPort: optional(z.number().int().min(1_024).max(49_151)),
  defaultAddrPool: optional(z.array(z.string().min(1)).min(1).max(100)),
  subnetSize: optional(z.number().int().min(1).max(30)),
};

const inputSchema = z
  .object({
    host: referenceSchema,
    name: optional(clusterNameSchema),
    ...joinAddressFields,
    ...swarmInitFields,
    autolock: optional(z.boolean()),
    ...protectionFields,
  })
  .refine(isConsistentProtection, protectionIssue);

/** Docker's default: the manager's port on all addresses. */
export const defaultListenAddr = '0.0.0.0:2377';

/** Returns a guard if the host does not have this IP or interface. The address may include a port. */
export const checkAddressIsLocal = (host: Host, address: string | null): Guard[] => {
  if (address === null || !host.report) return [];
  const bare = stripPort(address);
  const isLocal = host.report.addresses.some((local) => local.address === bare || local.interface === bare);
  return isLocal
    ? []
    : [
        {
          guard: 'ADDRESS_NOT_LOCAL',
          message: `host ${host.name} does not have the address ${bare}`,
          subjects: [hostSubject(host)],
        },
      ];
};

/**
 * Returns the host if it can create or join a swarm.
 * @throws Failure if the host is not responding; JOIN_PENDING, SWARM_LOCKED, ALREADY_IN_SWARM,
 * ENGINE_UNSUPPORTED
 */
export const requireFreeHost = (
  deps: { hosts: Hosts; agentConnections: AgentConnections },
  id: string,
): Host => {
  const host = getReachableHost(deps, id);
  const swarm = host.report?.swarm;
  const formatLeaveHint = (): string =>
    sh`run: skep swarm leave --host ${toHostReference(host, deps.hosts.list())}`;
  const problemsHint = 'see what it needs: skep problems';
  // A member that restarts is also pending until it reaches a manager.
  if (swarm?.localState === 'PENDING' && swarm.nodeId === host.membership?.nodeId)
    throw new Failure(
      'JOIN_PENDING',
      `host ${host.name} is in a swarm, and waits for its managers`,
      problemsHint,
    );
  if (swarm?.localState === 'PENDING')
    throw new Failure('JOIN_PENDING', `host ${host.name} is still trying an earlier join`, formatLeaveHint());
  if (swarm?.localState === 'LOCKED')
    throw new Failure(
      'SWARM_LOCKED',
      `host ${host.name} is a manager that needs its unlock key`,
      sh`run: skep swarm unlock --host ${host.name}`,
    );
  // An engine in this state runs no node but is still a member.
  if (swarm?.localState === 'ERROR')
    throw new Failure(
      'ALREADY_IN_SWARM',
      `host ${host.name} is in a swarm, but its engine reports an error: ${swarm.error ?? 'no reason given'}`,
      findEngineFault(host) === 'CERTIFICATE_EXPIRED' ? formatLeaveHint() : problemsHint,
    );
  if (swarm?.localState !== 'INACTIVE')
    throw new Failure('ALREADY_IN_SWARM', `host ${host.name} is already in a swarm`, formatLeaveHint());
  const setting = getSwarmIncompatibility(host);
  if (setting)
    throw new Failure(
      'ENGINE_UNSUPPORTED',
      `the engine of host ${host.name} does not support swarms: ${setting}`,
      formatSettingRemedy(host),
    );
  return host;
};

export const initClusterMutation = defineMutation('initCluster', 'cluster:init', inputSchema);

type Plan = Omit<InitSettings, 'advertiseAddr' | 'listenAddr' | 'autolock'> & {
  host: string;
  advertiseAddr: string;
  listenAddr: string;
  autolock: boolean;
  /** The input without defaults. Plans of 0.3.0 and earlier lack it. */
  requested?: InitSettings;
  /** Set during validation if the host is already a manager of this cluster, with the requested settings. */
  existingClusterId?: string;
  /** Set during validation if the caller may not read the unlock key of the new cluster. */
  storesKey?: true;
};

const findOwnCluster = (clusters: Clusters, { report }: Host): Cluster | null =>
  report?.swarm?.nodeId ? clusters.findByNode(report.swarm.nodeId) : null;

/** The command cannot carry this expectation, because the cluster has no id before it has run. */
const expectFirstNode = (
  db: Database,
  operation: Operation,
  clusterId: string,
  hostId: string,
): Promise<void> =>
  db.write(async ({ $sql }) =>
    insertExpectations($sql, [{ clusterId, subjectId: hostId, path: joinedPath, value: anyValue }], {
      operationId: operation.id,
      commandId: null,
      createdAt: operation.startedAt,
    }),
  );

export const initClusterAction = (
  deps: UnlockKeyDeps & {
    db: Database;
    hosts: Hosts;
    agentConnections: AgentConnections;
    discover: ClusterDiscovery;
  },
  checkNoLeftoverTasks: (host: Host) => Promise<Warning[]>,
) => {
  const { clusters, hosts, agentConnections, commands, read, discover, scopeOf } = deps;
  return defineAction({
    ...initClusterMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    namedTargets: ({ host }) => [{ kind: 'HOST', name: host }],
    resolve: async ({ host: hostId, ...requested }, requester): Promise<ResolvedAction<Plan>> => {
      const host = findHost(hosts, hostId, scopeOf(requester));
      const advertiseAddr =
        requested.advertiseAddr ??
        (host.report && findOnlyAddress(host.report)) ??
        host.report?.swarm?.nodeAddress;
      if (!advertiseAddr)
        throw new Failure(
          'INVALID_ARGUMENT',
          `host ${host.name} has no address, or more than one`,
          'set advertiseAddr',
        );
      return {
        clusterId: null,
        plan: {
          host: hostId,
          ...requested,
          advertiseAddr,
          listenAddr: requested.listenAddr ?? defaultListenAddr,
          autolock: requested.autolock ?? false,
          requested,
        },
        targets: [{ kind: 'HOST', id: host.id, name: host.name }],
        locks: [`host:${host.id}`, ...(requested.name ? [`name:${requested.name}`] : [])],
      };
    },
    isReachable: async ({ host }) => agentConnections.get(host) !== null,
    validate: async (plan, operation) => {
      const reported = getReachableHost(deps, plan.host);
      if (reported.report?.swarm?.localState !== 'INACTIVE') await refreshReport(commands, reported);
      const member = getReachableHost(deps, plan.host);
      const existing = findOwnCluster(clusters, member);
      if (existing) {
        await validateRepeatedInit(deps, member, existing, plan.requested ?? plan);
        plan.existingClusterId = existing.id;
        operation.clusterId = existing.id;
        predictUnchanged(operation, [member]);
        return undefined;
      }
      const host = requireFreeHost(deps, plan.host);
      if (clusters.list().some(({ name }) => name === plan.name)) throw nameTaken(plan.name, 'cluster');
      if (plan.autolock && !canRevealUnlockKey(deps, operation, null)) plan.storesKey = true;
      return {
        guards: checkAddressIsLocal(host, plan.advertiseAddr),
        warnings: [
          ...(await checkNoLeftoverTasks(host)),
          ...[
            ...checkAddressPool([host], plan),
            ...checkFirewallBackends([host]),
            ...checkRootless([host]),
          ].map(({ code, message, remedy }) => ({
            code,
            message: `${message}; ${remedy}`,
            target: host.id,
          })),
          {
            code: 'SINGLE_MANAGER',
            message: 'the cluster has only one manager; if you lose it, you lose the cluster. Use three',
            target: host.id,
          },
          ...(plan.storesKey ? [newUnlockKeyWarning(null, true)] : []),
        ],
      };
    },
    execute: async (
      run,
      { host: hostId, name, requested: _, existingClusterId, storesKey, protectData, protection, ...args },
    ) => {
      if (existingClusterId !== undefined)
        return run.forEachTarget(async (target) => markUnchanged(run, target));
      const release = discover.claim(hostId);
      try {
        await run.forEachTarget(async () => {
          const created = await run.step('init', hostId, async () => {
            await changeHost(commands, { run, hostId, step: 'init', body: { kind: 'InitSwarm', ...args } });
            // The host's report decides the result, even after an unknown outcome.
            return waitUntilObserved(
              run,
              async () => {
                const swarm = hosts.find(hostId)?.report?.swarm;
                return (
                  swarm?.controlAvailable &&
                  swarm.clusterId &&
                  swarm.nodeId && {
                    clusterId: swarm.clusterId,
                    nodeId: swarm.nodeId,
                    caDigest: swarm.caDigest,
                  }
                );
              },
              () =>
                new Failure(
                  'OUTCOME_UNKNOWN',
                  'the host did not report its new swarm in time',
                  'check the host: skep host ls',
                ),
              { intervalMs: 20 },
            );
          });
          run.operation.clusterId = created.clusterId;
          const { clusterId, nodeId } = created;
          await run.step('observe', hostId, async () => {
            if (!clusters.find(clusterId)) {
              await expectFirstNode(deps.db, run.operation, clusterId, hostId);
              await clusters.create({
                id: clusterId,
                name: name ?? defaultClusterName(clusterId),
                adopted: true,
                caDigest: created.caDigest,
              });
            }
            await setProtection(clusters, run, clusterId, { protectData, protection });
            await hosts.change(hostId, { membership: { nodeId, clusterId } }, run.operation.id);
            if (storesKey) await storeNewUnlockKey(deps, run, clusterId, null);
            await waitUntilObserved(
              run,
              async () => {
                const { nodes } = await read.fresh(clusterId);
                const node = nodes.find(({ id }) => id === nodeId);
                return node?.status.state === 'READY' && node.managerStatus?.leader;
              },
              () =>
                new Failure(
                  'NOT_OBSERVED',
                  'the new manager did not become a Ready leader in time',
                  'check the cluster: skep cluster ls',
                ),
            );
          });
        });
      } finally {
        release();
      }
    },
  });
};
