// Compares the responses of the server with the model, and describes each difference.
import type { GraphQLResult } from './clients.ts';
import type { Marker, MarkerKind } from './clusters.ts';
import { allows, allowsAnywhere, type Grant, hasOnlyStacks, type Place, seesCluster } from './model.ts';
import type { FieldRequest } from './requests.ts';

const markerPermissions: Record<Exclude<MarkerKind, 'cluster' | 'secret'>, string> = {
  name: 'cluster:read',
  env: 'service:write',
  log: 'log:read',
  config: 'config:reveal',
};

/** The objects of these fields do not exist here, so even a caller who is allowed gets NOT_FOUND. */
const fieldsWithoutTarget = new Set([
  'pauseMaintenance',
  'proceedMaintenance',
  'resumeMaintenance',
  'revokeStackApprovals',
  'pauseStack',
  'resumeStack',
  'unfollowStack',
  'syncRepository',
  'followStack',
  'planFollow',
  'updateRepository',
  'removeRepository',
  'removeStaleVolume',
]);

const mayRead = (grants: readonly Grant[], { kind, place }: Marker): boolean =>
  kind === 'cluster'
    ? seesCluster(grants, place.cluster)
    : kind !== 'secret' && allows(grants, markerPermissions[kind], place);

/** A document with fields that are closed to stacks leaves out the clusters in which the caller has only stacks. */
const isInDocumentScope = (grants: readonly Grant[], request: FieldRequest, { cluster }: Place): boolean =>
  request.hasOnlyStackFields
    ? seesCluster(grants, cluster)
    : allows(grants, 'cluster:read', { cluster, stack: null });

export const isAllowed = (grants: readonly Grant[], request: FieldRequest): boolean => {
  const { permissions, place, rule, hasOnlyStackFields } = request;
  if (hasOnlyStacks(grants) && !hasOnlyStackFields) return false;
  if (place === null) return permissions.every((permission) => allowsAnywhere(grants, permission));
  if (!isInDocumentScope(grants, request, place)) return false;
  return rule.target === 'list' || permissions.every((permission) => allows(grants, permission, place));
};

/** Returns the code of a refusal, or `EMPTY` for a response that treats the object as missing. */
const getRefusal = ({ root, field, place }: FieldRequest, { data, errors }: GraphQLResult): string | null => {
  const rootError = errors?.find(({ path = [] }) => path.length <= 1);
  if (rootError) return rootError.extensions?.code ?? rootError.message;
  const value = data?.[field];
  if (root === 'Mutation') {
    const { code, message } = (value?.operation ?? value)?.failure ?? {};
    if (/has not moved away from its data/.test(message)) return null;
    return ['FORBIDDEN', 'NOT_FOUND'].includes(code) ? code : null;
  }
  const isEmpty = value == null || value.length === 0 || value.edges?.length === 0;
  return place !== null && isEmpty ? 'EMPTY' : null;
};

/** Text that the caller sent may come back, for example in an error. */
export const findLeaks = (
  grants: readonly Grant[],
  markers: readonly Marker[],
  request: object,
  response: unknown,
): string[] => {
  const [sent, received] = [JSON.stringify(request), JSON.stringify(response)];
  return markers
    .filter(
      (marker) => !mayRead(grants, marker) && received.includes(marker.text) && !sent.includes(marker.text),
    )
    .map(({ kind, text, place }) => {
      const index = received.indexOf(text);
      return `leaks ${kind} of ${place.stack}: ${received.slice(Math.max(0, index - 120), index + 60)}`;
    });
};

export const findMissing = (
  grants: readonly Grant[],
  markers: readonly Marker[],
  request: FieldRequest,
  response: unknown,
): string[] => {
  const { rule, place: target } = request;
  const isRequested = ({ cluster, stack }: Place): boolean =>
    target === null || (target.cluster === cluster && (rule.target === 'list' || target.stack === stack));
  const received = JSON.stringify(response);
  return markers
    .filter(
      ({ kind, text, place }) => rule.shows?.includes(kind) && text.startsWith(kind) && isRequested(place),
    )
    .filter((marker) => mayRead(grants, marker) && isInDocumentScope(grants, request, marker.place))
    .filter(({ text }) => !received.includes(text))
    .map(({ text }) => `lacks ${text}`);
};

export const compareResults = (
  grants: readonly Grant[],
  markers: readonly Marker[],
  request: FieldRequest,
  results: readonly GraphQLResult[],
): string[] => {
  const leaks = findLeaks(grants, markers, request.variables ?? {}, results);
  const refusals = results.map((result) => getRefusal(request, result));
  if (!isAllowed(grants, request)) {
    const isRefused = refusals.every((code) => ['FORBIDDEN', 'NOT_FOUND', 'EMPTY'].includes(code ?? ''));
    return isRefused ? leaks : [...leaks, `is not refused: ${JSON.stringify(results).slice(0, 200)}`];
  }
  if (fieldsWithoutTarget.has(request.field))
    return refusals.every((code) => code === 'NOT_FOUND') ? leaks : [...leaks, `is refused: ${refusals}`];
  const refused = results.find(
    (_, index) => refusals[index] && !(refusals[index] === 'EMPTY' && request.rule.mayBeEmpty),
  );
  if (refused) {
    const value = refused.data?.[request.field];
    return [
      ...leaks,
      `is refused: ${JSON.stringify(refused.errors ?? (value?.operation ?? value)?.failure ?? value)}`,
    ];
  }
  const unexpected = results
    .flatMap(({ errors = [] }) => errors)
    .filter(({ extensions }) => extensions?.code !== 'FORBIDDEN')
    .map((error) => `fails: ${JSON.stringify(error)}`);
  return [...leaks, ...unexpected, ...findMissing(grants, markers, request, results)];
};
