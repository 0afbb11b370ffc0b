// `skep network`: manages overlay networks, with the commands and flags of the Docker CLI.
import type { Command } from 'commander';
import { toLabelMap } from '../../shared/labels.ts';
import { quoteForShell, sh } from '../../shared/shell-quote.ts';
import { notFoundError, showFound, usageError } from '../cli-error.ts';
import { addGroup, addSubcommand, type CliRuntime } from '../command.ts';
import { confirm } from '../confirm.ts';
import {
  CreateNetworkDocument,
  NetworksDocument,
  type NetworkWithServicesFragment,
  RemoveNetworkDocument,
} from '../generated/documents.ts';
import {
  addFilterOption,
  filterRows,
  formatLabels,
  hasLabel,
  type ListOptions,
  startsWith,
} from '../list-filters.ts';
import { printInspected } from '../output/inspect-output.ts';
import { type Column, printList } from '../output/print.ts';
import { fetchAllPages } from '../pagination.ts';
import { resolveCluster } from '../resolve-names.ts';
import { runAction } from '../run-action.ts';
import { runActionForEach } from '../run-sequence.ts';
import { parseKeyValue } from '../service/flag.ts';
import type { Session } from '../session.ts';
import { collect, collectText, parseLabel } from '../values.ts';

const createColumns = (trunc = true): Column<NetworkWithServicesFragment>[] => [
  ['NETWORK ID', ({ id }) => (trunc ? id.slice(0, 12) : id)],
  ['NAME', ({ name }) => name],
  ['DRIVER', ({ driver }) => driver ?? ''],
  ['SCOPE', ({ scope }) => scope],
];

const fetchNetworks = async (session: Session): Promise<NetworkWithServicesFragment[]> => {
  const { id: cluster } = await resolveCluster(session);
  return fetchAllPages(
    async (after) => (await session.request(NetworksDocument, { cluster, after })).networks,
  );
};

/** Builds the output of `docker network inspect` from the fields that Skep has. */
const toDockerNetwork = (network: NetworkWithServicesFragment): object => ({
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
  Labels: toLabelMap(network.labels),
});

const getFilterTests = ({ id, name, labels, driver, scope, ingress }: NetworkWithServicesFragment) => ({
  id: startsWith(id),
  name: (text: string) => name.includes(text),
  label: (text: string) => hasLabel(labels, text),
  driver: (text: string) => driver === text,
  scope: (text: string) => scope === text,
  type: (text: string) => text === (ingress ? 'builtin' : 'custom'),
});

type CreateOptions = {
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

const parseKeyValues = (texts: readonly string[] = []): Record<string, string> =>
  Object.fromEntries(texts.map(parseKeyValue));
const hasEntries = (map: object): boolean => Object.keys(map).length > 0;

/**
 * Builds a Docker spec from the options for which the mutation has no field. Returns undefined if there are
 * none.
 */
const buildExtraSpec = (options: CreateOptions): object | undefined => {
  const { subnet = [], gateway, ipRange, ipamDriver, ingress, ipv4 } = options;
  const { encrypted, ...others } = parseKeyValues(options.opt);
  const [addresses, ipam] = [parseKeyValues(options.auxAddress), parseKeyValues(options.ipamOpt)];
  const Config = subnet.map((Subnet, index) => ({
    Subnet,
    ...(gateway?.[index] && { Gateway: gateway[index] }),
    ...(ipRange?.[index] && { IPRange: ipRange[index] }),
    // Docker assigns each address to the subnet that contains it. Only one subnet is allowed here, so that is
    // the first.
    ...(index === 0 && hasEntries(addresses) && { AuxiliaryAddresses: addresses }),
  }));
  if (hasEntries(addresses) && subnet.length !== 1) throw usageError('--aux-address needs one --subnet.');
  const spec = {
    ...(hasEntries(others) && { Options: { ...others, ...(encrypted !== undefined && { encrypted }) } }),
    ...((ipamDriver || hasEntries(ipam) || hasEntries(addresses)) && {
      IPAM: { Driver: ipamDriver ?? 'default', Config, ...(hasEntries(ipam) && { Options: ipam }) },
    }),
    ...(ingress && { Ingress: true }),
    ...(ipv4 !== undefined && { EnableIPv4: ipv4 }),
  };
  return hasEntries(spec) ? spec : undefined;
};

const assertSupportedNetwork = ({
  driver = 'overlay',
  scope = 'swarm',
  configFrom,
  configOnly,
}: CreateOptions): void => {
  if (driver !== 'overlay')
    throw usageError(
      sh`--driver ${driver} is not supported; use overlay.`,
      'Other networks belong to one host',
    );
  if (scope !== 'swarm') throw usageError(sh`--scope ${scope} is not supported; use swarm.`);
  if (configFrom !== undefined || configOnly)
    throw usageError(
      `--config-${configOnly ? 'only' : 'from'} is not supported.`,
      'Such settings belong to one host: run docker network create there',
    );
};

const addCreate = (runtime: CliRuntime, network: Command): void => {
  addSubcommand<CreateOptions>(
    runtime,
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
        .option('-o, --opt <option>', 'driver option, such as encrypted', collectText)
        .option('--subnet <subnet>', 'subnet in CIDR format; may be repeated', collectText)
        .option('--gateway <address>', 'gateway; the first is for the first --subnet, and so on', collectText)
        .option(
          '--ip-range <range>',
          'address range for containers; the first is for the first --subnet, and so on',
          collectText,
        )
        .option('--aux-address <name=address>', 'address that the driver must not give out', collectText)
        .option('--ipam-driver <driver>', 'driver that manages the addresses')
        .option('--ipam-opt <key=value>', 'option of that driver', collectText)
        .option('--attachable', 'allow standalone containers to attach')
        .option('--ingress', 'use it for the routing mesh')
        .option('--internal', 'restrict external access to the network')
        .option('--ipv4', 'enable IPv4 (default)')
        .option('--ipv6', 'enable IPv6')
        .option('--scope <scope>', 'scope; only swarm (default)')
        .option('--config-from <network>', 'not supported: belongs to one host')
        .option('--config-only', 'not supported: belongs to one host')
        .option('--label <key[=value]>', 'label', collect(parseLabel)),
    async (session, [name = ''], options) => {
      const { opt, subnet = [], gateway, ipRange, attachable, internal, ipv6 } = options;
      assertSupportedNetwork(options);
      const { encrypted } = parseKeyValues(opt);
      const input = {
        name,
        cluster: (await resolveCluster(session)).id,
        attachable,
        internal,
        ipv6,
        encrypted: (encrypted !== undefined && encrypted !== 'false') || undefined,
        labels: options.label,
        subnets: subnet.map((cidr, index) => ({
          subnet: cidr,
          gateway: gateway?.[index],
          ipRange: ipRange?.[index],
        })),
        spec: buildExtraSpec(options),
      };
      return runAction(session, CreateNetworkDocument, input, options, (operation) => [
        operation.targets[0]?.id ?? name,
      ]);
    },
  );
};

const addRemoveCommands = (runtime: CliRuntime, network: Command): void => {
  addSubcommand<{ force?: boolean }>(
    runtime,
    network,
    'rm <network...>',
    { summary: 'Remove networks', isAction: true, aliases: ['remove'], examples: ['network rm front'] },
    (command) => command.option('-f, --force', 'do not fail if a network does not exist'),
    async (session, names, options) => {
      const { id: cluster } = await resolveCluster(session);
      const existing = options.force ? await fetchNetworks(session) : null;
      const found = names.filter(
        (name) => !existing || existing.some((candidate) => [candidate.id, candidate.name].includes(name)),
      );
      return runActionForEach(session, RemoveNetworkDocument, found, options, (name) => ({
        cluster,
        network: name,
      }));
    },
  );

  addSubcommand<{ force?: boolean; filter?: string[] }>(
    runtime,
    network,
    'prune',
    {
      summary: 'Remove all networks that no service uses',
      isAction: true,
      examples: ['network prune --dry-run'],
    },
    (command) =>
      command
        .option('--filter <filter>', 'only matching ones, by label=key[=value]', collectText)
        .option('-f, --force', 'do not ask for confirmation'),
    async (session, _, { force, filter, ...options }) => {
      const { id: cluster } = await resolveCluster(session);
      const unused = filterRows(await fetchNetworks(session), filter, getFilterTests).filter(
        ({ ingress, services }) => !ingress && services.length === 0,
      );
      const names = unused.map(({ name }) => name);
      if (names.length === 0) return 'succeeded';
      const confirmed =
        force ||
        options.yes ||
        options.dryRun ||
        (await confirm(`Remove ${names.join(', ')}?`, 'Add --force', session.signal));
      if (!confirmed) return 'succeeded';
      if (!session.quiet && session.format !== 'json') session.out('Deleted Networks:');
      return runActionForEach(session, RemoveNetworkDocument, names, options, (name) => ({
        cluster,
        network: name,
      }));
    },
  );
};

/** Adds Docker's commands for single containers, only to point users to the alternative. */
const addUnsupportedCommands = (runtime: CliRuntime, network: Command): void => {
  for (const [name, summary] of [
    ['connect', 'Not supported: connects single containers; services use service update --network-add'],
    ['disconnect', 'Not supported: disconnects single containers; services use service update --network-rm'],
  ] as const)
    addSubcommand(
      runtime,
      network,
      `${name} <network> <container>`,
      { summary, examples: [`network ${name} front web`] },
      (command) => command.allowUnknownOption().allowExcessArguments(),
      async (_, [networkName = '', container = '']) => {
        throw usageError(
          `\`network ${name}\` changes one container of one host, which Skep does not manage.`,
          `For a service: skep service update --network-${name === 'connect' ? 'add' : 'rm'} ${quoteForShell(networkName)} ${quoteForShell(container)}`,
        );
      },
    );
};

export const addNetwork = (runtime: CliRuntime, program: Command): void => {
  const network = addGroup(program, 'network', 'Manage overlay networks');

  addSubcommand<ListOptions>(
    runtime,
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
      const found = filterRows(await fetchNetworks(session), filter, getFilterTests);
      printList(
        session,
        found,
        createColumns(trunc),
        ({ id }) => id,
        ({ internal, ipv6, labels }) => ({ IPv6: ipv6, Internal: internal, Labels: formatLabels(labels) }),
      );
      return 'succeeded';
    },
  );
  addCreate(runtime, network);

  addSubcommand<{ verbose?: boolean }>(
    runtime,
    network,
    'inspect <network...>',
    {
      summary: 'Display detailed information on networks',
      template: 'short',
      examples: ['network inspect front', "network inspect -f '{{.Driver}}' front"],
    },
    (command) => command.option('-v, --verbose', 'also show the services that use it'),
    async (session, names, { verbose }) => {
      const all = await fetchNetworks(session);
      const results = names.map((ref) => {
        const item = all.find(({ id, name }) => name === ref || id === ref || id.startsWith(ref));
        return item ?? notFoundError(`There is no network ${ref}.`, 'List networks: skep network ls');
      });
      const toInspectObject = (item: NetworkWithServicesFragment): object => ({
        ...toDockerNetwork(item),
        ...(verbose && {
          Services: Object.fromEntries(
            item.services.map(({ name, virtualIp }) => [name, { VIP: virtualIp ?? '' }]),
          ),
        }),
      });
      await showFound(results, (found) =>
        printInspected(session, found, {}, toInspectObject, () => '', toInspectObject),
      );
      return 'succeeded';
    },
  );
  addRemoveCommands(runtime, network);
  addUnsupportedCommands(runtime, network);
};
