// Dialogs that save and remove a registry's credentials in one or more clusters.
import { labelMessage } from '../ui/label-message.ts';
import '../style/form.css';
import '../style/guide.css';
import { useState } from 'react';
import { RemoveRegistryLoginDocument, SaveRegistryLoginDocument } from '../../generated/documents.ts';
import { type Action, createAction, findPermission } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { combineActions } from '../actions/combine-actions.ts';
import { useSituation } from '../frame/situation.tsx';
import { useRequest } from '../live/live.tsx';
import { RequestError, type RequestFn } from '../live/transport.ts';
import { Checkbox, TextField } from '../ui/field.tsx';
import { CheckboxList } from '../ui/list-fields.tsx';
import { showMessage } from '../ui/message.tsx';

/** The saved credentials of one registry, across clusters. */
export type Registry = {
  /** The registry's name. */
  id: string;
  usernames: readonly string[];
  clusters: readonly string[];
  savedAt: string;
};

const dockerHub = 'docker.io';

type RegistryLogin = { registry: string; username: string; updateServices: boolean };

/** The password is sent only with the real request, because a dry run does not check it. */
const createSaveAction = (
  request: RequestFn,
  input: RegistryLogin & { cluster: string },
  { password, edits }: { password: string; edits: number },
  details: Pick<Action, 'title' | 'subject' | 'meaning'>,
): Action => ({
  ...details,
  permission: findPermission(SaveRegistryLoginDocument),
  key: JSON.stringify([input, edits]),
  run: async (args) => {
    const sentPassword = args.dryRun ? 'unknown' : password;
    const { act } = await request(SaveRegistryLoginDocument, {
      input: { ...input, password: sentPassword, ...args, ...(args.dryRun ? {} : { waitSeconds: 45 }) },
    });
    // Throwing keeps the dialog open, so that the user can correct a password that the registry rejected.
    if (!args.dryRun && act.failure) throw new RequestError([act.failure]);
    return act;
  },
});

const ClusterFields = ({
  label,
  clusterIds,
  selectedIds,
  onChange,
}: {
  label: string;
  /** The clusters to choose from. */
  clusterIds: readonly string[];
  selectedIds: readonly string[];
  onChange: (clusters: readonly string[]) => void;
}) => {
  const { clusters } = useSituation();
  if (clusterIds.length < 2) return null;
  return (
    <fieldset>
      <legend>{label}</legend>
      <div className="checks cols">
        <CheckboxList
          items={clusters.filter(({ id }) => clusterIds.includes(id))}
          selected={selectedIds}
          onChange={onChange}
        />
      </div>
    </fieldset>
  );
};

/** @param saved the existing credentials, or null to add a registry. */
export const SaveRegistryDialog = ({ saved, onClose }: { saved: Registry | null; onClose: () => void }) => {
  const request = useRequest();
  const allClusterIds = useSituation().clusters.map(({ id }) => id);
  const [registry, setRegistry] = useState(saved?.id ?? '');
  const [username, setUsername] = useState(saved?.usernames[0] ?? '');
  const [passwordDraft, setPasswordDraft] = useState({ password: '', edits: 0 });
  const [clusters, setClusters] = useState(saved?.clusters ?? allClusterIds);
  const [updateServices, setUpdateServices] = useState(false);
  const login = { registry: registry.trim() || dockerHub, username: username.trim(), updateServices };
  const details = {
    title: 'Save',
    subject: `credentials for ${login.registry}`,
    meaning: 'Skep signs in once before it saves them. It never shows the password again.',
  };
  const action = combineActions(
    clusters.map((cluster) => createSaveAction(request, { cluster, ...login }, passwordDraft, details)),
    details,
  );
  return (
    <ActionDialog
      action={action}
      incompleteReason={
        (login.username === '' && 'Enter a user name.') ||
        (passwordDraft.password === '' && 'Enter a password or token.') ||
        (clusters.length === 0 && 'Select at least one cluster.')
      }
      onStart={({ warnings }) => {
        if (warnings.length > 0)
          showMessage(
            `Saved. ${warnings.map(({ message }) => `${labelMessage('Warning', message)}.`).join(' ')}`,
            null,
          );
      }}
      onClose={onClose}
    >
      {!saved && (
        <TextField
          label="Registry"
          placeholder={dockerHub}
          hint="As images name it, such as registry.example.org:5000. Empty: Docker Hub"
          spellCheck={false}
          value={registry}
          onChange={setRegistry}
          data-focus
        />
      )}
      <TextField
        label="User name"
        spellCheck={false}
        value={username}
        onChange={setUsername}
        required
        maxLength={255}
      />
      <TextField
        label="Password or access token"
        hint="It only needs to read images."
        type="password"
        autoComplete="new-password"
        value={passwordDraft.password}
        onChange={(password) => setPasswordDraft({ password, edits: passwordDraft.edits + 1 })}
        required
        data-focus
      />
      <ClusterFields
        label="Clusters that use them"
        clusterIds={allClusterIds}
        selectedIds={clusters}
        onChange={setClusters}
      />
      <Checkbox
        label="Also give them to services that run"
        text="Their tasks do not restart."
        isOn={updateServices}
        onChange={setUpdateServices}
      />
    </ActionDialog>
  );
};

export const RemoveRegistryDialog = ({ saved, onClose }: { saved: Registry; onClose: () => void }) => {
  const request = useRequest();
  const [clusters, setClusters] = useState(saved.clusters);
  const details = {
    title: 'Remove',
    subject: `credentials for ${saved.id}`,
    meaning: 'Services keep those that they have, so change the password at the registry too.',
  };
  const action = combineActions(
    clusters.map((cluster) =>
      createAction(request, RemoveRegistryLoginDocument, { cluster, registry: saved.id }, details),
    ),
    details,
  );
  return (
    <ActionDialog
      action={action}
      incompleteReason={clusters.length === 0 && 'Select at least one cluster.'}
      onClose={onClose}
    >
      <ClusterFields
        label="Remove from"
        clusterIds={saved.clusters}
        selectedIds={clusters}
        onChange={setClusters}
      />
    </ActionDialog>
  );
};
