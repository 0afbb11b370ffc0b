// Deploys the stack files that people use into a protected cluster, and releases each again with new tags.
// SKEP_TEST_STACKS selects other stack files, and SKEP_SURVEY_FILE receives a line of JSON for each stack.
import { appendFileSync } from 'node:fs';
import { it } from 'vitest';
import { acceptedStacks } from '../../../../support/stack-fixtures.ts';
import { startStackSurvey } from '../../../../support/stack-survey.ts';
import { ordinaryStack } from './ordinary-stack.ts';

type Finding = { code: string; subjects: { name: string; detail: string }[]; nextSteps: unknown[] };

/** The only services whose release may be refused, each with the mount whose data a user would miss. */
const dataAtRisk: Record<string, string> = {
  ordinary_edge: '/srv/edge/acme.json',
  ordinary_galera: 'ordinary_galera',
  // A program may write its configuration, unless it is mounted with `:ro`.
  ordinary_proxy: '/srv/proxy/nginx.conf',
  // Silences.
  'prometheus-versions_alertmanager': 'prometheus-versions_alertmanager',
  // Uploads.
  'rails-sidekiq_sidekiq': 'rails-sidekiq_storage',
  'rails-sidekiq_web': 'rails-sidekiq_storage',
  // The traps that one service receives for the others.
  'zabbix_zabbix-proxy-mysql': 'zabbix_snmptraps',
  'zabbix_zabbix-proxy-sqlite3': 'zabbix_snmptraps',
  'zabbix_zabbix-server': 'zabbix_snmptraps',
  'zabbix_zabbix-snmptraps': 'zabbix_snmptraps',
};

const listNames = (findings: readonly Finding[]): string[] =>
  [...new Set(findings.flatMap(({ subjects }) => subjects.map(({ name }) => name)))].sort();

const listAnnouncements = ({ warnings }: Record<string, any>): Finding[] =>
  warnings.filter(({ code }: Finding) => code === 'NEXT_RELEASE_AT_RISK');

/** These only combine rare options, and no one would deploy them. */
const ownFixtures = [
  'files',
  'jobs',
  'limits',
  'merging',
  'networks',
  'older',
  'policies',
  'ports',
  'texts',
  'volumes',
];
const stacks = acceptedStacks.filter(({ name }) => !ownFixtures.includes(name));

it.concurrent.for([ordinaryStack, ...stacks])(
  '$name: a refusal concerns data, and was announced',
  async (stack, { expect, onTestFinished }) => {
    const survey = await startStackSurvey(stack);
    onTestFinished(survey.stop);
    const dry = await survey.deploy(null, { dryRun: true });
    const first = await survey.deploy(null);
    const problems = await survey.listLastingProblems();
    const pins = await survey.listPinned();
    const release = await survey.deploy('next', { detach: true });
    const result = { name: stack.name, dry, first, problems, pins, release };
    if (process.env.SKEP_SURVEY_FILE)
      appendFileSync(process.env.SKEP_SURVEY_FILE, `${JSON.stringify(result)}\n`);

    expect(first).toMatchObject({ failure: null, state: 'SUCCEEDED' });
    const refusals: Finding[] = release.failure ? [release.failure] : [];
    for (const { code, subjects, nextSteps } of refusals) {
      expect(code).toBe('PROTECTED_DATA');
      for (const { name, detail } of subjects)
        expect(detail).toContain(dataAtRisk[name] ?? `data of ${name}`);
      expect(nextSteps.length).toBeLessThanOrEqual(4);
    }
    expect(listAnnouncements(first)).toHaveLength(refusals.length);
    expect(listNames(listAnnouncements(first))).toEqual(listNames(refusals));
    expect(listNames(listAnnouncements(dry))).toEqual(listNames(refusals));
  },
);
