import { AsyncLocalStorage } from 'node:async_hooks';
import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import type { Place } from './place.ts';

const places = new AsyncLocalStorage<Place>();

/** Runs code of a node: its timers, clock and random numbers come from `place`, also in everything that it awaits. */
export function inside<T>(place: Place, run: () => T): T {
  return places.run(place, run);
}

/** What `setTimeout` returns inside. */
class VirtualTimer {
  cancel: () => void = () => undefined;

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  hasRef(): boolean {
    return true;
  }
}

let isInstalled = false;

/**
 * Replaces timers, clock and random numbers of the process for code that runs `inside` a place; all other code keeps the real ones. So the sources
 * run unchanged, without a port for each of these, and the simulation also covers new uses of them.
 */
export function installVirtualGlobals(): void {
  if (isInstalled) return;
  isInstalled = true;
  const real = {
    setTimeout: globalThis.setTimeout,
    setInterval: globalThis.setInterval,
    setImmediate: globalThis.setImmediate,
    clearTimeout: globalThis.clearTimeout,
    clearInterval: globalThis.clearInterval,
    clearImmediate: globalThis.clearImmediate,
    now: Date.now,
    performanceNow: performance.now.bind(performance),
    random: Math.random,
    randomBytes: crypto.randomBytes,
    randomUUID: crypto.randomUUID,
    sleep: timers.setTimeout,
    nextTurn: timers.setImmediate,
  };
  const once = (place: Place, delayMs: number, run: () => void): VirtualTimer => {
    const timer = new VirtualTimer();
    timer.cancel = place.after(delayMs, run);
    return timer;
  };
  const every = (place: Place, intervalMs: number, run: () => void): VirtualTimer => {
    const timer = new VirtualTimer();
    const again = (): void => {
      timer.cancel = place.after(intervalMs, () => {
        again();
        run();
      });
    };
    again();
    return timer;
  };
  type Run = (...args: unknown[]) => void;
  const replaced = {
    setTimeout: (run: Run, delayMs = 1, ...args: unknown[]) => {
      const place = places.getStore();
      if (!place) return real.setTimeout(run, delayMs, ...args);
      return once(place, Math.max(1, delayMs), () => run(...args));
    },
    setInterval: (run: Run, delayMs = 1, ...args: unknown[]) => {
      const place = places.getStore();
      if (!place) return real.setInterval(run, delayMs, ...args);
      return every(place, Math.max(1, delayMs), () => run(...args));
    },
    setImmediate: (run: Run, ...args: unknown[]) => {
      const place = places.getStore();
      if (!place) return real.setImmediate(run, ...args);
      return once(place, 0, () => run(...args));
    },
    clearTimeout: (timer: unknown) =>
      timer instanceof VirtualTimer ? timer.cancel() : real.clearTimeout(timer as NodeJS.Timeout),
    clearInterval: (timer: unknown) =>
      timer instanceof VirtualTimer ? timer.cancel() : real.clearInterval(timer as NodeJS.Timeout),
    clearImmediate: (timer: unknown) =>
      timer instanceof VirtualTimer ? timer.cancel() : real.clearImmediate(timer as NodeJS.Immediate),
  };
  Object.assign(globalThis, replaced);
  Date.now = () => places.getStore()?.nowMs() ?? real.now();
  performance.now = () => {
    const place = places.getStore();
    return place ? place.nowMs() + (place.computedMs?.() ?? 0) : real.performanceNow();
  };
  Math.random = () => places.getStore()?.random() ?? real.random();
  const bytesOf = (place: Place, count: number): Buffer =>
    Buffer.from(Array.from({ length: count }, () => Math.floor(place.random() * 256)));
  Object.assign(crypto, {
    randomBytes: (count: number) => {
      const place = places.getStore();
      return place ? bytesOf(place, count) : real.randomBytes(count);
    },
    randomUUID: () => {
      const place = places.getStore();
      return place ? bytesOf(place, 16).toString('hex') : real.randomUUID();
    },
  });
  const later = <T>(place: Place, delayMs: number, value: T): Promise<T> =>
    new Promise((resolve) => void once(place, delayMs, () => resolve(value)));
  Object.assign(timers, {
    setTimeout: <T>(delayMs: number, value: T) => {
      const place = places.getStore();
      return place ? later(place, Math.max(1, delayMs), value) : real.sleep(delayMs, value);
    },
    setImmediate: <T>(value: T) => {
      const place = places.getStore();
      return place ? later(place, 0, value) : real.nextTurn(value);
    },
  });
  syncBuiltinESMExports();
}

const realImmediate = globalThis.setImmediate;

/** Resolves when no promise can make progress without an outside event. */
export function settled(): Promise<void> {
  return new Promise((resolve) => realImmediate(resolve));
}
