// What a key for stacks may change: services, secrets, configs and networks of these stacks, and its own operations.
import { isObject } from '../../../shared/json.ts';
import type { Holders } from '../../access/holders.ts';
import type { Requester } from '../../audit/actor.ts';
import type { Target } from '../../operations/operation.ts';
import type { CheckLimits, Operations } from '../../operations/operations.ts';
import { Failure } from '../../platform/failure.ts';
import type { ManagerDeps } from '../../swarm/clusters/managers/query-manager.ts';
import { getStackName } from '../../swarm/clusters/object-rules/stack-scope.ts';
import { readNetworks } from '../../swarm/networks/network.ts';
import { readKept } from '../../swarm/secrets/secret-or-config.ts';
import type { ReadServices } from '../../swarm/services/read.ts';
import { stackOf } from './present.ts';

const ofStack: ReadonlySet<string> = new Set(['deployStack', 'removeStack', 'rollbackStack']);
const ofOperation: ReadonlySet<string> = new Set(['cancelOperation', 'undoOperation']);
const ofObjects: ReadonlySet<string> = new Set([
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
 * What cannot lead out of the stack. Labels could move a service to another one; networks, secrets, configs and mounts could
 * be of another one.
 */
const harmless: ReadonlySet<string> = new Set([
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

const isGiven = (value: unknown): boolean => value != null && value !== false;

/** The same in Docker's words, for `spec` and `from`. */
const harmlessPath =
  /^(?:Mode|UpdateConfig|RollbackConfig|TaskTemplate\.(?:Resources|RestartPolicy|Placement|ForceUpdate)|TaskTemplate\.ContainerSpec\.(?:Image|Command|Args|Env|Hostname|User|Dir|StopGracePeriod|StopSignal|TTY|OpenStdin|ReadOnly|Init|Healthcheck))(?:\.|$)/;
/** These only hold other fields. Any other empty object is a change: `Labels: {}` removes all labels. */
const containers: ReadonlySet<string> = new Set(['', 'TaskTemplate', 'TaskTemplate.ContainerSpec']);
const pathsIn = (value: unknown, at: string): string[] =>
  isObject(value) && containers.has(at)
    ? Object.entries(value).flatMap(([key, inner]) => pathsIn(inner, at === '' ? key : `${at}.${key}`))
    : [at];

/** What of an update could lead out of the stack; undefined: nothing. */
const harmfulIn = (given: Record<string, unknown>): string | undefined => {
  const parts = Object.keys(given).filter((key) => isGiven(given[key]));
  const other = parts.find((key) => !harmless.has(key) && key !== 'spec' && key !== 'from');
  const paths = [given.spec, given.from].filter(isGiven).flatMap((spec) => pathsIn(spec, ''));
  return other ?? paths.find((path) => !harmlessPath.test(path));
};

const beyond = (what: string): Failure =>
  new Failure('FORBIDDEN', `a key for stacks cannot ${what}`, 'change the stack file and deploy it');
const unseen = (): Failure => new Failure('NOT_FOUND', 'it is not of these stacks');

export const createStackLimits = ({
  holders,
  services,
  operations,
  ...parts
}: ManagerDeps & {
  holders: Pick<Holders, 'stacksOf'>;
  services: Pick<ReadServices, 'all'>;
  /** Late, for the door is built with its limits. */
  operations: () => Pick<Operations, 'find'>;
}): ((requester: Requester) => CheckLimits | null) => {
  /** The stack of each object of a kind, by id. */
  const stacksIn = async (clusterId: string, kind: string): Promise<Map<string, string | null>> => {
    if (kind === 'SERVICE')
      return new Map((await services.all(clusterId)).map((service) => [service.id, getStackName(service)]));
    const found =
      kind === 'NETWORK'
        ? (await readNetworks(parts, clusterId, true)).networks
        : (await readKept(parts, kind === 'SECRET' ? 'SECRET' : 'CONFIG', clusterId, true)).kept;
    return new Map(found.map((one) => [one.id, stackOf(one)]));
  };

  return ({ actor }) => {
    const stacks = holders.stacksOf(actor);
    if (stacks === null) return null;
    const isOurs = (name: string | null | undefined): boolean => name != null && stacks.includes(name);
    const checkInput = async (action: string, given: Record<string, unknown>): Promise<void> => {
      if (ofStack.has(action)) {
        if (!isOurs(String(given.stack))) throw unseen();
      } else if (ofOperation.has(action)) {
        if ((await operations().find(String(given.id)))?.actor.id !== actor.id) throw unseen();
      } else if (!ofObjects.has(action)) throw beyond(`run ${action}`);
    };
    const checkTargets = async (clusterId: string, targets: readonly Target[]): Promise<void> => {
      const kinds = [...new Set(targets.map(({ kind }) => kind))];
      const known = new Map(
        await Promise.all(kinds.map(async (kind) => [kind, await stacksIn(clusterId, kind)] as const)),
      );
      // What has no id yet is made by the action, as a new version of another target.
      if (targets.some(({ kind, id }) => id !== null && !isOurs(known.get(kind)?.get(id)))) throw unseen();
    };
    return async (action, input, operation) => {
      const given = input as Record<string, unknown>;
      if (operation === null) return checkInput(action, given);
      if (!ofObjects.has(action) || operation.clusterId === null) return;
      await checkTargets(operation.clusterId, operation.targets);
      const other = action === 'updateService' ? harmfulIn(given) : undefined;
      if (other) throw beyond(`change ${other} of a service`);
    };
  };
};
