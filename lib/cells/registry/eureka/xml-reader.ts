/** Reads a registration in XML into the shape of Eureka's JSON. */
import { SaxesParser } from 'saxes';
import { decodeText } from '../../../base/text-input.js';

/** A registration has four levels. */
const MAX_DEPTH = 16;

interface Element {
  readonly name: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly children: Element[];
  text: string;
}

/**
 * The parser knows only XML's five entities and character references, and reads nothing but `body`.
 * @throws Error if the document is malformed, is nested too deeply or has a DTD
 */
export function fromXml(body: Buffer): object {
  const declared = /^<\?xml[^>]* encoding=["']([\w-]+)/.exec(body.toString('latin1', 0, 100))?.[1];
  const isLatin1 = /^(iso-8859-1|windows-1252)$/i.test(declared ?? '');
  const document: Element = { name: '', attributes: {}, children: [], text: '' };
  const open = [document];
  const parser = new SaxesParser();
  const addText = (text: string) => (open.at(-1)!.text += text);
  parser.on('doctype', () => parser.fail('a DTD is not allowed.'));
  parser.on('opentag', ({ name, attributes }) => {
    if (open.length > MAX_DEPTH) parser.fail(`more than ${MAX_DEPTH} levels of elements.`);
    const element: Element = { name: unescapeName(name), attributes, children: [], text: '' };
    open.at(-1)!.children.push(element);
    open.push(element);
  });
  parser.on('closetag', () => open.pop());
  parser.on('text', addText);
  parser.on('cdata', addText);
  parser.write(decodeText(body, 'The body', { encoding: isLatin1 ? 'latin1' : undefined }).trimStart()).close();
  return fieldsOf(document, jsonOf);
}

/** Of a repeated element, the last counts. */
const fieldsOf = ({ children }: Element, convert: (child: Element) => unknown): object =>
  Object.fromEntries(children.map((child) => [child.name, convert(child)]));

/** An element with children where text belongs becomes an object, which the validation refuses. */
const textOf = ({ children, text }: Element): unknown => (children.length > 0 ? {} : text);

function jsonOf(element: Element): unknown {
  switch (element.name) {
    case 'instance':
    case 'dataCenterInfo':
    case 'leaseInfo':
      return fieldsOf(element, jsonOf);
    case 'metadata':
      return fieldsOf(element, textOf);
    case 'port':
    case 'securePort':
      return { $: textOf(element), '@enabled': element.attributes.enabled };
    default:
      return textOf(element);
  }
}

/** Reverses XStream's escapes, as Eureka does. */
const unescapeName = (name: string): string =>
  name.replace(/_(?:_|-|\.([\da-f]{4}))/gi, (found, code?: string) =>
    code === undefined ? (found === '__' ? '_' : '$') : String.fromCharCode(Number.parseInt(code, 16)),
  );
