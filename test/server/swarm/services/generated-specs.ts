// Generates ServiceSpecs in the spellings that the engine accepts, and classifies what the engine stored.
// This file must not import the spec policy, because the test compares the two.
import type { Random } from '../../../support/random.ts';

const paths = ['/', '/etc', '/var/run/docker.sock', '/{{"run"}}/docker.sock', '{{"/"}}', 'run'];
const timeZonePaths = ['/etc/localtime', '/etc/timezone', '/usr/share/zoneinfo'];
const harmlessOptions = [
  { type: 'nfs', o: 'addr=192.0.2.1,rw', device: ':/export/{{.Task.Slot}}' },
  { type: 'cifs', o: 'addr=192.0.2.1,password=bindweed', device: '//192.0.2.1/share' },
  { type: 'tmpfs', o: 'size=1m', device: 'tmpfs' },
];
const filesystemTypes = ['none', 'nfs', 'tmpfs', 'proc', 'ext4', 'overlay', '{{"proc"}}'];
const mountFlags = ['', 'ro', 'bind', 'ro,rbind', '{{"bi"}}nd', 'addr={{.Service.Labels.extra}}'];

/** @param hostNetworks names and ids of the host network */
export const generateSpec = (random: Random, hostNetworks: readonly string[]): object => {
  const { pick } = random;
  const chance = (probability: number): boolean => random.next() < probability;
  const respell = (text: string): string =>
    pick([
      text,
      text,
      text.toLowerCase(),
      text.toUpperCase(),
      text.charAt(0).toLowerCase() + text.slice(1),
      text.replace(/s/gi, '\u017f').replace(/k/gi, '\u212a'),
    ]);
  /** Occasionally duplicates a key, with a harmless first value. */
  const createStruct = (fields: Record<string, unknown>): object =>
    Object.fromEntries(
      Object.entries(fields).flatMap(([key, value]) =>
        value === undefined ? [] : [...(chance(0.01) ? [[key, null]] : []), [respell(key), value]],
      ),
    );
  const rarely = (value: () => unknown): unknown => (chance(0.07) ? value() : undefined);
  const createVolumeMount = (Options: object): Record<string, unknown> => ({
    Type: respell('volume'),
    Source: pick(['data', '{{.Service.Name}}-{{.Task.Slot}}']),
    VolumeOptions: createStruct({ DriverConfig: createStruct({ Name: pick(['', 'local', null]), Options }) }),
  });
  const createHarmlessMount = (): Record<string, unknown> =>
    chance(0.2) ? { Type: respell('tmpfs') } : createVolumeMount(pick(harmlessOptions));
  const createRiskyMount = (): Record<string, unknown> =>
    chance(0.4)
      ? {
          ...pick([{}, { Type: '' }, { Type: null }, { Type: respell('bind') }, { Type: 'b\u0131nd' }]),
          Source: pick(paths),
        }
      : createVolumeMount({
          type: pick(filesystemTypes),
          o: pick(mountFlags),
          device: pick([...paths, 'proc', 'dev/example1']),
        });
  const createTimeZoneMount = (): Record<string, unknown> => ({
    Type: respell('bind'),
    Source: `${pick(timeZonePaths)}${pick(['', '', '', '/..'])}`,
    ReadOnly: pick([true, true, true, false, null]),
  });
  const createMount = (): Record<string, unknown> => {
    if (chance(0.2)) return createTimeZoneMount();
    return chance(0.4) ? createRiskyMount() : createHarmlessMount();
  };
  const createHostNetworks = (): object[] => [createStruct({ Target: pick(hostNetworks) })];
  return createStruct({
    Labels: { extra: '192.0.2.1,bind' },
    Networks: rarely(createHostNetworks),
    TaskTemplate: createStruct({
      Networks: rarely(createHostNetworks),
      LogDriver: rarely(() =>
        createStruct({ Name: 'syslog', Options: { 'syslog-address': 'unix:///run/docker.sock' } }),
      ),
      ContainerSpec: createStruct({
        Mounts: [createStruct({ ...createMount(), Target: '/x' })],
        CapabilityAdd: rarely(() => ['CAP_SYS_ADMIN']),
        Privileges: rarely(() =>
          createStruct(
            pick([
              { SELinuxContext: createStruct({ Disable: true }) },
              { Seccomp: createStruct({ Mode: 'unconfined' }) },
              { NoNewPrivileges: true },
            ]),
          ),
        ),
      }),
    }),
  });
};

/** Expands the templates that `generateSpec` uses, as a node would. */
const expandTemplates = (text: string, spec: any): string =>
  text.replace(/\{\{"(.*?)"\}\}/g, '$1').replaceAll('{{.Service.Labels.extra}}', spec.Labels?.extra ?? '');

/** Lists the host access in a spec as the engine returns it. The generator attaches only the host network. */
export const findHostAccess = (spec: any): string[] => {
  const { ContainerSpec: container, Networks = [], LogDriver } = spec.TaskTemplate;
  const found: string[] = [];
  for (const { Type, Source, ReadOnly, VolumeOptions } of container.Mounts ?? []) {
    if (Type === 'bind' && ReadOnly && timeZonePaths.includes(Source)) continue;
    if (Type !== 'volume' && Type !== 'tmpfs') found.push(`mount type ${Type}`);
    const options = VolumeOptions?.DriverConfig?.Options;
    if (!options) continue;
    if (!['nfs', 'cifs', 'tmpfs'].includes(expandTemplates(options.type, spec))) found.push('file system');
    if (/(^|,)r?bind(,|$)/.test(expandTemplates(options.o, spec))) found.push('bind option');
  }
  if (container.CapabilityAdd?.length > 0) found.push('capabilities');
  if (container.Privileges?.SELinuxContext?.Disable) found.push('SELinux');
  if (container.Privileges?.Seccomp?.Mode === 'unconfined') found.push('seccomp');
  if (Networks.length > 0 || spec.Networks?.length > 0) found.push('host network');
  if (LogDriver?.Options?.['syslog-address']?.startsWith('unix')) found.push('log socket');
  return found;
};
