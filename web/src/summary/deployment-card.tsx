// Shows who or which commit last deployed a stack, and opens what that changed.
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import { findFailedDeployment } from '../../../shared/failed-deployment.ts';
import { usePermission } from '../session/viewer.tsx';
import { DeploymentLine } from '../stacks/deployment-line.tsx';
import { getNameInStack, getShortImage, type ListedService } from '../stacks/state.ts';
import { useStackVersions } from '../stacks/use-versions.ts';
import { Button } from '../ui/button.tsx';
import { CommitSummary } from '../ui/commit.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { TimeSpan } from '../ui/time.tsx';
import { VersionDiffDialog } from '../versions/diff-dialog.tsx';
import type { Version } from '../versions/version-table.tsx';
import { Card, CardList } from './card.tsx';

type StackProps = { cluster: string; stack: string };
type ServicesProps = { services: readonly ListedService[] };

/** Returns texts such as `app shop:1 → shop:2`. */
const listImageChanges = (stack: string, previous: Version, { images }: Version): string[] =>
  images.flatMap(({ service: name, image }) => {
    const before = getShortImage(previous.images.find(({ service }) => service === name)?.image ?? image);
    const after = getShortImage(image);
    return before === after ? [] : `${getNameInStack({ name, stack })} ${before} → ${after}`;
  });

const VersionSummary = ({
  cluster,
  stack,
  version,
  versions,
}: StackProps & { version: Version; versions: readonly Version[] }): ReactNode => {
  const openDialog = useDialog();
  const permissionError = usePermission()('service:write', { cluster, stack });
  const { number, cause, commit, reason, actor, operationId, createdAt } = version;
  const previous = versions.find((other) => other.number === number - 1);
  const imageChanges = previous ? listImageChanges(stack, previous, version) : [];
  const showChanges = (): void =>
    openDialog((close) => (
      <VersionDiffDialog
        subject={{ cluster, kind: 'STACK', name: stack }}
        numbers={versions.map((other) => other.number)}
        from={number - 1}
        to={number}
        onClose={close}
      />
    ));
  return (
    <div className="deployment">
      <p>
        <b>Version {number}</b>
        {' · '}
        {cause === 'OBSERVED' ? (
          <span className="quiet">
            found in the cluster <TimeSpan at={createdAt} /> ago
          </span>
        ) : (
          <DeploymentLine
            version={version}
            latest={version === findFailedDeployment(versions) ? versions[0] : undefined}
          />
        )}
      </p>
      {commit && <CommitSummary commit={commit} />}
      {reason && actor.kind !== 'GIT_SOURCE' && <q className="because">{reason}</q>}
      {imageChanges.length > 0 && <CardList items={imageChanges.map((text) => <li key={text}>{text}</li>)} />}
      <div className="acts">
        {previous && (
          <Button disabledReason={permissionError} onClick={showChanges}>
            What changed
          </Button>
        )}
        {cause !== 'OBSERVED' && <Link href={`/activity/${operationId}`}>View operation</Link>}
      </div>
    </div>
  );
};

const unfinishedUpdateLabels: Readonly<Record<string, string>> = {
  UPDATING: 'in progress',
  PAUSED: 'paused',
};

/** An update outside a deployment becomes a version only once it runs, so no version shows one that crashes. */
const UnfinishedUpdates = ({ services }: ServicesProps): ReactNode => {
  const items = services.flatMap((service) => {
    const label = unfinishedUpdateLabels[service.updateStatus?.state ?? ''];
    if (!label || service.runStatus) return [];
    return (
      <li key={service.id}>
        <span>
          An update of {getNameInStack(service)} is {label}
        </span>
        <Link href={`/activity?target=${service.id}`}>View changes</Link>
      </li>
    );
  });
  return (
    items.length > 0 && (
      <div className="deployment">
        <CardList items={items} />
      </div>
    )
  );
};

/** A later change to single services, or by docker, is shown above Skep's last deployment. */
export const DeploymentCard = ({ cluster, stack, services }: StackProps & ServicesProps): ReactNode => {
  const { versions, errors, loading, reload } = useStackVersions(cluster, stack, { pollSeconds: 15 });
  const written = versions.find(({ cause }) => cause !== 'OBSERVED');
  const failed = findFailedDeployment(versions);
  const shown = failed
    ? [failed]
    : versions.filter((version, index) => (index === 0 || version === written) && version.cause !== 'REMOVE');
  return (
    <Card title="Last deployment">
      <ErrorList errors={errors} onRetry={reload} />
      {loading && <Loading what="the last deployment" />}
      {!loading && errors.length + shown.length === 0 && <p className="quiet">Skep has no record of it.</p>}
      {!loading && versions[0]?.outcome !== 'IN_PROGRESS' && <UnfinishedUpdates services={services} />}
      {shown.map((version) => (
        <VersionSummary
          key={version.number}
          cluster={cluster}
          stack={stack}
          version={version}
          versions={versions}
        />
      ))}
    </Card>
  );
};
