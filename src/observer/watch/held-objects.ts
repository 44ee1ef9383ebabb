import type { JsonObject } from '../../types/json.ts';
import { uidOf } from '../drift/tracked-object.ts';
import { trackedBytes, type MemoryClaim } from './memory-budget.ts';

/** So that objects which hover around the limit are not listed again and again. */
const RESUME_MARGIN = 1.05;

interface Listing {
  readonly sizes: Map<string, number>;
  readonly heldBefore: number;
  bytes: number;
  /** Undefined once they do not fit. */
  objects: JsonObject[] | undefined;
}

/** Charges the objects that one watch hands to its sink to the memory budget. If they do not fit, it only counts them. */
export class HeldObjects {
  readonly #claim: MemoryClaim;
  #sizes = new Map<string, number>();
  #listing: Listing | undefined;
  #isOverBudget = false;

  constructor(claim: MemoryClaim) {
    this.#claim = claim;
  }

  /** The sink has missed a version, and must get nothing until a new list fits. */
  get isOverBudget(): boolean {
    return this.#isOverBudget;
  }

  get fitsAgain(): boolean {
    return this.#isOverBudget && this.#claim.fits(this.#claim.neededBytes * RESUME_MARGIN);
  }

  /** Adds an object to the list that is being read. The caller must end it with `takeList` or `dropList`. */
  listed(object: JsonObject): void {
    const listing = (this.#listing ??= this.#newListing());
    const bytes = trackedBytes(object);
    listing.sizes.set(uidOf(object), bytes);
    listing.bytes += bytes;
    if (listing.objects === undefined) return;
    if (this.#claim.hold(Math.max(listing.bytes, listing.heldBefore))) return void listing.objects.push(object);
    listing.objects = undefined;
    this.#claim.hold(listing.heldBefore);
  }

  /** Undefined if the list does not fit. */
  takeList(): readonly JsonObject[] | undefined {
    const { sizes, bytes, objects } = this.#listing ?? this.#newListing();
    this.#listing = undefined;
    this.#sizes = sizes;
    this.#claim.neededBytes = bytes;
    this.#isOverBudget = objects === undefined;
    if (objects !== undefined) this.#claim.hold(bytes);
    return objects;
  }

  dropList(): void {
    if (this.#listing !== undefined) this.#claim.hold(this.#listing.heldBefore);
    this.#listing = undefined;
  }

  changed(object: JsonObject, isDeleted: boolean): void {
    const [uid, bytes] = [uidOf(object), isDeleted ? 0 : trackedBytes(object)];
    this.#claim.neededBytes += bytes - (this.#sizes.get(uid) ?? 0);
    if (isDeleted) this.#sizes.delete(uid);
    else this.#sizes.set(uid, bytes);
    this.#isOverBudget ||= !this.#claim.hold(this.#claim.neededBytes);
  }

  release(): void {
    this.#listing = undefined;
    this.#claim.release();
  }

  #newListing(): Listing {
    return { sizes: new Map(), heldBefore: this.#claim.heldBytes, bytes: 0, objects: [] };
  }
}
