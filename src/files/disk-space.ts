import { statfsSync, statSync } from 'node:fs';

export interface DiskSpace {
  readonly totalBytes: number;
  /** For a user other than root. */
  readonly freeBytes: number;
}

/** Of the file system that has this path. */
export function diskSpaceAt(path: string): DiskSpace {
  const { blocks, bavail, bsize } = statfsSync(path);
  return { totalBytes: blocks * bsize, freeBytes: bavail * bsize };
}

/** 0 if there is no such file. */
export const fileBytes = (file: string): number => statSync(file, { throwIfNoEntry: false })?.size ?? 0;

/** Rounded, with the units of Kubernetes: `512Ki`, `3.2Gi`, `20Gi`. */
export function quantityText(bytes: number): string {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  const value = bytes / 1_024 ** power;
  return `${Number(value.toFixed(value < 10 ? 1 : 0))}${['', 'Ki', 'Mi', 'Gi', 'Ti'][power]}`;
}
