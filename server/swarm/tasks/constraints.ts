// Evaluates placement constraints as swarmkit does (manager/constraint/constraint.go). All functions are
// pure.

import { BlockList, isIP, isIPv4 } from 'node:net';
import {
  followsPin,
  getPinnedName,
  isPinHeld,
  isPinValue,
  toPinConstraint,
} from '../../../shared/service-pins.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import { type Predicate, predicate } from './predicate.ts';

const nodeLabelPrefix = 'node.labels.';
const engineLabelPrefix = 'engine.labels.';

/** Returns the attribute that a constraint's key refers to, or undefined for an unknown key. */
export const getAttribute = (node: NodeObservation, key: string): string | undefined => {
  const lower = key.toLowerCase();
  // A label's name is case-sensitive, but its prefix is not.
  if (lower.startsWith(nodeLabelPrefix)) return node.labels[key.slice(nodeLabelPrefix.length)] ?? '';
  if (lower.startsWith(engineLabelPrefix))
    return node.engineLabels[key.slice(engineLabelPrefix.length)] ?? '';
  switch (lower) {
    case 'node.id':
      return node.id;
    case 'node.hostname':
      return node.hostname;
    case 'node.role':
      return node.observedRole;
    case 'node.platform.os':
      return node.platform.os;
    case 'node.platform.arch':
      return node.platform.architecture;
    default:
      return undefined;
  }
};

/**
 * `range` is an address or a subnet such as 10.0.0.0/8. Returns null if it is neither, in which case no node
 * matches.
 */
const isAddressIn = (address: string, range: string): boolean | null => {
  const [subnet = '', prefix, ...rest] = range.split('/');
  const bits = isIPv4(subnet) ? 32 : 128;
  const length = prefix === undefined ? bits : /^\d+$/.test(prefix) ? Number(prefix) : -1;
  if (isIP(subnet) === 0 || rest.length > 0 || length < 0 || length > bits) return null;
  if (isIP(address) !== isIP(subnet)) return false;
  const list = new BlockList();
  const family = isIPv4(subnet) ? 'ipv4' : 'ipv6';
  list.addSubnet(subnet, length, family);
  return list.check(address, family);
};

export type Constraint = { key: string; isEqual: boolean; value: string };

/**
 * Parses `key == value` or `key != value`. Returns null for anything else, which the managers reject at
 * creation.
 */
export const parseConstraint = (text: string): Constraint | null => {
  const [, key = '', operator, value = ''] = /^\s*(\S+?)\s*(==|!=)\s*(.*?)\s*$/.exec(text) ?? [];
  return operator === undefined ? null : { key, isEqual: operator === '==', value };
};

/**
 * Values are compared case-insensitively. An unknown key matches no node, with either operator. Unlike in Swarm, a
 * pin's constraint also matches a held pin, because a hold only delays the task.
 */
export const createConstraintMatcher = (text: string): ((node: NodeObservation) => boolean) => {
  const constraint = parseConstraint(text);
  if (!constraint) return () => true;
  const { key, isEqual, value } = constraint;
  if (key.toLowerCase() === 'node.ip')
    return (node) => isAddressIn(node.listedAddress ?? node.status.address, value) === isEqual;
  if (getPinnedName(text) !== null) return (node) => isPinValue(getAttribute(node, key));
  const expected = value.toLowerCase();
  return (node) => {
    const actual = getAttribute(node, key);
    return actual !== undefined && (actual.toLowerCase() === expected) === isEqual;
  };
};

export const matchesConstraint = (text: string, node: NodeObservation): boolean =>
  createConstraintMatcher(text)(node);

/** Whether all constraints let a task run on the node. */
export const matchesAllConstraints = (constraints: readonly string[], node: NodeObservation): boolean =>
  constraints.every((constraint) => matchesConstraint(constraint, node));

/** Whether one of the constraints follows a pin that is held on the node. */
export const hasHeldPin = (constraints: readonly string[], { labels }: NodeObservation): boolean =>
  constraints.map(getPinnedName).some((name) => name !== null && isPinHeld(labels, name));

/** Returns the label that a node must have, or null for a pin and any other kind of constraint. */
export const getRequiredLabel = (text: string): { key: string; value: string } | null => {
  const { key, isEqual, value } = parseConstraint(text) ?? {};
  return isEqual && key?.toLowerCase().startsWith(nodeLabelPrefix) && getPinnedName(text) === null
    ? { key: key.slice(nodeLabelPrefix.length), value: value ?? '' }
    : null;
};

export const requiresWorker = (text: string): boolean => {
  const { key, isEqual, value } = parseConstraint(text) ?? {};
  return key?.toLowerCase() === 'node.role' && value?.toLowerCase() === (isEqual ? 'worker' : 'manager');
};

/** Describes why a node does not match, such as `lacks disk=ssd`. */
export const describeMismatch = (text: string, hostnames?: ReadonlyMap<string, string>): Predicate => {
  const constraint = parseConstraint(text);
  if (!constraint) return predicate('does', `not match ${text}`);
  const { key, isEqual, value } = constraint;
  const pinnedName = getPinnedName(text);
  if (pinnedName !== null) return predicate('is', `outside the pin of ${pinnedName}`);
  const lower = key.toLowerCase();
  const label = [nodeLabelPrefix, engineLabelPrefix].find((prefix) => lower.startsWith(prefix));
  if (label) {
    const name = `${label === engineLabelPrefix ? 'engine label ' : ''}${key.slice(label.length)}=${value}`;
    return predicate(isEqual ? 'lacks' : 'has', name);
  }
  const negation = isEqual ? 'not ' : '';
  const role = value.toLowerCase();
  if (lower === 'node.role') return predicate('is', `${negation}a ${role}`, `${negation}${role}s`);
  const hostname = lower === 'node.hostname' ? value : lower === 'node.id' && hostnames?.get(value);
  if (hostname && !isEqual) return predicate('is', 'excluded by a constraint');
  // A machine can be named like a role.
  if (hostname)
    return predicate('is', `not ${/^(?:manager|worker)s?$/i.test(hostname) ? 'the node ' : ''}${hostname}`);
  return predicate('does', `not match ${key}${isEqual ? '==' : '!='}${value}`);
};

/** Returns the nodes to which a service is pinned, or null if it has no pin. */
export const listPinnedNodes = (
  { name, constraints }: { name: string; constraints: readonly string[] },
  nodes: readonly NodeObservation[],
): NodeObservation[] | null =>
  followsPin({ name, constraints }) ? nodes.filter(createConstraintMatcher(toPinConstraint(name))) : null;
