// `skep import`: takes over stacks from other tools.
import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import { addGroup, addSubcommand, type CliRuntime } from '../command.ts';
import { parsePins, requireTlsForPins, splitCertificates } from '../pins.ts';
import type { ImportOptions } from '../portainer/import-stacks.ts';
import { getPlaintextWarning } from '../settings.ts';
import { collectText, readDocument, readOrPromptKey } from '../values.ts';

type PortainerOptions = ImportOptions & { tokenFile?: string; caFile?: string; pin?: string[] };

const readCertificates = (path: string): string => {
  const pem = readDocument(path);
  if (splitCertificates(pem).length === 0) throw usageError(`${path} contains no certificate in PEM format.`);
  return pem;
};

export const addImport = (runtime: CliRuntime, program: Command): void => {
  addSubcommand<PortainerOptions>(
    runtime,
    addGroup(program, 'import', 'Take over stacks from another tool'),
    'portainer <url>',
    {
      summary: 'Take over the stacks of Portainer, with their files, variables and git sources',
      isAction: true,
      examples: [
        'import portainer https://portainer.example.org:9443 --token-file portainer.token --dry-run',
        'import portainer https://10.0.0.1:9443 --pin cert.pem --output-dir portainer-stacks',
      ],
    },
    (command) =>
      command
        .option(
          '--token-file <file>',
          'access token of a Portainer administrator; default: prompt or standard input',
        )
        .option('--ca-file <file>', 'certificate of the CA that signed Portainer’s certificate')
        .option(
          '--pin <fingerprint>',
          'Portainer’s self-signed certificate, as a file or sha256//…',
          collectText,
        )
        .option('--output-dir <dir>', 'also write the file and variables of every stack into this folder'),
    async (session, [address = ''], options) => {
      const { parsePortainerUrl } = await import('../portainer/http.ts');
      const url = parsePortainerUrl(address);
      const pins = parsePins(options.pin ?? []);
      requireTlsForPins(url.origin, pins);
      const ca = options.caFile === undefined ? undefined : readCertificates(options.caFile);
      const token = await readOrPromptKey(options.tokenFile ?? '-', 'Portainer access token: ');
      if (!/^[!-~]+$/.test(token))
        throw usageError('The token has characters that no token of Portainer has.', 'Save it as UTF-8 text');
      const warning = getPlaintextWarning(url.origin);
      if (warning) session.err(warning);
      const { createPortainerApi } = await import('../portainer/api.ts');
      const { importStacks } = await import('../portainer/import-stacks.ts');
      return importStacks(session, createPortainerApi({ url, token, pins, ca }, session.signal), options);
    },
  );
};
