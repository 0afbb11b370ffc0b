// The roles in which a host can join a swarm.
import type { NodeRole } from '../../generated/documents.ts';

export type Role = NodeRole;

export const roleChoices: readonly (readonly [Role, string])[] = [
  ['WORKER', 'Worker'],
  ['MANAGER', 'Manager'],
];
