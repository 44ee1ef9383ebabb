import { createHash } from 'node:crypto';
import { htmlText, markup, ownCode } from '../../text/html.ts';
import type { Review } from '../review.ts';
import { reviewHtml } from './review.ts';

/** Other people's text is clipped to its box, because stacked accents could otherwise cover the lines around it. */
export const REVIEW_STYLE = `
.review { max-width: 110ch; margin: 0 auto; padding: 8px 16px; font: 15px/1.45 system-ui, sans-serif; color: #1b2430; background: #fff; overflow-wrap: anywhere; }
.review :is(h1, h3, p, li, dd, summary, blockquote, .diff > *) { overflow: clip; }
.review h1 { margin: 12px 0 6px; font-size: 22px; }
.review h2 { margin: 20px 0 8px; border-bottom: 1px solid #d9dee5; font-size: 17px; }
.review h3 { margin: 14px 0 6px; font-size: 15px; }
.review :is(p, dl, ul, blockquote, details, .diff) { margin: 6px 0; }
.review blockquote { padding: 2px 12px; border-left: 3px solid #a9b6c6; background: #f8f9fb; }
.review dl { display: grid; grid-template-columns: fit-content(30%) 1fr; gap: 3px 14px; }
.review dt { grid-column: 1; font-weight: 600; overflow-wrap: normal; }
.review dd { grid-column: 2; margin: 0; }
.review ul { padding: 0; list-style: none; }
.review li { margin: 4px 0; padding: 2px 12px; border-left: 3px solid #d9dee5; }
.review .warnings li { border-color: #8a5200; background: #fdf1dc; }
.review .weakenings li { border-color: #b3261e; background: #fcedec; }
.review :is(.critical, .high, .delete) { color: #b3261e; }
.review :is(.medium, .change, .access, .notice, .reason) { color: #8a5200; }
.review .create { color: #17663a; }
.review summary { font-weight: 600; cursor: pointer; }
.review .diff { border: 1px solid #d9dee5; font: 13px/1.45 ui-monospace, monospace; }
.review .diff > * { display: block; padding: 0 8px 0 6ch; text-indent: -5ch; white-space: pre-wrap; text-decoration: none; }
.review .diff bdi { direction: ltr; }
.review ins { background: #dff3e5; }
.review del { background: #fbe3e1; }
.review .path { color: #24599c; background: #f2f4f7; }
.review .fold { color: #5a6573; background: #f8f9fb; font-style: italic; }
`;

/** One file that loads nothing and runs nothing. */
export function reviewPage(review: Review): string {
  const policy = `default-src 'none'; style-src 'sha256-${createHash('sha256').update(REVIEW_STYLE).digest('base64')}'; base-uri 'none'; form-action 'none'`;
  const page = markup`<html lang="en">
    <head>
      <meta charset="utf-8" />
      <meta http-equiv="Content-Security-Policy" content=${policy} />
      <meta name="viewport" content="width=device-width, initial-scale=1" />
      <title>Review${review.proposal !== null && ` of proposal/${review.proposal.id}`}</title>
      ${ownCode('style', REVIEW_STYLE)}
    </head>
    <body>${reviewHtml(review)}</body>
  </html>`;
  return `<!doctype html>\n${htmlText(page)}\n`;
}
