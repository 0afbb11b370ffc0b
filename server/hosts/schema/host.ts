// The GraphQL types for a host and its engine, addresses, swarm membership and quarantine.

import type { HostReport } from '../../../protocol/report.ts';
import { builder } from '../../graphql/builder.ts';
import type { Context } from '../../graphql/context.ts';
import { eventCursorField, totalCountField } from '../../graphql/pagination.ts';
import { isHostInScope } from '../actions.ts';
import type { FormerHost, Host, HostRename, Quarantine } from '../host.ts';
import { getKernelFeatureState, kernelFeatures, missingFeatureMessages } from '../kernel.ts';
import {
  FeatureStateEnum,
  HostRenameFieldEnum,
  HostStatusEnum,
  LocalStateEnum,
  QuarantineReasonEnum,
} from './enums.ts';

type Engine = NonNullable<HostReport['engine']>;
const EngineRef = builder.objectRef<Engine>('Engine').implement({
  description: 'A Docker Engine, as in `docker info`.',
  fields: (t) => ({
    id: t.exposeID('id'),
    version: t.exposeString('version'),
    apiVersion: t.exposeString('apiVersion'),
    minApiVersion: t.exposeString('minApiVersion'),
    operatingSystem: t.exposeString('operatingSystem'),
    kernelVersion: t.exposeString('kernelVersion'),
    osType: t.exposeString('osType'),
    architecture: t.exposeString('architecture'),
    cpus: t.exposeFloat('cpus'),
    memoryBytes: t.exposeFloat('memoryBytes'),
    storageDriver: t.exposeString('storageDriver'),
    labels: t.exposeStringList('labels', {
      description: 'Engine labels, `key=value`. Not the same as node labels.',
    }),
  }),
});

type Address = HostReport['addresses'][number];
const AddressRef = builder.objectRef<Address>('HostAddress').implement({
  description: 'An IP address of a host.',
  fields: (t) => ({
    interface: t.exposeString('interface'),
    address: t.exposeString('address'),
    prefixLength: t.exposeInt('prefixLength', { description: 'Prefix length in bits.' }),
  }),
});

/** The parent value includes the host, so that later slices can add fields that resolve its membership. */
export const HostSwarmRef = builder
  .objectRef<{ host: Host; swarm: NonNullable<HostReport['swarm']> }>('HostSwarm')
  .implement({
    description: 'Swarm membership, as the host’s engine reports it.',
    fields: (t) => ({
      localState: t.field({ type: LocalStateEnum, resolve: ({ swarm }) => swarm.localState }),
      nodeId: t.id({ nullable: true, resolve: ({ swarm }) => swarm.nodeId }),
      nodeAddress: t.string({ nullable: true, resolve: ({ swarm }) => swarm.nodeAddress }),
      controlAvailable: t.boolean({
        description: 'The engine answers as a manager.',
        resolve: ({ swarm }) => swarm.controlAvailable,
      }),
      error: t.string({
        nullable: true,
        description: 'The error that the engine reports.',
        resolve: ({ swarm }) => swarm.error,
      }),
    }),
  });

const QuarantineRef = builder.objectRef<Quarantine>('HostQuarantine').implement({
  description: 'Why Skep ignores an agent: its key may be copied.',
  fields: (t) => ({
    reason: t.expose('reason', { type: QuarantineReasonEnum }),
    message: t.exposeString('message'),
    engine: t.exposeID('engineId', {
      nullable: true,
      description: 'Id of the engine that the agent reported. releaseHost can accept it.',
    }),
    at: t.expose('at', { type: 'DateTime' }),
  }),
});

const HostKernelRef = builder.objectRef<Host>('HostKernel').implement({
  description: 'Kernel features that swarm networks need.',
  fields: (t) => ({
    virtualIps: t.field({
      type: FeatureStateEnum,
      description:
        'IPVS, for virtual IPs of services and ports published through the ingress network. If it is missing, those connections fail; DNS round robin, `tasks.NAME` and host-mode ports still work.',
      resolve: (host) => getKernelFeatureState(host, 'virtualIps'),
    }),
    encryption: t.field({
      type: FeatureStateEnum,
      description:
        'ESP, for encrypted networks. If it is missing, packets between hosts are silently dropped, although names resolve.',
      resolve: (host) => getKernelFeatureState(host, 'encryption'),
    }),
    overlay: t.field({
      type: FeatureStateEnum,
      description: 'VXLAN, for overlay networks and so for all swarm networks.',
      resolve: (host) => getKernelFeatureState(host, 'overlay'),
    }),
    lacks: t.stringList({
      description: 'What does not work on this host, in words. Empty if no feature is known to be missing.',
      resolve: (host) =>
        kernelFeatures
          .filter((feature) => getKernelFeatureState(host, feature) === 'MISSING')
          .map((feature) => missingFeatureMessages[feature]),
    }),
  }),
});

const FormerHostRef = builder.objectRef<FormerHost>('FormerHost').implement({
  description: 'A host that another one replaced. The audit log still finds it.',
  fields: (t) => ({
    id: t.exposeID('id'),
    name: t.exposeString('name', { description: 'Its name when it was replaced.' }),
    replacedAt: t.expose('replacedAt', { type: 'DateTime' }),
  }),
});

const HostRenameRef = builder.objectRef<HostRename>('HostRename').implement({
  description: 'A change of a machine’s hostname or address.',
  fields: (t) => ({
    field: t.expose('field', { type: HostRenameFieldEnum }),
    old: t.exposeString('old'),
    new: t.exposeString('new'),
    at: t.field({
      type: 'DateTime',
      description: 'When Skep learned of it.',
      resolve: ({ at }) => new Date(at),
    }),
  }),
});

export const HostRef = builder.objectRef<Host>('Host').implement({
  description:
    'A machine with one Docker Engine and one Skep agent. Identified by the agent’s key and the engine’s id.',
  fields: (t) => ({
    id: t.exposeID('id'),
    name: t.exposeString('name', { description: 'Unique. Initially the hostname.' }),
    hostname: t.string({
      nullable: true,
      description: 'Null before the first report.',
      resolve: ({ report }) => report?.hostname ?? null,
    }),
    renames: t.expose('renames', {
      type: [HostRenameRef],
      description: 'The last 20 changes of its hostname and address, newest first.',
    }),
    status: t.expose('status', { type: HostStatusEnum }),
    quarantine: t.expose('quarantine', {
      type: QuarantineRef,
      nullable: true,
      description: 'Null if not in quarantine.',
    }),
    enrolledAt: t.expose('enrolledAt', { type: 'DateTime' }),
    retiredAt: t.expose('retiredAt', {
      type: 'DateTime',
      nullable: true,
      description: 'When it was decommissioned. Null if it never was, or has joined a swarm since.',
    }),
    isEphemeral: t.exposeBoolean('isEphemeral', {
      description: 'Whether its install command removes it when it vanishes.',
    }),
    replaces: t.expose('replaces', {
      type: [FormerHostRef],
      description: 'The hosts that it replaced, and those that they had replaced. Newest first.',
    }),
    lastSeenAt: t.expose('lastSeenAt', {
      type: 'DateTime',
      nullable: true,
      description: 'When the agent last reported a change or disconnected.',
    }),
    agentVersion: t.string({ nullable: true, resolve: ({ report }) => report?.agentVersion ?? null }),
    runtimeVersion: t.string({
      nullable: true,
      description: 'The version of Node.js that runs the agent. Null for agents up to 0.3.0.',
      resolve: ({ report }) => report?.runtimeVersion ?? null,
    }),
    allow: t.stringList({
      description: 'Commands that the agent allows.',
      resolve: ({ report }) => report?.allow ?? [],
    }),
    engine: t.field({
      type: EngineRef,
      nullable: true,
      description: 'Null if the engine does not answer its agent.',
      resolve: ({ report }) => report?.engine ?? null,
    }),
    engineFailure: t.string({
      nullable: true,
      description: 'Why `engine` is null.',
      resolve: ({ report }) => report?.engineFailure ?? null,
    }),
    kernel: t.field({
      type: HostKernelRef,
      nullable: true,
      description: 'Null if the agent has not reported it or cannot find out.',
      resolve: (host) => (host.report?.kernel ? host : null),
    }),
    addresses: t.field({ type: [AddressRef], resolve: ({ report }) => report?.addresses ?? [] }),
    swarm: t.field({
      type: HostSwarmRef,
      nullable: true,
      description: 'Null if the engine does not answer its agent.',
      resolve: (host) => (host.report?.swarm ? { host, swarm: host.report.swarm } : null),
    }),
  }),
});

export const HostConnection = builder.connectionObject({
  type: HostRef,
  name: 'HostConnection',
  fields: (t) => ({
    totalCount: t.int(totalCountField),
    eventCursor: t.string(eventCursorField),
  }),
});

/** Returns null if the host does not exist or the caller may not see it. */
export const findVisibleHost = (id: string | null, { hosts, scopeOf, requester }: Context): Host | null => {
  const host = id === null ? null : hosts.find(id);
  return host && isHostInScope(host, scopeOf(requester)) ? host : null;
};
