// The version of the server. The build inlines it from package.json.
import manifest from '../package.json' with { type: 'json' };

export const version: string = manifest.version;
