// The differences between the engine versions that can be simulated.

/** The supported versions. */
export type EngineVersion = '20.10' | '26.1' | '28.5' | '29.0';

/**
 * The version-specific behaviour of an engine. Each value was measured, except those of 29.0, which come from
 * moby's source.
 */
export type EngineProfile = {
  readonly version: string;
  readonly apiVersion: string;
  readonly minApiVersion: string;
  readonly goVersion: string;
  /** Whether the error `client version … is too old` is sent as plain text. */
  readonly tooOldIsPlain: boolean;
  /** Whether GET /_ping reports the swarm state in a header. */
  readonly swarmHeader: boolean;
  /**
   * Whether the engine has the body parser of 23.0 and later: an empty body is `{}`, the messages for invalid
   * JSON differ, and trailing content is rejected.
   */
  readonly strictBody: boolean;
  /**
   * The Go field that is named in the error for a label of the wrong type. `namesLabelKey` is true if the
   * error also includes the label's key.
   */
  readonly labelsField: string;
  readonly namesLabelKey: boolean;
  readonly logPlugins: readonly string[];
};

const LOG_PLUGINS = [
  'awslogs',
  'fluentd',
  'gcplogs',
  'gelf',
  'journald',
  'json-file',
  'local',
  'splunk',
  'syslog',
];

const PROFILES = {
  '20.10': {
    version: '20.10.24',
    apiVersion: '1.41',
    minApiVersion: '1.12',
    goVersion: 'go1.19.8',
    tooOldIsPlain: true,
    swarmHeader: false,
    strictBody: false,
    labelsField: 'NodeSpec.Labels',
    namesLabelKey: false,
    logPlugins: [...LOG_PLUGINS, 'logentries'].sort(),
  },
  '26.1': {
    version: '26.1.5',
    apiVersion: '1.45',
    minApiVersion: '1.24',
    goVersion: 'go1.22.2',
    tooOldIsPlain: false,
    swarmHeader: true,
    strictBody: true,
    labelsField: 'NodeSpec.Annotations.Labels',
    namesLabelKey: false,
    logPlugins: LOG_PLUGINS,
  },
  '28.5': {
    version: '28.5.2',
    apiVersion: '1.51',
    minApiVersion: '1.24',
    goVersion: 'go1.24.4',
    tooOldIsPlain: true,
    swarmHeader: true,
    strictBody: true,
    labelsField: 'NodeSpec.Labels',
    namesLabelKey: true,
    logPlugins: LOG_PLUGINS.filter((name) => name !== 'gcplogs'),
  },
  // These values were not measured, because the lab has no such engine. They come from moby's
  // api/docs/CHANGELOG.md and daemon/config/config.go.
  '29.0': {
    version: '29.0.0',
    apiVersion: '1.52',
    minApiVersion: '1.44',
    goVersion: 'go1.25.3',
    tooOldIsPlain: true,
    swarmHeader: true,
    strictBody: true,
    labelsField: 'NodeSpec.Labels',
    namesLabelKey: true,
    logPlugins: LOG_PLUGINS.filter((name) => name !== 'gcplogs'),
  },
} satisfies Record<EngineVersion, EngineProfile>;

export const getEngineProfile = (version: EngineVersion): EngineProfile => PROFILES[version];

export const isEngineVersion = (text: string): text is EngineVersion => Object.hasOwn(PROFILES, text);
