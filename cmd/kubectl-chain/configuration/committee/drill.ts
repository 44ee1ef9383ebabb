import { KEY } from '../../../../src/execution/state-keys.ts';
import { readDocument } from '../../../../src/review/chain/state-documents.ts';
import { versionOf } from '../../../../src/review/configuration/comparison.ts';
import { proposeConfig } from '../../core/config/propose-config.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';

/** Every vote is a signed sign of life. So a drill is a vote that changes nothing: on the parameters as they are. */
export function drill(terminal: Terminal, options: SigningOptions): Promise<void> {
  const reason = 'drill: this changes nothing; vote to show that your organisation can';
  return proposeConfig(terminal, { reason, ...options }, async ({ reader }) => {
    const params = await readDocument(reader, KEY.params);
    if (params === undefined) return [];
    return [{ type: 'params-put', params, replaces: versionOf(params) }];
  });
}
