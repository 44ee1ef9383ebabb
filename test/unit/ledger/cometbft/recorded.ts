import { readFileSync } from 'node:fs';
import { fromBase64 } from '../../../../src/codec/index.ts';
import { certificateOfCommit } from '../../../../src/ledger/cometbft/rpc-json.ts';
import { ORGS, sha256, validatorOf } from '../../state-machine/test-chain.ts';

interface Recorded {
  readonly txs: readonly string[];
  readonly signed_header: {
    readonly header: Readonly<Record<string, unknown>> & { readonly chain_id: string };
    readonly commit: Readonly<Record<string, unknown>> & { readonly signatures: readonly object[] };
  };
}

/** The answers to `/block` and `/commit` of four processes of CometBFT 0.38.27 that had the vote keys of `ORGS`, for a block of a `TestChain`. */
const recorded = JSON.parse(readFileSync(new URL('recorded.json', import.meta.url), 'utf8')) as Recorded;

export const signedHeader = recorded.signed_header;
export const txs = recorded.txs.map(fromBase64);
export const validators = ORGS.map(validatorOf);
export const certificate = certificateOfCommit(signedHeader, txs, validators, sha256);
