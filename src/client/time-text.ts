const LATEST_MS = Date.parse('9999-12-31T23:59:59.999Z');

/** RFC 3339, in UTC. A faulty node can sign a later time than that format has; its record stays in the log, and must not break every reader. */
export const timeOf = (ms: number): string => new Date(Math.min(ms, LATEST_MS)).toISOString();
