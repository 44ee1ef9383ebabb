import { isDeepStrictEqual } from 'node:util';
import type { Logger } from 'pino';
import { readText } from '../config/files.ts';
import { readKeyPair, type CertificateFiles } from '../config/identity.ts';

const RELOAD_EVERY_MS = 2_000;

export interface ServerCertificate {
  readonly pair: CertificateFiles;
  /** PEM for applications; undefined if the authority is a public one. */
  authority(): string | undefined;
  onRenewal(apply: (pair: CertificateFiles) => void): void;
}

interface TlsFiles {
  readonly key: string;
  readonly certificate: string;
  readonly ca?: string | undefined;
}

/** Follows the files, which cert-manager replaces. Until key and certificate match again, the old pair stays in use. */
export function givenCertificate(purpose: string, files: TlsFiles, log: Logger): ServerCertificate {
  const read = () => ({
    pair: readKeyPair(purpose, files),
    authority: files.ca === undefined ? undefined : readText(`CA of the ${purpose}`, files.ca),
  });
  let served = read();
  let problem = '';
  const reload = (apply: (pair: CertificateFiles) => void): void => {
    try {
      const next = read();
      if (isDeepStrictEqual(next, served)) return;
      apply(next.pair);
      [served, problem] = [next, ''];
      log.info('loaded a new certificate');
    } catch (error) {
      const { message: reason } = error as Error;
      if (reason !== problem) log.warn({ reason }, 'the new certificate cannot be used yet');
      problem = reason;
    }
  };
  return {
    pair: served.pair,
    authority: () => served.authority,
    onRenewal: (apply) => void setInterval(reload, RELOAD_EVERY_MS, apply).unref(),
  };
}
