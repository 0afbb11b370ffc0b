// A replacement for esbuild's `build` that parses only the files that have changed since its last call.
import { type BuildContext, type BuildOptions, type BuildResult, type build, context } from 'esbuild';

/** It writes no source maps, which take much of the time of a build. esbuild's process ends with this one. */
export const createIncrementalBuild = (): typeof build => {
  let current: { key: string; context: BuildContext } | null = null;
  const rebuild = async (options: BuildOptions): Promise<BuildResult> => {
    // The options of a context are fixed, and those of the server contain the source of its parser threads.
    const key = JSON.stringify(options);
    if (current?.key !== key) {
      await current?.context.dispose();
      current = { key, context: await context({ ...options, sourcemap: false }) };
    }
    return current.context.rebuild();
  };
  return rebuild as typeof build;
};
