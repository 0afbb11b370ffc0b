// What the running server answers to the installer's local requests.
import * as z from 'zod';

export const ownerResponseSchema = z.object({
  consoleUrl: z.string(),
  /** The fingerprint of a self-signed certificate. */
  pin: z.string().nullable(),
  /** An invited owner counts once they have chosen a password. */
  hasOwner: z.boolean(),
  invitation: z.object({ link: z.string(), expiresAt: z.string() }).nullable(),
});
export type OwnerResponse = z.infer<typeof ownerResponseSchema>;

export const backupStatusResponseSchema = z.object({
  /** Null if no backups are scheduled. */
  folder: z.string().nullable(),
  failure: z.string().nullable(),
});
export type BackupStatusResponse = z.infer<typeof backupStatusResponseSchema>;
