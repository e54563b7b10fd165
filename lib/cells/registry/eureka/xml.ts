/** Writes Eureka's JSON documents as its XML. The result is well-formed whatever text they hold. */

/** Eureka's JSON for an instance without metadata. In any other metadata, every name is the user's. */
export const NO_METADATA = { '@class': 'java.util.Collections$EmptyMap' };

const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&apos;',
  '\r': '&#xd;',
};
/** Markup, and the characters that XML cannot hold even as references. Those become U+FFFD, but JSON keeps them. */
const SPECIAL = /[&<>"']|[^\t\n\x20-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu;

/** Latin, Cyrillic, kana, CJK and Hangul letters that every edition of XML allows in names. A colon would be a prefix. */
const LETTERS = 'A-Za-zÀ-ÖØ-öø-ÿА-яぁ-んァ-ヶ一-龥가-힣';
const NOT_IN_NAME = new RegExp(`^[^${LETTERS}]|[^${LETTERS}\\d.-]`, 'g');

const escapeText = (text: unknown): string => String(text).replace(SPECIAL, (char) => ENTITIES[char] ?? '\ufffd');

/** As XStream does it, which Java clients reverse. */
function escapeName(name: string): string {
  const escapeChar = (char: string) =>
    char === '_' ? '__' : char === '$' ? '_-' : `_.${char.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return name.replace(NOT_IN_NAME, escapeChar) || '_';
}

/** A field `@name` becomes an attribute, `$` the element's text, and an array one element for each item. */
export function toXml(document: object): string {
  return Object.entries(document)
    .map(([name, value]) => element(name === 'overriddenStatus' ? 'overriddenstatus' : name, value))
    .join('');
}

function element(name: string, value: unknown): string {
  if (value === undefined || name.startsWith('@')) return '';
  if (name === '$') return escapeText(value);
  if (Array.isArray(value)) return value.map((item) => element(name, item)).join('');
  if (typeof value !== 'object' || value === null) return `<${name}>${escapeText(value)}</${name}>`;
  const fields = Object.entries(value);
  if (name === 'metadata' && value !== NO_METADATA)
    return `<metadata>${fields.map(([key, text]) => element(escapeName(key), text)).join('')}</metadata>`;
  const attributes = fields.map(([key, text]) => (key.startsWith('@') ? ` ${key.slice(1)}="${escapeText(text)}"` : ''));
  return `<${name}${attributes.join('')}>${toXml(value)}</${name}>`;
}
