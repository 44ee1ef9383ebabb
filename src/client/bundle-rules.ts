import { parseJson, utf8Decode } from '../codec/index.ts';
import { ChainError, isChainError } from '../errors/chain-error.ts';
import { memberOf } from '../ledger/canonical-structure.ts';
import { APP_VERSION_NEWEST, parseTlogProof } from '../ledger/index.ts';
import type { Hash } from '../types/brand.ts';
import { PERIOD } from './approvals/period.ts';
import { BUNDLE, genesisIn, proofIn, setAt, setsIn, type BundleFiles } from './bundle.ts';

/** The version of the format that `export` writes. docs/reference/evidence.md says when a change needs a new one. */
export const LAYOUT = 3;

/** The block that an export is about. Its states may be of later rules, which do not change what they say about that block. */
const subjectFile = (files: BundleFiles): string =>
  [PERIOD.last, BUNDLE.block].find((name) => files.has(name)) ?? BUNDLE.state;

/** The version of the rules that an export states, unverified; 0 if it states none. It reads only what every layout keeps. */
export function statedRules(files: BundleFiles): number {
  try {
    const { extra } = parseTlogProof(utf8Decode(files.get(subjectFile(files)) ?? new Uint8Array()));
    const rules = extra && memberOf(memberOf(parseJson(extra), 'block'), 'appVersion');
    return typeof rules === 'number' ? rules : 0;
  } catch (error) {
    if (!isChainError(error)) throw error;
    return 0;
  }
}

/** Throws CLIENT_BUNDLE_TOO_NEW if a quorum has signed that the export is of later rules, and CLIENT_BUNDLE if only its sender says so. */
export function checkRulesKnown(files: BundleFiles, trusted: () => Hash): void {
  const [file, rules] = [subjectFile(files), statedRules(files)];
  if (rules <= APP_VERSION_NEWEST) return;
  const genesis = genesisIn(files, trusted());
  proofIn(files, file, genesis, setAt(setsIn(files, genesis), Number.POSITIVE_INFINITY));
  const problem = `it uses version ${rules} of the rules, but this plugin knows only versions 1 to ${APP_VERSION_NEWEST}`;
  throw new ChainError('CLIENT_BUNDLE_TOO_NEW', { file, problem });
}
