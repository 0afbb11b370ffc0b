// The GraphQL types for preflight results: hosts, the links between them, and findings.

import { builder, deprecateId, withPermission } from '../../graphql/builder.ts';
import type { Context } from '../../graphql/context.ts';
import { OperationRef } from '../../operations/schema/operation.ts';
import { probeResults } from '../preflight/probe-ports.ts';
import {
  findingSeverities,
  getReadiness,
  type Readiness,
  type ReadinessFinding,
  type ReadyHost,
  type ReadyLink,
} from '../preflight/readiness.ts';
import { findVisibleHost, HostRef } from './host.ts';

const ProbeResultEnum = builder.enumType('ProbeResult', {
  description:
    'OPEN: answered. CLOSED: refused. FILTERED: no answer within 1.5 seconds, or no route. UNTESTABLE: could not be tested, such as a UDP port that the engine or kernel already uses.',
  values: probeResults,
});
const ProbeProtocolEnum = builder.enumType('ProbeProtocol', {
  description: 'ESP is IP protocol 50, used by encrypted overlay networks. It has no ports.',
  values: ['TCP', 'UDP', 'ESP'] as const,
});
const FindingSeverityEnum = builder.enumType('FindingSeverity', {
  description:
    'BLOCKS: a join is refused or would fail, or a running swarm loses traffic. WARNS: a join works, but something else will not.',
  values: findingSeverities,
});

const ReadinessFindingRef = builder.objectRef<ReadinessFinding>('ReadinessFinding').implement({
  description: 'One result of checking whether hosts can form a swarm.',
  fields: (t) => ({
    severity: t.expose('severity', { type: FindingSeverityEnum }),
    code: t.exposeString('code', {
      description:
        'Does not change between versions: PORT_BLOCKED, PORT_TAKEN, NO_ROUTE, ADDRESS_UNUSABLE, ADDRESS_NOT_LOCAL, ADDRESS_AMBIGUOUS, ENGINE_UNSUPPORTED, ENGINE_FAULT, ENGINE_ROOTLESS, FIREWALL_NFTABLES, CLOCK_DIFFERENCE, MTU_LOW, MTU_DIFFERS, HOSTNAME_TWICE, KERNEL_LACKS, NOT_PROBED, PAIRS_LEFT_OUT, ADDRESS_CHANGED, ADDRESS_FAMILY, NOT_TESTED, SUBNET_OF_HOSTS, PATH_MTU_LOW, SOURCE_ADDRESS_MISMATCH, DATA_PATH_INCONCLUSIVE, DATA_PATH_NOT_TESTED, DATA_PATH_ADDRESS_ASSUMED, PUBLISHED_PORT_UNREACHABLE. More values may be added.',
    }),
    message: t.exposeString('message'),
    groupKey: t.exposeString('groupKey', {
      nullable: true,
      description:
        'The same for findings whose messages differ only in their host, so that you can show them once. Null if it cannot be grouped.',
    }),
    hostId: t.exposeID('hostId', {
      nullable: true,
      description: 'The host to fix. Null if there are several or none.',
    }),
    remedy: t.exposeString('remedy', { nullable: true, description: 'What to do.' }),
  }),
});

/** Resolves a host of the preflight to its current state. */
const currentHostField = {
  type: HostRef,
  nullable: true,
  description: 'The host as it is now. Null if it was forgotten or you may not see it.',
  resolve: ({ id }: ReadyHost, _: unknown, context: Context) => findVisibleHost(id, context),
} as const;

const ReadinessHost = builder
  .objectRef<ReadyHost & { findings: ReadinessFinding[] }>('ReadinessHost')
  .implement({
    description: 'A host at the time of the check.',
    fields: (t) => ({
      id: t.exposeID('id', { nullable: true, ...deprecateId('hostId') }),
      hostId: t.exposeID('id', { nullable: true }),
      name: t.exposeString('name'),
      host: t.field(currentHostField),
      address: t.exposeString('address', {
        nullable: true,
        description: 'Address used to test ports 2377 and 7946. Null if none could be chosen.',
      }),
      dataPathAddress: t.exposeString('dataPathAddress', { nullable: true }),
      engineVersion: t.exposeString('engineVersion', { nullable: true }),
      apiVersion: t.exposeString('apiVersion', { nullable: true }),
      clockAheadMs: t.exposeInt('clockAheadMs', {
        nullable: true,
        description: 'Milliseconds that the host’s clock is ahead of the server’s. Null if unknown.',
      }),
      mtu: t.exposeInt('mtu', {
        nullable: true,
        description: 'MTU in bytes of the data path interface. Null if unknown.',
      }),
      findings: t.expose('findings', {
        type: [ReadinessFindingRef],
        description: 'Problems of this host only.',
      }),
    }),
  });

const ReadinessEnd = builder.objectRef<ReadyHost>('ReadinessEnd').implement({
  description: 'One end of a link.',
  fields: (t) => ({
    id: t.exposeID('id', { nullable: true, ...deprecateId('hostId') }),
    hostId: t.exposeID('id', { nullable: true }),
    name: t.exposeString('name'),
    host: t.field(currentHostField),
  }),
});

const protocols = { tcp: 'TCP', udp: 'UDP', esp: 'ESP' } as const;
const toReadinessLink = ({ hosts }: Readiness, [from, to, port, protocol, result, detail]: ReadyLink) => {
  const [fromHost, toHost] = [hosts[from], hosts[to]];
  if (!fromHost || !toHost) throw new Error(`a preflight without host ${from} or ${to}`);
  const needed = protocol !== 'esp';
  return { from: fromHost, to: toHost, port, protocol: protocols[protocol], result, detail, needed };
};
const ReadinessLink = builder.objectRef<ReturnType<typeof toReadinessLink>>('ReadinessLink').implement({
  description: 'One port between two hosts, in one direction.',
  fields: (t) => ({
    from: t.expose('from', { type: ReadinessEnd }),
    to: t.expose('to', { type: ReadinessEnd }),
    port: t.exposeInt('port', { nullable: true, description: 'Null for ESP, which has no ports.' }),
    protocol: t.expose('protocol', { type: ProbeProtocolEnum }),
    result: t.expose('result', { type: ProbeResultEnum }),
    needed: t.exposeBoolean('needed', {
      description: 'True if every swarm needs it. False if only encrypted overlay networks do.',
    }),
    detail: t.exposeString('detail', { nullable: true, description: 'The reason.' }),
  }),
});

/**
 * The finding codes that mean that something could not be tested. DATA_PATH_NOT_TESTED is left out, so that a swarm
 * with older agents stays ready when only the server is updated.
 */
const untestedCodes: ReadonlySet<string> = new Set(['NOT_TESTED', 'NOT_PROBED', 'DATA_PATH_INCONCLUSIVE']);

export const ReadinessRef = builder.objectRef<Readiness>('Readiness').implement({
  description: 'Result of a preflight: whether hosts can form or join a swarm.',
  fields: (t) => ({
    ready: t.boolean({
      description:
        'No finding blocks, all required TCP ports were tested, and no data path test was inconclusive. Older agents skip that test: see the finding DATA_PATH_NOT_TESTED.',
      resolve: ({ findings }) =>
        findings.every(({ severity, code }) => severity !== 'BLOCKS' && !untestedCodes.has(code)),
    }),
    hosts: t.field({
      type: [ReadinessHost],
      description: 'The hosts you named, then the connected hosts of the cluster.',
      resolve: ({ hosts, findings }) =>
        hosts.map((host) => ({
          ...host,
          findings: findings.filter(({ hostId }) => hostId !== null && hostId === host.id),
        })),
    }),
    links: t.field({
      type: [ReadinessLink],
      description:
        'Results per port and direction: 2377/tcp to managers only; 7946 (TCP and UDP) and the data path port (UDP) in both directions.',
      args: {
        results: t.arg({ type: [ProbeResultEnum], description: 'Only links with these results. Null: all.' }),
      },
      resolve: (readiness, { results }) =>
        readiness.links
          .filter(([, , , , result]) => !results || results.includes(result))
          .map((link) => toReadinessLink(readiness, link)),
    }),
    findings: t.expose('findings', {
      type: [ReadinessFindingRef],
      description: 'What to fix. Blocking problems first.',
    }),
  }),
});

builder.objectField(OperationRef, 'readiness', (t) =>
  t.field({
    type: ReadinessRef,
    nullable: true,
    ...withPermission(
      'host:read',
      'Result of a preflight. Null for other operations, and until the result is there.',
    ),
    // An operation that comes from an event has no report, so it is loaded.
    resolve: async ({ id, action, report }, _, { operations }) =>
      getReadiness(report ?? (action === 'preflight' ? (await operations.find(id))?.report : null)),
  }),
);
