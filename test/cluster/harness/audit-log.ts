import { readFileSync } from 'node:fs';

const EVENT_START = '{"kind":"Event","apiVersion":"audit.k8s.io/v1"';

/**
 * The whole events of an API server's audit log. It may still be writing the last line.
 * If it was killed within a line, its successor appends the next event to the fragment.
 */
export function readAuditLog(file: string): unknown[] {
  const lines = readFileSync(file, 'utf8').split('\n').slice(0, -1);
  return lines.map((line) => JSON.parse(line.slice(line.lastIndexOf(EVENT_START))) as unknown);
}
