// Actions on hosts, other than creating and joining swarms.
import {
  ForgetHostDocument,
  LeaveSwarmDocument,
  ReleaseHostDocument,
  RenameHostDocument,
  RevokeHostDocument,
} from '../../generated/documents.ts';
import { type Action, createAction } from '../actions/action.ts';
import type { RequestFn } from '../live/transport.ts';
import { formatItemNames, plural } from '../ui/format.ts';
import type { HostSummary } from './state.ts';

/** Returns the text that the user must type to confirm. */
const getConfirmationText = (hosts: readonly HostSummary[]): string | null =>
  hosts.length === 1 ? (hosts[0]?.hostname ?? hosts[0]?.name ?? null) : plural(hosts.length, 'host');

/** Whether no swarm lists any of these hosts, in which case no swarm can approve their leaving. */
export const isOrphaned = (hosts: readonly HostSummary[]): boolean =>
  hosts.every(({ swarm }) => swarm?.membership === 'ORPHANED');

export const leaveSwarmAction = (request: RequestFn, hosts: readonly HostSummary[], force: boolean): Action =>
  createAction(
    request,
    LeaveSwarmDocument,
    { hosts: hosts.map(({ id }) => id), force },
    {
      title: 'Leave swarm',
      subject: formatItemNames(hosts, 'host'),
      question: `Make ${formatItemNames(hosts, 'host')} leave the swarm`,
      meaning: force
        ? 'Docker leaves at once. No swarm lists this host.'
        : 'Managers are demoted first. The node stays in the list as Down until you remove it.',
      confirm: getConfirmationText(hosts),
    },
  );

export const renameHostAction = (request: RequestFn, { id, name }: HostSummary, newName: string): Action =>
  createAction(
    request,
    RenameHostDocument,
    { id, name: newName },
    {
      title: 'Rename',
      subject: name,
      meaning: 'Only Skep uses this name. The hostname does not change.',
    },
  );

/** @param engine the new engine to bind the host to, or null to keep the current one. */
export const releaseHostAction = (
  request: RequestFn,
  { id, name, quarantine }: HostSummary,
  engine: string | null,
): Action =>
  createAction(
    request,
    ReleaseHostDocument,
    { id, engine },
    {
      title: 'Release from quarantine',
      subject: name,
      question: `Release ${name} from quarantine`,
      meaning:
        quarantine?.reason === 'KEY_USED_TWICE'
          ? 'Skep accepts the agent again. If its key was copied, revoke the host and add it again instead.'
          : 'Skep accepts the agent again.',
    },
  );

export const revokeHostAction = (request: RequestFn, host: HostSummary): Action =>
  createAction(
    request,
    RevokeHostDocument,
    { id: host.id },
    {
      title: 'Revoke',
      subject: `the host ${host.name}`,
      meaning:
        'Skep disconnects the agent and refuses it from now on. Docker and the swarm are not affected. To use the host again, add it again.',
      confirm: getConfirmationText([host]),
    },
  );

export const forgetHostAction = (request: RequestFn, host: HostSummary): Action =>
  createAction(
    request,
    ForgetHostDocument,
    { id: host.id },
    {
      title: 'Forget',
      subject: `the host ${host.name}`,
      meaning: 'It disappears from the list. The audit log keeps its records.',
      confirm: getConfirmationText([host]),
    },
  );
