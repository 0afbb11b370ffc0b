// Checks the source address of one direction of the data path. Docker lets the sender's route choose that address, and
// stores the advertised one in the receiver's VXLAN table. Linux drops every frame for which they differ (vxlan_snoop).
import { capabilities, listUnmetNeeds } from '../../../protocol/capabilities.ts';
import type { CommandBodyOf } from '../../../protocol/commands.ts';
import { ignoreFailure } from '../../platform/failure.ts';
import type { Commands } from '../agents/commands.ts';
import type { Host } from '../host.ts';
import type { DataPathAddresses, DataPathMember } from './data-path-addresses.ts';
import { gossipPort } from './pairs.ts';

export type SourceLink = { from: DataPathMember; to: DataPathMember; port: number };

/** `target` is the receiver's address. `isTranslated` means that the route is right, and NAT replaces the address. */
export type SourceMismatch = { advertised: string; actual: string; target: string; isTranslated: boolean };

export type SourceResult =
  /** `isSeen` means that the receiver has confirmed it, which also rules out NAT. */
  | { state: 'NO_MISMATCH'; isSeen: boolean }
  | { state: 'UNKNOWN' }
  /**
   * `isGuessed` means that the sender may have joined with the actual address as its `--data-path-addr`. Without
   * `isReachable`, the receiver responded to neither address, so the real fault may be a missing route.
   */
  | { state: 'MISMATCH'; mismatch: SourceMismatch; isGuessed: boolean; isReachable: boolean };

const commandTimeoutMs = 5_000;
const connectTimeoutMs = 1_500;
const unknown: SourceResult = { state: 'UNKNOWN' };
const notContradicted: SourceResult = { state: 'NO_MISMATCH', isSeen: false };

const supports = ({ report }: Host, command: 'SendProbes' | 'CountDatagrams'): boolean =>
  listUnmetNeeds(report, [command, capabilities.sourceProbes]).length === 0;

const hasSeparateDataPath = ({ host, address }: DataPathMember): boolean =>
  address !== (host.report?.swarm?.nodeAddress ?? address);

export const createSourceCheck = (commands: Pick<Commands, 'read'>, addresses: DataPathAddresses) => {
  /** By host id, the node and the address with which a receiver last saw it send as expected. */
  const lastSeen = new Map<string, string>();
  const toSeenKey = ({ host, address }: DataPathMember): string => `${host.report?.swarm?.nodeId} ${address}`;

  /** No data is sent, so the nonce is not used. */
  const sendProbes = ({ id }: Host, fields: Pick<CommandBodyOf<'SendProbes'>, 'probes' | 'sourceProbe'>) =>
    commands
      .read(
        id,
        { kind: 'SendProbes', nonce: 'none', timeoutMs: connectTimeoutMs, ...fields },
        commandTimeoutMs,
      )
      .catch(ignoreFailure);

  const respondsToAdvertised = async ({ from, to }: SourceLink): Promise<boolean> => {
    const probes = [
      { source: from.address, address: to.address, port: gossipPort, protocol: 'tcp' as const, greet: false },
    ];
    const response = await sendProbes(from.host, { probes });
    return ['CONNECTED', 'REFUSED'].includes(response?.outcomes[0]?.outcome ?? '');
  };

  const compareAddresses = async (link: SourceLink): Promise<SourceResult> => {
    const { from, to, port: dataPathPort } = link;
    // Nothing could retest a stored fault of this sender, so it must be able to end.
    if (!supports(from.host, 'SendProbes')) return notContradicted;
    const sourceProbe = { source: from.address, address: to.address, port: gossipPort, dataPathPort };
    const sent = await sendProbes(from.host, { probes: [], sourceProbe });
    if (!sent?.connection) return unknown;
    const { routeSource, localPort } = sent.connection;
    const isRouteRight = routeSource === from.address;
    const toMismatch = (actual: string, isReachable: boolean): SourceResult => ({
      state: 'MISMATCH',
      mismatch: { advertised: from.address, actual, target: to.address, isTranslated: isRouteRight },
      isGuessed: false,
      isReachable,
    });
    // A firewall may admit only the advertised addresses, and a host outside a swarm does not listen.
    if (localPort === null)
      return isRouteRight ? notContradicted : toMismatch(routeSource, await respondsToAdvertised(link));
    const query = { address: to.address, connection: { port: gossipPort, peerPort: localPort } };
    const received = supports(to.host, 'CountDatagrams')
      ? await commands
          .read(to.host.id, { kind: 'CountDatagrams', ...query }, commandTimeoutMs)
          .catch(ignoreFailure)
      : null;
    if (received?.peerAddresses?.includes(from.address)) return { state: 'NO_MISMATCH', isSeen: true };
    // Only the receiver knows whether NAT turns a wrong address into the right one.
    const [actual, ...others] = received?.peerAddresses ?? [];
    if (actual !== undefined && others.length === 0) return toMismatch(actual, true);
    return isRouteRight ? notContradicted : unknown;
  };

  /**
   * @param isAssumed the caller has not asked the engines for their data path addresses, so a mismatch first does that.
   */
  return async (link: SourceLink, isAssumed: boolean): Promise<SourceResult> => {
    const result = await compareAddresses(link);
    if (result.state === 'NO_MISMATCH' && result.isSeen)
      lastSeen.set(link.from.host.id, toSeenKey(link.from));
    if (result.state !== 'MISMATCH') return result;
    const confirm = async (end: DataPathMember) => (isAssumed ? addresses.confirm(end.host) : end);
    const [from, to] = await Promise.all([confirm(link.from), confirm(link.to)]);
    if (from.address !== link.from.address || to.address !== link.to.address) return unknown;
    // With a separate data network, a guessed node address is probably on another one.
    if ((from.isGuessed || to.isGuessed) && [link.from, link.to].some(hasSeparateDataPath))
      return notContradicted;
    const { host } = link.from;
    const isOwnAddress = host.report?.addresses.some(({ address }) => address === result.mismatch.actual);
    const hasChanged = lastSeen.get(host.id) === toSeenKey(link.from);
    return { ...result, isGuessed: from.isGuessed && isOwnAddress === true && !hasChanged };
  };
};
