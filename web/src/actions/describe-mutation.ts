// Names what a mutation that the server suggests will change.
import { formatTargetNames, type Request } from '../../../shared/activity/phrase.ts';
import { describeRequest } from '../../../shared/activity/verbs.ts';
import { capitalize, formatList, plural } from '../../../shared/wording.ts';

type Label = { key: string; value: string };

/** The fields of the inputs that say more than the phrases of the audit log. */
type StepInput = {
  set?: Label[];
  spec?: { Labels?: Record<string, string> };
  services?: { replicas: number }[];
  replicas?: number;
  forceUpdate?: boolean;
  protection?: string;
};

const formatLabels = (labels: readonly Label[]): string =>
  formatList(labels.map(({ key, value }) => (value ? `${key}=${value}` : key)));

const describeDetails = ({ action, input, targets, clusterName }: Request): string | null => {
  const {
    set,
    spec,
    services,
    replicas = services?.[0]?.replicas,
    forceUpdate,
    protection,
  } = input as StepInput;
  if (protection === 'FULL' && clusterName) return `turn on full protection for ${clusterName}`;
  const names = formatTargetNames(targets);
  if (names === '') return null;
  const labels = set ?? Object.entries(spec?.Labels ?? {}).map(([key, value]) => ({ key, value }));
  if (labels.length > 0) return `add ${formatLabels(labels)} to ${names}`;
  if (replicas !== undefined) return `scale ${names} to ${plural(replicas, 'task')}`;
  if (forceUpdate) return `restart ${names}`;
  return action === 'rollMaintenance' ? `start maintenance of ${names}` : null;
};

/** Returns text such as `Add ssd=yes to web-3`. The input has ids, so the names are those of a dry run's targets. */
export const describeMutation = (request: Request & { input: object }): string =>
  capitalize(describeDetails(request) ?? describeRequest(request, 'base'));
