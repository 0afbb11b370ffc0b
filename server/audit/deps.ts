import type { Platform } from '../platform/platform.ts';
import type { Audit } from './record.ts';

/** The dependencies of code that writes audit records. */
export type AuditDeps = Platform & { audit: Audit };
