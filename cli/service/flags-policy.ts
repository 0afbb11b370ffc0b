// The flags for restart, update and rollback policies.

import { getAtPath, isObject } from '../../shared/json.ts';
import { defaultRestartPolicy, defaultUpdateConfig } from '../../shared/service-defaults.ts';
import { setAtPath } from './draft.ts';
import { type Flag, type FlagDefinition, singleValueFlag, withPreparation } from './flag.ts';
import { oneOf, parseNanoseconds, parseRatio, parseUnsignedInteger } from './units.ts';

const policyFlag = (
  path: string,
  defaults: object,
  ...[name, value, field, help, parse]: FlagDefinition
): Flag =>
  withPreparation(
    (draft) => {
      if (!isObject(getAtPath(draft, path))) setAtPath(draft, path, { ...defaults });
    },
    singleValueFlag(name, value, `${path}.${field}`, help, parse),
  );

const createUpdateConfigFlags = (kind: 'update' | 'rollback'): Flag[] => {
  const path = kind === 'update' ? 'UpdateConfig' : 'RollbackConfig';
  const actions = kind === 'update' ? ['pause', 'continue', 'rollback'] : ['pause', 'continue'];
  const flag = (...[name, ...rest]: FlagDefinition) =>
    policyFlag(path, defaultUpdateConfig, `${kind}-${name}`, ...rest);
  return [
    flag(
      'parallelism',
      '<count>',
      'Parallelism',
      'tasks to change at a time; 0 for all',
      parseUnsignedInteger,
    ),
    flag('delay', '<duration>', 'Delay', `delay between task ${kind}s`, parseNanoseconds),
    flag(
      'monitor',
      '<duration>',
      'Monitor',
      `how long to watch for failures after each task ${kind}`,
      parseNanoseconds,
    ),
    flag(
      'order',
      '<order>',
      'Order',
      `${kind} order: start-first or stop-first`,
      oneOf('start-first', 'stop-first'),
    ),
    flag(
      'failure-action',
      '<action>',
      'FailureAction',
      `action on ${kind} failure: ${actions.join(', ')}`,
      oneOf(...actions),
    ),
    flag('max-failure-ratio', '<ratio>', 'MaxFailureRatio', 'failure rate to tolerate, 0 to 1', parseRatio),
  ];
};

const restartFlag = (...[name, ...rest]: FlagDefinition) =>
  policyFlag('TaskTemplate.RestartPolicy', defaultRestartPolicy, `restart-${name}`, ...rest);

export const restartFlags: readonly Flag[] = [
  restartFlag(
    'condition',
    '<when>',
    'Condition',
    'when to restart: none, on-failure or any',
    oneOf('none', 'on-failure', 'any'),
  ),
  restartFlag('delay', '<duration>', 'Delay', 'delay between restart attempts', parseNanoseconds),
  restartFlag(
    'max-attempts',
    '<count>',
    'MaxAttempts',
    'maximum number of restarts before giving up',
    parseUnsignedInteger,
  ),
  restartFlag('window', '<duration>', 'Window', 'time window for counting restarts', parseNanoseconds),
];

export const updateFlags: readonly Flag[] = [
  ...createUpdateConfigFlags('update'),
  ...createUpdateConfigFlags('rollback'),
];
