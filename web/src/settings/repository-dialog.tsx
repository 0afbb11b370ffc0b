// The dialog that adds or changes a git repository, and then shows what the git server needs.
import { labelMessage } from '../ui/label-message.ts';
import '../style/form.css';
import { useState } from 'react';
import { getSshHost, needsHostKeys } from '../../../shared/git-url.ts';
import {
  AddRepositoryDocument,
  type AddRepositoryMutation,
  type DeployKeyType,
  type RepositorySettingsQuery,
  UpdateRepositoryDocument,
} from '../../generated/documents.ts';
import { OneTimeResultDialog } from '../actions/one-time-result-dialog.tsx';
import { useSituation } from '../frame/situation.tsx';
import { useRequest } from '../live/live.tsx';
import { CopyField } from '../ui/copy-field.tsx';
import { Checkbox, Choice, Field, TextField } from '../ui/field.tsx';
import { SelectField } from '../ui/list-fields.tsx';
import { HostKeysField, type VariableRow, VariablesField } from './repository-fields.tsx';
import { useUpdateReview } from './use-update-review.tsx';

export type Repository = RepositorySettingsQuery['repositories'][number];
type Saved = AddRepositoryMutation['saved'];

const SavedRepository = ({ saved: { operation, repository, webhookSecret } }: { saved: Saved }) => (
  <>
    <p>
      {operation.state === 'SUCCEEDED' ? 'The repository is saved.' : 'The change continues; see Activity.'}
    </p>
    {operation.warnings.map(({ code, message }) => (
      <div key={code} className="warning">
        {labelMessage('Warning', message)}.
      </div>
    ))}
    {repository?.deployKey && operation.warnings.some(({ code }) => code === 'DEPLOY_KEY_NEEDED') && (
      <CopyField text={repository.deployKey} label="deploy key" />
    )}
    {repository && webhookSecret && (
      <>
        <p>
          To fetch right after a push, add a webhook with this URL and secret. You cannot see the secret
          again.
        </p>
        <CopyField text={repository.webhookUrl} label="webhook URL" />
        <CopyField text={webhookSecret} label="webhook secret" />
      </>
    )}
  </>
);

/** @param current the repository to change, or null to add one. */
export const RepositoryDialog = ({
  current,
  onClose,
}: {
  current: Repository | null;
  onClose: () => void;
}) => {
  const request = useRequest();
  const { clusters } = useSituation();
  const [draft, setDraft] = useState({
    cluster: current?.cluster.id ?? clusters[0]?.id ?? '',
    name: '',
    url: current?.url ?? '',
    branch: current?.branch ?? '',
    interval: String(current?.intervalSeconds ?? 60),
    username: current?.username ?? '',
    password: '',
    caCertificate: '',
    hostKeys: null as string[] | null,
    variables: (current?.variableNames ?? []).map((name, id): VariableRow => ({ id, name, value: null })),
    deployKeyType: '' as DeployKeyType | '',
    rotateDeployKey: false,
    rotateWebhookSecret: false,
    webhookSecret: '',
  });
  const change = (patch: Partial<typeof draft>): void => setDraft((previous) => ({ ...previous, ...patch }));
  const bindText = (key: 'name' | 'branch' | 'interval' | 'username' | 'password' | 'webhookSecret') => ({
    value: draft[key],
    onChange: (value: string) => change({ [key]: value }),
  });
  const { cluster, url, hostKeys, variables } = draft;
  const sshHost = getSshHost(url);

  const review = useUpdateReview(draft);

  const save = async (reason: string | null, dryRun = false): Promise<Saved> => {
    const { username, password, caCertificate, rotateWebhookSecret } = draft;
    const settings = {
      cluster,
      url,
      branch: draft.branch,
      intervalSeconds: Number(draft.interval),
      variables: variables.flatMap(({ name, value }) => (value === null ? [] : { name: name.trim(), value })),
      ...(sshHost
        ? { hostKeys, deployKeyType: draft.deployKeyType || null }
        : { username, password: password || null, caCertificate: caCertificate || null }),
      reason,
    };
    if (!current)
      return (await request(AddRepositoryDocument, { input: { ...settings, name: draft.name } })).saved;
    const input = {
      ...settings,
      repository: current.id,
      unsetVariables: current.variableNames.filter((name) => !variables.some((row) => row.name === name)),
      rotateDeployKey: sshHost !== null && draft.rotateDeployKey,
      rotateWebhookSecret,
      webhookSecret: (!rotateWebhookSecret && draft.webhookSecret) || null,
      dryRun,
    };
    return (await request(UpdateRepositoryDocument, { input })).saved;
  };

  return (
    <OneTimeResultDialog<Saved>
      title={current ? `Change ${current.name}` : 'Add a repository'}
      text="Skep only reads it. Stacks deploy from it once they follow it."
      submitLabel={current ? 'Save' : 'Add the repository'}
      permission="repository:write"
      incompleteReason={
        needsHostKeys(url, current?.url) && !hostKeys
          ? 'Confirm the host keys first.'
          : review.incompleteReason
      }
      run={async (reason) => {
        if (current && !(await review.confirm(() => save(reason, true))))
          return { result: null, operation: null };
        const saved = await save(reason);
        const { failure } = saved.operation;
        // The result shows the warnings itself, because the deploy key belongs below its warning.
        return { result: failure ? null : saved, operation: { failure, warnings: [] } };
      }}
      renderResult={(saved) => <SavedRepository saved={saved} />}
      onClose={onClose}
    >
      {!current && clusters.length > 1 && (
        <Choice
          label="Cluster"
          value={cluster}
          choices={clusters.map(({ id, name }) => [id, name] as const)}
          onChange={(id) => change({ cluster: id })}
        />
      )}
      {!current && <TextField label="Name" {...bindText('name')} maxLength={60} required />}
      <TextField
        label="URL"
        placeholder="git@github.com:example/infra.git"
        hint={
          current ? 'Another host gets none of the saved credentials.' : 'HTTPS, or SSH with a deploy key.'
        }
        spellCheck={false}
        value={url}
        onChange={(next) => change({ url: next, ...(getSshHost(next) !== sshHost && { hostKeys: null }) })}
        required
      />
      <TextField label="Branch" placeholder="The default branch" spellCheck={false} {...bindText('branch')} />
      {sshHost ? (
        <HostKeysField
          key={sshHost}
          cluster={cluster}
          url={url}
          isConfirmed={hostKeys !== null}
          onConfirm={(keys) => change({ hostKeys: keys })}
        />
      ) : (
        <>
          <TextField label="User name" spellCheck={false} {...bindText('username')} />
          <TextField
            label="Access token"
            hint="A public repository needs none."
            type="password"
            autoComplete="new-password"
            placeholder={current?.hasPassword ? 'Unchanged' : undefined}
            {...bindText('password')}
          />
        </>
      )}
      <VariablesField rows={variables} onChange={(rows) => change({ variables: rows })} />
      <details>
        <summary>More options</summary>
        <TextField
          label="Seconds between polls"
          inputMode="numeric"
          pattern="\d+"
          {...bindText('interval')}
        />
        {!sshHost && (
          <Field label="Certificate of your own CA">
            <textarea
              className="mono"
              rows={3}
              placeholder={current?.hasCaCertificate ? 'Unchanged' : '-----BEGIN CERTIFICATE-----'}
              value={draft.caCertificate}
              onChange={({ currentTarget }) => change({ caCertificate: currentTarget.value })}
            />
          </Field>
        )}
        {sshHost && (
          <SelectField
            label="Type of the deploy key"
            hint={current?.deployKey ? 'Another type replaces the key.' : 'Azure DevOps accepts only RSA.'}
            value={draft.deployKeyType}
            emptyLabel={current?.deployKey ? 'Unchanged' : 'Automatic'}
            choices={[
              ['ED25519', 'Ed25519'],
              ['RSA', 'RSA'],
            ]}
            onChange={(deployKeyType) => change({ deployKeyType })}
          />
        )}
        {current && (
          <Checkbox
            label="Replace the webhook secret"
            isOn={draft.rotateWebhookSecret}
            onChange={(isOn) => change({ rotateWebhookSecret: isOn })}
          />
        )}
        {current && !draft.rotateWebhookSecret && (
          <TextField
            label="Signing token of GitLab"
            hint="It replaces the webhook secret."
            type="password"
            autoComplete="new-password"
            {...bindText('webhookSecret')}
          />
        )}
        {current && sshHost && (
          <Checkbox
            label="Replace the deploy key"
            isOn={draft.rotateDeployKey}
            onChange={(isOn) => change({ rotateDeployKey: isOn })}
          />
        )}
      </details>
      {review.view}
    </OneTimeResultDialog>
  );
};
