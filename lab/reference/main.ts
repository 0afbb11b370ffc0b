// `npm run reference-swarm`: runs the reference swarm until Ctrl-C.
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { quoteShellWord } from '../../shared/shell-quote.ts';
import { findRealEngineBlocker } from '../engines/can-run.ts';
import { claimsFolder } from '../engines/lab-claims.ts';
import { engineVersions, isEngineVersion, stableVersion } from '../engines/packages.ts';
import { createLifetime, type Lifetime } from '../lifetime.ts';
import { stopOnSignals } from '../stop-on-signals.ts';
import { controlUsage, startControl } from './control.ts';
import { serverPort } from './firewall.ts';
import { type ReferenceSwarm, stackNames, startReferenceSwarm } from './swarm.ts';

const usage = `Usage: npm run reference-swarm -- [OPTIONS]

  --name NAME        up to 8 lower-case letters; swarms with different names run side by side (default ref)
  --engine VERSION   ${engineVersions.join(', ')} (default ${stableVersion}), or a folder of engine programs
  --single-node      leaves out the two workers
  --firewall         each host denies all traffic that the manual does not open`;

const formatInstructions = (
  { hosts, manager, lab, workstation }: ReferenceSwarm,
  localPort: number,
): string => `
The reference swarm runs. In another terminal:

  export PATH=${quoteShellWord(workstation.binFolder)}:$PATH

Each machine is a command. It runs its arguments, as in "manager docker service ls", or opens a shell:

${hosts.map(({ hostname, address }) => `  ${hostname.padEnd(13)}${address}`).join('\n')}
  workstation  ${lab.address}  run skep-server and skep here; its docker uses the manager

${controlUsage}

Stack files:  ${workstation.stacksFolder}/{${stackNames.join()}}/stack.yml
The shop:     workstation curl -s http://${manager.address}
Start Skep:   workstation SKEP_HOST=0.0.0.0 SKEP_TLS=self-signed skep-server
The hosts reach that server at ${lab.address}:${serverPort}. In your browser, replace this with 127.0.0.1:${localPort}.

Ctrl-C or "kill ${process.pid}" removes the swarm and all of its files.`;

async function main(lifetime: Lifetime): Promise<void> {
  const { values } = parseArgs({
    options: {
      name: { type: 'string', default: 'ref' },
      engine: { type: 'string', default: stableVersion },
      'single-node': { type: 'boolean', default: false },
      firewall: { type: 'boolean', default: false },
      help: { type: 'boolean' },
    },
  });
  if (values.help) return console.log(usage);
  const { name: prefix, 'single-node': isSingleNode, firewall: hasFirewall } = values;
  const isFolder = values.engine.includes('/');
  if (isFolder) process.env.SKEP_ENGINE_FOLDER = values.engine;
  const version = isFolder ? 'newest' : values.engine;
  if (!isEngineVersion(version)) throw new Error(`Unknown engine ${version}.\n\n${usage}`);
  const blocker = findRealEngineBlocker();
  if (blocker) throw new Error(blocker);
  const swarm = await lifetime.manage(
    () => startReferenceSwarm({ prefix, version, isSingleNode, hasFirewall, onProgress: console.log }),
    ({ down }) => down(),
  );
  await lifetime.manage(
    () => startControl(swarm, join(claimsFolder, prefix, 'control.sock')),
    (server) => void server.close(),
  );
  const { port } = await lifetime.manage(
    () => swarm.lab.forward(serverPort),
    ({ close }) => close(),
  );
  console.log(formatInstructions(swarm, port));
}

const lifetime = createLifetime();
stopOnSignals(lifetime);
main(lifetime).catch(async (error: Error) => {
  if (lifetime.isEnding()) return;
  console.error(error.message);
  await lifetime.end();
  process.exit(1);
});
