import { createHash } from 'node:crypto';
import { htmlText, markup, ownCode } from '../../text/html.ts';
import type { Review } from '../review.ts';
import { reviewHtml } from './review.ts';
import { REVIEW_STYLE } from './style.ts';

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
