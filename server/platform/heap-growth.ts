// Makes the garbage collector favour memory over speed.
import { setFlagsFromString } from 'node:v8';

/**
 * On a machine with much memory, V8 lets the heap grow to four times its live size between collections, so the
 * copies of finished large requests pile up. This costs CPU for the rest of the process, so a server calls it only
 * once it receives such requests.
 */
export const limitHeapGrowth = (): void => setFlagsFromString('--heap-growing-percent=30');
