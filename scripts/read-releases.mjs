// Reads what the earlier releases offered, from their fixtures.
import { readdirSync, readFileSync } from 'node:fs';
import { parse } from 'graphql';

/**
 * @typedef {object} Release
 * @property {string} name
 * @property {Set<string>} coordinates those of its schema: `Node`, `Node.health` and `Query.stacks(allowStale:)`
 * @property {Set<string>} operationNames those of its documents
 */

const releasesFolder = new URL('../test/fixtures/releases/', import.meta.url);
/** Its server lacks too much for today's commands. */
const unsupportedRelease = 'fb85647';

/** @param {string} schema */
const listCoordinates = (schema) =>
  parse(schema, { noLocation: true }).definitions.flatMap((type) => {
    if (!('name' in type) || !type.name) return [];
    const typeName = type.name.value;
    const fields = ('fields' in type && type.fields) || [];
    return [
      typeName,
      ...fields.flatMap((field) => {
        const coordinate = `${typeName}.${field.name.value}`;
        const args = ('arguments' in field && field.arguments) || [];
        return [coordinate, ...args.map(({ name }) => `${coordinate}(${name.value}:)`)];
      }),
    ];
  });

/** @type {(release: string, file: string) => string} */
const readFixture = (release, file) => readFileSync(new URL(`${release}/${file}`, releasesFolder), 'utf8');

/** @param {string} release */
const readCommitTime = (release) => Date.parse(JSON.parse(readFixture(release, 'about.json')).committedAt);

/** @returns {Release[]} the releases whose servers `skep` supports, the newest first */
export const readReleases = () =>
  readdirSync(releasesFolder, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && entry.name !== unsupportedRelease)
    .map(({ name }) => name)
    .sort((a, b) => readCommitTime(b) - readCommitTime(a))
    .map((name) => ({
      name,
      coordinates: new Set(listCoordinates(readFixture(name, 'schema.graphql'))),
      operationNames: new Set(
        readFixture(name, 'documents.graphql').match(/(?<=^(?:query|mutation|subscription) )\w+/gm),
      ),
    }));
