// `skep enrolment`: lists, confirms and revokes the install commands and secrets that `skep host add` and `enrol` create.

import type { Command } from 'commander';
import { mayManageEnrolments } from '../../shared/enrolment-access.ts';
import { formatNamesOrCount } from '../../shared/wording.ts';
import { CliError, usageError } from '../cli-error.ts';
import { addGroup, addSubcommand, type CliRuntime } from '../command.ts';
import {
  ConfirmEnrolmentsDocument,
  EnrolmentsDocument,
  type EnrolmentsQuery,
  RevokeEnrolmentDocument,
  WhoamiDocument,
} from '../generated/documents.ts';
import { creatorColumn } from '../output/creator-column.ts';
import { type Column, capitalize, formatTimeAgo, printList } from '../output/print.ts';
import { runAction } from '../run-action.ts';
import { runForEach } from '../run-sequence.ts';
import { readSecret } from '../values.ts';
import { formatJoinSettings } from './host-join-line.ts';

/** The limit of the query `enrolments`. */
const maxListed = 1_000;

const columns: Column<EnrolmentsQuery['enrolments'][number]>[] = [
  ['ID', ({ id }) => id],
  ['NAME', ({ hostName }) => hostName ?? ''],
  ['STATE', ({ state }) => capitalize(state)],
  creatorColumn,
  ['CREATED', ({ createdAt }) => formatTimeAgo(createdAt)],
  ['EXPIRES', ({ expiresAt }) => expiresAt],
  [
    'USES LEFT',
    ({ state, hostsLeft, expiresAt }) =>
      String(
        state === 'OPEN' || (state === 'SUSPENDED' && Date.parse(expiresAt) > Date.now()) ? hostsLeft : 0,
      ),
  ],
  ['JOINS', ({ join }) => (join ? formatJoinSettings(join) : '')],
  [
    'HOSTS',
    ({ hosts }) =>
      formatNamesOrCount(
        hosts.map(({ name }) => name),
        'host',
      ),
  ],
];

/** A secret starts with the id of its enrolment, so the rest of it never has to leave this process. */
const extractIds = (text: string): string[] =>
  [...text.matchAll(/skep_enr_([0-9a-f]{12})/g)].map(([, id = '']) => id);

const toReferences = (arg: string): string[] => (extractIds(arg).length > 0 ? extractIds(arg) : [arg]);

const readIds = (path: string): string[] => {
  const ids = extractIds(readSecret(path).toString());
  if (ids.length === 0)
    throw usageError(
      `${path === '-' ? 'Standard input' : path} contains no install command or enrolment secret.`,
      'A secret starts with skep_enr_. Decode encoded user data first, or use the id from skep enrolment ls',
    );
  return ids;
};

export const addEnrolment = (runtime: CliRuntime, program: Command): void => {
  const enrolment = addGroup(program, 'enrolment', 'List, confirm and revoke install commands').alias(
    'enrollment',
  );

  addSubcommand<{ all?: boolean }>(
    runtime,
    enrolment,
    'ls',
    {
      summary: 'List the install commands that can still add hosts',
      aliases: ['list'],
      examples: ['enrolment ls', 'enrolment ls --all --format json'],
    },
    (command) => command.option('-a, --all', 'also list used, expired and revoked install commands'),
    async (session, _, { all = false }) => {
      const { enrolments } = await session.request(EnrolmentsDocument, { onlyOpen: !all });
      if (
        enrolments.length === 0 &&
        !mayManageEnrolments((await session.request(WhoamiDocument, {})).viewer.grants ?? [])
      )
        throw new CliError(
          'denied',
          'FORBIDDEN',
          'Listing install commands requires the permission host:enrol for all clusters.',
          'Use a key or an account that is not limited to clusters',
        );
      const hasJoins = enrolments.some(({ join }) => join);
      printList(
        session,
        enrolments,
        columns.filter(([title]) => hasJoins || title !== 'JOINS'),
      );
      if (enrolments.length === maxListed)
        session.err(`Only the newest ${maxListed} install commands are listed.`);
      if (enrolments.length === 0 && !all)
        session.hint('List install commands that have ended: skep enrolment ls --all');
      if (enrolments.some(({ state }) => state === 'SUSPENDED'))
        session.hint(
          'Suspended install commands add no hosts. Revoke any that must stay revoked, then run: skep enrolment confirm --all',
        );
      return 'succeeded';
    },
  );

  addSubcommand<{ all?: boolean }>(
    runtime,
    enrolment,
    'confirm [enrolment...]',
    {
      summary: 'Let install commands that a restore has suspended add hosts again',
      isAction: true,
      examples: ['enrolment confirm --all', 'enrolment confirm 3f9a1c07b2e4'],
    },
    (command) => command.option('-a, --all', 'confirm every suspended install command'),
    async (session, args, { all = false, ...options }) => {
      if (all === args.length > 0)
        throw usageError(
          'Either name install commands, or use --all.',
          'List install commands: skep enrolment ls',
        );
      const input = all ? {} : { ids: args.flatMap(toReferences) };
      return runAction(session, ConfirmEnrolmentsDocument, input, options, ({ targets }) =>
        targets.map((target) => target.id ?? target.name),
      );
    },
  );

  addSubcommand<{ fromFile?: string }>(
    runtime,
    enrolment,
    'revoke [enrolment...]',
    {
      summary: 'Revoke install commands by name or id (at least 4 characters); their hosts stay',
      isAction: true,
      examples: [
        "enrolment revoke 3f9a1c07b2e4 --reason 'it was in a log'",
        'enrolment revoke --from-file user-data.yml',
      ],
    },
    (command) =>
      command.option(
        '--from-file <file>',
        'revoke every install command or secret in this file; - reads standard input',
      ),
    async (session, args, { fromFile, ...options }) => {
      if (args.some((arg) => arg.trim() === ''))
        throw usageError(
          'The id or name of an install command is empty.',
          'List install commands: skep enrolment ls',
        );
      // A secret that was pasted as an argument is exposed already, so refusing it would only leave it valid.
      const named = args.flatMap(toReferences);
      const references = [...new Set([...named, ...(fromFile === undefined ? [] : readIds(fromFile))])];
      if (references.length === 0)
        throw usageError(
          'Name an install command, or use --from-file.',
          'List install commands: skep enrolment ls',
        );
      return runForEach(session, references, options, (id, actionOptions) =>
        runAction(session, RevokeEnrolmentDocument, { id }, actionOptions, ({ targets }) =>
          targets.map((target) => target.id ?? target.name),
        ),
      );
    },
  );
};
