import type { ProposeChangeOptions } from '../../change/changes/predict-source.ts';
import { proposeChange } from '../../change/changes/propose-change.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

/** Proposes the same Job for several clusters, whose results the chain compares. */
export async function proposeTask(terminal: Terminal, options: ProposeChangeOptions): Promise<void> {
  if (new Set(options.clusterNames).size < 2)
    throw usageError(
      'name at least two clusters, preferably three: --cluster-name A --cluster-name B --cluster-name C',
    );
  await proposeChange(terminal, { ...options, isTask: true });
}
