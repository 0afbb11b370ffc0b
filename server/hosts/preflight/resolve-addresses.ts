// Finds the address at which each host would take part in a swarm, and reports one that other hosts cannot use.

import {
  findAddressInSameSubnet,
  findOnlyAddress,
  isUnusableAddress,
  listCandidateAddresses,
  resolveHostAddress,
} from '../addresses.ts';
import type { Host } from '../host.ts';
import type { HostAddresses, RequestedAddresses } from './check-hosts.ts';
import type { ReadinessFinding } from './readiness.ts';
import { aboutHost, blockingFinding, warningFinding } from './readiness.ts';

const checkRequestedAddress = (
  host: Host,
  requested: string,
  input: string,
): { address: string | null; findings: ReadinessFinding[] } => {
  const address = host.report && resolveHostAddress(host.report, requested);
  if (!address || isUnusableAddress(address))
    return {
      address: null,
      findings: [
        blockingFinding(
          host.id,
          'ADDRESS_UNUSABLE',
          aboutHost(host.name, (subject) => `other hosts cannot reach ${subject} at ${requested}`),
          `set ${input} to one of its own addresses`,
        ),
      ],
    };
  const isOwn = host.report?.addresses.some((entry) => entry.address === address);
  return {
    address,
    findings: isOwn
      ? []
      : [
          blockingFinding(
            host.id,
            'ADDRESS_NOT_LOCAL',
            aboutHost(host.name, (subject) => `${subject} does not have the address ${address}`),
            'if the address is right, for example behind NAT, override this safety check with a reason',
          ),
        ],
  };
};

const detectAddress = (
  host: Host,
  others: readonly string[],
): { address: string | null; findings: ReadinessFinding[] } => {
  const { report } = host;
  const only = report && findOnlyAddress(report);
  if (only) return { address: only, findings: [] };
  const candidates = report ? listCandidateAddresses(report) : [];
  if (!report || candidates.length === 0)
    return {
      address: null,
      findings: [
        blockingFinding(
          host.id,
          'ADDRESS_UNUSABLE',
          aboutHost(host.name, (subject) => `${subject} has no address that other hosts can reach`),
          'set advertiseAddr',
        ),
      ],
    };
  const sameSubnetAddress = others
    .map((other) => findAddressInSameSubnet(report, other))
    .find((address) => address !== null);
  const candidateList = candidates.map(({ address, interface: name }) => `${address} (${name})`).join(', ');
  return {
    address: sameSubnetAddress ?? null,
    findings: [
      warningFinding(
        host.id,
        'ADDRESS_AMBIGUOUS',
        aboutHost(
          host.name,
          (subject) =>
            `${subject} has several addresses: ${candidateList}; ${sameSubnetAddress ? `tested ${sameSubnetAddress}, which is in a network of the other hosts` : 'none was tested'}`,
        ),
        'set advertiseAddr',
      ),
    ],
  };
};

/** @param others the addresses of the hosts that it must reach. */
export const resolveHostAddresses = (
  host: Host,
  requested: RequestedAddresses,
  others: readonly string[],
): HostAddresses => {
  const member = host.report?.swarm?.nodeAddress ?? null;
  const control =
    requested.advertiseAddr !== null
      ? checkRequestedAddress(host, requested.advertiseAddr, 'advertiseAddr')
      : member !== null
        ? { address: member, findings: [] }
        : detectAddress(host, others);
  const data =
    requested.dataPathAddr === null
      ? null
      : checkRequestedAddress(host, requested.dataPathAddr, 'dataPathAddr');
  return {
    address: control.address,
    dataPath: data ? data.address : control.address,
    findings: [...control.findings, ...(data?.findings ?? [])],
  };
};
