// The entry point of the agent for in-process tests, set up like agent/main.ts. lab/inside/build.mjs bundles
// it.
import { en } from 'zod/locales';
import * as z from 'zod/mini';
import packageJson from '../../package.json' with { type: 'json' };

z.config({ ...en(), jitless: true });

export { startAgent } from '../../agent/agent.ts';
export { readConfig } from '../../agent/config.ts';
export { createLog } from '../../agent/log.ts';
export const { version } = packageJson;
