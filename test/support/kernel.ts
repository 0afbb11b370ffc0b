// Reads the local kernel's configuration independently of the agent, so that tests can check the agent's
// report.
import { execFileSync } from 'node:child_process';

/** Null if the kernel does not expose its configuration. */
const config = ((): string | null => {
  try {
    return execFileSync('zcat', ['/proc/config.gz'], { encoding: 'utf8', maxBuffer: 10_000_000 });
  } catch {
    return null;
  }
})();

/**
 * Returns whether an option such as IP_VS is built in or a module, or null if the configuration is
 * unavailable.
 */
export const hasKernelOption = (option: string): boolean | null =>
  config === null ? null : new RegExp(`^CONFIG_${option}=[ym]$`, 'm').test(config);
