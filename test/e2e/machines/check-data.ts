// Checks that no change by Skep starts a service without its data and without a warning.
import { findCopiedNodeOfService } from './engine-state.ts';
import { listServiceMachines, type Machine, type Model } from './model.ts';
import type { Outcome } from './skep-state.ts';

type Placements = ReadonlyMap<string, readonly Machine[]>;

/** Returns where each service runs without its data, also as a task of a copied node. */
export const listEmptyPlacements = (model: Model): Placements =>
  new Map(
    model.state.services.map(({ name }) => [
      name,
      listServiceMachines(model, name).filter((machine) => machine !== model.homes.get(name)),
    ]),
  );

/** Returns the services that a copy may move during the next step, whatever that is. */
export const listUnstableServices = ({ state }: Model): string[] =>
  state.services.map(({ name }) => name).filter((name) => findCopiedNodeOfService(state, name));

const warnsAboutData = ({ warnings }: Outcome, service: string): boolean =>
  warnings.some(
    ({ code, subjects }) => code === 'LOCAL_DATA' && subjects.some(({ name }) => name === service),
  );

/**
 * A start that others caused needs only the problem, which `checkProblems` requires.
 * @param outcomes the operations of a step in which only Skep made changes.
 */
export const checkEmptyStarts = (
  before: Placements,
  after: Placements,
  unstableServices: readonly string[],
  outcomes: readonly Outcome[],
): string[] =>
  [...after]
    .filter(([service]) => !unstableServices.includes(service))
    .flatMap(([service, machines]) =>
      machines
        .filter((machine) => !before.get(service)?.includes(machine))
        .flatMap(({ name }) => {
          const start = `${service} has started on ${name} without its data`;
          if (outcomes.some(({ action }) => action === 'replaceHost')) return `${start}, after a replacement`;
          return outcomes.some((outcome) => warnsAboutData(outcome, service))
            ? []
            : `${start}, and without a warning`;
        }),
    );
