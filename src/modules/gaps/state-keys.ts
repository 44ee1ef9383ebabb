export const timelineKey = (cluster: string, org: string): string => `canaries/${cluster}/${org}`;
export const lossClaimKey = (node: string): string => `loss-claim/${node}`;
export const LOSSES_KEY = 'losses';
