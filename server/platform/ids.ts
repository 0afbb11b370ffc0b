// Generates row ids that are unique without a database round trip and sort by creation time.
import { v7 } from 'uuid';

/**
 * Returns a UUID version 7 (RFC 9562, 5.7): 48 bits of Unix milliseconds, then a counter and random bits.
 * Within one process, the ids sort as text in creation order.
 */
export const uuidv7 = (): string => v7();

/** Whether the text has the form of a UUID, of a Swarm id or of a container id. */
export const looksLikeId = (text: string): boolean =>
  /^(?:[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|[\da-z]{25}|[\da-f]{64})$/.test(text);
