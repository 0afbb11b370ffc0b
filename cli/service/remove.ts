// `skep service rm`
import type { Command } from 'commander';
import { addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import { RemoveServiceDocument } from '../generated/documents.ts';
import { resolveCluster } from '../resolve-names.ts';
import { runActionForEach } from '../run-sequence.ts';

export const addServiceRemove = (runtime: CliRuntime, service: Command): void => {
  addSubcommand(
    runtime,
    service,
    'rm <service...>',
    { summary: 'Remove services', isAction: true, aliases: ['remove'], examples: ['service rm web'] },
    noOptions,
    async (session, names, options) => {
      const { id: cluster } = await resolveCluster(session);
      return runActionForEach(session, RemoveServiceDocument, names, options, (name) => ({
        cluster,
        service: name,
      }));
    },
  );
};
