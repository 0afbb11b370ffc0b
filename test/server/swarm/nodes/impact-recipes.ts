import type { LabHost } from '../../../../lab/host.ts';
import { callDocker } from '../../../support/docker.ts';
import type { Random } from '../../../support/random.ts';
import type { createService } from '../../../support/services.ts';

/** Nothing listens there, so a pull fails at once and never leaves the host. */
export const registry = 'localhost:5999';

export type Recipe = {
  options: Omit<Parameters<typeof createService>[1], 'name'>;
  /** Whether a task that starts on another node lacks its data. */
  hasData?: boolean;
  isDisposable?: boolean;
  /** Runs on every host before the service is created. */
  prepare?(host: LabHost): Promise<unknown>;
  /** Runs on some of the hosts that have no task of the service. */
  takeAway?(host: LabHost): Promise<unknown>;
};

export const tagImage = (host: LabHost, name: string) =>
  callDocker(host, 'POST', `/images/bb:1/tag?repo=${registry}/${name}&tag=1`);
const withMount = (mount: object) => ({ container: { Mounts: [{ Target: '/data', ...mount }] } });
const reserving = (cpus: number) => ({
  template: { Resources: { Reservations: { NanoCPUs: Math.round(cpus * 1e9) } } },
});
const placing = (Placement: object) => ({ template: { Placement } });

export const createRecipes = (
  name: string,
  random: Random,
  cpus: number,
  nodeId: string,
): Record<string, Recipe> => {
  // Lab hosts share their root folder, but each has its own /tmp.
  const folder = `/tmp/${name}`;
  const nfs = {
    DriverConfig: { Name: 'local', Options: { type: 'nfs', o: 'addr=127.0.0.1', device: ':/x' } },
  };
  const port = {
    Protocol: 'tcp',
    TargetPort: 80,
    PublishedPort: 8000 + random.below(2),
    PublishMode: 'host',
  };
  return {
    plain: { options: {} },
    global: { options: { mode: { Global: {} }, ...withMount({ Type: 'volume', Source: name }) } },
    zone: { options: placing({ Constraints: [`node.labels.zone${random.pick(['==', '!='])}a`] }) },
    spread: { options: placing({ Preferences: [{ Spread: { SpreadDescriptor: 'node.labels.zone' } }] }) },
    limited: { options: placing({ MaxReplicas: 1 + random.below(2) }) },
    small: { options: reserving(cpus * random.pick([0.2, 0.3])) },
    large: { options: reserving(cpus * random.pick([0.4, 0.6])) },
    port: { options: { endpoint: { Mode: 'dnsrr', Ports: [port] } } },
    once: { options: { template: { RestartPolicy: { Condition: 'none' } } } },
    scratch: { options: withMount({ Type: random.pick(['tmpfs', 'volume']) }) },
    cache: { options: withMount({ Type: 'volume', Source: name }), isDisposable: true },
    volume: {
      options: withMount({ Type: 'volume', Source: random.pick([name, `${name}-{{.Task.Slot}}`]) }),
      hasData: true,
    },
    pinned: {
      options: {
        ...withMount({ Type: 'volume', Source: name }),
        ...placing({ Constraints: [`node.id==${nodeId}`] }),
      },
      hasData: true,
    },
    // Docker uses an existing volume whatever options the service declares.
    shadowed: {
      options: withMount({ Type: 'volume', Source: name, VolumeOptions: nfs }),
      hasData: true,
      prepare: (host) => callDocker(host, 'POST', '/volumes/create', { Name: name }),
    },
    folder: {
      options: withMount({ Type: 'bind', Source: folder, ReadOnly: true }),
      prepare: async (host) => host.exec?.(['mkdir', '-p', folder]),
      takeAway: async (host) => host.exec?.(['rmdir', folder]),
    },
    image: {
      options: { container: { Image: `${registry}/${name}:1` } },
      prepare: (host) => tagImage(host, name),
      takeAway: (host) => callDocker(host, 'DELETE', `/images/${registry}/${name}:1`),
    },
  };
};
/** Kinds that are listed several times are more frequent. */
export const kinds =
  'plain plain global zone zone spread limited limited small small small large large port port once scratch cache volume shadowed folder folder folder image image image'.split(
    ' ',
  );
