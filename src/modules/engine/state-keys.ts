/** The periods that votes began, oldest first. Absent until the first move. */
export const ENGINES_KEY = 'engines';

export const engineReportKey = (org: string): string => `engine-ready/${org}`;
