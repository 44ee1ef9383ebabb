import {
  approvedContent,
  at,
  jsonEqual,
  keepsBehaviour,
  listAt,
  mutableEntries,
  mutatorObject,
  mutatorsOf,
  NAME_LABEL,
  reachesAny,
  textAt,
  type AttestContext,
  type MutatorObject,
  selectableNamespaces,
  withResolvedSelectors,
} from '../../change/index.ts';
import { canonicalText } from '../../codec/index.ts';
import { nativeBackend } from '../../crypto/index.ts';
import type { NodeDatabase } from '../../db/index.ts';
import type { Selector } from '../../governance/policy.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { uidOf } from '../drift/tracked-object.ts';
import type { Edition } from './history.ts';
import { matchesAnyGlob } from '../../governance/pattern.ts';

const PREFIX = 'mutators/dormant/';

type Sides = readonly [before: JsonObject | null, after: JsonObject | null];
/** Those that have been read; undefined if one does not exist. */
type Namespaces = Map<string, JsonObject | undefined>;

/** The unvoted changes of one object. */
interface Dormant {
  readonly resource: string;
  readonly object: JsonObject;
  /** What was governed, and the object before its first change in that time. A namespace that is governed later adopts it. */
  readonly since: readonly { readonly entries: readonly Selector[]; readonly before: JsonObject | null }[];
}

interface Deps {
  readonly local: NodeDatabase['local'];
  readonly editions: () => readonly Edition[];
  readonly readNamespace: (name: string) => Promise<JsonObject | undefined>;
  readonly listNamespaces: () => Promise<readonly JsonObject[]>;
}

/**
 * Changes of mutators that are harmless only as the cluster is now: no governed namespace has the label that they select, no binding leads there,
 * or a new selector selects the same governed namespaces as the old one.
 * They are kept, because a later label or binding would put into force what nobody has reviewed.
 */
export class DormantChanges {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Whether the change makes no difference to governed objects today. Throws CLUSTER_REQUEST. */
  async tolerate(resource: string, sides: Sides, { cluster, policies = [] }: AttestContext): Promise<boolean> {
    const entries = mutableEntries(cluster, policies);
    if ((await this.#inForceAt(resource, sides, entries)) !== undefined) return false;
    const [before, object] = sides;
    if (object === null) return true;
    const name = PREFIX + uidOf(object);
    const earlier = this.#deps.local.json<Dormant>(name)?.since ?? [];
    const isKnown = earlier.some((one) => canonicalText(one.entries) === canonicalText(entries));
    const dormant: Dormant = { resource, object, since: isKnown ? earlier : [...earlier, { entries, before }] };
    this.#deps.local.save(name, JSON.stringify(dormant));
    return true;
  }

  /** A review shows a diff, so a vote accepts only the webhooks that it changes. */
  async voted(result: JsonObject): Promise<void> {
    const name = PREFIX + uidOf(result);
    const dormant = this.#deps.local.json<Dormant>(name);
    if (dormant === undefined) return;
    const [unvoted, voted] = [webhooksOf(dormant.object), webhooksOf(result)];
    const kept = unvoted
      .filter((one) => voted.some((other) => jsonEqual(one, other)))
      .map((one) => textAt(one, 'name'));
    if (kept.length === 0) return this.forget(uidOf(result));
    const isKept = (webhook: Json): boolean => kept.includes(textAt(webhook, 'name'));
    const since = dormant.since.map(({ entries, before }) => ({
      entries,
      before: { ...result, webhooks: voted.flatMap((one) => (isKept(one) ? sameName(one, before) : [one])) },
    }));
    this.#deps.local.save(name, JSON.stringify({ ...dormant, object: result, since }));
  }

  /** For each sound version, so that an edit can repair a woken change. */
  follow(object: JsonObject): void {
    const name = PREFIX + uidOf(object);
    const dormant = this.#deps.local.json<Dormant>(name);
    if (dormant !== undefined) this.#deps.local.save(name, JSON.stringify({ ...dormant, object }));
  }

  /** The object before its unvoted changes; null if they have created it. */
  lastAccepted(uid: string): JsonObject | null {
    return this.#deps.local.json<Dormant>(PREFIX + uid)?.since[0]?.before ?? null;
  }

  async forget(uid: string): Promise<void> {
    if (this.#deps.local.text(PREFIX + uid) !== undefined) await this.#deps.local.delete(PREFIX + uid);
  }

  /** By uid, those that make a difference now, with a version of the cluster at which they do. Throws CLUSTER_REQUEST. */
  async woken(): Promise<ReadonlyMap<string, bigint>> {
    const { local, editions } = this.#deps;
    const woken = new Map<string, bigint>();
    const namespaces: Namespaces = new Map();
    for (const { resource, object, since } of local.names(PREFIX).flatMap((name) => local.json<Dormant>(name) ?? [])) {
      const uid = uidOf(object);
      if (!editions().some((one) => one.uid === uid && one.end === undefined)) await this.forget(uid);
      else
        for (const { entries, before } of since) {
          const version = await this.#inForceAt(resource, [before, object], entries, namespaces);
          if (version !== undefined) woken.set(uid, version);
        }
    }
    return woken;
  }

  /** Undefined if the change makes no difference; otherwise the newest version that this answer depends on. */
  async #inForceAt(
    resource: string,
    sides: Sides,
    entries: readonly Selector[],
    read: Namespaces = new Map(),
  ): Promise<bigint | undefined> {
    const names = new Set(entries.flatMap(({ namespaces = [] }) => namespaces).filter((name) => !name.includes('*')));
    for (const name of names) if (!read.has(name)) read.set(name, await this.#deps.readNamespace(name));
    const labelsOf = (name: string): Json | undefined =>
      names.has(name) ? (at(read.get(name), 'metadata', 'labels') ?? { [NAME_LABEL]: name }) : undefined;

    const own = sides.flatMap((side) => (side === null ? [] : [mutatorObject(resource, side, nativeBackend.sha256)]));
    // Also those that have ended: a binding may have existed only while a Pod was made.
    const others = this.#deps.editions().filter((other) => own.some((one) => isPair(one, other)));
    const canReach = (match: Json): boolean =>
      resource === 'mutatingwebhookconfigurations'
        ? reachesAny(entries, [match], labelsOf)
        : others.some(({ matches }) => reachesAny(entries, [match, ...matches], labelsOf));
    if (keepsBehaviour(sides, canReach)) return undefined;
    const matched = await this.#matchedByWildcards(entries);
    const labels = new Map([
      ...[...names].map((name) => [name, labelsOf(name) ?? {}] as const),
      ...matched.map((one) => [textAt(one, 'metadata', 'name'), at(one, 'metadata', 'labels') ?? {}] as const),
    ]);
    const resolved = sides.map((side) => side && withResolvedSelectors(side, labels));
    // A pattern also stands for namespaces that do not exist yet, so under one only the selectors may differ.
    const hasWildcard = selectableNamespaces(entries).some((pattern) => pattern.includes('*'));
    if (keepsBehaviour(resolved, (match) => hasWildcard || canReach(match))) return undefined;
    return [...sides, ...matched, ...[...names].map((name) => read.get(name))]
      .map((object) => textAt(object, 'metadata', 'resourceVersion'))
      .concat(others.map(({ sinceVersion }) => sinceVersion))
      .map((version) => revisionOf(version) ?? 0n)
      .reduce((a, b) => (a > b ? a : b));
  }

  async #matchedByWildcards(entries: readonly Selector[]): Promise<readonly JsonObject[]> {
    const patterns = selectableNamespaces(entries).filter((pattern) => pattern.includes('*'));
    const all = patterns.length === 0 ? [] : await this.#deps.listNamespaces();
    return all.filter((one) => matchesAnyGlob(patterns, textAt(one, 'metadata', 'name')));
  }
}

const webhooksOf = (object: JsonObject | null): readonly Json[] =>
  listAt(approvedContent(object, new Set()), 'webhooks');

const sameName = (webhook: Json, object: JsonObject | null): readonly Json[] =>
  webhooksOf(object).filter((one) => textAt(one, 'name') === textAt(webhook, 'name'));

/** A policy and one of its bindings, in any order. */
const isPair = (...pair: readonly MutatorObject[]): boolean =>
  mutatorsOf(pair).some(({ objects }) => objects.length === 2);
