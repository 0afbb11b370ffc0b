// Lists the permissions. The roles that include them are in server/access/permissions.ts.

/** Every permission with what it allows. */
export const permissions = {
  'cluster:read': 'See clusters, their nodes and tasks.',
  'host:read': 'See hosts and their agents.',
  'operation:read': 'See operations.',
  'audit:read': 'See the audit log and verify it.',
  'metrics:read': 'Read Prometheus metrics at /metrics.',
  'audit:export': 'Export the audit log.',
  'audit:seal': 'Move old audit records from the database to sealed files.',
  'node:availability': 'Set a node active, pause or drain.',
  'maintenance:run': 'Run, steer and pause rolling maintenance.',
  'node:label': 'Set and remove node labels.',
  'node:promote':
    'Promote nodes to manager. Also required to join hosts as managers and to read the manager token.',
  'service:write': 'Create, change, roll back and remove services, and see their environment.',
  'log:read': 'Read the logs of tasks. Each reading is recorded.',
  'problem:silence': 'Silence the notifications of problems for a time, and dismiss reported overlaps.',
  'operation:cancel': 'Cancel an open operation.',
  'operation:undo': 'Undo operations. Each change also needs its own permission.',
  'node:demote': 'Demote managers.',
  'node:remove': 'Remove nodes from a cluster.',
  'host:join': 'Let hosts join a cluster. Joining as a manager also needs node:promote.',
  'host:leave': 'Let hosts leave their cluster.',
  'host:preflight': 'Check ports between hosts (preflight).',
  'host:enrol': 'Create, see and revoke install commands for new hosts.',
  'host:update':
    'Rename, update, revoke and forget hosts. Replacing one also needs the permission of each step.',
  'host:prune': 'Remove stopped containers, unused images, build cache and volumes from hosts.',
  'cluster:init': 'Create clusters.',
  'cluster:update': 'Adopt, rename, change and forget clusters, and unlock their managers.',
  'config:write': 'Create, rotate and remove swarm configs.',
  'secret:write': 'Create, rotate and remove swarm secrets.',
  'network:write': 'Create and remove overlay networks.',
  'registry:write': 'Save and remove registry credentials of clusters.',
  'repository:write':
    'Add, change and remove git repositories, with their credentials and variables, and let stacks follow them. Only in the role owner.',
  'fleet:apply': 'Apply and forget fleet documents. Each step also needs its own permission.',
  'webhook:read': 'See webhooks with their full URLs, notification channels, and their deliveries.',
  'webhook:write':
    'Create, change, test and delete webhooks and notification channels, and repeat deliveries.',
  'secret:rotate': 'Rotate join tokens, unlock keys and root CAs.',
  'key:admin': 'See, create and revoke API keys and accounts; see and end sessions of others.',
  'session:create': 'Create your own sign-in links and end your own sessions.',
  'secret:reveal':
    'Read join tokens and unlock keys. The manager token also needs node:promote. Only in the role owner.',
  'config:reveal':
    'Read the contents of configs, also in stored versions and exports. Each reading is recorded. Only in the role owner.',
  'service:privileged':
    'Give services bind mounts, added capabilities and the host network. Only in the role owner.',
  'service:engine':
    'Give services the engine’s socket and data, /proc or / of their hosts: full control. Includes service:privileged. Only in the role owner.',
  'task:exec': 'Run programs in tasks, such as a shell. Each one is recorded. Only in the role owner.',
  'volume:move':
    'Move services with their volumes to another node, which stops them and pauses both nodes meanwhile. Only in the role owner.',
  'cluster:force': 'Force changes that can lose a cluster. Only in the role owner.',
} as const;

export type Permission = keyof typeof permissions;

export function isPermission(name: string): name is Permission {
  return name in permissions;
}
