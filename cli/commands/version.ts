// `skep version`: prints the versions of the CLI and the server.
import type { Command } from 'commander';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { ViewerDocument } from '../generated/documents.ts';
import { loadGrantFormatter } from '../grants.ts';
import { version } from '../version.ts';

export const addVersion = (runtime: CliRuntime, program: Command): void => {
  addSubcommand<{ client?: boolean }>(
    runtime,
    program,
    'version',
    {
      summary: 'Show the versions of skep, Node.js and the server',
      examples: ['version', 'version --client'],
    },
    (command) => command.option('--client', 'do not ask the server'),
    async (session, _, { client }) => {
      // Printed first, so that it appears even if the server does not respond.
      if (session.format !== 'json') session.out(`skep ${version}, Node ${process.version}`);
      const clientInfo = { skep: version, node: process.version, server: session.settings.url };
      const hasKey = session.settings.keySource !== 'nowhere';
      if (!client && !hasKey)
        session.err('Server: not asked, because no API key is set: skep context create NAME --server URL');
      const { viewer, serverVersion } =
        client || !hasKey ? { viewer: null, serverVersion: null } : await session.request(ViewerDocument, {});
      if (session.format === 'json')
        session.out(
          JSON.stringify({ ...clientInfo, serverVersion, signedInAs: viewer?.name ?? null }, null, 2),
        );
      else if (viewer) {
        const grants = (await loadGrantFormatter(session, [viewer]))(viewer).join(' ');
        session.out(`server ${serverVersion} at ${clientInfo.server}, as ${viewer.name} (${grants})`);
      }
      return 'succeeded';
    },
  );
};
