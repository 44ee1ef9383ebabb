/** Governed namespaces. These scenarios share one playground, and run in this order. */

import './shared-playground.ts';
// First: it needs a time in which no policy governs mutators.
import './mutators.ts';
import './proposals.ts';
import './baseline.ts';
import './command.ts';
