// Builds hints on how to allow an agent more commands. They contain the full value of SKEP_AGENT_ALLOW,
// because it replaces the old one.
import {
  allowGroups,
  engineControlGrant,
  groupsOffByDefault,
  privilegedGrant,
  serviceReadCommands,
} from '../../../protocol/allow.ts';
import { Failure } from '../../platform/failure.ts';
import type { Host } from '../host.ts';

const groupNames = [...allowGroups.keys()];
const getGroupCommands = (group: string): readonly string[] | undefined => allowGroups.get(group);

const findGroup = (name: string): string =>
  groupNames.find((group) => getGroupCommands(group)?.includes(name)) ?? name;

/**
 * Returns a value that allows both the current and the missing commands.
 * @param allow as the agent reports it: commands, services:privileged and services:engine.
 */
export const buildAllowValue = (allow: readonly string[], missing: readonly string[]): string => {
  // A read-only agent stays read-only.
  const onlyReads = allow.every((name) => name.startsWith('Read'));
  const entries = [...allow, ...missing.map((name) => (onlyReads ? name : findGroup(name)))];
  const allowed = new Set(entries.flatMap((entry) => getGroupCommands(entry) ?? [entry]));
  const grant = [engineControlGrant, privilegedGrant].find((name) => allowed.has(name));
  const completeGroups = groupNames.filter((group) =>
    getGroupCommands(group)?.every((command) => allowed.has(command)),
  );
  const isOffByDefault = (group: string): boolean => groupsOffByDefault.has(group);
  const isDefault = groupNames.every((group) => isOffByDefault(group) || completeGroups.includes(group));
  // Agents from before service reads were allowed by default do not have these commands.
  const coveredByDefault = isDefault
    ? allow.filter((name) => serviceReadCommands.some((command) => command === name))
    : [];
  const singleCommands = [...allowed].filter(
    (name) =>
      !completeGroups.includes(findGroup(name)) &&
      !coveredByDefault.includes(name) &&
      name !== grant &&
      name !== privilegedGrant,
  );
  const defaultGroups = isDefault ? ['default'] : completeGroups.filter((group) => !isOffByDefault(group));
  const extraGroups = completeGroups
    .filter((group) => isOffByDefault(group) && !(group === 'services' && grant !== undefined))
    .concat(grant ?? []);
  return [...defaultGroups, ...extraGroups, ...singleCommands].join(',');
};

/** @param hosts the hosts whose agents lack the commands. */
export const buildAllowHint = (hosts: readonly Host[], missing: readonly string[]): string => {
  const [host] = hosts;
  if (host === undefined) return 'check SKEP_AGENT_ALLOW in /etc/skep/agent.env on the hosts';
  const value = buildAllowValue(host.report?.allow ?? [], missing);
  // Matches the values that the install command can set.
  const [, grant] = /^default,(services:\w+)$/.exec(value) ?? [];
  return grant === undefined
    ? `set SKEP_AGENT_ALLOW=${value} in /etc/skep/agent.env on ${host.name}, and restart its agent`
    : `run skep host add --hosts ${hosts.length} --allow ${grant}, and paste its line on ${hosts.map(({ name }) => name).join(', ')}`;
};

/**
 * Creates the failure for a command that an agent does not allow.
 * @param isOlder the agent predates channels, and does not know the matching values of SKEP_AGENT_ALLOW
 * either.
 */
export const agentNotAllowed = (
  host: Host,
  missing: readonly string[],
  { purpose, isOlder }: { purpose: string; isOlder: boolean },
): Failure =>
  isOlder
    ? new Failure(
        'NOT_ALLOWED',
        `the agent of ${host.name} is too old for ${purpose}`,
        `update it: skep host update ${host.name}`,
      )
    : new Failure(
        'NOT_ALLOWED',
        `the agent of ${host.name} does not allow ${purpose}`,
        buildAllowHint([host], missing),
      );
