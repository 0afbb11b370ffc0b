// `skep status`: shows the state of each cluster, then the problems.
import type { Command } from 'commander';
import { addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import { ClustersDocument, ProblemsDocument } from '../generated/documents.ts';
import { clusterColumns } from '../output/cluster-columns.ts';
import { formatJson } from '../output/format-json.ts';
import { printList } from '../output/print.ts';
import { getSelectedClusterId, noClusterHint } from '../resolve-names.ts';
import { getProblemsStatus, isProblemOfCluster, printProblems } from './problems.ts';

export const addStatus = (runtime: CliRuntime, program: Command): void => {
  addSubcommand(
    runtime,
    program,
    'status',
    {
      summary: 'Show the state of each cluster, and its problems; exits as skep problems does',
      examples: ['status', 'status --cluster production --format json'],
    },
    noOptions,
    async (session) => {
      const cluster = await getSelectedClusterId(session);
      const [{ clusters: allClusters }, { problems: allProblems }] = await Promise.all([
        session.request(ClustersDocument, {}),
        session.request(ProblemsDocument, {}),
      ]);
      const clusters = allClusters.filter(({ id }) => cluster === undefined || id === cluster);
      const problems = allProblems.filter((problem) => isProblemOfCluster(problem, cluster));
      if (session.format === 'json') session.out(formatJson({ clusters, problems }));
      else {
        if (clusters.length > 0 && !session.quiet) {
          printList(
            session,
            clusters,
            clusterColumns.filter(([title]) => title !== 'ID'),
          );
          session.out('');
        }
        await printProblems(session, problems);
      }
      if (clusters.length === 0) session.hint(noClusterHint);
      return getProblemsStatus(problems);
    },
  );
};
