// GraphQL types for the content of a version, and for the differences between two versions.
import { ChangeRef } from '../../../../audit/schema/record.ts';
import { builder } from '../../../../graphql/builder.ts';
import type {
  VersionConfig,
  VersionContent,
  VersionService,
  VersionSource,
} from '../../../../swarm/versions/version.ts';
import { decodeText, differenceKinds, type VersionDifference } from '../differences.ts';
import type { VisibleFile } from '../hide-configs.ts';

const VersionFileRef = builder.objectRef<VisibleFile>('VersionFile').implement({
  description: 'A stack file as it was sent.',
  fields: (t) => ({
    name: t.exposeString('name'),
    content: t.exposeString('content'),
    isRedacted: t.boolean({
      description:
        'Whether the inline content of a config is hidden, because you lack config:reveal. Such a text cannot be deployed.',
      resolve: ({ isRedacted = false }) => isRedacted,
    }),
  }),
});

const VersionAttachmentKindEnum = builder.enumType('VersionAttachmentKind', {
  description: 'What a referenced file is used for.',
  values: ['CONFIG', 'SECRET', 'ENV_FILE'] as const,
});

const VersionAttachmentRef = builder
  .objectRef<VersionSource['attachments'][number]>('VersionAttachment')
  .implement({
    description: 'A file that the stack files refer to.',
    fields: (t) => ({
      path: t.exposeString('path'),
      kind: t.expose('kind', { type: VersionAttachmentKindEnum }),
      content: t.exposeString('content', {
        nullable: true,
        description: 'In base64. Null for a secret, and for a config without the permission config:reveal.',
      }),
    }),
  });

const VersionVariableRef = builder
  .objectRef<VersionSource['variables'][number]>('VersionVariable')
  .implement({
    description: 'A variable that was sent with the stack files.',
    fields: (t) => ({
      name: t.exposeString('name'),
      value: t.exposeString('value', {
        nullable: true,
        description: 'Null if it is the content of a secret, or of a config and you lack config:reveal.',
      }),
    }),
  });

const VersionServiceRef = builder.objectRef<VersionService>('VersionService').implement({
  description: 'A service in a version.',
  fields: (t) => ({
    name: t.exposeString('name'),
    spec: t.expose('spec', { type: 'JSON', description: 'Docker’s ServiceSpec, with environment values.' }),
  }),
});

const VersionConfigRef = builder.objectRef<VersionConfig>('VersionConfig').implement({
  description: 'A config that a version declares or uses.',
  fields: (t) => ({
    name: t.exposeString('name'),
    text: t.string({
      nullable: true,
      description: 'Null without the permission config:reveal, and if it is binary or was not stored.',
      resolve: ({ data }) => decodeText(data),
    }),
  }),
});

export const VersionContentRef = builder.objectRef<VersionContent>('VersionContent').implement({
  description: 'What a version contains. Only a deployment through Skep has files and variables.',
  fields: (t) => ({
    files: t.field({ type: [VersionFileRef], resolve: ({ source }) => source?.files ?? [] }),
    attachments: t.field({
      type: [VersionAttachmentRef],
      resolve: ({ source }) => source?.attachments ?? [],
    }),
    variables: t.field({ type: [VersionVariableRef], resolve: ({ source }) => source?.variables ?? [] }),
    folder: t.string({ nullable: true, resolve: ({ source }) => source?.folder }),
    services: t.expose('services', { type: [VersionServiceRef] }),
    configs: t.expose('configs', { type: [VersionConfigRef] }),
    networks: t.stringList({ resolve: ({ networks }) => networks.map(({ name }) => name) }),
    secrets: t.stringList({
      description: 'Their names. Their contents are never stored.',
      resolve: ({ secrets }) => secrets.map(({ name }) => name),
    }),
  }),
});

const VersionDifferenceKindEnum = builder.enumType('VersionDifferenceKind', {
  description: 'What differs between two versions.',
  values: differenceKinds,
});
const VersionChangeEnum = builder.enumType('VersionChange', {
  description: 'How the second version differs from the first.',
  values: ['ADDED', 'REMOVED', 'CHANGED'] as const,
});

const textOptions = {
  nullable: true,
  description: 'Of a file, variable or config. Null if it is absent, hidden, binary or not stored.',
} as const;

export const VersionDifferenceRef = builder.objectRef<VersionDifference>('VersionDifference').implement({
  description: 'One object, file or variable that differs between two versions.',
  fields: (t) => ({
    kind: t.expose('kind', { type: VersionDifferenceKindEnum }),
    name: t.exposeString('name'),
    change: t.expose('change', { type: VersionChangeEnum }),
    changes: t.expose('changes', {
      type: [ChangeRef],
      description: 'The fields of a changed service, with environment values.',
    }),
    oldText: t.exposeString('oldText', textOptions),
    newText: t.exposeString('newText', textOptions),
  }),
});
