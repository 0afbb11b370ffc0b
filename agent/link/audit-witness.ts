// Stores the audit log heads that the server sends, and reports the stored heads back to it.
import type { HeadNotice, ParsedRequest, SignedHead } from '../../protocol/messages.ts';
import { getErrorMessage } from '../../shared/error-message.ts';
import type { Log } from '../log.ts';
import type { AuditHeadStore } from './audit-heads.ts';
import type { Session } from './connection-loop.ts';

type Statement = ParsedRequest<'witness'>;

/** This many heads are enough for the server to detect that its audit log differs. */
const headsSentOnAttach = 20;

export function createWitness({ heads, log }: { heads: AuditHeadStore; log: Log }) {
  let session: Session | undefined;

  const sendStatement = (statement: Statement): void => {
    // Without a connection the statement is dropped. The stored heads are sent again on reconnect.
    session?.ask('witness', statement).catch(() => {});
  };

  const storeHead = (head: SignedHead): Statement => {
    const previous = heads.all().at(-1);
    const received = heads.receive(head);
    if ('kept' in received) {
      const kept = previous === undefined || previous === received.kept ? [] : [previous];
      return { ask: null, heads: [...kept, received.kept], refused: null };
    }
    log.error(
      { seq: head.seq, generation: head.generation, kept: received.by?.seq },
      received.by === null
        ? 'a head of the history is not signed by the server: refused'
        : 'a head of the history contradicts one that is kept: refused',
    );
    return { ask: null, heads: received.by === null ? [] : [received.by], refused: head };
  };

  return {
    /** Immediately sends the recent stored heads, which the server compares with its audit log. */
    attached: (next: Session): void => {
      session = next;
      const kept = heads.all().slice(-headsSentOnAttach);
      if (kept.length > 0) sendStatement({ ask: null, heads: kept, refused: null });
    },
    detached: (): void => {
      session = undefined;
    },
    receive: ({ head, ask }: HeadNotice): void => {
      try {
        if (head !== null) sendStatement(storeHead(head));
      } catch (error) {
        log.error({ error: getErrorMessage(error) }, 'a head of the history could not be kept');
      }
      if (ask !== null) sendStatement({ ask, heads: heads.all(), refused: null });
    },
  };
}
