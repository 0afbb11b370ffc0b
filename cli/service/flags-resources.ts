// Flags of what each task may use, and has to itself.
import { parseCpus, parseSize } from '../../stack-file/form.ts';
import { type Flag, listFlags, setting } from './flag.ts';
import { type Generic, parseGeneric } from './references.ts';
import { integer } from './units.ts';

const resources = 'TaskTemplate.Resources';

const cpus = (text: string): number => {
  const found = parseCpus(text);
  if (found < 0) throw new Error(`${text} is not a number from 0`);
  return found;
};

const swapBytes = (text: string): number => (text === '-1' ? -1 : parseSize(text));

const swappiness = (text: string): number => {
  const value = integer(text);
  if (value < -1 || value > 100) throw new Error(`${text} is not from 0 to 100, or -1 for the default`);
  return value;
};

const genericKind = ({ DiscreteResourceSpec }: Generic): string => DiscreteResourceSpec?.Kind ?? '';

export const resourceFlags: readonly Flag[] = [
  setting('limit-cpu', '<cpus>', `${resources}.Limits.NanoCPUs`, 'CPU limit per task', cpus),
  setting(
    'limit-memory',
    '<bytes>',
    `${resources}.Limits.MemoryBytes`,
    'memory limit per task, such as 64m',
    parseSize,
  ),
  setting(
    'limit-pids',
    '<count>',
    `${resources}.Limits.Pids`,
    'maximum number of processes per task; 0 for no limit',
    integer,
  ),
  setting(
    'memory-swap',
    '<bytes>',
    `${resources}.SwapBytes`,
    'swap per task on top of --limit-memory; -1 for no limit (Engine 29)',
    swapBytes,
  ),
  setting(
    'memory-swappiness',
    '<0-100>',
    `${resources}.MemorySwappiness`,
    'how readily memory is swapped; -1 for the default (Engine 29)',
    swappiness,
  ),
  setting('reserve-cpu', '<cpus>', `${resources}.Reservations.NanoCPUs`, 'CPUs to reserve per task', cpus),
  setting(
    'reserve-memory',
    '<bytes>',
    `${resources}.Reservations.MemoryBytes`,
    'memory to reserve per task',
    parseSize,
  ),
  ...listFlags<Generic>({
    create: 'generic-resource',
    value: '<kind=count>',
    removes: '<kind>',
    help: 'resource of a kind that you named on the nodes, such as gpu=1',
    at: `${resources}.Reservations.GenericResources`,
    parse: parseGeneric,
    add: (present, added) => [
      ...present.filter((one) => !added.some((other) => genericKind(other) === genericKind(one))),
      ...added,
    ],
    remove: (present, kinds) => {
      const missing = kinds.find((kind) => !present.some((one) => genericKind(one) === kind));
      if (missing !== undefined) throw new Error(`the service has no resource ${missing}`);
      return present.filter((one) => !kinds.includes(genericKind(one)));
    },
    removesLast: true,
  }),
];
