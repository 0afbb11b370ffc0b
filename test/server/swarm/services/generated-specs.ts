// Generates ServiceSpecs in the spellings that the engine accepts, and judges what the engine stored of them.
// Nothing here may import the spec policy: the test compares the two.
import type { Random } from '../../../support/random.ts';

const paths = ['/', '/etc', '/var/run/docker.sock', '/{{"run"}}/docker.sock', '{{"/"}}', 'run'];
const harmlessOptions = [
  { type: 'nfs', o: 'addr=192.0.2.1,rw', device: ':/export/{{.Task.Slot}}' },
  { type: 'cifs', o: 'addr=192.0.2.1,password=bindweed', device: '//192.0.2.1/share' },
  { type: 'tmpfs', o: 'size=1m', device: 'tmpfs' },
];
const types = ['none', 'nfs', 'tmpfs', 'proc', 'ext4', 'overlay', '{{"proc"}}'];
const flags = ['', 'ro', 'bind', 'ro,rbind', '{{"bi"}}nd', 'addr={{.Service.Labels.extra}}'];

/** @param hostNetworks names and ids of the host network */
export const generateSpec = (random: Random, hostNetworks: readonly string[]): object => {
  const { pick } = random;
  const chance = (share: number): boolean => random.next() < share;
  const respell = (text: string): string =>
    pick([
      text,
      text,
      text.toLowerCase(),
      text.toUpperCase(),
      text.charAt(0).toLowerCase() + text.slice(1),
      text.replace(/s/gi, '\u017f').replace(/k/gi, '\u212a'),
    ]);
  /** Sometimes a key comes twice, with a harmless first value. */
  const struct = (fields: Record<string, unknown>): object =>
    Object.fromEntries(
      Object.entries(fields).flatMap(([key, value]) =>
        value === undefined ? [] : [...(chance(0.01) ? [[key, null]] : []), [respell(key), value]],
      ),
    );
  const rarely = (value: () => unknown): unknown => (chance(0.07) ? value() : undefined);
  const volume = (Options: object): Record<string, unknown> => ({
    Type: respell('volume'),
    Source: pick(['data', '{{.Service.Name}}-{{.Task.Slot}}']),
    VolumeOptions: struct({ DriverConfig: struct({ Name: pick(['', 'local', null]), Options }) }),
  });
  const harmlessMount = (): Record<string, unknown> =>
    chance(0.2) ? { Type: respell('tmpfs') } : volume(pick(harmlessOptions));
  const riskyMount = (): Record<string, unknown> =>
    chance(0.4)
      ? {
          ...pick([{}, { Type: '' }, { Type: null }, { Type: respell('bind') }, { Type: 'b\u0131nd' }]),
          Source: pick(paths),
        }
      : volume({ type: pick(types), o: pick(flags), device: pick([...paths, 'proc', 'dev/example1']) });
  const networks = (): object[] => [struct({ Target: pick(hostNetworks) })];
  return struct({
    Labels: { extra: '192.0.2.1,bind' },
    Networks: rarely(networks),
    TaskTemplate: struct({
      Networks: rarely(networks),
      LogDriver: rarely(() =>
        struct({ Name: 'syslog', Options: { 'syslog-address': 'unix:///run/docker.sock' } }),
      ),
      ContainerSpec: struct({
        Mounts: [struct({ ...(chance(0.4) ? riskyMount() : harmlessMount()), Target: '/x' })],
        CapabilityAdd: rarely(() => ['CAP_SYS_ADMIN']),
        Privileges: rarely(() =>
          struct(
            pick([
              { SELinuxContext: struct({ Disable: true }) },
              { Seccomp: struct({ Mode: 'unconfined' }) },
              { NoNewPrivileges: true },
            ]),
          ),
        ),
      }),
    }),
  });
};

/** Expands the templates that `generateSpec` uses, as a node would. */
const expand = (text: string, spec: any): string =>
  text.replace(/\{\{"(.*?)"\}\}/g, '$1').replaceAll('{{.Service.Labels.extra}}', spec.Labels?.extra ?? '');

/** The host access in a spec as the engine returns it. The generator attaches no network but the host's. */
export const hostAccessIn = (spec: any): string[] => {
  const { ContainerSpec: container, Networks = [], LogDriver } = spec.TaskTemplate;
  const found: string[] = [];
  for (const { Type, VolumeOptions } of container.Mounts ?? []) {
    if (Type !== 'volume' && Type !== 'tmpfs') found.push(`mount type ${Type}`);
    const options = VolumeOptions?.DriverConfig?.Options;
    if (!options) continue;
    if (!['nfs', 'cifs', 'tmpfs'].includes(expand(options.type, spec))) found.push('file system');
    if (/(^|,)r?bind(,|$)/.test(expand(options.o, spec))) found.push('bind option');
  }
  if (container.CapabilityAdd?.length > 0) found.push('capabilities');
  if (container.Privileges?.SELinuxContext?.Disable) found.push('SELinux');
  if (container.Privileges?.Seccomp?.Mode === 'unconfined') found.push('seccomp');
  if (Networks.length > 0 || spec.Networks?.length > 0) found.push('host network');
  if (LogDriver?.Options?.['syslog-address']?.startsWith('unix')) found.push('log socket');
  return found;
};
