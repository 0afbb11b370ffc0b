// What a deployment would do: each network, secret, config and service of the file, compared with what is there.
import { isPredefined } from '../../../stack-file/converting.ts';
import type { Stack } from '../../../stack-file/stack.ts';
import type { Place } from '../../../stack-file/value.ts';
import type { Change } from '../../platform/events/event.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import { byName } from './by-name.ts';
import { differenceOf, withImageOf } from './compare.ts';
import { listIn } from './engine-defaults.ts';
import { type Present, type PresentService, stackOf } from './present.ts';

export type StepKind = 'NETWORK' | 'SECRET' | 'CONFIG' | 'SERVICE';
export type Step = {
  kind: StepKind;
  name: string;
  /** Null: it does not exist yet. */
  id: string | null;
  does: 'CREATE' | 'UPDATE' | 'KEEP' | 'REMOVE';
  /** Null: it is not in the file. */
  place: Place | null;
  changes: Change[];
  /** How many running tasks are replaced or ended. */
  restarts: number;
  /** Why it would fail. */
  problems: string[];
  /** Why not all of its tasks would start. */
  waits: string | null;
};

export const step = (kind: StepKind, name: string, place: Place | null): Step => ({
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

/** Their networks are of one host, unless they are made in ways that a stack file cannot say. */
const localDrivers = ['bridge', 'host', 'ipvlan', 'macvlan', 'null'];

const networkSteps = ({ name: stack, networks }: Stack, present: Present): Step[] => {
  const current = byName(present.networks);
  return networks.map(({ name, place, spec }) => {
    const found = current.get(name);
    if (!found) {
      const driver = String(spec.Driver);
      const isLocal = `services cannot use a network with the driver ${driver}; remove the line driver:, or write overlay`;
      return { ...step('NETWORK', name, place), problems: localDrivers.includes(driver) ? [isLocal] : [] };
    }
    // docker leaves one of its own as it is, whatever the file changed.
    const isOwn = stackOf(found) === stack;
    const problem = `the network ${name} exists and is not of this stack; set external: true to use it`;
    return { ...step('NETWORK', name, place), id: found.id, does: 'KEEP', problems: isOwn ? [] : [problem] };
  });
};

const fileSteps = (kind: 'SECRET' | 'CONFIG', { secrets, configs }: Stack, present: Present): Step[] => {
  const [wanted, there] = kind === 'SECRET' ? [secrets, present.secrets] : [configs, present.configs];
  const current = byName(there);
  return wanted.map(({ name, place, spec, replaces }) => {
    const found = current.get(name);
    if (!found) {
      const changes = replaces === undefined ? [] : [{ path: 'Name', old: replaces, new: name }];
      return { ...step(kind, name, place), changes };
    }
    const labels = spec.Labels as Record<string, string>;
    const keys = [...new Set([...Object.keys(labels), ...Object.keys(found.labels)])];
    const changes = keys
      .filter((key) => labels[key] !== found.labels[key])
      .map((key) => ({ path: `Labels.${key}`, old: found.labels[key] ?? null, new: labels[key] ?? null }));
    return {
      ...step(kind, name, place),
      id: found.id,
      does: changes.length > 0 ? 'UPDATE' : 'KEEP',
      changes,
    };
  });
};

const modeOf = ({ Mode }: { readonly [key: string]: unknown }): string => Object.keys(Object(Mode))[0] ?? '';

export const namesOf = ({ networks, services }: Pick<Present, 'networks' | 'services'>) => {
  const names = new Map(networks.map(({ id, name }) => [id, name]));
  // The swarm's own host and bridge are in no list: a service has their ids.
  for (const { spec, isInHostNetwork } of services)
    for (const { Target } of listIn(spec, 'TaskTemplate.Networks'))
      if (!names.has(String(Target)) && !isPredefined(String(Target)))
        names.set(String(Target), isInHostNetwork ? 'host' : 'bridge');
  return (target: string): string => names.get(target) ?? target;
};

const serviceSteps = ({ services }: Stack, present: Present): Promise<Step[]> => {
  const current = byName(present.services);
  const networkName = namesOf(present);
  return mapInSlices(services, ({ name, place, spec }): Step => {
    const found = current.get(name);
    if (!found) return step('SERVICE', name, place);
    const { changes, restartsTasks } = differenceOf(found, withImageOf(spec, found), networkName);
    const isOtherMode = modeOf(spec) !== modeOf(found.spec);
    return {
      ...step('SERVICE', name, place),
      id: found.id,
      does: changes.length > 0 ? 'UPDATE' : 'KEEP',
      changes,
      restarts: restartsTasks ? found.runningTasks : 0,
      problems: isOtherMode
        ? [
            `Docker cannot change the mode of ${name} from ${modeOf(found.spec)} to ${modeOf(spec)}; remove the service first`,
          ]
        : [],
    };
  });
};

/** Services of the stack that the file no longer has. */
export const leftOver = ({ services }: Stack, present: Present): PresentService[] => {
  const desired = byName(services);
  return present.services.filter(({ name }) => !desired.has(name));
};

const missingExternals = ({ external }: Stack, present: Present): Step[] => {
  const there = {
    NETWORK: byName(present.networks),
    SECRET: byName(present.secrets),
    CONFIG: byName(present.configs),
  };
  return external
    .filter(({ kind, name }) => !there[kind].has(name))
    .map(({ kind, name, place }) => {
      const one = kind.toLowerCase();
      // `docker compose` makes networks that only their host has: they are in no list of the cluster.
      const none = kind === 'NETWORK' ? 'no overlay network of this name' : 'none';
      const given = kind === 'NETWORK' ? name : `${name} FILE`;
      const problem = `the ${one} ${name} is external, and the cluster has ${none}; create it first: skep ${one} create ${given}`;
      return { ...step(kind, name, place), does: 'KEEP', problems: [problem] };
    });
};

export const planSteps = async (stack: Stack, present: Present, prune: boolean): Promise<Step[]> => [
  ...missingExternals(stack, present),
  ...networkSteps(stack, present),
  ...fileSteps('SECRET', stack, present),
  ...fileSteps('CONFIG', stack, present),
  ...(await serviceSteps(stack, present)),
  ...leftOver(stack, present).map(
    ({ id, name, runningTasks }): Step => ({
      ...step('SERVICE', name, null),
      id,
      does: prune ? 'REMOVE' : 'KEEP',
      restarts: prune ? runningTasks : 0,
    }),
  ),
];

/** With the line in the file that it is about. */
export const atPlace = (place: Place | null, message: string): string =>
  place === null ? message : `${place.file}:${place.line}: ${message}`;
