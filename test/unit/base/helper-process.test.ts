import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { networkHelperSettings } from '../../../lib/base/helper-process.js';

const PROXY = 'http://ada:secret@proxy.internal:3128';

test('a helper gets the TLS and DNS settings, and neither secrets nor preloads', () => {
  const given = {
    AWS_SECRET_ACCESS_KEY: 'secret',
    DATABASE_URL: 'secret',
    HTTPS_PROXY: PROXY,
    NODE_OPTIONS: '--require ./tracing.js --use-openssl-ca',
    NODE_EXTRA_CA_CERTS: 'ca.pem',
    RES_OPTIONS: 'ndots:1',
  };
  expect(networkHelperSettings(given, ['--env-file=.env', '--inspect', '--dns-result-order=ipv4first'])).toEqual({
    options: ['--use-openssl-ca', '--dns-result-order=ipv4first'],
    env: { NODE_EXTRA_CA_CERTS: resolve('ca.pem'), RES_OPTIONS: 'ndots:1' },
  });
});

test('a helper gets the proxy if Node is told to use it', () => {
  const given = { NODE_USE_ENV_PROXY: '1', https_proxy: PROXY };
  expect(networkHelperSettings(given, []).env).toEqual(given);
});
