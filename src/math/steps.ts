/** Long work that says where its caller may pause it. Its result does not depend on the pauses. */
export type Steps<T> = Generator<void, T, void>;

/** Runs all steps without a pause. */
export function finish<T>(steps: Steps<T>): T {
  for (;;) {
    const next = steps.next();
    if (next.done === true) return next.value;
  }
}
