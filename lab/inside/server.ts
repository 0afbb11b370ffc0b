// The entry point of the server for tests that run it in their own process instead of spawning one.
// lab/inside/build.mjs bundles it.
export { createApp } from '../../server/app.ts';
export { readConfig } from '../../server/config/config.ts';
export { createLog } from '../../server/platform/log.ts';
