/** A quotation that stands in backticks. Slack reads it as code only at the start of a word. */
export const CODE_SPAN = /(?<=[ (])`[^`]+`/g;

/** What some chat reads as a mention, a disguised link or a new line, even in a code span. */
export const ACTIVE_IN_CODE =
  /(?<![a-z\d])@\w|@(?:all|here|channel|everyone)|<(?:[!@#]|users\/|\/?at>|[^>]*\|)|\]\(|\{\{DATE|[\p{Cc}\p{Zl}\u202e\u2066]/iu;
