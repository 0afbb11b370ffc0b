// `skep network`: overlay networks, in Docker's words.
import type { Command } from 'commander';
import { runAction, runForEach } from '../act.ts';
import {
  addGroup,
  addSubcommand,
  type CliRuntime,
  repeatableOption,
  repeatableParsedOption,
} from '../command.ts';
import { notFoundError, showFound, usageError } from '../complaint.ts';
import { confirm } from '../confirm.ts';
import { resolveCluster } from '../find.ts';
import {
  CreateNetworkDocument,
  NetworksDocument,
  type NetworkWithServicesFragment,
  RemoveNetworkDocument,
} from '../generated/documents.ts';
import { printInspected } from '../inspected.ts';
import {
  addFilterOption,
  filterRows,
  formatLabels,
  hasLabel,
  type ListOptions,
  startsWith,
} from '../list.ts';
import { fetchAllPages } from '../pages.ts';
import { type Column, printList } from '../print.ts';
import { pairOf } from '../service/flag.ts';
import type { Session } from '../session.ts';
import { parseLabel } from '../values.ts';

const columnsOf = (trunc = true): Column<NetworkWithServicesFragment>[] => [
  ['NETWORK ID', ({ id }) => (trunc ? id.slice(0, 12) : id)],
  ['NAME', ({ name }) => name],
  ['DRIVER', ({ driver }) => driver ?? ''],
  ['SCOPE', ({ scope }) => scope],
];

const list = async (session: Session): Promise<NetworkWithServicesFragment[]> => {
  const { id: cluster } = await resolveCluster(session);
  return fetchAllPages(
    async (after) => (await session.request(NetworksDocument, { cluster, after })).networks,
  );
};

/** As `docker network inspect` has it, of what Skep knows. */
const dockerNetwork = (network: NetworkWithServicesFragment): object => ({
  Name: network.name,
  Id: network.id,
  Scope: network.scope,
  Driver: network.driver,
  EnableIPv6: network.ipv6,
  Internal: network.internal,
  Attachable: network.attachable,
  Ingress: network.ingress,
  IPAM: {
    Config: network.subnets.map(({ subnet, gateway, ipRange }) => ({
      Subnet: subnet,
      ...(gateway ? { Gateway: gateway } : {}),
      ...(ipRange ? { IPRange: ipRange } : {}),
    })),
  },
  Options: network.encrypted ? { encrypted: '' } : {},
  Labels: Object.fromEntries(network.labels.map(({ key, value }) => [key, value])),
});

const testsOf = ({ id, name, labels, driver, scope, ingress }: NetworkWithServicesFragment) => ({
  id: startsWith(id),
  name: (text: string) => name.includes(text),
  label: (text: string) => hasLabel(labels, text),
  driver: (text: string) => driver === text,
  scope: (text: string) => scope === text,
  type: (text: string) => text === (ingress ? 'builtin' : 'custom'),
});

type Create = {
  driver?: string;
  scope?: string;
  opt?: string[];
  subnet?: string[];
  gateway?: string[];
  ipRange?: string[];
  auxAddress?: string[];
  ipamDriver?: string;
  ipamOpt?: string[];
  attachable?: boolean;
  ingress?: boolean;
  internal?: boolean;
  ipv4?: boolean;
  ipv6?: boolean;
  label?: { key: string; value: string }[];
  configFrom?: string;
  configOnly?: boolean;
};

const mapOf = (texts: readonly string[] = []): Record<string, string> =>
  Object.fromEntries(texts.map(pairOf));
const isFilled = (map: object): boolean => Object.keys(map).length > 0;

/** What the mutation has no field for; undefined: nothing. */
const specOf = (options: Create): object | undefined => {
  const { subnet = [], gateway, ipRange, ipamDriver, ingress, ipv4 } = options;
  const { encrypted, ...others } = mapOf(options.opt);
  const [addresses, ipam] = [mapOf(options.auxAddress), mapOf(options.ipamOpt)];
  const Config = subnet.map((Subnet, at) => ({
    Subnet,
    ...(gateway?.[at] && { Gateway: gateway[at] }),
    ...(ipRange?.[at] && { IPRange: ipRange[at] }),
    // Docker gives each address to the subnet that it is in; with one that is clear.
    ...(at === 0 && isFilled(addresses) && { AuxiliaryAddresses: addresses }),
  }));
  if (isFilled(addresses) && subnet.length !== 1) throw usageError('--aux-address needs one --subnet.');
  const spec = {
    ...(isFilled(others) && { Options: { ...others, ...(encrypted !== undefined && { encrypted }) } }),
    ...((ipamDriver || isFilled(ipam) || isFilled(addresses)) && {
      IPAM: { Driver: ipamDriver ?? 'default', Config, ...(isFilled(ipam) && { Options: ipam }) },
    }),
    ...(ingress && { Ingress: true }),
    ...(ipv4 !== undefined && { EnableIPv4: ipv4 }),
  };
  return isFilled(spec) ? spec : undefined;
};

const checkKind = ({ driver = 'overlay', scope = 'swarm', configFrom, configOnly }: Create): void => {
  if (driver !== 'overlay')
    throw usageError(
      `--driver ${driver} is not supported; use overlay.`,
      'Other networks belong to one host',
    );
  if (scope !== 'swarm') throw usageError(`--scope ${scope} is not supported; use swarm.`);
  if (configFrom !== undefined || configOnly)
    throw usageError(
      `--config-${configOnly ? 'only' : 'from'} is not supported.`,
      'Such settings belong to one host: run docker network create there',
    );
};

const addCreate = (setting: CliRuntime, network: Command): void => {
  addSubcommand<Create>(
    setting,
    network,
    'create <name>',
    {
      summary: 'Create an overlay network',
      isAction: true,
      examples: [
        'network create --driver overlay front',
        'network create --opt encrypted --subnet 10.20.0.0/24 back',
      ],
    },
    (command) =>
      command
        .option('-d, --driver <driver>', 'network driver; only overlay (default)')
        .addOption(repeatableOption('-o, --opt <option>', 'driver option, such as encrypted'))
        .addOption(repeatableOption('--subnet <subnet>', 'subnet in CIDR format; may be repeated'))
        .addOption(
          repeatableOption('--gateway <address>', 'gateway; the first is for the first --subnet, and so on'),
        )
        .addOption(
          repeatableOption(
            '--ip-range <range>',
            'address range for containers; the first is for the first --subnet, and so on',
          ),
        )
        .addOption(
          repeatableOption('--aux-address <name=address>', 'address that the driver must not give out'),
        )
        .option('--ipam-driver <driver>', 'driver that manages the addresses')
        .addOption(repeatableOption('--ipam-opt <key=value>', 'option of that driver'))
        .option('--attachable', 'allow standalone containers to attach')
        .option('--ingress', 'use it for the routing mesh')
        .option('--internal', 'restrict external access to the network')
        .option('--ipv4', 'enable IPv4 (default)')
        .option('--ipv6', 'enable IPv6')
        .option('--scope <scope>', 'scope; only swarm (default)')
        .option('--config-from <network>', 'not supported: belongs to one host')
        .option('--config-only', 'not supported: belongs to one host')
        .addOption(repeatableParsedOption('--label <key[=value]>', 'label', parseLabel)),
    async (session, [name = ''], options) => {
      const { opt, subnet = [], gateway, ipRange, attachable, internal, ipv6 } = options;
      checkKind(options);
      const { encrypted } = mapOf(opt);
      const input = {
        name,
        cluster: (await resolveCluster(session)).id,
        attachable,
        internal,
        ipv6,
        encrypted: (encrypted !== undefined && encrypted !== 'false') || undefined,
        labels: options.label,
        subnets: subnet.map((each, at) => ({ subnet: each, gateway: gateway?.[at], ipRange: ipRange?.[at] })),
        spec: specOf(options),
      };
      return runAction(session, CreateNetworkDocument, input, options, (operation) => [
        operation.targets[0]?.id ?? name,
      ]);
    },
  );
};

const addRemoving = (setting: CliRuntime, network: Command): void => {
  addSubcommand<{ force?: boolean }>(
    setting,
    network,
    'rm <network...>',
    { summary: 'Remove networks', isAction: true, aliases: ['remove'], examples: ['network rm front'] },
    (command) => command.option('-f, --force', 'do not fail if a network does not exist'),
    async (session, names, options) => {
      const { id: cluster } = await resolveCluster(session);
      const known = options.force ? await list(session) : null;
      const found = names.filter((name) => !known || known.some((one) => [one.id, one.name].includes(name)));
      return runForEach(session, found, options, (name, own) =>
        runAction(session, RemoveNetworkDocument, { cluster, network: name }, own, () => [name]),
      );
    },
  );

  addSubcommand<{ force?: boolean; filter?: string[] }>(
    setting,
    network,
    'prune',
    {
      summary: 'Remove all networks that no service uses',
      isAction: true,
      examples: ['network prune --dry-run'],
    },
    (command) =>
      command
        .addOption(repeatableOption('--filter <filter>', 'only matching ones, by label=key[=value]'))
        .option('-f, --force', 'do not ask for confirmation'),
    async (session, _, { force, filter, ...options }) => {
      const { id: cluster } = await resolveCluster(session);
      const unused = filterRows(await list(session), filter, testsOf).filter(
        ({ ingress, services }) => !ingress && services.length === 0,
      );
      const names = unused.map(({ name }) => name);
      if (names.length === 0) return 'succeeded';
      const isMeant =
        force ||
        options.dryRun ||
        (await confirm(`Remove ${names.join(', ')}?`, 'Add --force', session.signal));
      if (!isMeant) return 'succeeded';
      if (!session.quiet && session.format !== 'json') session.out('Deleted Networks:');
      return runForEach(session, names, options, (name, own) =>
        runAction(session, RemoveNetworkDocument, { cluster, network: name }, own, () => [name]),
      );
    },
  );
};

/** Docker's commands for single containers, which a person would look for here. */
const addContainers = (setting: CliRuntime, network: Command): void => {
  for (const [name, summary] of [
    ['connect', 'Not supported: connects single containers; services use service update --network-add'],
    ['disconnect', 'Not supported: disconnects single containers; services use service update --network-rm'],
  ] as const)
    addSubcommand(
      setting,
      network,
      `${name} <network> <container>`,
      { summary, examples: [`network ${name} front web`] },
      (command) => command.allowUnknownOption().allowExcessArguments(),
      async (_, [one = '', container = '']) => {
        throw usageError(
          `\`network ${name}\` changes one container of one host, which Skep does not manage.`,
          `For a service: skep service update --network-${name === 'connect' ? 'add' : 'rm'} ${one} ${container}`,
        );
      },
    );
};

export const addNetwork = (setting: CliRuntime, program: Command): void => {
  const network = addGroup(program, 'network', 'Manage overlay networks');

  addSubcommand<ListOptions>(
    setting,
    network,
    'ls',
    {
      summary: 'List networks',
      aliases: ['list'],
      template: true,
      examples: ['network ls', 'network ls --filter name=front --no-trunc'],
    },
    (command) =>
      addFilterOption('id, name, label, driver, scope or type=custom')(command).option(
        '--no-trunc',
        'show full ids',
      ),
    async (session, _, { filter, trunc }) => {
      const found = filterRows(await list(session), filter, testsOf);
      printList(
        session,
        found,
        columnsOf(trunc),
        ({ id }) => id,
        ({ internal, ipv6, labels }) => ({ IPv6: ipv6, Internal: internal, Labels: formatLabels(labels) }),
      );
      return 'succeeded';
    },
  );
  addCreate(setting, network);

  addSubcommand<{ verbose?: boolean }>(
    setting,
    network,
    'inspect <network...>',
    {
      summary: 'Display detailed information on networks',
      template: 'short',
      examples: ['network inspect front', "network inspect -f '{{.Driver}}' front"],
    },
    (command) => command.option('-v, --verbose', 'also show the services that use it'),
    async (session, names, { verbose }) => {
      const all = await list(session);
      const looked = names.map((wanted) => {
        const one = all.find(({ id, name }) => name === wanted || id === wanted || id.startsWith(wanted));
        return one ?? notFoundError(`There is no network ${wanted}.`, 'List networks: skep network ls');
      });
      const shape = (one: NetworkWithServicesFragment): object => ({
        ...dockerNetwork(one),
        ...(verbose && {
          Services: Object.fromEntries(
            one.services.map(({ name, virtualIp }) => [name, { VIP: virtualIp ?? '' }]),
          ),
        }),
      });
      await showFound(looked, (found) => printInspected(session, found, {}, shape, () => '', shape));
      return 'succeeded';
    },
  );
  addRemoving(setting, network);
  addContainers(setting, network);
};
