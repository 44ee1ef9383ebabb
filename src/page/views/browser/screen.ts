/** Puts the server's screens into the document, and keeps what the reader has typed and read. */
import { hasPasskeys } from './passkeys.ts';
import { Failure, request } from './requests.ts';

const CANCELLED = 'Your passkey was not used, so nothing was signed. Try again when you are ready.';
const UNSUPPORTED = 'This browser cannot use passkeys. Open the link in an up-to-date browser.';

/** The rejection that is being written. It outlives a change of the proposal, and a login that has ended. */
export const draft = { isOpen: false, reason: '' };
/** The terms that the reader knows. Other terms cannot be signed before the reader has been told. */
let knownTerms: string | undefined;

export const byId = (id: string): HTMLElement | null => document.getElementById(id);
export const dataOf = (id: string, name: string): string | undefined => byId(id)?.dataset[name];

export function write(id: string, text: string): void {
  byId(id)?.replaceChildren(...(text === '' ? [] : [text]));
}

export function reveal(id: string, isShown = true): void {
  byId(id)?.toggleAttribute('hidden', !isShown);
}

export function report(error: unknown): void {
  const isOfPasskey = error instanceof DOMException;
  // Browsers give the same error for a cancelled touch, a missing passkey and an embedded web view.
  const isCancelled = isOfPasskey && ['NotAllowedError', 'AbortError'].includes(error.name);
  const other = error instanceof Failure ? error.message : 'Something went wrong. Reload the page, and try again.';
  write('problem', isCancelled ? CANCELLED : isOfPasskey ? UNSUPPORTED : other);
  reveal('other-browser', isOfPasskey);
  reveal('retry');
}

const hasNewTerms = (): boolean => byId('vote') !== null && dataOf('vote', 'terms') !== knownTerms;

export function acceptTerms(): void {
  knownTerms = dataOf('vote', 'terms');
}

/** Makes the document agree with what this module remembers. */
export function arrange(): void {
  knownTerms ??= dataOf('vote', 'terms');
  const reason = document.querySelector('textarea');
  if (reason !== null) reason.value = draft.reason;
  const isRejecting = draft.isOpen && reason !== null;
  reveal('changed', hasNewTerms());
  reveal('vote', !hasNewTerms());
  reveal('choices', !isRejecting);
  reveal('rejection', isRejecting);
  if (!hasPasskeys() && document.querySelector('button.primary:not([data-action=reload])')) report(new DOMException());
}

export function focusTitle(): void {
  const title = document.querySelector('h1');
  title?.setAttribute('tabindex', '-1');
  title?.focus({ preventScroll: true });
  scrollTo(0, 0);
}

/** `isUpdate` means that the reader did not ask for it, and must not lose their place. */
export function show(next: Document, isUpdate = false): void {
  const folds = (): HTMLDetailsElement[] => [...document.querySelectorAll('details')];
  const [kind, wereOpen, top] = [dataOf('screen', 'kind'), folds().map(({ open }) => open), scrollY];
  const focused = document.activeElement?.id ?? '';
  byId('screen')?.replaceWith(next.getElementById('screen') as HTMLElement);
  document.title = next.title;
  arrange();
  if (hasNewTerms()) {
    scrollTo(0, 0);
    byId('changed')?.focus();
  } else if (isUpdate && kind === dataOf('screen', 'kind')) {
    if (folds().length === wereOpen.length) folds().forEach((fold, i) => (fold.open = wereOpen[i] ?? true));
    reveal('updated');
    byId(focused)?.focus({ preventScroll: true });
    scrollTo(0, top);
  } else focusTitle();
}

export async function load(path = location.pathname + location.search): Promise<void> {
  show(await request<Document>(path));
  history.replaceState(null, '', path);
}
