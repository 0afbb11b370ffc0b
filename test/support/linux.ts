// For tests that need Linux, and for tests of what must work without it.
import { fileURLToPath } from 'node:url';

/**
 * A condition for `skipIf`. It prints the reason, because Vitest shows none.
 * @param feature what the test needs, and macOS lacks.
 */
export const needsLinux = (feature: string): boolean => {
  if (process.platform === 'linux') return false;
  console.log(`test: SKIPPED on ${process.platform}: tests that need ${feature}`);
  return true;
};

/** Returns the environment in which a Node process on Linux, and its children, imitate another platform. */
export const getOtherPlatformEnv = (platform: 'darwin' | 'win32'): NodeJS.ProcessEnv => ({
  NODE_OPTIONS: `--require ${JSON.stringify(fileURLToPath(new URL('other-platform.cjs', import.meta.url)))}`,
  TEST_PLATFORM: platform,
});
