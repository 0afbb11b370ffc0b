// Blocks ports of a lab host with iptables, inside its network namespace.
import { execFileSync } from 'node:child_process';
import type { LabHost } from '../../lab/host.ts';

export type ClosedPort = {
  /** The source address to block. */
  from: string;
  port: number;
  protocol: 'tcp' | 'udp';
  /** With DROP the peer gets no response; with REJECT it is refused. */
  target: 'DROP' | 'REJECT';
};

/** Returns null if iptables works on this machine. */
export const getFirewallSkipReason = (): string | null => {
  try {
    execFileSync('unshare', ['--net', 'iptables', '-A', 'INPUT', '-p', 'tcp', '--dport', '1', '-j', 'DROP'], {
      stdio: 'pipe',
    });
    return null;
  } catch (error) {
    return `iptables does not work here: ${error instanceof Error ? error.message.split('\n')[0] : ''}`;
  }
};

/** @returns a function that reopens the port. */
export const closePort = async (
  { netns }: LabHost,
  { from, port, protocol, target }: ClosedPort,
): Promise<() => Promise<void>> => {
  if (netns === undefined) throw new Error('a simulated host has no ports');
  const applyRule = (flag: '-A' | '-D'): void => {
    const rejectOptions = target === 'REJECT' && protocol === 'tcp' ? ['--reject-with', 'tcp-reset'] : [];
    const rule = [
      'INPUT',
      '-s',
      from,
      '-p',
      protocol,
      '--dport',
      String(port),
      '-j',
      target,
      ...rejectOptions,
    ];
    execFileSync('nsenter', [`--net=${netns}`, 'iptables', flag, ...rule], { stdio: 'pipe' });
  };
  applyRule('-A');
  return async () => applyRule('-D');
};
