// Reports one cause once, however many services have it.
import { formatNames } from '../../shared/format-names.ts';
import { groupBy } from '../../shared/group-by.ts';
import { serviceSubject } from '../platform/finding.ts';
import type { Warning } from './operation.ts';

export type ServiceWarning = Pick<Warning, 'code' | 'message' | 'target'> & {
  service: { serviceId: string | null; name: string };
  /** What holds for the service, without its name. It continues "for each of 3 services, ". */
  cause: string;
};

const toWarning = ({ code, message, target, service }: ServiceWarning): Warning => ({
  code,
  message,
  target,
  subjects: [serviceSubject(service)],
});

/**
 * Warnings without a target become one, whose message and subjects list every service. Programs look the others up by
 * their target, so these stay apart and get a common title, under which clients show them once.
 */
export const combineByCause = (warnings: readonly ServiceWarning[]): Warning[] =>
  [...groupBy(warnings, ({ code, cause }) => `${code} ${cause}`).values()].flatMap((group): Warning[] => {
    const [first] = group;
    if (!first || group.length === 1) return group.map(toWarning);
    const names = group.map(({ service }) => service.name);
    const describe = (maxNames: number): string =>
      `for each of ${group.length} services, ${first.cause}. Services: ${formatNames(names, maxNames)}`;
    if (first.target !== null)
      return group.map((warning) => ({ ...toWarning(warning), title: describe(10) }));
    const subjects = group.map(({ service }) => serviceSubject(service));
    return [{ code: first.code, message: describe(names.length), target: null, subjects }];
  });
