// The settings of metrics and traces. An invalid one is named but not echoed, because an address may contain
// a secret.
import { expect, it } from 'vitest';
import { readConfig } from '../../../../../server/config/config.ts';
import { readProviderOptions } from '../../../../../server/features/monitoring/tracing/sdk-options.ts';

it.each([
  ['OTEL_EXPORTER_OTLP_ENDPOINT', 'collector-canary:4317'],
  ['OTEL_EXPORTER_OTLP_ENDPOINT', 'ftp://canary/'],
  ['OTEL_EXPORTER_OTLP_ENDPOINT', ''],
  ['SKEP_METRICS', 'canary'],
])('%s=%s is refused', (name, value) => {
  const read = () => readConfig({ [name]: value });
  expect(read).toThrow(new RegExp(`^${name}: `));
  expect(read).not.toThrow(/canary/);
});

it('tracing is off and metrics are on by default', () => {
  expect(readConfig({})).toMatchObject({ otlpUrl: null, metrics: true });
  const env = { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://127.0.0.1:4318', SKEP_METRICS: 'no' };
  expect(readConfig(env)).toMatchObject({ otlpUrl: 'http://127.0.0.1:4318', metrics: false });
});

it.each([
  [undefined, undefined, 'ParentBased{root=AlwaysOnSampler'],
  ['unknown', undefined, 'ParentBased{root=AlwaysOnSampler'],
  ['always_on', undefined, 'AlwaysOnSampler'],
  ['ALWAYS_OFF', undefined, 'AlwaysOffSampler'],
  ['traceidratio', '0.25', 'TraceIdRatioBased{0.25}'],
  ['traceidratio', 'half', 'TraceIdRatioBased{1}'],
  ['parentbased_always_off', undefined, 'ParentBased{root=AlwaysOffSampler'],
  ['parentbased_traceidratio', '0', 'ParentBased{root=TraceIdRatioBased{0}'],
])('OTEL_TRACES_SAMPLER=%s with the argument %s selects %s', (name, argument, expected) => {
  const { sampler } = readProviderOptions({ OTEL_TRACES_SAMPLER: name, OTEL_TRACES_SAMPLER_ARG: argument });
  expect(String(sampler).split(',')[0]).toBe(expected);
});
