/** The names of scheduled backups: organisation, chain, time and ending. They sort by their time. */

/** Several nodes and chains may share a directory. */
export const archivePrefix = (org: string, chain: string): string => `${org}.${chain.slice(0, 8)}.`;

export const archiveSuffix = (recipients: readonly string[] = []): string =>
  recipients.length > 0 ? '.tar.gz.age' : '.tar.gz';

export const archiveName = (prefix: string, timeMs: number, suffix: string): string =>
  `${prefix}${new Date(timeMs).toISOString().replace(/:|\.\d+/g, '')}${suffix}`;

/** NaN unless the name is that of an archive. */
export function archiveTimeMs(name: string): number {
  const parts = /\.([\d-]{10}T\d\d)(\d\d)(\d\dZ)\.tar\.gz(?:\.age)?$/.exec(name);
  return parts === null ? Number.NaN : Date.parse(parts.slice(1).join(':'));
}
