// `skep repo add` and `skep repo update`. Tokens and the values of variables are never passed as arguments.
import { type Command, Option } from 'commander';
import { needsHostKeys } from '../../shared/git-url.ts';
import { usageError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import {
  AddRepositoryDocument,
  type AddRepositoryMutation,
  type DeployKeyType,
  type OperationFieldsFragment,
  UpdateRepositoryDocument,
} from '../generated/documents.ts';
import { formatHead } from '../output/format-repository.ts';
import { checkSecretOutput, outputSecret } from '../output/secret-output.ts';
import { resolveCluster, resolveRepository } from '../resolve-names.ts';
import { performAction, reportResult } from '../run-action.ts';
import type { Session } from '../session.ts';
import { readStoredVariables } from '../stack-source.ts';
import {
  collectText,
  parseDuration,
  parseEnum,
  readDocument,
  readKey,
  readOrPromptPassword,
} from '../values.ts';
import { chooseHostKeys, type HostKeyOptions } from './repo-host-keys.ts';

type SettingOptions = HostKeyOptions & {
  branch?: string;
  interval?: number;
  username?: string;
  password?: string;
  passwordStdin?: boolean;
  caFile?: string;
  deployKeyType?: DeployKeyType;
  variablesFile?: string[];
  skipCheck?: boolean;
  webhookSecretFile?: string;
  output?: string;
};
type UpdateOptions = SettingOptions & {
  url?: string;
  unset?: string[];
  removeCredentials?: boolean;
  removeCa?: boolean;
  scanHostKeys?: boolean;
  rotateDeployKey?: boolean;
  rotateWebhookSecret?: boolean;
};

const addSettingOptions = (command: Command): Command =>
  command
    .option('--branch <branch>', 'branch to follow, or a full ref such as refs/tags/v1')
    .option('--interval <duration>', 'time between two polls; at first 1m', parseDuration)
    .option('-u, --username <name>', 'user name for HTTPS')
    .option('--password-stdin', 'read the token for HTTPS from standard input')
    // It is declared only so that it can be rejected with an explanation.
    .addOption(new Option('-p, --password <password>').hideHelp())
    .option('--ca-file <file>', 'certificate of your own CA, for HTTPS')
    .option('--host-key <fingerprint>', 'SSH host key to trust: SHA256:…; may be repeated', collectText)
    .addOption(
      new Option('--host-keys-file <file>', 'SSH host keys to trust, as ssh-keyscan prints them').conflicts(
        'hostKey',
      ),
    )
    .option(
      '--deploy-key-type <type>',
      'ed25519 or rsa; a key of another type is replaced',
      parseEnum<DeployKeyType>('ED25519', 'RSA'),
    )
    .option('--variables-file <file>', 'store the variables of a .env file; may be repeated', collectText)
    .option('--skip-check', 'save also if the branch cannot be read now')
    .option('--output <file>', 'write the webhook secret to this new file');

const readSettings = async (session: Session, options: SettingOptions, showsSecret: boolean) => {
  const { branch, interval, username, passwordStdin, caFile, variablesFile, skipCheck, output } = options;
  if (options.password !== undefined)
    throw usageError(
      'Other users of this machine can see a token in arguments.',
      'Pipe it: --password-stdin',
    );
  const files = [
    caFile,
    options.hostKeysFile,
    options.webhookSecretFile,
    ...(variablesFile ?? []),
    passwordStdin && '-',
  ];
  if (files.filter((path) => path === '-').length > 1)
    throw usageError('Only one file can come from standard input.');
  if (output !== undefined && !showsSecret)
    throw usageError('--output is for a new webhook secret.', 'Add --webhook or --rotate-webhook-secret');
  checkSecretOutput(session, output);
  const password = passwordStdin ? await readOrPromptPassword('-', 'Token: ', false) : undefined;
  if (password?.trim() === '') throw usageError('There is no token in standard input.');
  return {
    branch,
    intervalSeconds: interval === undefined ? undefined : Math.ceil(interval),
    username,
    password,
    deployKeyType: options.deployKeyType,
    caCertificate: caFile === undefined ? undefined : readDocument(caFile),
    variables: readStoredVariables(variablesFile),
    skipCheck,
  };
};

const formatSaved = (
  session: Session,
  {
    repository,
    webhookSecret,
    operation,
  }: Omit<AddRepositoryMutation['addRepository'], 'operation'> & { operation: OperationFieldsFragment },
  {
    showsSecret,
    showsUrl = showsSecret,
    output,
  }: { showsSecret: boolean; showsUrl?: boolean; output: string | undefined },
): string[] => {
  const name = operation.targets[0]?.name ?? '';
  const secretLines = showsSecret ? outputSecret(session, webhookSecret, output, []) : [];
  if (session.quiet) return showsSecret ? secretLines : [name];
  const hasNewKey = operation.warnings.some(({ code }) => code === 'DEPLOY_KEY_NEEDED');
  const isUnfetched = hasNewKey || operation.warnings.some(({ code }) => code === 'REPOSITORY_NOT_FETCHED');
  const wasFetched = repository?.head && operation.steps.length > 0 && !isUnfetched;
  return [
    wasFetched ? `${name} is at ${formatHead(repository)}` : name,
    ...(hasNewKey && repository ? [`Deploy key:      ${repository.deployKey}`] : []),
    ...(showsUrl && repository ? [`Webhook URL:     ${repository.webhookUrl}`] : []),
    ...secretLines.map((secret) => `Webhook secret:  ${secret}`),
  ];
};

const hasHostKeyOption = ({ hostKey, hostKeysFile }: HostKeyOptions): boolean =>
  hostKey !== undefined || hostKeysFile !== undefined;

export const addRepoAdd = (runtime: CliRuntime, repo: Command): Command =>
  addSubcommand<SettingOptions & { webhook?: boolean }>(
    runtime,
    repo,
    'add <name> <url>',
    {
      summary: 'Add a git repository; for SSH, print its deploy key',
      isAction: true,
      aliases: ['create'],
      examples: [
        'repo add infra git@github.com:example/infra.git',
        'repo add infra https://github.com/example/infra.git --password-stdin --webhook < token.txt',
      ],
    },
    (command) => addSettingOptions(command).option('--webhook', 'print the URL and secret for a webhook'),
    async (session, [name = '', url = ''], options) => {
      const showsSecret = options.webhook === true;
      const settings = await readSettings(session, options, showsSecret);
      const { id: cluster } = await resolveCluster(session);
      const hostKeys =
        needsHostKeys(url) || hasHostKeyOption(options)
          ? await chooseHostKeys(session, { cluster, url }, options)
          : undefined;
      const input = { cluster, name, url, hostKeys, ...settings };
      const result = await performAction(session, AddRepositoryDocument, input, options, { secret: true });
      return reportResult(session, result, (operation, payload) =>
        formatSaved(session, { ...payload, operation }, { showsSecret, output: options.output }),
      );
    },
  );

export const addRepoUpdate = (runtime: CliRuntime, repo: Command): Command =>
  addSubcommand<UpdateOptions>(
    runtime,
    repo,
    'update <repository>',
    {
      summary: 'Change a git repository, its credentials or its variables',
      isAction: true,
      examples: [
        'repo update infra --variables-file production.env --unset OLD_PASSWORD',
        'repo update infra --branch release --dry-run',
        'repo update infra --password-stdin < token.txt',
        'repo update infra --scan-host-keys',
      ],
    },
    (command) =>
      addSettingOptions(command)
        .option('--url <url>', 'new URL; another host gets none of the saved credentials')
        .option('--unset <name>', 'remove a variable; may be repeated', collectText)
        .addOption(
          new Option('--remove-credentials', 'remove user name and token').conflicts([
            'username',
            'passwordStdin',
          ]),
        )
        .addOption(new Option('--remove-ca', 'trust the CAs of the system again').conflicts('caFile'))
        .option('--scan-host-keys', 'show the current SSH host keys, and trust them if you confirm')
        .option('--rotate-deploy-key', 'replace the deploy key, and print the new one')
        .option('--rotate-webhook-secret', 'replace the webhook secret, and print the new one')
        .addOption(
          new Option(
            '--webhook-secret-file <file>',
            'use this webhook secret, such as a signing token of GitLab',
          ).conflicts('rotateWebhookSecret'),
        ),
    async (session, [reference = ''], options) => {
      const { url, unset: unsetVariables, rotateDeployKey, rotateWebhookSecret, webhookSecretFile } = options;
      const showsSecret = rotateWebhookSecret === true;
      const settings = await readSettings(session, options, showsSecret);
      const { id: cluster } = await resolveCluster(session);
      const current = await resolveRepository(session, cluster, reference);
      const hasNewHostKeys =
        options.scanHostKeys || hasHostKeyOption(options) || needsHostKeys(url ?? '', current.url);
      const changes = {
        ...settings,
        ...(options.removeCredentials && { username: '', password: '' }),
        ...(options.removeCa && { caCertificate: '' }),
        url,
        unsetVariables,
        rotateDeployKey,
        rotateWebhookSecret,
        webhookSecret: webhookSecretFile === undefined ? undefined : readKey(webhookSecretFile, 'secret'),
        hostKeys: hasNewHostKeys
          ? await chooseHostKeys(session, { cluster, url: url ?? current.url }, options)
          : undefined,
      };
      if (Object.values(changes).every((value) => value === undefined))
        throw usageError('There is nothing to change.', 'See: skep repo update --help');
      const input = { cluster, repository: current.id, ...changes };
      const result = await performAction(session, UpdateRepositoryDocument, input, options, { secret: true });
      return reportResult(session, result, (operation, payload) =>
        formatSaved(
          session,
          { ...payload, operation },
          { showsSecret, showsUrl: showsSecret || webhookSecretFile !== undefined, output: options.output },
        ),
      );
    },
  );
