// The warnings about access that outlives the revocation of a host or an enrolment.

import { formatNames } from '../../shared/format-names.ts';
import { sh } from '../../shared/shell-quote.ts';
import type { Principals } from '../access/principals.ts';
import type { Operation, Warning } from '../operations/operation.ts';
import { mutationStep } from '../platform/next-step.ts';
import { skep } from '../platform/steps/skep.ts';
import type { Enrolments } from './enrolments.ts';
import { getHostClusterId, type Host } from './host.ts';

export type RevocationWarningDeps = { enrolments: Enrolments; principals: Principals };

/** `Enrolment.hosts` has all of them. */
const maxNamedHosts = 50;

export const formatHosts = (hosts: readonly Host[]): string =>
  formatNames(
    hosts.map(({ name }) => name),
    maxNamedHosts,
  );

/** Warnings are stored, and callers that are limited to a cluster can read its operations, but no enrolments. */
const mayNameEnrolments = (principals: Principals, { clusterId, actor }: Operation): boolean =>
  clusterId === null && principals.getClusterScope(actor, 'host:enrol') === null;

/** An enrolment contains no join token. A host gets one only by joining, and revoking the host does not take it back. */
export const listJoinTokenWarnings = (target: string, hosts: readonly Host[]): Warning[] => {
  const members = hosts.filter((host) => host.membership !== null || getHostClusterId(host) !== null);
  if (members.length === 0) return [];
  const current = members.filter((host) => getHostClusterId(host) !== null);
  const former = members.filter((host) => getHostClusterId(host) === null);
  const facts = [
    ...(current.length > 0
      ? [`${formatHosts(current)} ${current.length === 1 ? 'is' : 'are'} still in a swarm`]
      : []),
    ...(former.length > 0
      ? [`${formatHosts(former)} ${former.length === 1 ? 'was' : 'were'} in a swarm`]
      : []),
  ].join(', and ');
  const hasManager = members.some(({ report }) => report?.swarm?.controlAvailable);
  const rotation = hasManager
    ? 'manager and worker tokens: skep swarm join-token --rotate manager && skep swarm join-token --rotate worker'
    : 'worker token: skep swarm join-token --rotate worker';
  const title = `${facts}, so a join token may be known there`;
  const advice = `If you do not trust ${members.length === 1 ? 'this' : 'such a'} host, ${current.length > 0 ? 'remove its node and ' : ''}rotate the`;
  const [clusterId, ...otherIds] = new Set(members.map(getHostClusterId));
  const nextSteps = (hasManager ? (['MANAGER', 'WORKER'] as const) : (['WORKER'] as const)).map(
    (role, index) =>
      mutationStep(
        `${index === 0 ? advice : 'Then also rotate the'} ${role.toLowerCase()} token`,
        skep.rotateJoinToken(role),
        otherIds.length === 0 ? clusterId : null,
      ),
  );
  const message = `${title}. ${advice} ${rotation}`;
  return [{ code: 'JOIN_TOKEN_KNOWN', message, title, nextSteps, target }];
};

/** Lists the ways in which the machine of a revoked host can return. */
export const listRevokedHostWarnings = async (
  { enrolments, principals }: RevocationWarningDeps,
  host: Host,
  operation: Operation,
): Promise<Warning[]> => {
  const tokenWarnings = listJoinTokenWarnings(host.id, [host]);
  const id = await enrolments.findOpenIdByHost(host);
  if (id === null) return tokenWarnings;
  const remedy = mayNameEnrolments(principals, operation)
    ? sh`Revoke it: skep enrolment revoke ${id}`
    : 'An admin of all clusters can find and revoke it: skep enrolment ls';
  const message = `the install command that added ${host.name} is still open, so the machine can return with it. ${remedy}`;
  return [{ code: 'OPEN_ENROLMENTS', message, target: host.id }, ...tokenWarnings];
};
