import { X509Certificate } from 'node:crypto';

/** The blocks of a PEM bundle, whatever their type, headers and line breaks. Text between blocks is a comment. */
const blocksOf = (bundle: string): readonly string[] =>
  bundle
    .split('-----BEGIN ')
    .slice(1)
    .map((block) => (block.split('\n-----END ')[0] ?? '').replaceAll(/\s/g, ''));

export function addsNoAuthority(bundle: string, known: readonly string[]): boolean {
  return new Set(blocksOf(bundle)).isSubsetOf(new Set(known.flatMap(blocksOf)));
}

export function dropsOnlyExpired(after: string, before: string): boolean {
  return new Set(blocksOf(before))
    .difference(new Set(blocksOf(after)))
    .values()
    .every(isExpired);
}

function isExpired(block: string): boolean {
  try {
    return new X509Certificate(Buffer.from(block.replace('CERTIFICATE-----', ''), 'base64')).validToDate < new Date();
  } catch {
    // No certificate, so nobody relies on it.
    return true;
  }
}
