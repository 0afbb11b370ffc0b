// The `skep swarm` commands for a swarm's settings, root certificate and unlock key.
import { type Command, Option } from 'commander';
import { CliError, notFoundError, secretAlreadyShownError, usageError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import {
  RevealUnlockKeyDocument,
  RootCaDocument,
  RotateCaDocument,
  RotateUnlockKeyDocument,
  UnlockHostsDocument,
  UpdateClusterDocument,
} from '../generated/documents.ts';
import { resolveCluster, resolveHostsOrSelected } from '../resolve-names.ts';
import { revealSecret } from '../reveal-secret.ts';
import { performAction, runAction } from '../run-action.ts';
import { runInSequence } from '../run-sequence.ts';
import type { Session } from '../session.ts';
import { addCaFlags, addSettingFlags, type SwarmSettings, toSettingsInput } from '../swarm-settings.ts';
import { collectText, parseDuration, parseEnum, readKey } from '../values.ts';

const fetchRootCa = async (session: Session, cluster: string): Promise<string> => {
  const { nodes } = await session.request(RootCaDocument, { cluster });
  const root = nodes.edges.map(({ node }) => node.tlsInfo?.trustRoot).find(Boolean);
  if (!root) throw notFoundError('No manager tells the root CA.');
  return root;
};

/** @param swarm the `skep swarm` command group */
export const addSwarmSettingsCommands = (runtime: CliRuntime, swarm: Command): void => {
  addSubcommand<SwarmSettings & { autolock?: boolean }>(
    runtime,
    swarm,
    'update',
    {
      summary: 'Update the settings of a swarm',
      isAction: true,
      examples: [
        'swarm update --task-history-limit 3',
        'swarm update --protect',
        'swarm update --autolock --cert-expiry 720h',
      ],
    },
    (command) =>
      addSettingFlags(command).addOption(
        new Option('--autolock [yes]', 'lock managers after a restart: true or false')
          .argParser((text) => parseEnum('TRUE', 'FALSE')(text) === 'TRUE')
          .preset('true'),
      ),
    async (session, _, options) => {
      const settings = toSettingsInput(options);
      if (!settings) throw usageError('Nothing to change.', 'List the settings: skep swarm update --help');
      const cluster = (await resolveCluster(session)).id;
      // As in the Docker CLI, an external CA without a certificate uses the swarm's root CA.
      const root = options.externalCa ? await fetchRootCa(session, cluster) : null;
      const externalCas = options.externalCa?.map((ca) => ({
        ...ca,
        caCertificate: ca.caCertificate ?? root,
      }));
      const input = { cluster, ...settings, externalCas };
      return runAction(session, UpdateClusterDocument, input, options, () => ['Swarm updated.']);
    },
  );

  addSubcommand<
    SwarmSettings & { rotate?: boolean; deadline?: number; detach?: boolean; caCert?: string; caKey?: string }
  >(
    runtime,
    swarm,
    'ca',
    {
      summary: 'Show the root CA, or rotate it and wait until all nodes have new certificates',
      isAction: true,
      examples: ['swarm ca', "swarm ca --rotate --reason 'yearly'"],
    },
    (command) =>
      addCaFlags(command)
        .option('--rotate', 'create a new root CA')
        .option('-d, --detach', 'do not wait for the nodes')
        .option('--ca-cert <file>', 'not supported: Skep does not carry the key of a CA')
        .option('--ca-key <file>', 'not supported: Skep does not carry the key of a CA')
        .option('--deadline <duration>', 'time limit for the nodes', parseDuration),
    async (session, _, { detach, ...options }) => {
      const settings = toSettingsInput(options);
      const { caCert, caKey, externalCa } = options;
      // The Docker CLI accepts an external CA here only together with --ca-cert.
      if (caCert !== undefined || caKey !== undefined || externalCa !== undefined)
        throw usageError(
          'Skep does not carry the private key of a CA.',
          'Run on a manager: docker swarm ca --rotate --ca-cert FILE --ca-key FILE',
        );
      if (!options.rotate && settings)
        throw usageError('--cert-expiry needs --rotate here.', 'Or run: skep swarm update');
      const cluster = (await resolveCluster(session)).id;
      if (!options.rotate) {
        session.out((await fetchRootCa(session, cluster)).trimEnd());
        return 'succeeded';
      }
      const rotateOptions = detach ? { ...options, wait: 0 } : options;
      const rotate = () =>
        runAction(
          session,
          RotateCaDocument,
          { cluster, deadlineSeconds: options.deadline },
          rotateOptions,
          () => ['Root CA rotated. All nodes have new certificates.'],
        );
      const update = () => runAction(session, UpdateClusterDocument, { cluster, ...settings }, options);
      const status = await runInSequence(session, options, settings ? [update, rotate] : [rotate]);
      return detach && status === 'open' ? 'succeeded' : status;
    },
  );

  addSubcommand<{ rotate?: boolean }>(
    runtime,
    swarm,
    'unlock-key',
    {
      summary: 'Show or rotate the unlock key; this is saved in the audit log',
      isAction: true,
      examples: ['swarm unlock-key -q', 'swarm unlock-key --rotate'],
    },
    (command) => command.option('--rotate', 'rotate the unlock key first'),
    async (session, _, options) => {
      const cluster = (await resolveCluster(session)).id;
      return revealSecret(session, options, {
        name: 'unlock key',
        rotate: () =>
          runAction(session, RotateUnlockKeyDocument, { cluster }, options, () =>
            session.quiet ? [] : ['Successfully rotated manager unlock key.', ''],
          ),
        reveal: () => performAction(session, RevealUnlockKeyDocument, { cluster }, options, { secret: true }),
        lines: (operation, { unlockKey, operation: initialOperation }) => {
          const isFirst = options.idempotencyKey === undefined && initialOperation.state === 'SUCCEEDED';
          if (unlockKey === null && isFirst)
            throw new CliError(
              'failed',
              'AUTOLOCK_OFF',
              'Autolock is off, so there is no unlock key.',
              'Turn it on: skep swarm update --autolock',
            );
          if (unlockKey === null) throw secretAlreadyShownError(operation.id);
          return session.quiet
            ? [unlockKey]
            : [
                'To unlock a swarm manager after it restarts, run the `skep swarm unlock`',
                'command and provide the following key:',
                '',
                `    ${unlockKey}`,
                '',
              ];
        },
      });
    },
  );

  addSubcommand<{ host?: string[]; unlockKeyFile?: string }>(
    runtime,
    swarm,
    'unlock',
    {
      summary: 'Unlock restarted managers; Skep gets the key from an unlocked manager',
      isAction: true,
      examples: ['swarm unlock --host cloud02', 'swarm unlock --host cloud01 --unlock-key-file - < key'],
    },
    (command) =>
      command
        .option('--host <host>', 'host to unlock; may be repeated; default: --on', collectText)
        .option(
          '--unlock-key-file <file>',
          'file with the unlock key, needed if all managers are locked; - reads standard input',
        ),
    async (session, _, options) => {
      const hosts = await resolveHostsOrSelected(session, options.host);
      const unlockKey = options.unlockKeyFile === undefined ? undefined : readKey(options.unlockKeyFile);
      const input = { hosts: hosts.map(({ id }) => id), unlockKey };
      return runAction(session, UnlockHostsDocument, input, options, () => hosts.map(({ name }) => name));
    },
  );
};
