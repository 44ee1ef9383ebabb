import { ChainError } from '../../errors/chain-error.ts';
import { onDisk, walFailure } from './failure.ts';
import { frameLength, writeFrame } from './frame.ts';
import type { HeightMark } from './replay.ts';
import type { Segment, Segments } from './segments.ts';
import type { Slot, SlotFile } from './slots.ts';
import type { SignedTriple, WriteAheadLog } from '../../ports/log-file.ts';

/** Far above a block body with its polka and votes; a larger append is a programming error. */
const appendBytesMax = 64 * 1024 * 1024;

interface Call {
  readonly records: readonly Uint8Array[];
  readonly triple: SignedTriple;
  readonly height: number;
  readonly bytes: number;
  readonly resolve: () => void;
  readonly reject: (error: ChainError) => void;
}

/** Calls that share one write and one sync. */
interface Group {
  readonly calls: readonly Call[];
  readonly end: Slot['end'];
}

/**
 * The durability contract.
 *
 * An append resolves after two syncs, one after the other: first of its frame, then of a slot that says "synced up to
 * this frame, with this last signed triple". Both are necessary, because the next start must distinguish two cases if
 * it cannot read the frame: either the write was never finished (then nothing that depends on it was sent, and the
 * frame is dropped), or the frame was finished and got lost (then something may have been sent, and the node must not
 * sign). If the slot were written in the same sync as the frame, a power failure could leave the slot without the
 * frame, and this looks the same as a lost frame. With the order frame, sync, slot, sync, each crash leaves one of these:
 *
 *   before the first sync is complete  slot names the frame before; the new one is absent, torn, or whole: dropped, or kept
 *   between the syncs                  slot names the frame before; the new one is whole: kept
 *   while the slot is written          that slot is torn, the other one names the frame before; the new one is whole: kept
 *   after the second sync              slot names the frame: if it is not there, that is damage
 *
 * Keeping a frame whose append never resolved is harmless: at most, the node assumes that it signed more than it did.
 * A start makes such frames durable before it names them in a slot (open.ts).
 *
 * When the log is idle, the two syncs run one after the other. Under load they overlap: the slot of one group and the
 * frames of the next are synced in parallel, and all calls that arrive in the meantime join the next group. A slot is
 * always written to the older of two places, and only after the newer one is durable.
 *
 * After a failed write or sync nobody knows what the disk holds (the kernel drops dirty pages that it could not
 * write), so the log refuses everything until it is opened again.
 */
export class SegmentedLog implements WriteAheadLog {
  readonly #segments: Segments;
  readonly #slots: SlotFile;
  #segment: Segment;
  /** Last durable slot. */
  #slot: Slot;
  /** End of the last written frame. */
  #end: Slot['end'];
  #start: Slot['start'];
  #marks: HeightMark[];
  #firstSegment: number;
  #waiting: Call[] = [];
  #running: Promise<void> | undefined;
  #failure: ChainError | undefined;
  #closed = false;

  constructor(options: {
    segments: Segments;
    slots: SlotFile;
    segment: Segment;
    slot: Slot;
    marks: readonly HeightMark[];
  }) {
    this.#segments = options.segments;
    this.#slots = options.slots;
    this.#segment = options.segment;
    this.#slot = options.slot;
    this.#end = options.slot.end;
    this.#start = options.slot.start;
    this.#firstSegment = options.slot.start.segment;
    this.#marks = [...options.marks];
  }

  /**
   * `height` is that of the records, for truncateBefore; by default that of the triple. The caller must not change the records until it resolves.
   * Rejects with WAL_IO, WAL_FULL, WAL_TOO_LARGE or WAL_CLOSED.
   */
  append(records: readonly Uint8Array[], triple: SignedTriple, height: number = triple.height): Promise<void> {
    const bytes = frameLength(records);
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    if (this.#closed) return Promise.reject(new ChainError('WAL_CLOSED', { operation: 'append' }));
    if (bytes > appendBytesMax) {
      return Promise.reject(new ChainError('WAL_TOO_LARGE', { bytes, bytesMax: appendBytesMax }));
    }
    return new Promise<void>((resolve, reject) => {
      this.#waiting.push({ records, triple, height, bytes, resolve, reject });
      this.#running ??= this.#run();
    });
  }

  /**
   * Drops the oldest records as long as their height is below `height`. It needs no sync of its own: the next slot holds the new start, and a crash
   * before that only makes the next replay longer.
   */
  async truncateBefore(height: number): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    const kept = this.#marks.findIndex((mark) => mark.height >= height);
    const first = kept < 0 ? undefined : this.#marks[kept];
    this.#marks = kept < 0 ? [] : this.#marks.slice(kept);
    this.#start = first?.at ?? { ...this.#end, sequence: this.#end.sequence + 1 };
  }

  /** Waits for the appends in progress. */
  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    await this.#running;
    await this.#segments.close();
    await this.#segment.file.close();
    await this.#slots.close();
  }

  async #run(): Promise<void> {
    let unconfirmed: Group | undefined;
    let taken: readonly Call[] = [];
    try {
      // Calls of the same event-loop turn share one group.
      await Promise.resolve();
      while (this.#waiting.length > 0 || unconfirmed !== undefined) {
        const confirming = unconfirmed;
        taken = this.#takeGroup();
        const results = await Promise.allSettled([
          confirming === undefined ? undefined : this.#confirm(confirming),
          taken.length === 0 ? undefined : this.#write(taken),
        ]);
        const failed = results.find((result) => result.status === 'rejected');
        if (failed !== undefined) {
          unconfirmed = confirming;
          throw failed.reason;
        }
        unconfirmed = taken.length === 0 ? undefined : { calls: taken, end: this.#end };
        await this.#recycle();
      }
    } catch (error) {
      this.#failure = walFailure(this.#segment.path, 'append', error);
      for (const call of [...(unconfirmed?.calls ?? []), ...taken, ...this.#waiting]) call.reject(this.#failure);
      this.#waiting = [];
    }
    this.#running = undefined;
  }

  /** As many of the waiting calls as fit into the segment. If not even the first fits, those that fit into the next segment. */
  #takeGroup(): readonly Call[] {
    const first = this.#waiting[0];
    if (first === undefined) return [];
    const left = this.#segment.bytes - this.#end.offset;
    const room = first.bytes <= left ? left : Math.max(first.bytes, this.#segments.bytes);
    let bytes = 0;
    let count = 0;
    for (const call of this.#waiting) {
      if (bytes + call.bytes > room) break;
      bytes += call.bytes;
      count += 1;
    }
    const taken = this.#waiting.slice(0, count);
    this.#waiting = this.#waiting.slice(count);
    return taken;
  }

  /** One write and one sync for all of them. */
  async #write(calls: readonly Call[]): Promise<void> {
    const bytes = calls.reduce((sum, call) => sum + call.bytes, 0);
    let { segment, offset, sequence } = this.#end;
    if (offset + bytes > this.#segment.bytes) {
      const full = this.#segment;
      this.#segment = await this.#segments.next(segment + 1, bytes);
      await full.file.close();
      segment += 1;
      offset = 0;
    }
    const buffer = Buffer.allocUnsafe(bytes);
    const marks: HeightMark[] = [];
    const writtenAt = offset;
    let highest = this.#marks.at(-1)?.height ?? -1;
    for (const call of calls) {
      sequence += 1;
      const target = buffer.subarray(offset - writtenAt, offset - writtenAt + call.bytes);
      writeFrame(target, { logId: this.#slot.logId, segment, sequence, epoch: this.#slot.epoch }, call);
      if (call.height > highest) {
        marks.push({ height: call.height, at: { segment, offset, sequence } });
        highest = call.height;
      }
      offset += call.bytes;
    }
    const { path, file } = this.#segment;
    await onDisk(path, 'write', () => file.write(writtenAt, buffer));
    await onDisk(path, 'sync', () => file.sync());
    this.#end = { segment, offset, sequence };
    this.#marks.push(...marks);
    if (offset > this.#segment.bytes / 2) this.#segments.prepare();
  }

  async #confirm(group: Group): Promise<void> {
    const triple = (group.calls.at(-1) as Call).triple;
    const slot = { ...this.#slot, counter: this.#slot.counter + 1, start: this.#start, end: group.end, triple };
    await this.#slots.write(slot);
    this.#slot = slot;
    for (const call of group.calls) call.resolve();
  }

  /** Recycles only segments that a durable slot does not need any more. */
  async #recycle(): Promise<void> {
    while (this.#firstSegment < this.#slot.start.segment) {
      await this.#segments.recycle(this.#firstSegment);
      this.#firstSegment += 1;
    }
  }
}
