/** The proposals that have an entry under `accessKey`. */
export const ACCESSES_KEY = 'list/accesses';

export const accessKey = (proposal: number | string): string => `access/${proposal}`;
