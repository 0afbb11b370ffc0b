// Checks a history line by line, without a server and without a database: chain, seals, signed heads, heads of agents.

import { formatAuditHead } from '../../../protocol/head-text.ts';
import type { SignedHead } from '../../../protocol/messages.ts';
import { verifySignature } from '../../../shared/signature.ts';
import { type ChainedContent, hashOf } from '../chain.ts';
import { type Seal, sealText } from '../seal.ts';

export type Line =
  | {
      kind: 'export';
      whole: boolean;
      /** A sealed file: the history went on after it. */
      sealed?: boolean;
      publicKey: string;
      generation: string;
      server: string;
    }
  | ({
      kind: 'record';
      hash: string;
      action: string;
      actorKind: string;
      inputJson: string | null;
    } & ChainedContent)
  | ({ kind: 'head' } & SignedHead)
  | ({ kind: 'seal' } & Seal)
  | { kind: 'end'; records: number };

export type Fault = { seq: number; message: string };
export type Findings = {
  ok: boolean;
  records: number;
  from: number | null;
  to: number | null;
  /** Signed heads in the history that were checked. */
  signedHeads: number;
  /** Heads that others kept, by what became of them. */
  keptHeads: { fit: number; contradicted: number; branched: number; notReached: number };
  seals: number;
  faults: Fault[];
  /** What is not wrong but should be known. */
  notes: string[];
};

export type Check = { take(line: Line): void; end(): Findings };

const maxFaults = 100;

/**
 * @param kept heads that agents, or somebody, kept outside the database.
 * @param publicKey of the server; null: the one that the export names, which proves less.
 */
export const createCheck = ({
  kept,
  publicKey,
}: {
  kept: readonly { head: SignedHead; from: string }[];
  publicKey: string | null;
}): Check => {
  const faults: Fault[] = [];
  const notes: string[] = [];
  const fault = (seq: number, message: string): void => {
    if (faults.length < maxFaults) faults.push({ seq, message });
  };
  const bySeq = groupBySeq(kept);
  const mismatched: { head: SignedHead; from: string }[] = [];
  const cuts = new Map<string, number>();
  const seals: Seal[] = [];
  const sealed = new Map<string, unknown>();
  let key = publicKey;
  let generation: string | null = null;
  let isWhole = true;
  let endsSealed = false;
  let inFile = 0;
  let sawEnd = true;
  let previous: { seq: number; hash: string } | null = null;
  let lastHead = 0;
  let [records, first, signedHeads, fit] = [0, 0, 0, 0];

  const takeRecord = (row: Extract<Line, { kind: 'record' }>): void => {
    const { kind: _, ...content } = row;
    records += 1;
    inFile += 1;
    if (first === 0) first = row.seq;
    const seal = seals.find(({ toSeq }) => toSeq === row.seq - 1);
    const before: { seq: number; hash: string } | null =
      previous ?? (seal ? { seq: seal.toSeq, hash: seal.lastHash } : null);
    if (before && row.seq <= before.seq) fault(row.seq, `it comes after record ${before.seq}`);
    else if (before && row.seq !== before.seq + 1) {
      if (isWhole) fault(row.seq, `records ${before.seq + 1} to ${row.seq - 1} are missing before it`);
    } else if (before && row.previousHash !== before.hash)
      fault(row.seq, 'it does not follow from the record before');
    else if (!before && isWhole && row.seq !== 1)
      fault(row.seq, `the log begins here: records 1 to ${row.seq - 1} are missing, and no seal covers them`);
    else if (!before && row.seq === 1 && row.previousHash !== '0'.repeat(64))
      fault(row.seq, 'it is the first record, but follows another one');
    if (row.hash !== hashOf(content)) fault(row.seq, 'its content was changed');
    if (row.actorKind === 'SYSTEM' && row.inputJson !== null) {
      const input = JSON.parse(row.inputJson);
      if (row.action === 'generationBegan') cuts.set(String(input.previous), Number(input.afterSeq));
      if (row.action === 'auditSealed') sealed.set(String(input.digest), input);
    }
    for (const one of bySeq.get(row.seq) ?? []) {
      if (one.head.hash === row.hash) fit += 1;
      else mismatched.push(one);
    }
    const ending = seals.find(({ toSeq }) => toSeq === row.seq);
    if (ending && ending.lastHash !== row.hash) fault(row.seq, 'its seal has another hash for it');
    previous = { seq: row.seq, hash: row.hash };
  };

  const takeHead = (head: SignedHead): void => {
    signedHeads += 1;
    lastHead = Math.max(lastHead, head.seq);
    if (key !== null && !verifySignature(key, formatAuditHead(head), head.signature))
      fault(head.seq, 'its signed head has an invalid signature');
    if (previous?.seq === head.seq && previous.hash !== head.hash)
      fault(head.seq, 'the server’s signed head has another hash for it');
  };

  const takeSeal = (seal: Seal): void => {
    if (seals.some(({ digest }) => digest === seal.digest)) return;
    seals.push(seal);
    if (key !== null && !verifySignature(key, sealText(seal), seal.signature))
      fault(seal.toSeq, 'its seal has an invalid signature');
  };

  return {
    take: (line) => {
      switch (line.kind) {
        case 'export':
          isWhole = line.whole;
          endsSealed = line.sealed === true;
          generation = line.generation;
          inFile = 0;
          sawEnd = false;
          if (!isWhole) notes.push('the export is filtered, so missing records cannot be detected');
          if (key === null) {
            key = line.publicKey;
            notes.push(
              'signatures are checked with the key in the export itself; use --server-key to check the key too',
            );
          }
          break;
        case 'record':
          takeRecord(line);
          break;
        case 'head':
          takeHead(line);
          break;
        case 'seal':
          takeSeal(line);
          break;
        case 'end':
          sawEnd = true;
          if (line.records !== inFile)
            fault(previous?.seq ?? 0, `the export should have ${line.records} records, but has ${inFile}`);
          break;
      }
    },
    end: () => {
      if (!sawEnd) fault(previous?.seq ?? 0, 'the export is incomplete: its last line is missing');
      const last = previous?.seq ?? 0;
      if (isWhole && lastHead > last)
        fault(lastHead, 'the server signed this record, but the log ends before it');
      let [contradicted, branched, notReached] = [0, 0, 0];
      const contradict = (one: { head: SignedHead; from: string }, what: string): void => {
        const { head, from } = one;
        if (key !== null && !verifySignature(key, formatAuditHead(head), head.signature))
          return void notes.push(`${from}: the server did not sign its head of record ${head.seq}`);
        if (
          generation !== null &&
          head.generation !== generation &&
          head.seq > (cuts.get(head.generation) ?? 0)
        ) {
          branched += 1;
          return;
        }
        contradicted += 1;
        fault(head.seq, `the head saved by ${from} has ${what}`);
      };
      for (const one of mismatched) contradict(one, 'another hash for it');
      for (const one of kept) {
        if (one.head.seq > last && isWhole) contradict(one, 'this record, but the log does not');
        else if (one.head.seq < first || one.head.seq > last) notReached += 1;
      }
      if (branched > 0)
        notes.push(`${branched} saved heads belong to records that a restored backup no longer has`);
      const lastSeal = seals.at(-1);
      // Of an earlier seal the record may be sealed itself, and after a sealed file the record may still come.
      for (const seal of seals)
        if (
          isWhole &&
          !endsSealed &&
          !sealed.has(seal.digest) &&
          last > seal.toSeq &&
          seal.toSeq >= first - 1
        )
          fault(seal.toSeq, 'there is a seal without a record');
      if (lastSeal && first > lastSeal.toSeq)
        notes.push(`records 1 to ${lastSeal.toSeq} are in sealed files that you did not provide`);
      faults.sort((a, b) => a.seq - b.seq);
      return {
        ok: faults.length === 0,
        records,
        from: first || null,
        to: last || null,
        signedHeads,
        keptHeads: { fit, contradicted, branched, notReached },
        seals: seals.length,
        faults,
        notes,
      };
    },
  };
};

// Node 20 has no Map.groupBy.
function groupBySeq<T extends { head: SignedHead }>(all: readonly T[]): Map<number, T[]> {
  const groups = new Map<number, T[]>();
  for (const one of all) groups.set(one.head.seq, [...(groups.get(one.head.seq) ?? []), one]);
  return groups;
}
