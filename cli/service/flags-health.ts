// The flags for health checks and logging.
import { containerSpecPath, getListAtPath, setAtPath } from './draft.ts';
import {
  type Flag,
  type FlagDefinition,
  parseKeyValue,
  parseSwitch,
  singleValueFlag,
  withPreparation,
} from './flag.ts';
import { parseNanoseconds, parseUnsignedInteger } from './units.ts';

const healthcheckPath = `${containerSpecPath}.Healthcheck`;
const healthFlag = (...[name, value, field, help, parse]: FlagDefinition): Flag =>
  withPreparation(
    (draft, flagValues) => {
      if (flagValues.has('no-healthcheck')) throw new Error('does not go together with --no-healthcheck');
      // Any health flag re-enables a check that was disabled.
      if (getListAtPath(draft, `${healthcheckPath}.Test`)[0] === 'NONE')
        setAtPath(draft, `${healthcheckPath}.Test`, undefined);
    },
    singleValueFlag(`health-${name}`, value, `${healthcheckPath}.${field}`, help, parse),
  );

export const healthFlags: readonly Flag[] = [
  healthFlag('cmd', '<command>', 'Test', 'command that checks the health', (text) =>
    text === '' ? undefined : ['CMD-SHELL', text],
  ),
  healthFlag('interval', '<duration>', 'Interval', 'time between two checks', parseNanoseconds),
  healthFlag('timeout', '<duration>', 'Timeout', 'maximum time of one check', parseNanoseconds),
  healthFlag(
    'retries',
    '<count>',
    'Retries',
    'number of failed checks until it is unhealthy',
    parseUnsignedInteger,
  ),
  healthFlag(
    'start-period',
    '<duration>',
    'StartPeriod',
    'time after the start in which failures do not count',
    parseNanoseconds,
  ),
  healthFlag(
    'start-interval',
    '<duration>',
    'StartInterval',
    'time between two checks in the start period',
    parseNanoseconds,
  ),
  {
    name: 'no-healthcheck',
    help: 'turn off the health check of the image',
    change: (draft, texts) => {
      if (parseSwitch(texts.at(-1) ?? '')) setAtPath(draft, healthcheckPath, { Test: ['NONE'] });
    },
  },
];

export const logFlags: readonly Flag[] = [
  {
    name: 'log-driver',
    value: '<driver>',
    help: 'logging driver; also replaces its options',
    change: (draft, texts, flagValues) => {
      const Name = texts.at(-1) ?? '';
      const Options = Object.fromEntries((flagValues.get('log-opt') ?? []).map(parseKeyValue));
      if (Name !== '') setAtPath(draft, 'TaskTemplate.LogDriver', { Name, Options });
    },
  },
  {
    name: 'log-opt',
    value: '<key=value>',
    repeatable: true,
    help: 'option of the logging driver; needs --log-driver',
    change: (_, __, flagValues) => {
      if (!flagValues.get('log-driver')?.at(-1))
        throw new Error('needs --log-driver; docker ignores it otherwise');
    },
  },
];
