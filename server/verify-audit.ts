// `verify-audit`: verifies an exported audit log, or a database, without a server.
// It is both a subcommand of `skep-server` and a standalone program in dist/.
import { createPrivateKey, createPublicKey } from 'node:crypto';
import { closeSync, existsSync, openSync, readFileSync, readSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import type { SignedHead } from '../protocol/messages.ts';
import { getErrorMessage } from '../shared/error-message.ts';
import { type AuditCheckResult, createAuditChecker, type ExportLine } from './audit/offline/check.ts';
import { InvalidExportError, readDatabase, readExport } from './audit/offline/read-lines.ts';

export const usage = `Usage: verify-audit [--heads FILE]… [--server-key FILE|TEXT] [--json] FILE…

Checks an audit log without a server.

FILE: an export (NDJSON), after its sealed files (.ndjson.gz) in order; or a database (.db).
--heads: saved heads, one JSON object per line: heads.jsonl from an agent's state folder, or answers of auditHead.
--server-key: the server's Ed25519 key: PEM file, or SPKI DER in base64url. Default for a database: server-key.pem beside it.
Example: verify-audit --server-key server-key.pem --heads heads.jsonl sealed/audit-*.ndjson.gz export.ndjson
Exit codes: 0: valid; 1: the audit log was changed; 2: a file cannot be read; 64: wrong usage.`;

/** Takes the path of a PEM file or the key itself, and returns the key as SPKI DER in base64url. */
const readPublicKey = (pathOrKey: string): string => {
  if (!existsSync(pathOrKey)) return pathOrKey;
  const pem = readFileSync(pathOrKey);
  const key = pem.includes('PRIVATE') ? createPublicKey(createPrivateKey(pem)) : createPublicKey(pem);
  return key.export({ type: 'spki', format: 'der' }).toString('base64url');
};

const readHeads = (file: string): { head: SignedHead; from: string }[] =>
  readFileSync(file, 'utf8')
    .split('\n')
    .filter((text) => text.trim() !== '')
    .map((text, index) => {
      try {
        return { head: JSON.parse(text) as SignedHead, from: file };
      } catch {
        throw new InvalidExportError(`${file}, line ${index + 1}: not JSON`);
      }
    });

const isDatabase = (file: string): boolean => {
  const handle = openSync(file, 'r');
  try {
    const header = Buffer.alloc(15);
    readSync(handle, header, 0, 15, 0);
    return header.toString('latin1') === 'SQLite format 3';
  } finally {
    closeSync(handle);
  }
};

const printFindings = ({
  ok,
  records,
  from,
  to,
  signedHeads,
  keptHeads,
  seals,
  faults,
  notes,
}: AuditCheckResult): void => {
  const range = from === null ? '' : ` (${from} to ${to})`;
  console.log(`${records} records${range}, ${signedHeads} signed heads, ${seals} seals`);
  const { fit, contradicted, branched, notReached } = keptHeads;
  if (fit + contradicted + branched + notReached > 0)
    console.log(
      `kept heads: ${fit} fit, ${contradicted} contradict, ${branched} branched, ${notReached} not reached`,
    );
  for (const note of notes) console.log(`note: ${note}`);
  for (const { seq, message } of faults) console.log(`record ${seq}: ${message}`);
  console.log(ok ? 'OK: nothing was changed' : 'CHANGED: the audit log was changed');
};

const verify = async (args: readonly string[]): Promise<number> => {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      heads: { type: 'string', multiple: true, default: [] },
      'server-key': { type: 'string' },
      json: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help || positionals.length === 0) {
    console.log(usage);
    return values.help ? 0 : 64;
  }
  const adjacentKeyFile = positionals
    .map((file) => join(dirname(file), 'server-key.pem'))
    .find((file) => existsSync(file));
  const keySource = values['server-key'] ?? (positionals.some(isDatabase) ? adjacentKeyFile : undefined);
  const publicKey = keySource === undefined ? null : readPublicKey(keySource);
  const readLines = (file: string): AsyncGenerator<ExportLine> => {
    if (!isDatabase(file)) return readExport(file);
    if (publicKey !== null) return readDatabase(file, publicKey);
    throw new InvalidExportError(`${basename(file)}: server-key.pem is not beside it; use --server-key`);
  };
  // Files from before a rotation come first, but only later ones name the current key and the retired ones.
  const headers: Extract<ExportLine, { kind: 'export' }>[] = [];
  for (const file of positionals)
    for await (const line of readLines(file)) {
      if (line.kind === 'export') headers.push(line);
      break;
    }
  const check = createAuditChecker({
    savedHeads: values.heads.flatMap(readHeads),
    publicKey: publicKey ?? headers.at(-1)?.publicKey ?? '',
    retiredKeys: headers.at(-1)?.retiredKeys ?? [],
  });
  for (const file of positionals) for await (const line of readLines(file)) check.take(line);
  const findings = check.end();
  if (publicKey === null)
    findings.notes.push(
      'signatures are checked with the key in the export itself; use --server-key to check the key too',
    );
  else if (headers.at(-1)?.publicKey !== publicKey)
    findings.notes.push(
      'the last file names another server key; after a rotation, end with a newer export and use the new key',
    );
  if (values.json) console.log(JSON.stringify(findings, null, 2));
  else printFindings(findings);
  return findings.ok ? 0 : 1;
};

/** Prints the findings. @param args the arguments after the program name. @returns the exit code. */
export const verifyAudit = (args: readonly string[]): Promise<number> =>
  verify(args).catch((error: unknown) => {
    console.error(`verify-audit: ${getErrorMessage(error)}`);
    return error instanceof TypeError ? 64 : 2;
  });
