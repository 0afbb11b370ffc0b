// The editor for a stack's files, variables and referenced files. The plan updates after each edit.

import { Suspense, useMemo, useState } from 'react';
import { useLocation } from 'wouter';
import { DeployStackDocument } from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { PlanApprovals } from '../approvals/plan-approvals.tsx';
import { useStackApprovals } from '../approvals/requirements.ts';
import { useClusterId } from '../frame/cluster.ts';
import { lazyComponent } from '../frame/lazy-component.tsx';
import { useRequest } from '../live/live.tsx';
import type { ApiError } from '../live/transport.ts';
import { useServices } from '../services/use-services.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Checkbox, Choice, TextField } from '../ui/field.tsx';
import { Banner, ErrorList, Loading } from '../ui/notice.tsx';
import { Page, Section } from '../ui/page.tsx';
import { SubmitRow } from '../ui/submit-row.tsx';
import type { LineDiagnostic } from './compose-editor.tsx';
import { ExistingStackWarning, ExportLimitations, OriginText, OutdatedBanner } from './editor-notices.tsx';
import { FollowedStackNotice } from './git/source-banners.tsx';
import type { OpenedStack } from './open-stack.ts';
import { findLastWritten } from './open-stack.ts';
import { type StackPlan, StackPlanView, summarizeSteps } from './plan.tsx';
import { FileButton, ReferencedFiles, VariableFields } from './source-fields.tsx';
import { getEditorPath } from './state.ts';
import { useStackPlan } from './use-plan.ts';
import { useStackSource } from './use-source.ts';
import { useStackVersions } from './use-versions.ts';

const ComposeEditor = lazyComponent(() => import('./compose-editor.tsx'));

const listDiagnostics = (
  fileName: string,
  plan: StackPlan | null,
  errors: readonly ApiError[],
): LineDiagnostic[] =>
  [
    ...errors
      .flatMap(({ stackErrors = [] }) => stackErrors)
      .map(({ path, message, ...place }) => ({
        ...place,
        message: path ? `${path}: ${message}` : message,
        isError: true,
      })),
    ...(plan?.warnings ?? []).map(({ file, line, title }) => ({
      file,
      line,
      message: title,
      isError: false,
    })),
    ...(plan?.steps ?? []).flatMap(({ file, line, problems, waits }) =>
      [...problems, waits].flatMap((message) =>
        line && message ? [{ file, line, message, isError: true }] : [],
      ),
    ),
  ].filter(({ file }) => file === fileName);

export const StackEditor = ({
  cluster,
  opened,
  from,
  onReload,
}: {
  cluster: string;
  opened: OpenedStack;
  from: string;
  onReload: () => void;
}) => {
  const [, navigate] = useLocation();
  const request = useRequest();
  const openDialog = useDialog();
  const existingName = opened.source.name;
  const isExisting = existingName !== '';
  const editing = useStackSource(cluster, opened, from);
  const { source, update, variableDefaults, baseVersion } = editing;
  const { versions, reload: reloadVersions } = useStackVersions(cluster, existingName);
  const { approvals } = useStackApprovals(cluster, source.name.trim());
  const newestVersion = Math.max(findLastWritten(versions)?.number ?? 0, baseVersion);
  const [options, setOptions] = useState({
    prune: false,
    rerunJobs: false,
    updateImages: !isExisting,
    rollbackOnFailure: true,
  });
  const { prune, rerunJobs, updateImages, rollbackOnFailure } = options;
  const place = { cluster: useClusterId(cluster), stack: source.name.trim() || undefined };
  const permissionError = usePermission()('service:write', place);
  const { plan, errors, input, references, isPlanning } = useStackPlan(
    source,
    {
      cluster,
      prune,
      rerunJobs,
      reuseAttachments: isExisting,
      resolveImage: updateImages ? 'ALWAYS' : 'CHANGED',
    },
    JSON.stringify([newestVersion, versions[0]?.outcome, approvals]),
    permissionError !== null,
  );
  const [fileIndex, setFileIndex] = useState(0);
  const { name: fileName = '', content = '' } = source.files[fileIndex] ?? {};
  const diagnostics = useMemo(() => listDiagnostics(fileName, plan, errors), [fileName, plan, errors]);
  const setContent = (next: string): void =>
    update(({ files }) => ({ files: files.with(fileIndex, { name: fileName, content: next }) }));
  const missingVariable = opened.hiddenVariables.find(
    (variable) => variableDefaults.has(variable) && !Object.hasOwn(source.variables, variable),
  );
  const name = source.name.trim();
  const { services } = useServices(isExisting ? undefined : cluster);
  const runningCount = services?.filter(({ stack }) => stack === name).length ?? 0;
  const missingInput = [
    name === '' && 'a name',
    source.files.every((file) => file.content.trim() === '') && 'a stack file',
  ]
    .filter(Boolean)
    .join(' and ');
  const disabledReason =
    permissionError ??
    (missingInput ? `Enter ${missingInput} first` : null) ??
    (versions[0]?.outcome === 'IN_PROGRESS' ? 'Wait until the change in progress ends, or stop it' : null) ??
    (newestVersion > baseVersion ? `First choose between version ${newestVersion} and your files` : null) ??
    (missingVariable ? `Enter ${missingVariable} first` : null) ??
    (isPlanning ? 'Wait for the plan' : null) ??
    (plan && errors.length === 0 ? null : 'Correct the errors in the plan first');

  const deploy = (): void => {
    if (!input) return;
    const action = createAction(
      request,
      DeployStackDocument,
      { ...input, queue: true, rollbackOnFailure, baseVersion: isExisting ? baseVersion : null },
      {
        title: 'Deploy',
        subject: runningCount > 0 ? `over the existing stack ${input.stack}` : input.stack,
        meaning: `Plan: ${summarizeSteps(plan?.steps ?? []).toLowerCase() || 'as shown'}. Unchanged services keep their tasks.`,
      },
    );
    openDialog((close) => (
      <ActionDialog
        action={action}
        onClose={close}
        getAlternative={({ failure }) =>
          failure?.code === 'OUTDATED_VERSION'
            ? {
                title: 'Review the newer version first',
                text: 'Your edits stay in the editor.',
                button: 'Review',
                onChoose: () => {
                  reloadVersions();
                  close();
                },
              }
            : null
        }
        onStart={({ id }) => {
          editing.markDeployed(id);
          navigate(`/stacks/${cluster}/${encodeURIComponent(input.stack)}`);
        }}
      />
    ));
  };
  const discard = (): void => {
    editing.discardDraft();
    onReload();
  };
  const renderOption = (key: keyof typeof options, label: string) => (
    <Checkbox
      label={label}
      isOn={options[key]}
      onChange={(isOn) => setOptions({ ...options, [key]: isOn })}
    />
  );
  const stackLink = { title: existingName, href: `/stacks/${cluster}/${encodeURIComponent(existingName)}` };
  return (
    <Page
      title={isExisting ? `Deploy ${existingName}` : 'Deploy a stack'}
      breadcrumbs={[{ title: 'Stacks', href: '/stacks' }, ...(isExisting ? [stackLink] : [])]}
      text={<OriginText cluster={cluster} opened={opened} />}
    >
      {newestVersion > baseVersion ? (
        <OutdatedBanner
          cluster={cluster}
          name={existingName}
          baseVersion={baseVersion}
          versions={versions}
          onDiscard={() => {
            discard();
            if (from !== '') navigate(getEditorPath(cluster, existingName));
          }}
          onKeep={() => editing.setBaseVersion(newestVersion)}
        />
      ) : (
        editing.isRestored &&
        isExisting && (
          <Banner
            is="off"
            title="Your earlier edits were restored"
            actions={<Button onClick={discard}>Discard them</Button>}
          >
            Changes to variables and uploaded files were not saved.
          </Banner>
        )
      )}
      <FollowedStackNotice cluster={cluster} stack={existingName} />
      <ExportLimitations opened={opened} />
      <div className="split deploy">
        <div>
          {!isExisting && (
            <TextField
              label="Name"
              value={source.name}
              error={permissionError}
              spellCheck={false}
              required
              onChange={(name) => update(() => ({ name }))}
            />
          )}
          {runningCount > 0 && (
            <ExistingStackWarning cluster={cluster} name={name} serviceCount={runningCount} />
          )}
          <Section
            title="Stack file"
            text={source.files.length === 1 && opened.origin.kind === 'VERSION' && fileName}
            end={<FileButton text="Open a file" onChoose={([file]) => void file?.text().then(setContent)} />}
          >
            {source.files.length > 1 && (
              <Choice
                label="File to edit"
                value={String(fileIndex)}
                choices={source.files.map(({ name }, index) => [String(index), name])}
                onChange={(index) => setFileIndex(Number(index))}
              />
            )}
            <Suspense fallback={<Loading what="the editor" />}>
              <ComposeEditor
                key={fileIndex}
                text={content}
                originalText={(isExisting && opened.source.files[fileIndex]?.content) || null}
                diagnostics={diagnostics}
                onChange={setContent}
              />
            </Suspense>
          </Section>
          {variableDefaults.size > 0 && (
            <VariableFields
              defaults={variableDefaults}
              values={source.variables}
              opened={opened}
              onChange={(name, value) =>
                update(({ variables: { [name]: _, ...others } }) => ({
                  variables: value === '' ? others : { ...others, [name]: value },
                }))
              }
            />
          )}
          <ReferencedFiles
            references={references}
            isPlanValid={plan?.steps.every(({ problems }) => problems.length === 0) ?? false}
            attachments={source.attachments}
            opened={opened}
            onAdd={(added) =>
              update(({ attachments }) => ({
                attachments: [
                  ...attachments.filter(
                    ({ path, isStored }) => isStored || !added.some((file) => file.path === path),
                  ),
                  ...added,
                ],
              }))
            }
            onRemove={(removed) =>
              update(({ attachments }) => ({ attachments: attachments.filter((item) => item !== removed) }))
            }
          />
        </div>
        <aside className="fixed">
          <Section title="Plan" text={isPlanning ? 'Reading …' : plan && summarizeSteps(plan.steps)}>
            <ErrorList errors={errors} />
            {plan && <StackPlanView plan={plan} hasSeveralFiles={source.files.length > 1} />}
            {input && (
              <PlanApprovals
                cluster={cluster}
                input={input}
                isRefused={!plan || plan.steps.some(({ problems }) => problems.length > 0)}
              />
            )}
            {!plan && missingInput && <p className="quiet">It appears when the stack has {missingInput}.</p>}
            {renderOption('prune', 'Remove services that the file no longer has')}
            {isExisting && renderOption('updateImages', 'Update images whose tag has moved')}
            {isExisting && renderOption('rerunJobs', 'Run completed jobs again')}
            {renderOption('rollbackOnFailure', 'Restore the previous state if a service does not start')}
            <SubmitRow variant="main" disabledReason={disabledReason} onClick={deploy}>
              Deploy
            </SubmitRow>
          </Section>
        </aside>
      </div>
    </Page>
  );
};
