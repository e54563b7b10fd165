/**
 * Measures the Python client's CPU time for a lock by a signed URL against that by `Invoke`, both over TLS, through a
 * local stand-in for Lambda. The two ways take turns in one process, on free keys.
 */
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { promisify } from 'node:util';
import { createTable } from '../../lib/dynamo/table.js';
import { engineClient, startEngine } from '../../lib/local/engine/engine.js';
import { endWithParent } from '../../lib/local/process/end-with-parent.js';
import { CREDENTIALS_ENV, REGION } from '../../test/integration/http/signatures.js';
import { startApiFunction } from '../../test/integration/languages/orders/api-function.js';
import { certificate } from '../../test/support/certificate.js';
import { ensurePython } from '../../test/support/python.js';
import type { Options } from '../options.js';
import type { Parts } from '../results.js';
import { bundle, FASTEST_ENGINE, ROOT } from '../setup.js';

const HERE = join(ROOT, 'bench', 'python');
const FUNCTION = `arn:aws:lambda:${REGION}:000000000000:function:api`;
const BOTOCORE = {
  title: 'botocore',
  folder: 'bench-python',
  requirements: join(HERE, 'requirements.txt'),
  modules: ['botocore'],
};

export async function python(options: Options): Promise<Parts['python']> {
  const interpreter = await ensurePython(BOTOCORE, console.log);
  const code = await bundle('../lambda/lease-api');
  const tls = certificate();
  // With the usual roots, so that a client which loads them again pays the usual price.
  const roots = join(dirname(code), 'roots.pem');
  await writeFile(roots, [...rootCertificates, tls.cert].join('\n'));
  const engine = await startEngine({ engine: options.engine, prefer: FASTEST_ENGINE, onProgress: console.log });
  const api = await startApiFunction(code, { endpoint: engine.endpoint, tableName: 'python' }, tls);
  try {
    await createTable({ client: engineClient(engine.endpoint), tableName: 'python', stream: false });
    const env = {
      ...CREDENTIALS_ENV,
      AWS_ENDPOINT_URL: api.url,
      AWS_CA_BUNDLE: roots,
      SSL_CERT_FILE: roots,
      PYTHONPATH: join(ROOT, 'clients/python/src'),
    };
    const args = ['-B', join(HERE, 'lock_cpu.py'), api.url, FUNCTION, options.quick ? '1' : '11'];
    const running = promisify(execFile)(interpreter, args, { env });
    endWithParent(running.child);
    return JSON.parse((await running).stdout) as Parts['python'];
  } finally {
    await api.stop();
    await engine.stop();
  }
}
