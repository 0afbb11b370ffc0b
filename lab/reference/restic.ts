// Adds Debian's restic to a reference swarm, for docs/apps/database-backup.md.
import { join } from 'node:path';
import { getLabFolder } from '../engines/lab.ts';
import { prepareLayers } from './layers.ts';
import { pushImages, registryPort } from './registry.ts';
import type { ReferenceSwarm } from './swarm.ts';
import { writeWrapper } from './workstation.ts';

/**
 * Gives the workstation `restic`, and starts a REST server for repositories. The server is a service on the manager,
 * because the lab has no NAT through which a task could reach the workstation.
 * @returns the URL of that server in the shop's network, and an image with restic and the client of PostgreSQL.
 */
export async function installRestic({
  lab,
  manager,
  workstation,
}: ReferenceSwarm): Promise<{ url: string; image: string }> {
  const folder = await prepareLayers(getLabFolder(), undefined, 'restic');
  const registry = `${lab.address}:${registryPort}`;
  await pushImages(lab, folder, {
    'pg-restic': { Cmd: ['sh'] },
    'rest-server': { Cmd: ['restic-rest-server', '--no-auth', '--listen', ':8000', '--path', '/tmp'] },
  });
  const create = `docker service create --quiet --name storage --network shop_default --endpoint-mode dnsrr
    --constraint node.role==manager --publish mode=host,published=8000,target=8000 ${registry}/rest-server:1`;
  await manager.exec(create.split(/\s+/));
  // The workstation cannot resolve the name of the service, so it sends its requests to the published port.
  const proxy = `HTTP_PROXY=http://${manager.address}:8000`;
  await writeWrapper(join(workstation.binFolder, 'restic'), ['env', proxy, join(folder, 'tools/bin/restic')]);
  return { url: 'http://storage:8000', image: `${registry}/pg-restic:1` };
}
