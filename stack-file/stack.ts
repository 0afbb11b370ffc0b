// Stack files as what a swarm is to have: services, networks, secrets and configs in Docker's own words, each with its line.
// https://github.com/docker/cli/blob/master/cli/command/stack/deploy_composefile.go
import {
  type Converting,
  filled,
  filledMap,
  isPredefined,
  type Json,
  nameOf,
  withNamespace,
} from './converting.ts';
import { checkName, checkPorts, maxBytes } from './engine-rules.ts';
import type { StackFile, Stored } from './file-shape.ts';
import { checkReferencedSize, LimitError, stackLimits } from './limits.ts';
import { type Loaded, load, type Surroundings } from './load.ts';
import { createRemarks, summarizeWarnings } from './remarks.ts';
import { networksOf, serviceSpec } from './service-spec.ts';
import { createSpecSizeCheck } from './spec-size.ts';
import { byBytes, type Place, type Remark, StackFileError } from './value.ts';
import type { SourceFile } from './yaml.ts';

/** `key`: its name in the file. */
export type Part = { key: string; name: string; place: Place };
/** `spec`: a ServiceSpec, the body of a network's creation, or a SecretSpec or ConfigSpec without its data. */
export type Made = Part & { spec: Json };
/** `data`: null where a driver has it. `replaces`: the name of the one with the value from before. */
export type MadeFile = Made & { data: Uint8Array | null; replaces?: string };
/** What must be there already. */
export type External = Part & { kind: 'NETWORK' | 'SECRET' | 'CONFIG' };

/** Plain data, so that it can pass between threads. */
export type Stack = {
  name: string;
  services: (Made & { /** As it is written. */ image: string; volumesPlace: Place })[];
  networks: Made[];
  secrets: MadeFile[];
  configs: MadeFile[];
  external: External[];
  warnings: Remark[];
};

type Sorted = <Value>(all: Record<string, Value> | undefined) => [string, Value][];
const sorted: Sorted = (all = {}) => Object.entries(all).sort(([a], [b]) => byBytes(a, b));

const networksToMake = (file: StackFile, converting: Converting, placeOf: Loaded['placeOf']) => {
  const used = new Set(Object.values(file.services ?? {}).flatMap(networksOf));
  const [made, external]: [Made[], External[]] = [[], []];
  for (const key of [...used].sort(byBytes)) {
    const network = file.networks?.[key] ?? {};
    const part = { key, name: nameOf(converting, key, network), place: placeOf(['networks', key]) };
    if (network.external?.external) {
      if (!isPredefined(part.name)) external.push({ ...part, kind: 'NETWORK' });
      continue;
    }
    checkName(converting, 'network', { key, own: network.name }, ['networks', key]);
    const { driver, config } = network.ipam ?? {};
    const Config = config?.map(({ subnet }) => filled({ Subnet: subnet }));
    const spec = filled({
      Driver: network.driver || 'overlay',
      Options: filledMap(network.driver_opts),
      Internal: network.internal,
      Attachable: network.attachable,
      IPAM: driver || config?.length ? filled({ Driver: driver, Config }) : undefined,
      Labels: withNamespace(converting, network.labels),
    });
    made.push({ ...part, spec });
  }
  return { made, external };
};

const filesToMake = (
  file: StackFile,
  kind: 'secrets' | 'configs',
  converting: Converting,
  read: Surroundings['read'],
  placeOf: Loaded['placeOf'],
) => {
  const inUse = new Set(
    Object.values(file.services ?? {}).flatMap(({ [kind]: all = [], credential_spec: { config } = {} }) => [
      ...all.map(({ source }) => source),
      ...(kind === 'configs' ? [config] : []),
    ]),
  );
  const [made, external]: [MadeFile[], External[]] = [[], []];
  for (const [key, object] of sorted<Stored>(file[kind])) {
    const at = [kind, key];
    const part = { key, name: nameOf(converting, key, object), place: placeOf(at) };
    if (object.external?.external) {
      if (inUse.has(key)) external.push({ ...part, kind: kind === 'secrets' ? 'SECRET' : 'CONFIG' });
      continue;
    }
    checkName(converting, kind === 'secrets' ? 'secret' : 'config', { key, own: object.name }, at);
    const { driver, driver_opts, template_driver, file: path } = object;
    let data: Uint8Array | null = null;
    if (driver && path) converting.tell(at, 'has both driver and file; use one');
    else if (!driver && !path) converting.tell(at, 'needs a file, or external: true');
    else if (path)
      try {
        data = read(path);
        if (data.length === 0) converting.tell([...at, 'file'], `${path} is empty, which the engine refuses`);
        if (data.length > maxBytes[kind])
          converting.tell(
            [...at, 'file'],
            `${path} has ${data.length} bytes; at most ${maxBytes[kind]} are possible`,
          );
      } catch (error) {
        converting.tell([...at, 'file'], `${path}: ${(error as Error).message}`);
      }
    const spec = filled({
      Name: part.name,
      Labels: withNamespace(converting, object.labels),
      Driver: driver ? filled({ Name: driver, Options: filledMap(driver_opts) }) : undefined,
      Templating: template_driver ? { Name: template_driver } : undefined,
    });
    made.push({ ...part, spec, data });
  }
  return { made, external };
};

/** @throws StackFileError with everything that is wrong. */
export const readStack = (name: string, files: readonly SourceFile[], surroundings: Surroundings): Stack => {
  const referenced = new Map<string, number>();
  // A file counts each time that it is read, because each secret or config made of it is sent separately.
  const read: Surroundings['read'] = (path) => {
    const bytes = surroundings.read(path);
    referenced.set(path, (referenced.get(path) ?? 0) + bytes.length);
    return bytes;
  };
  const { file, warnings, budget, placeOf } = load(files, { ...surroundings, read });
  const { problems, tell, warn, fail } = createRemarks(placeOf, budget, warnings);
  const objects = [file.services, file.networks, file.secrets, file.configs].flatMap((all) =>
    Object.keys(all ?? {}),
  ).length;
  if (objects > stackLimits.objects)
    fail(
      [],
      `the stack has ${objects} services, networks, secrets and configs; the limit is ${stackLimits.objects}`,
    );
  const converting: Converting = { stack: name, budget, tell, warn };
  const networks = networksToMake(file, converting, placeOf);
  const secrets = filesToMake(file, 'secrets', converting, read, placeOf);
  const configs = filesToMake(file, 'configs', converting, read, placeOf);
  const tooLarge = checkReferencedSize([...referenced]);
  if (tooLarge !== null) fail([configs.made.length > 0 ? 'configs' : 'secrets'], tooLarge);
  const checkSize = createSpecSizeCheck(fail);
  for (const { key, spec } of networks.made) checkSize(spec, ['networks', key]);
  // A value that is too large for the engine was reported already, with its own limit.
  for (const [kind, { made }] of [
    ['secrets', secrets],
    ['configs', configs],
  ] as const)
    for (const { key, spec, data } of made)
      checkSize(spec, [kind, key], Math.min(data?.length ?? 0, maxBytes[kind]));
  const services = sorted(file.services).map(([key, service]) => {
    const at = ['services', key];
    try {
      const spec = serviceSpec(converting, key, service, file);
      checkSize(spec, at);
      const places = { place: placeOf(at), volumesPlace: placeOf([...at, 'volumes']) };
      return { key, name: nameOf(converting, key), ...places, image: service.image ?? '', spec };
    } catch (error) {
      if (!(error instanceof LimitError)) throw error;
      return fail(at, error.message);
    }
  });
  checkPorts(services, converting);
  if (problems.length > 0) throw new StackFileError(problems);
  return {
    name,
    services,
    networks: networks.made,
    secrets: secrets.made,
    configs: configs.made,
    external: [...networks.external, ...secrets.external, ...configs.external],
    warnings: summarizeWarnings(warnings),
  };
};
