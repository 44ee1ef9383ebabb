import { describeLoss, lossOf } from '../../../src/client/data-loss.ts';
import { fileLastSeen, memoryLastSeen, rewindLastSeen, type LastSeen } from '../../../src/client/last-seen.ts';
import { documentOf } from '../../../src/client/state-values.ts';
import { isChainError } from '../../../src/errors/chain-error.ts';
import { LOSSES_KEY } from '../../../src/modules/gaps/state-keys.ts';
import { SINCE_VERSION } from '../../../src/types/rules.ts';
import { openSession } from '../core/chain/session.ts';
import type { GlobalOptions } from '../core/output/options.ts';
import { confirm } from '../core/terminal/confirm.ts';
import { lastSeenFile } from '../core/terminal/home.ts';
import type { Terminal } from '../core/terminal/terminal.ts';
import { tell } from '../core/terminal/tell.ts';

/** Gives up the newest head that this machine has seen. Unless a loss explains why the nodes lack that head, it throws what every read throws. */
export async function acceptLoss(
  terminal: Terminal,
  options: GlobalOptions & { readonly yes?: boolean },
): Promise<void> {
  const present = memoryLastSeen();
  const { reader, home, chain } = await openSession(terminal, options);
  const unpinned = (await openSession(terminal, options, present)).reader;
  try {
    await reader.head();
    terminal.stdout(`chain/${chain.name} has every block that this machine has seen\n`);
  } catch (error) {
    const file = lastSeenFile(home, chain.genesisHash);
    const seen = fileLastSeen(file, () => undefined).get();
    if (seen === null || isChainError(error, 'CLIENT_UNREACHABLE')) throw error;
    const { head, values } = await unpinned.state([LOSSES_KEY]);
    const loss = lossOf(documentOf(values, LOSSES_KEY), seen);
    const { appVersion } = head.header;
    if (loss === undefined && appVersion >= SINCE_VERSION.dataLosses) throw error;
    tell(
      terminal,
      loss === undefined
        ? `warning: the nodes are missing a block that this machine has seen, and version ${appVersion} of the rules cannot record why. Ask the people who run them whether they restored a backup.`
        : describeLoss(loss),
    );
    await confirm(
      terminal,
      options,
      `accept that ${chain.name} has lost block ${seen.height}, which this machine has seen`,
    );
    const kept = rewindLastSeen(file, seen, present.get() as LastSeen);
    terminal.stdout(
      `chain/${chain.name} continues at height ${head.header.height}; the lost head is saved in ${kept}\n`,
    );
    terminal.stderr('Repeat any votes and key freezes from the lost period, and restart each feed with --since.\n');
  } finally {
    reader.close();
    unpinned.close();
  }
}
