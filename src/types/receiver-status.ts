/** What a node reports about a receiver of notifications or heartbeats. It never contains the URL. */
export interface ReceiverStatus {
  /** The name of its `urlFile`, or `receiver-N` by its place in the list. */
  readonly name: string;
  readonly format: string;
  /** Changes with the URL and the authorities, but is too short to confirm a guess of them. Null if its files are unusable. */
  readonly fingerprint: string | null;
  /** When it last accepted a message at its present URL. */
  readonly acceptedMs: number | null;
  /** It answered that message with 202, which does not show that anybody can read it. */
  readonly isQueued?: true;
  /** Why its files are unusable, its format is that of another chat, or it has not accepted the last message. */
  readonly problem: string | null;
  /** Only for heartbeats: their period, and why this node withholds them. */
  readonly everyMs?: number;
  readonly withheld?: string;
  /** This node is about to send it a test message. */
  readonly isTesting: boolean;
  /** The last request for a test message that was carried out. */
  readonly testId: string | null;
}

export interface ReceiversStatus {
  readonly items: readonly ReceiverStatus[];
  /** Why the node ignores the last change of its configuration file. */
  readonly configProblem: string | null;
}
