// The page that makes one stack or a pattern of stacks follow git, or changes how a stack does.
import '../../style/activity.css';
import '../../style/editor.css';
import '../../style/form.css';
import { useEffect, useState } from 'react';
import { useSearchParams } from 'wouter';
import { getFollowAction } from '../../../../shared/follow-plan.ts';
import { FollowSetupDocument, PlanFollowDocument } from '../../../generated/documents.ts';
import { useClusterId } from '../../frame/cluster.ts';
import { useLiveQuery } from '../../live/live.tsx';
import { type ApiError, tryRequest } from '../../live/transport.ts';
import { wholeCluster } from '../../session/grants.ts';
import { usePermission } from '../../session/viewer.tsx';
import { Button, LinkButton } from '../../ui/button.tsx';
import { CommitSummary } from '../../ui/commit.tsx';
import { useDialog } from '../../ui/dialog.tsx';
import { EmptyState, ErrorList, Loading } from '../../ui/notice.tsx';
import { Page, Section } from '../../ui/page.tsx';
import { SubmitRow } from '../../ui/submit-row.tsx';
import {
  createDraft,
  type FollowDraft,
  type FollowInput,
  type StoredSource,
  toFollowInput,
} from './follow-draft.ts';
import { FollowFields } from './follow-fields.tsx';
import { FollowDialog, type FollowPlan, StackPreview } from './follow-plan.tsx';

type PlanResult = {
  draft: FollowDraft;
  errors: readonly ApiError[];
  planned?: { input: FollowInput; plan: FollowPlan };
};

const requestPlan = async (
  cluster: string,
  draft: FollowDraft,
  stored: StoredSource | undefined,
): Promise<PlanResult> => {
  let input: FollowInput;
  try {
    input = toFollowInput(cluster, draft, stored);
  } catch (error) {
    return {
      draft,
      errors: [{ code: 'BAD_USER_INPUT', message: (error as Error).message, hint: null, retryable: false }],
    };
  }
  const { data, errors } = await tryRequest(PlanFollowDocument, {
    input: { ...input.common, ...input.selection, ...input.options },
  });
  return { draft, errors, ...(data?.planFollow && { planned: { input, plan: data.planFollow } }) };
};

/** A plan fetches the repository, so it is made on request and not after each keystroke. */
const FollowForm = ({
  cluster,
  stack,
  repositories,
  source,
}: {
  cluster: string;
  stack: string;
  repositories: readonly string[];
  source: StoredSource | undefined;
}) => {
  const openDialog = useDialog();
  const [stored] = useState(source);
  const [draft, setDraft] = useState(() => createDraft(repositories[0] ?? '', stack, stored));
  const [request, setRequest] = useState(stored ? { draft } : null);
  const [result, setResult] = useState<PlanResult | null>(null);
  useEffect(() => {
    if (!request) return;
    let isStale = false;
    setResult(null);
    void requestPlan(cluster, request.draft, stored).then((next) => isStale || setResult(next));
    return () => {
      isStale = true;
    };
  }, [cluster, request, stored]);
  const { planned, errors = [] } = result ?? {};
  const isCurrent = result?.draft === draft;
  const refused = planned?.plan.stacks.find((preview) => getFollowAction(preview) === 'refuse');
  return (
    <div className="split follow">
      <form
        className="follow-fields"
        onSubmit={(event) => {
          event.preventDefault();
          setRequest({ draft });
        }}
      >
        <FollowFields
          draft={draft}
          repositories={repositories}
          stored={stored}
          onChange={(patch) => setDraft((previous) => ({ ...previous, ...patch }))}
        />
        <div className="acts">
          <Button
            type="submit"
            variant={planned && isCurrent ? undefined : 'main'}
            isBusy={request !== null && result === null}
          >
            Show the plan
          </Button>
        </div>
      </form>
      <Section title="Plan" text={planned && !isCurrent && 'Outdated'}>
        <ErrorList errors={errors} />
        {!result && (
          <p className="quiet">
            {request ? 'Reading the repository …' : 'Nothing happens until you have seen it.'}
          </p>
        )}
        {planned && (
          <>
            <p>
              <CommitSummary commit={planned.plan.commit} />
            </p>
            <ul className="previews">
              {planned.plan.stacks.map((preview) => (
                <StackPreview key={preview.stack} preview={preview} />
              ))}
            </ul>
            <SubmitRow
              variant={isCurrent ? 'main' : undefined}
              disabledReason={
                isCurrent
                  ? refused
                    ? `${refused.stack} cannot be followed`
                    : null
                  : 'Show the plan again first'
              }
              onClick={() => openDialog((close) => <FollowDialog {...planned} onClose={close} />)}
            >
              Follow…
            </SubmitRow>
          </>
        )}
      </Section>
    </div>
  );
};

export default ({ cluster }: { cluster: string }) => {
  const stack = useSearchParams()[0].get('name') ?? '';
  const permissionError = usePermission()('repository:write', wholeCluster(useClusterId(cluster)));
  const { data, errors, loading, reload } = useLiveQuery(
    FollowSetupDocument,
    { cluster },
    { topics: ['operation'], pause: permissionError !== null },
  );
  if (loading) return <Loading what="repositories" />;
  const source = data?.gitSources.find((candidate) => candidate.stack === stack);
  const stackLink = { title: stack, href: `/stacks/${cluster}/${encodeURIComponent(stack)}` };
  return (
    <Page
      title={stack ? `Follow git for ${stack}` : 'Follow git'}
      breadcrumbs={[{ title: 'Stacks', href: '/stacks' }, ...(stack ? [stackLink] : [])]}
      text="Skep deploys each commit that changes the files of a followed stack."
    >
      {permissionError && <div className="warning">{permissionError}.</div>}
      <ErrorList errors={errors} onRetry={reload} />
      {data?.repositories.length === 0 ? (
        <EmptyState title="No repository yet">
          <LinkButton href="/settings/repositories" variant="main">
            Add a repository
          </LinkButton>
        </EmptyState>
      ) : (
        data && (
          <FollowForm
            key={JSON.stringify([stack, source])}
            cluster={cluster}
            stack={stack}
            repositories={data.repositories.map(({ name }) => name)}
            source={source}
          />
        )
      )}
    </Page>
  );
};
