// The options of the `stack` and `fleet` commands that read stack files.
import type { Command, Option } from 'commander';
import { parsedOption, repeatableOption, repeatableParsedOption } from '../command.ts';
import type { ResolveImage } from '../generated/documents.ts';
import { parseEnum } from '../values.ts';

export type FileOptions = { composeFile?: string[][]; variablesFile?: string[]; hostFolder?: string };
export type ImageOptions = { resolveImage?: ResolveImage; withRegistryAuth?: boolean };

export const createVariablesOption = (): Option =>
  repeatableOption(
    '--variables-file <file>',
    'read variables from a .env file; may be repeated; your environment overrides it',
  );

export const addFileOption = (command: Command): Command =>
  command
    .addOption(
      repeatableParsedOption(
        '-c, --compose-file <file,…>',
        'stack file; may be repeated; - reads standard input',
        (text) => text.split(','),
      ),
    )
    .addOption(createVariablesOption())
    .option(
      '--host-folder <path>',
      'folder on the nodes for bind mounts such as ./data; default: that of the stack file',
    );

export const addImageOptions = (command: Command): Command =>
  command
    .addOption(
      parsedOption(
        '--resolve-image <when>',
        'ask registries for the digests of images: always (default), changed or never',
        parseEnum('ALWAYS', 'CHANGED', 'NEVER'),
      ),
    )
    .option('--with-registry-auth', 'send your docker logins for the registries of the images');
