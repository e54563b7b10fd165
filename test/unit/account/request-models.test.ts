/** The comparison of the requests of `npm run e2e -- --aws` with a service's model. */
import { expect, test } from 'vitest';
import { examine, type Model, type Sent } from '../../e2e/aws/account/requests/models.js';

const MODEL: Model = {
  metadata: { apiVersion: '2020-01-01', targetPrefix: 'Things', jsonVersion: '1.1' },
  operations: { Put: { http: { method: 'PUT', requestUri: '/things/{Name}' }, input: { shape: 'Input' } } },
  shapes: {
    Input: {
      type: 'structure',
      required: ['Name'],
      members: { Name: { shape: 'Name', locationName: 'Name' }, Limit: { shape: 'Limit' }, Kinds: { shape: 'Kinds' } },
    },
    Name: { type: 'string', max: 3, pattern: '[a-z]+' },
    Limit: { type: 'integer', min: 1 },
    Kinds: { type: 'list', member: { shape: 'Kind' } },
    Kind: { type: 'string', enum: ['big'] },
  },
};

const sent = (more: Partial<Sent>): Sent => ({
  service: 'things',
  method: 'POST',
  path: '/',
  body: '',
  isOwn: true,
  ...more,
});
const json = (input: object, version = '1.1') =>
  sent({ target: 'Things.Put', contentType: `application/x-amz-json-${version}`, body: JSON.stringify(input) });
const query = (input: string, version = '2020-01-01') =>
  sent({ contentType: 'application/x-www-form-urlencoded', body: `Action=Put&Version=${version}&${input}` });

test.each([
  json({ Name: 'a', Limit: 1, Kinds: ['big'] }),
  query('Name=a&Limit=1&Kinds.member.1=big'),
  sent({ method: 'PUT', path: '/things/a?Limit=1' }),
])('a valid request passes: $path $body', (request) => {
  expect(examine(MODEL, request)).toEqual({ operation: 'Put', problems: [] });
});

test.each([
  ['Name is missing', json({})],
  ['name is unknown', json({ Name: 'a', name: 'a' })],
  ['Name is above the maximum', json({ Name: 'abcd' })],
  ['does not match', json({ Name: 'a1' })],
  ['Limit is no integer', json({ Name: 'a', Limit: '1' })],
  ['is no operation', json({ Name: 'a' }, '1.0')],
  ['Limit is below the minimum', query('Name=a&Limit=0')],
  ['Kinds.0 is "small", which is not in its enum', query('Name=a&Kinds.member.1=small')],
  ['is no operation', query('Name=a', '2010-01-01')],
  ['does not match', sent({ method: 'PUT', path: '/things/A' })],
  ['is no operation', sent({ method: 'GET', path: '/things/a' })],
])('it reports: %s', (problem, request) => {
  expect(examine(MODEL, request).problems).toEqual([expect.stringContaining(problem)]);
});
