// The result of a preflight. It is stored with the operation in this form.
import type { WarningCode } from '../../operations/warning-codes.ts';
import type { ProbeResult } from './probe-ports.ts';

/** BLOCKS: a join would fail, or a running swarm loses traffic. WARNS: something will not work as it should. */
export const findingSeverities = ['BLOCKS', 'WARNS'] as const;

export type ReadinessFinding = {
  severity: (typeof findingSeverities)[number];
  code: WarningCode;
  message: string;
  /** The same for findings whose messages differ only in the name of their host. */
  groupKey?: string;
  /** The id of the host to fix. Null if the finding concerns several hosts, or one without an agent. */
  hostId: string | null;
  /** What to do. */
  remedy: string | null;
};

type FindingText = Pick<ReadinessFinding, 'message' | 'groupKey'>;

/**
 * Builds a message that can apply to several hosts.
 * @param format receives `host NAME`.
 */
export const aboutHost = (name: string, format: (subject: string) => string): FindingText => ({
  message: format(`host ${name}`),
  groupKey: format('host'),
});

export const blockingFinding = (
  hostId: string | null,
  code: WarningCode,
  text: string | FindingText,
  remedy: string,
): ReadinessFinding => ({
  severity: 'BLOCKS',
  code,
  ...(typeof text === 'string' ? { message: text } : text),
  hostId,
  remedy,
});
export const warningFinding = (
  hostId: string | null,
  code: WarningCode,
  text: string | FindingText,
  remedy: string,
): ReadinessFinding => ({
  ...blockingFinding(hostId, code, text, remedy),
  severity: 'WARNS',
});

export type ReadyHost = {
  id: string | null;
  name: string;
  address: string | null;
  dataPathAddress: string | null;
  engineVersion: string | null;
  apiVersion: string | null;
  clockAheadMs: number | null;
  /** The MTU of the data path interface. */
  mtu: number | null;
};

/** A compact tuple, because there may be ten thousand links. `from` and `to` are indexes into `hosts`. */
export type ReadyLink = [
  from: number,
  to: number,
  port: number | null,
  protocol: 'tcp' | 'udp' | 'esp',
  result: ProbeResult,
  detail: string | null,
];

export type Readiness = {
  preflight: 1;
  hosts: ReadyHost[];
  links: ReadyLink[];
  findings: ReadinessFinding[];
};

/** Returns an operation's report if it is the result of a preflight, and null otherwise. */
export const getReadiness = (report: unknown): Readiness | null =>
  report !== null && typeof report === 'object' && 'preflight' in report ? (report as Readiness) : null;
