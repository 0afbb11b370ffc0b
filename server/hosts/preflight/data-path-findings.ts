// Turns the results of data path tests into the links and findings of a preflight.

import { formatSortedNames } from '../../../shared/format-names.ts';
import { groupBy } from '../../../shared/group-by.ts';
import { quoteForShell, sh } from '../../../shared/shell-quote.ts';
import { buildAllowHint, describeUnmetNeeds } from '../agents/allow-hint.ts';
import { formatDirections } from '../format-directions.ts';
import {
  type CheckedDataPath,
  canTestDataPath,
  dataPathCommands,
  getTestedBytes,
} from './check-data-paths.ts';
import { mtuOption } from './overlay-mtu.ts';
import type { ProbedLink } from './probe-ports.ts';
import { blockingFinding, type ReadinessFinding, warningFinding } from './readiness.ts';

/** The headers of VXLAN, IP and ICMP around the payload of a ping. */
const pingOverheadBytes = 78;

export const toLinkResult = (
  checked: CheckedDataPath,
): Pick<ProbedLink, 'result' | 'detail' | 'sendFailure'> => {
  const { result } = checked;
  switch (result.state) {
    case 'OPEN':
      return { result: 'OPEN', detail: null };
    case 'MTU_LOW':
      return { result: 'OPEN', detail: `packets of ${getTestedBytes(checked)} bytes are lost` };
    case 'WRONG_SOURCE':
      return {
        result: result.isGuessed ? 'UNTESTABLE' : 'FILTERED',
        detail: `datagrams come from ${result.mismatch.actual} instead of ${result.mismatch.advertised}`,
      };
    case 'UNSUPPORTED':
      return { result: 'UNTESTABLE', detail: 'one of the two agents cannot run this test' };
    case 'INCONCLUSIVE':
      return { result: 'UNTESTABLE', detail: result.reason };
    case 'BLOCKED':
      return result.isOwnFirewall
        ? { result: 'FILTERED', sendFailure: 'OWN_FIREWALL', detail: 'the sender’s own firewall blocks it' }
        : { result: 'FILTERED', detail: 'datagrams do not arrive' };
  }
};

const describeDirections = (group: readonly CheckedDataPath[]): string =>
  formatDirections(group.map(({ from, to }) => ({ from: from.host.name, to: to.host.name })));

/** A ping between two ingress sandboxes takes the same way as the traffic of tasks. */
const describeManualTest = (link: CheckedDataPath): string =>
  `test it by hand. On ${link.to.host.name}, find ADDRESS: docker network inspect ingress --format '{{index (split (index .Containers "ingress-sbox").IPv4Address "/") 0}}'. On ${link.from.host.name}, as root: nsenter --net=/var/run/docker/netns/ingress_sbox ping -c 3 -s ${quoteForShell(getTestedBytes(link) - pingOverheadBytes)} ADDRESS. If only a ping without -s is answered, the MTU is too small`;

/** Names the members that were tested at their node address, although they have others. */
export const checkGuessedAddresses = (checked: readonly CheckedDataPath[]): ReadinessFinding[] => {
  const guessed = checked
    .filter(({ result }) => result.state !== 'UNSUPPORTED')
    .flatMap(({ from, to }) => [from, to])
    .filter(({ isGuessed }) => isGuessed);
  const [first] = guessed;
  if (!first) return [];
  return [
    warningFinding(
      null,
      'DATA_PATH_ADDRESS_ASSUMED',
      `the data path of ${formatSortedNames(guessed.map(({ host }) => host.name))} was tested at the node address, because Docker does not reveal whether a node joined with another --data-path-addr`,
      sh`name the address of each, such as --data-path-addr ${first.host.name}=${first.address}`,
    ),
  ];
};

/** Blocked ports are reported with all other ports, by `checkBlockedPorts`. */
export const listDataPathFindings = (checked: readonly CheckedDataPath[]): ReadinessFinding[] => {
  const getGroupKey = ({ result }: CheckedDataPath): string =>
    result.state === 'INCONCLUSIVE' ? result.reason : JSON.stringify(result);
  return [...groupBy(checked, getGroupKey).values()].flatMap((group): ReadinessFinding[] => {
    const [first] = group;
    if (first?.result.state === 'MTU_LOW')
      return [
        blockingFinding(
          null,
          'PATH_MTU_LOW',
          `packets of ${getTestedBytes(first)} bytes are lost ${describeDirections(group)}, and those of ${first.result.mtu} bytes arrive; on overlay networks, large requests and responses hang`,
          `raise the MTU of the network between these hosts to ${first.requiredMtu}, or create the overlay networks again with --opt ${mtuOption}=${quoteForShell(first.result.mtu)}`,
        ),
      ];
    if (first?.result.state === 'UNSUPPORTED') {
      const ends = new Map(
        group.flatMap(({ from, to }) => [from.host, to.host]).map((host) => [host.id, host]),
      );
      const unable = [...ends.values()].filter((host) => !canTestDataPath(host));
      return [
        warningFinding(
          null,
          'DATA_PATH_NOT_TESTED',
          `${first.port}/udp was not tested from and to ${formatSortedNames(unable.map(({ name }) => name))}: ${describeUnmetNeeds(unable, dataPathCommands)}`,
          `${buildAllowHint(unable, dataPathCommands).replaceAll('\n', '; ')}; or ${describeManualTest(first)}`,
        ),
      ];
    }
    if (first?.result.state !== 'INCONCLUSIVE') return [];
    return [
      warningFinding(
        null,
        'DATA_PATH_INCONCLUSIVE',
        `the test of ${first.port}/udp ${describeDirections(group)} is inconclusive: ${first.result.reason}`,
        describeManualTest(first),
      ),
    ];
  });
};
