import type { Operation } from '../../../src/types/change.ts';
import type { Attempt, Stage } from './stage.ts';

/**
 * Records of one kind that a change produces. `$` in a name or namespace means the row's own namespace. Cluster-scoped objects of a row have names
 * that begin with it.
 */
export interface Recorded {
  readonly operation: Operation;
  /** `version/resource` or `group/version/resource`, and `/subresource`. */
  readonly resource: string;
  /** Default: `x`. A `*` at the end matches the generated part of a name. */
  readonly name?: string;
  /** Default: the row's own; '' for a cluster-scoped object. */
  readonly namespace?: string;
  /** Default: alice, who sends the requests. */
  readonly user?: string;
  /**
   * `object`, the default: the uid of the object before an UPDATE or a DELETE, and of the stored object after a CREATE. `unstored`: a uid that no
   * stored object has. `none`: the review contains no uid. `any`: any of these, by chance.
   */
  readonly uid?: 'object' | 'unstored' | 'none' | 'any';
  /** Number of decisions, each with a witness of every hook. Default: 1. Two numbers: minimum and maximum, if it depends on timing in the API server. */
  readonly times?: number | readonly [min: number, max: number];
  /** Number of object versions in the decisions: if the API server itself writes in between, it may call the hooks twice for the first one. */
  readonly versions?: number;
}

/** A write of the control plane that follows from a change, through the record hook. */
export interface Followed {
  readonly operation: Operation;
  /** As in `Recorded`. */
  readonly resource: string;
  /** Default: the row's own. */
  readonly namespace?: string;
  /** A controller of kube-system, or a complete user name. */
  readonly by: string;
  /** Number of objects, including those of the preparation. Each has at least one record, because a controller may try again. */
  readonly objects: number | readonly [min: number, max: number];
  /** Kinds of the owners, from the direct one to the one with a decision. */
  readonly origin?: readonly string[];
}

/** One way of changing an object, tried twice: without a policy, and with a policy that requires votes. */
export interface Row {
  /** Short and unique; a part of a namespace's name. */
  readonly id: string;
  /** Description for the page. */
  readonly what: string;
  /** Done by the administrator, whom the suite's policy excludes. */
  readonly prepare?: (stage: Stage) => Promise<void>;
  /** Done by alice: each request, or each call of kubectl, is an attempt. */
  readonly change: (stage: Stage) => Promise<readonly Attempt[]>;
  /** All records that exist afterwards, exactly, including those of controllers. */
  readonly records: readonly Recorded[];
  /** The result of every attempt without a policy. Default: success. Otherwise the text of an error that does not come from the chain. */
  readonly ends?: RegExp;
  /** The attempts without a record that the store refuses under a policy, by their index. */
  readonly deniedByStore?: readonly number[];
  /** The records with a policy. Default: `records`, each once, refused. Empty: nothing reaches the chain, so nothing is refused. */
  readonly refused?: readonly Recorded[];
  /**
   * After the refusal, the change gets its votes and is sent again. It then succeeds, and the observers report that exactly the approved object was
   * stored.
   */
  readonly voted?: true;
  /** Some effects of the change without a policy. Another test checks for all stored objects that no record is missing. */
  readonly follows?: readonly Followed[];
  /** An explanation of the records for the page. */
  readonly note?: string;
}

/** The expected log with a policy. */
export function refusedRecords({ records, refused }: Row): readonly Recorded[] {
  return refused ?? records.map((record) => ({ ...record, times: 1 }));
}

export function inScope(text: string, namespace: string): string {
  return text.replaceAll('$', namespace);
}
