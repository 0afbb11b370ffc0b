// The recipe for copying data by hand, pasted as it is printed, for a host folder and for the volume of PostgreSQL.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { listManualCopySteps } from '../../../server/swarm/services/data/manual-copy.ts';
import { quoteShellWord } from '../../../shared/shell-quote.ts';
import { at } from '../../support/at.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { readProblemHistory } from '../../support/problem-log.ts';
import { until } from '../../support/until.ts';
import {
  adoptWithCli,
  type Installation,
  runOnWorkstation,
  startInstallation,
  startTimeoutMs,
} from './installation.ts';

/** The lab has no SSH server. So a command runs on the workstation, and its programs enter the two machines. */
const writePrograms = (folder: string, source: LabHost, target: LabHost): void => {
  const enter = (host: LabHost): string => `exec nsenter ${host.nsenterArgs().map(quoteShellWord).join(' ')}`;
  const scripts = {
    tar: `${enter(source)} tar "$@"`,
    docker: `${enter(source)} docker "$@"`,
    ssh: `[ "$1" = root@${target.address} ] && ${enter(target)} sh -c "$2"`,
  };
  mkdirSync(folder);
  for (const [name, script] of Object.entries(scripts))
    writeFileSync(join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
};
const folder = '/srv/my files';

describe.skipIf(engines.kind !== 'real')(
  `copying data by hand (${enginesLabel})`,
  { timeout: 300_000 },
  () => {
    let installation: Installation;
    let [source, target] = [] as unknown as [LabHost, LabHost];

    const paste = (command: string) =>
      runOnWorkstation(installation.swarm, `PATH=$HOME/programs:$PATH; ${command}`);
    const pasteAll = async (commands: readonly string[]): Promise<void> => {
      for (const command of commands) {
        const { code, out, err } = await paste(command);
        expect(code, `${command}\n${out}${err}`).toBe(0);
      }
    };
    const listFiles = (host: LabHost): Promise<string> =>
      host.exec([
        'sh',
        '-c',
        `cd '${folder}' && ls -lAnR --time-style=long-iso . | grep -v ^total && stat -c '%u %a' . && cat a`,
      ]);

    beforeAll(async () => {
      installation = await startInstallation();
      await adoptWithCli(installation);
      const { swarm } = installation;
      source = at(await swarm.listContainers('shop_db'), 0).host;
      target = swarm.hosts.find((host) => host !== source && host !== swarm.manager) ?? expect.fail();
      writePrograms(join(swarm.workstation.home, 'programs'), source, target);
    }, startTimeoutMs);
    afterAll(() => installation?.swarm.down());

    it('moves a folder by the steps in the refusal of a move, and overwrites nothing', async () => {
      const { run, swarm } = installation;
      await source.exec([
        'sh',
        '-ec',
        `mkdir -m 750 '${folder}'; cd '${folder}'; echo one > a; ln a b; ln -s a .c; chown -h 70:71 . a .c`,
      ]);
      await run(
        `skep service create --name files --constraint node.hostname==${source.hostname} --mount 'type=bind,source=${folder},target=/data' 10.88.0.254:5000/busybox:1 sh -c 'trap "sleep 3; echo last >> /data/a; exit" TERM; sleep 86400 & wait'
       skep service update --constraint-rm node.hostname==${source.hostname} files`,
      );
      const { err } = await paste(`skep service move files --to ${target.hostname}`);
      const commands = [...err.matchAll(/^Hint: .*?: ((?:skep|! docker) .*)$/gm)].map((match) => match[1]);
      expect(commands, err).toHaveLength(3);
      const [stop = '', copy = '', accept = ''] = commands;
      expect((await paste(copy)).out).toMatch(/^files\.1\.\w+ still uses it\n$/);
      await pasteAll([stop]);
      expect(await swarm.listContainers('files')).toEqual([]);
      // The agents of this swarm run in containers.
      const preview = await paste(`skep service accept-move files --to ${target.hostname} --dry-run`);
      expect(preview.err).toContain('may not exist, because the agent there cannot see it');
      await target.exec(['sh', '-ec', `mkdir '${folder}'; echo mine > '${folder}/a'`]);
      expect((await paste(copy)).out).not.toContain('Copied');
      expect(await target.exec(['sh', '-ec', `cat '${folder}/a'; rm -r '${folder}'`])).toBe('mine\n');

      await pasteAll([copy, accept]);
      expect(await listFiles(target)).toBe(await listFiles(source));
      expect(await listFiles(target)).toContain('one\nlast');
      expect((await swarm.listContainers('files')).map(({ host }) => host.hostname)).toEqual([
        target.hostname,
      ]);
    });

    it('moves the volume of PostgreSQL without an alarm, and removes the stale copy', async () => {
      const { run, swarm } = installation;
      const steps = listManualCopySteps({
        services: [{ name: 'shop_db', replicas: 1 }],
        data: [{ kind: 'VOLUME', source: 'shop_db_data' }],
        sourceHostname: source.hostname,
        target: { ...target, reference: target.hostname },
      });
      await pasteAll(steps.flatMap(({ command }) => command ?? []));
      await swarm.waitUntilReady();
      expect(at(await swarm.listContainers('shop_db'), 0).host).toBe(target);
      expect((await swarm.checkRows()).lost).toEqual([]);
      await until(async () => (await paste('skep problems')).code === 0, 'no problem is listed');
      const kinds = (await readProblemHistory(swarm.workstation.home)).map(({ kind }) => kind);
      expect(kinds.filter((kind) => kind === 'DATA_LEFT_BEHIND' || kind === 'STALE_DATA')).toEqual([]);

      await run('skep volume rm shop_db_data');
      expect(await source.exec(['docker', 'volume', 'ls', '--quiet'])).not.toContain('shop_db_data');
      expect((await swarm.checkRows()).lost).toEqual([]);
    });
  },
);
