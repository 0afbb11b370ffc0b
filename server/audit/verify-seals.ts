// Verifies the sealed part of the audit log from its files, which are the only evidence for the deleted
// records.
import type { PrismaClient } from '../../prisma/generated/client.ts';
import type { SignedHead } from '../../protocol/messages.ts';
import type { ChainLink } from './chain.ts';
import { type AuditFault, createAuditChecker } from './offline/check.ts';
import { readExport } from './offline/read-lines.ts';
import { findSealedFile, hashFile } from './sealed-file.ts';
import { type SigningKeys, verifySealSignature } from './signing-keys.ts';

/**
 * Each seal must be signed and follow from the previous one. Its file must be unchanged, internally
 * consistent, and match the heads that agents saved for that range.
 *
 * @param savedHeads the heads that agents saved.
 * @returns the first fault, or null.
 */
export const verifySeals = async ({
  read,
  folder,
  keys,
  generation,
  savedHeads,
}: {
  read: PrismaClient;
  folder: string;
  keys: SigningKeys;
  /** The current generation. */
  generation: string;
  savedHeads: readonly { head: SignedHead; from: string }[];
}): Promise<AuditFault | null> => {
  const seals = await read.auditSeal.findMany({ orderBy: { toSeq: 'asc' } });
  const last = seals.at(-1);
  if (!last) return null;
  const check = createAuditChecker({
    savedHeads: savedHeads.filter(({ head }) => head.seq <= last.toSeq),
    ...keys,
  });
  let previous: ChainLink | null = null;
  for (const seal of seals) {
    const { fromSeq, toSeq, file, firstPreviousHash, lastHash, digest } = seal;
    const fault = (message: string): AuditFault => ({ seq: fromSeq, message });
    if (!verifySealSignature(keys, seal)) return fault('its seal has an invalid signature');
    if (fromSeq !== (previous?.seq ?? 0) + 1 || (previous && firstPreviousHash !== previous.hash))
      return fault('its seal does not follow from the one before');
    const path = findSealedFile(folder, file);
    if (path === null) return fault(`its sealed file ${file} is missing`);
    if ((await hashFile(path)) !== digest) return fault(`its sealed file ${file} was changed`);
    let lastHashInFile: string | null = null;
    for await (const line of readExport(path)) {
      check.take(line);
      if (line.kind === 'record') lastHashInFile = line.hash;
    }
    // The signature does not prove this, because a retired key may be stolen.
    if (lastHashInFile !== lastHash)
      return fault(`its sealed file ${file} does not lead to the later records`);
    previous = { seq: toSeq, hash: lastHash };
  }
  // Heads of other generations are compared with the current one, not with the one in which the file was
  // sealed.
  check.take({ kind: 'export', whole: true, sealed: true, server: last.server, generation, ...keys });
  check.take({ kind: 'end', records: 0 });
  const { faults, to } = check.end();
  if (faults[0]) return faults[0];
  return to === last.toSeq ? null : { seq: last.toSeq, message: 'its sealed file ends before it' };
};
