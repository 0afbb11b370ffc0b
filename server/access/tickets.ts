// Tickets: each signs in once, as the key or person that made it. In memory only: a restart ends them, and so does their time.
import { hash, randomBytes } from 'node:crypto';
import type { Clock } from '../../shared/clock.ts';

/** Long enough to open a link, too short to be found later. */
const usualMs = 5 * 60_000;
/** Of one key or person, not yet used: the oldest goes for the next. */
export const maxTickets = 5;

export type Ticket = { holderId: string; expiresAt: Date };

export type Tickets = ReturnType<typeof createTickets>;

const digest = (text: string): string => hash('sha256', text);

export const createTickets = (clock: Clock) => {
  // By digest: a dump of the memory has none to present.
  const tickets = new Map<string, Ticket>();
  const isOver = ({ expiresAt }: Ticket): boolean => expiresAt <= clock.now();
  return {
    /** @returns the text to present, shown once. */
    create: (holderId: string, lifetimeMs: number = usualMs): { ticket: string; expiresAt: Date } => {
      for (const [key, each] of tickets) if (isOver(each)) tickets.delete(key);
      const own = [...tickets].filter(([, each]) => each.holderId === holderId);
      for (const [key] of own.slice(0, Math.max(0, own.length - maxTickets + 1))) tickets.delete(key);
      const ticket = `skep_ticket_${randomBytes(32).toString('base64url')}`;
      const expiresAt = new Date(clock.now().getTime() + lifetimeMs);
      tickets.set(digest(ticket), { holderId, expiresAt });
      return { ticket, expiresAt };
    },
    /** Of many that present it at once, one has it. Null: unknown, used or expired, which are not told apart. */
    take: (presented: string): Ticket | null => {
      const key = digest(presented);
      const ticket = tickets.get(key);
      tickets.delete(key);
      return ticket && !isOver(ticket) ? ticket : null;
    },
    /** Those of one key or person sign in nobody any more. */
    forget: (holderId: string): void => {
      for (const [key, each] of tickets) if (each.holderId === holderId) tickets.delete(key);
    },
  };
};
