import type { JsonObject } from '../../types/json.ts';

/** An API server, with the rights of whoever reads the review. Each method throws a ChainError if it gets no answer. */
export interface ClusterReader {
  /** What the reader calls this connection, such as the name of a kube context. */
  readonly name: string;
  /** Undefined if the object does not exist. */
  get(path: string): Promise<JsonObject | undefined>;
  items<T = JsonObject>(path: string): Promise<readonly T[]>;
  /** Discovery, and lists of many kinds at once, are asked for with kubectl's arguments. This one returns the output. */
  run(args: readonly string[]): Promise<Uint8Array>;
  /** The same for a command that prints what the reader may list, and fails for the rest. */
  attempt(args: readonly string[]): Promise<{ code: number; stdout: Uint8Array; stderr: string }>;
}
