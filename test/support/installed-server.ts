// Boots machines with systemd for the tests of `skep-server install`.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { LabHost } from '../../lab/engines/host.ts';
import { type BootedMachine, bootMachine } from './booted-machine.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** The packages have no dependencies, so npm needs no registry. */
export const npmEnv = { npm_config_prefix: '/usr/local', npm_config_offline: 'true' };

/** Boots a machine that has Node and Docker, and that knows the server as `skep.example.org`. */
export const bootDockerMachine = async (host: LabHost, group: string, serverAddress: string) => {
  const machine = await bootMachine(host, { group, mounts: [root] });
  await machine.type(`
    [ "$(readlink -f /usr/local/bin/node)" = '${process.execPath}' ] || install '${process.execPath}' /usr/local/bin/node
    getent group docker || groupadd --system docker
    chgrp docker /run/docker.sock
    chmod 660 /run/docker.sock
    echo '${serverAddress} skep.example.org' >> /etc/hosts`);
  return machine;
};

/** Does what `npm run pack` does in a checkout, with the machine's working directory as that checkout. */
export const packInto = (machine: BootedMachine): void =>
  void execFileSync(
    process.execPath,
    [join(root, 'scripts/pack.mjs'), '--to', join(machine.folder, 'dist/npm')],
    {
      stdio: 'pipe',
    },
  );
