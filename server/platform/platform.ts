import type { Clock } from '../../shared/clock.ts';
import type { Database } from './database/database.ts';
import type { Events } from './events/events.ts';
import type { Log } from './log.ts';

/** The dependencies that nearly every part of the server needs. */
export type Platform = { db: Database; events: Events; clock: Clock; log: Log };
