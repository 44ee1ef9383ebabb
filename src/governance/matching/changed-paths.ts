import type { ChangeAttributes } from '../../types/change.ts';
import { pathFits, pathMeets, pathTouches } from '../pattern.ts';

/**
 * `some path`: a change is governed if one of its paths meets a pattern. `all paths`: an exclusion by paths needs every
 * changed path to fit, or one harmless field would take the others out of the policy with it.
 */
export type PathRule = 'some path' | 'all paths';

export function pathsFit(patterns: readonly string[], change: ChangeAttributes, rule: PathRule): boolean {
  // Everything appears, vanishes or is used: it counts as if every path had changed.
  if (change.operation !== 'UPDATE') return rule === 'some path';
  if (rule === 'all paths') {
    // A truncated parent also stands for paths that no pattern of the exclusion names.
    return (
      !change.pathsTruncated &&
      change.paths.length > 0 &&
      change.paths.every((path) => patterns.some((pattern) => pathFits(pattern, path)))
    );
  }
  // Each attested path is a single field. Only in a truncated list does a path stand for everything below it.
  if (!change.pathsTruncated)
    return change.paths.some((path) => patterns.some((pattern) => pathTouches(pattern, path)));
  return change.paths.length === 0 || change.paths.some((path) => patterns.some((pattern) => pathMeets(pattern, path)));
}
