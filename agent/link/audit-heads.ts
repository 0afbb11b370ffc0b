// Stores signed heads of the server's audit log, so that a later rewrite of the log is detected.

import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { formatAuditHead } from '../../protocol/head-text.ts';
import { type SignedHead, signedHeadSchema } from '../../protocol/messages.ts';
import { parseJson } from '../../shared/json.ts';
import { verifySignature } from '../../shared/signature.ts';
import { syncPath } from '../../shared/sync-path.ts';
import { replaceFile } from '../durable-file.ts';

/**
 * The result of receiving a head. For a refused head, `by` is the stored head that contradicts it, or null if
 * the signature is not the server's.
 */
export type ReceiveResult =
  { readonly kept: SignedHead } | { readonly refused: SignedHead; readonly by: SignedHead | null };

export type AuditHeadStore = ReturnType<typeof openAuditHeadStore>;

const maxRecentHeads = 300;
const maxDailyHeads = 366;
const maxRefusedHeads = 100;

/**
 * Opens `heads.jsonl` in a state folder, which has one head per line. Refused heads go to
 * `heads-refused.jsonl`. The store retains the newest 300 heads, the newest of each generation, and the first
 * of each day for a year.
 *
 * @param serverKey - the trusted key (Ed25519, SPKI DER in base64url), or undefined before enrolment
 */
export function openAuditHeadStore({
  folder,
  serverKey,
}: {
  folder: string;
  serverKey: () => string | undefined;
}) {
  const path = join(folder, 'heads.jsonl');
  let heads = selectRetained(readHeads(path));
  /** False while the file may end in a partial line, to which no head must be appended. */
  let canAppend = false;
  try {
    rewrite();
  } catch {
    // A full disk must not keep the agent from starting. The next head tries again, and its failure is logged.
  }

  function rewrite(): void {
    const retained = selectRetained(heads);
    replaceFile(path, retained.map(formatLine).join(''));
    heads = retained;
    canAppend = true;
  }

  // Heads of a replaced server key stay as evidence. They never block a new head, because a thief could have sent them.
  const isTrusted = (head: SignedHead): boolean =>
    verifySignature(serverKey() ?? '', formatAuditHead(head), head.signature);

  return {
    /** Oldest first. */
    all: (): readonly SignedHead[] => heads,
    /** The head is durable when this returns. It throws if the write fails. */
    receive: (head: SignedHead): ReceiveResult => {
      if (!isTrusted(head)) return { refused: head, by: null };
      const sameGeneration = heads.filter(({ generation }) => generation === head.generation);
      const sameSeq = sameGeneration.find((stored) => stored.seq === head.seq && isTrusted(stored));
      if (sameSeq?.hash === head.hash) return { kept: sameSeq };
      // The audit log only grows, so a head below the newest one comes from a truncated log.
      const by = sameSeq ?? sameGeneration.findLast((stored) => stored.seq > head.seq && isTrusted(stored));
      if (by !== undefined) {
        recordRefusal(folder, head, by);
        return { refused: head, by };
      }
      if (!canAppend) rewrite();
      canAppend = false;
      appendFileSync(path, formatLine(head), { mode: 0o600, flush: true });
      canAppend = true;
      heads = [...heads, head];
      if (heads.length > 2 * maxRecentHeads + maxDailyHeads) rewrite();
      return { kept: head };
    },
  };
}

function selectRetained(heads: readonly SignedHead[]): SignedHead[] {
  const firstByDay = new Map<string, SignedHead>();
  const newestByGeneration = new Map<string, SignedHead>();
  for (const head of heads) {
    if (!firstByDay.has(head.at.slice(0, 10))) firstByDay.set(head.at.slice(0, 10), head);
    newestByGeneration.set(head.generation, head);
  }
  const retained = new Set([
    ...heads.slice(-maxRecentHeads),
    ...[...firstByDay.values()].slice(-maxDailyHeads),
    ...newestByGeneration.values(),
  ]);
  return heads.filter((head) => retained.has(head));
}

// Skips a last line that a crash left incomplete. That head was never confirmed.
function readHeads(path: string): SignedHead[] {
  if (!existsSync(path)) return [];
  return readFileSync(path, 'utf8')
    .split('\n')
    .flatMap((line) => {
      const parsed = signedHeadSchema.safeParse(parseJson(line));
      return parsed.success ? [parsed.data] : [];
    });
}

function formatLine(head: SignedHead): string {
  return `${JSON.stringify(head)}\n`;
}

function recordRefusal(folder: string, refused: SignedHead, by: SignedHead): void {
  const path = join(folder, 'heads-refused.jsonl');
  const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n') : [];
  const line = JSON.stringify({ refused, by });
  if (lines.includes(line) || lines.length > maxRefusedHeads) return;
  appendFileSync(path, `${line}\n`, { mode: 0o600, flush: true });
  syncPath(dirname(path));
}
