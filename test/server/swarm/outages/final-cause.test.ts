// Which of its causes an outage keeps when it ends.
import { expect, it } from 'vitest';
import {
  addEarlierCause,
  chooseFinalCause,
  type EarlierCauses,
} from '../../../../server/swarm/outages/final-cause.ts';
import type { Outage } from '../../../../server/swarm/outages/period.ts';

it.each([
  ['ENGINE_DOWN', { ENGINE_DOWN: 1, HOST_UNREACHABLE: 600, NO_HEARTBEAT: 610 }],
  ['SWARM_LOCKED', { HOST_UNREACHABLE: 60, SWARM_LOCKED: 600, NO_HEARTBEAT: 610 }],
  ['HOST_UNREACHABLE', { HOST_UNREACHABLE: 600, SWARM_LOCKED: 660 }],
])('keeps %s of causes that ended at these seconds: %o', (expected, endSeconds) => {
  let earlier: EarlierCauses | undefined;
  for (const [cause, seconds] of Object.entries(endSeconds))
    earlier = addEarlierCause(
      earlier,
      { cause, startedAt: new Date(0) } as Outage,
      new Date(1_000 * seconds),
    );
  expect(earlier && chooseFinalCause(earlier)).toBe(expected);
});
