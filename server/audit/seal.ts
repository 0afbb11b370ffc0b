// A seal is the server's signed statement that a segment of the audit log is stored unchanged in a file.
export type AuditSeal = {
  /** Id of the installation. */
  server: string;
  generation: string;
  fromSeq: number;
  toSeq: number;
  /** `previousHash` of the first record, `hash` of the last. */
  firstPreviousHash: string;
  lastHash: string;
  count: number;
  /** Name of the file in the folder of sealed segments. */
  file: string;
  /** SHA-256, hex, of the file. */
  digest: string;
  /** When it was sealed, ISO 8601. */
  at: string;
  /** The Ed25519 signature over {@link formatSealText}, in base64url. */
  signature: string;
};

export const formatSealText = (seal: Omit<AuditSeal, 'signature'>): string =>
  [
    'skep-audit-seal-v1',
    seal.server,
    seal.generation,
    seal.fromSeq,
    seal.toSeq,
    seal.firstPreviousHash,
    seal.lastHash,
    seal.count,
    seal.file,
    seal.digest,
    seal.at,
  ].join('\n');
