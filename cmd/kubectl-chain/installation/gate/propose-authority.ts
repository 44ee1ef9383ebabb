import { isDeepStrictEqual } from 'node:util';
import { concealedUrl, hookClientHash, RECORD_HOOK, textAt, withUrl } from '../../../../src/change/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { expectedHooksKey } from '../../../../src/modules/findings/state-keys.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { caBundleOf, clusterOf } from '../../core/chain/session.ts';
import { documentOf } from '../../../../src/review/chain/state-documents.ts';
import { versionOf } from '../../../../src/review/configuration/comparison.ts';
import { proposeConfig, requireVersion } from '../../core/config/propose-config.ts';
import { addressOf, hookUrls, recordUrl } from './gate-flags.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

const { sha256 } = nativeBackend;

interface AuthorityOptions extends SigningOptions {
  readonly hook: readonly string[];
  readonly recordHook?: string;
  /** In the order of installation. */
  readonly webhookCa: readonly string[];
}

/** Announces the authorities that `install` will use next, one bundle after the other. */
export function proposeAuthority(terminal: Terminal, options: AuthorityOptions): Promise<void> {
  return proposeConfig(terminal, options, async (session) => {
    const record = await clusterOf(session);
    const urls = hookUrls(record, options.hook);
    const bundles = options.webhookCa.map((file) => Buffer.from(caBundleOf(file, 'webhookCa')).toString('base64'));
    const { values } = await session.reader.state([expectedHooksKey(record.name)]);
    const guard = documentOf(values, expectedHooksKey(record.name));
    const isRecordExpected = guard?.hooks.some((hook) => hook.name === RECORD_HOOK) ?? false;
    const names = [...record.hooks.map(({ name }) => name), ...(isRecordExpected ? [RECORD_HOOK] : [])];
    return names.flatMap((name): ConfigChange[] => {
      const expected = guard?.hooks.find((hook) => hook.name === name);
      const url = name === RECORD_HOOK ? recordUrl(urls, options.recordHook) : urls.get(name);
      if (url === undefined) throw usageError(`missing flag: --hook ${name}=URL`);
      const address = textAt(withUrl({ ...addressOf(url) }), 'url');
      const announced = bundles.map((caBundle) => ({ url: concealedUrl(address, sha256), caBundle }));
      const hashes = announced.map((client) => hookClientHash(client, sha256));
      if (isDeepStrictEqual(hashes, expected?.announced)) return [];
      const replaces = requireVersion(
        expected === undefined ? null : versionOf(expected),
        `the expected configuration of webhook ${name}`,
      );
      return [{ type: 'guard-put', cluster: record.name, hook: name, announced, replaces }];
    });
  });
}
