// Decides whether grants allow a next step, and whom their holder has to ask otherwise. All functions are pure.
import { coversCluster, isInStackScope, type Place } from '../../shared/grants.ts';
import type { NextStep, StepView } from '../platform/next-step.ts';
import { type Grants, includesPermission } from './grants.ts';
import { type Permission, roles } from './permissions.ts';

/** `inStack`: a grant for the stack is enough. Otherwise it must cover the whole cluster. */
type Requirement = { permission: Permission; inStack: boolean };

const inStack = (permission: Permission): Requirement => ({ permission, inStack: true });
const inCluster = (permission: Permission): Requirement => ({ permission, inStack: false });

/** The first pattern that matches the words after `skep` decides. Any other command only reads the cluster. */
const commandRequirements: readonly (readonly [RegExp, Requirement])[] = [
  [
    /^(?:problems|whoami|op (?:wait|show|ls)|(?:network|secret|config|volume) (?:ls|inspect))\b/,
    inStack('cluster:read'),
  ],
  [/^(?:(?:service|stack) (?:ls|ps|inspect|history)|repo plan)\b/, inStack('cluster:read')],
  [/^(?:service|stack) logs\b/, inStack('log:read')],
  [
    /^service (?:create|update .*--(?:label|mount|network|secret|config|publish))\b/,
    inCluster('service:write'),
  ],
  [/^(?:stack (?:follow|unfollow)|repo (?:add|update|rm))\b/, inCluster('repository:write')],
  [/^service move /, inCluster('volume:move')],
  [/^stack approve\b/, inCluster('service:privileged')],
  [/^(?:service|stack|repo sync)\b/, inStack('service:write')],
  [/^op cancel\b/, inStack('operation:cancel')],
  [/^op undo\b/, inStack('operation:undo')],
  [/^silence\b/, inStack('problem:silence')],
  [/^node update .*--label/, inCluster('node:label')],
  [/^(?:node update|drain)\b/, inCluster('node:availability')],
  [/^node promote\b/, inCluster('node:promote')],
  [/^node demote\b/, inCluster('node:demote')],
  [/^(?:node rm|decommission)\b/, inCluster('node:remove')],
  [/^maintenance (?!show)/, inCluster('maintenance:run')],
  [/^(?:cluster (?:rebuild|recover|dissolve)|swarm leave .*--force)\b/, inCluster('cluster:force')],
  [/^cluster rebalance\b/, inCluster('service:write')],
  [/^(?:cluster (?:adopt|rename|forget)|swarm (?:update|unlock(?!-)))\b/, inCluster('cluster:update')],
  [/^swarm (?:ca|join-token|unlock-key) .*--rotate/, inCluster('secret:rotate')],
  [/^swarm (?:join-token|unlock-key)\b/, inCluster('secret:reveal')],
  [/^swarm join\b/, inCluster('host:join')],
  [/^swarm leave\b/, inCluster('host:leave')],
  [/^swarm init\b/, inCluster('cluster:init')],
  [/^(?:host (?:add|enrol|release)|enrolment)\b/, inCluster('host:enrol')],
  [/^host (?:update|rename|replace|revoke|forget)\b/, inCluster('host:update')],
  [/^(?:host prune|volume rm)\b/, inCluster('host:prune')],
  [/^preflight\b/, inCluster('host:preflight')],
  [/^network create\b/, inCluster('network:write')],
  [/^network rm\b/, inStack('network:write')],
  [/^secret create\b/, inCluster('secret:write')],
  [/^secret (?:rm|rotate)\b/, inStack('secret:write')],
  [/^config create\b/, inCluster('config:write')],
  [/^config (?:rm|rotate)\b/, inStack('config:write')],
  [/^registry (?:add|rm)\b/, inCluster('registry:write')],
  [/^fleet (?:apply|forget)\b/, inCluster('fleet:apply')],
  [/^(?:webhook|notify)\b/, inCluster('webhook:write')],
  [/^(?:key|account)\b/, inCluster('key:admin')],
];

/** What a command may need besides its own permission. Every pattern that matches counts. */
const additionalPermissions: readonly (readonly [RegExp, readonly Permission[]])[] = [
  [/^decommission\b/, ['node:availability', 'node:demote', 'host:leave']],
  [/^decommission .*--forget/, ['host:update']],
  [/^decommission .*--move-data/, ['volume:move']],
  [/^host replace\b/, ['host:join', 'node:availability', 'node:label', 'node:demote', 'node:remove']],
  [/^swarm join .*--restore/, ['node:label']],
  [/^(?:swarm join|host replace) .*--role manager/, ['node:promote']],
];

const viewRequirements: Partial<Record<StepView['kind'], Requirement>> = {
  SERVICE_EDITOR: inStack('service:write'),
  SERVICE_LOGS: inStack('log:read'),
  NODE: inCluster('cluster:read'),
  NODES: inCluster('cluster:read'),
};

/** Returns the permission that a change of this service's tasks needs for its host access, or null. */
export type GetHostAccessPermission = (service: string) => Permission | null;

/** Matches the commands that change what the tasks of a service run, or where. The service is their last word. */
const taskChangePattern =
  /^service (?:rollback|update (?:.* )?--(?!force|label-|replicas |update-|rollback-|publish-|endpoint-mode|cluster )).* (\S+)$/;

/** Returns nothing for a step that is only text, or a command for a shell on a host. */
const listRequirements = (
  { command, view }: NextStep,
  getHostAccess?: GetHostAccessPermission,
): Requirement[] => {
  const commands = [...(command ?? '').matchAll(/(?:^|&& |; |\$\()skep (?:--cluster \S+ )?([^&;]*)/g)].map(
    ([, words = '']) => words.trim(),
  );
  const viewRequirement = view && viewRequirements[view.kind];
  const changedServices = [
    ...commands.flatMap((words) => taskChangePattern.exec(words)?.[1] ?? []),
    ...(view?.kind === 'SERVICE_EDITOR' && view.ref ? [view.ref] : []),
  ];
  return [
    ...commands.map(
      (words) =>
        commandRequirements.find(([pattern]) => pattern.test(words))?.[1] ?? inCluster('cluster:read'),
    ),
    ...additionalPermissions
      .filter(([pattern]) => commands.some((words) => pattern.test(words)))
      .flatMap(([, permissions]) => permissions.map(inCluster)),
    ...(viewRequirement ? [viewRequirement] : []),
    ...changedServices.flatMap((name) => getHostAccess?.(name) ?? []).map(inStack),
  ];
};

/** Names the lowest role that has all these permissions. */
export const nameRole = (permissions: readonly string[]): string => {
  const isCoveredBy = (role: readonly string[]): boolean =>
    permissions.every((permission) => role.includes(permission));
  if (isCoveredBy(roles.operator)) return 'an operator of the cluster';
  return isCoveredBy(roles.admin) ? 'an admin' : 'an owner';
};

/**
 * @param place where the step acts. If it is unknown, any grant counts.
 * @returns null if the grants allow the step. If Skep cannot tell what a step needs, its own `ask` stays.
 */
export const findWhomToAsk = (
  grants: Grants,
  step: NextStep,
  place?: Place,
  getHostAccess?: GetHostAccessPermission,
): string | null => {
  const requirements = listRequirements(step, getHostAccess);
  if (requirements.length === 0) return step.ask ?? null;
  const isGranted = (requirement: Requirement): boolean => {
    // Lists show what the caller may see, so they also work after a refusal that has no cluster or stack.
    const isRead = requirement.permission === 'cluster:read';
    const coversStack = (stacks: readonly string[]): boolean =>
      requirement.inStack && (!place || isRead || isInStackScope(stacks, place.stack));
    return grants.some(
      (grant) =>
        (includesPermission(grant, requirement.permission) ||
          (requirement.permission === 'service:privileged' && includesPermission(grant, 'service:engine'))) &&
        (!place || (isRead && place.cluster === null) || coversCluster(grant, place.cluster)) &&
        (grant.stacks === null || coversStack(grant.stacks)),
    );
  };
  return requirements.every(isGranted) ? null : nameRole(requirements.map(({ permission }) => permission));
};

const anyTeam: Grants = [{ role: 'owner', permissions: [], clusters: null, stacks: ['*'] }];

/** Like `findWhomToAsk`, for a step that no grant for stacks allows. */
export const findWhomTeamsAsk = (step: NextStep, getHostAccess: GetHostAccessPermission): string | null =>
  findWhomToAsk(anyTeam, step, undefined, getHostAccess);
