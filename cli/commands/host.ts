// `skep host`: manages the machines that run an agent, whether or not they are in a swarm.

import type { Command } from 'commander';
import { fullAccessNotice, restrictedRefusals } from '../../shared/allow-presets.ts';
import { isLocalOnly, localOnlyWarning } from '../../shared/local-only.ts';
import { toSingleLine } from '../../shared/printable.ts';
import { quoteForShell, sh } from '../../shared/shell-quote.ts';
import { addGroup, addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import {
  AddHostsDocument,
  CreateEnrolmentDocument,
  EnrolmentsDocument,
  ForgetHostDocument,
  type HostFieldsFragment,
  RejectedAgentsDocument,
  ReleaseHostDocument,
  RenameHostDocument,
  RevokeHostDocument,
  UpdateAgentsDocument,
} from '../generated/documents.ts';
import { type Column, capitalize, formatTimeAgo, formatTimeFor, printList } from '../output/print.ts';
import { checkSecretOutput, outputSecret } from '../output/secret-output.ts';
import { fetchAllHosts, getHostAddress, resolveHost, resolveHostToRemove } from '../resolve-names.ts';
import { listTargetNames, performAction, reportResult, runAction } from '../run-action.ts';
import type { Session } from '../session.ts';
import { collectText, parseDuration, parsePositiveCount } from '../values.ts';
import { addHostDisk } from './host-disk.ts';
import { addHostInspect, formatHostStatus } from './host-inspect.ts';
import {
  addJoinLineOptions,
  formatJoinSettings,
  type JoinLineOptions,
  toJoinInput,
  toWholeMinutes,
} from './host-join-line.ts';
import { printRemovedHosts, resolveHostToRevoke } from './host-removed.ts';
import { addHostReplace } from './host-replace.ts';

const columns: Column<HostFieldsFragment>[] = [
  ['ID', ({ id }) => id],
  ['NAME', ({ name }) => name],
  ['STATUS', formatHostStatus],
  ['ADDRESS', (host) => getHostAddress(host) ?? ''],
  ['ENGINE', ({ engine }) => engine?.version ?? ''],
  [
    'SWARM',
    // Shows only the first sentence, such as "Swarm certificates have expired".
    ({ swarm, status, retiredAt }) => {
      if (!swarm || (retiredAt && status !== 'CONNECTED')) return '';
      return swarm.localState === 'ERROR' && swarm.error
        ? `Error: ${swarm.error.split('. ')[0]}`
        : capitalize(swarm.localState);
    },
  ],
  [
    'NODE',
    ({ node }) => (node ? `${node.hostname} (${node.role.toLowerCase()} of ${node.cluster.name})` : ''),
  ],
  ['AGENT', ({ agentVersion }) => agentVersion ?? ''],
  ['SEEN', ({ status, lastSeenAt }) => (status === 'CONNECTED' ? 'now' : formatTimeAgo(lastSeenAt))],
];

/** Extracts the URL that the agent connects to from the command that the server returned. */
const parseServerUrl = (command: string | null | undefined): string =>
  /--server (\S+)/.exec(command ?? '')?.[1] ?? 'wss://SERVER/agent';

/** The warning for a host in a cluster omits the id of its line, because everyone in that cluster can read it. */
const printRevokeCommand = async (session: Session, hostId: string, warning: string): Promise<void> => {
  // The caller may lack host:enrol, and the warning already says what to do then.
  const { enrolments } = await session
    .request(EnrolmentsDocument, { onlyOpen: true })
    .catch(() => ({ enrolments: [] }));
  const line = enrolments.find(({ hosts }) => hosts.some(({ id }) => id === hostId));
  if (line && !warning.includes(line.id))
    session.err(sh`To revoke the install command: skep enrolment revoke ${line.id}`);
};

export const addHost = (runtime: CliRuntime, program: Command): void => {
  const host = addGroup(program, 'host', 'Manage hosts');

  addSubcommand<{ removed?: boolean }>(
    runtime,
    host,
    'ls',
    {
      summary: 'List hosts',
      aliases: ['list'],
      examples: ['host ls', 'host ls --removed', 'host ls --format json'],
    },
    (command) => command.option('--removed', 'list the ephemeral hosts that were removed and may return'),
    async (session, _, { removed }) => {
      if (removed) return printRemovedHosts(session).then(() => 'succeeded');
      const hosts = await fetchAllHosts(session);
      printList(session, hosts, columns);
      if (hosts.length === 0) session.hint('Add a host: skep host add');
      for (const { name, quarantine } of hosts)
        if (quarantine)
          session.err(
            `Host ${toSingleLine(name)} is in quarantine: ${quarantine.message}. If this is the right machine, run: skep host release ${quoteForShell(name)}${quarantine.reason === 'ENGINE_CHANGED' ? ', with --engine ID if you reinstalled Docker' : ''}`,
          );
      // Older servers do not support this query.
      const rejected = await session
        .request(RejectedAgentsDocument, {})
        .catch(() => ({ rejectedAgents: [] }));
      for (const { hostname, sourceAddress, message, remedy, at } of rejected.rejectedAgents)
        session.err(
          `Rejected ${formatTimeAgo(at)}: ${toSingleLine(hostname)} (${sourceAddress}): ${message}; ${remedy}`,
        );
      return 'succeeded';
    },
  );

  addHostInspect(runtime, host);

  addSubcommand<JoinLineOptions & { hosts?: number; for?: number; allow?: string[]; output?: string }>(
    runtime,
    host,
    'add [name]',
    {
      summary: 'Print the command that installs the agent on a host, or updates it',
      isAction: true,
      examples: [
        'host add --allow full',
        'host add --allow full --hosts 20 --for 8h',
        'host add --join --label-add pool=web --ephemeral 10m --for 365d',
        'host add cloud04 --allow services:privileged --output install.sh',
      ],
    },
    (command) =>
      addJoinLineOptions(command)
        .option(
          '--hosts <number>',
          'how many hosts can use the install command (default 1, or 100 with --join)',
          parsePositiveCount,
        )
        .option(
          '--for <duration>',
          'how long the install command is valid, such as 8h (default 15m)',
          parseDuration,
        )
        .option(
          '--allow <rights>',
          'what these hosts allow: full (gives the server root on them), restricted or read-only; or add services, services:privileged, services:engine, exec, update, volumes',
          collectText,
        )
        .option('-o, --output <file>', 'write the install command to a file that only you can read'),
    async (session, [name], { hosts, for: seconds, allow, ...options }) => {
      checkSecretOutput(session, options.output);
      const maxDays = options.join ? 366 : 7;
      const minutes = seconds === undefined ? undefined : toWholeMinutes(session, '--for', seconds, maxDays);
      const input = { name, hosts, minutes, allow, join: await toJoinInput(session, options) };
      const result = await performAction(session, AddHostsDocument, input, options, { secret: true });
      return reportResult(session, result, (_, { installCommand, enrolment }) =>
        outputSecret(
          session,
          installCommand ?? null,
          options.output,
          [
            `Run this as root on ${hosts === undefined && !options.join ? 'the host' : `each host, at most ${hosts ?? enrolment?.hostsLeft}`}. Valid until ${formatTimeFor(session.isPretty.err, enrolment?.expiresAt)}.`,
            ...(enrolment?.join
              ? [
                  `Each host joins ${formatJoinSettings(enrolment.join)} as a worker.`,
                  'Keep this command secret: anyone who has it can add a worker, and read the secrets of its tasks.',
                ]
              : []),
            sh`To revoke the install command: skep enrolment revoke ${enrolment?.id ?? 'ID'}`,
            ...(allow?.length
              ? []
              : [
                  `New hosts will refuse ${restrictedRefusals}.`,
                  'To allow only moves, as with skep decommission --move-data, add --allow volumes.',
                  `To allow all of these, add --allow full. ${fullAccessNotice}`,
                ]),
          ],
          isLocalOnly(installCommand)
            ? [`${localOnlyWarning.title}. ${localOnlyWarning.remedy} (LOCAL_ONLY)`]
            : [],
        ),
      );
    },
  );

  addSubcommand<{ output?: string }>(
    runtime,
    host,
    'enrol [name]',
    {
      summary: 'Create a one-time secret for an agent that you start yourself; valid for 15 minutes',
      isAction: true,
      examples: ['host enrol cloud04 --output enrolment', 'host enrol -q > enrolment'],
    },
    (command) =>
      command.option('-o, --output <file>', 'write the secret to a new file that only you can read'),
    async (session, [name], options) => {
      checkSecretOutput(session, options.output);
      const result = await performAction(session, CreateEnrolmentDocument, { name }, options, {
        secret: true,
      });
      return reportResult(session, result, (_, { secret, enrolment, command }) =>
        outputSecret(session, secret, options.output, [
          `Valid for one agent until ${formatTimeFor(session.isPretty.err, enrolment?.expiresAt)}.`,
          'Save it on the host in a file that only root can read, and start the agent:',
          sh`    SKEP_AGENT_SERVER=${parseServerUrl(command)} SKEP_AGENT_ENROLMENT_FILE=FILE skep-agent`,
          `Or run this in a checkout of Skep, with the file as standard input: ${command}`,
        ]),
      );
    },
  );

  addSubcommand(
    runtime,
    host,
    'rename <host> <name>',
    { summary: 'Rename a host', isAction: true, examples: ['host rename cloud02 rack7-2'] },
    noOptions,
    async (session, [ref = '', name = ''], options) => {
      const { id } = await resolveHost(session, ref);
      return runAction(session, RenameHostDocument, { id, name }, options, () => [name]);
    },
  );

  addSubcommand(
    runtime,
    host,
    'update [host...]',
    {
      summary: 'Update agents to the version of the server, one by one',
      isAction: true,
      examples: ['host update', 'host update cloud02 cloud03'],
    },
    noOptions,
    async (session, refs, options) => {
      const selected = await Promise.all(refs.map((ref) => resolveHost(session, ref)));
      const hosts = selected.length === 0 ? undefined : selected.map(({ id }) => id);
      return runAction(session, UpdateAgentsDocument, { hosts }, options, listTargetNames);
    },
  );

  addSubcommand(
    runtime,
    host,
    'forget <host>',
    { summary: 'Remove a host from the list', isAction: true, examples: ['host forget cloud04'] },
    noOptions,
    async (session, [ref = ''], options) => {
      const { id, name } = await resolveHostToRemove(session, ref);
      return runAction(session, ForgetHostDocument, { id }, options, () => [name]);
    },
  );

  addSubcommand(
    runtime,
    host,
    'revoke <host>',
    {
      summary: 'Disconnect the agent of a host and refuse it from now on',
      isAction: true,
      examples: ["host revoke cloud04 --reason 'its key was copied'"],
    },
    noOptions,
    async (session, [ref = ''], options) => {
      const { id, name } = await resolveHostToRevoke(session, ref);
      const result = await performAction(session, RevokeHostDocument, { id }, options);
      const status = await reportResult(session, result, () => [name]);
      const warning = result.operation.warnings.find(({ code }) => code === 'OPEN_ENROLMENTS');
      if (warning) await printRevokeCommand(session, id, warning.message);
      return status;
    },
  );

  addSubcommand<{ engine?: string }>(
    runtime,
    host,
    'release <host>',
    {
      summary: 'Release a host from quarantine',
      isAction: true,
      examples: [
        "host release cloud04 --reason 'the clone is stopped'",
        "host release cloud04 --engine 7f3c… --reason 'Docker was reinstalled'",
      ],
    },
    (command) => command.option('--engine <id>', 'accept this new engine id, after Docker was reinstalled'),
    async (session, [ref = ''], { engine, ...options }) => {
      const { id, name } = await resolveHost(session, ref);
      return runAction(session, ReleaseHostDocument, { id, engine }, options, () => [name]);
    },
  );
  addHostReplace(runtime, host);
  addHostDisk(runtime, host);
};
