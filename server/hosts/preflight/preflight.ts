// preflight: whether hosts are fit for a swarm, before one is made or joined.

import * as z from 'zod';
import { hints } from '../../../shared/hints.ts';
import { defineAction } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { Failure } from '../../platform/failure.ts';
import { findHost, type GetClusterScope, getReachableHost } from '../actions.ts';
import { listCandidateAddresses } from '../addresses.ts';
import type { AgentConnections } from '../agents/agent-connections.ts';
import { getHostClusterId, getUnreachableFailure, type Host } from '../host.ts';
import type { HostDeps } from '../parts.ts';
import { type NetworksOf, networkFindings, poolFindings } from './address-pool.ts';
import { blockedPorts, takenPorts, untestedPorts } from './blocked-ports.ts';
import {
  firewallFindings,
  hostFindings,
  hostnameFindings,
  kernelFindings,
  type Place,
  placeOf,
  settingFindings,
} from './check-hosts.ts';
import { defaultDataPathPort, managerPort, pairsOf } from './pairs.ts';
import type { Probed, ProbeEnd, ProbePorts } from './probe-ports.ts';
import {
  aboutHost,
  type Finding,
  type Readiness,
  type ReadyHost,
  type ReadyLink,
  warns,
} from './readiness.ts';

const address = z.string().trim().min(1).max(255);

const input = z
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
type Input = z.infer<typeof input>;

type Deps = Pick<HostDeps, 'hosts' | 'links' | 'clock'> & {
  probePorts: ProbePorts;
  scopeOf: GetClusterScope;
  /** Of a cluster that was read; null: not known. */
  dataPathPortOf: (clusterId: string) => number | null;
  networksOf: NetworksOf;
};

/** A host that takes part; `isNamed`: the preflight is about it. */
type Part = { host: Host; isNamed: boolean; managesAt: number | null; place: Place };

/** Its own port as a manager, which it tells among those of all managers; null: it is none. */
const managesAt = ({ report }: Host): number | null => {
  if (!report?.swarm?.controlAvailable) return null;
  const { nodeId, remoteManagers } = report.swarm;
  const own = remoteManagers.find((manager) => manager.nodeId === nodeId)?.address;
  return Number(/:(\d+)$/.exec(own ?? '')?.[1] ?? managerPort);
};

/** Where a member's host is now, when it does not have the address that it is expected at. */
const movedTo = (host: Host, address: string | null): string | null => {
  const { report } = host;
  if (!report || !isMember(host) || report.addresses.some((own) => own.address === address)) return null;
  return (
    listCandidateAddresses(report)
      .map((own) => own.address)
      .join(', ') || null
  );
};

const isSilent = (host: Host, links: AgentConnections): boolean =>
  getUnreachableFailure(host, links.get(host.id) !== null) !== null;

const isMember = ({ report }: Host): boolean => report?.swarm?.localState !== 'INACTIVE';

/** Those that are named, and the connected hosts of the cluster. */
const partsOf = ({ hosts, links }: Deps, plan: Input): { parts: Part[]; left: Finding[] } => {
  const named = plan.hosts.flatMap((wanted) => {
    const host = hosts.find(wanted.host);
    return host ? [{ host, wanted }] : [];
  });
  const members =
    plan.cluster === null
      ? []
      : hosts
          .list()
          .filter(
            (host) =>
              getHostClusterId(host) === plan.cluster && !named.some((one) => one.host.id === host.id),
          );
  const nowhere = { advertiseAddr: null, dataPathAddr: null };
  const present = members.filter((host) => !isSilent(host, links));
  const others = present.flatMap((host) => host.report?.swarm?.nodeAddress ?? []);
  const wantsManagers = (plan.role ?? (plan.cluster === null ? 'MANAGER' : 'WORKER')) === 'MANAGER';
  return {
    parts: [
      ...named.map(({ host, wanted }) => ({
        host,
        isNamed: true,
        managesAt: managesAt(host) ?? (wantsManagers ? managerPort : null),
        place: placeOf(host, wanted, others),
      })),
      ...present.map((host) => ({
        host,
        isNamed: false,
        managesAt: managesAt(host),
        place: placeOf(host, nowhere, []),
      })),
    ],
    left: members
      .filter((host) => isSilent(host, links))
      .map((host) =>
        warns(
          host.id,
          'NOT_PROBED',
          aboutHost(
            host.name,
            (subject) =>
              `${subject} of the cluster did not answer: ${getUnreachableFailure(host, links.get(host.id) !== null)?.message}`,
          ),
          'start its agent and engine, then try again',
        ),
      ),
  };
};

const readyHost = ({ host, place }: Part, seen: Probed['seen'][number]): ReadyHost => {
  const said = seen === null || seen instanceof Failure ? null : seen;
  const { interface: name } = host.report?.addresses.find(({ address: own }) => own === place.dataPath) ?? {};
  return {
    id: host.id,
    name: host.name,
    address: place.address,
    dataPathAddress: place.dataPath,
    engineVersion: host.report?.engine?.version ?? null,
    apiVersion: host.report?.engine?.apiVersion ?? null,
    clockAheadMs: said?.clockAheadMs ?? null,
    mtu: said?.interfaces.find((one) => one.name === name)?.mtu ?? null,
  };
};

const notProbed = (parts: readonly Part[], seen: Probed['seen']): Finding[] =>
  parts.flatMap(({ host }, index) => {
    const failure = seen[index];
    return failure instanceof Failure
      ? [
          warns(
            host.id,
            'NOT_PROBED',
            aboutHost(host.name, (subject) => `${subject} was not tested: ${failure.message}`),
            failure.hint ?? 'try again',
          ),
        ]
      : [];
  });

/** Encrypted overlay networks go by ESP, which has no port to ask. */
const espOf = (links: readonly { from: number; to: number }[]): ReadyLink[] => {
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

/** Probes, and judges what came of it. */
const examine = async (all: Deps, plan: Input): Promise<Readiness> => {
  const { parts, left } = partsOf(all, plan);
  const ends: ProbeEnd[] = parts.map(({ host, place }) => ({
    hostId: host.id,
    name: host.name,
    address: place.address,
    dataPath: place.dataPath,
    isMember: isMember(host),
    movedTo: movedTo(host, place.address),
  }));
  const own = plan.cluster === null ? null : all.dataPathPortOf(plan.cluster);
  const { links, leftOut } = pairsOf(parts, plan.dataPathPort ?? own ?? defaultDataPathPort);
  const probed = await all.probePorts(ends, links);
  const hosts = parts.map((part, index) => readyHost(part, probed.seen[index] ?? null));
  const findings: Finding[] = [
    ...parts.flatMap(({ place }) => place.findings),
    ...blockedPorts(ends, probed.links),
    ...takenPorts(ends, probed.links),
    ...untestedPorts(ends, probed.links),
    ...notProbed(parts, probed.seen),
    ...left,
    ...hostFindings(hosts),
    ...(plan.cluster === null
      ? poolFindings(parts.map(({ host }) => host))
      : await networkFindings(
          parts.map(({ host }) => host),
          plan.cluster,
          all.networksOf,
        )),
    ...settingFindings(parts.map(({ host }) => host)),
    ...firewallFindings(parts.map(({ host }) => host)),
    ...kernelFindings(parts.map(({ host }) => host)),
    ...hostnameFindings(parts.map(({ host }) => host)),
    ...(leftOut === 0
      ? []
      : [
          warns(
            null,
            'PAIRS_LEFT_OUT',
            `${leftOut} of the pairs of ${parts.length} hosts were not tested; with more than 50 hosts, each is tested with the managers and ten others`,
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
      ...espOf(links),
    ],
    findings: findings.sort((a, b) => Number(b.severity === 'BLOCKS') - Number(a.severity === 'BLOCKS')),
  };
};

export const preflightAction = (parts: Deps) =>
  defineAction({
    name: 'preflight',
    permission: 'host:preflight',
    input,
    namedTargets: ({ hosts }) => hosts.map(({ host }) => ({ kind: 'HOST', name: host })),
    resolve: async (plan, requester) => {
      const scope = parts.scopeOf(requester);
      const { cluster } = plan;
      const isKnown =
        cluster === null || parts.hosts.list().some((host) => getHostClusterId(host) === cluster);
      if (!isKnown || (cluster !== null && scope !== null && !scope.includes(cluster)))
        throw new Failure(
          'NOT_FOUND',
          `Skep knows no host of the cluster ${cluster}`,
          hints.listClusters.api,
        );
      const found = plan.hosts.map(({ host }) => findHost(parts.hosts, host, scope));
      return {
        clusterId: cluster,
        plan,
        targets: found.map(({ id, name }) => ({ kind: 'HOST', id, name })),
        // A join at the same time would take the ports away from the probes.
        locks: found.map(({ id }) => `host:${id}`),
      };
    },
    isReachable: async ({ hosts }) => hosts.every(({ host }) => parts.links.get(host) !== null),
    validate: async ({ hosts }) => {
      for (const { host } of hosts) getReachableHost(parts, host);
    },
    execute: async (run, plan) => {
      const began = parts.clock.now();
      const readiness = await run.step(
        'probe',
        null,
        () => examine(parts, plan),
        ({ links, findings }) => `${links.length} links, ${findings.length} findings`,
      );
      run.report(readiness);
      await run.forEachTarget(async () => undefined);
      run.observed(began);
    },
  });
