// Placement constraints, evaluated as swarmkit does: manager/constraint/constraint.go. Pure.

import { BlockList, isIP, isIPv4 } from 'node:net';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import { type Predicate, predicate } from './predicate.ts';

const nodeLabel = 'node.labels.';
const engineLabel = 'engine.labels.';

/** What a constraint looks at; undefined: there is no such key. */
const attributeOf = (node: NodeObservation, key: string): string | undefined => {
  const lower = key.toLowerCase();
  // The name of a label counts with its case, what stands before it does not.
  if (lower.startsWith(nodeLabel)) return node.labels[key.slice(nodeLabel.length)] ?? '';
  if (lower.startsWith(engineLabel)) return node.engineLabels[key.slice(engineLabel.length)] ?? '';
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

/** An address, or a subnet such as 10.0.0.0/8. Null: neither, which no node matches. */
const isAddressIn = (address: string, wanted: string): boolean | null => {
  const [subnet = '', prefix, ...rest] = wanted.split('/');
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

/** `key == value` or `key != value`; null: neither, which the managers refuse at creation. */
export const constraintOf = (text: string): Constraint | null => {
  const [, key = '', operator, value = ''] = /^\s*(\S+?)\s*(==|!=)\s*(.*?)\s*$/.exec(text) ?? [];
  return operator === undefined ? null : { key, isEqual: operator === '==', value };
};

/** The case of the value does not count. An unknown key matches no node, with either operator. */
export const holds = (text: string, node: NodeObservation): boolean => {
  const constraint = constraintOf(text);
  if (!constraint) return true;
  const { key, isEqual, value } = constraint;
  if (key.toLowerCase() === 'node.ip') return isAddressIn(node.status.address, value) === isEqual;
  const actual = attributeOf(node, key);
  return actual !== undefined && (actual.toLowerCase() === value.toLowerCase()) === isEqual;
};

/** Whether all constraints let a task run on the node. */
export const meets = (constraints: readonly string[], node: NodeObservation): boolean =>
  constraints.every((constraint) => holds(constraint, node));

/** The label that a node must have; null: the constraint asks for something else. */
export const labelOf = (text: string): { key: string; value: string } | null => {
  const { key, isEqual, value } = constraintOf(text) ?? {};
  return isEqual && key?.toLowerCase().startsWith(nodeLabel)
    ? { key: key.slice(nodeLabel.length), value: value ?? '' }
    : null;
};

/** What is wrong with a node that does not match: `lacks disk=ssd`. */
export const mismatchOf = (text: string): Predicate => {
  const constraint = constraintOf(text);
  if (!constraint) return predicate('does', `not match ${text}`);
  const { key, isEqual, value } = constraint;
  const lower = key.toLowerCase();
  const label = [nodeLabel, engineLabel].find((prefix) => lower.startsWith(prefix));
  if (label) {
    const name = `${label === engineLabel ? 'engine label ' : ''}${key.slice(label.length)}=${value}`;
    return predicate(isEqual ? 'lacks' : 'has', name);
  }
  const negation = isEqual ? 'not ' : '';
  const role = value.toLowerCase();
  if (lower === 'node.role') return predicate('is', `${negation}a ${role}`, `${negation}${role}s`);
  if (lower === 'node.hostname') return predicate('is', `${negation}${value}`);
  return predicate('does', `not match ${key}${isEqual ? '==' : '!='}${value}`);
};
