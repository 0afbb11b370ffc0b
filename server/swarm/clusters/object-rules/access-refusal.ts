import { abbreviateList } from '../../../../shared/format-names.ts';
import type { ClusterPlace, Place } from '../../../../shared/grants.ts';
import { toSingleLine } from '../../../../shared/printable.ts';
import type { Actor } from '../../../audit/actor.ts';
import { buildAllowHint } from '../../../hosts/agents/allow-hint.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Authorize } from '../../../operations/action.ts';
import type { PermissionHintDeps } from '../../../operations/needs-permission.ts';
import { Failure, ignoreFailure, type MissingAccess } from '../../../platform/failure.ts';
import type { ClusterDeps } from '../deps.ts';
import { requireCluster } from '../find.ts';
import { listCandidateManagers } from '../managers/suitable-managers.ts';
import {
  type AccessDenial,
  type AccessRequest,
  type AccessResult,
  checkAccess,
  findInvalidSetting,
} from './host-access.ts';

export type RefusalDeps = PermissionHintDeps & { hosts: Hosts };
type ManagerSelectionDeps = Pick<ClusterDeps, 'clusters' | 'managers'>;
export type AccessDeps = RefusalDeps & ManagerSelectionDeps & { authorize: Authorize };

const maxLines = 20;

export const mergeMissingAccess = (denials: readonly AccessDenial[]): MissingAccess => {
  const merge = (field: 'permissions' | 'hostIds' | 'needs'): string[] => [
    ...new Set(denials.flatMap(({ missingAccess }) => missingAccess[field])),
  ];
  const permissions = merge('permissions').filter(
    (permission, _, all) => permission !== 'service:privileged' || !all.includes('service:engine'),
  );
  return { permissions, hostIds: merge('hostIds'), needs: merge('needs') };
};

/** The message has a line for each denial, and the hint a line for each command. */
export const toAccessRefusal = (
  { hosts, principals }: RefusalDeps,
  actor: Actor,
  place: Place,
  denials: readonly AccessDenial[],
): Failure => {
  const { permissions, hostIds, needs } = mergeMissingAccess(denials);
  const joinLines = (lines: readonly string[]): string =>
    abbreviateList(lines, maxLines).map(toSingleLine).join('\n');
  const approveCommands = [
    ...new Set(denials.flatMap(({ missingAccess }) => missingAccess.approveCommand ?? [])),
  ];
  const hints = [
    ...approveCommands.map(
      (command) => `an approval replaces the permission for host access; ask an owner to run: ${command}`,
    ),
    permissions.length > 0 ? principals.getPermissionHint(actor, permissions, place) : '',
    buildAllowHint(
      hosts.list().filter(({ id }) => hostIds.includes(id)),
      needs,
    ),
  ];
  return new Failure(
    denials.some(({ code }) => code === 'FORBIDDEN') ? 'FORBIDDEN' : 'NOT_ALLOWED',
    joinLines(denials.map(({ message }) => message)),
    hints.filter(Boolean).join('\n') || null,
    {
      isMultiline: true,
      ...(denials.some(({ title }) => title !== undefined) && {
        title: joinLines(denials.map(({ title, message }) => title ?? message)),
      }),
      missingAccess: {
        permissions,
        hostIds,
        needs,
        ...(approveCommands[0] && { approveCommand: approveCommands[0] }),
      },
    },
  );
};

/** While no manager is available, only the caller is checked. The command waits for a manager, and checks it then. */
export const checkManagerAccess = (
  { managers, clusters }: ManagerSelectionDeps,
  clusterId: string,
  hasPermission: (permission: string) => boolean,
  request: AccessRequest,
): AccessResult => {
  let hosts: readonly Host[] = [];
  try {
    hosts = listCandidateManagers(managers, requireCluster(clusters, clusterId), request.needs);
  } catch (error) {
    ignoreFailure(error);
  }
  return checkAccess(hosts, hasPermission, request);
};

/**
 * @returns what a manager's agent needs for the findings.
 * @throws Failure FORBIDDEN, NOT_ALLOWED, or from `listCandidateManagers`.
 */
export const authorizeChange = (
  deps: AccessDeps,
  actor: Actor,
  place: ClusterPlace,
  ...requests: AccessRequest[]
): string[] => {
  const invalid = findInvalidSetting(requests.flatMap(({ findings = [] }) => findings));
  if (invalid) throw invalid;
  const cluster = requireCluster(deps.clusters, place.cluster);
  const hasPermission = (permission: string): boolean => deps.authorize(actor, permission, place);
  const results = requests.map((request) =>
    checkAccess(listCandidateManagers(deps.managers, cluster, request.needs), hasPermission, request),
  );
  const denials = results.flatMap(({ denial }) => denial ?? []);
  if (denials.length > 0) throw toAccessRefusal(deps, actor, place, denials);
  return [...new Set(results.flatMap(({ allowances }) => allowances))];
};
