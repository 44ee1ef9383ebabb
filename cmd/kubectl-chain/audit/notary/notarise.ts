import { fileKey } from '../../../../src/modules/notary/state-keys.ts';
import type { NotarisedFile } from '../../../../src/modules/notary/types.ts';
import { mapConcurrently } from '../../../../src/review/chain/concurrency.ts';
import { identityOf, signAndSubmit } from '../../core/chain/identity.ts';
import { withSession } from '../../core/chain/session.ts';
import { notarisedIn, notarisedText } from './notarised.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import { printOutcome } from '../../core/output/outcome.ts';
import { confirm } from '../../core/terminal/confirm.ts';
import { digestOf } from '../../core/terminal/files.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { tell } from '../../core/terminal/tell.ts';

/** They are decided in the same block, if there is room. */
const sentAtOnceMax = 16;

/** Records hash, name and size of each file, signed by the member. The files stay where they are. */
export async function notarise(terminal: Terminal, paths: readonly string[], options: SigningOptions): Promise<void> {
  const files = await mapConcurrently(paths, 2, digestOf);
  await withSession(terminal, options, async (session) => {
    const { reader } = session;
    const identity = await identityOf(session, options);
    const { values } = await reader.state(files.map(({ sha256 }) => fileKey(sha256)));
    const known = new Map<string, number>();
    for (const { name, sha256 } of files) {
      const own = notarisedIn(values, sha256).filter(({ org }) => org === identity.org);
      for (const mark of own) {
        known.set(sha256, mark.record);
        tell(terminal, `note: ${name} is already notarised by ${notarisedText([mark])}`);
      }
    }
    // Two names of the same content are one file.
    const fresh = [...new Map(files.map((file) => [file.sha256, file])).values()].filter(
      ({ sha256 }) => !known.has(sha256),
    );
    const as = `${identity.org}/${identity.member.name}`;
    const print = (outcome: string): Promise<void> =>
      printOutcome(
        terminal,
        options,
        files.map(({ name }) => `file/${name}`),
        outcome,
        {
          files: files.map((file) => ({ ...file, record: known.get(file.sha256) ?? null })),
        },
      );
    if (options.dryRun === true) return print(`would be notarised as ${as} (dry run)`);
    if (fresh.length > 0) {
      tell(terminal, ...fresh.map(line));
      await confirm(
        terminal,
        options,
        `notarise ${fresh.length === 1 ? 'this file' : `these ${fresh.length} files`} as ${as}`,
      );
    }
    await mapConcurrently(fresh, sentAtOnceMax, async (file) => {
      const { index } = await signAndSubmit(session, identity, { kind: 'notarisation', file });
      known.set(file.sha256, index);
    });
    return print('notarised');
  });
}

const line = ({ name, sha256, size }: NotarisedFile): string => `${sha256}  ${name} (${size} bytes)`;
