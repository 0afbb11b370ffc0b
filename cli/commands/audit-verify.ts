// `skep audit verify`: checks that the audit log is complete and unchanged.
import type { Command } from 'commander';
import { addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import { VerifyAuditDocument } from '../generated/documents.ts';
import { formatError } from '../output/format-finding.ts';

export const addAuditVerify = (runtime: CliRuntime, audit: Command): void => {
  addSubcommand(
    runtime,
    audit,
    'verify',
    {
      summary: 'Verify that the audit log is complete and unchanged',
      examples: ['audit verify', 'audit verify --format json'],
    },
    noOptions,
    async (session) => {
      const { verifyAudit: result } = await session.request(VerifyAuditDocument, {});
      if (session.format === 'json') session.out(JSON.stringify(result, null, 2));
      else if (!session.quiet) {
        session.out(`Checked ${result.checked} records and ${result.signedHeads} signed heads.`);
        for (const { hostName, held, contradiction } of result.witnesses)
          session.out(
            contradiction
              ? `Witness ${hostName}: contradicts record ${contradiction.seq}`
              : `Witness ${hostName}: ${held} heads, all match`,
          );
        if (result.ok) session.out('The audit log is complete and unchanged.');
      }
      if (!result.ok)
        session.err(
          formatError(
            'HISTORY_CHANGED',
            result.fault
              ? `record ${result.fault.seq}: ${result.fault.message}`
              : 'the audit log does not match',
          ),
        );
      return result.ok ? 'succeeded' : 'failed';
    },
  );
};
