// Saving credentials for a registry, and removing them, in one cluster or several.
import '../style/form.css';
import '../style/guide.css';
import { useState } from 'react';
import { RemoveRegistryLoginDocument, SaveRegistryLoginDocument } from '../../generated/documents.ts';
import { type Action, createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { combineActions } from '../actions/several.ts';
import { useSituation } from '../frame/situation.tsx';
import { useRequest } from '../live/live.tsx';
import { RequestError, type RequestFn } from '../live/transport.ts';
import { Check, TextField } from '../ui/field.tsx';
import { showMessage } from '../ui/message.tsx';

/** What is saved for one registry. */
export type Registry = {
  /** Its name. */
  id: string;
  usernames: readonly string[];
  clusters: readonly string[];
  savedAt: string;
};

const dockerHub = 'docker.io';

type Login = { registry: string; username: string; updateServices: boolean };

/** The password is sent once, when it counts; a dry run does not look at it. */
const saveAction = (
  request: RequestFn,
  input: Login & { cluster: string },
  { password, edits }: { password: string; edits: number },
  about: Pick<Action, 'title' | 'subject' | 'meaning' | 'permission'>,
): Action => ({
  ...about,
  key: JSON.stringify([input, edits]),
  run: async (asked) => {
    const sent = asked.dryRun ? 'unknown' : password;
    const { act } = await request(SaveRegistryLoginDocument, {
      input: { ...input, password: sent, ...asked, ...(asked.dryRun ? {} : { waitSeconds: 45 }) },
    });
    // The dialog stays open: the registry refuses a wrong password.
    if (!asked.dryRun && act.failure) throw new RequestError([act.failure]);
    return act;
  },
});

const ClusterFields = ({
  label,
  among,
  chosen,
  onChange,
}: {
  label: string;
  /** Ids. */
  among: readonly string[];
  chosen: readonly string[];
  onChange: (clusters: readonly string[]) => void;
}) => {
  const { clusters } = useSituation();
  if (among.length < 2) return null;
  return (
    <fieldset>
      <legend>{label}</legend>
      <div className="checks cols">
        {clusters
          .filter(({ id }) => among.includes(id))
          .map(({ id, name }) => (
            <Check
              key={id}
              label={name}
              isOn={chosen.includes(id)}
              onChange={(isOn) => onChange(isOn ? [...chosen, id] : chosen.filter((each) => each !== id))}
            />
          ))}
      </div>
    </fieldset>
  );
};

/** @param of null: a new one */
export const SaveDialog = ({ of, onClose }: { of: Registry | null; onClose: () => void }) => {
  const request = useRequest();
  const all = useSituation().clusters.map(({ id }) => id);
  const [registry, setRegistry] = useState(of?.id ?? '');
  const [username, setUsername] = useState(of?.usernames[0] ?? '');
  const [given, setGiven] = useState({ password: '', edits: 0 });
  const [clusters, setClusters] = useState(of?.clusters ?? all);
  const [updateServices, setUpdateServices] = useState(false);
  const login = { registry: registry.trim() || dockerHub, username: username.trim(), updateServices };
  const about = {
    title: 'Save',
    subject: `credentials for ${login.registry}`,
    meaning: 'Skep signs in once before it saves them. It never shows the password again.',
    permission: 'registry:write',
  };
  const action = combineActions(
    clusters.map((cluster) => saveAction(request, { cluster, ...login }, given, about)),
    about,
  );
  return (
    <ActionDialog
      action={action}
      isComplete={login.username !== '' && given.password !== '' && clusters.length > 0}
      onStart={({ warnings }) => {
        if (warnings.length > 0)
          showMessage(`Saved. ${warnings.map(({ message }) => `${message}.`).join(' ')}`, null);
      }}
      onClose={onClose}
    >
      {!of && (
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
        value={given.password}
        onChange={(password) => setGiven({ password, edits: given.edits + 1 })}
        required
        data-focus
      />
      <ClusterFields label="Clusters that use them" among={all} chosen={clusters} onChange={setClusters} />
      <Check
        label="Also give them to services that run"
        text="Their tasks do not restart."
        isOn={updateServices}
        onChange={setUpdateServices}
      />
    </ActionDialog>
  );
};

export const RemoveDialog = ({ of, onClose }: { of: Registry; onClose: () => void }) => {
  const request = useRequest();
  const [clusters, setClusters] = useState(of.clusters);
  const about = {
    title: 'Remove',
    subject: `credentials for ${of.id}`,
    meaning: 'Services keep those that they have, so change the password at the registry too.',
    permission: 'registry:write',
  };
  const action = combineActions(
    clusters.map((cluster) =>
      createAction(request, RemoveRegistryLoginDocument, { cluster, registry: of.id }, about),
    ),
    about,
  );
  return (
    <ActionDialog action={action} isComplete={clusters.length > 0} onClose={onClose}>
      <ClusterFields label="Remove from" among={of.clusters} chosen={clusters} onChange={setClusters} />
    </ActionDialog>
  );
};
