// Verifies the audit log: its chain, the heads that the server signed, and the heads that agents saved.
import { setImmediate } from 'node:timers/promises';
import type { PrismaClient } from '../../prisma/generated/client.ts';
import type { SignedHead } from '../../protocol/messages.ts';
import type { PreparedRead } from '../platform/database/prepared-sql.ts';
import { type ChainVerification, verifyChain } from './chain.ts';
import { type ComparedHead, compareHeads, readRecordHashes } from './compare-heads.ts';
import { toSignedHead } from './heads.ts';
import { type SigningKeys, toRotationFault, verifyHeadSignature } from './signing-keys.ts';
import { verifySeals } from './verify-seals.ts';

/** The heads that an agent holds outside the database. All are signed by this server. */
export type Testimony = { host: { id: string; name: string }; heads: readonly SignedHead[] };
export type WitnessVerdict = {
  host: { id: string; name: string };
  /** The number of heads that it holds. */
  held: number;
  /** How many of them belong to a branch that a restore abandoned. */
  branched: number;
  newest: SignedHead | null;
  /** The oldest head that the audit log contradicts. */
  contradiction: SignedHead | null;
};
export type FullVerification = ChainVerification & { signedHeads: number; witnesses: WitnessVerdict[] };

/** The number of heads per page. Checking a signature takes 0.1 ms. */
const pageSize = 100;

export const createVerifyAudit =
  ({
    read,
    sql,
    server,
    keys,
    generation,
    sealedFolder,
    collectTestimonies,
  }: {
    read: PrismaClient;
    sql: PreparedRead;
    /** The installation's id. */
    server: string;
    keys: SigningKeys;
    generation: string;
    sealedFolder: string;
    /** Queries the agents for their saved heads. */
    collectTestimonies: () => Promise<readonly Testimony[]>;
  }) =>
  async (): Promise<FullVerification> => {
    // Collect them before reading the chain, so that they include no head that is signed during the read.
    const testimonies = await collectTestimonies();
    const chain = await verifyChain({ read, sql });
    let signedHeads = 0;
    let fault = chain.fault;
    const toFault = ({ head, verdict, hash }: ComparedHead, source: string): typeof fault =>
      verdict !== 'CONTRADICTS'
        ? null
        : {
            seq: head.seq,
            message: `${source} does not match: ${hash === null ? 'the record is missing' : 'the record had another hash'}`,
          };

    for (let after = { at: new Date(0), seq: 0 }; ;) {
      const rows = await read.auditHead.findMany({
        where: { OR: [{ at: { gt: after.at } }, { at: after.at, seq: { gt: after.seq } }] },
        orderBy: [{ at: 'asc' }, { seq: 'asc' }],
        take: pageSize,
      });
      const heads = rows.map((row) => toSignedHead(server, row));
      const forged = heads.find((head) => !verifyHeadSignature(keys, head));
      if (forged) fault ??= { seq: forged.seq, message: 'its signed head has an invalid signature' };
      for (const compared of await compareHeads(sql, generation, heads))
        fault ??= toFault(compared, 'the server’s signed head');
      signedHeads += rows.length;
      const last = rows.at(-1);
      if (!last || rows.length < pageSize) break;
      after = { at: last.at, seq: last.seq };
      await setImmediate();
    }

    // `verifySeals` checks the rotations whose records are in sealed files.
    const sealedUpTo = (await read.auditSeal.findFirst({ orderBy: { toSeq: 'desc' } }))?.toSeq ?? 0;
    const rotations = keys.retiredKeys.filter(({ seq }) => seq > sealedUpTo);
    const hashes = await readRecordHashes(
      sql,
      rotations.map(({ seq }) => seq),
    );
    const contradictedRotation = rotations.find(({ seq, hash }) => hashes.get(seq) !== hash);
    if (contradictedRotation) fault ??= toRotationFault(contradictedRotation);

    const witnesses: WitnessVerdict[] = [];
    for (const { host, heads } of testimonies) {
      const compared = await compareHeads(sql, generation, heads);
      const contradicted = compared.find(({ verdict }) => verdict === 'CONTRADICTS');
      if (contradicted) fault ??= toFault(contradicted, `the head saved by the agent of ${host.name}`);
      witnesses.push({
        host,
        held: heads.length,
        branched: compared.filter(({ verdict }) => verdict === 'BRANCHED').length,
        newest: heads.at(-1) ?? null,
        contradiction: contradicted?.head ?? null,
      });
    }
    const kept = testimonies.flatMap(({ host, heads }) =>
      heads.map((head) => ({ head, from: `the agent of ${host.name}` })),
    );
    fault ??= await verifySeals({ read, folder: sealedFolder, keys, generation, savedHeads: kept });
    return { ...chain, ok: fault === null, fault, signedHeads, witnesses };
  };
