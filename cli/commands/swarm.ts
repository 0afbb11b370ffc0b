// The `skep swarm` commands that create, join and leave a swarm, with the flags of the Docker CLI. Each
// host's agent does the work on that host.
import { isIP } from 'node:net';
import type { Command } from 'commander';
import { toSingleLine } from '../../shared/printable.ts';
import { sh } from '../../shared/shell-quote.ts';
import { secretAlreadyShownError, usageError } from '../cli-error.ts';
import { addGroup, addSubcommand, type CliRuntime } from '../command.ts';
import {
  type Availability,
  type HostFieldsFragment,
  InitClusterDocument,
  JoinHostsDocument,
  LeaveSwarmDocument,
  type NodeRole,
  RevealJoinTokenDocument,
  RotateJoinTokenDocument,
  SetNodeAvailabilityDocument,
  UpdateClusterDocument,
} from '../generated/documents.ts';
import { hasWarning } from '../output/format-operation.ts';
import { checkRepeatedInit } from '../repeated-init.ts';
import {
  fetchAllHosts,
  pickHostToRemove,
  resolveCluster,
  resolveHost,
  resolveHostsOrSelected,
} from '../resolve-names.ts';
import { revealSecret } from '../reveal-secret.ts';
import { performAction, reportResult, reportUnchanged, runAction } from '../run-action.ts';
import type { Session } from '../session.ts';
import {
  addSettingFlags,
  type SwarmSettings,
  toProtectionInput,
  toSettingsInput,
} from '../swarm-settings.ts';
import { asText, collect, collectText, parseCount, parseEnum, parseLabel } from '../values.ts';
import { addSwarmSettingsCommands } from './swarm-settings.ts';

/**
 * Selects the host for `swarm init`: the named host, the one with the advertised address, or the only
 * connected one that is not in a swarm. A sole host is selected in any case, so that the command can be repeated.
 */
const selectInitHost = async (
  session: Session,
  hostName: string | undefined,
  address: string | undefined,
): Promise<HostFieldsFragment> => {
  const name = hostName ?? session.settings.on;
  if (name !== null && name !== undefined) return resolveHost(session, name);
  const hosts = await fetchAllHosts(session);
  const bareAddress = address?.replace(/^\[(.*)\](:\d+)?$/, '$1').replace(/^([^:]+):\d+$/, '$1');
  const candidates =
    bareAddress === undefined
      ? hosts.filter(
          ({ status, swarm }) =>
            status === 'CONNECTED' && (swarm?.localState === 'INACTIVE' || hosts.length === 1),
        )
      : hosts.filter(({ addresses }) =>
          addresses.some((entry) => entry.address === bareAddress || entry.interface === bareAddress),
        );
  const [only, second] = candidates;
  if (only && !second) return only;
  const hint = 'Add --host HOST. List hosts: skep host ls';
  if (bareAddress === undefined) throw usageError('--host is required.', hint);
  throw usageError(`${only ? 'Several hosts have' : 'No host has'} the address ${bareAddress}.`, hint);
};

const formatJoinInstructions = (role: NodeRole, command: string): string[] => [
  `To add a ${role.toLowerCase()} to this swarm, run the following command:`,
  '',
  `    ${command}`,
  '',
];

export const addSwarm = (runtime: CliRuntime, program: Command): void => {
  const swarm = addGroup(program, 'swarm', 'Manage swarms');

  addSubcommand<
    {
      host?: string;
      name?: string;
      advertiseAddr?: string;
      listenAddr?: string;
      dataPathAddr?: string;
      dataPathPort?: number;
      defaultAddrPool?: string[];
      defaultAddrPoolMaskLength?: number;
      autolock?: boolean;
      availability?: Availability;
      forceNewCluster?: boolean;
    } & SwarmSettings
  >(
    runtime,
    swarm,
    'init',
    {
      summary: 'Initialize a swarm on a host',
      isAction: true,
      examples: ['swarm init --advertise-addr 172.19.6.222', 'swarm init --host cloud01 --name shop'],
    },
    (command) =>
      addSettingFlags(command)
        .option('--host <host>', 'first manager; default: the host with --advertise-addr')
        .option('--name <name>', 'cluster name in Skep')
        .option('--advertise-addr <address>', 'advertised address')
        .option('--listen-addr <address>', 'listen address')
        .option('--data-path-addr <address>', 'address for container traffic')
        .option('--data-path-port <port>', 'UDP port for container traffic', parseCount)
        .option('--default-addr-pool <subnet>', 'default address pool in CIDR format', collectText)
        .option(
          '--default-addr-pool-mask-length <bits>',
          'subnet mask length of the default address pool',
          parseCount,
        )
        .option('--autolock', 'lock managers after a restart until they get the unlock key')
        .option(
          '--availability <word>',
          'availability: active, pause or drain',
          parseEnum('ACTIVE', 'PAUSE', 'DRAIN'),
        )
        .option('--force-new-cluster', 'not supported: use skep cluster recover'),
    async (session, _, options) => {
      const { name, advertiseAddr, listenAddr, dataPathAddr, dataPathPort, defaultAddrPool, autolock } =
        options;
      if (options.forceNewCluster)
        throw usageError(
          '`skep swarm init` does not restart a swarm from one manager.',
          'Run: skep cluster recover CLUSTER --host HOST --confirm CLUSTER',
        );
      const host = await selectInitHost(session, options.host, advertiseAddr);
      const input = {
        host: host.id,
        name,
        advertiseAddr,
        listenAddr,
        dataPathAddr,
        dataPathPort,
        defaultAddrPool,
        subnetSize: options.defaultAddrPoolMaskLength,
        autolock,
        ...toProtectionInput(options),
      };
      const result = await performAction(session, InitClusterDocument, input, options);
      if (result.operation.unchanged && result.operation.cluster) {
        const { cluster } = result.operation;
        const nodeId = (await resolveHost(session, host.id)).swarm?.nodeId ?? '';
        await checkRepeatedInit(session, { cluster, nodeId }, options);
        const status = await reportResult(session, result, () => [
          session.quiet
            ? nodeId
            : `This node (${nodeId}) is already a manager of ${toSingleLine(cluster.name)}.`,
        ]);
        reportUnchanged(session, [result.operation]);
        return status;
      }
      const node =
        result.operation.state === 'SUCCEEDED' && !options.dryRun
          ? ((await resolveHost(session, host.id)).swarm?.nodeId ?? '')
          : '';
      const isCreated = node !== '';
      const cluster = isCreated ? (await resolveHost(session, host.id)).node?.cluster.id : undefined;
      const { autolock: _locked, protect: _protect, protectData: _protectData, ...otherOptions } = options;
      const settings = toSettingsInput(otherOptions);
      const { availability } = options;
      // These options are applied afterwards, because Docker's init request lacks them or Skep has a separate
      // action for them.
      if (cluster && settings) {
        const updated = await performAction(session, UpdateClusterDocument, { cluster, ...settings }, {});
        if (updated.operation.state !== 'SUCCEEDED') return reportResult(session, updated);
      }
      if (cluster && availability && availability !== 'ACTIVE') {
        const input = { cluster, nodes: [node], availability };
        // The guards are overridden because a new swarm has no tasks that this could stop.
        const changed = await performAction(session, SetNodeAvailabilityDocument, input, {
          reason: options.reason ?? sh`swarm init --availability ${availability.toLowerCase()}`,
          override: ['LAST_ACTIVE_NODE', 'HOSTS_SKEP'],
        });
        if (changed.operation.state !== 'SUCCEEDED') return reportResult(session, changed);
      }
      // If there are other clusters, the next commands have to name this one.
      if (cluster) await resolveCluster(session, cluster);
      const join = session.nameCluster('skep swarm join --host HOST');
      return reportResult(session, result, () =>
        session.quiet
          ? [node]
          : [
              `Swarm initialized: current node (${node}) is now a manager.`,
              '',
              ...formatJoinInstructions('WORKER', join),
              `To add a manager to this swarm, run '${join} --role manager'.`,
              `To add a machine without an agent, run '${session.nameCluster('skep swarm join-token worker')}'.`,
            ],
      );
    },
  );

  addSubcommand<{
    host?: string[];
    role?: NodeRole;
    availability?: Availability;
    advertiseAddr?: string;
    listenAddr?: string;
    dataPathAddr?: string;
    labelAdd?: { key: string; value: string }[];
    restore?: boolean;
    token?: string;
  }>(
    runtime,
    swarm,
    'join [address]',
    {
      summary: 'Join hosts to the swarm; no token needed',
      isAction: true,
      examples: ['swarm join --host cloud02 --host cloud03', 'swarm join --host cloud04 --role manager'],
    },
    (command) =>
      command
        .option('--host <host>', 'host to add; may be repeated', collectText)
        .option('--role <role>', 'role: worker (default) or manager', parseEnum('WORKER', 'MANAGER'))
        .option(
          '--availability <word>',
          'availability: active, pause or drain',
          parseEnum('ACTIVE', 'PAUSE', 'DRAIN'),
        )
        .option('--advertise-addr <address>', 'advertised address')
        .option('--listen-addr <address>', 'listen address')
        .option('--data-path-addr <address>', 'address for container traffic')
        .option('--label-add <key[=value]>', 'label for the nodes', collect(parseLabel))
        .option('--restore', 'restore the labels and availability that the host had as a node before')
        .option('--token <token>', 'not supported: agents need no token', asText),
    async (session, [address], options) => {
      const { role, availability, advertiseAddr, listenAddr, dataPathAddr, labelAdd: labels } = options;
      if (options.token !== undefined || address?.startsWith('SWMTKN-'))
        throw usageError(
          '`skep swarm join` takes no token or address. Other users of this machine can see tokens in arguments.',
          'Run skep swarm join --host HOST [--role manager]. Rotate the exposed token: skep swarm join-token --rotate worker',
        );
      if (address)
        throw usageError(
          '`skep swarm join` takes the host that joins, with --host, and no address of a manager.',
          isIP(address) !== 0 || address.includes(':')
            ? 'Use skep swarm join --host HOST. List hosts: skep host ls'
            : sh`Use skep swarm join --host ${address}`,
        );
      const hosts = await resolveHostsOrSelected(session, options.host);
      if (hosts.length > 1 && (advertiseAddr || listenAddr || dataPathAddr))
        throw usageError('Address options work with one host only.', 'Run the command once per host');
      const cluster = await resolveCluster(session);
      const input = {
        cluster: cluster.id,
        role,
        availability,
        restore: options.restore,
        hosts: hosts.map(({ id }) => ({ host: id, advertiseAddr, listenAddr, dataPathAddr, labels })),
      };
      return runAction(session, JoinHostsDocument, input, options, (operation) =>
        hosts.map(({ id, name }) => {
          const subject = hosts.length > 1 ? name : 'This node';
          if (!hasWarning(operation, 'ALREADY_MEMBER', id))
            return `${subject} joined a swarm as a ${(role ?? 'WORKER').toLowerCase()}.`;
          // Servers up to 0.3.0 never change a member, and do not report the field.
          return operation.targets.some((target) => target.id === id && target.unchanged === false)
            ? `${subject} was already part of the swarm, and was updated.`
            : `${subject} is already part of the swarm.`;
        }),
      );
    },
  );

  addSubcommand<{ rotate?: boolean }>(
    runtime,
    swarm,
    'join-token <role>',
    {
      summary: 'Show or rotate the join token, for machines without an agent; this is saved in the audit log',
      isAction: true,
      examples: ['swarm join-token worker', 'swarm join-token --rotate -q manager'],
    },
    (command) => command.option('--rotate', 'rotate the token first; the old one stops working'),
    async (session, [roleName = ''], options) => {
      const role = parseEnum('WORKER', 'MANAGER')(roleName);
      const cluster = (await resolveCluster(session)).id;
      return revealSecret(session, options, {
        name: `${role.toLowerCase()} token`,
        rotate: () =>
          runAction(session, RotateJoinTokenDocument, { cluster, role }, options, () =>
            session.quiet ? [] : [`Successfully rotated ${role.toLowerCase()} join token.`, ''],
          ),
        reveal: () =>
          performAction(session, RevealJoinTokenDocument, { cluster, role }, options, { secret: true }),
        lines: (operation, { token, command }) => {
          if (token === null || command === null) throw secretAlreadyShownError(operation.id);
          return session.quiet ? [token] : formatJoinInstructions(role, command);
        },
      });
    },
  );

  addSubcommand<{ host?: string[]; force?: boolean; temporary?: boolean }>(
    runtime,
    swarm,
    'leave',
    {
      summary: 'Remove hosts from their swarm',
      isAction: true,
      examples: ['swarm leave --host cloud02', "swarm leave --host cloud01 --force --reason 'it is gone'"],
    },
    (command) =>
      command
        .option('--host <host>', 'host to remove; may be repeated; default: --on', collectText)
        .option('-f, --force', 'leave even if the cluster does not agree')
        .option('--temporary', 'the hosts will join again; their pinned services wait for them'),
    async (session, _, options) => {
      const hosts = await resolveHostsOrSelected(session, options.host, pickHostToRemove);
      const input = { hosts: hosts.map(({ id }) => id), force: options.force, temporary: options.temporary };
      return runAction(session, LeaveSwarmDocument, input, options, (operation) =>
        hosts.map(({ id, name }) => {
          const nodeStays = ['NODE_COPIED', 'DATA_STAYS'].some((code) => hasWarning(operation, code, id));
          const subject = hosts.length > 1 || nodeStays ? name : 'Node';
          return hasWarning(operation, 'NOT_IN_SWARM', id)
            ? `${subject} is not part of a swarm.`
            : `${subject} left the swarm.`;
        }),
      );
    },
  );

  addSwarmSettingsCommands(runtime, swarm);
};
