// Which networks, secrets and configs a deployment may use when its key is limited to stacks.
import { getStackName } from '../../swarm/clusters/object-rules/stack-scope.ts';
import type { Service } from '../../swarm/services/swarm-service.ts';
import type { VersionContent } from '../../swarm/versions/version.ts';
import type { StackStep } from './plan/step.ts';
import { getReferencedIds } from './references.ts';
import { getStackLabel, type StackState } from './stack-state.ts';

type SwarmObject = { id: string; name: string; labels: Readonly<Record<string, string>> };

const isOwned = (stacks: readonly string[], object: SwarmObject): boolean =>
  stacks.includes(getStackLabel(object) ?? '');

const filterObjects = (state: StackState, keep: (object: SwarmObject) => boolean): StackState => ({
  services: state.services,
  networks: state.networks.filter(keep),
  secrets: state.secrets.filter(keep),
  configs: state.configs.filter(keep),
});

/**
 * Returns the objects that the caller may change.
 * @param stacks the caller's stacks, or null for no limit.
 */
export const filterOwnedObjects = (state: StackState, stacks: readonly string[] | null): StackState =>
  stacks === null ? state : filterObjects(state, (object) => isOwned(stacks, object));

/**
 * The objects that the caller may attach: its own, and those that the services of this stack already use.
 * @param restored the version to which a rollback returns, whose objects may be used again.
 */
export const filterUsableObjects = (
  state: StackState,
  stacks: readonly string[] | null,
  restored?: VersionContent,
): StackState => {
  if (stacks === null) return state;
  const restoredObjects = restored ? [...restored.networks, ...restored.secrets, ...restored.configs] : [];
  const used = new Set([
    ...state.services.flatMap(({ spec }) => getReferencedIds(spec)),
    ...restoredObjects.map(({ id }) => id),
  ]);
  return filterObjects(state, (object) => isOwned(stacks, object) || used.has(object.id));
};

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
  const findOwner = createPrefixOwnerFinder([...stacks, ...existing]);
  return (name) => {
    const owner = findOwner(name);
    return owner !== null && !stacks.includes(owner);
  };
};

/**
 * Refuses an object that the files declare under the name or id of an object of another stack. Deploying it would
 * relabel that object, fail halfway, or leave a name that the engine takes for an id. A new object with the prefix of
 * another stack could block that stack's next deployment.
 * An external object has a step only if it is missing, and that step already has its problem.
 */
export const refuseForeignNames = (
  steps: readonly StackStep[],
  state: StackState,
  stacks: readonly string[],
  services: readonly Service[],
): void => {
  const hasForeignPrefix = createForeignPrefixTest(stacks, [
    ...services.map(getStackName),
    ...[...state.networks, ...state.secrets, ...state.configs].map(getStackLabel),
  ]);
  // SwarmKit compares names in lower case.
  const getReservedNames = (objects: readonly SwarmObject[]): Set<string> =>
    new Set(
      objects
        .filter((object) => !isOwned(stacks, object))
        .flatMap(({ id, name }) => [id, name.toLowerCase()]),
    );
  const reservedByKind: Partial<Record<StackStep['kind'], Set<string>>> = {
    NETWORK: getReservedNames(state.networks),
    SECRET: getReservedNames(state.secrets),
    CONFIG: getReservedNames(state.configs),
  };
  for (const step of steps) {
    const isForeign =
      reservedByKind[step.kind]?.has(step.name.toLowerCase()) ||
      (step.does === 'CREATE' && hasForeignPrefix(step.name));
    if (step.problems.length > 0 || !isForeign) continue;
    step.changes = [];
    step.problems.push(
      `a key for stacks cannot use the ${step.kind.toLowerCase()} name ${step.name}; choose another name${step.kind === 'SERVICE' ? '' : ', or set external: true if the stack already uses it'}`,
    );
  }
};
