// A ticket signs in once, as the key or user that created it. Tickets expire, and are held in memory, so a
// restart invalidates them.
import { hash, randomBytes } from 'node:crypto';
import type { Clock } from '../../shared/clock.ts';

/** This is long enough to open a link, and too short to be useful if the link is found later. */
const defaultLifetimeMs = 5 * 60_000;
/** The limit of unused tickets per key or user. Beyond it, the oldest is removed. */
export const maxTickets = 5;

export type Ticket = { holderId: string; expiresAt: Date };

export type Tickets = ReturnType<typeof createTickets>;

const digest = (text: string): string => hash('sha256', text);

export const createTickets = (clock: Clock) => {
  // Only digests are stored, so that a memory dump contains no usable ticket.
  const tickets = new Map<string, Ticket>();
  const isExpired = ({ expiresAt }: Ticket): boolean => expiresAt <= clock.now();
  return {
    /** @returns the ticket, which is shown only once. */
    create: (
      holderId: string,
      lifetimeMs: number = defaultLifetimeMs,
    ): { ticket: string; expiresAt: Date } => {
      for (const [key, entry] of tickets) if (isExpired(entry)) tickets.delete(key);
      const existing = [...tickets].filter(([, entry]) => entry.holderId === holderId);
      for (const [key] of existing.slice(0, Math.max(0, existing.length - maxTickets + 1)))
        tickets.delete(key);
      const ticket = `skep_ticket_${randomBytes(32).toString('base64url')}`;
      const expiresAt = new Date(clock.now().getTime() + lifetimeMs);
      tickets.set(digest(ticket), { holderId, expiresAt });
      return { ticket, expiresAt };
    },
    /**
     * Only one of several concurrent callers gets the ticket. Returns null if it is unknown, used or expired,
     * without revealing which.
     */
    take: (presented: string): Ticket | null => {
      const key = digest(presented);
      const ticket = tickets.get(key);
      tickets.delete(key);
      return ticket && !isExpired(ticket) ? ticket : null;
    },
    /** Invalidates all tickets of a key or user. */
    revokeAll: (holderId: string): void => {
      for (const [key, entry] of tickets) if (entry.holderId === holderId) tickets.delete(key);
    },
  };
};
