// The media type and the encoding that the server chooses for the headers of a client.
import { expect, it } from 'vitest';
import { acceptsEncoding, createNegotiateFormat } from '../../../server/api/negotiate.ts';

const [json, response, events, multipart] = [
  'application/json',
  'application/graphql-response+json',
  'text/event-stream',
  'multipart/mixed',
];
const negotiateFormat = createNegotiateFormat();

it.each([
  [undefined, json, true],
  ['', json, true],
  ['*/*', json, true],
  ['application/*', json, false],
  [`${json}, ${response}`, json, false],
  [`${response}, ${json}`, response, false],
  [`${json};q=0.9, ${response}`, response, false],
  [`${response}; Q=0.5, ${json}; q=0.501`, json, false],
  [`${response};q=1.0, ${json};q=high`, response, false],
  [`${json};q=0, */*`, response, true],
  [`*/*;q=0.1, ${response}`, response, true],
  [`${events};q=0, */*`, json, false],
  [`${events}, ${json}`, json, true],
  [`${events}, ${json};q=0.9`, events, true],
  [`${json};charset=utf-16, ${response};charset=UTF-8`, response, false],
  ['text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2', json, true],
  [`${multipart};boundary=graphql;subscriptionSpec=1.0,${response},${json};q=0.9`, response, false],
  [`${multipart};deferSpec=20220824, ${json};q=0.9`, json, false],
  [`${events}, ${multipart}`, multipart, true],
])('%s gets %s, and subscriptions: %s', (accept, mediaType, acceptsEventStream) => {
  expect(negotiateFormat(accept)).toMatchObject({ mediaType, acceptsEventStream });
});

it.each(['text/html', `${json};q=0`, '*/*;q=0.000', `${json};charset=latin1`])(
  '%s gets nothing',
  (accept) => {
    expect(negotiateFormat(accept)).toBeNull();
  },
);

it.each([
  [undefined, false],
  ['identity', false],
  ['br, GZIP', true],
  ['gzip;q=0.1', true],
  ['gzip; q=0', false],
  ['*', true],
  ['*, gzip;q=0.0', false],
])('the encodings %s include gzip: %s', (header, isAccepted) => {
  expect(acceptsEncoding(header, 'gzip')).toBe(isAccepted);
});
