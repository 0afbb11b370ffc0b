// What stands in the way of a deployment, beyond the file: rights, ports of others, nodes that cannot run it.
import type { Json } from '../../../shared/json.ts';
import { classifyWrite } from '../../../shared/spec-policy/classify.ts';
import { serviceFields } from '../../../shared/spec-policy/fields.ts';
import type { Finding } from '../../../shared/spec-policy/finding.ts';
import { InvalidSpecError, normalizeSpec } from '../../../shared/spec-policy/normalize.ts';
import { withPlacement } from '../../../shared/spec-policy/placement.ts';
import type { Made, Stack } from '../../../stack-file/stack.ts';
import type { Warning } from '../../operations/operation.ts';
import { Failure } from '../../platform/failure.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import { requireCluster } from '../../swarm/clusters/find.ts';
import type { ManagerDeps } from '../../swarm/clusters/managers/query-manager.ts';
import { findSuitableManagers } from '../../swarm/clusters/managers/suitable-managers.ts';
import { hostAccessFailure, requiredAllowances } from '../../swarm/clusters/object-rules/host-access.ts';
import { reasonsOf } from '../../swarm/nodes/explain-placement.ts';
import { needsOf } from '../../swarm/nodes/needs.ts';
import { type Given, nothingGiven, seenOf } from '../../swarm/services/options.ts';
import type { ServicesDeps } from '../../swarm/services/parts.ts';
import { hostNetworksIn, type Rights } from '../../swarm/services/privileged.ts';
import { whyNeverReplaced } from '../../swarm/services/replacement.ts';
import type { Service } from '../../swarm/services/swarm-service.ts';
import { whyUnacceptable } from '../../swarm/services/unacceptable.ts';
import type { WhyTask } from '../../swarm/services/why-task.ts';
import { atPlace, type Step } from './plan.ts';
import type { Present } from './present.ts';

export type StacksDeps = ServicesDeps & ManagerDeps & { whyTask: WhyTask };

/** As createService is given it, as far as a check looks at it. Networks, secrets and configs may be made with it. */
const givenOf = (spec: Json): Given =>
  ({ ...nothingGiven, ...seenOf(spec, 'image', 'ports', 'endpointMode', 'mounts') }) as Given;

/** The stack with its services as they are checked and sent. @throws Failure INVALID_ARGUMENT */
export const normalizeStack = async (stack: Stack): Promise<Stack> => ({
  ...stack,
  services: await mapInSlices(stack.services, (service) => {
    try {
      return { ...service, spec: withPlacement(normalizeSpec(serviceFields, service.spec)) };
    } catch (error) {
      if (!(error instanceof InvalidSpecError)) throw error;
      const { message } = error;
      const stackErrors = [{ ...service.place, path: '', message }];
      throw new Failure('INVALID_ARGUMENT', atPlace(service.place, message), null, { stackErrors });
    }
  }),
});

/** Classifies the services of a stack, whose networks may exist already or be created with it. */
export const createClassifier = (stack: Stack, present: Present): ((service: Made) => Finding[]) => {
  const created = stack.networks.filter(({ spec }) => spec.Driver === 'host').map(({ name }) => name);
  const hostNetworks = new Set([...hostNetworksIn(present.networks), ...created]);
  return ({ spec }) => classifyWrite(spec, undefined, { hostNetworks });
};

const rights = {
  NETWORK: 'network:write',
  SECRET: 'secret:write',
  CONFIG: 'config:write',
  SERVICE: 'service:write',
} as const;

/** Whose values a person may compare and replace. */
export const mayWrite = (may: (permission: string) => boolean) => ({
  SECRET: may(rights.SECRET),
  CONFIG: may(rights.CONFIG),
});

/** @returns permissions that a person lacks for these steps. */
export const lackingFor = (
  steps: readonly Pick<Step, 'kind' | 'does'>[],
  may: (permission: string) => boolean,
): string[] =>
  [...new Set(steps.filter(({ does }) => does !== 'KEEP').map(({ kind }) => rights[kind]))].filter(
    (permission) => !may(permission),
  );

/** Said before anything is created. What passes, such as a leader that is missing, the commands wait for. */
const whyNotAllowed = (
  { managers, clusters }: StacksDeps,
  clusterId: string,
  findings: readonly Finding[],
  isThere: boolean,
): Failure | null => {
  try {
    const command = isThere ? 'ReplaceService' : 'CreateService';
    findSuitableManagers(managers, requireCluster(clusters, clusterId), [
      command,
      ...requiredAllowances(findings),
    ]);
    return null;
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return error.code === 'NOT_ALLOWED' ? error : null;
  }
};

/** Why the caller or the agents may not write a service with these findings; null if they may. */
export const whyDenied = (
  deps: StacksDeps,
  clusterId: string,
  findings: readonly Finding[],
  isThere: boolean,
  may: Rights,
): Failure | null => hostAccessFailure(findings, may) ?? whyNotAllowed(deps, clusterId, findings, isThere);

/** Why the managers would refuse the service; null: they take it, as far as is known. */
export const whyRefused = async (
  deps: StacksDeps,
  clusterId: string,
  { name, spec }: Made,
  before: Service | null,
  stacks: readonly string[] | null,
): Promise<Failure | null> =>
  whyUnacceptable(deps, { clusterId, name, given: givenOf(spec), before, stacks });

/** Why its new tasks would wait for ever; null: they would not, or it is gone. */
export const whyStuck = async (
  { services, clusters }: StacksDeps,
  clusterId: string,
  { spec }: Made,
  id: string,
): Promise<Failure | null> => {
  const { updateConfig, ports, constraints } = seenOf(spec, 'updateConfig', 'ports', 'constraints');
  if (updateConfig?.order !== 'start-first' || !ports.some(({ mode }) => mode === 'host')) return null;
  const found = await services.one(clusterId, id);
  const wanted = { ...nothingGiven, updateConfig, ports, constraints } as Given;
  const why = found && whyNeverReplaced(requireCluster(clusters, clusterId), found, wanted);
  return why && new Failure(why.code, why.message, 'write order: stop-first in update_config');
};

/** How many tasks of a service end because its new placement excludes their nodes. */
export const displacedBy = ({ whyTask }: StacksDeps, clusterId: string, { spec }: Made, id: string): number =>
  whyTask.displaced(clusterId, needsOf(spec.TaskTemplate as Json, []), id);

/** Why not all of its tasks would run. */
export const whyNotStarting = (
  { whyTask }: StacksDeps,
  clusterId: string,
  { spec }: Made,
  serviceId: string | null,
  within: readonly string[] | null,
): string | null => {
  const { ports, replicas } = seenOf(spec, 'ports', 'replicas');
  const [mode] = Object.keys(Object(spec.Mode));
  const wanted = mode?.startsWith('Global') ? null : (replicas ?? 1);
  const placement = whyTask.placement(
    clusterId,
    needsOf(spec.TaskTemplate as Json, ports),
    serviceId,
    within,
  );
  const { nodes, excluded, room } = placement;
  if (nodes === 0 || excluded.length === 0 || wanted === 0) return null;
  const fitting = `${nodes - excluded.length} of ${nodes} nodes can run it: ${reasonsOf(placement, true)}`;
  if (excluded.length === nodes) return `${fitting}. Its tasks wait until a node fits`;
  return wanted !== null && room < wanted ? `there is room for ${room} of ${wanted} tasks. ${fitting}` : null;
};

export const warningsOf = ({ warnings }: Stack): Warning[] =>
  warnings.map(({ file, line, path, message }) => ({
    code: 'STACK_FILE',
    message: `${file}:${line}: ${path}: ${message}`,
    target: null,
  }));

export const forbidden = (permissions: readonly string[]): Failure =>
  new Failure('FORBIDDEN', `this stack also needs the permission ${permissions.join(', ')}`, 'ask an admin');
