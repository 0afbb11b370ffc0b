// Evaluates placement constraints.
import { getObject, getStrings } from './json-fields.ts';
import type { Cluster, Service, SwarmNode, Task } from './model.ts';

const getNodeAttribute = (node: SwarmNode, key: string): string | undefined => {
  if (key.startsWith('node.labels.')) return node.spec.Labels[key.slice(12)] ?? '';
  if (key.startsWith('engine.labels.')) return node.engineLabels[key.slice(14)] ?? '';
  return {
    'node.id': node.id,
    'node.hostname': node.hostname,
    'node.role': node.spec.Role,
    'node.ip': node.address,
    'node.platform.os': 'linux',
    'node.platform.arch': 'x86_64',
  }[key.toLowerCase()];
};

export const meetsConstraints = (service: Service, node: SwarmNode): boolean =>
  getStrings(getObject(getObject(service.spec, 'TaskTemplate'), 'Placement'), 'Constraints').every(
    (constraint) => {
      const [, key = '', operator, value] = /^\s*(\S+?)\s*(==|!=)\s*(.*?)\s*$/.exec(constraint) ?? [];
      const actual = getNodeAttribute(node, key);
      // Values are compared case-insensitively, as in swarmkit manager/constraint.
      return actual !== undefined && (actual.toLowerCase() === value?.toLowerCase()) === (operator === '==');
    },
  );

/**
 * Whether the task runs on a paused node that its service now excludes. Swarm enforces constraints at once only on
 * active nodes, so the service's update replaces such a task (swarmkit orchestrator/constraintenforcer).
 */
export const isDisplaced = (cluster: Cluster, service: Service, task: Task): boolean => {
  const node = cluster.nodes.get(task.nodeId ?? '');
  return (
    task.slot > 0 &&
    task.desiredState === 'running' &&
    node?.spec.Availability === 'pause' &&
    node.state !== 'down' &&
    !meetsConstraints(service, node)
  );
};
