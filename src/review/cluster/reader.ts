import type { JsonObject } from '../../types/json.ts';

/** An API server, with the rights of whoever reads the review. Each method throws a ChainError if it gets no answer. */
export interface ClusterReader {
  /** What the reader calls this connection, such as the name of a kube context. */
  readonly name: string;
  /** Undefined if the object does not exist. */
  get(path: string): Promise<JsonObject | undefined>;
  items<T = JsonObject>(path: string): Promise<readonly T[]>;
  run(args: readonly string[]): Promise<Uint8Array>;
  attempt(args: readonly string[]): Promise<{ code: number; stdout: Uint8Array; stderr: string }>;
}
