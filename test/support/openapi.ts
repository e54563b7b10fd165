/** Validates responses against an OpenAPI document, more strictly than the document asks of clients. */
import { Ajv2020 } from 'ajv/dist/2020.js';

type Reply = { readonly status: number; readonly headers: Headers; readonly body: unknown };
type Paths = Record<string, Record<string, { operationId: string; responses: Record<string, unknown> }>>;

/** Throws unless the document allows the response. Returns the id of the operation, if it is documented. */
type Validator = (method: string, path: string, reply: Reply) => string | undefined;

/** Undoes what the document relaxes for generated clients: objects are closed, and booleans are constant again. */
function strictCopyOf(document: object): { paths: Paths } {
  return JSON.parse(JSON.stringify(document), (key, value) => {
    if (key === 'additionalProperties' && value === true) return false;
    return value?.['x-const'] === undefined ? value : { ...value, const: value['x-const'] };
  });
}

const escaped = (part: string): string => encodeURIComponent(part.replaceAll('~', '~0').replaceAll('/', '~1'));

export function strictValidator(document: object): Validator {
  const strict = strictCopyOf(document);
  const { paths } = strict;
  const ajv = new Ajv2020({ strict: false, allErrors: true, formats: { int64: true, double: true } });
  ajv.addSchema(strict, 'api');
  return (method, path, { status, headers, body }) => {
    const bare = path.split('?')[0]!;
    const known = Object.keys(paths).find((one) => new RegExp(`^${one.replace(/{\w+}/g, '[^/]*')}$`).test(bare));
    const operation = known && paths[known]![method.toLowerCase()];
    // An undocumented route may only return errors.
    if (!operation && status < 400) throw new Error(`${method} ${path} returned ${status}, but is not in the document`);
    const type = status < 400 ? 'application/json' : 'application/problem+json';
    if (headers.get('content-type')?.split(';')[0] !== type) {
      throw new Error(`${method} ${path}: ${status} with content-type ${headers.get('content-type')}`);
    }
    if (operation && !(status in operation.responses))
      throw new Error(`${method} ${path}: ${status} is not in the document`);
    const where =
      status < 400
        ? `#/paths/${escaped(known!)}/${method.toLowerCase()}/responses/200/content/application~1json/schema`
        : '#/components/schemas/Problem';
    const validate = ajv.getSchema(`api${where}`);
    if (validate === undefined) throw new Error(`no schema at ${where}`);
    if (!validate(body))
      throw new Error(`${method} ${path}: ${JSON.stringify(validate.errors)} in ${JSON.stringify(body)}`);
    return operation ? operation.operationId : undefined;
  };
}
