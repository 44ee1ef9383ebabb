import { at } from '../../change/index.ts';
import { currentZone, possiblePolicy } from '../../governance/open-zone.ts';
import type { Policy } from '../../governance/policy.ts';
import type { ZoneRequest } from '../../governance/zone-rules.ts';
import { isClosed } from '../../governance/zone.ts';
import type { Store } from '../../store/index.ts';
import type { ClusterId } from '../../types/brand.ts';
import type { ClusterRecord } from '../../types/chain.ts';
import type { Zone } from '../../types/zone.ts';
import type { ObjectVersion, TrackedObject } from './tracked-object.ts';

/** Node-local value. */
const PERIODS_NAME = 'guard/open-zones';
const PERIODS_MAX = 100;

/** The rules of a cluster with an open zone, between two votes. */
interface Period {
  readonly zone: Zone;
  readonly policies: readonly Policy[];
  /** The cluster's resourceVersion when this observer learned of the next vote; absent while the rules are in force. */
  readonly through?: string;
}

interface Deps {
  readonly cluster: ClusterId;
  readonly record: () => ClusterRecord | undefined;
  readonly policies: () => readonly Policy[];
  readonly local: Pick<Store['local'], 'json' | 'save'>;
  /** A resourceVersion that holds everything which was stored before the call; undefined if the API server does not answer. */
  readonly revision: () => Promise<bigint | undefined>;
}

type Written = Pick<ObjectVersion, 'resourceVersion' | 'isNew' | 'isDeleted' | 'objects'>;

/**
 * Knows which versions of objects needed no record: those written in the open zone while no policy governed them. It remembers earlier rules, so
 * that a new policy makes no finding of what was written during an outage before it.
 */
export class OpenZoneHistory {
  readonly #deps: Deps;
  readonly #zone: () => Zone | undefined;
  /** Oldest first. */
  #periods: readonly Period[];
  /** The zone that `#periods` ends with; null before the first update. */
  #followed: Zone | undefined | null = null;
  #updating: Promise<void> | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#zone = currentZone(deps.record, deps.policies);
    this.#periods = deps.local.json<readonly Period[]>(PERIODS_NAME) ?? [];
  }

  /** Follows the votes. Call this often. */
  update(): Promise<void> {
    return (this.#updating ??= this.#follow().finally(() => (this.#updating = undefined)));
  }

  /** Undefined until `update` has caught up with the last vote. */
  neededNoRecord(tracked: Pick<TrackedObject, 'name' | 'base'>, version: Written): boolean | undefined {
    if (this.#followed !== this.#zone()) return undefined;
    const writes = writesOf(tracked, version).map((write) => ({ ...write, cluster: this.#deps.cluster }));
    return this.#periods.some(
      ({ zone, policies, through }) =>
        (through === undefined || version.resourceVersion <= BigInt(through)) &&
        writes.every((write) => !isClosed(zone, write) && possiblePolicy(policies, write) === undefined),
    );
  }

  async #follow(): Promise<void> {
    const { policies, local, revision } = this.#deps;
    const zone = this.#zone();
    if (zone === this.#followed) return;
    const inForce = zone === undefined ? [] : [{ zone, policies: policies() }];
    const before = this.#periods.filter(({ through }) => through === undefined);
    if (JSON.stringify(before) !== JSON.stringify(inForce)) {
      const through = before.length === 0 ? 0n : await revision();
      if (through === undefined) return;
      const ended = this.#periods.map((period) => ({ through: String(through), ...period }));
      this.#periods = [...ended, ...inForce].slice(-PERIODS_MAX);
      local.save(PERIODS_NAME, JSON.stringify(this.#periods));
    }
    this.#followed = zone;
  }
}

/** The requests that may have made this version. */
function writesOf({ name, base }: Pick<TrackedObject, 'name' | 'base'>, version: Written): readonly ZoneRequest[] {
  if (version.isDeleted) return [{ ...name, operation: 'DELETE', subresource: '' }];
  const [shown] = version.objects.values();
  const create = { ...name, operation: 'CREATE', subresource: '' } as const;
  if (base === undefined && (version.isNew || at(shown?.object, 'metadata', 'generation') === 1)) return [create];
  const subresources = [
    '',
    ...(at(shown?.object, 'spec', 'replicas') === undefined ? [] : ['scale']),
    ...(name.group === '' && name.resource === 'pods' ? ['ephemeralcontainers', 'resize'] : []),
  ];
  const updates = subresources.map((subresource) => ({ ...name, operation: 'UPDATE' as const, subresource }));
  return base === undefined ? [create, ...updates] : updates;
}
