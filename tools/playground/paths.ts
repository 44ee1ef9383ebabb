import { dirname, join } from 'node:path';

export const ROOT = dirname(dirname(import.meta.dirname));
/** The Node.js of this process: binaries that kubectl starts must not depend on the PATH of its caller. */
export const NODE = process.execPath;
export const CHAIN_NODE = join(ROOT, 'cmd', 'chain-node.ts');
export const CLUSTER_NAME = 'main';
