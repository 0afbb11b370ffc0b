// The entry point of dist/verify-audit.mjs, which verifies an audit log on a machine without Skep.
import { verifyAudit } from './verify-audit.ts';

process.exitCode = await verifyAudit(process.argv.slice(2));
