// Checks whether real Docker Engines can run on this machine.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';

const requiredPrograms = [
  'unshare',
  'nsenter',
  'mount',
  'pivot_root',
  'setsid',
  'flock',
  'chroot',
  'tar',
  'apt-get',
  'dpkg',
  'bash',
  'xargs',
];

/**
 * Returns null if the lab can run real engines, or else a sentence that explains what is missing. The check
 * takes milliseconds and downloads nothing. It does create namespaces and mount in them, because containers
 * often forbid that even for root.
 */
export function findRealEngineBlocker(): string | null {
  if (process.env.SKEP_ENGINES === 'simulated') return 'SKEP_ENGINES=simulated asks for simulated ones.';
  if (process.platform !== 'linux') return `Real engines need Linux; this is ${process.platform}.`;
  if (process.getuid?.() !== 0) return 'Real engines need root, to make namespaces and mounts.';
  const findMissingScript = 'for p; do command -v "$p" > /dev/null || echo "$p"; done';
  const missing = spawnSync('sh', ['-c', findMissingScript, 'find', ...requiredPrograms], {
    encoding: 'utf8',
  }).stdout.trim();
  if (missing)
    return `Real engines need these programs, which are missing here: ${missing.split('\n').join(', ')}.`;
  if (!existsSync('/sys/fs/cgroup'))
    return 'Real engines need control groups, and /sys/fs/cgroup is not mounted.';
  const attempt = spawnSync(
    'unshare',
    ['--mount', '--net', '--uts', '--pid', '--fork', 'mount', '-t', 'tmpfs', 'tmpfs', '/mnt'],
    { encoding: 'utf8' },
  );
  if (attempt.status === 0) return null;
  const reason =
    attempt.stderr.trim().split('\n').at(-1) || attempt.error?.message || `exit ${attempt.status}`;
  return `Real engines need namespaces and mounts, which this machine refuses: ${reason}.`;
}
