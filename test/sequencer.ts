// The order in which Vitest starts test files.
import { relative } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Vitest starts files by size, but a long-running file that starts late delays the end of the whole run. */
const longestFiles = [
  'deployments/deployments.long',
  'operations/refusal-size.slow',
  'upgrade/data.slow',
  'web/pages.slow',
  'upgrade/data-postgres.slow',
  'upgrade/programs.slow',
  'machines/machines.slow',
  'auto-join/restore.slow',
  'backup/refusals.long',
  'maintenance/roll.slow',
  'web/main-job.slow',
  'demo-crawl/demo-crawl.slow',
  'restart/services-killed.long',
  'web/live.long',
  'cli/docker-flags.long',
  'docs/backup-and-upgrade.long',
  'docs/high-availability.long',
  'api/slow-connections.long',
  'restart/takeover.slow',
  'restart/server-killed.slow',
  'audit/denials.long',
  'reference-swarm/alerts.long.real',
  'notifications/outage.long.real',
  'packages/installed.long.real',
  'e2e/patching.long.real',
  'reference-swarm/readme.real',
  'web/scenarios.long.real',
  'packages/add-host.real',
  'packages/systemd.long.real',
  'packages/service.long.real',
  'packages/containers.long.real',
  'contract/quorum',
  'contract/services',
  // It starts later, because its browser and the other swarms would slow each other down.
  'reference-swarm/console.real',
  'stacks/releases.long',
  'stacks/verdict.slow',
  'audit/seals.slow',
  'stacks/rollback.slow',
  'maintenance/workload.long',
  'membership/decommission.long',
  'drain/graceful.slow',
  'e2e/seed',
  'nodes/drain.slow',
  'cli/commands.long',
  'access/matrix.slow',
  'refusals/refusals.long',
  'promises/recorded-first',
  'docs/swarm.slow',
  'docs/services.slow',
  'docs/users.slow',
  'docs/fleet.slow',
  'docs/maintenance.slow',
  'platform/migrate',
  'nodes/drain-own-host',
];

const getFileRank = ({ moduleId }: TestSpecification): number => {
  const index = longestFiles.findIndex((name) => moduleId.endsWith(`/${name}.test.ts`));
  return index === -1 ? longestFiles.length : index;
};

/** Keeps the files of a project together, because a worker is reused only within a project. */
export class LongestFirstSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const getProjectRank = ({ project }: TestSpecification): number => this.ctx.projects.indexOf(project);
    return (await super.sort(files)).sort(
      (a, b) => getProjectRank(a) - getProjectRank(b) || getFileRank(a) - getFileRank(b),
    );
  }
}

/** Returns a sequencer that starts files in the order of a list of paths from `root`. */
export const createListSequencer = (root: string, files: readonly string[]): typeof BaseSequencer =>
  class extends BaseSequencer {
    override async sort(specifications: TestSpecification[]): Promise<TestSpecification[]> {
      const getRank = ({ moduleId }: TestSpecification): number => files.indexOf(relative(root, moduleId));
      return specifications.toSorted((a, b) => getRank(a) - getRank(b));
    }
  };
