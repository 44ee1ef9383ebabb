import * as z from 'zod';
import { timeOf } from '../../../../src/client/time-text.ts';
import { quantityText } from '../../../../src/files/disk-space.ts';
import { ageOf, humanDuration } from '../../../../src/text/durations.ts';
import type { View } from '../../core/output/print.ts';

const TIME_MS_MAX = 8.64e15;
const amount = z.number().min(0);
const shares = z.array(z.object({ user: z.string(), percent: amount }));

const reportSchema = z.object({
  totalBytes: amount,
  freeBytes: amount,
  bytesPerDay: amount.nullable(),
  fullInMs: amount.nullable(),
  writers: shares,
  writersByBytes: shares.exactOptional(),
  lastBackupMs: amount.max(TIME_MS_MAX).nullable(),
  warnings: z.array(z.string()),
});

/** What a node reports about its volume: see `VolumeStatus`. */
export interface VolumeJson extends Omit<z.infer<typeof reportSchema>, 'lastBackupMs'> {
  readonly lastBackup: string | null;
}

/** Null if the node reports nothing valid. */
export function volumeJson(reported: unknown): VolumeJson | null {
  const { data } = reportSchema.safeParse(reported);
  if (data === undefined) return null;
  const { lastBackupMs, ...volume } = data;
  return { ...volume, lastBackup: lastBackupMs === null ? null : timeOf(lastBackupMs) };
}

export const volumeView: View<VolumeJson & { readonly org: string }> = {
  kind: 'Volume',
  name: ({ org }) => `volume/${org}`,
  columns: [
    { header: 'VOLUME', cell: ({ org }) => org },
    { header: 'SIZE', cell: ({ totalBytes }) => quantityText(totalBytes) },
    { header: 'FREE', cell: ({ freeBytes }) => quantityText(freeBytes) },
    { header: 'GROWTH', cell: ({ bytesPerDay }) => (bytesPerDay === null ? '' : `${quantityText(bytesPerDay)}/day`) },
    { header: 'FULL IN', cell: ({ fullInMs }) => (fullInMs === null ? '' : humanDuration(fullInMs)) },
    {
      header: 'LAST BACKUP',
      cell: ({ lastBackup }, nowMs) => (lastBackup === null ? 'never' : ageOf(lastBackup, nowMs)),
    },
    { header: 'WRITES MOST', cell: ({ writers }) => writersText(writers.slice(0, 1)) },
    { header: 'NEXT WRITERS', cell: ({ writers }) => writersText(writers.slice(1)), isWide: true },
  ],
};

const writersText = (writers: VolumeJson['writers']): string =>
  writers.map(({ user, percent }) => `${user} (${percent}%)`).join(', ');
