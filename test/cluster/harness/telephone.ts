/** A member's telephone: a small screen in Debian's Chromium, with a virtual authenticator that is touched whenever it is asked. */
import { chromium, type Browser, type Locator, type Page } from 'playwright-core';
import { ensurePackages } from '../../install/machine/packages.ts';

const CHROMIUM = '/usr/bin/chromium';
const FLAGS = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];
/** Chromium logs each answer with a status of 400 or more, and that the page does not accept RSA. */
const EXPECTED_LOG = /^(?:Failed to load resource|publicKey.pubKeyCredParams is missing)/;
const TIMEOUT_MS = 90_000;

export function startBrowser(): Promise<Browser> {
  ensurePackages({ [CHROMIUM]: 'chromium', '/usr/share/fonts/truetype/dejavu/DejaVuSans.ttf': 'fonts-dejavu-core' });
  return chromium.launch({ executablePath: CHROMIUM, args: FLAGS });
}

export interface Telephone {
  readonly page: Page;
  /** Requests to other origins, errors of the script, and violations of the content security policy. */
  readonly incidents: string[];
  readonly button: (name: string) => Locator;
  /** Waits until this text is visible. */
  readonly shows: (text: string | RegExp) => Promise<void>;
  /** How often the passkey has signed during the action. */
  readonly touchesIn: (action: () => Promise<void>) => Promise<number>;
  /** False: the owner is not recognised, which the browser reports like a cancelled touch. */
  readonly setRecognised: (isRecognised: boolean) => Promise<unknown>;
}

export async function newTelephone(browser: Browser, origin: string): Promise<Telephone> {
  const page = await browser.newPage({ viewport: { width: 390, height: 664 }, isMobile: true, hasTouch: true });
  page.setDefaultTimeout(TIMEOUT_MS);
  const incidents: string[] = [];
  page.on('request', (request) => {
    if (new URL(request.url()).origin !== origin) incidents.push(request.url());
  });
  page.on('pageerror', ({ message }) => void incidents.push(message));
  page.on('console', (message) => {
    if (!EXPECTED_LOG.test(message.text())) incidents.push(message.text());
  });

  const devTools = await page.context().newCDPSession(page);
  await devTools.send('WebAuthn.enable');
  const authenticator = await devTools.send('WebAuthn.addVirtualAuthenticator', {
    options: {
      protocol: 'ctap2',
      transport: 'internal',
      hasResidentKey: true,
      hasUserVerification: true,
      isUserVerified: true,
      defaultBackupEligibility: true,
      defaultBackupState: true,
    },
  });
  async function signatures(): Promise<number> {
    const { credentials } = await devTools.send('WebAuthn.getCredentials', authenticator);
    return credentials.reduce((sum, { signCount }) => sum + signCount, 0);
  }

  return {
    page,
    incidents,
    button: (name) => page.getByRole('button', { name, exact: true }),
    shows: (text) =>
      page
        .getByText(text)
        .filter({ visible: true })
        .first()
        .waitFor()
        .catch(async () => {
          throw new Error(`the page does not show ${text}, but:\n${await page.innerText('body')}`);
        }),
    async touchesIn(action) {
      const before = await signatures();
      await action();
      return (await signatures()) - before;
    },
    setRecognised: (isUserVerified) => devTools.send('WebAuthn.setUserVerified', { ...authenticator, isUserVerified }),
  };
}
