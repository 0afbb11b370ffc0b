// The agent's failpoints, which SKEP_AGENT_FAILPOINTS arms for tests.
import { createFailpoints } from '../shared/failpoints.ts';

/**
 * All failpoints, in the order in which a command passes them. A test checks that each appears exactly once
 * in the code.
 */
export const failpointNames = [
  'link.beforeEnrol',
  'link.enrolled',
  'link.identityKept',
  'link.attached',
  'command.received',
  'command.beforeAccepted',
  'command.accepted',
  'command.beforeStarted',
  'command.started',
  'engine.beforeCall',
  'engine.afterCall',
  'command.executed',
  'command.resultWritten',
  'command.beforeReport',
  'command.reported',
  'command.confirmed',
  'report.beforeSend',
  'pins.beforeJournal',
  'pins.journaled',
  'pins.written',
  'pins.reported',
] as const;

export const { armFailpoints, failpoint } = createFailpoints('SKEP_AGENT_FAILPOINTS', failpointNames);
