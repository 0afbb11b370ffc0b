// Checks a command against what the action of its operation declares. It runs only in tests (SKEP_CHECK_WRITES), because
// a wrong declaration must not stop a user's change halfway.

import type { CommandBody } from '../../../protocol/commands.ts';
import type { Permission } from '../../../shared/permissions.ts';
import type { Run } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import type { Hosts } from '../registry.ts';

/** `node` and `service` are references. A command that a host runs on its own node has neither. */
type Write = { permissions: Permission[]; node?: string; service?: string };

const describeWrite = (body: CommandBody): Write | null => {
  switch (body.kind) {
    case 'UpdateNode': {
      const permissions: Permission[] = [];
      if (body.role) permissions.push(body.role === 'manager' ? 'node:promote' : 'node:demote');
      if (body.availability) permissions.push('node:availability');
      if (body.setLabels.length + body.removeLabels.length > 0) permissions.push('node:label');
      // A write that changes nothing only confirms that the managers accept writes.
      return permissions.length > 0 ? { permissions, node: body.node } : null;
    }
    case 'RemoveNode':
      return { permissions: ['node:remove'], node: body.node };
    case 'JoinSwarm':
      return { permissions: ['host:join'] };
    case 'LeaveSwarm':
      return { permissions: ['host:leave'], node: body.nodeId };
    case 'RecoverSwarm':
      return { permissions: ['node:demote'] };
    case 'CreateService':
      return { permissions: ['service:write'], service: String(body.spec.Name) };
    default:
      return body.kind.endsWith('Service') && 'service' in body
        ? { permissions: ['service:write'], service: body.service }
        : null;
  }
};

/** @throws Error if the action has not declared the command's node, service or permission. */
export const assertWriteIsDeclared = (
  hosts: Pick<Hosts, 'find' | 'listByNode'>,
  { action, operation }: Run,
  hostId: string,
  body: CommandBody,
): void => {
  const write = describeWrite(body);
  if (!write) return;
  const { node, service } = write;
  const { nodes, services } = action.writes?.(operation.plan, operation) ?? {};
  const isNode = ({ kind, id }: Pick<Target, 'kind' | 'id'>): boolean => {
    // An engine that cannot start its node reports no node id, so its leave names none.
    if (kind !== 'HOST') return id === (node === '' ? hosts.find(hostId)?.memberships[0]?.nodeId : node);
    const reporters = node ? hosts.listByNode(node) : [];
    // A host reports its node only some time after it has joined, or never if it dies.
    return node ? reporters.length === 0 || reporters.some((host) => host.id === id) : id === hostId;
  };
  const isDeclared =
    service === undefined
      ? nodes?.targets.some(isNode)
      : services?.targets === 'any' || services?.targets.some(({ id, name }) => [id, name].includes(service));
  if (!isDeclared)
    throw new Error(`undeclared write: ${action.name} sent ${body.kind} for ${service ?? node ?? hostId}`);
  const declared = [action.permission, ...action.implies, ...(action.stepPermissions ?? [])];
  const missing = write.permissions.filter((permission) => !declared.includes(permission));
  if (missing.length > 0)
    throw new Error(
      `undeclared write: ${action.name} sent ${body.kind}, but does not imply ${missing.join(', ')}`,
    );
};
