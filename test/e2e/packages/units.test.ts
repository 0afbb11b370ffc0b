// Checks the units with systemd's own tools, if installed: whether they are valid, and how much of the host
// they expose. systemd.long.real.test.ts runs them.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';

const pathOf = (name: string): string =>
  fileURLToPath(new URL(`../../../packages/systemd/${name}.service`, import.meta.url));
const analyze = (...args: string[]) => {
  const { status, stdout, stderr } = spawnSync('systemd-analyze', ['--no-pager', ...args], {
    encoding: 'utf8',
  });
  return { status, stderr, stdout };
};
const isHere = spawnSync('systemd-analyze', ['--version']).status === 0;

/** Tenths of systemd's exposure level, 0 to 100. The agent has a group, and sees the host's kernel and interfaces. */
const maxExposures = [
  ['skep-server', 15],
  ['skep-agent', 20],
] as const;

describe('the systemd units', () => {
  it.each(maxExposures)(
    '%s runs as its own user, cannot gain privileges, and declares its data directory',
    (name) => {
      const unit = readFileSync(pathOf(name), 'utf8');
      for (const line of [
        'DynamicUser=yes',
        'NoNewPrivileges=yes',
        'CapabilityBoundingSet=',
        'ProtectSystem=strict',
      ])
        expect(unit.split('\n')).toContain(line);
      expect(unit).toMatch(/^StateDirectory=skep/m);
    },
  );

  it.skipIf(!isHere).each(maxExposures)('%s is valid for systemd', (name) => {
    expect(analyze('verify', pathOf(name))).toEqual({ status: 0, stderr: '', stdout: '' });
  });

  it.skipIf(!isHere).each(maxExposures)('%s has an exposure of at most %i tenths', (name, threshold) => {
    const { status, stdout } = analyze(
      'security',
      '--offline=true',
      `--threshold=${threshold}`,
      pathOf(name),
    );
    expect(stdout).toContain('Overall exposure level');
    expect(status).toBe(0);
  });
});
