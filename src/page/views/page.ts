import { htmlText, markup } from '../../text/html.ts';
import type { Screen, Site } from './screen.ts';

export const pageHtml = (site: Site, screen: Screen): string =>
  `<!doctype html>\n${htmlText(markup`<main>${site.url} ${screen.kind}</main>`)}\n`;
