// Parses the flag values for ports, networks, secrets, configs, generic resources and ulimits.
import { parsePorts } from '../../stack-file/port.ts';
import { parseAnyBase, parseCsvFields } from './csv-fields.ts';
import type { SpecDraft } from './draft.ts';

export type PortConfig = {
  Protocol: string;
  TargetPort: number;
  PublishedPort?: number;
  PublishMode: string;
};

const parseChoice =
  (name: string, ...choices: readonly string[]) =>
  (text: string): string => {
    const choice = text.toLowerCase();
    if (!choices.includes(choice)) throw new Error(`${name}=${text}: use ${choices.join(', ')}`);
    return choice;
  };

const parsePortNumber = (text: string): number => {
  if (!/^\d+$/.test(text) || Number(text) > 65_535) throw new Error(`${text} is not a port`);
  return Number(text);
};

/**
 * Parses `8080:80/tcp`, also with ranges, or `published=8080,target=80,protocol=tcp,mode=host`.
 * @throws Error
 */
export const parsePublishedPorts = (text: string): PortConfig[] => {
  if (!text.includes('=')) {
    const { ports, address } = parsePorts(text);
    if (address !== null)
      throw new Error(`${text}: a service cannot publish at one address; leave out ${address}`);
    return ports.map(({ protocol = 'tcp', target = 0, published = 0, mode = 'ingress' }) => ({
      Protocol: protocol,
      TargetPort: target,
      ...(published > 0 && { PublishedPort: published }),
      PublishMode: mode,
    }));
  }
  const port: PortConfig = { Protocol: 'tcp', TargetPort: 0, PublishMode: 'ingress' };
  parseCsvFields(text, {
    target: (value) => {
      port.TargetPort = parsePortNumber(value);
    },
    published: (value) => {
      port.PublishedPort = parsePortNumber(value);
    },
    protocol: (value) => {
      port.Protocol = parseChoice('protocol', 'tcp', 'udp', 'sctp')(value);
    },
    mode: (value) => {
      port.PublishMode = parseChoice('mode', 'ingress', 'host')(value);
    },
  });
  if (port.TargetPort === 0) throw new Error('target is required, such as target=80');
  return [port];
};

export type File = SpecDraft & { File: { Name: string; UID: string; GID: string; Mode: number } };

/**
 * Parses `name` or `source=name,target=file,uid=0,gid=0,mode=0400`.
 * @throws Error
 */
export const parseFileReference =
  (kind: 'Secret' | 'Config') =>
  (text: string): File[] => {
    const File = { Name: '', UID: '0', GID: '0', Mode: 0o444 };
    let name = text.includes('=') || text.includes(',') ? '' : text;
    const setSource = (value: string): void => {
      name = value;
    };
    if (name === '')
      parseCsvFields(text, {
        source: setSource,
        src: setSource,
        target: (value) => {
          File.Name = value;
        },
        uid: (value) => {
          File.UID = value;
        },
        gid: (value) => {
          File.GID = value;
        },
        mode: (value) => {
          File.Mode = parseAnyBase(value);
        },
      });
    if (name === '') throw new Error('source is required, such as source=password');
    return [{ [`${kind}Name`]: name, File: { ...File, Name: File.Name || name } }];
  };

export type NetworkAttachment = { Target: string; Aliases?: string[]; DriverOpts?: Record<string, string> };

/**
 * Parses `name` or `name=front,alias=web,driver-opt=a=b`.
 * @throws Error
 */
export const parseNetwork = (text: string): NetworkAttachment[] => {
  if (!/\w=\w/.test(text)) return [{ Target: text }];
  const network: NetworkAttachment = { Target: '' };
  parseCsvFields(text.toLowerCase(), {
    name: (value) => {
      network.Target = value.trim();
    },
    alias: (value) => {
      network.Aliases = [...(network.Aliases ?? []), value.trim()];
    },
    'driver-opt': (value) => {
      const [, key = '', option = ''] = /^([^=]+)=(.*)$/s.exec(value) ?? [];
      if (key === '') throw new Error(`driver-opt=${value} must be driver-opt=KEY=VALUE`);
      network.DriverOpts = { ...network.DriverOpts, [key.trim()]: option.trim() };
    },
  });
  if (network.Target === '') throw new Error('name is required, such as name=front');
  return [network];
};

export type GenericResource = { DiscreteResourceSpec?: { Kind: string; Value: number } };

/**
 * Parses `gpu=2`.
 * @throws Error
 */
export const parseGenericResource = (text: string): GenericResource[] => {
  const [, kind, count] = /^([^=]+)=(\d+)$/.exec(text) ?? [];
  if (!kind || !count) throw new Error(`${text} must be KIND=NUMBER, such as gpu=2`);
  return [{ DiscreteResourceSpec: { Kind: kind, Value: Number(count) } }];
};

export type Ulimit = { Name: string; Soft: number; Hard: number };

/**
 * Parses `nofile=1024:2048`, where -1 means no limit.
 * @throws Error
 */
export const parseUlimit = (text: string): Ulimit[] => {
  const [, name = '', soft, hard = soft] = /^([a-z]+)=(-?\d+)(?::(-?\d+))?$/i.exec(text) ?? [];
  if (soft === undefined) throw new Error(`${text} must be NAME=SOFT[:HARD], such as nofile=1024:2048`);
  const [Soft, Hard] = [Number(soft), Number(hard)];
  if (Hard !== -1 && (Soft > Hard || Soft === -1))
    throw new Error(`${text}: the soft limit must not be above the hard limit`);
  return [{ Name: name.toLowerCase(), Soft, Hard }];
};
