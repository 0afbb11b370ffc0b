// The schema of manifest.json, the first file of a backup. It describes the backup and holds the checksum of
// each file.
import * as z from 'zod';

/** Increment this when an older Skep could not read the new format. */
export const formatVersion = 1;

/** These values are printed during a restore, so they must not contain control characters. */
const printableTextSchema = z.string().regex(/^[ -~]{0,500}$/);

/** The fields that every Skep version can read from every manifest. */
export const manifestHeaderSchema = z.object({
  format: z.literal('skep-backup'),
  formatVersion: z.number().int().min(1),
  skepVersion: printableTextSchema,
});

export const manifestSchema = manifestHeaderSchema.extend({
  /** ISO 8601. */
  madeAt: z.iso.datetime(),
  /** The id of the installation. */
  server: printableTextSchema,
  generation: printableTextSchema,
  /** The server's public key: SPKI DER, base64url. */
  publicKey: printableTextSchema,
  lastMigration: printableTextSchema,
  /** The newest audit record, or null if there is none. */
  head: z.object({ seq: z.number().int(), hash: printableTextSchema }).nullable(),
  lastEvent: z.number().int(),
  /** Why the audit log failed its check. It is absent if the log is valid. */
  auditFault: printableTextSchema.optional(),
  /** The number of rows in each table. */
  records: z.record(printableTextSchema, z.number().int()),
  files: z.array(z.object({ path: printableTextSchema, size: z.number().int(), sha256: z.string() })),
});

export type Manifest = z.infer<typeof manifestSchema>;
/** The values that are read from the copy itself and must match the manifest. */
export type BackupContents = Pick<
  Manifest,
  'server' | 'generation' | 'publicKey' | 'lastMigration' | 'head' | 'lastEvent' | 'records' | 'auditFault'
>;
