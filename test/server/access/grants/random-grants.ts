// Generates seeded random lists of grants.
import type { Random } from '../../../support/random.ts';
import { type Grant, stackPermissions } from './model.ts';

const roles = ['VIEWER', 'VIEWER', 'OPERATOR', 'OPERATOR', 'ADMIN'] as const;
const patterns = ['shop', 'shop-*', 'shop*', 'shop-pr1', 'shop-x_y', 'shop-x_*', 'zebra', 'z*'];
const extraPermissions = [
  'config:reveal',
  'task:exec',
  'log:read',
  'service:write',
  'secret:write',
  'key:admin',
  'secret:reveal',
  'cluster:force',
];

export const generateGrant = (random: Random, clusterIds: readonly string[]): Grant => {
  const stackCount = random.pick([0, 0, 1, 1, 2]);
  const stacks = [...new Set(Array.from({ length: stackCount }, () => random.pick(patterns)))];
  return {
    role: random.pick(roles),
    permissions: extraPermissions.filter(
      (permission) => random.next() < 0.2 && (stackCount === 0 || stackPermissions.includes(permission)),
    ),
    clusters: random.pick([null, clusterIds, ...[...clusterIds, ...clusterIds].map((id) => [id])]),
    stacks: stackCount === 0 ? null : stacks,
  };
};

export const generateGrants = (random: Random, clusterIds: readonly string[]): Grant[] =>
  Array.from({ length: random.pick([1, 2, 2, 3]) }, () => generateGrant(random, clusterIds));
