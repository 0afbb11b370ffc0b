// Writes the scripts with which a person uses the reference swarm: one for each host, and `lab`, whose commands this
// process serves on a Unix socket.
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { rename, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { quoteShellWord } from '../../shared/shell-quote.ts';
import type { LabHost } from '../engines/host.ts';
import type { PortRule } from './firewall.ts';
import type { ReferenceSwarm } from './swarm.ts';
import { writeWrapper } from './workstation.ts';

export const controlUsage = `  lab tick               starts shop_backup, as an outside scheduler does
  lab rows               checks that the database has every acknowledged row
  lab check              checks that the shop answers, writes rows and has lost none, with one writer per volume
  lab runs SERVICE       counts the containers that a service has started
  lab reboot HOST        also: power-off, power-on, disconnect, connect
  lab replace HOST       destroys it, and starts a blank machine with its hostname and address
  lab add NAME           starts a spare machine
  lab clone FROM TO      gives TO the swarm state of FROM
  lab rename HOST NAME   changes its hostname
  lab close HOST 4789/udp in|out [PEER]
                         closes a port in its firewall; also: open`;

export async function startControl(swarm: ReferenceSwarm, socketPath: string): Promise<Server> {
  const { binFolder, program } = swarm.workstation;

  // A host's script contains a process id, which is valid only until the host is powered off.
  const writeHostScript = (host: LabHost): Promise<void> =>
    writeWrapper(join(binFolder, host.hostname), ['nsenter', ...host.nsenterArgs(), 'TERM=xterm'], 'bash');
  const powerOn = async (host: LabHost): Promise<void> => {
    await host.start();
    await writeHostScript(host);
  };
  const powerOff = async (host: LabHost): Promise<void> => {
    await writeWrapper(join(binFolder, host.hostname), [
      'sh',
      '-c',
      `echo ${host.hostname} is off >&2; exit 255`,
    ]);
    await host.powerOff();
  };
  const reboot = async (host: LabHost): Promise<void> => {
    await host.stop();
    await powerOff(host);
    await powerOn(host);
  };
  const replace = async (host: LabHost): Promise<void> => {
    await swarm.replaceHost(host);
    await writeHostScript(host);
  };
  const hostCommands = new Map<string, (host: LabHost) => Promise<void>>([
    ['reboot', reboot],
    ['replace', replace],
    ['power-on', powerOn],
    ['power-off', powerOff],
    ['disconnect', (host) => host.cut()],
    ['connect', (host) => host.heal()],
  ]);

  function findHost(name: string | undefined): LabHost {
    const host = swarm.hosts.find(({ hostname }) => hostname === name);
    if (!host) throw new Error(`Name a host: ${swarm.hosts.map(({ hostname }) => hostname).join(', ')}`);
    return host;
  }

  /** A hostname is also the name of the host's script. */
  function requireFreeName(name = ''): string {
    if (!/^[a-z][a-z0-9-]{0,62}$/.test(name) || existsSync(join(binFolder, name)))
      throw new Error('Choose an unused name of lower-case letters, digits and dashes');
    return name;
  }

  function parsePortRule([portText = '', direction, peer]: (string | undefined)[]): PortRule {
    const [, port, protocol] = /^([1-9]\d*)\/(tcp|udp)$/.exec(portText) ?? [];
    if (!port || Number(port) > 65_535 || (direction !== 'in' && direction !== 'out'))
      throw new Error('Name a port and a direction, such as: 4789/udp in');
    return {
      direction,
      port: Number(port),
      protocol: protocol === 'tcp' ? 'tcp' : 'udp',
      ...(peer !== undefined && { peer: findHost(peer).address }),
    };
  }

  async function execute([command = '', argument, second, ...rest]: string[]): Promise<string> {
    if (command === 'check') {
      const failures = await swarm.check();
      if (failures.length > 0) throw new Error(failures.join('\n'));
      return 'The shop answers, rows are written, none is lost, and no volume has two writers';
    }
    if (command === 'close' || command === 'open') {
      const host = findHost(argument);
      await swarm.firewall[command](host, parsePortRule([second, ...rest]));
      return host.hostname;
    }
    if (command === 'tick') return `shop_backup: ${await swarm.tickScheduler()}`;
    if (command === 'runs' && argument) return String(swarm.countRuns(argument));
    if (command === 'rows') {
      const { acknowledged, lost } = await swarm.checkRows();
      const summary = `${acknowledged} rows acknowledged, ${lost.length} lost`;
      if (lost.length > 0) throw new Error(summary);
      return summary;
    }
    if (command === 'add') {
      const host = await swarm.addHost(requireFreeName(argument));
      await writeHostScript(host);
      return `${host.hostname} ${host.address}`;
    }
    if (command === 'clone') {
      const [original, copy] = [findHost(argument), findHost(second)];
      await copy.cloneFrom(original);
      await writeHostScript(copy);
      return copy.hostname;
    }
    if (command === 'rename') {
      const [host, name] = [findHost(argument), requireFreeName(second)];
      await rename(join(binFolder, host.hostname), join(binFolder, name));
      await host.rename(name);
      return name;
    }
    const hostCommand = hostCommands.get(command);
    if (!hostCommand) throw new Error(`Usage:\n${controlUsage}`);
    const host = findHost(argument);
    await hostCommand(host);
    return host.hostname;
  }

  await Promise.all(swarm.hosts.map(writeHostScript));
  const curl = [
    program,
    'curl',
    '--silent',
    '--fail-with-body',
    '--unix-socket',
    socketPath,
    'http://localhost',
  ];
  await writeFile(
    join(binFolder, 'lab'),
    `#!/bin/sh\nexec ${curl.map(quoteShellWord).join(' ')} --data-raw "$*"\n`,
    {
      mode: 0o755,
    },
  );
  const server = createServer((request, response) => {
    text(request)
      .then((line) => execute(line.split(' ')))
      .then(
        (output) => response.end(`${output}\n`),
        (error: Error) => response.writeHead(400).end(`${error.message}\n`),
      );
  });
  await once(server.listen(socketPath), 'listening');
  return server;
}
