// The flags for the resource limits and reservations of each task.
import { parseCpus, parseSize } from '../../stack-file/string-formats.ts';
import { createListFlags, type Flag, singleValueFlag } from './flag.ts';
import { type GenericResource, parseGenericResource } from './parse-flag-values.ts';
import { parseInteger } from './units.ts';

const resourcesPath = 'TaskTemplate.Resources';

const parseCpuAmount = (text: string): number => {
  const nanoCpus = parseCpus(text);
  if (nanoCpus < 0) throw new Error(`${text} is not a number from 0`);
  return nanoCpus;
};

const parseSwapBytes = (text: string): number => (text === '-1' ? -1 : parseSize(text));

const parseSwappiness = (text: string): number => {
  const value = parseInteger(text);
  if (value < -1 || value > 100) throw new Error(`${text} is not from 0 to 100, or -1 for the default`);
  return value;
};

const getResourceKind = ({ DiscreteResourceSpec }: GenericResource): string =>
  DiscreteResourceSpec?.Kind ?? '';

export const resourceFlags: readonly Flag[] = [
  singleValueFlag(
    'limit-cpu',
    '<cpus>',
    `${resourcesPath}.Limits.NanoCPUs`,
    'CPU limit per task',
    parseCpuAmount,
  ),
  singleValueFlag(
    'limit-memory',
    '<bytes>',
    `${resourcesPath}.Limits.MemoryBytes`,
    'memory limit per task, such as 64m',
    parseSize,
  ),
  singleValueFlag(
    'limit-pids',
    '<count>',
    `${resourcesPath}.Limits.Pids`,
    'maximum number of processes per task; 0 for no limit',
    parseInteger,
  ),
  singleValueFlag(
    'memory-swap',
    '<bytes>',
    `${resourcesPath}.SwapBytes`,
    'swap per task on top of --limit-memory; -1 for no limit (Engine 29)',
    parseSwapBytes,
  ),
  singleValueFlag(
    'memory-swappiness',
    '<0-100>',
    `${resourcesPath}.MemorySwappiness`,
    'how readily memory is swapped; -1 for the default (Engine 29)',
    parseSwappiness,
  ),
  singleValueFlag(
    'reserve-cpu',
    '<cpus>',
    `${resourcesPath}.Reservations.NanoCPUs`,
    'CPUs to reserve per task',
    parseCpuAmount,
  ),
  singleValueFlag(
    'reserve-memory',
    '<bytes>',
    `${resourcesPath}.Reservations.MemoryBytes`,
    'memory to reserve per task',
    parseSize,
  ),
  ...createListFlags<GenericResource>({
    create: 'generic-resource',
    value: '<kind=count>',
    removeValue: '<kind>',
    help: 'resource of a kind that you named on the nodes, such as gpu=1',
    at: `${resourcesPath}.Reservations.GenericResources`,
    parse: parseGenericResource,
    add: (current, added) => [
      ...current.filter(
        (resource) => !added.some((other) => getResourceKind(other) === getResourceKind(resource)),
      ),
      ...added,
    ],
    remove: (current, kinds) => {
      const missing = kinds.find((kind) => !current.some((resource) => getResourceKind(resource) === kind));
      if (missing !== undefined) throw new Error(`the service has no resource ${missing}`);
      return current.filter((resource) => !kinds.includes(getResourceKind(resource)));
    },
    removesLast: true,
  }),
];
