// This file is loaded only to write YAML. The import is static because a dynamic import of this CommonJS library has no named exports in the bundle.
import { Document, isScalar, visit } from 'yaml';
import { visibleData } from '../../../../src/codec/visible-text.ts';

function escape(character: string): string {
  const hex = (character.codePointAt(0) ?? 0).toString(16);
  return hex.length > 4 ? `\\U${hex.padStart(8, '0')}` : `\\u${hex.padStart(4, '0')}`;
}

/** Texts that are safe only between double quotes. YAML 1.1 gives `=` and `<<` a meaning, and white space around lines gets lost in other styles. */
const needsQuotes = (text: string): boolean => /^(?:=|<<)$|^\s/.test(text) || visibleData(text, escape) !== text;

/** YAML that is safe for a terminal, and parses to the same value, also as YAML 1.1: kubectl reads `no` as false. `flow` puts each list of words in brackets. */
export function stringify(value: unknown, lists: 'block' | 'flow' = 'block'): string {
  const document = new Document(value, { compat: 'yaml-1.1', aliasDuplicateObjects: false });
  visit(document, {
    Seq: (_key, node) => {
      if (lists === 'flow') node.flow = node.items.every(isScalar);
    },
    Scalar: (_key, node) => {
      if (typeof node.value === 'string' && needsQuotes(node.value)) node.type = 'QUOTE_DOUBLE';
    },
  });
  return visibleData(document.toString({ doubleQuotedAsJSON: true, flowCollectionPadding: false }), escape);
}
