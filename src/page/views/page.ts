/** The document around every screen. The script replaces the element `screen`, and leaves the rest. */
import { htmlText, markup, type Content } from '../../text/html.ts';
import { ASSETS } from './assets.ts';
import { enrolledView, enrolView, openingLinkView } from './enrolment.ts';
import { failureView, lockedView } from './locked.ts';
import type { View } from './parts.ts';
import { reviewView } from './review.ts';
import type { Screen, Site } from './screen.ts';
import { resultView, waitingView } from './waiting.ts';

const assetPath = (extension: string): string | undefined =>
  ASSETS.keys().find((path) => path.endsWith(`.${extension}`));

function viewOf(screen: Screen): View {
  switch (screen.kind) {
    case 'locked':
      return lockedView();
    case 'waiting':
      return waitingView(screen.waiting);
    case 'review':
      return reviewView(screen);
    case 'result':
      return resultView(screen);
    case 'opening-link':
      return openingLinkView();
    case 'enrol':
      return enrolView(screen);
    case 'enrolled':
      return enrolledView(screen);
    case 'failure':
      return failureView(screen);
  }
}

const banner = ({ url, member }: Site): Content => markup`<header class="banner">
  <a href="/"><img src=${assetPath('svg')} alt="" width="24" height="24" /><span>${URL.parse(url)?.hostname ?? 'kubectl-chain'}</span></a>
  ${member !== undefined && markup`<span class="member">${member}</span><button class="link" data-action="lock">Lock</button>`}
</header>`;

export function pageHtml(site: Site, screen: Screen): string {
  const { title, body } = viewOf(screen);
  const page = markup`<html lang="en">
    <head>
      <meta charset="utf-8" />
      <meta name="viewport" content="width=device-width, initial-scale=1, interactive-widget=resizes-content" />
      <meta name="robots" content="noindex" />
      <meta name="format-detection" content="telephone=no, date=no, address=no, email=no" />
      <title>${title}</title>
      <link rel="icon" href=${assetPath('svg')} />
      <link rel="stylesheet" href=${assetPath('css')} />
      <script defer src=${assetPath('js')}></script>
    </head>
    <body>
      <noscript><p class="box warning">Passkeys need JavaScript. Turn it on for this page, and reload.</p></noscript>
      <div id="screen" data-kind=${screen.kind} data-version=${'version' in screen ? screen.version : undefined}>
        ${banner(site)}
        <main>${body}</main>
      </div>
      <p id="announcement" class="unseen" role="status"></p>
    </body>
  </html>`;
  return `<!doctype html>\n${htmlText(page)}\n`;
}
