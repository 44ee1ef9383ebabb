export { visibleText as printable } from '../../../../src/codec/visible-text.ts';
