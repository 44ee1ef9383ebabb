/** Result of a run of one test file. Only `caught` means that a test detected the fault. */
export type Verdict =
  | { readonly kind: 'passed'; readonly tests: number }
  /** An assertion failed in the test of this name. */
  | { readonly kind: 'caught'; readonly test: string }
  /** No proof: a file that does not load, no test, a timeout, or an error that is not an assertion. */
  | { readonly kind: 'broken'; readonly reason: string };

/** The part of vitest's JSON report that is used. */
export interface Report {
  readonly testResults: readonly {
    readonly name: string;
    readonly status: string;
    readonly message: string;
    readonly assertionResults: readonly {
      readonly fullName: string;
      readonly status: string;
      readonly failureMessages?: readonly string[] | null;
    }[];
  }[];
}

const reasonCharsMax = 300;
/**
 * What counts as an assertion: `expect` (also for promises), a property of fast-check whose counterexample ended in one (test/setup.ts makes it quote
 * the error), and an error that the test itself threw, not the tested code.
 */
const assertions: readonly RegExp[] = [
  /^AssertionError\b/,
  /^Error: (?:promise (?:resolved|rejected)|expected)\b[\s\S]*\bat Assertion\./,
  /^Error: Property failed after \d+ tests[\s\S]*\nGot (?:AssertionError\b|error: [^\n]*\n\s+at [^\n]*\/test\/)/,
  /^Error: (?!Property failed)[^\n]*\n\s+at [^\n]*\/test\/(?!mutants\/)/,
];

/**
 * A failing test proves something only if it ran, and if its first failure is an assertion: the file was loaded, and no other error came first. (If a
 * test throws before its first assertion, it also fails because it had none; that proves nothing.)
 */
export function verdictOf(report: Report): Verdict {
  const unloaded = report.testResults.find((file) => file.assertionResults.length === 0);
  if (unloaded !== undefined) return broken(`does not load: ${unloaded.message}`);
  const tests = report.testResults.flatMap((file) => file.assertionResults);
  const failed = tests.filter((test) => test.status === 'failed');
  const passed = tests.filter((test) => test.status === 'passed');
  const caught = failed.find((test) => isAssertion(plain(test.failureMessages?.[0] ?? '')));
  if (caught !== undefined) return { kind: 'caught', test: caught.fullName };
  const other = failed[0];
  if (other !== undefined) return broken(`no assertion: ${other.fullName}: ${other.failureMessages?.[0] ?? ''}`);
  const unhappy = report.testResults.find((file) => file.status !== 'passed');
  if (unhappy !== undefined) return broken(`${unhappy.status}: ${unhappy.message}`);
  if (passed.length === 0) return broken('no test ran');
  return { kind: 'passed', tests: passed.length };
}

function isAssertion(message: string): boolean {
  return assertions.some((pattern) => pattern.test(message));
}

export function broken(reason: string): Verdict {
  return { kind: 'broken', reason: plain(reason).replace(/\s+/g, ' ').trim().slice(0, reasonCharsMax) };
}

/** Without terminal colours. */
function plain(text: string): string {
  // oxlint-disable-next-line no-control-regex
  return text.replace(/\u001b\[[0-9;]*m/g, '');
}
