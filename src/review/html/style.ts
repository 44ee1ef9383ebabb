/**
 * The colours, which a page that embeds a review may use too, and the review's layout. Other people's text is clipped to its box, because stacked
 * accents could otherwise cover the lines around it.
 */
export const REVIEW_STYLE = `
:root {
  color-scheme: light dark;
  --paper: #fff; --shade: #f4f6f8; --line: #d5dbe3; --ink: #1b2430; --faint: #55606e; --blue: #1f56a8;
  --red: #ab2019; --red-shade: #fdebe9; --amber: #7d4a00; --amber-shade: #fdf1dc; --green: #17663a; --green-shade: #e1f4e7;
}
@media (prefers-color-scheme: dark) {
  :root {
    --paper: #12161c; --shade: #1c222b; --line: #363f4c; --ink: #e6eaf0; --faint: #a3aebc; --blue: #8ab8ff;
    --red: #ff9d94; --red-shade: #3d1d1c; --amber: #f2c06b; --amber-shade: #352a14; --green: #7fd8a0; --green-shade: #15321f;
  }
}
body { margin: 0; font: 1rem/1.5 system-ui, sans-serif; color: var(--ink); background: var(--paper); -webkit-text-size-adjust: 100%; }
code { padding: 1px 4px; border-radius: 4px; font: 0.875em ui-monospace, monospace; background: var(--shade); }
.review { box-sizing: border-box; max-width: 56rem; margin: 0 auto; padding: 4px 16px 24px; font-size: 0.9375rem; overflow-wrap: anywhere; }
.review :is(h1, h3, p, li, dd, summary, blockquote, .diff > *) { overflow: clip; }
.review h1 { margin: 14px 0 8px; font-size: 1.375rem; line-height: 1.3; }
.review h2 { margin: 22px 0 8px; font-size: 0.8125rem; letter-spacing: 0.05em; text-transform: uppercase; color: var(--faint); }
.review h3 { margin: 14px 0 6px; font-size: 1em; }
.review :is(p, dl, ul, blockquote, details, .diff) { margin: 8px 0; }
.review header > p:not(.worst) { margin: 2px 0; color: var(--faint); }
.review blockquote { padding: 2px 12px; border-left: 3px solid var(--line); font-size: 1rem; }
.review dl { display: grid; grid-template-columns: fit-content(30%) 1fr; gap: 4px 16px; }
.review dt { grid-column: 1; font-weight: 600; overflow-wrap: normal; }
.review dd { grid-column: 2; margin: 0; }
.review ul { padding: 0; list-style: none; }
.review :is(li, .risks > div) { margin: 6px 0; padding: 6px 12px; border-left: 4px solid var(--tone, var(--line)); border-radius: 6px; background: var(--tint, var(--shade)); }
.review :is(.critical, .high, .weakenings, .delete) { --tone: var(--red); --tint: var(--red-shade); }
.review :is(.medium, .warnings, .change, .access, .notice, .reason) { --tone: var(--amber); --tint: var(--amber-shade); }
.review .create { --tone: var(--green); }
.review .low { --tone: var(--faint); --tint: var(--shade); }
.review :is(.worst, .risks dt, summary > span, .notice, .reason) { color: var(--tone); }
.review .worst { width: fit-content; padding: 2px 10px; border: 1px solid; border-radius: 14px; background: var(--tint); }
.review .worst::first-letter { text-transform: uppercase; }
.review .risks { display: block; }
.review .risks dt span { float: right; font-size: 0.8125rem; font-weight: 400; }
.review details { border: 1px solid var(--line); border-radius: 8px; overflow: clip; }
.review summary { padding: 10px 12px; font-weight: 600; background: var(--shade); cursor: pointer; outline-offset: -3px; }
.review .diff { border: 1px solid var(--line); font: 0.8125rem/1.6 ui-monospace, monospace; }
.review details .diff { margin: 0; border-width: 1px 0 0; }
.review .diff > * { display: block; padding: 0 8px 0 calc(12px + 4ch); text-indent: -4ch; white-space: pre-wrap; text-decoration: none; }
.review .diff bdi { direction: ltr; }
.review ins { background: var(--green-shade); box-shadow: inset 3px 0 var(--green); }
.review del { background: var(--red-shade); box-shadow: inset 3px 0 var(--red); }
.review .diff > .path { padding-block: 3px; color: var(--blue); }
.review .fold { color: var(--faint); background: var(--shade); font-style: italic; }
@media (max-width: 30rem) {
  .review dl { display: block; }
  .review dl > dt { margin-top: 8px; }
}
`;
