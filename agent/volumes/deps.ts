// What the commands and streams of the group `volumes` share.
import type { Clock } from '../../shared/clock.ts';
import type { Engine } from '../engine/engine.ts';
import type { Holders } from './holders.ts';

export type VolumeDeps = {
  engine: Engine;
  holders: Holders;
  /** The folder at which the agent sees the host's files. */
  hostRoot: string;
  stateFolder: string | null;
  clock: Clock;
};
