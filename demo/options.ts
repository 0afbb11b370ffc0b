// Parses the demo's command-line options.
import { parseArgs } from 'node:util';

export const usage = `npm run demo -- [options]: create and manage a demo swarm on this machine.

  --hosts N     number of hosts, 1 to 50; default 3. A swarm gets one spare host in addition
  --idle        start the hosts, but do not create a swarm
  --port PORT   server port; default 4000, or a free port if 4000 is in use
  --keep        keep the data of the previous demo (data/demo); by default each demo starts empty
  --watch       restart the server and reload the console when their sources change
  --help        show this help

SKEP_ENGINES=simulated uses simulated engines even if real ones can run.
SKEP_DEBIAN_MIRROR=URL downloads the engine from that Debian mirror.
SKEP_DEMO_DATA=FOLDER stores the data and demo.json in FOLDER instead of data/.`;

/** A null `port` means 4000, or a free port if that is in use. */
export type DemoOptions = {
  hosts: number;
  idle: boolean;
  port: number | null;
  keep: boolean;
  watch: boolean;
  help: boolean;
};

const parseInteger = (name: string, text: string, min: number, max: number): number => {
  const value = /^\d+$/.test(text) ? Number(text) : Number.NaN;
  if (value >= min && value <= max) return value;
  throw new Error(`--${name} must be a whole number from ${min} to ${max}, not '${text}'`);
};

/** @throws Error with a message for the user if an option is invalid. */
export const parseDemoOptions = (args: readonly string[]): DemoOptions => {
  const { values } = parseArgs({
    args: [...args],
    options: {
      hosts: { type: 'string', default: '3' },
      idle: { type: 'boolean', default: false },
      port: { type: 'string' },
      keep: { type: 'boolean', default: false },
      watch: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  return {
    hosts: parseInteger('hosts', values.hosts, 1, 50),
    idle: values.idle,
    port: values.port === undefined ? null : parseInteger('port', values.port, 1, 65_535),
    keep: values.keep,
    watch: values.watch,
    help: values.help,
  };
};
