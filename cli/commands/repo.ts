// `skep repo`: manages the git repositories that stacks can follow.

import type { Command } from 'commander';
import { addGroup, addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import {
  RemoveRepositoryDocument,
  RepositoriesDocument,
  RepositoryStacksDocument,
} from '../generated/documents.ts';
import { withCreatorOnTerminal } from '../output/creator-column.ts';
import { formatJson } from '../output/format-json.ts';
import { formatRepository, repositoryColumns } from '../output/format-repository.ts';
import { printList } from '../output/print.ts';
import { resolveCluster, resolveRepository } from '../resolve-names.ts';
import { runActionForEach } from '../run-sequence.ts';
import { addRepoPlan } from './repo-plan.ts';
import { addRepoAdd, addRepoUpdate } from './repo-save.ts';
import { addRepoSync } from './stack-follow-controls.ts';

export const addRepo = (runtime: CliRuntime, program: Command): void => {
  const repo = addGroup(program, 'repo', 'Manage the git repositories that stacks follow');

  addSubcommand(
    runtime,
    repo,
    'ls',
    { summary: 'List git repositories', aliases: ['list'], examples: ['repo ls'] },
    noOptions,
    async (session) => {
      const { id: cluster } = await resolveCluster(session);
      const { repositories } = await session.request(RepositoriesDocument, { cluster });
      printList(session, repositories, withCreatorOnTerminal(repositoryColumns));
      return 'succeeded';
    },
  );

  addSubcommand(
    runtime,
    repo,
    'show <repository>',
    {
      summary: 'Show a git repository: its commit, deploy key, variable names and stacks',
      aliases: ['inspect'],
      examples: ['repo show infra'],
    },
    noOptions,
    async (session, [reference = '']) => {
      const { id: cluster } = await resolveCluster(session);
      const repository = await resolveRepository(session, cluster, reference);
      const { gitSources } = await session.request(RepositoryStacksDocument, { cluster });
      const stacks = gitSources
        .filter(({ repositoryId }) => repositoryId === repository.id)
        .map(({ stack }) => stack);
      if (session.format === 'json') session.out(formatJson({ ...repository, stacks }));
      else session.out(session.quiet ? repository.id : formatRepository(repository, stacks));
      return 'succeeded';
    },
  );

  addRepoAdd(runtime, repo);
  addRepoUpdate(runtime, repo);
  addRepoSync(runtime, repo);
  addRepoPlan(runtime, repo);

  addSubcommand(
    runtime,
    repo,
    'rm <repository...>',
    {
      summary: 'Remove git repositories, with their credentials and variables',
      isAction: true,
      aliases: ['remove'],
      examples: ['repo rm infra'],
    },
    noOptions,
    async (session, names, options) => {
      const { id: cluster } = await resolveCluster(session);
      return runActionForEach(session, RemoveRepositoryDocument, names, options, (repository) => ({
        cluster,
        repository,
      }));
    },
  );
};
