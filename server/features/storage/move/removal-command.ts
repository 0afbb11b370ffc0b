// The command that removes volumes on a host. Unlike `skep volume rm`, it works for any volume.
import { sh } from '../../../../shared/shell-quote.ts';

/** Docker keeps a volume while a stopped container refers to it. A running one makes the command fail. */
export const formatRemovalOnHost = (volumes: readonly string[]): string =>
  volumes
    .map(
      (name) =>
        sh`docker ps -aq --filter ${`volume=${name}`} | xargs -r docker rm && docker volume rm ${name}`,
    )
    .join(' && ');
