// The version of the server. The build inlines it from package.json.
import manifest from '../package.json' with { type: 'json' };

export const version: string = manifest.version;

/** The oldest major version of Node on which the server runs. */
export const minNodeMajor: number = Number.parseInt(manifest.engines.node.replace('>=', ''), 10);
