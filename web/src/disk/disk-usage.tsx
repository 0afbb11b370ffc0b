// Shows what uses a host's disk, and offers to free it. Measuring makes the engine walk every volume, so it
// starts by itself only on a disk that is nearly full.
import './disk.css';
import { useEffect, useRef, useState } from 'react';
import { DiskSpaceDocument, type DiskSpaceQuery, HostDiskDocument } from '../../generated/documents.ts';
import { useActionFromUrl } from '../actions/use-action-from-url.ts';
import { useSituation } from '../frame/situation.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { type ApiError, tryRequest } from '../live/transport.ts';
import { Button } from '../ui/button.tsx';
import { CopyField } from '../ui/copy-field.tsx';
import { formatBytes } from '../ui/format.ts';
import { Banner, ErrorList } from '../ui/notice.tsx';
import { Section } from '../ui/page.tsx';
import { getUsageState } from '../ui/state.tsx';
import { CategoryTable, LogTable } from './disk-tables.tsx';
import { chooseDiskStep, type Disk, useDiskActions } from './use-disk-actions.tsx';

type Host = NonNullable<DiskSpaceQuery['host']>;
type Measurement = { disk: Disk | null; errors: readonly ApiError[]; isMeasuring: boolean };

/** An earlier result is dropped at once, so that nobody acts on figures from before a change. */
const useMeasurement = (id: string): Measurement & { measure: () => void } => {
  const [state, setState] = useState<Measurement>({ disk: null, errors: [], isMeasuring: false });
  const latestRequest = useRef(0);
  const measure = async (): Promise<void> => {
    const request = ++latestRequest.current;
    setState({ disk: null, errors: [], isMeasuring: true });
    const { data, errors } = await tryRequest(HostDiskDocument, { id });
    if (request === latestRequest.current)
      setState({ disk: data?.host?.disk ?? null, errors, isMeasuring: false });
  };
  return { ...state, measure: () => void measure() };
};

/** The step that the server suggests, for a cause that no action of the console removes. */
const ManualStep = ({ hostId }: { hostId: string }) => {
  const { problems } = useSituation();
  const step = problems.find(({ kind, subject }) => kind === 'DISK_FULL' && subject.id === hostId)?.nextStep;
  return (
    step?.command && (
      <div>
        <p>{step.text}:</p>
        <CopyField text={step.command} label="command" />
      </div>
    )
  );
};

const HostDiskUsage = ({ host: { id, name, status, node, usage } }: { host: Host }) => {
  const host = { id, name, clusterId: node?.cluster.id ?? null, nodeId: node?.id ?? null };
  const { disk, errors, isMeasuring, measure } = useMeasurement(id);
  const actions = useDiskActions(host, measure);
  const prune = actions.prune('Prune', {});
  const offlineReason = status === 'CONNECTED' ? null : `The agent of ${name} is not connected`;
  const [usedBytes, totalBytes] = [usage?.diskUsedBytes ?? 0, usage?.diskTotalBytes ?? 0];
  const isFull =
    offlineReason === null && totalBytes > 0 && getUsageState((100 * usedBytes) / totalBytes) !== 'ok';
  // biome-ignore lint/correctness/useExhaustiveDependencies: this must run once when the disk becomes full
  useEffect(() => {
    if (isFull) measure();
  }, [isFull]);
  const sectionRef = useRef<HTMLDivElement>(null);
  useActionFromUrl(
    { disk: true, prune: true },
    {
      isTargetLoaded: true,
      start: (action) => {
        sectionRef.current?.scrollIntoView({ block: 'center' });
        if (action === 'prune') prune.onChoose();
        else if (!isFull) measure();
      },
    },
  );
  const step = isFull && disk ? chooseDiskStep(disk, usedBytes, actions) : null;
  return (
    <Section
      title="Disk usage"
      text={totalBytes > 0 && `${formatBytes(usedBytes)} of ${formatBytes(totalBytes)}`}
    >
      <div className="disk" ref={sectionRef}>
        {step && (
          <Banner
            is="warn"
            title={`${step.text} ${formatBytes(step.bytes)}`}
            actions={
              <Button disabledReason={step.action.disabledReason} onClick={step.action.onChoose}>
                {step.action.title}
              </Button>
            }
          />
        )}
        {isFull && !isMeasuring && (step?.bytes ?? 0) < usedBytes / 4 && <ManualStep hostId={id} />}
        <ErrorList errors={errors} />
        {isMeasuring && (
          <p className="quiet" role="status">
            Measuring … This takes minutes if volumes are large.
          </p>
        )}
        {disk && <CategoryTable disk={disk} host={host} />}
        {disk && <LogTable logs={disk.containerLogs} host={host} actions={actions} />}
        <div className="acts">
          <Button disabledReason={offlineReason} isBusy={isMeasuring} onClick={measure}>
            {disk ? 'Measure again' : 'Show what uses it'}
          </Button>
          <Button disabledReason={prune.disabledReason ?? offlineReason} onClick={prune.onChoose}>
            Prune…
          </Button>
        </div>
      </div>
    </Section>
  );
};

/** `?do=disk` in the URL measures at once, and `?do=prune` opens the prune dialog. */
export const DiskUsage = ({ hostId }: { hostId: string }) => {
  const { data } = useLiveQuery(
    DiskSpaceDocument,
    { id: hostId },
    { topics: ['host'], onlyIds: [hostId], pollSeconds: 10 },
  );
  return data?.host ? <HostDiskUsage key={hostId} host={data.host} /> : null;
};
