// The preflight action checks whether hosts are fit for a swarm before they create or join one.

import * as z from 'zod';
import { defineAction } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { defineMutation } from '../../operations/mutation.ts';
import { Failure } from '../../platform/failure.ts';
import { referenceSchema } from '../../platform/reference-schema.ts';
import { remedies } from '../../platform/remedies.ts';
import { findHost, type GetClusterScope, getReachableHost } from '../actions.ts';
import type { HostDeps } from '../deps.ts';
import { getHostClusterId } from '../host.ts';
import { isAddressChangeEvident } from '../renames.ts';
import { checkAddressPool, checkNetworkSubnets, type ListClusterNetworks } from './address-pool.ts';
import { checkBlockedPorts, checkTakenPorts, checkUntestedPorts } from './blocked-ports.ts';
import {
  type CheckedDataPath,
  type DataPathChecker,
  type DataPathLink,
  listMismatchedPaths,
} from './check-data-paths.ts';
import {
  checkEngineSettings,
  checkFirewallBackends,
  checkHostnames,
  checkHosts,
  checkKernels,
  checkRootless,
  checkSwarmErrors,
} from './check-hosts.ts';
import { checkGuessedAddresses, listDataPathFindings, toLinkResult } from './data-path-findings.ts';
import {
  getActiveClusterId,
  listMissingFaultLinks,
  type MemberLinkDeps,
  selectMemberLinks,
  toSourceLinks,
} from './member-links.ts';
import { defaultDataPathPort, planProbeLinks } from './pairs.ts';
import {
  findNewAddresses,
  getManagerPort,
  isActiveWorker,
  isMember,
  listParticipants,
  type Participant,
  withSwarmDataPath,
} from './participants.ts';
import type { ProbeEnd, ProbePorts, ProbeReport } from './probe-ports.ts';
import { checkPublishedPorts, type PublishedPortDeps } from './published-port-findings.ts';
import {
  aboutHost,
  type Readiness,
  type ReadinessFinding,
  type ReadyHost,
  type ReadyLink,
  warningFinding,
} from './readiness.ts';
import { listSourceFindings } from './source-address-findings.ts';

const address = z.string().trim().min(1).max(255);

const inputSchema = z
  .object({
    cluster: optional(referenceSchema),
    hosts: z
      .array(
        z.object({
          host: referenceSchema,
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

type Deps = Pick<HostDeps, 'hosts' | 'agentConnections' | 'clock'> &
  PublishedPortDeps &
  MemberLinkDeps & {
    dataPaths: DataPathChecker;
    probePorts: ProbePorts;
    scopeOf: GetClusterScope;
    networksOf: ListClusterNetworks;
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
): ReadinessFinding[] =>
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
const runPreflight = async (
  deps: Deps,
  plan: PreflightInput,
  checkDataPaths: (links: readonly DataPathLink[]) => Promise<CheckedDataPath[]>,
): Promise<Readiness> => {
  const { participants: listed, unreachableFindings } = listParticipants(deps, plan);
  const participants = await Promise.all(
    listed.map((participant) => withSwarmDataPath(deps, plan, participant)),
  );
  const ends: ProbeEnd[] = participants.map(({ host, addresses, managerListenPort }) => ({
    hostId: host.id,
    name: host.name,
    address: addresses.address,
    dataPath: addresses.dataPath,
    isMember: isMember(host),
    unusedPort: isActiveWorker(host) ? managerListenPort : null,
    isManager: getManagerPort(host) !== null,
    isOnlyManager: getManagerPort(host) !== null && host.report?.swarm?.remoteManagers.length === 1,
    movedTo: findNewAddresses(host, addresses.address),
    isMoveEvident: addresses.address !== null && isAddressChangeEvident(host, addresses.address),
  }));
  const clusterId = plan.cluster ?? participants.map(({ host }) => getActiveClusterId(host)).find(Boolean);
  const port =
    plan.dataPathPort ?? (clusterId ? deps.dataPathPortOf(clusterId) : null) ?? defaultDataPathPort;
  const { links, leftOut } = planProbeLinks(participants, port);
  links.push(...listMissingFaultLinks(deps, participants, links, port));
  const { observations, links: probedLinks } = await deps.probePorts(ends, links);
  const hosts = participants.map((participant, index) =>
    toReadyHost(participant, observations[index] ?? null),
  );
  const memberLinks = await selectMemberLinks(deps, participants, hosts, probedLinks);
  const dataPaths = await checkDataPaths([...memberLinks.values()]);
  const results = new Map([...memberLinks.keys()].map((link, index) => [link, dataPaths[index]]));
  const probed = {
    observations,
    links: probedLinks.map((link) => {
      const checked = results.get(link);
      return checked ? { ...link, ...toLinkResult(checked) } : link;
    }),
  };
  const futureLinks = toSourceLinks(
    participants,
    hosts,
    probedLinks.filter((link) => !memberLinks.has(link)),
  );
  const futureMismatches = await deps.dataPaths.findMismatches(futureLinks, { isAssumed: false });
  // Opening the port would not help a link with a wrong source address.
  const portLinks = probed.links.filter((_, index) => {
    const link = probedLinks[index];
    return !link || results.get(link)?.result.state !== 'WRONG_SOURCE';
  });
  const findings: ReadinessFinding[] = [
    ...participants.flatMap(({ addresses }) => addresses.findings),
    ...checkSwarmErrors(participants.map(({ host }) => host)),
    ...checkBlockedPorts(ends, portLinks),
    ...listSourceFindings(listMismatchedPaths(dataPaths), true),
    ...listSourceFindings(listMismatchedPaths(futureMismatches), false),
    ...listDataPathFindings(dataPaths),
    ...checkGuessedAddresses(dataPaths),
    ...(await checkPublishedPorts(
      deps,
      participants.flatMap(({ host, isNamed }) => (isNamed ? host : [])),
    )),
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
    ...checkRootless(participants.map(({ host }) => host)),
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

export const preflightMutation = defineMutation('preflight', 'host:preflight', inputSchema);

export const preflightAction = (deps: Deps) =>
  defineAction({
    ...preflightMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    namedTargets: ({ hosts }) => hosts.map(({ host }) => ({ kind: 'HOST', name: host })),
    resolve: async (plan, requester) => {
      const scope = deps.scopeOf(requester);
      const { cluster } = plan;
      const isKnown =
        cluster === null || deps.hosts.list().some((host) => getHostClusterId(host) === cluster);
      if (!isKnown || (cluster !== null && scope !== null && !scope.includes(cluster)))
        throw new Failure('NOT_FOUND', `Skep knows no host of the cluster ${cluster}`, remedies.listClusters);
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
        () => runPreflight(deps, plan, (links) => deps.dataPaths.check(links, run)),
        ({ links, findings }) => `${links.length} links, ${findings.length} findings`,
      );
      run.report(readiness);
      await run.forEachTarget(async () => undefined);
      run.observed(startedAt);
    },
  });
