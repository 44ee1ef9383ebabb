/**
 * The two pattern languages of a policy. Neither is a regular expression: matching is linear in the text for each `*`, so no
 * pattern can stall block execution.
 */

/** `*` stands for any number of characters, the empty text included; every other character for itself. */
export function matchesGlob(pattern: string, text: string): boolean {
  const star = pattern.indexOf('*');
  if (star < 0) return pattern === text;
  if (star === pattern.length - 1) return text.startsWith(pattern.slice(0, star));
  const pieces = pattern.split('*');
  const first = pieces[0] ?? '';
  const last = pieces[pieces.length - 1] ?? '';
  if (text.length < first.length + last.length || !text.startsWith(first) || !text.endsWith(last)) return false;
  let at = first.length;
  const end = text.length - last.length;
  for (let i = 1; i < pieces.length - 1; i++) {
    const piece = pieces[i] ?? '';
    const found = text.indexOf(piece, at);
    if (found < 0 || found + piece.length > end) return false;
    at = found + piece.length;
  }
  return true;
}

export function matchesAnyGlob(patterns: readonly string[], text: string): boolean {
  return patterns.some((pattern) => matchesGlob(pattern, text));
}

/** Whether some text matches both. If both have a `*`, only their ends can conflict. */
export function globsOverlap(one: string, other: string): boolean {
  if (!one.includes('*') || !other.includes('*')) return matchesGlob(one, other) || matchesGlob(other, one);
  const head = (glob: string): string => glob.slice(0, glob.indexOf('*'));
  const tail = (glob: string): string => glob.slice(glob.lastIndexOf('*') + 1);
  return (
    (one.startsWith(head(other)) || other.startsWith(head(one))) &&
    (one.endsWith(tail(other)) || other.endsWith(tail(one)))
  );
}

/** How a path may fall short of a pattern and still count. */
interface PathTolerance {
  /** The path stands for everything below it. */
  readonly below: boolean;
  /**
   * A list element that is named by its index may be the one that the pattern names by its key, and the other way
   * round.
   */
  readonly anyElement: boolean;
}

/**
 * A changed path (JSON pointer, RFC 6901) against a path pattern such as `/spec/template/**`: the whole path. A `*` is
 * a part of one segment, `**` any number of segments, none included.
 */
export function pathFits(pattern: string, path: string): boolean {
  return meets(segmentsOf(pattern), 0, segmentsOf(path), 0, { below: false, anyElement: false });
}

/**
 * Like pathFits, but to find out whether a protected field may have been changed. Elements are named by key
 * (`[name=web]`) only while their keys are unique, and the sender decides that: a second variable `DB` turns
 * `[name=DB]` into `0` and `1`.
 */
export function pathTouches(pattern: string, path: string): boolean {
  return meets(segmentsOf(pattern), 0, segmentsOf(path), 0, { below: false, anyElement: true });
}

/**
 * Like pathTouches, for a truncated path, which stands for everything below it: `/spec` meets the pattern
 * `/spec/replicas`, and the empty pointer meets every pattern.
 */
export function pathMeets(pattern: string, path: string): boolean {
  return meets(segmentsOf(pattern), 0, segmentsOf(path), 0, { below: true, anyElement: true });
}

function segmentsOf(pointer: string): readonly string[] {
  return pointer === '' ? [] : pointer.slice(1).split('/');
}

function meets(
  pattern: readonly string[],
  p: number,
  path: readonly string[],
  s: number,
  latitude: PathTolerance,
): boolean {
  const wanted = pattern[p];
  // The path ended: whatever the pattern still asks for lies below it.
  if (s === path.length) return latitude.below || pattern.slice(p).every((segment) => segment === '**');
  if (wanted === undefined) return false;
  if (wanted === '**') {
    for (let skip = s; skip <= path.length; skip++) if (meets(pattern, p + 1, path, skip, latitude)) return true;
    return false;
  }
  const segment = path[s] ?? '';
  const isFit = matchesGlob(wanted, segment) || (latitude.anyElement && mayBeOneElement(wanted, segment));
  return isFit && meets(pattern, p + 1, path, s + 1, latitude);
}

function mayBeOneElement(wanted: string, segment: string): boolean {
  const isPlace = (text: string): boolean => /^[0-9]+$/.test(text);
  return (wanted.startsWith('[') && isPlace(segment)) || (isPlace(wanted) && segment.startsWith('['));
}
