// A command for `skep maintenance roll --exec` that a test controls, and the reboot of a simulated host.
import { randomUUID } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { LabHost } from '../../lab/host.ts';
import type { System } from './system.ts';
import { until } from './until.ts';

export type PatchCall = { node: string; address: string; exit(code: number): void };

/** The script at `path` runs until the test gives it an exit code, or ends. */
export const createPatchCommand = () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-patch-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const path = join(folder, 'patch.sh');
  const script = `#!/bin/sh
call='${folder}'/$$
printf '%s\\n%s' "$SKEP_NODE" "$SKEP_NODE_ADDRESS" > "$call.new" && mv "$call.new" "$call.call"
while [ ! -e "$call.code" ]; do [ -e "$0" ] || exit 1; sleep 0.1; done
exit "$(cat "$call.code")"
`;
  writeFileSync(path, script, { mode: 0o755 });
  const taken = new Set<string>();
  const listNew = (): string[] =>
    readdirSync(folder).filter((name) => name.endsWith('.call') && !taken.has(name));
  return {
    path,
    countWaiting: (): number => listNew().length,
    next: async (timeoutMs = 120_000): Promise<PatchCall> => {
      const name = await until(() => listNew()[0], 'the command starts', timeoutMs);
      taken.add(name);
      const file = join(folder, name);
      const [node = '', address = ''] = readFileSync(file, 'utf8').split('\n');
      const exit = (code: number): void => {
        writeFileSync(`${file}.tmp`, String(code));
        renameSync(`${file}.tmp`, file.replace(/call$/, 'code'));
      };
      return { node, address, exit };
    },
  };
};

/** Pass `agentEnv` to `startSystem`. */
export const createReboots = () => {
  const envs = new Map<string, NodeJS.ProcessEnv>();
  return {
    agentEnv: ({ hostname }: LabHost): NodeJS.ProcessEnv => {
      const env = { SKEP_AGENT_BOOT_ID: randomUUID() };
      envs.set(hostname, env);
      return env;
    },
    reboot: async ({ members }: System, hostname: string): Promise<void> => {
      const member = members.find(({ host }) => host.hostname === hostname);
      if (!member) throw new Error(`no host ${hostname}`);
      await member.agent.stop();
      await member.host.powerOff();
      Object.assign(envs.get(hostname) ?? {}, { SKEP_AGENT_BOOT_ID: randomUUID() });
      await member.host.start();
      await member.agent.start();
    },
  };
};
