// Exports a running stack as a stack file. The file is parsed again and compared with the services as a
// deployment would compare it, so that it cannot leave out a setting unnoticed.
import type { Network } from '../../../../../protocol/results/networks.ts';
import { imageLabel } from '../../../../../stack-file/conversion.ts';
import type { Stack } from '../../../../../stack-file/stack.ts';
import { Failure } from '../../../../platform/failure.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import { indexByName } from '../by-name.ts';
import { normalizeStack } from '../plan/checks.ts';
import { diffServiceSpec, withDeployedImage } from '../plan/compare.ts';
import type { ParseStack } from '../source.ts';
import { createNetworkNameResolver, type DeployedService } from '../stack-state.ts';
import type { ExportLimitation, RunningStack } from './read-specs.ts';
import type { ExportedStackFile, StackSpecs } from './to-stack-file.ts';

export type StackExport = Pick<ExportedStackFile, 'content' | 'attachments'> & {
  limitations: ExportLimitation[];
};

/** Runs `toStackFile` off the main thread. */
export type WriteStackFile = (specs: StackSpecs) => Promise<ExportedStackFile>;
export type ExportDeps = { parseStack: ParseStack; writeStackFile: WriteStackFile };

const listNetworkLimitations = (network: Network): ExportLimitation[] => {
  const { name, ipv6, subnets, optionNames = [], driverOptions = {} } = network;
  const fields = [
    ...(ipv6 ? ['EnableIPv6'] : []),
    ...(subnets.some(({ ipRange }) => ipRange !== null) ? ['IPAM.Config.IPRange'] : []),
    // These are options of the IPAM driver, or the agent is too old to return their values.
    ...optionNames.filter((option) => !Object.hasOwn(driverOptions, option)).map((key) => `Options.${key}`),
  ];
  const message = `the file lacks ${fields.join(', ')} of the network ${name}; the existing network stays as it is`;
  return fields.length > 0 ? [{ name, fields, message }] : [];
};

const listServiceLimitations = async (
  parsed: Stack,
  services: DeployedService[],
  networks: Network[],
): Promise<ExportLimitation[]> => {
  const running = indexByName(services);
  const getNetworkName = createNetworkNameResolver({ networks, services });
  const lists = await mapInSlices(parsed.services, ({ name, spec }): ExportLimitation[] => {
    const found = running.get(name) as DeployedService;
    const { changes, restartsTasks } = diffServiceSpec(found, withDeployedImage(spec, found), getNetworkName);
    const fields = changes.map(({ path }) => path);
    if (fields.length === 0) return [];
    if (fields.join() === 'Replicas')
      return [{ name, fields, message: `a scheduler starts ${name}, so the file has it with 0 replicas` }];
    const message =
      fields.join() === `Labels.${imageLabel}`
        ? `${name} runs another image than it was deployed with; deploying the file updates only its label ${imageLabel}`
        : `a stack file cannot express ${fields.join(', ')} of ${name}; deploying the file changes that${restartsTasks ? ' and restarts its tasks' : ''}`;
    return [{ name, fields, message }];
  });
  return lists.flat();
};

const parseExport = async (deps: ExportDeps, name: string, file: ExportedStackFile): Promise<Stack> =>
  normalizeStack(
    await deps.parseStack(name, {
      files: JSON.stringify([{ name: 'stack.yml', content: file.content }]),
      attachments: JSON.stringify(file.attachments.map((item) => ({ ...item, encoding: 'BASE64' }))),
      variables: '[]',
      folder: null,
    }),
  );

export const exportStack = async (
  deps: ExportDeps,
  services: DeployedService[],
  { specs, networks, ownNetworks, limitations: unread }: RunningStack,
): Promise<StackExport> => {
  const { name } = specs;
  const file = await deps.writeStackFile(specs);
  const limitations = file.omittedServices.map((service) => ({
    name: service,
    fields: ['Name'],
    message: `the file lacks ${service}, because its name does not start with ${name}_; deploying with --prune removes it`,
  }));
  try {
    limitations.push(
      ...(await listServiceLimitations(await parseExport(deps, name, file), services, networks)),
    );
  } catch (error) {
    if (!(error instanceof Failure) || !['BAD_USER_INPUT', 'INVALID_ARGUMENT'].includes(error.code))
      throw error;
    limitations.push({
      name,
      fields: [],
      message: `correct the file before you deploy it: ${error.message}`,
    });
  }
  limitations.push(...unread, ...ownNetworks.flatMap(listNetworkLimitations));
  return { content: file.content, attachments: file.attachments, limitations };
};
