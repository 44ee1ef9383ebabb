export { visibleText as printable } from '../codec/visible-text.ts';
