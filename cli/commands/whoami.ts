// `skep whoami`: prints the name and the grants of the person or key in use.
import type { Command } from 'commander';
import { addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import { WhoamiDocument } from '../generated/documents.ts';
import { loadGrantFormatter } from '../grants.ts';

export const addWhoami = (runtime: CliRuntime, program: Command): void => {
  addSubcommand(
    runtime,
    program,
    'whoami',
    {
      summary: 'Show the name and the grants of your login or key',
      examples: ['whoami', 'whoami --format json'],
    },
    noOptions,
    async (session) => {
      const { viewer } = await session.request(WhoamiDocument, {});
      if (session.quiet) session.out(viewer.name);
      else if (session.format === 'json') session.out(JSON.stringify(viewer, null, 2));
      else {
        const formatGrants = await loadGrantFormatter(session, [viewer]);
        session.out(`Name:\t${viewer.name}\nID:\t${viewer.id}`);
        for (const grant of formatGrants(viewer)) session.out(`Grant:\t${grant}`);
      }
      return 'succeeded';
    },
  );
};
