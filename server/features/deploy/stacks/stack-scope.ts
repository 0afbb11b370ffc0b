// Which networks, secrets and configs a deployment may change when its caller is limited to stacks.
import { isInStackScope, type StackScope } from '../../../../shared/grants.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import type { StackStep } from './plan/step.ts';
import { getStackLabel, type StackState } from './stack-state.ts';

type SwarmObject = { id: string; name: string; labels: Readonly<Record<string, string>> };

export type ObjectScopes = Readonly<Record<'NETWORK' | 'SECRET' | 'CONFIG', StackScope>>;

const isOwned = (stacks: StackScope, object: SwarmObject): boolean =>
  isInStackScope(stacks, getStackLabel(object));

/** Returns the objects that the caller may change. */
export const filterOwnedObjects = (state: StackState, scopes: ObjectScopes): StackState => ({
  services: state.services,
  networks: state.networks.filter((object) => isOwned(scopes.NETWORK, object)),
  secrets: state.secrets.filter((object) => isOwned(scopes.SECRET, object)),
  configs: state.configs.filter((object) => isOwned(scopes.CONFIG, object)),
});

/**
 * Returns a function that finds the stack of a name by its prefix. The longest prefix decides: `shop_eu_data` belongs
 * to the stack `shop_eu`, not to `shop`.
 */
export const createPrefixOwnerFinder = (
  stacks: readonly (string | null)[],
): ((name: string) => string | null) => {
  const longestFirst = [...new Set(stacks.filter((stack) => stack !== null))].sort(
    (a, b) => b.length - a.length,
  );
  return (name) =>
    longestFirst.find((stack) => name.toLowerCase().startsWith(`${stack.toLowerCase()}_`)) ?? null;
};

/**
 * Returns a test for names that belong to another existing stack by their prefix.
 * @param existing the stack of each object in the cluster.
 */
export const createForeignPrefixTest = (
  stacks: readonly string[],
  existing: readonly (string | null)[],
): ((name: string) => boolean) => {
  const findOwner = createPrefixOwnerFinder([...stacks.filter((name) => !name.endsWith('*')), ...existing]);
  return (name) => {
    const owner = findOwner(name);
    return owner !== null && !isInStackScope(stacks, owner);
  };
};

/** Lists the stack of each object in the cluster. */
export const listExistingStacks = (state: StackState, services: readonly Service[]): (string | null)[] => [
  ...services.map(getStackName),
  ...[...state.networks, ...state.secrets, ...state.configs].map(getStackLabel),
];

/**
 * Refuses an object that the files declare under the name or id of an object of another stack. Deploying it would
 * relabel that object, fail halfway, or leave a name that the engine takes for an id. A new object with the prefix of
 * another stack could block that stack's next deployment.
 * An external object has a step only if it is missing, and that step already has its problem.
 */
export const refuseForeignNames = (
  steps: readonly StackStep[],
  state: StackState,
  scopes: Readonly<Record<StackStep['kind'], StackScope>>,
  services: readonly Service[],
): void => {
  if (Object.values(scopes).every((stacks) => stacks === null)) return;
  const existing = listExistingStacks(state, services);
  const createTest = (
    stacks: StackScope,
    objects: readonly SwarmObject[],
  ): ((step: StackStep) => boolean) => {
    if (stacks === null) return () => false;
    const hasForeignPrefix = createForeignPrefixTest(stacks, existing);
    // SwarmKit compares names in lower case.
    const reserved = new Set(
      objects
        .filter((object) => !isOwned(stacks, object))
        .flatMap(({ id, name }) => [id, name.toLowerCase()]),
    );
    return ({ name, does }) =>
      reserved.has(name.toLowerCase()) || (does === 'CREATE' && hasForeignPrefix(name));
  };
  const isForeign = {
    SERVICE: createTest(scopes.SERVICE, []),
    NETWORK: createTest(scopes.NETWORK, state.networks),
    SECRET: createTest(scopes.SECRET, state.secrets),
    CONFIG: createTest(scopes.CONFIG, state.configs),
  };
  for (const step of steps) {
    if (step.problems.length > 0 || !isForeign[step.kind](step)) continue;
    step.changes = [];
    step.problems.push(
      `a key for stacks cannot use the ${step.kind.toLowerCase()} name ${step.name}; choose another name${step.kind === 'SERVICE' ? '' : ', or set external: true to use an existing one'}`,
    );
  }
};
