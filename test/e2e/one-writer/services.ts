// The services of the test: three PostgreSQL databases that Skep protects, and a control that it does not.
import { createReadStream } from 'node:fs';
import { join } from 'node:path';
import { callEngine } from '../../../lab/engines/engine-http.ts';
import { getLabFolder } from '../../../lab/engines/lab.ts';
import type { LabHost } from '../../../lab/host.ts';
import { prepareLayers } from '../../../lab/reference/layers.ts';
import { disposableLabel } from '../../../server/swarm/nodes/impact/local-data.ts';
import { createService, ignoreSigtermCommand } from '../../support/services.ts';

/** `automatic` and `slow` could run on any node. `constrained` has its user's own constraint. */
export const databaseNames = ['automatic', 'constrained', 'slow'] as const;
export type DatabaseName = (typeof databaseNames)[number];

/** The control is no database, because a destroyed one exits at once and so cannot overlap again. */
export const controlName = 'control';
export const networkName = 'data';

/** Each container has its own folder of sockets, so that an old one does not delete the socket of its successor. */
const prepareScript = `set -eu
export PGDATA=/data/postgres sockets=/data/sockets/$(hostname)
mkdir -p $PGDATA $sockets
chown postgres:postgres $PGDATA $sockets
[ -s $PGDATA/PG_VERSION ] || su postgres -c 'initdb --no-sync --no-locale --auth trust'`;
const serveCommand = `su postgres -c 'exec postgres -k $sockets -c shared_buffers=16MB -c jit=off'`;

const fastStop = { command: `${prepareScript}\nexec ${serveCommand}`, container: { StopSignal: 'SIGINT' } };
const slowStop = {
  command: `${prepareScript}\n${serveCommand} &\ntrap 'sleep 15; kill -INT $!' TERM; wait || wait`,
  container: { StopGracePeriod: 30e9 },
};

export const getSocketsFolder = (host: LabHost, name: DatabaseName): string =>
  `${host.files?.()}/var/lib/docker/volumes/${name}/_data/sockets`;

export const importPostgres = async ({ socketPath }: LabHost): Promise<void> => {
  const body = createReadStream(join(await prepareLayers(getLabFolder()), 'postgres.tar.gz'));
  const path = '/images/create?fromSrc=-&repo=postgres&tag=1';
  const { status, text } = await callEngine(socketPath, { method: 'POST', path, body, timeoutMs: 180_000 });
  if (status !== 200 || text.includes('"error"')) throw new Error(`PostgreSQL was not imported: ${text}`);
};

/** Creates a service with Docker's default restart policy, as `docker service create` does. */
export const createDataService = (
  manager: LabHost,
  home: LabHost,
  name: DatabaseName | typeof controlName,
): Promise<string> => {
  const isControl = name === controlName;
  const { command, container } = name === 'slow' ? slowStop : fastStop;
  return createService(manager, {
    name,
    command: isControl ? ignoreSigtermCommand : ['sh', '-c', command],
    ...(isControl && { labels: { [disposableLabel]: 'true' } }),
    container: {
      Image: 'postgres:1',
      Env: ['PATH=/bin'],
      Mounts: [{ Type: 'volume', Source: name, Target: '/data' }],
      ...(!isControl && container),
    },
    template: {
      RestartPolicy: undefined,
      Networks: [{ Target: networkName }],
      Placement: {
        Constraints: isControl || name === 'constrained' ? [`node.hostname==${home.hostname}`] : [],
      },
    },
    endpoint: { Mode: 'dnsrr' },
  });
};
