// Flags of what happens when tasks fail, are replaced, or go back.

import { getAtPath, isObject } from '../../shared/json.ts';
import { defaultRestartPolicy, defaultUpdateConfig } from '../../shared/service-defaults.ts';
import { put } from './draft.ts';
import { after, type Flag, type Part, setting } from './flag.ts';
import { nanoseconds, oneOf, ratio, wholeNumber } from './units.ts';

const policyFlag = (at: string, defaults: object, ...[name, value, part, help, parse]: Part): Flag =>
  after(
    (draft) => {
      if (!isObject(getAtPath(draft, at))) put(draft, at, { ...defaults });
    },
    setting(name, value, `${at}.${part}`, help, parse),
  );

const changeFlags = (of: 'update' | 'rollback'): Flag[] => {
  const at = of === 'update' ? 'UpdateConfig' : 'RollbackConfig';
  const actions = of === 'update' ? ['pause', 'continue', 'rollback'] : ['pause', 'continue'];
  const flag = (...[name, ...rest]: Part) => policyFlag(at, defaultUpdateConfig, `${of}-${name}`, ...rest);
  return [
    flag('parallelism', '<count>', 'Parallelism', 'tasks to change at a time; 0 for all', wholeNumber),
    flag('delay', '<duration>', 'Delay', `delay between task ${of}s`, nanoseconds),
    flag(
      'monitor',
      '<duration>',
      'Monitor',
      `how long to watch for failures after each task ${of}`,
      nanoseconds,
    ),
    flag(
      'order',
      '<order>',
      'Order',
      `${of} order: start-first or stop-first`,
      oneOf('start-first', 'stop-first'),
    ),
    flag(
      'failure-action',
      '<action>',
      'FailureAction',
      `action on ${of} failure: ${actions.join(', ')}`,
      oneOf(...actions),
    ),
    flag('max-failure-ratio', '<ratio>', 'MaxFailureRatio', 'failure rate to tolerate, 0 to 1', ratio),
  ];
};

const restartFlag = (...[name, ...rest]: Part) =>
  policyFlag('TaskTemplate.RestartPolicy', defaultRestartPolicy, `restart-${name}`, ...rest);

export const restartFlags: readonly Flag[] = [
  restartFlag(
    'condition',
    '<when>',
    'Condition',
    'when to restart: none, on-failure or any',
    oneOf('none', 'on-failure', 'any'),
  ),
  restartFlag('delay', '<duration>', 'Delay', 'delay between restart attempts', nanoseconds),
  restartFlag(
    'max-attempts',
    '<count>',
    'MaxAttempts',
    'maximum number of restarts before giving up',
    wholeNumber,
  ),
  restartFlag('window', '<duration>', 'Window', 'time window for counting restarts', nanoseconds),
];

export const updateFlags: readonly Flag[] = [...changeFlags('update'), ...changeFlags('rollback')];
