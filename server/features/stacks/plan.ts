// Computes the steps of a deployment by comparing each network, secret, config and service of the file with
// the cluster.
import { isPredefinedNetwork } from '../../../stack-file/conversion.ts';
import type { Stack } from '../../../stack-file/stack.ts';
import type { SourceLocation } from '../../../stack-file/value.ts';
import type { Change } from '../../platform/events/event.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import { indexByName } from './by-name.ts';
import { diffServiceSpec, withDeployedImage } from './compare.ts';
import { getListAt } from './engine-defaults.ts';
import { type DeployedService, getStackLabel, type StackState } from './stack-state.ts';

export type StackStepKind = 'NETWORK' | 'SECRET' | 'CONFIG' | 'SERVICE';
export type StackStep = {
  kind: StackStepKind;
  name: string;
  /** Null if the object does not exist yet. */
  id: string | null;
  does: 'CREATE' | 'UPDATE' | 'KEEP' | 'REMOVE';
  /** The location in the stack file, or null if the object is not in the file. */
  place: SourceLocation | null;
  changes: Change[];
  /** How many running tasks are replaced or stopped. */
  restarts: number;
  /** The reasons why the step would fail. */
  problems: string[];
  /** Why some of the service's tasks would stay pending, or null. */
  waits: string | null;
};

export const createStep = (kind: StackStepKind, name: string, place: SourceLocation | null): StackStep => ({
  kind,
  name,
  id: null,
  does: 'CREATE',
  place,
  changes: [],
  restarts: 0,
  problems: [],
  waits: null,
});

/**
 * These drivers create host-local networks, unless they are configured in ways that a stack file cannot
 * express.
 */
const localDrivers = ['bridge', 'host', 'ipvlan', 'macvlan', 'null'];

const planNetworks = ({ name: stack, networks }: Stack, current: StackState): StackStep[] => {
  const currentByName = indexByName(current.networks);
  return networks.map(({ name, place, spec }) => {
    const found = currentByName.get(name);
    if (!found) {
      const driver = String(spec.Driver);
      const localDriverProblem = `services cannot use a network with the driver ${driver}; remove the line driver:, or write overlay`;
      return {
        ...createStep('NETWORK', name, place),
        problems: localDrivers.includes(driver) ? [localDriverProblem] : [],
      };
    }
    // Docker leaves an existing network of the stack unchanged, whatever the file declares.
    const belongsToStack = getStackLabel(found) === stack;
    const problem = `the network ${name} exists and is not of this stack; set external: true to use it`;
    return {
      ...createStep('NETWORK', name, place),
      id: found.id,
      does: 'KEEP',
      problems: belongsToStack ? [] : [problem],
    };
  });
};

const planSecretsOrConfigs = (
  kind: 'SECRET' | 'CONFIG',
  { secrets, configs }: Stack,
  current: StackState,
): StackStep[] => {
  const [desired, existing] = kind === 'SECRET' ? [secrets, current.secrets] : [configs, current.configs];
  const currentByName = indexByName(existing);
  return desired.map(({ name, place, spec, replaces }) => {
    const found = currentByName.get(name);
    if (!found) {
      const changes = replaces === undefined ? [] : [{ path: 'Name', old: replaces, new: name }];
      return { ...createStep(kind, name, place), changes };
    }
    const labels = spec.Labels as Record<string, string>;
    const keys = [...new Set([...Object.keys(labels), ...Object.keys(found.labels)])];
    const changes = keys
      .filter((key) => labels[key] !== found.labels[key])
      .map((key) => ({ path: `Labels.${key}`, old: found.labels[key] ?? null, new: labels[key] ?? null }));
    return {
      ...createStep(kind, name, place),
      id: found.id,
      does: changes.length > 0 ? 'UPDATE' : 'KEEP',
      changes,
    };
  });
};

const getMode = ({ Mode }: { readonly [key: string]: unknown }): string => Object.keys(Object(Mode))[0] ?? '';

export const createNetworkNameResolver = ({
  networks,
  services,
}: Pick<StackState, 'networks' | 'services'>) => {
  const names = new Map(networks.map(({ id, name }) => [id, name]));
  // The swarm's predefined host and bridge networks are not listed, but services reference them by id.
  for (const { spec, isInHostNetwork } of services)
    for (const { Target } of getListAt(spec, 'TaskTemplate.Networks'))
      if (!names.has(String(Target)) && !isPredefinedNetwork(String(Target)))
        names.set(String(Target), isInHostNetwork ? 'host' : 'bridge');
  return (target: string): string => names.get(target) ?? target;
};

const planServices = ({ services }: Stack, current: StackState): Promise<StackStep[]> => {
  const currentByName = indexByName(current.services);
  const networkName = createNetworkNameResolver(current);
  return mapInSlices(services, ({ name, place, spec }): StackStep => {
    const found = currentByName.get(name);
    if (!found) return createStep('SERVICE', name, place);
    const { changes, restartsTasks } = diffServiceSpec(found, withDeployedImage(spec, found), networkName);
    const isOtherMode = getMode(spec) !== getMode(found.spec);
    return {
      ...createStep('SERVICE', name, place),
      id: found.id,
      does: changes.length > 0 ? 'UPDATE' : 'KEEP',
      changes,
      restarts: restartsTasks ? found.runningTasks : 0,
      problems: isOtherMode
        ? [
            `Docker cannot change the mode of ${name} from ${getMode(found.spec)} to ${getMode(spec)}; remove the service first`,
          ]
        : [],
    };
  });
};

/** Returns the stack's services that are no longer in the file. */
export const findOrphanedServices = ({ services }: Stack, current: StackState): DeployedService[] => {
  const desired = indexByName(services);
  return current.services.filter(({ name }) => !desired.has(name));
};

const planMissingExternals = ({ external }: Stack, current: StackState): StackStep[] => {
  const existing = {
    NETWORK: indexByName(current.networks),
    SECRET: indexByName(current.secrets),
    CONFIG: indexByName(current.configs),
  };
  return external
    .filter(({ kind, name }) => !existing[kind].has(name))
    .map(({ kind, name, place }) => {
      const noun = kind.toLowerCase();
      // `docker compose` creates host-local networks, which the cluster does not list.
      const missingText = kind === 'NETWORK' ? 'no overlay network of this name' : 'none';
      const createArgs = kind === 'NETWORK' ? name : `${name} FILE`;
      const problem = `the ${noun} ${name} is external, and the cluster has ${missingText}; create it first: skep ${noun} create ${createArgs}`;
      return { ...createStep(kind, name, place), does: 'KEEP', problems: [problem] };
    });
};

export const planSteps = async (stack: Stack, current: StackState, prune: boolean): Promise<StackStep[]> => [
  ...planMissingExternals(stack, current),
  ...planNetworks(stack, current),
  ...planSecretsOrConfigs('SECRET', stack, current),
  ...planSecretsOrConfigs('CONFIG', stack, current),
  ...(await planServices(stack, current)),
  ...findOrphanedServices(stack, current).map(
    ({ id, name, runningTasks }): StackStep => ({
      ...createStep('SERVICE', name, null),
      id,
      does: prune ? 'REMOVE' : 'KEEP',
      restarts: prune ? runningTasks : 0,
    }),
  ),
];

/** Prefixes a message with the file and line. */
export const withLocation = (place: SourceLocation | null, message: string): string =>
  place === null ? message : `${place.file}:${place.line}: ${message}`;
