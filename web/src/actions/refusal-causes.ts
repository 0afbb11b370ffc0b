// Words why the safety checks refuse a change.
import { formatNamesOrCount } from '../../../shared/wording.ts';
import type { CodedFinding } from './group-findings.ts';
import { dataCodes, getRisk } from './risks.ts';

const listServiceNames = ({ subjects }: CodedFinding): string[] =>
  subjects.flatMap(({ kind, name, detail }) => (kind === 'SERVICE' && detail ? name : []));

const formatServices = (guards: readonly CodedFinding[]): string =>
  formatNamesOrCount([...new Set(guards.flatMap(listServiceNames))], 'service');

/**
 * Returns clauses that follow "because". The row of a service has the details of an outage or a risk to its data, so
 * the clause only names the service.
 */
export const listRefusalCauses = (guards: readonly CodedFinding[]): string[] => {
  const aboutServices = guards.filter((guard) => listServiceNames(guard).length > 0);
  const data = aboutServices.filter(({ code }) => dataCodes.has(code));
  const outages = aboutServices.filter(({ code }) => code === 'PROTECTED_SERVICE');
  const stopped = outages.flatMap(listServiceNames);
  const repeatsOutage = (guard: CodedFinding): boolean =>
    getRisk(guard.code) === 'outage' && listServiceNames(guard).every((name) => stopped.includes(name));
  const covered = [...data, ...aboutServices.filter(repeatsOutage)];
  const others = guards.filter((guard) => !covered.includes(guard));
  return [
    ...(data.length > 0 ? [`the data of ${formatServices(data)} is at risk`] : []),
    ...(outages.length > 0 ? [`${formatServices(outages)} would stop`] : []),
    ...new Set(others.map(({ title }) => title)),
  ];
};
