/** The page's script. It asks the passkey to sign, and follows a proposal. All markup comes from the server. */
import { createPasskey, sign, type NewPasskey } from './passkeys.ts';
import { Failure, request } from './requests.ts';
import { acceptTerms, arrange, byId, dataOf, draft, focusTitle, load, report, reveal, show, write } from './screen.ts';

const POLL_INTERVAL_MS = 3_000;
const [LOGIN_NEEDED, STALE] = [401, 409];
const TOUCH = 'Waiting for your passkey…';

interface Challenge {
  readonly challenge: string;
  readonly ticket: unknown;
}

let isBusy = false;
/** It is kept when its trial is cancelled, so that a second attempt does not create another one. */
let newPasskey: NewPasskey | undefined;

async function unlock(): Promise<void> {
  write('progress', TOUCH);
  const { challenge, ticket } = await request<Challenge>('/login/challenge', {});
  const assertion = await sign(challenge);
  write('progress', 'Unlocking…');
  await request('/login', { ticket, assertion });
  await load();
  if (dataOf('screen', 'kind') === 'locked') throw new Failure('Allow cookies for this page, and unlock it again.');
}

async function vote(choice: 'approve' | 'reject'): Promise<void> {
  const reason = choice === 'reject' ? draft.reason.trim() : '';
  if (choice === 'reject' && reason === '') {
    byId('reason')?.focus();
    throw new Failure('Write a reason, so that the author knows what to change.');
  }
  const path = location.pathname;
  write('progress', TOUCH);
  const shown = dataOf('vote', 'shown');
  const { challenge, ticket } = await request<Challenge>(`${path}/challenge`, { choice, reason, shown });
  const assertion = await sign(challenge);
  write('progress', 'Recording your vote…');
  await request(`${path}/ballot`, { ticket, assertion });
  Object.assign(draft, { isOpen: false, reason: '' });
  await load(`${path}?voted`).catch(() => {
    throw new Failure('Your vote is counted, but the result could not be loaded. Reload the page to see it.');
  });
}

const link = (): string => location.hash.slice(1);
/** The end of a link is enough to recognise it, and too little to use it. */
const codeKey = (): string => `code ${link().slice(-24)}`;

/** Some browsers refuse storage. The code is then shown only once. */
function storage(): Storage | undefined {
  try {
    return localStorage;
  } catch {
    return undefined;
  }
}

async function openLink(): Promise<void> {
  write('progress', 'Checking your link…');
  show(await request<Document>('/enrol/open', { link: link() }));
  const code = storage()?.getItem(codeKey());
  if (!code || byId('earlier-code') === null) return;
  write('code', code);
  byId('failure')?.remove();
  reveal('earlier-code');
  focusTitle();
}

async function enrol(button: HTMLElement): Promise<void> {
  write('progress', 'Step 1 of 2: creating your passkey…');
  newPasskey ??= await createPasskey(button.dataset);
  button.textContent = 'Test the passkey';
  write('progress', 'Step 2 of 2: testing your passkey…');
  const terms = { link: link(), publicKey: newPasskey.publicKey };
  const { challenge } = await request<Challenge>('/enrol/challenge', terms);
  const assertion = await sign(challenge, newPasskey);
  write('progress', 'Recording your passkey…');
  show(await request<Document>('/enrol', { ...terms, assertion }));
  const code = byId('code')?.textContent;
  if (code) storage()?.setItem(codeKey(), code);
}

function setRejecting(isOpen: boolean): void {
  draft.isOpen = isOpen;
  arrange();
  byId(isOpen ? 'reason' : 'start-rejecting')?.focus();
}

const ACTIONS: Readonly<Record<string, (element: HTMLElement) => unknown>> = {
  unlock,
  enrol,
  approve: () => vote('approve'),
  reject: () => vote('reject'),
  'start-rejecting': () => setRejecting(true),
  'stop-rejecting': () => setRejecting(false),
  follow: (element) => load(element.getAttribute('href') ?? '/'),
  reload: () => location.reload(),
  continue: () => {
    acceptTerms();
    arrange();
    focusTitle();
  },
  lock: async () => {
    await request('/logout', {});
    location.replace('/');
  },
  'copy-link': async (button) => {
    reveal('other-browser');
    try {
      await navigator.clipboard.writeText(location.href);
      button.textContent = 'Copied';
    } catch {
      // An embedded web view may refuse the clipboard too.
      button.replaceWith(location.href);
    }
  },
};

/** Runs one action at a time. The buttons are not disabled meanwhile, because they would lose the focus. */
async function run(action: () => unknown): Promise<void> {
  if (isBusy) return;
  isBusy = true;
  document.body.classList.add('busy');
  write('problem', '');
  reveal('other-browser', false);
  try {
    await action();
  } catch (error) {
    const isOutdated = error instanceof Failure && [LOGIN_NEEDED, STALE].includes(error.status);
    if (isOutdated && dataOf('screen', 'kind') === 'review') await load().catch(() => {});
    report(error);
  } finally {
    isBusy = false;
    document.body.classList.remove('busy');
    write('progress', '');
  }
}

const OFFLINE = 'The page cannot check for changes at the moment. It keeps trying.';

/** Loads the screen anew if it is out of date. A failure leaves the old one, whose ballot the server would refuse if it were stale. */
async function follow(): Promise<void> {
  const screen = byId('screen');
  const { kind, version } = screen?.dataset ?? {};
  const isStillWanted = (): boolean => !isBusy && byId('screen') === screen;
  if (version === undefined || document.hidden || isBusy) return;
  try {
    const latest = await request<{ version: string }>(kind === 'review' ? `${location.pathname}/version` : '/version')
      // If the login has ended or the right to read, the screen says so.
      .catch((error: Failure) => ([LOGIN_NEEDED, 403, 404].includes(error.status) ? undefined : Promise.reject(error)));
    if (isStillWanted()) write('progress', '');
    if (latest?.version === version) return;
    const next = await request<Document>(location.pathname + location.search.replace('?voted', ''));
    if (!isStillWanted() || (latest && next.getElementById('screen')?.dataset['kind'] === 'failure')) return;
    show(next, true);
    write('announcement', `Updated at ${new Date().toLocaleTimeString()}.`);
  } catch {
    if (isStillWanted() && byId('progress')?.textContent !== OFFLINE) write('progress', OFFLINE);
  }
}

/** The cookie of a new passkey begins to work when the member's terminal has confirmed it. */
async function checkConfirmation(): Promise<void> {
  if (byId('unconfirmed') === null || document.hidden) return;
  if ((await request('/version').catch(() => undefined)) === undefined) return;
  byId('unconfirmed')?.remove();
  reveal('confirmed');
  focusTitle();
}

async function keepFollowing(): Promise<never> {
  for (;;) {
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
    await Promise.all([follow(), checkConfirmation()]);
  }
}

document.addEventListener('click', (event) => {
  const element = (event.target as Element).closest<HTMLElement>('[data-action]');
  const action = ACTIONS[element?.dataset['action'] ?? ''];
  if (element === null || action === undefined) return;
  event.preventDefault();
  void run(() => action(element));
});
document.addEventListener('input', ({ target }) => (draft.reason = (target as HTMLTextAreaElement).value));
document.addEventListener('keydown', ({ key }) => key === 'Escape' && draft.isOpen && !isBusy && setRejecting(false));
document.addEventListener('visibilitychange', () => void follow());
// A second link for enrolment differs only in its fragment, so the browser would not load it.
addEventListener('hashchange', () => location.reload());

arrange();
if (dataOf('screen', 'kind') === 'opening-link') void run(openLink);
void keepFollowing();
