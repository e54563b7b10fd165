/** Checks recorded requests against botocore's models, which have the constraints that the JavaScript SDK's omit. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { type Shapes, violations } from './shapes.js';

/** A request as it went over the wire. */
export interface Sent {
  /** The name in its signature. */
  readonly service: string;
  readonly method: string;
  readonly path: string;
  readonly target?: string | undefined;
  readonly contentType?: string | undefined;
  readonly body: string;
  /** Whether the run's own credentials signed it, and not those of an assumed role. */
  readonly isOwn: boolean;
}

interface Operation {
  readonly http: { readonly method: string; readonly requestUri: string };
  readonly input?: { readonly shape: string };
}

export interface Model {
  readonly metadata: { readonly apiVersion: string; readonly targetPrefix?: string; readonly jsonVersion?: string };
  readonly operations: Readonly<Record<string, Operation>>;
  readonly shapes: Shapes;
}

interface Call {
  readonly operation: string;
  readonly input: unknown;
}

/** The service's name in IAM and in botocore. */
export const nameOf = (service: string): string => (service === 'monitoring' ? 'cloudwatch' : service);

/** @param data botocore's folder `data` */
export function readModel(data: string, service: string): Model {
  const folder = join(data, nameOf(service));
  const file = join(folder, readdirSync(folder).sort().at(-1)!, 'service-2.json');
  return JSON.parse((existsSync(file) ? readFileSync(file) : gunzipSync(readFileSync(`${file}.gz`))).toString());
}

/** @returns the request's operation, and each way in which it breaks the model */
export function examine(model: Model, sent: Sent): { operation: string; problems: string[] } {
  const isQuery = sent.contentType?.startsWith('application/x-www-form-urlencoded');
  const { operation, input } = (sent.target ? jsonCall : isQuery ? queryCall : restCall)(model, sent);
  const where = `${sent.service} ${operation}`;
  const known = model.operations[operation];
  if (known === undefined) return { operation, problems: [`${where} is no operation`] };
  return { operation, problems: known.input ? violations(model.shapes, known.input.shape, input, where) : [] };
}

function jsonCall({ metadata }: Model, { target = '', contentType, body }: Sent): Call {
  const isAddressed = contentType === `application/x-amz-json-${metadata.jsonVersion}`;
  const operation = isAddressed ? target.replace(`${metadata.targetPrefix}.`, '') : `${target} in ${contentType}`;
  return { operation, input: JSON.parse(body) };
}

type Tree = { [key: string]: Tree | string };

function queryCall({ metadata, operations, shapes }: Model, { body }: Sent): Call {
  const tree: Tree = {};
  for (const [name, value] of new URLSearchParams(body)) {
    const keys = name.split('.');
    let node = tree;
    for (const key of keys.slice(0, -1)) {
      node[key] ??= {};
      node = node[key] as Tree;
    }
    node[keys.at(-1)!] = value;
  }
  const { Action, Version, ...input } = tree;
  const operation = Version === metadata.apiVersion ? `${Action}` : `${Action} of version ${Version}`;
  return { operation, input: typed(shapes, operations[operation]?.input?.shape, input) };
}

/** Converts the texts of a query or a path to what JSON would have. A text that does not fit stays, and is reported. */
function typed(shapes: Shapes, name: string | undefined, node: Tree | string): unknown {
  const shape = shapes[name ?? ''];
  if (shape === undefined) return node;
  if (typeof node !== 'string') {
    const { member, members } = shape;
    if (member && node.member) return Object.values(node.member).map((one) => typed(shapes, member.shape, one));
    return Object.fromEntries(
      Object.entries(node).map(([key, one]) => [key, typed(shapes, members?.[key]?.shape, one)]),
    );
  }
  if (shape.type === 'string' || shape.type === 'blob') return node;
  if (shape.type === 'list') return node === '' ? [] : node;
  if (shape.type === 'boolean') return { true: true, false: false }[node] ?? node;
  const number = shape.type === 'timestamp' ? Date.parse(node) : Number(node);
  return Number.isNaN(number) ? node : number;
}

function restCall({ operations, shapes }: Model, { method, path, body }: Sent): Call {
  const { pathname, searchParams } = new URL(path, 'https://host');
  for (const [operation, { http, input: given }] of Object.entries(operations)) {
    const route = http.requestUri.replace(/\/?(\?.*)?$/, '').replace(/\{(\w+)\+?\}/g, '(?<$1>[^/]+)');
    const match = http.method === method && new RegExp(`^${route}/?$`).exec(pathname);
    if (!match) continue;
    const { members = {}, payload } = shapes[given?.shape ?? ''] ?? {};
    const input: Record<string, unknown> = payload ? { [payload]: body } : JSON.parse(body || '{}');
    for (const [label, text] of [...Object.entries(match.groups ?? {}), ...searchParams]) {
      const key = Object.keys(members).find((one) => members[one]!.locationName === label) ?? label;
      input[key] = typed(shapes, members[key]?.shape, decodeURIComponent(text));
    }
    return { operation, input };
  }
  return { operation: `${method} ${pathname}`, input: {} };
}
