// The metrics in docs/reference/metrics.md and in the examples for Prometheus are those of /metrics.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { createMetrics } from '../../../../../server/features/monitoring/metrics/metrics.ts';
import { createMetricRecorders } from '../../../../../server/features/monitoring/metrics/recorders.ts';
import { replaceTable } from '../../../../support/snippets.ts';

const read = (path: string): string =>
  readFileSync(fileURLToPath(new URL(`../../../../../${path}`, import.meta.url)), 'utf8');

/** Of a server that has nothing yet. */
const none = () => [];
const { families, scrape } = createMetrics({
  counts: createMetricRecorders(),
  clusters: { list: none, onForgotten: () => undefined, getUnrecordedSince: () => null },
  hosts: { list: none },
  declarations: { list: none },
  operations: { listOpen: none },
  heads: { newest: () => null },
  usage: { getHostUsage: () => null, listServiceUsage: none },
  problems: { list: none },
});

/** By name, what the Prometheus client says of each family. */
const readMetricDefinitions = async (): Promise<Map<string, { type: string; help: string }>> => {
  const { text } = await scrape(null, 'text');
  return new Map(
    [...text.matchAll(/^# HELP (\S+) (.*)\n# TYPE \S+ (\S+)$/gm)].map(
      ([, name = '', help = '', type = '']) => [name, { type, help }],
    ),
  );
};

it('docs/reference/metrics.md lists every metric of Skep; otherwise run: npm run docs', async () => {
  const all = await readMetricDefinitions();
  const rows = families.map(({ name, type, labels, help }) => {
    expect(all.get(name), name).toEqual({ type, help });
    return `| \`${name}\` | ${labels.join(', ')} | ${help} |\n`;
  });
  expect(new Set(families.map(({ name }) => name)).size).toBe(families.length);
  const others = [...all.keys()].filter((name) => !name.startsWith('skep_'));
  expect(others.length + rows.length).toBe(all.size);
  expect(others.filter((name) => !/^(process|nodejs)_/.test(name))).toEqual([]);
  const table = `| metric | labels | meaning |\n| --- | --- | --- |\n${rows.join('')}`;
  await expect(replaceTable(read('docs/reference/metrics.md'), 'metrics', table)).toMatchFileSnapshot(
    '../../../../../docs/reference/metrics.md',
  );
});

describe('the examples for Prometheus', () => {
  const { scrape_configs: jobs, rule_files: files } = parse(read('docs/examples/prometheus.yml'));
  const { groups } = parse(read('docs/examples/prometheus-alerts.yml'));
  const rules: { alert: string; expr: string; annotations: { summary: string } }[] = groups.flatMap(
    ({ rules: each }: { rules: unknown }) => each,
  );

  it('scrape with a key that is read from a file, and load rule files that exist', () => {
    expect(jobs[0].authorization).toEqual({ credentials_file: '/etc/prometheus/skep.key' });
    expect(jobs[0].metrics_path ?? '/metrics').toBe('/metrics');
    for (const file of files) expect(read(`docs/examples/${file}`)).not.toBe('');
  });

  it('have a $value that matches the summary, and one alert per condition', () => {
    for (const { alert, expr, annotations } of rules) {
      // Of `a and b` and `a unless b` the value is that of a.
      const [first = ''] = expr.split(/\b(?:and|unless|or)\b/);
      if (/\$value/.test(annotations.summary)) expect(first, alert).not.toMatch(/==/);
      if (/humanizeDuration/.test(annotations.summary)) expect(first, alert).toContain('time() -');
      // Other labels on the two sides are two alerts; those of one metric are the same.
      const sides = expr.split(/\bor\b/);
      const names = new Set(sides.map((side) => /\b(?:up|skep_\w+)/.exec(side)?.[0]));
      if (names.size > 1) for (const side of sides) expect(side, alert).toContain('max by (cluster)');
    }
  });

  it.skipIf(spawnSync('promtool', ['--version']).status !== 0)(
    'fire as described, checked by Prometheus itself if it is installed',
    () => {
      const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', 'alerts.promtool.yml'], {
        cwd: fileURLToPath(new URL('.', import.meta.url)),
        encoding: 'utf8',
      });
      expect({ status, output: stdout + stderr }).toEqual({
        status: 0,
        output: expect.stringContaining('SUCCESS'),
      });
    },
  );

  it('alert on quorum, nodes, agents, operations and drift', () => {
    expect(rules.map(({ alert }) => alert)).toEqual(
      expect.arrayContaining([
        ...['SwarmQuorumAtRisk', 'SwarmNodeDown', 'SkepAgentSilent', 'SkepOperationFailed', 'SwarmDrift'],
      ]),
    );
  });

  it.each(rules.map((rule) => [rule.alert, rule] as const))(
    '%s names metrics and labels that exist',
    (_, { expr, annotations }) => {
      const known = new Map<string, readonly string[]>([
        ...families.map(({ name, labels }) => [name, labels] as const),
        // Of Prometheus itself.
        ['up', ['job']] as const,
      ]);
      const named = [...expr.matchAll(/\b(up|(?:skep|process|nodejs)_\w+)(?:\{([^}]*)\})?/g)];
      expect(named.length).toBeGreaterThan(0);
      for (const [, name = '', matchers = ''] of named) {
        expect([...known.keys()]).toContain(name);
        for (const [, label = ''] of matchers.matchAll(/(\w+)\s*(?:=~|!~|!=|=)/g))
          expect(known.get(name), `${name}{${label}}`).toContain(label);
      }
      const labels = named.flatMap(([, name = '']) => known.get(name) ?? []);
      for (const [, list = ''] of expr.matchAll(/\b(?:on|by|group_left) \(([^)]*)\)/g))
        for (const label of list.split(',')) expect(labels, expr).toContain(label.trim());
      for (const [, label] of annotations.summary.matchAll(/\$labels\.(\w+)/g))
        expect(labels).toContain(label);
    },
  );
});
