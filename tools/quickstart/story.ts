import type { Stage } from './stage.ts';

export interface Setting {
  /** The directory of the playground. */
  readonly dir: string;
  /** Points another shell at the playground. */
  readonly environmentFile: string;
  readonly progress: (line: string) => void;
  /** To be called once the API server runs. */
  readonly onReady: () => void;
}

export interface Story {
  /** @throws the error of the first step that fails. */
  play(stage: Stage, setting: Setting): Promise<void>;
  /** Commands for the reader, while the playground keeps running. */
  readonly tryNext: string;
  /** Prepares something that only works while the playground keeps running, and returns the text that offers it. */
  readonly offer?: (setting: Setting) => Promise<string>;
}
