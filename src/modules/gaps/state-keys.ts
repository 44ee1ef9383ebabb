export const timelineKey = (cluster: string, org: string): string => `canaries/${cluster}/${org}`;
