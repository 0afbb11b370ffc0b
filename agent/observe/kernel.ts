// Detects the kernel features that swarm networks need, from the loaded modules, the kernel configuration and
// the installed modules.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { KernelReport } from '../../protocol/report.ts';
import { kernelModules } from '../../shared/kernel-modules.ts';

/** A feature's kernel option, its module, and a path that exists when it is loaded. */
interface Feature {
  readonly option: string;
  readonly module: string;
  readonly markerPath?: string;
}

const features: Readonly<Record<keyof KernelReport, Feature>> = {
  ipvs: { option: 'CONFIG_IP_VS', module: kernelModules.ipvs, markerPath: 'proc/net/ip_vs' },
  esp: { option: 'CONFIG_INET_ESP', module: kernelModules.esp },
  vxlan: { option: 'CONFIG_VXLAN', module: kernelModules.vxlan },
};

/**
 * One read is enough, because a running kernel's features do not change. A feature is null if it is unknown,
 * as in a container that sees neither /lib/modules nor the configuration.
 *
 * @param release - the output of `uname -r`
 * @param root - the folder that contains `proc`, `sys`, `boot` and `lib`
 */
export function readKernel({ release, root = '/' }: { release: string; root?: string }): KernelReport {
  const readText = (path: string): string | null => {
    try {
      return readFileSync(join(root, path), 'utf8');
    } catch {
      return null;
    }
  };
  const config =
    readConfig(root) ?? readText(`boot/config-${release}`) ?? readText(`lib/modules/${release}/config`);
  const lists = ['modules.builtin', 'modules.dep'].map((name) => readText(`lib/modules/${release}/${name}`));
  // Both lists are needed to conclude that a module is missing.
  const modules = lists.includes(null) ? null : lists.join('\n');

  const hasFeature = ({ option, module, markerPath }: Feature): boolean | null => {
    if (existsSync(join(root, 'sys/module', module))) return true;
    if (markerPath !== undefined && existsSync(join(root, markerPath))) return true;
    const configValue =
      config === null ? null : (new RegExp(`^${option}=([ym])$`, 'm').exec(config)?.[1] ?? 'n');
    if (configValue === 'y') return true;
    if (configValue === 'n') return false;
    // The module is not loaded yet. If it is installed, the engine loads it on first use.
    return modules === null ? null : new RegExp(`(?:^|/)${module}\\.ko`, 'm').test(modules);
  };
  return {
    ipvs: hasFeature(features.ipvs),
    esp: hasFeature(features.esp),
    vxlan: hasFeature(features.vxlan),
  };
}

function readConfig(root: string): string | null {
  try {
    const compressed = readFileSync(join(root, 'proc/config.gz'));
    return process.getBuiltinModule('node:zlib').gunzipSync(compressed).toString('utf8');
  } catch {
    return null;
  }
}
