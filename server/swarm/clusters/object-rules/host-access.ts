// Compares what a change needs with the caller's permissions and with what the agents allow, both at once.
import { engineControlGrant, privilegedGrant } from '../../../../protocol/allow.ts';
import { capabilities, listUnmetNeeds } from '../../../../protocol/capabilities.ts';
import { summarizeFindings } from '../../../../shared/spec-policy/authorize.ts';
import type { AccessFinding } from '../../../../shared/spec-policy/finding.ts';
import { describeUnmetNeeds } from '../../../hosts/agents/allow-hint.ts';
import type { Host } from '../../../hosts/host.ts';
import { Failure, type FailureCode, type MissingAccess } from '../../../platform/failure.ts';

export type AccessRequest = {
  /** What is changed or done, such as the name of a service. It starts the message. */
  subject: string;
  /** The commands and capabilities that an agent needs. */
  needs: readonly string[];
  /** The permissions that the caller needs, other than those for the findings. */
  permissions?: readonly string[];
  findings?: readonly AccessFinding[];
  /** The command that approves the findings, if an approval would count for this request. */
  approveCommand?: string | undefined;
  /** The capability of agents that know the exempt findings as such. The default is `hostAccessExemptions`. */
  exemption?: string;
};

export type AccessDenial = {
  code: FailureCode;
  message: string;
  title?: string;
  missingAccess: MissingAccess;
};

/** `allowances` is what the agent needs for the findings, in addition to the needs of the request. */
export type AccessResult = { allowances: string[]; denial: AccessDenial | null };

const controlsEngine = ({ level }: AccessFinding): boolean => level === 'engine';

/** The entries that an agent must have in its allow list. */
export const requiredAllowances = (findings: readonly AccessFinding[]): string[] => [
  ...(findings.length > 0 ? [privilegedGrant] : []),
  ...(findings.some(controlsEngine) ? [engineControlGrant] : []),
];

/** For a write that changes neither what runs nor where it may run. */
export const markExempt = (findings: readonly AccessFinding[]): AccessFinding[] =>
  findings.map((finding) => ({ ...finding, isExempt: true }));

/** Returns the refusal of settings that no permission allows, or null. */
export const findInvalidSetting = (findings: readonly AccessFinding[]): Failure | null => {
  const invalid = findings.filter(({ level }) => level === 'invalid');
  return invalid.length === 0
    ? null
    : new Failure(
        'NOT_ALLOWED',
        summarizeFindings(invalid),
        'use an absolute path, or the mount type volume',
      );
};

const findAccessDenial = (
  hosts: readonly Host[],
  hasPermission: (permission: string) => boolean,
  { subject, permissions: required = [], findings = [], approveCommand, ...request }: AccessRequest,
): AccessDenial | null => {
  const unapproved = findings.filter(({ isApproved }) => !isApproved);
  const accessPermission = unapproved.some(controlsEngine) ? 'service:engine' : 'service:privileged';
  const permissions = [
    ...required,
    // Control of the engine includes all other host access.
    ...(unapproved.length === 0 || hasPermission('service:engine') ? [] : [accessPermission]),
  ].filter((permission) => !hasPermission(permission));
  const needs = [...request.needs, ...requiredAllowances(findings)];
  const refusing = hosts.some(({ report }) => listUnmetNeeds(report, needs).length === 0) ? [] : hosts;
  const obstacles = [
    ...(permissions.length > 0 ? [`requires the permission ${permissions.join(', ')}`] : []),
    ...(refusing.length > 0 ? [describeUnmetNeeds(refusing, needs)] : []),
  ];
  if (obstacles.length === 0) return null;
  // Hosts decide about approved findings too.
  const causes = refusing.length > 0 ? findings : unapproved;
  const isApprovable =
    permissions.includes(accessPermission) && unapproved.every(({ resources }) => resources);
  const remedies =
    approveCommand && permissions.includes(accessPermission)
      ? [...new Set(unapproved.flatMap(({ remedy }) => remedy ?? []))]
      : [];
  const advice = remedies.length > 0 ? `; so that it can be approved, ${remedies.join(', and ')}` : '';
  const cause = causes.length > 0 ? `${subject} with ${summarizeFindings(causes)}` : subject;
  const separator = causes.length === 0 && permissions.length > 0 ? ' ' : ': ';
  return {
    code: permissions.length > 0 ? 'FORBIDDEN' : 'NOT_ALLOWED',
    message: `${cause}${separator}${obstacles.join(', and ')}${advice}`,
    missingAccess: {
      permissions,
      hostIds: refusing.map(({ id }) => id),
      needs,
      ...(isApprovable && approveCommand && { approveCommand }),
    },
  };
};

/** @param hosts one of these must allow everything. If the list is empty, only the caller is checked. */
export const checkAccess = (
  hosts: readonly Host[],
  hasPermission: (permission: string) => boolean,
  request: AccessRequest,
): AccessResult => {
  const all = (request.findings ?? []).filter(({ level }) => level !== 'invalid');
  const findings = all.filter(({ isExempt }) => !isExempt);
  // A request that passes without the exemptions can go to an agent of any version.
  const strictDenial = findAccessDenial(hosts, hasPermission, { ...request, findings: all });
  if (!strictDenial || findings.length === all.length)
    return { allowances: requiredAllowances(all), denial: strictDenial };

  const exemptions = request.exemption ?? capabilities.hostAccessExemptions;
  const allowances = [...requiredAllowances(findings), exemptions];
  const denial = findAccessDenial(hosts, hasPermission, {
    ...request,
    findings,
    needs: [...request.needs, exemptions],
  });
  const areOutdated =
    hosts.length > 0 && hosts.every(({ report }) => !report?.capabilities?.includes(exemptions));
  if (!denial || !areOutdated) return { allowances, denial };
  const exempt = findings.length === 0 ? 'this' : summarizeFindings(all.filter(({ isExempt }) => isExempt));
  const message = `${strictDenial.message}; updated agents need no host access for ${exempt}`;
  return { allowances, denial: { ...strictDenial, message, missingAccess: denial.missingAccess } };
};
