// Text for people, as data. `src/text` makes and renders it.

export interface Part {
  /** `words` are our own. `text` is what somebody else wrote, and `name` what somebody else named. A `time` is in RFC 3339. */
  readonly type: 'words' | 'text' | 'name' | 'time' | 'command';
  readonly value: string;
}

export interface Sentence {
  readonly parts: readonly Part[];
}

/** A bare string counts as somebody else's text, so forgetting a type is safe. */
export type Text = Sentence | string;
