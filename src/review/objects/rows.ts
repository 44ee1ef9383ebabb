/** Of everything below the name of an object, so that no value can pass for a name or a risk. */
export const INDENT = '    ';
