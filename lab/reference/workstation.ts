// The operator's machine in the reference swarm: a shell in the lab's network that has `skep`, `skep-server`, the
// stack files and a home folder of its own.
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { quoteShellWord } from '../../shared/shell-quote.ts';
import type { LabHost } from '../engines/host.ts';
import type { Lab } from '../engines/lab.ts';

export type Workstation = {
  /** A script that runs its arguments on the workstation, in `home`, or opens a shell there. */
  program: string;
  /** The folder of that script, which is also on the workstation's PATH. */
  binFolder: string;
  home: string;
  /** Contains NAME/stack.yml for each stack. The files are copies, which may be edited. */
  stacksFolder: string;
};

const dist = join(import.meta.dirname, '../../dist');

/** Writes a script that runs `command` followed by its own arguments, or by `defaultArgument` if it has none. */
export function writeWrapper(path: string, command: readonly string[], defaultArgument = ''): Promise<void> {
  const line = command.map(quoteShellWord).join(' ');
  return writeFile(path, `#!/bin/sh\n[ $# -gt 0 ] || set -- ${defaultArgument}\nexec ${line} "$@"\n`, {
    mode: 0o755,
  });
}

export async function createWorkstation(options: {
  lab: Lab;
  manager: LabHost;
  folder: string;
  toolsFolder: string;
  isSingleNode: boolean;
}): Promise<Workstation> {
  const { lab, manager, folder, toolsFolder, isSingleNode } = options;
  const binFolder = join(folder, 'bin');
  const home = join(folder, 'home');
  const stacksFolder = join(home, 'stacks');
  const program = join(binFolder, 'workstation');
  await mkdir(binFolder);
  await cp(join(import.meta.dirname, 'stacks'), stacksFolder, { recursive: true });
  if (isSingleNode) {
    const file = join(stacksFolder, 'shop/stack.yml');
    await writeFile(
      file,
      (await readFile(file, 'utf8')).replaceAll('node.role==worker', 'node.role==manager'),
    );
  }
  await writeWrapper(join(binFolder, 'skep'), [process.execPath, join(dist, 'skep-launcher.cjs')]);
  await writeWrapper(join(binFolder, 'skep-server'), [process.execPath, join(dist, 'server.cjs')]);
  const environment = [
    `HOME=${home}`,
    `XDG_CONFIG_HOME=${home}/.config`,
    `PATH=${binFolder}:${toolsFolder}/bin:${process.env.PATH}`,
    `DOCKER_HOST=unix://${manager.socketPath}`,
  ];
  // The lab's network cannot reach this machine's proxy.
  const unset = ['DOCKER_CONTEXT', 'http_proxy', 'https_proxy', 'HTTP_PROXY', 'HTTPS_PROXY'];
  const env = ['env', `--chdir=${home}`, ...unset.map((name) => `--unset=${name}`), ...environment];
  await writeWrapper(program, ['nsenter', `--net=${lab.netns}`, ...env], 'bash');
  return { program, binFolder, home, stacksFolder };
}
