// Starts and stops the server in a folder, then prints which OpenTelemetry packages were loaded. The API
// package is left out, because the Prometheus client loads it and it does nothing by itself.
import { registerHooks } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { readConfig } from '../../../../../server/config/config.ts';
import { createLog } from '../../../../../server/platform/log.ts';

const urls: string[] = [];
registerHooks({
  resolve: (specifier, context, nextResolve) => {
    const resolved = nextResolve(specifier, context);
    urls.push(resolved.url);
    return resolved;
  },
});
const { createApp } = await import('../../../../../server/app.ts');

const folder = process.argv[2] ?? '';
const config = readConfig({
  ...process.env,
  SKEP_DATA_DIR: join(folder, 'loaded'),
  SKEP_PORT: '0',
  SKEP_LOG_LEVEL: 'silent',
});
const app = await createApp({
  config,
  migrations: fileURLToPath(new URL('../../../../../prisma/migrations', import.meta.url)),
  web: null,
  showFirstStart: () => undefined,
  log: createLog({ level: config.logLevel }),
});
await app.close();
const packages = urls.flatMap((path) => /@opentelemetry\/([\w-]+)\//.exec(path)?.[1] ?? []);
process.stdout.write(JSON.stringify([...new Set(packages)].filter((name) => name !== 'api')));
