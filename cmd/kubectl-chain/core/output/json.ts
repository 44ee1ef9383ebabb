import { visibleData } from '../../../../src/codec/visible-text.ts';

/** JSON that is safe for a terminal, and parses to the same value. JSON.stringify leaves U+009B and U+202E as they are. */
export function jsonText(value: unknown, indent = 0): string {
  return visibleData(JSON.stringify(value, null, indent), (character) =>
    character
      .split('')
      .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
      .join(''),
  );
}
