// Builds the content of a version from the engine's specs and from the files of a deployment.
import { isDeepStrictEqual } from 'node:util';
import type { Json } from '../../../shared/json.ts';
import type { ServiceSpec } from '../../../shared/service-spec.ts';
import { withPlacement } from '../../../shared/spec-policy/placement.ts';
import { toAbsolutePath } from '../../../stack-file/path.ts';
import type { Stack } from '../../../stack-file/stack.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import type { VersionContent, VersionSecret, VersionService, VersionSource } from './version.ts';

export const getSpecImage = (spec: ServiceSpec): string =>
  String(spec.TaskTemplate?.ContainerSpec?.Image ?? '');

const uniqueByName = <Item extends { name: string }>(items: readonly Item[]): Item[] => [
  ...new Map(items.map((item) => [item.name, item])).values(),
];

const listFileReferences = (
  services: readonly VersionService[],
  type: 'Secret' | 'Config',
): VersionSecret[] =>
  uniqueByName(
    services.flatMap(({ spec }) =>
      (spec.TaskTemplate?.ContainerSpec?.[`${type}s`] ?? []).map((reference) => ({
        name: String(reference[`${type}Name`]),
        id: String(reference[`${type}ID`] ?? '') || null,
      })),
    ),
  );

/** Returns the content of services as the engine stores them, with the secrets and configs that they use. */
export const toServicesContent = (services: readonly VersionService[]): VersionContent => ({
  services: services.map(({ name, id, spec }) => ({ name, id, spec })),
  networks: [],
  configs: listFileReferences(services, 'Config').map((config) => ({ ...config, spec: null, data: null })),
  secrets: listFileReferences(services, 'Secret'),
  source: null,
});

/** The fields of `deployStack`, whose lists are JSON texts. */
type SourceTexts = { files: string; attachments: string; variables: string; folder?: string | null };
type Attachment = { path: string; content: string; encoding?: string | null };

const hasData = (objects: Stack['secrets'], bytes: Uint8Array): boolean =>
  objects.some(({ data }) => data !== null && Buffer.compare(data, bytes) === 0);

/** Secrets are recognized by their content, so that a second path or a variable cannot bring one in. */
export const toVersionSource = async (
  source: SourceTexts,
  { secrets, configs, envFiles = [] }: Stack,
): Promise<VersionSource> => {
  const attachments: Attachment[] = JSON.parse(source.attachments) ?? [];
  const variables: { name: string; value: string }[] = JSON.parse(source.variables) ?? [];
  const stored = await mapInSlices(
    attachments,
    ({ path, content, encoding }): VersionSource['attachments'] => {
      const bytes = Buffer.from(content, encoding === 'BASE64' ? 'base64' : 'utf8');
      if (hasData(secrets, bytes)) return [{ path, kind: 'SECRET', content: null }];
      const kind = hasData(configs, bytes) ? 'CONFIG' : 'ENV_FILE';
      // A file that nothing refers to may be a secret that has become external.
      if (kind === 'ENV_FILE' && !envFiles.includes(toAbsolutePath(source.folder ?? '/', path))) return [];
      return [{ path, kind, content: bytes.toString('base64') }];
    },
  );
  return {
    files: JSON.parse(source.files),
    attachments: stored.flat(),
    variables: variables.map(({ name, value }) => ({
      name,
      value: hasData(secrets, Buffer.from(value)) ? null : value,
    })),
    folder: source.folder ?? null,
  };
};

/** Returns the content of a parsed stack. Its specs refer to networks, secrets and configs by name. */
export const toStackContent = (stack: Stack, source: VersionSource | null): VersionContent => {
  const listExternal = (kind: string) =>
    stack.external.filter((object) => object.kind === kind).map(({ name }) => ({ name, id: null }));
  return {
    services: stack.services.map(({ name, spec }) => ({ name, id: null, spec })),
    networks: [
      ...stack.networks.map(({ name, spec }) => ({ name, id: null, spec })),
      ...listExternal('NETWORK').map((network) => ({ ...network, spec: null })),
    ],
    configs: [
      ...stack.configs.map(({ name, spec, data }) => ({
        name,
        id: null,
        spec,
        data: data === null || hasData(stack.secrets, data) ? null : Buffer.from(data).toString('base64'),
      })),
      ...listExternal('CONFIG').map((config) => ({ ...config, spec: null, data: null })),
    ],
    secrets: [...stack.secrets.map(({ name }) => ({ name, id: null })), ...listExternal('SECRET')],
    source,
  };
};

const withDefaults = (spec: Json): Json => ({
  ...spec,
  TaskTemplate: { ForceUpdate: 0, ...Object(withPlacement(spec).TaskTemplate) },
});

/** Compares two specs that the engine returned. An absent Placement equals an empty one, and an absent counter 0. */
export const isSameSpec = (a: Json, b: Json): boolean => isDeepStrictEqual(withDefaults(a), withDefaults(b));
