// The preflight action checks whether hosts are fit for a swarm before they create or join one.

import * as z from 'zod';
import { hints } from '../../../shared/hints.ts';
import { defineAction } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { Failure } from '../../platform/failure.ts';
import { findHost, type GetClusterScope, getReachableHost } from '../actions.ts';
import { listCandidateAddresses } from '../addresses.ts';
import type { AgentConnections } from '../agents/agent-connections.ts';
import type { HostDeps } from '../deps.ts';
import { getHostClusterId, getUnreachableFailure, type Host } from '../host.ts';
import { checkAddressPool, checkNetworkSubnets, type ListClusterNetworks } from './address-pool.ts';
import { checkBlockedPorts, checkTakenPorts, checkUntestedPorts } from './blocked-ports.ts';
import {
  checkEngineSettings,
  checkFirewallBackends,
  checkHostnames,
  checkHosts,
  checkKernels,
  type HostAddresses,
  resolveHostAddresses,
} from './check-hosts.ts';
import { defaultDataPathPort, managerPort, planProbeLinks } from './pairs.ts';
import type { ProbeEnd, ProbePorts, ProbeReport } from './probe-ports.ts';
import {
  aboutHost,
  type Finding,
  type Readiness,
  type ReadyHost,
  type ReadyLink,
  warningFinding,
} from './readiness.ts';

const address = z.string().trim().min(1).max(255);

const inputSchema = z
  .object({
    cluster: optional(z.string().min(1)),
    hosts: z
      .array(
        z.object({
          host: z.string().min(1),
          advertiseAddr: optional(address),
          dataPathAddr: optional(address),
        }),
      )
      .min(1, 'must name at least one host')
      .max(200, 'has more than 200 hosts; check some of them at a time'),
    role: optional(z.enum(['WORKER', 'MANAGER'])),
    dataPathPort: optional(z.number().int().min(1_024).max(49_151)),
  })
  .refine(({ hosts }) => new Set(hosts.map(({ host }) => host)).size === hosts.length, {
    message: 'names a host twice',
    path: ['hosts'],
  });
type PreflightInput = z.infer<typeof inputSchema>;

type Deps = Pick<HostDeps, 'hosts' | 'agentConnections' | 'clock'> & {
  probePorts: ProbePorts;
  scopeOf: GetClusterScope;
  /** Returns null if the cluster has not been read. */
  dataPathPortOf: (clusterId: string) => number | null;
  networksOf: ListClusterNetworks;
};

/** A host that takes part in the probes. `isNamed` means that the preflight was requested for it. */
type Participant = {
  host: Host;
  isNamed: boolean;
  managerListenPort: number | null;
  addresses: HostAddresses;
};

/** Finds the host's manager port in its list of all managers. Returns null if it is not a manager. */
const getManagerPort = ({ report }: Host): number | null => {
  if (!report?.swarm?.controlAvailable) return null;
  const { nodeId, remoteManagers } = report.swarm;
  const ownAddress = remoteManagers.find((manager) => manager.nodeId === nodeId)?.address;
  return Number(/:(\d+)$/.exec(ownAddress ?? '')?.[1] ?? managerPort);
};

/** Returns a member's current addresses if it no longer has the address that the swarm expects. */
const findNewAddresses = (host: Host, address: string | null): string | null => {
  const { report } = host;
  if (!report || !isMember(host) || report.addresses.some((entry) => entry.address === address)) return null;
  return (
    listCandidateAddresses(report)
      .map((entry) => entry.address)
      .join(', ') || null
  );
};

const isUnreachable = (host: Host, agentConnections: AgentConnections): boolean =>
  getUnreachableFailure(host, agentConnections.get(host.id) !== null) !== null;

const isMember = ({ report }: Host): boolean => report?.swarm?.localState !== 'INACTIVE';

/** Returns the named hosts and the connected hosts of the cluster. */
const listParticipants = (
  { hosts, agentConnections }: Deps,
  plan: PreflightInput,
): { participants: Participant[]; unreachableFindings: Finding[] } => {
  const named = plan.hosts.flatMap((wanted) => {
    const host = hosts.find(wanted.host);
    return host ? [{ host, requested: wanted }] : [];
  });
  const members =
    plan.cluster === null
      ? []
      : hosts
          .list()
          .filter(
            (host) =>
              getHostClusterId(host) === plan.cluster && !named.some((entry) => entry.host.id === host.id),
          );
  const noAddresses = { advertiseAddr: null, dataPathAddr: null };
  const reachable = members.filter((host) => !isUnreachable(host, agentConnections));
  const others = reachable.flatMap((host) => host.report?.swarm?.nodeAddress ?? []);
  const wantsManagers = (plan.role ?? (plan.cluster === null ? 'MANAGER' : 'WORKER')) === 'MANAGER';
  return {
    participants: [
      ...named.map(({ host, requested }) => ({
        host,
        isNamed: true,
        managerListenPort: getManagerPort(host) ?? (wantsManagers ? managerPort : null),
        addresses: resolveHostAddresses(host, requested, others),
      })),
      ...reachable.map((host) => ({
        host,
        isNamed: false,
        managerListenPort: getManagerPort(host),
        addresses: resolveHostAddresses(host, noAddresses, []),
      })),
    ],
    unreachableFindings: members
      .filter((host) => isUnreachable(host, agentConnections))
      .map((host) =>
        warningFinding(
          host.id,
          'NOT_PROBED',
          aboutHost(
            host.name,
            (subject) =>
              `${subject} of the cluster did not answer: ${getUnreachableFailure(host, agentConnections.get(host.id) !== null)?.message}`,
          ),
          'start its agent and engine, then try again',
        ),
      ),
  };
};

const toReadyHost = (
  { host, addresses }: Participant,
  observed: ProbeReport['observations'][number],
): ReadyHost => {
  const observation = observed === null || observed instanceof Failure ? null : observed;
  const { interface: name } =
    host.report?.addresses.find(({ address: hostAddress }) => hostAddress === addresses.dataPath) ?? {};
  return {
    id: host.id,
    name: host.name,
    address: addresses.address,
    dataPathAddress: addresses.dataPath,
    engineVersion: host.report?.engine?.version ?? null,
    apiVersion: host.report?.engine?.apiVersion ?? null,
    clockAheadMs: observation?.clockAheadMs ?? null,
    mtu: observation?.interfaces.find((entry) => entry.name === name)?.mtu ?? null,
  };
};

const reportUnprobedHosts = (
  participants: readonly Participant[],
  observations: ProbeReport['observations'],
): Finding[] =>
  participants.flatMap(({ host }, index) => {
    const failure = observations[index];
    return failure instanceof Failure
      ? [
          warningFinding(
            host.id,
            'NOT_PROBED',
            aboutHost(host.name, (subject) => `${subject} was not tested: ${failure.message}`),
            failure.hint ?? 'try again',
          ),
        ]
      : [];
  });

/** Encrypted overlay networks use ESP, which has no port to probe. */
const buildEspLinks = (links: readonly { from: number; to: number }[]): ReadyLink[] => {
  const directions = new Map(links.map(({ from, to }) => [`${from} ${to}`, { from, to }]));
  return [...directions.values()].map(
    ({ from, to }): ReadyLink => [
      from,
      to,
      null,
      'esp',
      'UNTESTABLE',
      'has no ports; only encrypted overlay networks need it',
    ],
  );
};

/** Runs the probes and evaluates the results. */
const runPreflight = async (deps: Deps, plan: PreflightInput): Promise<Readiness> => {
  const { participants, unreachableFindings } = listParticipants(deps, plan);
  const ends: ProbeEnd[] = participants.map(({ host, addresses }) => ({
    hostId: host.id,
    name: host.name,
    address: addresses.address,
    dataPath: addresses.dataPath,
    isMember: isMember(host),
    movedTo: findNewAddresses(host, addresses.address),
  }));
  const clusterPort = plan.cluster === null ? null : deps.dataPathPortOf(plan.cluster);
  const { links, leftOut } = planProbeLinks(
    participants,
    plan.dataPathPort ?? clusterPort ?? defaultDataPathPort,
  );
  const probed = await deps.probePorts(ends, links);
  const hosts = participants.map((participant, index) =>
    toReadyHost(participant, probed.observations[index] ?? null),
  );
  const findings: Finding[] = [
    ...participants.flatMap(({ addresses }) => addresses.findings),
    ...checkBlockedPorts(ends, probed.links),
    ...checkTakenPorts(ends, probed.links),
    ...checkUntestedPorts(ends, probed.links),
    ...reportUnprobedHosts(participants, probed.observations),
    ...unreachableFindings,
    ...checkHosts(hosts),
    ...(plan.cluster === null
      ? checkAddressPool(participants.map(({ host }) => host))
      : await checkNetworkSubnets(
          participants.map(({ host }) => host),
          plan.cluster,
          deps.networksOf,
        )),
    ...checkEngineSettings(participants.map(({ host }) => host)),
    ...checkFirewallBackends(participants.map(({ host }) => host)),
    ...checkKernels(participants.map(({ host }) => host)),
    ...checkHostnames(participants.map(({ host }) => host)),
    ...(leftOut === 0
      ? []
      : [
          warningFinding(
            null,
            'PAIRS_LEFT_OUT',
            `${leftOut} of the pairs of ${participants.length} hosts were not tested; with more than 50 hosts, each is tested with the managers and ten others`,
            'to test every pair, check fewer hosts at a time',
          ),
        ]),
  ];
  return {
    preflight: 1,
    hosts,
    links: [
      ...probed.links.map(
        ({ from, to, port, protocol, result, detail }): ReadyLink => [
          from,
          to,
          port,
          protocol,
          result,
          detail,
        ],
      ),
      ...buildEspLinks(links),
    ],
    findings: findings.sort((a, b) => Number(b.severity === 'BLOCKS') - Number(a.severity === 'BLOCKS')),
  };
};

export const preflightAction = (deps: Deps) =>
  defineAction({
    name: 'preflight',
    permission: 'host:preflight',
    input: inputSchema,
    namedTargets: ({ hosts }) => hosts.map(({ host }) => ({ kind: 'HOST', name: host })),
    resolve: async (plan, requester) => {
      const scope = deps.scopeOf(requester);
      const { cluster } = plan;
      const isKnown =
        cluster === null || deps.hosts.list().some((host) => getHostClusterId(host) === cluster);
      if (!isKnown || (cluster !== null && scope !== null && !scope.includes(cluster)))
        throw new Failure(
          'NOT_FOUND',
          `Skep knows no host of the cluster ${cluster}`,
          hints.listClusters.api,
        );
      const found = plan.hosts.map(({ host }) => findHost(deps.hosts, host, scope));
      return {
        clusterId: cluster,
        plan,
        targets: found.map(({ id, name }) => ({ kind: 'HOST', id, name })),
        // A concurrent join would take the ports that the probes need.
        locks: found.map(({ id }) => `host:${id}`),
      };
    },
    isReachable: async ({ hosts }) => hosts.every(({ host }) => deps.agentConnections.get(host) !== null),
    validate: async ({ hosts }) => {
      for (const { host } of hosts) getReachableHost(deps, host);
    },
    execute: async (run, plan) => {
      const startedAt = deps.clock.now();
      const readiness = await run.step(
        'probe',
        null,
        () => runPreflight(deps, plan),
        ({ links, findings }) => `${links.length} links, ${findings.length} findings`,
      );
      run.report(readiness);
      await run.forEachTarget(async () => undefined);
      run.observed(startedAt);
    },
  });
