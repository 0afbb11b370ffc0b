// Enforces what a key that is limited to stacks may change: the services, secrets, configs and networks of
// those stacks, and its own operations.
import { isObject } from '../../../shared/json.ts';
import type { Principals } from '../../access/principals.ts';
import type { Requester } from '../../audit/actor.ts';
import type { Target } from '../../operations/operation.ts';
import type { CheckLimits, Operations } from '../../operations/operations.ts';
import { Failure } from '../../platform/failure.ts';
import type { ManagerDeps } from '../../swarm/clusters/managers/query-manager.ts';
import { getStackName } from '../../swarm/clusters/object-rules/stack-scope.ts';
import { readNetworks } from '../../swarm/networks/network.ts';
import { readSecretsOrConfigs } from '../../swarm/secrets/secret-or-config.ts';
import type { ReadServices } from '../../swarm/services/read.ts';
import { getStackLabel } from './stack-state.ts';

const stackActions: ReadonlySet<string> = new Set(['deployStack', 'removeStack', 'rollbackStack']);
const operationActions: ReadonlySet<string> = new Set(['cancelOperation', 'undoOperation']);
const objectActions: ReadonlySet<string> = new Set([
  'updateService',
  'scaleService',
  'rollbackService',
  'removeService',
  'rotateSecret',
  'rotateConfig',
  'removeSecret',
  'removeConfig',
  'removeNetwork',
]);

/**
 * The update fields that cannot reach outside the stack. Labels could move a service to another stack, and
 * networks, secrets, configs and mounts could belong to one.
 */
const safeUpdateFields: ReadonlySet<string> = new Set([
  'cluster',
  'service',
  'deadlineSeconds',
  'detach',
  'image',
  'credentials',
  'resolveImage',
  'command',
  'args',
  'env',
  'setEnv',
  'removeEnv',
  'hostname',
  'user',
  'workingDirectory',
  'stopGraceSeconds',
  'replicas',
  'resources',
  'restartPolicy',
  'updateConfig',
  'rollbackConfig',
  'constraints',
  'preferences',
  'maxReplicasPerNode',
  'forceUpdate',
]);

const isSet = (value: unknown): boolean => value != null && value !== false;

/** The same fields as paths in Docker's spec, for `spec` and `from`. */
const safeSpecPath =
  /^(?:Mode|UpdateConfig|RollbackConfig|TaskTemplate\.(?:Resources|RestartPolicy|Placement|ForceUpdate)|TaskTemplate\.ContainerSpec\.(?:Image|Command|Args|Env|Hostname|User|Dir|StopGracePeriod|StopSignal|TTY|OpenStdin|ReadOnly|Init|Healthcheck))(?:\.|$)/;
/** These only hold other fields. Any other empty object is a change: `Labels: {}` removes all labels. */
const containerPaths: ReadonlySet<string> = new Set(['', 'TaskTemplate', 'TaskTemplate.ContainerSpec']);
const listPaths = (value: unknown, path: string): string[] =>
  isObject(value) && containerPaths.has(path)
    ? Object.entries(value).flatMap(([key, inner]) => listPaths(inner, path === '' ? key : `${path}.${key}`))
    : [path];

/** Returns the first field of an update that could reach outside the stack, if any. */
const findUnsafeField = (fields: Record<string, unknown>): string | undefined => {
  const setFields = Object.keys(fields).filter((key) => isSet(fields[key]));
  const unsafeField = setFields.find((key) => !safeUpdateFields.has(key) && key !== 'spec' && key !== 'from');
  const paths = [fields.spec, fields.from].filter(isSet).flatMap((spec) => listPaths(spec, ''));
  return unsafeField ?? paths.find((path) => !safeSpecPath.test(path));
};

const forbiddenForStackKey = (action: string): Failure =>
  new Failure('FORBIDDEN', `a key for stacks cannot ${action}`, 'change the stack file and deploy it');
const notInStacks = (): Failure => new Failure('NOT_FOUND', 'it is not of these stacks');

export const createStackLimits = ({
  principals,
  services,
  operations,
  ...managerDeps
}: ManagerDeps & {
  principals: Pick<Principals, 'getStackScope'>;
  services: Pick<ReadServices, 'all'>;
  /** A getter, because the operations are created with these limits. */
  operations: () => Pick<Operations, 'find'>;
}): ((requester: Requester) => CheckLimits | null) => {
  /** Returns the stack of each object of a kind, by id. */
  const readStackNames = async (clusterId: string, kind: string): Promise<Map<string, string | null>> => {
    if (kind === 'SERVICE')
      return new Map((await services.all(clusterId)).map((service) => [service.id, getStackName(service)]));
    const found =
      kind === 'NETWORK'
        ? (await readNetworks(managerDeps, clusterId, true)).networks
        : (await readSecretsOrConfigs(managerDeps, kind === 'SECRET' ? 'SECRET' : 'CONFIG', clusterId, true))
            .kept;
    return new Map(found.map((object) => [object.id, getStackLabel(object)]));
  };

  return ({ actor }) => {
    const stacks = principals.getStackScope(actor);
    if (stacks === null) return null;
    const isInScope = (name: string | null | undefined): boolean => name != null && stacks.includes(name);
    const checkInput = async (action: string, fields: Record<string, unknown>): Promise<void> => {
      if (stackActions.has(action)) {
        if (!isInScope(String(fields.stack))) throw notInStacks();
      } else if (operationActions.has(action)) {
        if ((await operations().find(String(fields.id)))?.actor.id !== actor.id) throw notInStacks();
      } else if (!objectActions.has(action)) throw forbiddenForStackKey(`run ${action}`);
    };
    const checkTargets = async (clusterId: string, targets: readonly Target[]): Promise<void> => {
      const kinds = [...new Set(targets.map(({ kind }) => kind))];
      const stackNamesByKind = new Map(
        await Promise.all(kinds.map(async (kind) => [kind, await readStackNames(clusterId, kind)] as const)),
      );
      // A target without an id is created by the action, as a new version of another target.
      if (targets.some(({ kind, id }) => id !== null && !isInScope(stackNamesByKind.get(kind)?.get(id))))
        throw notInStacks();
    };
    return async (action, input, operation) => {
      const fields = input as Record<string, unknown>;
      if (operation === null) return checkInput(action, fields);
      if (!objectActions.has(action) || operation.clusterId === null) return;
      await checkTargets(operation.clusterId, operation.targets);
      const unsafeField = action === 'updateService' ? findUnsafeField(fields) : undefined;
      if (unsafeField) throw forbiddenForStackKey(`change ${unsafeField} of a service`);
    };
  };
};
