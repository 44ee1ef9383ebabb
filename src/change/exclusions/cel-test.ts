/** An expression that a match condition contains once, however many exclusions call it. Calls with the same name have the same `cel`. */
export interface CelTest {
  readonly name: string;
  readonly cel: string;
  /** The expression reads them as `args`. */
  readonly args: readonly string[];
  /**
   * The expression reads this field of the new and the old object as `after` and `before`, which are `[]` if field or object is absent. At most two
   * names with a dot, of which the first must exist; `''` is the whole object.
   */
  readonly field?: string;
}

export function celTest(name: string, cel: string, args: readonly string[] = []): CelTest {
  return { name, cel, args };
}

export function fieldTest(name: string, field: string, cel: string, args: readonly string[] = []): CelTest {
  return { name, field, cel, args };
}

/** The old map or list had one of these keys or items. The API server omits empty fields of metadata. */
export const had = (field: string, ...keys: readonly string[]): CelTest =>
  fieldTest('had', field, 'args.exists(k, k in before)', keys);

/** The new map has this key, or the old one in a DELETE. */
export const has = (field: string, key: string): CelTest =>
  fieldTest('has', field, 'args[0] in (object == null ? before : after)', [key]);

export const unchanged = (field: string): CelTest =>
  fieldTest('unchanged', field, 'oldObject == null || after == before');
