// The page of a service: its state, problems and current update, with tabs for a summary, logs, configuration and
// history.
import { useRef } from 'react';
import { Link } from 'wouter';
import { ServicePageDocument } from '../../generated/documents.ts';
import { useActionFromUrl } from '../actions/use-action-from-url.ts';
import { useSituation } from '../frame/situation.tsx';
import { StaleBanner } from '../frame/staleness.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { useDataActionFromUrl } from '../local-data/data-actions.tsx';
import { Logs } from '../logs/logs.tsx';
import { ProblemsSection } from '../overview/problems.tsx';
import { toServicePlace } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { describeRunningTasks, describeRuns, formatJobProgress, getShortImage } from '../stacks/state.ts';
import { ServiceSummaryTab } from '../summary/service-summary.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { formatItemNames, formatList } from '../ui/format.ts';
import { Menu } from '../ui/menu.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { Page, Section } from '../ui/page.tsx';
import { Tabs } from '../ui/tabs.tsx';
import { ServiceVersions } from '../versions/service-versions.tsx';
import { ServiceConfiguration } from './configuration.tsx';
import { EditServiceDialog } from './edit-dialog.tsx';
import { ServiceActionDialog } from './service-action-dialog.tsx';
import {
  findServiceActionBlocker,
  formatPinnedHosts,
  type ServiceSummary,
  serviceActions,
} from './service-actions.ts';
import { ServiceHistory } from './service-history.tsx';
import { useServiceMenu } from './service-menu.ts';
import { ServiceProgress } from './service-progress.tsx';
import { ServicesUnavailable } from './services-unavailable.tsx';

/** Returns text such as `6 tasks are running, image web:2.42.0, on port 443.` */
const describeService = (service: ServiceSummary): string => {
  const ports = service.ports.flatMap(({ published }) => published ?? []).map(String);
  const portsText = ports.length > 0 ? `, on port ${formatList(ports)}` : '';
  const modeText = service.mode === 'GLOBAL' ? ' One for each node.' : '';
  const tasksText = formatJobProgress(service) ?? describeRuns(service) ?? describeRunningTasks([service]);
  const image = getShortImage(service.image ?? '–');
  // Until an update has completed, tasks may still run another image than that of the spec.
  const isUpdating = !service.runStatus && !/COMPLETED$/.test(service.updateStatus?.state ?? 'COMPLETED');
  return isUpdating
    ? `${tasksText}${portsText}. The ${service.updateStatus?.state.startsWith('ROLLBACK') ? 'rollback' : 'update'} has not completed.${modeText}`
    : `${tasksText}, image ${image}${portsText}.${modeText}`;
};

const describePin = (service: ServiceSummary): string => {
  const hosts = formatPinnedHosts(service);
  if (hosts === null) return '';
  if (!service.pin?.isInEffect) return ` Its pin to ${hosts} is not in effect.`;
  const held = service.pin.hosts.filter(({ isHeld }) => isHeld);
  const holdText =
    held.length > 0
      ? ` The pin is held on ${formatItemNames(held, 'host')} until the old task there has stopped.`
      : '';
  return ` Pinned to ${hosts}${service.pin.isAutomatic ? ' automatically' : ''}.${holdText}`;
};

const ServiceDetails = ({ service }: { service: ServiceSummary }) => {
  const { clusterId: cluster, id, name, stack } = service;
  const { problems } = useSituation();
  const openDialog = useDialog();
  const permissionError = usePermission()('service:write', toServicePlace(service));
  const menu = useServiceMenu([service]);
  useActionFromUrl(serviceActions, {
    isTargetLoaded: true,
    start: (action) =>
      openDialog((close) => <ServiceActionDialog name={action} services={[service]} onClose={close} />),
  });
  useDataActionFromUrl(service);
  const openEditor = (): void =>
    openDialog((close) => <EditServiceDialog service={service} onClose={close} />);
  useActionFromUrl({ edit: true }, { isTargetLoaded: true, start: openEditor });
  const serviceProblems = problems.filter(({ subject }) => subject.id === id);
  const path = stack
    ? [
        { title: 'Stacks', href: '/stacks' },
        { title: stack, href: `/stacks/${cluster}/${encodeURIComponent(stack)}` },
      ]
    : [{ title: 'Services', href: '/services' }];
  return (
    <Page
      title={name}
      breadcrumbs={path}
      text={`${describeService(service)}${describePin(service)}`}
      actions={
        <>
          <Button
            disabledReason={permissionError ?? findServiceActionBlocker('scale', [service])}
            onClick={() =>
              openDialog((close) => <ServiceActionDialog name="scale" services={[service]} onClose={close} />)
            }
          >
            Scale
          </Button>
          <Button icon="edit" disabledReason={permissionError} onClick={openEditor}>
            Edit
          </Button>
          <Menu label={`Actions for ${name}`} items={menu} />
        </>
      }
    >
      <StaleBanner services={[service]} />
      <ServiceProgress service={service} hasProblems={serviceProblems.length > 0} />
      <ProblemsSection problems={serviceProblems} isOnSubjectPage />
      <Tabs
        label={`About ${name}`}
        tabs={[
          { id: 'summary', title: 'Summary', content: () => <ServiceSummaryTab service={service} /> },
          {
            id: 'logs',
            title: 'Logs',
            content: () => <Logs cluster={cluster} service={name} place={toServicePlace(service)} />,
          },
          {
            id: 'configuration',
            title: 'Configuration',
            content: () => <ServiceConfiguration cluster={cluster} id={id} />,
          },
          {
            id: 'history',
            title: 'History',
            content: () => (
              <>
                <ServiceVersions cluster={cluster} name={name} stack={stack} />
                <Section title="Activity">
                  <ServiceHistory cluster={cluster} id={id} />
                </Section>
              </>
            ),
          },
        ]}
      />
    </Page>
  );
};

export default ({ cluster, id }: { cluster: string; id: string }) => {
  // The URL may contain the service's name, but events carry its id.
  const serviceId = useRef<string>(undefined);
  const { data, errors, loading, reload } = useLiveQuery(
    ServicePageDocument,
    { cluster, id },
    { topics: ['service'], onlyIds: serviceId.current ? [serviceId.current] : undefined, pollSeconds: 5 },
  );
  serviceId.current = data?.service?.id;
  if (loading) return <Loading what="the service" />;
  if (data?.service)
    return (
      <>
        <ErrorList errors={errors} onRetry={reload} />
        <ServiceDetails service={data.service} />
      </>
    );
  return (
    <Page
      title={errors.length > 0 ? id : 'Service not found'}
      breadcrumbs={[{ title: 'Services', href: '/services' }]}
      text={errors.length > 0 ? undefined : 'It was removed, or you cannot see it.'}
    >
      {errors.length > 0 && <ServicesUnavailable errors={errors} onRetry={reload} />}
      <Link className="b" href={`/activity?target=${id}`}>
        Show its history
      </Link>
    </Page>
  );
};
