// Verifies an audit log line by line, without a server or a database: its chain, seals, signed heads and the
// agents' heads.

import type { SignedHead } from '../../../protocol/messages.ts';
import { groupBy } from '../../../shared/group-by.ts';
import { type ChainedContent, hashRecord } from '../chain.ts';
import type { AuditSeal } from '../seal.ts';
import {
  type RetiredKey,
  selectRetiredKeys,
  toRotationFault,
  verifyHeadSignature,
  verifySealSignature,
} from '../signing-keys.ts';

export type ExportLine =
  | {
      kind: 'export';
      whole: boolean;
      /** Marks a sealed file, after which the log continued. */
      sealed?: boolean;
      publicKey: string;
      /** Missing in the files of earlier versions. */
      retiredKeys?: readonly RetiredKey[];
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
  | ({ kind: 'seal' } & AuditSeal)
  | { kind: 'end'; records: number };

export type AuditFault = { seq: number; message: string };
export type AuditCheckResult = {
  ok: boolean;
  records: number;
  from: number | null;
  to: number | null;
  /** The number of signed heads in the log that were checked. */
  signedHeads: number;
  /** The number of externally saved heads, by result. */
  keptHeads: { fit: number; contradicted: number; branched: number; notReached: number };
  seals: number;
  faults: AuditFault[];
  /** Remarks that are not faults. */
  notes: string[];
};

export type AuditChecker = { take(line: ExportLine): void; end(): AuditCheckResult };

const maxFaults = 100;
const summaryNote = 'the records have a summary, which cannot be verified';

/**
 * @param savedHeads heads that agents or others saved outside the database.
 * @param publicKey the server's key.
 * @param retiredKeys the server's earlier keys. Only those that its key has signed count.
 */
export const createAuditChecker = ({
  savedHeads,
  publicKey,
  retiredKeys,
}: {
  savedHeads: readonly { head: SignedHead; from: string }[];
  publicKey: string;
  retiredKeys: readonly RetiredKey[];
}): AuditChecker => {
  const faults: AuditFault[] = [];
  const notes: string[] = [];
  const addFault = (seq: number, message: string): void => {
    if (faults.length < maxFaults) faults.push({ seq, message });
  };
  const bySeq = groupBy(savedHeads, ({ head }) => head.seq);
  const mismatched: { head: SignedHead; from: string }[] = [];
  const branchPoints = new Map<string, number>();
  const seals: AuditSeal[] = [];
  const sealed = new Map<string, unknown>();
  const keys = { publicKey, retiredKeys: selectRetiredKeys(publicKey, retiredKeys) };
  let generation: string | null = null;
  let isComplete = true;
  let endsSealed = false;
  let inFile = 0;
  let sawEnd = true;
  let previous: { seq: number; hash: string } | null = null;
  let lastHead = 0;
  let [records, first, signedHeads, fit] = [0, 0, 0, 0];

  const checkRecord = (row: Extract<ExportLine, { kind: 'record' }>): void => {
    // The sentence is made from the record for each export, so the hash does not cover it.
    const { kind: _, summary, ...content } = row;
    if (summary !== undefined && !notes.includes(summaryNote)) notes.push(summaryNote);
    records += 1;
    inFile += 1;
    if (first === 0) first = row.seq;
    const seal = seals.find(({ toSeq }) => toSeq === row.seq - 1);
    const before: { seq: number; hash: string } | null =
      previous ?? (seal ? { seq: seal.toSeq, hash: seal.lastHash } : null);
    if (before && row.seq <= before.seq) addFault(row.seq, `it comes after record ${before.seq}`);
    else if (before && row.seq !== before.seq + 1) {
      if (isComplete) addFault(row.seq, `records ${before.seq + 1} to ${row.seq - 1} are missing before it`);
    } else if (before && row.previousHash !== before.hash)
      addFault(row.seq, 'it does not follow from the record before');
    else if (!before && isComplete && row.seq !== 1)
      addFault(
        row.seq,
        `the log begins here: records 1 to ${row.seq - 1} are missing, and no seal covers them`,
      );
    else if (!before && row.seq === 1 && row.previousHash !== '0'.repeat(64))
      addFault(row.seq, 'it is the first record, but follows another one');
    if (row.hash !== hashRecord(content)) addFault(row.seq, 'its content was changed');
    if (row.actorKind === 'SYSTEM' && row.inputJson !== null) {
      const input = JSON.parse(row.inputJson);
      if (row.action === 'generationBegan') branchPoints.set(String(input.previous), Number(input.afterSeq));
      if (row.action === 'auditSealed') sealed.set(String(input.digest), input);
    }
    for (const saved of bySeq.get(row.seq) ?? []) {
      if (saved.head.hash === row.hash) fit += 1;
      else mismatched.push(saved);
    }
    const endingSeal = seals.find(({ toSeq }) => toSeq === row.seq);
    if (endingSeal && endingSeal.lastHash !== row.hash) addFault(row.seq, 'its seal has another hash for it');
    for (const retired of keys.retiredKeys)
      if (retired.seq === row.seq && retired.hash !== row.hash)
        addFault(row.seq, toRotationFault(retired).message);
    previous = { seq: row.seq, hash: row.hash };
  };

  const checkHead = (head: SignedHead): void => {
    signedHeads += 1;
    lastHead = Math.max(lastHead, head.seq);
    if (!verifyHeadSignature(keys, head)) addFault(head.seq, 'its signed head has an invalid signature');
    if (previous?.seq === head.seq && previous.hash !== head.hash)
      addFault(head.seq, 'the server’s signed head has another hash for it');
  };

  const checkSeal = (seal: AuditSeal): void => {
    if (seals.some(({ digest }) => digest === seal.digest)) return;
    seals.push(seal);
    if (!verifySealSignature(keys, seal)) addFault(seal.toSeq, 'its seal has an invalid signature');
  };

  return {
    take: (line) => {
      switch (line.kind) {
        case 'export':
          isComplete = line.whole;
          endsSealed = line.sealed === true;
          generation = line.generation;
          inFile = 0;
          sawEnd = false;
          if (!isComplete) notes.push('the export is filtered, so missing records cannot be detected');
          break;
        case 'record':
          checkRecord(line);
          break;
        case 'head':
          checkHead(line);
          break;
        case 'seal':
          checkSeal(line);
          break;
        case 'end':
          sawEnd = true;
          if (line.records !== inFile)
            addFault(previous?.seq ?? 0, `the export should have ${line.records} records, but has ${inFile}`);
          break;
      }
    },
    end: () => {
      if (!sawEnd) addFault(previous?.seq ?? 0, 'the export is incomplete: its last line is missing');
      const last = previous?.seq ?? 0;
      if (isComplete && lastHead > last)
        addFault(lastHead, 'the server signed this record, but the log ends before it');
      const missingRotation = keys.retiredKeys.find(({ seq }) => seq > last);
      if (missingRotation && isComplete && !endsSealed)
        addFault(missingRotation.seq, toRotationFault(missingRotation).message);
      else if (missingRotation)
        notes.push(
          `the files end before the key was rotated in record ${missingRotation.seq}, so the old key could have forged them`,
        );
      let [contradicted, branched, notReached] = [0, 0, 0];
      const contradict = (saved: { head: SignedHead; from: string }, description: string): void => {
        const { head, from } = saved;
        if (!verifyHeadSignature(keys, head))
          return void notes.push(`${from}: the server did not sign its head of record ${head.seq}`);
        if (
          generation !== null &&
          head.generation !== generation &&
          head.seq > (branchPoints.get(head.generation) ?? 0)
        ) {
          branched += 1;
          return;
        }
        contradicted += 1;
        addFault(head.seq, `the head saved by ${from} has ${description}`);
      };
      for (const saved of mismatched) contradict(saved, 'another hash for it');
      for (const saved of savedHeads) {
        if (saved.head.seq > last && isComplete) contradict(saved, 'this record, but the log does not');
        else if (saved.head.seq < first || saved.head.seq > last) notReached += 1;
      }
      if (branched > 0)
        notes.push(`${branched} saved heads belong to records that a restored backup no longer has`);
      const lastSeal = seals.at(-1);
      // The record of an earlier seal may itself be sealed, and after a sealed file the record may come
      // later.
      for (const seal of seals)
        if (
          isComplete &&
          !endsSealed &&
          !sealed.has(seal.digest) &&
          last > seal.toSeq &&
          seal.toSeq >= first - 1
        )
          addFault(seal.toSeq, 'there is a seal without a record');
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
