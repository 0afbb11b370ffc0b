// The page that deploys a stack from its file, variables and referenced files. The plan updates after each
// edit.
import type { ApiError } from '../live/transport.ts';
import '../style/activity.css';
import '../style/editor.css';
import '../style/form.css';
import { lazy, Suspense, useMemo, useState } from 'react';
import { useLocation, useSearchParams } from 'wouter';
import { DeployStackDocument } from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Checkbox, TextField } from '../ui/field.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { Page, Section } from '../ui/page.tsx';
import type { LineDiagnostic } from './compose-editor.tsx';
import { StackPlanView } from './plan.tsx';
import {
  findVariableNames,
  readAttachment,
  saveDeployedText,
  toStackInput,
  useStackSource,
} from './source.ts';
import { useStackPlan } from './use-plan.ts';

const ComposeEditor = lazy(() => import('./compose-editor.tsx'));

const toDiagnostics = ({ stackErrors = [] }: ApiError): LineDiagnostic[] =>
  stackErrors
    .filter(({ file }) => file === 'stack.yml')
    .map(({ line, path, message }) => ({
      line,
      message: path === '' ? message : `${path}: ${message}`,
      isError: true,
    }));

export default ({ cluster }: { cluster: string }) => {
  const [search] = useSearchParams();
  const [, navigate] = useLocation();
  const openDialog = useDialog();
  const existingName = search.get('name') ?? '';
  const [source, updateSource] = useStackSource(existingName);
  const [prune, setPrune] = useState(false);
  const [rollbackOnFailure, setRollback] = useState(true);
  const { plan, errors, isPlanning } = useStackPlan(cluster, source, prune);
  const { name, text, variables, attachments } = source;
  const remarks = useMemo(
    () => [
      ...errors.flatMap(toDiagnostics),
      ...(plan?.warnings ?? []).map(({ line, message }) => ({ line, message, isError: false })),
      ...(plan?.steps ?? []).flatMap(({ line, problems, waits }) =>
        [...problems, waits].flatMap((message) =>
          line && message ? [{ line, message, isError: true }] : [],
        ),
      ),
    ],
    [plan, errors],
  );
  const action = createAction(
    useRequest(),
    DeployStackDocument,
    { ...toStackInput(cluster, source), prune, rollbackOnFailure },
    {
      title: 'Deploy',
      subject: name.trim(),
      meaning: 'Creates and changes what the plan shows. Unchanged services keep their tasks.',
      permission: 'service:write',
    },
  );
  const isPlanned = plan !== null && errors.length === 0 && !isPlanning;
  const deploy = (): void =>
    openDialog((close) => (
      <ActionDialog
        action={action}
        onClose={close}
        onStart={() => {
          saveDeployedText(source);
          navigate(`/stacks/${cluster}/${encodeURIComponent(name.trim())}`);
        }}
      />
    ));
  const variableNames = findVariableNames(text);
  return (
    <Page
      title={existingName ? `Deploy ${existingName}` : 'Deploy a stack'}
      breadcrumbs={[{ title: 'Stacks', href: '/stacks' }]}
      text="Change the file or a variable: the plan follows. Nothing happens until you deploy."
    >
      <div className="split deploy">
        <div>
          {!existingName && (
            <TextField
              label="Name"
              value={name}
              spellCheck={false}
              required
              onChange={(next) => updateSource({ name: next })}
            />
          )}
          <Section
            title="Stack file"
            end={
              <label className="b">
                Open a file
                <input
                  type="file"
                  className="sr"
                  accept=".yaml,.yml,text/plain"
                  onChange={({ currentTarget: { files } }) =>
                    void files?.[0]?.text().then((content) => updateSource({ text: content }))
                  }
                />
              </label>
            }
          >
            <Suspense fallback={<Loading what="the editor" />}>
              <ComposeEditor
                text={text}
                remarks={remarks}
                onChange={(next) => updateSource({ text: next })}
              />
            </Suspense>
          </Section>
          {variableNames.length > 0 && (
            <Section title="Variables" text="Without a value, the default in the file applies. Not stored.">
              {variableNames.map((item) => (
                <TextField
                  key={item}
                  label={item}
                  value={variables[item] ?? ''}
                  spellCheck={false}
                  onChange={(value) => updateSource({ variables: { ...variables, [item]: value } })}
                />
              ))}
            </Section>
          )}
          <Section
            title="Files that it names"
            text="For env_file, secrets and configs. Not stored."
            end={
              <label className="b">
                Add files
                <input
                  type="file"
                  multiple
                  className="sr"
                  onChange={({ currentTarget: { files } }) =>
                    void Promise.all([...(files ?? [])].map(readAttachment)).then((added) =>
                      updateSource({ attachments: [...attachments, ...added] }),
                    )
                  }
                />
              </label>
            }
          >
            {attachments.map(({ id, path }) => (
              <div key={id} className="acts">
                <input
                  aria-label="Path in the stack file"
                  value={path}
                  onChange={({ currentTarget: { value } }) =>
                    updateSource({
                      attachments: attachments.map((item) =>
                        item.id === id ? { ...item, path: value } : item,
                      ),
                    })
                  }
                />
                <Button
                  icon="close"
                  label={`Leave out ${path}`}
                  onClick={() => updateSource({ attachments: attachments.filter((item) => item.id !== id) })}
                />
              </div>
            ))}
          </Section>
        </div>
        <aside className="fixed">
          <Section title="Plan" text={isPlanning ? 'Reading …' : undefined}>
            <ErrorList errors={errors} />
            {plan && <StackPlanView plan={plan} />}
            {!plan && errors.length === 0 && (
              <p className="quiet">
                {existingName && text === ''
                  ? `Skep does not keep stack files. Open the one of ${existingName}, or paste it.`
                  : 'It appears as soon as there is a file.'}
              </p>
            )}
            <Checkbox label="Remove services that the file no longer has" isOn={prune} onChange={setPrune} />
            <Checkbox
              label="Restore the previous state if a service does not start"
              isOn={rollbackOnFailure}
              onChange={setRollback}
            />
            <div className="acts">
              <Button
                variant="main"
                disabledReason={
                  usePermission()('service:write') ?? (isPlanned ? null : 'There must be a plan first')
                }
                onClick={deploy}
              >
                Deploy
              </Button>
            </div>
          </Section>
        </aside>
      </div>
    </Page>
  );
};
