// Separates what a user wrote in a service's spec from what Skep adds: a pin, marks, temporary changes and its own
// restarts.

import type { Json } from './json.ts';
import { carryOverMarks, removeMarks } from './mount-marks.ts';
import { carryOverOwnRestarts, stripOwnRestarts } from './own-restarts.ts';
import { carryOverPin, removePin } from './service-pins.ts';
import type { ServiceSpec } from './service-spec.ts';
import { carryOverTemporaryChanges, stripTemporaryChanges } from './temporary-changes.ts';

/** Returns the spec as its user wrote it, for comparisons and versions. */
export const toUserSpec = (spec: ServiceSpec): ServiceSpec =>
  stripOwnRestarts(removeMarks(removePin(stripTemporaryChanges(spec))));

/** Returns `next` with what Skep has added to `current`. Read `current` while holding the service's lock. */
export const carryOverAdditions = (current: Json, next: Json, keepPin = carryOverPin): ServiceSpec =>
  carryOverOwnRestarts(
    current,
    carryOverTemporaryChanges(current, keepPin(current, carryOverMarks(current, next))),
  );
