// Decides which key may have signed a head or a seal. A rotation retires the server's key, which may be stolen: it
// then counts only for the part of the log that existed, and the current key signs where that part ends.
import { formatAuditHead } from '../../protocol/head-text.ts';
import type { SignedHead } from '../../protocol/messages.ts';
import { parseJson } from '../../shared/json.ts';
import { verifySignature } from '../../shared/signature.ts';
import { type AuditSeal, formatSealText } from './seal.ts';

export type RetiredKey = {
  /** Ed25519, SPKI DER in base64url. */
  publicKey: string;
  /** The number and hash of the record `serverKeyRotated`. The hash fixes all earlier records. */
  seq: number;
  hash: string;
  /** The last record that was sealed at that time, or 0. */
  sealedUpTo: number;
  /** The current key's signature over {@link formatRetirementText}. Each rotation renews it. */
  signature: string;
};

/** `retiredKeys` must come from {@link selectRetiredKeys}. */
export type SigningKeys = { publicKey: string; retiredKeys: readonly RetiredKey[] };

/** Identifies an installation in exported and sealed audit logs. */
export type Installation = SigningKeys & { server: string; generation: string };

/** The key of the setting that lists the retired keys as JSON, oldest first. */
export const retiredKeysSetting = 'retiredKeys';

export const formatRetirementText = (key: Omit<RetiredKey, 'signature'>): string =>
  ['skep-retired-key-v1', key.publicKey, key.seq, key.hash, key.sealedUpTo].join('\n');

const isRetiredKey = (value: unknown): value is RetiredKey => {
  const { publicKey, seq, hash, sealedUpTo, signature } = Object(value);
  return (
    [publicKey, hash, signature].every((field) => typeof field === 'string') &&
    [seq, sealedUpTo].every(Number.isInteger)
  );
};

const toRetiredKeys = (value: unknown): RetiredKey[] =>
  Array.isArray(value) ? value.filter(isRetiredKey) : [];

/** Parses the setting, without checking signatures. */
export const parseRetiredKeys = (json: string | null | undefined): RetiredKey[] =>
  toRetiredKeys(parseJson(json ?? '[]'));

/** Returns the entries of an untrusted list that `publicKey` has signed. */
export const selectRetiredKeys = (publicKey: string, candidates: unknown): RetiredKey[] =>
  toRetiredKeys(candidates).filter((key) =>
    verifySignature(publicKey, formatRetirementText(key), key.signature),
  );

const isSignedByAny = (
  publicKey: string,
  retiredKeys: readonly RetiredKey[],
  text: string,
  signature: string,
): boolean =>
  verifySignature(publicKey, text, signature) ||
  retiredKeys.some((key) => verifySignature(key.publicKey, text, signature));

export const verifyHeadSignature = ({ publicKey, retiredKeys }: SigningKeys, head: SignedHead): boolean =>
  isSignedByAny(
    publicKey,
    retiredKeys.filter(({ seq }) => head.seq < seq),
    formatAuditHead(head),
    head.signature,
  );

export const verifySealSignature = ({ publicKey, retiredKeys }: SigningKeys, seal: AuditSeal): boolean =>
  isSignedByAny(
    publicKey,
    retiredKeys.filter(({ sealedUpTo }) => seal.toSeq <= sealedUpTo),
    formatSealText(seal),
    seal.signature,
  );

/** The fault of a log in which the record of a rotation is missing or has another hash. */
export const toRotationFault = ({ seq }: RetiredKey): { seq: number; message: string } => ({
  seq,
  message: 'the log up to this record differs from what the server signed when its key was rotated',
});
