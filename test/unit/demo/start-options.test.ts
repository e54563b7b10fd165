/** Parsing and validation of the arguments of `npm start`. */
import { describe, expect, test } from 'vitest';
import { parseOptions } from '../../../demo/start-options.js';
import { BadArguments } from '../../../lib/local/process/arguments.js';

describe('the arguments of npm start', () => {
  test('default to a short lease, three candidates and any engine', () => {
    expect(parseOptions([])).toEqual({
      tour: false,
      help: false,
      cluster: false,
      cell: false,
      lambda: false,
      protocol: 'zookeeper',
      tasks: 1000,
      timings: { leaseMs: 3_000, renewMs: 900, stepDownMs: 300, requestTimeoutMs: 450, drift: 0.01 },
      engine: undefined,
      candidates: 3,
      reproduceCommand: 'npm start -- --tour',
    });
  });

  test('--cell takes a protocol, or none', () => {
    expect(parseOptions(['--cell', '--tour'])).toMatchObject({ cell: true, protocol: 'zookeeper', tour: true });
    expect(parseOptions(['--cell'])).toMatchObject({ cell: true, protocol: 'zookeeper' });
    expect(parseOptions(['--cell', 'etcd'])).toMatchObject({ cell: true, protocol: 'etcd' });
    expect(() => parseOptions(['--cell', 'chubby'])).toThrow('--cell must be one of zookeeper, etcd');
  });

  test('are parsed, and included in the command that reproduces the run', () => {
    const argv = ['--tour', '--lease', '2000', '--heartbeat=500', '--engine', 'dynamodb-local', '--candidates', '5'];
    expect(parseOptions(argv)).toMatchObject({
      tour: true,
      timings: { leaseMs: 2_000, renewMs: 500, stepDownMs: 200, requestTimeoutMs: 250 },
      engine: 'dynamodb-local',
      candidates: 5,
      reproduceCommand: `npm start -- ${argv.join(' ')}`,
    });
  });

  test.each([
    [['--lease', 'soon'], '--lease must be a whole number of milliseconds, such as --lease 3000, but is "soon".'],
    [['--lease', '-5'], /^Option '--lease' argument is ambiguous\. For the options, run: npm start -- --help$/],
    [['--lease', '50'], '`leaseMs` must be a whole number of milliseconds from 100 to 900000, but is 50.'],
    [['--heartbeat', '2000'], /2 \* renewMs \+ requestTimeoutMs \+ stepDownMs must be at most/],
    [['--engine', 'oracle'], '--engine must be one of dynoxide, dynamodb-local, endpoint, but is "oracle".'],
    [['--candidates', '1'], '--candidates must be a whole number from 2 to 9, but is "1".'],
    [['--candidates', '10'], '--candidates must be a whole number from 2 to 9, but is "10".'],
    [['--lambda', '--cell'], '--lambda cannot be combined with --cluster or --cell.'],
    [['--lambda', '--engine', 'endpoint'], '--lambda runs only on a local engine.'],
    [['--tasks', '20'], '--tasks requires --cluster.'],
    [['--speed', '3'], /Unknown option '--speed'.*npm start -- --help/],
    [['tour'], /Unexpected argument 'tour'/],
  ])('%j is rejected with what was expected', (argv, sentence) => {
    expect(() => parseOptions(argv)).toThrow(BadArguments);
    expect(() => parseOptions(argv)).toThrow(sentence);
  });
});
