// The page of an audit record, with all of its fields.

import { Link } from 'wouter';
import { formatRecordActor } from '../../../shared/activity/describe-record.ts';
import { RecordPageDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { LinkButton } from '../ui/button.tsx';
import { FailureText } from '../ui/failure-text.tsx';
import { formatDateTime, formatEnum } from '../ui/format.ts';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { DescriptionList, Page, Section } from '../ui/page.tsx';
import { RecordChanges } from './record-changes.tsx';

const path = [{ title: 'Activity', href: '/activity' }];

export const RecordPage = ({ seq }: { seq: number }) => {
  const { data, errors, loading, reload } = useLiveQuery(
    RecordPageDocument,
    { next: seq + 1 },
    { topics: [] },
  );
  if (loading) return <Loading what="the record" />;
  const record = data?.auditLog.edges[0]?.node;
  if (record?.seq !== seq)
    return (
      <Page
        title="Record not found"
        breadcrumbs={path}
        text="It may belong to a cluster or stack that you cannot see, or it was archived."
      >
        <ErrorList errors={errors} onRetry={reload} />
      </Page>
    );
  const { actor, at, reason, phase, outcome, failure, operationId, targets, input } = record;
  return (
    <Page
      title={`Record ${seq}`}
      breadcrumbs={path}
      text={`${formatRecordActor(record)} ${record.summary}${reason ? `: “${reason}”` : ''}`}
      actions={
        <>
          {seq > 1 && <LinkButton href={`/activity/${seq - 1}`}>Previous</LinkButton>}
          <LinkButton href={`/activity/${seq + 1}`}>Next</LinkButton>
        </>
      }
    >
      {failure && (
        <div className="warning bad">
          <FailureText failure={failure} />
        </div>
      )}
      {record.changes.length > 0 && (
        <Section title="What changed">
          <RecordChanges record={record} />
          <details className="more">
            <summary>Recorded values as JSON</summary>
            <pre className="diff">
              <span>{JSON.stringify(record.changes, null, 2)}</span>
            </pre>
          </details>
        </Section>
      )}
      <Section title="Details">
        <DescriptionList
          facts={{
            Time: formatDateTime(at),
            Who: `${actor.name}, ${formatEnum(actor.kind)}${actor.client ? `, through ${actor.client}` : ''}`,
            Kind: formatEnum(phase),
            Result: outcome && formatEnum(outcome),
            'Overridden checks': record.overriddenChecks.join(', ') || null,
            Objects: targets.map(({ kind, name }) => `${formatEnum(kind)} ${name}`).join(', ') || null,
            Cluster: record.cluster?.name,
            Operation: operationId && <Link href={`/activity/${operationId}`}>{operationId}</Link>,
            Address: record.sourceAddress,
            Request: record.requestId && <code>{record.requestId}</code>,
            Hash: <code>{record.hash}</code>,
            'Previous hash': <code>{record.previousHash}</code>,
          }}
        />
      </Section>
      {phase !== 'OUTCOME' && input !== null && input !== undefined && (
        <Section title={phase === 'OBSERVED' ? 'Source' : 'Request'}>
          <pre className="diff">
            <span>{JSON.stringify(input, null, 2)}</span>
          </pre>
        </Section>
      )}
    </Page>
  );
};
