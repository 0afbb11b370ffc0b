// What to type so that an agent carries out more than it does: the whole value of SKEP_AGENT_ALLOW, which replaces the old one.
import {
  allowGroups,
  engineControlGrant,
  groupsOffByDefault,
  privilegedGrant,
  serviceReadCommands,
} from '../../../protocol/allow.ts';
import { Failure } from '../../platform/failure.ts';
import type { Host } from '../host.ts';

/** By name. */
const names = [...allowGroups.keys()];
const commandsOf = (group: string): readonly string[] | undefined => allowGroups.get(group);

const groupOf = (name: string): string => names.find((group) => commandsOf(group)?.includes(name)) ?? name;

/**
 * The whole value that allows what is allowed now and what is lacking.
 * @param allow as the agent reports it: commands, services:privileged and services:engine.
 */
export const allowValue = (allow: readonly string[], lacking: readonly string[]): string => {
  // An agent that only reads goes on so.
  const onlyReads = allow.every((name) => name.startsWith('Read'));
  const words = [...allow, ...lacking.map((name) => (onlyReads ? name : groupOf(name)))];
  const held = new Set(words.flatMap((word) => commandsOf(word) ?? [word]));
  const right = [engineControlGrant, privilegedGrant].find((name) => held.has(name));
  const whole = names.filter((group) => commandsOf(group)?.every((each) => held.has(each)));
  const isOff = (group: string): boolean => groupsOffByDefault.has(group);
  const isDefault = names.every((group) => isOff(group) || whole.includes(group));
  // An agent of before reading services was allowed by default does not hold them.
  const inDefault = isDefault
    ? allow.filter((name) => serviceReadCommands.some((each) => each === name))
    : [];
  const single = [...held].filter(
    (name) =>
      !whole.includes(groupOf(name)) &&
      !inDefault.includes(name) &&
      name !== right &&
      name !== privilegedGrant,
  );
  const rest = isDefault ? ['default'] : whole.filter((group) => !isOff(group));
  const more = whole
    .filter((group) => isOff(group) && !(group === 'services' && right !== undefined))
    .concat(right ?? []);
  return [...rest, ...more, ...single].join(',');
};

/** @param hosts with the agents that lack it. */
export const allowHint = (hosts: readonly Host[], lacking: readonly string[]): string => {
  const [host] = hosts;
  if (host === undefined) return 'check SKEP_AGENT_ALLOW in /etc/skep/agent.env on the hosts';
  const value = allowValue(host.report?.allow ?? [], lacking);
  // What the line for a host can set.
  const [, right] = /^default,(services:\w+)$/.exec(value) ?? [];
  return right === undefined
    ? `set SKEP_AGENT_ALLOW=${value} in /etc/skep/agent.env on ${host.name}, and restart its agent`
    : `run skep host add --hosts ${hosts.length} --allow ${right}, and paste its line on ${hosts.map(({ name }) => name).join(', ')}`;
};

/**
 * That an agent does not do something.
 * @param isOlder it was built before there were channels, and does not know the words for SKEP_AGENT_ALLOW either
 */
export const notAllowed = (
  host: Host,
  lacking: readonly string[],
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
        allowHint([host], lacking),
      );
