// What the tests start inside their own process, instead of a process for each server: bundled by lab/inside/build.mjs.
export { createApp } from '../../server/app.ts';
export { readConfig } from '../../server/config/config.ts';
export { createLog } from '../../server/platform/log.ts';
