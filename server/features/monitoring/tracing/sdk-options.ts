// Reads the standard variables of OpenTelemetry that its tracing SDK leaves to the application. As the specification
// demands, an invalid value is ignored. https://opentelemetry.io/docs/specs/otel/configuration/sdk-environment-variables/
import {
  AlwaysOffSampler,
  AlwaysOnSampler,
  type BatchSpanProcessorOptions,
  ParentBasedSampler,
  type Sampler,
  TraceIdRatioBasedSampler,
  type TracerProviderOptions,
} from '@opentelemetry/sdk-trace';

const parseNumber = (text: string | undefined): number | undefined =>
  text?.trim() && Number(text) >= 0 ? Number(text) : undefined;

const readSampler = (env: NodeJS.ProcessEnv): Sampler => {
  const [, parentBased, name] =
    /^(parentbased_)?(always_on|always_off|traceidratio)$/.exec(
      env.OTEL_TRACES_SAMPLER?.trim().toLowerCase() ?? '',
    ) ?? [];
  const root =
    name === 'traceidratio'
      ? new TraceIdRatioBasedSampler(parseNumber(env.OTEL_TRACES_SAMPLER_ARG) ?? 1)
      : name === 'always_off'
        ? new AlwaysOffSampler()
        : new AlwaysOnSampler();
  return parentBased || !name ? new ParentBasedSampler({ root }) : root;
};

export const readProviderOptions = (env: NodeJS.ProcessEnv): TracerProviderOptions => ({
  sampler: readSampler(env),
  spanLimits: {
    attributeCountLimit:
      parseNumber(env.OTEL_SPAN_ATTRIBUTE_COUNT_LIMIT) ?? parseNumber(env.OTEL_ATTRIBUTE_COUNT_LIMIT),
    attributeValueLengthLimit:
      parseNumber(env.OTEL_SPAN_ATTRIBUTE_VALUE_LENGTH_LIMIT) ??
      parseNumber(env.OTEL_ATTRIBUTE_VALUE_LENGTH_LIMIT),
  },
});

export const readBatchOptions = (env: NodeJS.ProcessEnv): Omit<BatchSpanProcessorOptions, 'exporter'> => ({
  scheduledDelayMillis: parseNumber(env.OTEL_BSP_SCHEDULE_DELAY),
  exportTimeoutMillis: parseNumber(env.OTEL_BSP_EXPORT_TIMEOUT),
  maxQueueSize: parseNumber(env.OTEL_BSP_MAX_QUEUE_SIZE),
  maxExportBatchSize: parseNumber(env.OTEL_BSP_MAX_EXPORT_BATCH_SIZE),
});
