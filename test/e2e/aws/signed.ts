/** Sends SigV4-signed requests to AWS services for which no SDK client is installed. */
import { createHash, createHmac } from 'node:crypto';
import { type Agent, request } from 'node:https';

export interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /** For temporary credentials. */
  readonly sessionToken?: string;
}

export interface Account {
  /** The emulator's address, which receives every request. Without it, a request goes to its own host. */
  readonly endpoint?: string | undefined;
  readonly agent?: Agent | undefined;
  readonly region: string;
  credentials(): Promise<Credentials>;
}

interface Asked {
  readonly method: string;
  readonly path: string;
  /** Lower case, with `host`. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

export interface Answer {
  readonly status: number;
  readonly text: string;
}

/** The emulator's Region. */
export const REGION = 'us-east-1';
/** The emulator's root user. */
export const ROOT_CREDENTIALS = { accessKeyId: 'test', secretAccessKey: 'test' };

/** A service of the JSON protocol, e.g. `json(account, 'logs', 'Logs_20140328.DescribeLogGroups', {})`. */
export async function json<T>(account: Account, service: string, target: string, input: object): Promise<T> {
  const version = service === 'monitoring' ? '1.0' : '1.1';
  const headers = { 'content-type': `application/x-amz-json-${version}`, 'x-amz-target': target };
  return JSON.parse(await send(account, service, headers, JSON.stringify(input))) as T;
}

/** A service of the query protocol; the answer is XML. */
export function query(account: Account, service: string, version: string, input: Record<string, string>) {
  const headers = { 'content-type': 'application/x-www-form-urlencoded; charset=utf-8' };
  return send(account, service, headers, new URLSearchParams({ ...input, Version: version }).toString());
}

/** A REST service. */
export async function get<T>(account: Account, service: string, path: string): Promise<T> {
  return JSON.parse(await send(account, service, {}, '', { method: 'GET', path })) as T;
}

/** Replaces a resource of a REST service. */
export async function put(account: Account, service: string, path: string, resource: object): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  await send(account, service, headers, JSON.stringify(resource), { method: 'PUT', path });
}

/** The text of every XML element with this name. */
export function texts(xml: string, element: string): string[] {
  return [...xml.matchAll(new RegExp(`<${element}>([^<]*)</${element}>`, 'g'))].map(([, text = '']) => text);
}

async function send(
  account: Account,
  service: string,
  given: Record<string, string>,
  body: string,
  to = { method: 'POST', path: '/' },
): Promise<string> {
  const headers = { ...given, host: hostOf(account, service) };
  const asked = { ...to, headers, body };
  const { status, text } = await exchange(account, sign(asked, service, await account.credentials(), account.region));
  if (status === 200) return text;
  throw new Error(`${service} answered ${status}: ${text.slice(0, 500)}`);
}

/** Right for the regional services of the standard partition and of GovCloud. */
function hostOf({ endpoint, region }: Account, service: string): string {
  return endpoint === undefined ? `${service}.${region}.amazonaws.com` : new URL(endpoint).host;
}

/** The same request, signed. */
export function sign(asked: Asked, service: string, credentials: Credentials, region: string): Asked {
  const { accessKeyId, secretAccessKey, sessionToken } = credentials;
  const time = new Date().toISOString().replace(/[-:]|\.\d+/g, '');
  const headers: Record<string, string> = {
    ...asked.headers,
    'x-amz-date': time,
    ...(sessionToken !== undefined && { 'x-amz-security-token': sessionToken }),
  };
  const signed = Object.keys(headers).sort();
  const [path, query = ''] = asked.path.split('?');
  const lines = signed.map((name) => `${name}:${headers[name]}`);
  const canonical = [asked.method, path, query, ...lines, '', signed.join(';'), sha256(asked.body)];
  const scope = `${time.slice(0, 8)}/${region}/${service}/aws4_request`;
  const toSign = ['AWS4-HMAC-SHA256', time, scope, sha256(canonical.join('\n'))].join('\n');
  const key = [...scope.split('/')].reduce<string | Buffer>((k, part) => hmac(k, part), `AWS4${secretAccessKey}`);
  const authorization = [
    `AWS4-HMAC-SHA256 Credential=${accessKeyId}/${scope}`,
    `SignedHeaders=${signed.join(';')}`,
    `Signature=${hmac(key, toSign).toString('hex')}`,
  ].join(', ');
  return { ...asked, headers: { ...headers, authorization } };
}

/** Sends a request to the emulator, whatever its `host` header says, or on AWS to that host. */
export function exchange({ endpoint, agent }: Account, { method, path, headers, body }: Asked): Promise<Answer> {
  return new Promise((resolve, reject) => {
    // No SNI on the emulator, because the certificate is for the endpoint's address and not for the requested host.
    const options = { method, agent, headers, timeout: 60_000, ...(endpoint !== undefined && { servername: '' }) };
    const sent = request(new URL(path, endpoint ?? `https://${headers.host}`), options, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (part: string) => {
        text += part;
      });
      response.on('end', () => resolve({ status: response.statusCode ?? 0, text }));
    });
    sent.on('error', reject).on('timeout', () => sent.destroy(new Error(`${method} ${path}: no answer in 60 s`)));
    sent.end(body);
  });
}

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');
const hmac = (key: string | Buffer, text: string): Buffer => createHmac('sha256', key).update(text).digest();
